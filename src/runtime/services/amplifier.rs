//! The wiring of the amplifier: every service that can make the room sound keeps it on.

use super::Services;
use crate::network::transport::Platform;
use crate::output::amplifier::{Amplifier, LOOK_AHEAD};
use lanradio_core::playout::player::Player;

impl<P: Platform> Services<P> {
    /// Passes on the timetable's next sound. Call it once a second.
    pub(super) fn schedule_amplifier(&mut self) {
        let now = self.now();
        if let Some(amplifier) = &mut self.amplifier
            && let Some(at) = self.timetable.next_sound(&self.site, LOOK_AHEAD, now)
        {
            amplifier.handle_scheduled(at, now);
        }
    }

    /// Switches the amplifier if that is due. Call it after the turn's music, clips and alarm.
    pub(super) fn run_amplifier(&mut self) {
        let now = self.now();
        let has_sound = self.amplifier.is_some() && self.has_sound();
        let Some(amplifier) = &mut self.amplifier else {
            return;
        };
        if has_sound {
            amplifier.handle_sound(now);
        }
        let engine = &mut self.participant.member.engine;
        engine.set_amplifier_off(!amplifier.is_on());
        if let Some(notice) = amplifier.handle_timeout(now) {
            self.report(notice);
        }
    }

    /// Switches the amplifier off at the exit.
    pub(super) fn close_amplifier(&mut self) {
        if let Some(notice) = self.amplifier.take().and_then(Amplifier::finish) {
            self.report(notice);
        }
    }

    /// Whether the room is sounding, or holds sound that is due soon. The sound device does not count, because it may get its power from
    /// the amplifier.
    fn has_sound(&self) -> bool {
        let selector = self.participant.member.engine.selector();
        let has_frames = |player: &Player| !player.is_resting() && player.buffered_frames() > 0;
        let has_music =
            selector.player().is_some_and(has_frames) || !selector.foreign().held().is_zero();
        let has_input = (has_music && !self.fades.is_asleep(self.now()))
            || self.announce.has_incoming_clip()
            || self.speaker.as_ref().is_some_and(|one| one.has_clip());
        let speaker = self.site.presence().speaker;
        let is_audible = speaker.is_some_and(|speaker| !speaker.volume.is_silent());
        // The alarm has a volume of its own.
        (has_input && is_audible) || self.timetable.is_alert()
    }
}
