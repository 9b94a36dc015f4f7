//! The alarm in this room: it passes the document's alarm to the loudspeaker.

use super::context::{Context, Outputs};
use super::sounds::Sounds;
use crate::features::timetable::problems::of_held_alarm;
use crate::features::timetable::sounds::built_in::{BuiltIn, SIREN};
use crate::reporting::notice::{Notice, TimetableNotice};
use lanradio_timetable::alarm::{Output, RoomAlarm, Watch, volume_in_room};
use lanradio_timetable::clock::SiteTime;
use lanradio_wire::time::Instant;

/// Which alarm this node sounds, and its timing.
pub(super) struct Alarm {
    watch: Watch,
    room: RoomAlarm,
    /// `--max-volume`, if it was given.
    max_volume: Option<u16>,
}

impl Alarm {
    pub(super) fn new(max_volume: Option<u16>, started: Instant) -> Alarm {
        Alarm {
            watch: Watch::new(started),
            room: RoomAlarm::default(),
            max_volume,
        }
    }

    /// The alarm, while this node sounds it.
    pub(super) fn current(&self) -> Option<&lanradio_timetable::Alarm> {
        self.room.current()
    }

    /// Whether this node sounds an alarm, or is about to.
    pub(super) fn is_alert(&self) -> bool {
        self.watch.is_alert()
    }

    pub(super) fn handle_timeout(
        &mut self,
        time: Option<SiteTime>,
        sounds: &Sounds,
        cx: &mut Context<'_>,
        outputs: &mut Outputs,
    ) {
        let now = cx.now();
        let is_booting = cx.site.presence().is_resident && !cx.site.is_settled(now);
        for output in self.watch.advance(cx.site.document(), is_booting, now) {
            match output {
                Output::Amend(changes) => cx.site.amend(changes),
                // Only a forged counter refuses this, and the raise stays ended anyway.
                Output::Held(alarm) => {
                    outputs.push_back(
                        Notice::Warning(of_held_alarm(&alarm).warning().to_string()).into(),
                    );
                    outputs.push_back(Notice::Timetable(TimetableNotice::HeldAlarm(alarm)).into());
                }
            }
        }
        let clock = time.map(|time| time.clock);
        if self.room.follow(self.watch.sounded(), clock, now) {
            self.report(outputs);
        }
        self.play(sounds, cx, now);
    }

    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        self.watch.poll_timeout()
    }

    fn play(&self, sounds: &Sounds, cx: &mut Context<'_>, now: Instant) {
        let (Some(speaker), Some(settings)) = (&mut cx.speaker, cx.site.presence().speaker) else {
            return;
        };
        if !self.watch.is_alert() {
            return speaker.end_alarm();
        }
        speaker.silence_for_alarm(now);
        let Some(alarm) = self.current() else {
            return;
        };
        // The siren stands in for a missing stored sound. A built-in sound needs no stand-in, because it is encoded before the alarm
        // starts.
        let is_stored = !BuiltIn::exists(&alarm.sound);
        let stand_in = || sounds.get(SIREN).filter(|_| is_stored);
        if let Some(packets) = sounds.get(&alarm.sound).or_else(stand_in)
            && let Some(repeats) = self
                .room
                .repeats(packets.len() as u64, settings.delay_us, now)
        {
            speaker.sound_alarm(&packets, repeats, volume_in_room(alarm, self.max_volume));
        }
    }

    fn report(&self, outputs: &mut Outputs) {
        let alarm = self.current().cloned();
        let line = match &alarm {
            Some(alarm) => Notice::Warning(format!(
                "the alarm is on ({}); to end it, run: lanradio alarm --clear",
                alarm.sound
            )),
            None => Notice::Note("the alarm has ended".into()),
        };
        outputs.push_back(line.into());
        outputs.push_back(Notice::Timetable(TimetableNotice::Alarm(alarm)).into());
    }
}
