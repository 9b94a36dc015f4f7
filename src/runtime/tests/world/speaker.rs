//! A loudspeaker that records what it is given, and built-in sounds that need no encoder.

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use crossbeam_channel::Receiver;

use crate::api::request::Reply;
use crate::base::error::AppError;
use crate::features::station::request::SILENT_PACKET;
use crate::features::timetable::service::SoundEncoder;
use crate::features::timetable::sounds::Packets;
use crate::features::timetable::sounds::built_in::BuiltIn;
use crate::output::device::listing::Device;
use crate::output::fades::Levels;
use crate::output::speaker::{ClipPlayer, Speaker, SpeakerState};
use crate::reporting::notice::Notice;
use crate::runtime::tests::disk::Frame;
use crate::sources::upload::spool::Spool;
use lanradio_core::playout::station_selector::StationSelector;
use lanradio_core::playout::{Decision, external_rtp};
use lanradio_core::site::Settings;
use lanradio_core::site::room_settings::RoomValues;
use lanradio_sys::thread::ThreadError;
use lanradio_timetable::alarm::Repeats;
use lanradio_timetable::sounds::Recording;
use lanradio_wire::TrackId;
use lanradio_wire::room::Volume;
use lanradio_wire::site::clip::Sound;
use lanradio_wire::time::{ClockMap, Instant};

/// The ids of the sound devices that every computer has, apart from its default one.
const DEVICES: [&str; 2] = ["dac", "jack"];

/// What a speaker has been given since its host last looked, and its state.
#[derive(Default)]
pub(super) struct Played {
    /// `None` is concealment or a mix.
    pub(super) frames: Vec<Option<Frame>>,
    /// The start of each clip or bell.
    pub(super) clips: Vec<Instant>,
    pub(super) sounds_alarm: bool,
    /// Its sound device is unplugged.
    pub(super) is_unplugged: bool,
    pub(super) room: RoomValues,
    pub(super) output: MockOutput,
    is_silenced: bool,
    /// The clips that have packets, but no start yet.
    loaded: Vec<TrackId>,
}

/// The sound device behind a speaker.
#[derive(Default)]
pub(in super::super) struct MockOutput {
    pub(in super::super) state: SpeakerState,
    pub(in super::super) latency: Duration,
    /// It has been asked to open, or to stay open.
    pub(in super::super) is_wanted: bool,
    /// The frames of a station that it has played without muting them.
    pub(in super::super) audible: usize,
    /// The levels of its fades, once it has been given any.
    pub(in super::super) levels: Option<Levels>,
}

pub(super) struct RecordingSpeaker(pub(super) Rc<RefCell<Played>>);

impl Speaker for RecordingSpeaker {
    fn play(&mut self, decision: &Decision, selector: &mut StationSelector, _: Instant) {
        let frame = match decision {
            Decision::Play { index } => selector
                .player()
                .unwrap()
                .payload(*index)
                .and_then(Frame::parse),
            Decision::Conceal { .. } => None,
            _ => return,
        };
        let mut played = self.0.borrow_mut();
        if !played.is_silenced && !played.is_unplugged {
            played.frames.push(frame);
            if let Decision::Play { index } = decision {
                played.output.audible += usize::from(!selector.player().unwrap().is_hushed(*index));
            }
        }
    }

    fn play_foreign(
        &mut self,
        _: external_rtp::Output,
        _: &mut StationSelector,
        _: Instant,
    ) -> Result<(), AppError> {
        Ok(())
    }

    fn follow(&mut self, selector: &mut StationSelector) {
        selector.handle_output_latency(self.0.borrow().output.latency);
    }

    fn fill(&mut self, _: Instant) {}

    fn poll_timeout(&self) -> Option<Instant> {
        None
    }

    fn set_volume(&mut self, _: Volume) {}

    fn set_levels(&mut self, levels: Levels) {
        self.0.borrow_mut().output.levels = Some(levels);
    }

    fn set_room(&mut self, settings: &Settings) {
        self.0.borrow_mut().room = settings.room.clone();
    }

    fn list_devices(&mut self, reply: Reply<Vec<Device>>) {
        let device = |id: &str| Device {
            id: id.into(),
            name: id.to_uppercase(),
        };
        reply.send(Ok(DEVICES.map(device).into()));
    }

    fn realign(&mut self) {}

    fn state(&self) -> SpeakerState {
        SpeakerState {
            is_silent: self.0.borrow().is_unplugged,
            ..self.0.borrow().output.state
        }
    }

    fn is_closed(&self) -> bool {
        false
    }

    fn poll_notice(&mut self) -> Option<Notice> {
        None
    }

    fn has_clip(&self) -> bool {
        false
    }

    fn poll_failure(&mut self) -> Option<String> {
        None
    }

    fn leave(&mut self) {}

    fn restart(&mut self) -> Result<(), AppError> {
        Ok(())
    }

    fn finish(self: Box<Self>) -> (bool, Option<String>) {
        (false, None)
    }
}

impl ClipPlayer for RecordingSpeaker {
    fn lead(&self) -> Duration {
        Duration::from_millis(120)
    }

    fn fade_lead(&self) -> Duration {
        Duration::ZERO
    }

    fn readiness(&self) -> Sound {
        match self.0.borrow().room.device() {
            Some(id) if !DEVICES.contains(&id) => Sound::Missing,
            _ => Sound::Ready,
        }
    }

    fn prepare(&mut self) {
        self.0.borrow_mut().output.is_wanted = true;
    }

    fn extend_clip(&mut self, id: TrackId, _: Vec<Vec<u8>>) {
        let loaded = &mut self.0.borrow_mut().loaded;
        if !loaded.contains(&id) {
            loaded.push(id);
        }
    }

    fn schedule_clip(&mut self, id: TrackId, clock: ClockMap, _: Option<u64>) {
        let played = &mut *self.0.borrow_mut();
        if played.loaded.extract_if(.., |known| *known == id).count() > 0 {
            played.clips.push(clock.local(0));
        }
    }

    fn stop_clip(&mut self, _: TrackId) {}

    fn silence_for_alarm(&mut self, _: Instant) {
        self.0.borrow_mut().is_silenced = true;
    }

    fn sound_alarm(&mut self, _: &Packets, _: Repeats, _: u16) {
        self.0.borrow_mut().sounds_alarm = true;
    }

    fn end_alarm(&mut self) {
        let mut played = self.0.borrow_mut();
        played.is_silenced = false;
        played.sounds_alarm = false;
    }
}

/// Every built-in sound is three seconds of silence, and ready at once.
pub(super) struct SilentSounds(Packets);

impl SilentSounds {
    pub(super) fn new() -> SilentSounds {
        SilentSounds(Arc::new(vec![SILENT_PACKET.to_vec(); 150]))
    }
}

impl SoundEncoder for SilentSounds {
    fn prepare(&mut self, _: &str) -> Result<(), ThreadError> {
        Ok(())
    }

    fn built_in(&self, name: &str) -> Option<Packets> {
        BuiltIn::exists(name).then(|| Arc::clone(&self.0))
    }

    /// The recording has one packet for each byte of the file.
    fn encode(
        &self,
        file: Spool,
        _: String,
    ) -> Result<Receiver<Result<Recording, String>>, ThreadError> {
        let bytes = std::fs::read(file.path()).unwrap();
        let origin = std::array::from_fn(|at| blake3::hash(&bytes).as_bytes()[at]);
        let recording = Recording::new(origin, &vec![SILENT_PACKET.to_vec(); bytes.len()]);
        let (to, result) = crossbeam_channel::bounded(1);
        to.send(Ok(recording.unwrap())).unwrap();
        Ok(result)
    }
}
