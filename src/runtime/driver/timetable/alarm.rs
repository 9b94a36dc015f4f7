//! The driver's part of the alarm: it passes the document's alarm to the loudspeaker.

use super::super::Driver;
use crate::notice::{Notice, TimetableNotice};
use crate::timetable::sounds::built_in::{BuiltIn, SIREN};
use crate::timetable::warnings::of_held_alarm;
use lanradio_timetable::alarm::{LEAD, Output, RoomAlarm, Watch, volume_in_room};
use lanradio_wire::time::Instant;

/// Which alarm this node sounds, and its timing.
pub(super) struct Alarm {
    watch: Watch,
    room: RoomAlarm,
}

impl Alarm {
    pub(super) fn new(started: Instant) -> Alarm {
        Alarm {
            watch: Watch::new(started),
            room: RoomAlarm::default(),
        }
    }

    /// The alarm, while this node sounds it.
    pub(super) fn current(&self) -> Option<&lanradio_timetable::Alarm> {
        self.room.current()
    }

    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        self.watch.poll_timeout()
    }
}

impl Driver<'_> {
    pub(super) fn run_alarm(&mut self) {
        let now = self.now();
        let clock = self.site_time().map(|time| time.clock);
        let is_booting = self.site.presence().is_resident && !self.site.is_settled(now);
        let watch = &mut self.timetable.alarm.watch;
        for output in watch.advance(self.site.document(), is_booting, now) {
            match output {
                Output::Amend(changes) => self.site.amend(changes),
                // Only a forged counter refuses this, and the raise stays ended anyway.
                Output::Write(changes) => drop(self.site.write(changes)),
                Output::Held(alarm) => {
                    self.report(&Notice::Warning(of_held_alarm(&alarm)));
                    self.report(&Notice::Timetable(TimetableNotice::HeldAlarm(alarm)));
                }
            }
        }
        let Alarm { watch, room } = &mut self.timetable.alarm;
        if room.follow(watch.sounded(), clock, now) {
            self.report_alarm();
        }
        self.play_alarm();
    }

    /// The `start_us` of an alarm that is raised now.
    pub(super) fn alarm_start_us(&self) -> u64 {
        let start = self.now() + LEAD;
        self.site_time()
            .map_or(0, |time| time.clock.shown_us(start).max(0) as u64)
    }

    fn play_alarm(&mut self) {
        let now = self.now();
        let alarm = &self.timetable.alarm;
        // The siren stands in for a missing stored sound. A built-in sound needs no stand-in, because it is encoded before the alarm
        // starts.
        let packets = alarm.current().and_then(|alarm| {
            let is_stored = !BuiltIn::exists(&alarm.sound);
            self.sound(&alarm.sound)
                .or_else(|| self.sound(SIREN).filter(|_| is_stored))
        });
        let (Some(speaker), Some(settings)) = (&mut self.speaker, self.site.presence().speaker)
        else {
            return;
        };
        if !alarm.watch.is_alert() {
            return speaker.output.end_alarm();
        }
        speaker.output.silence_for_alarm(now);
        if let Some((current, packets)) = alarm.current().zip(packets)
            && let Some(repeats) = alarm
                .room
                .repeats(packets.len() as u64, settings.delay_us, now)
        {
            let percent = volume_in_room(current, self.config.site.max_volume);
            speaker.output.sound_alarm(&packets, repeats, percent);
        }
    }

    fn report_alarm(&mut self) {
        let alarm = self.timetable.alarm.current().cloned();
        self.report(&match &alarm {
            Some(alarm) => Notice::Warning(format!(
                "the alarm is on ({}); to end it, run: lanradio alarm --clear",
                alarm.sound
            )),
            None => Notice::Note("the alarm has ended".into()),
        });
        self.report(&Notice::Timetable(TimetableNotice::Alarm(alarm)));
    }
}
