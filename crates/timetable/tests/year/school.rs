//! A school's timetable, and the edits and faults of its year. Most of them happen within seconds of a bell.

use std::collections::BTreeMap;
use std::ops::Range;

use jiff::Timestamp;
use jiff::tz::TimeZone;

use crate::judge::{Judge, OWED_US};
use crate::oracle::{
    AUTUMN_DAY, BellPlan, DAY, DayPlan, HOUR, MINUTE, SECOND, SOUNDS, SPRING_DAY, date_of,
};
use crate::room::{Flaw, Health, ROOMS, Room, ZONE};
use crate::world::{End, World};
use lanradio_timetable::{Edit, Rule};

/// The percentage of minutes with a possible bell that get a fault or an edit.
const AIMED_PERCENT: i64 = 50;
/// One in this many minutes gets a fault or an edit, whether or not a bell is due.
const UNAIMED_EVERY: i64 = 500;

#[derive(Debug)]
enum Step {
    FaultOrEdit,
    Start { room: usize, boots: bool },
    Rejoin(u64),
    RepairDisk(usize),
    RepairClock(usize),
    Judge { at_us: i64, span: usize },
}

struct School {
    world: World,
    steps: BTreeMap<(i64, u64), Step>,
    planned: u64,
    /// Prints the steps, if `LANRADIO_TRACE` is set.
    is_traced: bool,
}

/// Simulates these days, which are counted from 1970.
pub(crate) fn run(days: Range<i64>, seed: u64, flaw: Option<Flaw>) -> Judge {
    let mut school = School {
        world: World::new(days.start * DAY - HOUR, seed, flaw),
        steps: BTreeMap::new(),
        planned: 0,
        is_traced: std::env::var_os("LANRADIO_TRACE").is_some(),
    };
    for room in 0..ROOMS {
        school.world.start(room, true);
    }
    school.set_up();
    for at_us in (days.start * DAY..days.end * DAY).step_by(MINUTE as usize) {
        school.run_until(at_us - 45 * SECOND);
        school.plan_minute(at_us);
    }
    school.world.judge
}

impl School {
    fn set_up(&mut self) {
        let oracle = &mut self.world.judge.oracle;
        let days = [
            DayPlan::Weekday(2, "short"),
            DayPlan::Range(AUTUMN_DAY - 13, AUTUMN_DAY - 3, "holiday"),
            DayPlan::Range(AUTUMN_DAY + 53, AUTUMN_DAY + 64, "holiday"),
            DayPlan::Range(SPRING_DAY + 2, SPRING_DAY + 14, "holiday"),
            DayPlan::Range(SPRING_DAY + 57, SPRING_DAY + 68, "exam"),
            DayPlan::Range(SPRING_DAY + 60, SPRING_DAY + 60, "holiday"),
            DayPlan::Range(SPRING_DAY + 110, SPRING_DAY + 150, "holiday"),
        ];
        let days = days.map(|plan| oracle.special_day(plan)).into();
        let rules = self.rules();
        let zone = TimeZone::get(ZONE).ok();
        assert!(self.world.edit(
            0,
            Edit::AddRules {
                rules,
                replaces: false,
                zone
            }
        ));
        assert!(self.world.edit(0, Edit::AssignDays(days)));
    }

    fn rules(&mut self) -> Vec<Rule> {
        let plan = |day_type, weekdays, minutes: &[i64], sound, rooms: Range<usize>| BellPlan {
            day_type,
            weekdays,
            minutes: minutes.into(),
            sound,
            rooms: rooms.collect(),
        };
        let lessons = [480, 525, 530, 575, 595, 640, 645, 690, 750, 795];
        let lessons = lessons.map(|minute| plan("normal", 5, &[minute], "bell", 0..0));
        let others = [
            // The first rule duplicates a lesson's bell, and the second rings right after one.
            plan("normal", 5, &[480], "bell", 0..10),
            plan("normal", 5, &[690], "chime", 4..20),
            plan("short", 5, &[480, 510, 540, 570, 600, 630], "bell", 0..0),
            plan("exam", 5, &[540, 660, 780], "chime", 0..12),
            // A boarding house rings all year, including the hours that daylight saving skips and repeats.
            plan("any", 7, &[150], "bell", 10..20),
            plan(
                "any",
                7,
                &[1_380, 1_420, 1_460, 1_500, 1_540, 1_580, 1_620],
                "chime",
                12..19,
            ),
        ];
        let oracle = &mut self.world.judge.oracle;
        lessons
            .into_iter()
            .chain(others)
            .map(|plan| oracle.rule(plan))
            .collect()
    }

    fn plan_minute(&mut self, at_us: i64) {
        if self.world.draw(0..UNAIMED_EVERY) == 0 {
            self.plan(at_us, Step::FaultOrEdit);
        }
        if !self.world.judge.oracle.may_be_due(at_us) {
            return;
        }
        for (span, owed_us) in OWED_US.iter().enumerate() {
            self.plan(at_us + owed_us.end, Step::Judge { at_us, span });
        }
        while self.world.draw(0..100) < AIMED_PERCENT {
            let reach_us = self.pick(&[2, 2, 10, 40]) * SECOND;
            let off_us = self.world.draw(-reach_us..reach_us);
            self.plan(at_us + off_us, Step::FaultOrEdit);
        }
    }

    fn run_until(&mut self, end_us: i64) {
        while let Some(entry) = self
            .steps
            .first_entry()
            .filter(|entry| entry.key().0 <= end_us)
        {
            let ((at_us, _), step) = entry.remove_entry();
            self.world.run_until(at_us);
            self.take(step);
        }
        self.world.run_until(end_us);
    }

    fn take(&mut self, step: Step) {
        if !matches!(step, Step::FaultOrEdit | Step::Judge { .. }) {
            self.trace(format_args!("{step:?}"));
        }
        let world = &mut self.world;
        match step {
            Step::FaultOrEdit => self.inject_fault_or_edit(),
            Step::Start { room, boots } => world.start(room, boots),
            Step::Rejoin(partition) => {
                let moved = Vec::from_iter(
                    (0..ROOMS).filter(|room| world.rooms[*room].partition == partition),
                );
                for room in &moved {
                    world.rooms[*room].partition = 0;
                }
                world.handle_network(&moved);
            }
            Step::RepairDisk(room) => world.set_disk(room, Health::WorksSince(world.now_us)),
            Step::RepairClock(room) => self.set_clock(room, Room::new(room).error_us),
            Step::Judge { at_us, span } => {
                world.judge.check_bells(&world.rooms, at_us, span);
                if span == 0 {
                    world.judge.check_times(&world.rooms, at_us, world.now_us);
                }
            }
        }
    }

    fn inject_fault_or_edit(&mut self) {
        // Faults hit the rooms with a trusted clock most often.
        let any = self.world.draw(0..ROOMS as i64) as usize;
        let room = self.pick(&[any, any, any, any, any, 0, 3, 7, 11, 19]);
        let longest_us = self.pick(&[2 * SECOND, 20 * SECOND, MINUTE, 10 * MINUTE, 3 * HOUR]);
        let until_us = self.world.now_us + self.world.draw(SECOND / 5..longest_us);
        let what = match self.world.draw(0..20) {
            0..4 => self.restart(&[room], End::Crash, until_us, "crashes"),
            4 => self.restart(&[room], End::Exit, until_us, "restarts"),
            5 | 6 => {
                let rooms = self.some_rooms();
                self.restart(&rooms, End::PowerCut, until_us, "power cuts in some rooms")
            }
            7 => self.restart(
                &Vec::from_iter(0..ROOMS),
                End::PowerCut,
                until_us,
                "power cuts in all rooms",
            ),
            8..11 => {
                let partition = self.planned + 1;
                let moved = self.some_rooms();
                for room in &moved {
                    self.world.rooms[*room].partition = partition;
                }
                self.world.handle_network(&moved);
                self.plan(until_us, Step::Rejoin(partition));
                "partitions"
            }
            11 | 12 => {
                let health = self.pick(&[Health::Fails, Health::Hangs]);
                self.world.set_disk(room, health);
                self.plan(until_us, Step::RepairDisk(room));
                "disks that fail or hang"
            }
            13..16 => {
                let reach_us = self.pick(&[10 * SECOND, 5 * MINUTE, 2 * HOUR, 3 * DAY]);
                let error_us = self.world.draw(2 * SECOND..reach_us) * self.pick(&[-1, 1]);
                self.set_clock(room, error_us);
                self.plan(until_us, Step::RepairClock(room));
                "clock steps"
            }
            _ => self.edit(room),
        };
        self.trace(format_args!("{what}: room {room}"));
        self.world.judge.count(what);
    }

    fn restart(
        &mut self,
        rooms: &[usize],
        end: End,
        until_us: i64,
        what: &'static str,
    ) -> &'static str {
        for &room in rooms {
            let boots = end == End::PowerCut;
            let boot_us = if boots {
                self.world.draw(5 * SECOND..30 * SECOND)
            } else {
                0
            };
            self.world.end(room, end);
            self.plan(until_us + boot_us, Step::Start { room, boots });
        }
        what
    }

    fn set_clock(&mut self, room: usize, error_us: i64) {
        self.trace(format_args!("room {room} is {error_us} µs ahead"));
        self.world.rooms[room].error_us = error_us;
        self.world.judge.changed_us = self.world.now_us;
        self.world.turn(room);
    }

    fn edit(&mut self, room: usize) -> &'static str {
        let now_us = self.world.now_us;
        let phone_error_us = self.world.draw(-300_000..300_000);
        let process = self.world.rooms[room].process.as_mut();
        let Some(process) = process.filter(|process| !process.table.rules.is_empty()) else {
            return "edits that were refused";
        };
        if process.time(now_us).is_none() && process.is_settled {
            let time = Timestamp::from_microsecond(now_us + phone_error_us).unwrap();
            let is_set = process.clock.set_time(time, process.local(now_us)).is_ok();
            self.world.judge.changed_us = now_us;
            self.world.turn(room);
            return if is_set {
                "times set by staff"
            } else {
                "edits that were refused"
            };
        }
        let table = std::sync::Arc::clone(&process.table);
        let rule = &table.rules[self.world.draw(0..table.rules.len() as i64) as usize];
        let mut plan = self.world.judge.oracle.plan_of(rule);
        let day = now_us / DAY + self.world.draw(0..3);
        let edit = match self.world.draw(0..12) {
            0 | 1 => {
                let sound = self.pick(&SOUNDS).0;
                let rooms = self.some_rooms();
                let rules = vec![self.world.judge.oracle.rule(BellPlan {
                    sound,
                    rooms,
                    ..plan
                })];
                Edit::AddRules {
                    rules,
                    replaces: false,
                    zone: None,
                }
            }
            2 | 3 => {
                let shift = self.pick(&[-5, 0, 5]);
                for minute in &mut plan.minutes {
                    *minute += shift;
                }
                Edit::ChangeRule(Rule {
                    id: rule.id,
                    ..self.world.judge.oracle.rule(plan)
                })
            }
            4 => Edit::RemoveRules(vec![rule.id]),
            5 | 6 => Edit::EnableRules(vec![rule.id], !rule.is_enabled),
            // The spreadsheet is imported again.
            7 | 8 => Edit::AddRules {
                rules: self.rules(),
                replaces: true,
                zone: None,
            },
            9 => Edit::Silence(date_of(day), self.world.draw(0..4) == 0),
            _ => {
                let name = self.pick(&["normal", "normal", "normal", "short", "exam", "holiday"]);
                let plan = DayPlan::Range(day, day + self.world.draw(0..2), name);
                Edit::AssignDays(vec![self.world.judge.oracle.special_day(plan)])
            }
        };
        if self.world.edit(room, edit) {
            "edits"
        } else {
            "edits that were refused"
        }
    }

    fn some_rooms(&mut self) -> Vec<usize> {
        let percent = self.pick(&[10, 30, 50]);
        (0..ROOMS)
            .filter(|_| self.world.draw(0..100) < percent)
            .collect()
    }

    fn pick<T: Copy>(&mut self, things: &[T]) -> T {
        things[self.world.draw(0..things.len() as i64) as usize]
    }

    fn plan(&mut self, at_us: i64, step: Step) {
        self.planned += 1;
        self.steps.insert((at_us, self.planned), step);
    }

    fn trace(&self, text: std::fmt::Arguments<'_>) {
        if self.is_traced {
            println!(
                "{} {text}",
                Timestamp::from_microsecond(self.world.now_us).unwrap()
            );
        }
    }
}
