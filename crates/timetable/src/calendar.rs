//! Special days: the day type of each date, and the dates without bells.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::str::FromStr;

use jiff::civil::Date;
use serde::{Deserialize, Serialize};

pub(crate) use crate::days::{DayType, Days};
use crate::refusal::Refusal;

/// The assignment of a day type.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct SpecialDay {
    /// The days that it covers.
    pub days: Days,
    /// Their type.
    #[serde(rename = "type")]
    pub day_type: DayType,
    /// A name for people, such as "Easter holidays". It may be empty.
    #[serde(default)]
    pub label: String,
}

/// Identifies a special day, whatever becomes of its days. It is the number of its row, and is displayed as six hexadecimal digits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DayId(pub(crate) u32);

/// How an edit names an existing special day. It is parsed from an id or from days, which never look alike.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WhichDay {
    /// The one with this id.
    Id(DayId),
    /// The one with exactly these days.
    Days(Days),
}

/// The special days of a site.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Calendar {
    /// The assignments: first the weekdays, then the dates in order.
    pub special: Vec<SpecialDay>,
    /// The dates on which no bell rings, in order. Past ones stay for up to a year.
    pub silent: Vec<Date>,
}

impl Calendar {
    /// The type of a date, and the assignment that decides it. A shorter range beats a longer one, and any date beats a weekday.
    pub fn day(&self, date: Date) -> (DayType, Option<&SpecialDay>) {
        let covering = self.special.iter().filter(|day| day.days.contains(date));
        let decisive = covering.min_by_key(|day| day.days.precedence());
        let day_type = decisive.map_or_else(DayType::normal, |day| day.day_type.clone());
        (day_type, decisive)
    }

    /// Those dates of a range that are not normal days, each with its type.
    pub fn special_dates(&self, range: Days) -> Vec<(Date, &DayType)> {
        let decided = deciding(self.special.iter(), range.dates().collect());
        let types = decided.into_iter().map(|(date, day)| (date, &day.day_type));
        types
            .filter(|(_, day_type)| !day_type.is_normal())
            .collect()
    }

    /// Whether no bell rings on a date.
    pub fn is_silent(&self, date: Date) -> bool {
        self.silent.contains(&date)
    }
}

impl fmt::Display for DayId {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{:06x}", self.0)
    }
}

impl FromStr for WhichDay {
    type Err = Refusal;

    fn from_str(text: &str) -> Result<WhichDay, Refusal> {
        match u32::from_str_radix(text, 16) {
            Ok(row) if text.len() == 6 => Ok(WhichDay::Id(DayId(row))),
            _ => text.parse().map(WhichDay::Days),
        }
    }
}

/// The special day that decides each of `dates`, where there is one. It is [`Calendar::day`] for many dates at once.
pub(crate) fn deciding<'a>(
    special: impl Iterator<Item = &'a SpecialDay>,
    mut dates: BTreeSet<Date>,
) -> BTreeMap<Date, &'a SpecialDay> {
    let mut special = Vec::from_iter(special);
    special.sort_by_key(|day| day.days.precedence());
    let mut decided = BTreeMap::new();
    for day in special {
        let open = match day.days {
            Days::Dates(first, last) => dates.range(first..=last),
            Days::Weekdays(_) => dates.range(..),
        };
        for date in Vec::from_iter(open.copied().filter(|date| day.days.contains(*date))) {
            dates.remove(&date);
            decided.insert(date, day);
        }
    }
    decided
}
