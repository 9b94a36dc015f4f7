//! Local playback of a station, for `listen` and `send --listen`.
//!
//! The frames that the player schedules are decoded and passed to the output: a sound device, a file or a pipe.

use std::sync::Arc;
use std::time::Duration;

use super::device::listing::{Device, Lister};
use super::device::sound::DeviceChoice;
use super::external_rtp::ExternalDecoder;
use super::fades::Levels;
use super::frame_decoder::FrameDecoder;
use super::speaker::{ClipPlayer, Speaker, SpeakerState};
use super::writer::{Output, OutputConfig};
use crate::api::request::Reply;
use crate::base::error::AppError;
use crate::output::room_memory::RoomMemory;
use crate::reporting::notice::Notice;
use lanradio_core::playout::external_rtp::Output as ForeignDecision;
use lanradio_core::playout::player::Decision;
use lanradio_core::playout::station_selector::StationSelector;
use lanradio_core::site::Settings;
use lanradio_core::site::room_settings::{BASS, TREBLE};
use lanradio_sys::wait::Waker;
use lanradio_timetable::alarm::Repeats;
use lanradio_wire::TrackId;
use lanradio_wire::room::Volume;
use lanradio_wire::site::clip::Sound;
use lanradio_wire::time::{ClockMap, Instant};

/// The player may write a block this much earlier than the output needs it.
const WRITE_AHEAD: Duration = Duration::from_millis(120);
/// The remedy for a missing device that the site has chosen.
const CHOOSE_ANOTHER: &str = "plug it in, or choose another device in the web page's settings";

/// A decoder and the output that it plays to.
pub(crate) struct LocalPlayback {
    decoder: FrameDecoder,
    /// Created for the first stream from another program, which most rooms never receive.
    external: Option<ExternalDecoder>,
    pub(crate) output: Output,
    remedy: &'static str,
    /// The command has named no device, file or pipe, so the site may choose a device.
    follows_site: bool,
    /// The site has done so.
    has_chosen_device: bool,
    lister: Lister,
    /// Stores the volume for the next run.
    memory: Option<RoomMemory>,
    volume: Volume,
    levels: Levels,
}

impl LocalPlayback {
    /// Opens the output. A sound device need not be present yet; `remedy` tells the user how to run this command without one.
    ///
    /// # Errors
    /// If the output cannot be opened, a thread cannot be started, or the decoder cannot be created.
    pub(crate) fn open(
        config: &OutputConfig,
        (volume, memory): (Volume, Option<RoomMemory>),
        remedy: &'static str,
        waker: Waker,
    ) -> Result<LocalPlayback, AppError> {
        let percent = if volume.is_muted { 0 } else { volume.percent };
        let output = Output::open(config, percent, waker)?;
        Ok(LocalPlayback {
            decoder: FrameDecoder::new()?,
            external: None,
            output,
            remedy,
            follows_site: *config == OutputConfig::Device(DeviceChoice::Default),
            has_chosen_device: false,
            lister: Lister::default(),
            memory,
            volume,
            levels: Levels::PLAIN,
        })
    }

    fn update_volume(&mut self) {
        let percent = self.levels.percent.unwrap_or(self.volume.percent);
        self.output.set_volume(Volume {
            percent,
            ..self.volume
        });
    }

    fn update_budget(&mut self, selector: &StationSelector) {
        if let Some(player) = selector.player() {
            self.output.set_budget(player.device_budget());
        }
    }
}

impl Speaker for LocalPlayback {
    fn set_levels(&mut self, levels: Levels) {
        let before = std::mem::replace(&mut self.levels, levels);
        if before.percent != levels.percent {
            self.update_volume();
        }
        if before.music != levels.music {
            self.output.set_music_gain(levels.music);
        }
    }

    fn set_volume(&mut self, volume: Volume) {
        self.volume = volume;
        self.update_volume();
        if let Some(memory) = &mut self.memory {
            memory.keep(volume);
        }
    }

    fn play(&mut self, decision: &Decision, selector: &mut StationSelector, now: Instant) {
        if self.decoder.act(decision, selector, &mut self.output, now) {
            return;
        }
        match decision {
            Decision::Leader { .. } => {
                self.update_budget(selector);
                self.output.prepare();
            }
            Decision::OffAir { .. } => {
                // The next sound is a fresh start, not the end of a gap.
                self.decoder.end();
                self.output.pause();
            }
            _ => {}
        }
    }

    fn play_foreign(
        &mut self,
        decision: ForeignDecision,
        selector: &mut StationSelector,
        now: Instant,
    ) -> Result<(), AppError> {
        let external = match &mut self.external {
            Some(external) => external,
            None => self.external.insert(ExternalDecoder::new()?),
        };
        external.play(decision, selector.foreign_mut(), &mut self.output, now);
        Ok(())
    }

    fn poll_notice(&mut self) -> Option<Notice> {
        let remedy = if self.has_chosen_device {
            CHOOSE_ANOTHER
        } else {
            self.remedy
        };
        self.output.poll_notice(remedy)
    }

    fn follow(&mut self, selector: &mut StationSelector) {
        match selector.player() {
            Some(player) if player.is_resting() => self.output.pause(),
            Some(player) if player.has_gap() => self.output.interrupt(),
            _ => {}
        }
        if selector.foreign().stands_still() {
            self.output.pause();
        } else if selector.foreign().has_gap() {
            self.output.interrupt();
        }
        self.update_budget(selector);
        let write_ahead = self.output.write_ahead();
        selector.handle_output_latency(write_ahead);
        if let Some(player) = selector.player_mut() {
            player.handle_output_slack(write_ahead.saturating_sub(self.output.least_latency()));
        }
    }

    fn realign(&mut self) {
        self.output.realign();
    }

    fn restart(&mut self) -> Result<(), AppError> {
        self.decoder = FrameDecoder::new()?;
        self.external = None;
        self.output.pause();
        Ok(())
    }

    fn leave(&mut self) {
        self.decoder.leave();
        if let Some(external) = &mut self.external {
            external.leave();
        }
    }

    fn fill(&mut self, now: Instant) {
        self.output.fill(now);
    }

    fn poll_timeout(&self) -> Option<Instant> {
        self.output.poll_timeout()
    }

    fn has_clip(&self) -> bool {
        self.output.fill_timeout().is_some()
    }

    fn set_room(&mut self, settings: &Settings) {
        self.output.set_channel(settings.speaker.channel);
        let db = |setting| settings.room.number(setting) as f32;
        self.output.set_tone(db(&BASS), db(&TREBLE));
        if self.follows_site {
            let id = settings.room.device();
            self.has_chosen_device = id.is_some();
            let choice = id.map(|id| DeviceChoice::Offered(id.into()));
            self.output
                .choose_device(choice.unwrap_or(DeviceChoice::Default));
        }
    }

    fn list_devices(&mut self, reply: Reply<Vec<Device>>) {
        self.lister.list(reply);
    }

    fn state(&self) -> SpeakerState {
        SpeakerState {
            underruns: self.output.underruns(),
            cuts: self.output.cuts(),
            in_step: self.output.in_step(),
            is_silent: self.output.is_silent() || self.output.is_unsteady(),
            is_recorded: self.output.is_recorded(),
            silence: self.output.silence(),
        }
    }

    fn is_closed(&self) -> bool {
        self.output.is_closed()
    }

    fn poll_failure(&mut self) -> Option<String> {
        self.output.poll_failure()
    }

    fn finish(self: Box<Self>) -> (bool, Option<String>) {
        self.output.finish()
    }
}

impl ClipPlayer for LocalPlayback {
    fn lead(&self) -> Duration {
        self.output.output_latency() + WRITE_AHEAD
    }

    fn fade_lead(&self) -> Duration {
        self.output.fade_lead()
    }

    fn readiness(&self) -> Sound {
        if self.output.is_silent() {
            Sound::Missing
        } else if self.output.is_opening() {
            Sound::Opening
        } else {
            Sound::Ready
        }
    }

    fn prepare(&mut self) {
        self.output.prepare();
    }

    fn extend_clip(&mut self, id: TrackId, packets: Vec<Vec<u8>>) {
        self.output.mixer().extend(id, packets);
    }

    fn schedule_clip(&mut self, id: TrackId, clock: ClockMap, frames: Option<u64>) {
        self.output.schedule_clip(id, clock, frames);
    }

    fn stop_clip(&mut self, id: TrackId) {
        self.output.mixer().stop(id);
    }

    fn silence_for_alarm(&mut self, now: Instant) {
        self.output.silence_for_alarm(now);
    }

    fn sound_alarm(&mut self, packets: &Arc<Vec<Vec<u8>>>, repeats: Repeats, percent: u16) {
        self.output.sound_alarm(packets, repeats, percent);
    }

    fn end_alarm(&mut self) {
        self.output.end_alarm();
    }
}
