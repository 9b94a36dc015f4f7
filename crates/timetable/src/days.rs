//! Sets of days, and the names of day types.

use std::cmp::Reverse;
use std::fmt;
use std::ops::RangeInclusive;
use std::str::FromStr;

use jiff::ToSpan;
use jiff::civil::{Date, Weekday};

use crate::as_text::serde_as_text;
use crate::refusal::{Refusal, quoted};
use lanradio_core::wording::check_length;

/// The day types that every site has.
pub const BUILT_IN_DAY_TYPES: [&str; 4] = ["normal", "short", "exam", "holiday"];
const MAX_TYPE_BYTES: usize = 32;
/// Words that mean something else in a rule or a command.
const RESERVED: [&str; 5] = ["any", "every", "remove", "today", "tomorrow"];
/// The letters in times such as `8am-noon` and `8h30`.
const CLOCK_WORDS: [&str; 7] = ["am", "pm", "noon", "h", "hs", "hrs", "uhr"];
/// Any other year is a typing error.
const YEARS: RangeInclusive<i16> = 1970..=2199;
const NAMES: [&str; 7] = [
    "monday",
    "tuesday",
    "wednesday",
    "thursday",
    "friday",
    "saturday",
    "sunday",
];

/// The name of a kind of day, in lower case: `normal`, `short`, `exam`, `holiday` or one of the user's own.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct DayType(String);

/// Weekdays or dates. It is parsed from and displayed as `wed`, `2027-03-01` or `2027-03-01..2027-03-05`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Days {
    /// These days of every week.
    Weekdays(Weekdays),
    /// From the first date up to and including the second.
    Dates(Date, Date),
}

/// A set of weekdays, which is never empty. It is parsed from and displayed as `mon-fri`, `sat,sun` or `daily`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Weekdays(u8);

serde_as_text!(DayType);
serde_as_text!(Days);

/// Reads a date such as `2027-03-01`.
///
/// # Errors
/// If it has another form, or does not exist.
pub fn parse_date(text: &str) -> Result<Date, Refusal> {
    let date = || {
        let mut parts = text.trim().splitn(3, '-');
        let mut next = || parts.next().filter(|part| !part.starts_with(['+', '-']));
        Date::new(
            next()?.parse().ok()?,
            next()?.parse().ok()?,
            next()?.parse().ok()?,
        )
        .ok()
    };
    date()
        .filter(|date| YEARS.contains(&date.year()))
        .ok_or_else(|| {
            Refusal::invalid(format!(
                "{} is not a date; write it like 2027-12-24",
                quoted(text)
            ))
        })
}

impl DayType {
    /// The type of every date that has no other.
    pub fn normal() -> DayType {
        DayType("normal".into())
    }

    /// The type that imported holidays get by default.
    pub fn holiday() -> DayType {
        DayType("holiday".into())
    }

    /// True for [`DayType::normal`].
    pub fn is_normal(&self) -> bool {
        self.0 == "normal"
    }

    /// True for [`DayType::holiday`].
    pub fn is_holiday(&self) -> bool {
        self.0 == "holiday"
    }

    /// Its name.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl FromStr for DayType {
    type Err = Refusal;

    fn from_str(text: &str) -> Result<DayType, Refusal> {
        let name = text.trim().to_lowercase();
        check_length("the day type", &name, MAX_TYPE_BYTES).map_err(Refusal::invalid)?;
        let is_word = name.starts_with(char::is_alphanumeric)
            && name.ends_with(char::is_alphanumeric)
            && name
                .chars()
                .all(|c| c.is_alphanumeric() || "-_".contains(c));
        // `mon-fro` is a typing error, and not a new type.
        let is_taken = RESERVED.contains(&name.as_str())
            || name.parse::<Weekdays>().is_ok()
            || is_time_or_date(&name)
            || name.split('-').next().and_then(weekday).is_some();
        if is_word && !is_taken {
            Ok(DayType(name))
        } else {
            Err(Refusal::invalid(format!(
                "{} cannot name a day type; use one word, such as short, exam or holiday",
                quoted(text)
            )))
        }
    }
}

impl fmt::Display for DayType {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.pad(&self.0)
    }
}

impl Days {
    /// True if these days include `date`.
    pub fn contains(&self, date: Date) -> bool {
        match *self {
            Days::Weekdays(weekdays) => weekdays.contains(date.weekday()),
            Days::Dates(first, last) => first <= date && date <= last,
        }
    }

    /// The last date; `None` for weekdays.
    pub fn last(&self) -> Option<Date> {
        match *self {
            Days::Weekdays(_) => None,
            Days::Dates(_, last) => Some(last),
        }
    }

    /// Each of the dates; none for weekdays.
    pub(crate) fn dates(self) -> impl Iterator<Item = Date> {
        let series = match self {
            Days::Weekdays(_) => None,
            Days::Dates(first, _) => Some(first.series(1.day())),
        };
        let series = series.into_iter().flatten();
        series.take_while(move |date| self.contains(*date))
    }

    /// Joins ascending dates into ranges.
    pub(crate) fn runs(dates: impl IntoIterator<Item = Date>) -> Vec<Days> {
        let dates = Vec::from_iter(dates);
        let runs = dates.chunk_by(|date, next| date.tomorrow().is_ok_and(|date| date == *next));
        runs.map(|run| Days::Dates(run[0], run[run.len() - 1]))
            .collect()
    }

    /// Whether the two have a day in common.
    pub(crate) fn meets(self, other: Days) -> bool {
        match (self, other) {
            (Days::Dates(first, last), Days::Dates(start, end)) => first <= end && start <= last,
            (Days::Weekdays(one), Days::Weekdays(other)) => one.overlaps(other),
            (range @ Days::Dates(..), weekdays) | (weekdays, range @ Days::Dates(..)) => {
                range.dates().take(7).any(|date| weekdays.contains(date))
            }
        }
    }

    /// A sort key by which the first of the special days that cover a date decides its type.
    pub(crate) fn precedence(self) -> ((bool, i64), Reverse<Days>) {
        (self.breadth(), Reverse(self))
    }

    /// A sort key that puts fewer days before more, and any dates before weekdays.
    pub(crate) fn breadth(self) -> (bool, i64) {
        match self {
            Days::Dates(first, last) => (false, first.duration_until(last).as_hours()),
            Days::Weekdays(weekdays) => (true, weekdays.count().into()),
        }
    }
}

impl FromStr for Days {
    type Err = Refusal;

    fn from_str(text: &str) -> Result<Days, Refusal> {
        let text = tidy(text);
        if !text.starts_with(|c: char| c.is_ascii_digit()) {
            return text.parse().map(Days::Weekdays);
        }
        let (first, last) = text.split_once("..").unwrap_or((&text, &text));
        match (parse_date(first)?, parse_date(last)?) {
            (first, last) if first <= last => Ok(Days::Dates(first, last)),
            (first, last) => Err(Refusal::invalid(format!(
                "{last} is before {first}; write the earlier date first"
            ))),
        }
    }
}

impl fmt::Display for Days {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Days::Weekdays(weekdays) => weekdays.fmt(out),
            Days::Dates(first, last) if first == last => out.pad(&first.to_string()),
            Days::Dates(first, last) => out.pad(&format!("{first}..{last}")),
        }
    }
}

impl Weekdays {
    /// All seven days.
    pub const DAILY: Weekdays = Weekdays(0x7f);

    /// True if the set includes `weekday`.
    pub fn contains(self, weekday: Weekday) -> bool {
        self.has(weekday.to_monday_zero_offset() as usize)
    }

    /// The number of days in the set.
    pub fn count(self) -> u32 {
        self.0.count_ones()
    }

    /// Whether the two have a day in common.
    pub(crate) fn overlaps(self, other: Weekdays) -> bool {
        self.0 & other.0 != 0
    }

    fn has(self, day: usize) -> bool {
        self.0 >> day & 1 == 1
    }
}

impl From<Weekday> for Weekdays {
    fn from(weekday: Weekday) -> Weekdays {
        Weekdays(1 << weekday.to_monday_zero_offset())
    }
}

impl FromStr for Weekdays {
    type Err = Refusal;

    fn from_str(text: &str) -> Result<Weekdays, Refusal> {
        let bits = |part: &str| {
            let (first, last) = match part {
                "daily" => (0, 6),
                "weekdays" => (0, 4),
                "weekend" | "weekends" => (5, 6),
                _ => {
                    let (first, last) = part.split_once('-').unwrap_or((part, part));
                    (weekday(first)?, weekday(last)?)
                }
            };
            let days = first..=first + (7 + last - first) % 7;
            Some(days.fold(0, |bits, day| bits | 1 << (day % 7)))
        };
        let all = tidy(text)
            .split([',', ' '])
            .try_fold(0, |all, part| Some(all | bits(part)?));
        all.map(Weekdays).ok_or_else(|| {
            Refusal::invalid(format!(
                "cannot read the days {}; write them like mon-fri, sat,sun, daily or 2027-12-24",
                quoted(text)
            ))
        })
    }
}

impl fmt::Display for Weekdays {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        if *self == Weekdays::DAILY {
            return out.pad("daily");
        }
        let days: Vec<usize> = (0..7).filter(|day| self.has(*day)).collect();
        let name = |day: &usize| &NAMES[*day][..3];
        let runs = days
            .chunk_by(|day, next| day + 1 == *next)
            .map(|run| match run {
                [first, _, .., last] => format!("{}-{}", name(first), name(last)),
                _ => Vec::from_iter(run.iter().map(name)).join(","),
            });
        out.pad(&Vec::from_iter(runs).join(","))
    }
}

/// Joins days or names with commas.
pub(crate) fn listed(items: impl IntoIterator<Item = impl ToString>) -> String {
    Vec::from_iter(items.into_iter().map(|item| item.to_string())).join(", ")
}

/// The text in lower case, with plain dashes, single spaces, and no spaces around dashes, commas and `..`.
pub(crate) fn tidy(text: &str) -> String {
    let text = text.to_lowercase().replace(['‐', '‑', '–', '—', '−'], "-");
    let mut text = Vec::from_iter(text.split_whitespace()).join(" ");
    for mark in ["-", ",", ".."] {
        text = Vec::from_iter(text.split(mark).map(str::trim)).join(mark);
    }
    text
}

/// Whether a word can be read as a number, a time or a date, unlike `2-hour-delay`.
fn is_time_or_date(word: &str) -> bool {
    let mut letters = word.split(|c: char| !c.is_alphabetic());
    let is_time = letters.all(|part| part.is_empty() || CLOCK_WORDS.contains(&part));
    word.starts_with(char::is_numeric) && (is_time || Date::strptime("%d-%b-%Y", word).is_ok())
}

/// The number of a weekday, from 0 for Monday. Three letters of its name are enough, and a plural is accepted.
fn weekday(word: &str) -> Option<usize> {
    let is_meant = |name: &&str| name.starts_with(word) || word.strip_suffix('s') == Some(name);
    NAMES.iter().position(is_meant).filter(|_| word.len() >= 3)
}
