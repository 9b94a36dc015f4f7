//! The driver's part of the alarm: it passes the document's alarm to the loudspeaker.

use super::super::Driver;
use crate::notice::{Notice, TimetableNotice};
use crate::timetable::sounds::built_in::{BuiltIn, SIREN};
use lanradio_timetable::alarm::{LEAD, volume_in_room};

pub(super) use lanradio_timetable::alarm::RoomAlarm as Alarm;

impl Driver<'_> {
    pub(super) fn run_alarm(&mut self) {
        if self.timetable.table.alarm.is_none() && self.timetable.alarm.is_off() {
            return;
        }
        let (now, clock) = (self.now(), self.site_time().map(|time| time.clock));
        let is_booting = self.site.presence().is_resident && !self.site.is_settled(now);
        let listed = self.timetable.table.alarm.as_ref();
        if self.timetable.alarm.follow(listed, clock, is_booting, now) {
            self.report_alarm();
        }
        self.play_alarm();
    }

    /// The `start_us` of an alarm that is raised now.
    pub(super) fn alarm_start_us(&self) -> u64 {
        let start = self.now() + LEAD;
        (self.site_time()).map_or(0, |time| time.clock.shown_us(start).max(0) as u64)
    }

    fn play_alarm(&mut self) {
        let (now, alarm) = (self.now(), &self.timetable.alarm);
        // A built-in sound is worth waiting for, because it is ready before the alarm's start.
        let packets = alarm.current().and_then(|alarm| {
            let is_stored = !BuiltIn::exists(&alarm.sound);
            (self.sound(&alarm.sound)).or_else(|| self.sound(SIREN).filter(|_| is_stored))
        });
        let (Some(speaker), Some(settings)) = (&mut self.speaker, self.site.presence().speaker)
        else {
            return;
        };
        let Some(current) = alarm.current() else {
            return speaker.output.end_alarm();
        };
        if let Some(packets) = packets
            && let Some(repeats) = alarm.repeats(packets.len() as u64, settings.delay_us, now)
        {
            let percent = volume_in_room(current, self.config.site.max_volume);
            (speaker.output).sound_alarm(&packets, (repeats, percent), now);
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
