//! The simulation's invariants, and counters that show how thoroughly they were exercised.

use std::collections::BTreeMap;
use std::ops::Range;

use jiff::Timestamp;

use crate::oracle::{MINUTE, Oracle, SECOND, instant_of};
use crate::room::{Process, Room};
use lanradio_timetable::bells::Bell;
use lanradio_wire::NodeId;
use lanradio_wire::site::time::Source;

/// A room owes (must ring) a bell if it has the right time throughout one of these spans around the bell, and has been running with the
/// rule since the first span began. The first span is long enough for all sounds of one instant. The second is for a room that gets the
/// time late.
pub(crate) const OWED_US: [Range<i64>; 2] = [-3 * SECOND..8 * SECOND, 15 * SECOND..30 * SECOND];

/// A bell may be 30 s late, after waiting 3 s for another sound of its instant, by a clock that is a second off.
const IN_TIME_US: Range<i64> = -SECOND..34 * SECOND;

const REPEAT_BY_WRONG_CLOCK: &str = "unavoidable repeats: no record, a restart and a wrong clock";
const REPEAT_BY_RECOVERY: &str = "unavoidable repeats: a disk that recovers with a restart";
const HEARD_BY_WRONG_CLOCK: &str = "bells heard by a wrong clock";
const OWED_BUT_RUNG: &str = "bells owed that a wrong clock had rung";
const HEARD_LATE: &str = "bells heard over 8 s late";

/// The deviations that the judge tolerates, each with its limit per 1,000 owed bells.
pub(crate) const EXCUSES: [(&str, i64); 5] = [
    (REPEAT_BY_WRONG_CLOCK, 10),
    (REPEAT_BY_RECOVERY, 5),
    (HEARD_BY_WRONG_CLOCK, 200),
    (OWED_BUT_RUNG, 50),
    (HEARD_LATE, 30),
];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Breach {
    Twice,
    Missed,
    /// A room rang what none of its rules asked for, or over 30 s late.
    NotDue,
    /// A room that reaches a trusted clock has no time.
    NoTime,
    /// Long after the last fault, a room that reaches a time server is 100 ms off.
    Unpunctual,
    /// Rooms that have long reached each other are a millisecond apart.
    OutOfStep,
}

#[derive(Default)]
pub(crate) struct Judge {
    pub(crate) oracle: Oracle,
    pub(crate) counts: BTreeMap<&'static str, i64>,
    pub(crate) breaches: Vec<(Breach, String)>,
    /// When a process last started or ended, or the network or a clock changed.
    pub(crate) changed_us: i64,
    /// By instant, room and sound.
    heard: BTreeMap<(i64, usize, String), Heard>,
}

#[derive(Clone, Copy, Debug)]
struct Heard {
    /// The true time at which the sound began, less the room's delay.
    start_us: i64,
    process: NodeId,
    is_recorded: bool,
    is_misled: bool,
}

impl Judge {
    pub(crate) fn count(&mut self, what: &'static str) {
        *self.counts.entry(what).or_default() += 1;
    }

    /// Records and checks a bell that a room has begun to play.
    pub(crate) fn hear(&mut self, number: usize, room: &Room, bell: &Bell, now_us: i64) {
        let process = room.process.as_ref().unwrap();
        let at_us = instant_of(bell.local);
        let heard = Heard {
            start_us: now_us - room.delay_us,
            process: process.id,
            is_recorded: room.keeps_records(now_us),
            is_misled: process.misled_us > now_us - 5 * SECOND,
        };
        self.count(if heard.is_misled {
            HEARD_BY_WRONG_CLOCK
        } else {
            "bells heard by the right time"
        });
        if !heard.is_misled && heard.start_us - at_us > OWED_US[0].end {
            self.count(HEARD_LATE);
        }
        let mut known = process.known_during(now_us - 2 * SECOND..now_us);
        let is_due = known.any(|known| {
            self.oracle
                .due(known, number, room.is_off, at_us)
                .contains(&*bell.sound)
        });
        if !is_due || !heard.is_misled && !IN_TIME_US.contains(&(heard.start_us - at_us)) {
            self.breach(Breach::NotDue, number, now_us, format!("{bell:?}"));
        }
        let Some(first) = self
            .heard
            .insert((at_us, number, bell.sound.clone()), heard)
        else {
            return;
        };
        // A room that could not record a bell has no trace of it after a restart. It can still skip every bell that was due before it
        // started. But that does not help if a clock was wrong, and the room has no reason to skip if its disk works again.
        let is_forgotten = !first.is_recorded && first.process != process.id;
        if is_forgotten && (first.is_misled || heard.is_misled) {
            self.count(REPEAT_BY_WRONG_CLOCK);
        } else if is_forgotten && room.is_resident && heard.is_recorded {
            self.count(REPEAT_BY_RECOVERY);
        } else {
            self.breach(
                Breach::Twice,
                number,
                now_us,
                format!("{bell:?}, {first:?}, {heard:?}"),
            );
        }
    }

    /// Checks that every room rang the bells that it owed at `at_us`. Called when this `span` of [`OWED_US`] has ended.
    pub(crate) fn check_bells(&mut self, rooms: &[Room], at_us: i64, span: usize) {
        let (from_us, now_us) = (at_us + OWED_US[0].start, at_us + OWED_US[span].end);
        for (number, room, process) in running(rooms) {
            let Some(right_us) = process.right_since_us else {
                continue;
            };
            let is_judged = span > 0 && right_us <= from_us;
            if is_judged || process.started_us > from_us || right_us > at_us + OWED_US[span].start {
                continue;
            }
            let known = process.known_during(from_us..now_us);
            let due = known.map(|known| self.oracle.due(known, number, room.is_off, at_us));
            for sound in due.reduce(|all, due| &all & &due).unwrap_or_default() {
                self.count("bells owed");
                if self.changed_us > at_us - MINUTE {
                    self.count("bells owed within a minute of a fault");
                }
                if span > 0 {
                    self.count("bells owed late");
                }
                match self.heard.get(&(at_us, number, sound.into())) {
                    Some(heard) if heard.is_misled => self.count(OWED_BUT_RUNG),
                    Some(_) => {}
                    None => self.breach(
                        Breach::Missed,
                        number,
                        at_us,
                        format!("{sound}; {:?}", process.bells.log(2)),
                    ),
                }
            }
        }
    }

    /// Checks that the rooms have a time, and that the bells of an instant were punctual and in step.
    pub(crate) fn check_times(&mut self, rooms: &[Room], at_us: i64, now_us: i64) {
        let calm_us = at_us - self.changed_us;
        let mut starts = BTreeMap::new();
        for (number, room, process) in running(rooms).filter(|_| calm_us > 5 * SECOND) {
            let near = running(rooms).filter(|(_, other, _)| other.partition == room.partition);
            let clocks = Vec::from_iter(
                near.map(|(_, other, _)| other)
                    .filter(|other| other.source != Source::Untrusted),
            );
            if !clocks.is_empty() && process.time(now_us).is_none() {
                self.breach(Breach::NoTime, number, now_us, String::new());
            }
            let sounds = self
                .heard
                .range((at_us, number, String::new())..(at_us, number + 1, String::new()));
            let first = sounds
                .map(|(_, heard)| *heard)
                .min_by_key(|heard| heard.start_us);
            let is_settled =
                calm_us > 15 * MINUTE && process.known.last().unwrap().0 < at_us - MINUTE;
            let is_misled = |number: usize| self.was_misled(at_us, number);
            let Some(first) = first.filter(|_| is_settled && !is_misled(number)) else {
                continue;
            };
            let late_us = first.start_us - at_us;
            let has_server = clocks.iter().any(|clock| clock.source == Source::Ntp);
            if has_server && clocks.iter().all(|clock| clock.error_us.abs() < SECOND) {
                self.measure(
                    "most µs from the true time",
                    late_us,
                    100_000,
                    Breach::Unpunctual,
                    (number, at_us),
                );
            }
            let apart_us = late_us - *starts.entry(room.partition).or_insert(late_us);
            self.measure(
                "most µs from the first room",
                apart_us,
                1_000,
                Breach::OutOfStep,
                (number, at_us),
            );
            self.count("bells timed");
        }
    }

    fn was_misled(&self, at_us: i64, room: usize) -> bool {
        let mut sounds = self
            .heard
            .range((at_us, room, String::new())..(at_us, room + 1, String::new()));
        sounds.any(|(_, heard)| heard.is_misled)
    }

    fn measure(
        &mut self,
        what: &'static str,
        us: i64,
        limit_us: i64,
        breach: Breach,
        (room, at_us): (usize, i64),
    ) {
        let most = self.counts.entry(what).or_default();
        *most = us.abs().max(*most);
        if us.abs() >= limit_us {
            self.breach(breach, room, at_us, format!("{us} µs"));
        }
    }

    fn breach(&mut self, breach: Breach, room: usize, at_us: i64, details: String) {
        let at = Timestamp::from_microsecond(at_us).unwrap();
        self.breaches
            .push((breach, format!("room {room} at {at}: {details}")));
    }
}

fn running(rooms: &[Room]) -> impl Iterator<Item = (usize, &Room, &Process)> {
    rooms
        .iter()
        .enumerate()
        .filter_map(|(number, room)| Some((number, room, room.process.as_deref()?)))
}
