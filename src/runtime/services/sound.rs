//! The wiring of the loudspeaker: what the other services know about the room's sound.

use super::Services;
use crate::features::station::loudspeaker::Expected;
use crate::network::transport::Platform;
use crate::output::amplifier::LOOK_AHEAD;

impl<P: Platform> Services<P> {
    /// Passes a start of the music to those that it concerns: the sleeping rooms, and a rule's end that is still due.
    pub(super) fn follow_start(&mut self) {
        let now = self.now();
        let start = self
            .participant
            .take_start(self.site.presence().is_resident);
        // A room that is moving would take the start for one on its new station.
        let start = start.filter(|_| !self.tuner.is_moving());
        if start.is_some() {
            self.timetable.handle_started(now);
        }
        let queue = self.participant.member.engine.node().plan().queue();
        self.waker
            .advance(start, queue.is_paused_by_user(), &mut self.site, now);
    }

    /// Runs the sleep timer and the fades.
    pub(super) fn run_fades(&mut self) {
        let now = self.now();
        self.loudspeaker.run_fades(&mut self.site, now);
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
