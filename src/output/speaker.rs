//! The boundary between a node and its loudspeaker. Tests replace the loudspeaker with one that records what it is given.

use std::sync::Arc;
use std::time::Duration;

use super::device::desktop::Silence;
use super::device::feed::InStep;
use super::device::listing::Device;
use super::fades::Levels;
use crate::api::request::Reply;
use crate::base::error::AppError;
use crate::reporting::notice::Notice;
use lanradio_core::playout::station_selector::StationSelector;
use lanradio_core::playout::{Decision, external_rtp};
use lanradio_core::site::Settings;
use lanradio_timetable::alarm::Repeats;
use lanradio_wire::TrackId;
use lanradio_wire::room::Volume;
use lanradio_wire::site::clip::Sound;
use lanradio_wire::time::{ClockMap, Instant};

/// A loudspeaker's health.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct SpeakerState {
    pub(crate) underruns: u64,
    pub(crate) cuts: u64,
    /// `None` while nothing plays.
    pub(crate) in_step: Option<InStep>,
    /// The device is missing, hangs or keeps failing, or the file cannot be written.
    pub(crate) is_silent: bool,
    /// It is silent because this computer is recording its device.
    pub(crate) is_recorded: bool,
    /// Why the desktop's sound server is silent, if it is.
    pub(crate) silence: Option<Silence>,
}

/// Plays clips, bells and the alarm, over the music or without it.
pub(crate) trait ClipPlayer {
    /// How long before its start a clip must be scheduled.
    fn lead(&self) -> Duration;
    /// How long before its start a clip must be scheduled for the music to fade down in full. It is zero without music.
    fn fade_lead(&self) -> Duration;
    /// Whether the device can play.
    fn readiness(&self) -> Sound;
    /// Opens the device, because something will be played soon.
    fn prepare(&mut self);
    /// Appends Opus packets to a clip.
    fn extend_clip(&mut self, id: TrackId, packets: Vec<Vec<u8>>);
    /// Sets when a clip plays, and its length if that is known.
    fn schedule_clip(&mut self, id: TrackId, clock: ClockMap, frames: Option<u64>);
    /// Ends a clip early.
    fn stop_clip(&mut self, id: TrackId);
    /// Silences everything else until [`ClipPlayer::end_alarm`].
    fn silence_for_alarm(&mut self, now: Instant);
    /// Repeats the alarm's sound at a volume of its own.
    fn sound_alarm(&mut self, packets: &Arc<Vec<Vec<u8>>>, repeats: Repeats, percent: u16);
    /// Ends the alarm, if there is one.
    fn end_alarm(&mut self);
}

/// Plays a station.
pub(crate) trait Speaker: ClipPlayer {
    /// Carries out one of the player's decisions.
    fn play(&mut self, decision: &Decision, selector: &mut StationSelector, now: Instant);
    /// Plays the stream of another program. It fails if there is no memory for its decoder.
    fn play_foreign(
        &mut self,
        decision: external_rtp::Output,
        selector: &mut StationSelector,
        now: Instant,
    ) -> Result<(), AppError>;
    /// Passes the player's pauses and gaps to the output, and the output's latency to the player. Call it after all decisions of a
    /// turn.
    fn follow(&mut self, selector: &mut StationSelector);
    /// Writes the blocks that clips need while there is no music. Call it after the turn's music and clips.
    fn fill(&mut self, now: Instant);
    /// When [`Speaker::fill`] or [`Speaker::poll_notice`] is next due.
    fn poll_timeout(&self) -> Option<Instant>;
    /// Whether a clip, a bell or the alarm is playing, or is scheduled to.
    fn has_clip(&self) -> bool;
    /// Changes the volume, and stores it for the next run.
    fn set_volume(&mut self, volume: Volume);
    /// Applies the levels of the room's fades, which are not stored.
    fn set_levels(&mut self, levels: Levels);
    /// Applies the room's settings that shape the sound, such as its channel and its device.
    fn set_room(&mut self, settings: &Settings);
    /// Answers `reply` with the sound devices that the site can choose, without waiting for the system.
    fn list_devices(&mut self, reply: Reply<Vec<Device>>);
    /// Handles a change of the room's delay. A sound device jumps to the new time instead of drifting there.
    fn realign(&mut self);
    /// The counters and the device's state.
    fn state(&self) -> SpeakerState;
    /// Whether the reader of the output's pipe has gone.
    fn is_closed(&self) -> bool;
    /// The next change of the sound device.
    fn poll_notice(&mut self) -> Option<Notice>;
    /// The next warning about the output, such as a full disk. Call it once a second.
    fn poll_failure(&mut self) -> Option<String>;
    /// Makes the next block the last one, which fades out.
    fn leave(&mut self);
    /// Gets ready for another station, after [`Speaker::leave`]. It fails if the decoder cannot be created.
    fn restart(&mut self) -> Result<(), AppError>;
    /// Waits for the output's writer. Returns whether a recording is incomplete, and the warning about that if it is new.
    fn finish(self: Box<Self>) -> (bool, Option<String>);
}
