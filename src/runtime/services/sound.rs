//! The wiring of the loudspeaker: what the other services know about the room's sound.

use super::Services;
use crate::features::site::sleep::Music;
use crate::features::station::loudspeaker::Expected;
use crate::network::transport::Platform;
use crate::output::amplifier::LOOK_AHEAD;
use lanradio_core::site::Site;

impl<P: Platform> Services<P> {
    /// Runs the sleep timer and the fades.
    pub(super) fn run_fades(&mut self) {
        let now = self.now();
        let music = |site: &Site| {
            if self.tuner.is_moving() {
                Music::Changing
            } else {
                self.participant.music(&self.transport.directory, site)
            }
        };
        self.loudspeaker.run_fades(music, &mut self.site, now);
    }

    /// Tells the amplifier of the timetable's next sound. Call it once a second.
    pub(super) fn schedule_amplifier(&mut self) {
        let now = self.now();
        if let Some(amplifier) = &mut self.loudspeaker.amplifier
            && let Some(at) = self.timetable.next_sound(&self.site, LOOK_AHEAD, now)
        {
            amplifier.handle_scheduled(at, now);
        }
    }

    /// Switches the amplifier if that is due.
    pub(super) fn run_amplifier(&mut self) {
        let now = self.now();
        let expected = Expected {
            has_clip: self.announce.has_incoming_clip(),
            has_alarm: self.timetable.is_alert(),
        };
        let member = &mut self.participant.member;
        self.loudspeaker
            .run_amplifier(expected, member, &self.site, now);
        self.flush_loudspeaker();
    }

    pub(super) fn flush_loudspeaker(&mut self) {
        while let Some(notice) = self.loudspeaker.poll_notice() {
            self.report(notice);
        }
    }
}
