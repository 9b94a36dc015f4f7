//! An independent calculation, from plain numbers, of the bells that are due.
//!
//! Each rule and special day is made from a plan, and its label is the plan's number. So the oracle takes from a room's timetable only
//! which plans the room knows.

use std::collections::BTreeSet;

use jiff::civil::{Date, DateTime, date};

use lanradio_timetable::{Action, Rule, SpecialDay, Timetable};

pub(crate) const SECOND: i64 = 1_000_000;
pub(crate) const MINUTE: i64 = 60 * SECOND;
pub(crate) const HOUR: i64 = 60 * MINUTE;
pub(crate) const DAY: i64 = 24 * HOUR;
/// Berlin's clocks change at 01:00 UTC on 31 October 2027 and on 26 March 2028.
pub(crate) const AUTUMN_DAY: i64 = 21_122;
pub(crate) const SPRING_DAY: i64 = 21_269;
/// The sounds' names and their lengths in frames.
pub(crate) const SOUNDS: [(&str, u32); 2] = [("bell", 150), ("chime", 100)];
const WEEKDAYS: [&str; 7] = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"];

#[derive(Clone, Debug)]
pub(crate) struct BellPlan {
    /// The type of day on which the bell rings, or `any` for every type.
    pub(crate) day_type: &'static str,
    /// The number of weekdays on which the bell rings, counted from Monday.
    pub(crate) weekdays: usize,
    /// Evenly spaced minutes after midnight, which may reach into the next day.
    pub(crate) minutes: Vec<i64>,
    pub(crate) sound: &'static str,
    /// The rooms that ring. If empty, all rooms that are not off ring.
    pub(crate) rooms: Vec<usize>,
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum DayPlan {
    Weekday(i64, &'static str),
    Range(i64, i64, &'static str),
}

#[derive(Debug, Default)]
pub(crate) struct Oracle {
    bells: Vec<BellPlan>,
    days: Vec<DayPlan>,
    /// The minutes of the day at which any plan has ever had a bell.
    minutes: BTreeSet<i64>,
}

/// The plans that a room knows.
#[derive(Debug, Default)]
pub(crate) struct Knowledge {
    bells: Vec<usize>,
    days: Vec<usize>,
    silent: Vec<Date>,
}

impl Knowledge {
    pub(crate) fn of(table: &Timetable) -> Knowledge {
        let enabled = table.rules.iter().filter(|rule| rule.is_enabled);
        Knowledge {
            bells: enabled.map(|rule| rule.label.parse().unwrap()).collect(),
            days: table
                .calendar
                .special
                .iter()
                .map(|day| day.label.parse().unwrap())
                .collect(),
            silent: table.calendar.silent.clone(),
        }
    }
}

impl Oracle {
    pub(crate) fn rule(&mut self, plan: BellPlan) -> Rule {
        let time = |minute: &i64| format!("{}:{:02}", minute / 60 % 24, minute % 60);
        let times = match &plan.minutes[..] {
            [first, second, .., last] => {
                format!("{}-{} every {}m", time(first), time(last), second - first)
            }
            minutes => time(&minutes[0]),
        };
        let when = format!(
            "{} mon-{} {times}",
            plan.day_type,
            WEEKDAYS[plan.weekdays - 1]
        );
        let rule = Rule {
            rooms: plan
                .rooms
                .iter()
                .map(|room| format!("Room {room}"))
                .collect(),
            label: self.bells.len().to_string(),
            ..Rule::new(when.parse().unwrap(), Action::Announce(plan.sound.into()))
        };
        self.minutes
            .extend(plan.minutes.iter().map(|minute| minute % 1_440));
        self.bells.push(plan);
        rule
    }

    pub(crate) fn plan_of(&self, rule: &Rule) -> BellPlan {
        self.bells[rule.label.parse::<usize>().unwrap()].clone()
    }

    pub(crate) fn special_day(&mut self, plan: DayPlan) -> SpecialDay {
        let (days, day_type) = match plan {
            DayPlan::Weekday(weekday, name) => (WEEKDAYS[weekday as usize].into(), name),
            DayPlan::Range(first, last, name) => {
                (format!("{}..{}", date_of(first), date_of(last)), name)
            }
        };
        self.days.push(plan);
        SpecialDay {
            days: days.parse().unwrap(),
            day_type: day_type.parse().unwrap(),
            label: (self.days.len() - 1).to_string(),
        }
    }

    /// Whether any room could have a bell at an instant.
    pub(crate) fn may_be_due(&self, at_us: i64) -> bool {
        wall_minutes(at_us).any(|wall| self.minutes.contains(&(wall % 1_440)))
    }

    /// The sounds that a room has to ring at an instant.
    pub(crate) fn due(
        &self,
        known: &Knowledge,
        room: usize,
        is_off: bool,
        at_us: i64,
    ) -> BTreeSet<&'static str> {
        let is_silent = |wall: i64| known.silent.contains(&date_of(wall / 1_440));
        let rings = |plan: &BellPlan, wall: i64| {
            let mut starts = plan.minutes.iter().map(|minute| wall - minute);
            starts.any(|midnight| midnight % 1_440 == 0 && self.runs(known, plan, midnight / 1_440))
        };
        known
            .bells
            .iter()
            .map(|plan| &self.bells[*plan])
            .filter(|plan| plan.rooms.contains(&room) || plan.rooms.is_empty() && !is_off)
            .filter(|plan| wall_minutes(at_us).any(|wall| rings(plan, wall) && !is_silent(wall)))
            .map(|plan| plan.sound)
            .collect()
    }

    fn runs(&self, known: &Knowledge, plan: &BellPlan, day: i64) -> bool {
        let weekday = (day + 3) % 7;
        let covering = known.days.iter().filter_map(|plan| match self.days[*plan] {
            DayPlan::Weekday(own, name) => (own == weekday).then_some((i64::MAX, 0, name)),
            DayPlan::Range(first, last, name) => {
                (first..=last)
                    .contains(&day)
                    .then_some((last - first, -first, name))
            }
        });
        let day_type = covering.min().map_or("normal", |(.., name)| name);
        weekday < plan.weekdays as i64 && ["any", day_type].contains(&plan.day_type)
    }
}

pub(crate) fn date_of(day: i64) -> Date {
    date(1970, 1, 1) + jiff::Span::new().days(day)
}

/// The instant at which a time on the wall clock is due.
pub(crate) fn instant_of(local: DateTime) -> i64 {
    let wall = local
        .duration_since(date(1970, 1, 1).at(0, 0, 0, 0))
        .as_mins();
    let (summer, winter) = ((wall - 120) * MINUTE, (wall - 60) * MINUTE);
    if is_winter(summer) {
        winter.min(SPRING_DAY * DAY + HOUR)
    } else {
        summer
    }
}

pub(crate) fn is_winter(at_us: i64) -> bool {
    (AUTUMN_DAY * DAY + HOUR..SPRING_DAY * DAY + HOUR).contains(&at_us)
}

/// The wall-clock minutes since 1970 whose bells are due at an instant.
fn wall_minutes(at_us: i64) -> std::ops::Range<i64> {
    let wall = at_us / MINUTE + if is_winter(at_us) { 60 } else { 120 };
    if at_us == SPRING_DAY * DAY + HOUR {
        wall - 60..wall + 1
    } else if is_winter(at_us) && !is_winter(at_us - HOUR) {
        wall..wall
    } else {
        wall..wall + 1
    }
}
