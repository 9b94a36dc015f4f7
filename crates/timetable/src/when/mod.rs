//! The days and times of a rule, and their syntax: `mon-fri 08:00`.

mod times;

use std::fmt;
use std::str::FromStr;

use jiff::civil::Date;

use crate::as_text::serde_as_text;
use crate::days::{DayType, Days, Weekdays, tidy};
use crate::refusal::{Refusal, quoted};
pub(crate) use times::{DAY_S, second_of_day};
pub use times::{Times, format_time, parse_time};

/// When a rule applies, in the site's time zone. It is parsed from and displayed as `[DAY TYPE] [WEEKDAYS | DATES] TIMES`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct When {
    times: Times,
    /// `None` if the rule runs on days of any type.
    day_type: Option<DayType>,
    days: Days,
}

serde_as_text!(When);

impl When {
    /// Its times of day.
    pub fn times(&self) -> Times {
        self.times
    }

    /// Its weekdays or dates.
    pub fn days(&self) -> Days {
        self.days
    }

    /// The type of the days on which it runs; `None` if it runs whatever the type.
    pub fn day_type(&self) -> Option<&DayType> {
        self.day_type.as_ref()
    }

    /// Its days with the times of `other`.
    pub(crate) fn with_times_of(&self, other: &When) -> When {
        When {
            times: other.times,
            ..self.clone()
        }
    }

    /// Whether it runs on a date that has this type.
    pub fn runs_on(&self, date: Date, day_type: &DayType) -> bool {
        self.days.contains(date) && self.day_type.as_ref().is_none_or(|own| own == day_type)
    }

    /// The text before the times, such as `short mon-fri`.
    pub fn days_text(&self) -> String {
        match (&self.day_type, self.days) {
            (own, days) if *own == implied_type(days) => days.to_string(),
            (None, days) => format!("any {days}"),
            (Some(own), Days::Weekdays(Weekdays::DAILY)) => own.to_string(),
            (Some(own), days) => format!("{own} {days}"),
        }
    }
}

impl FromStr for When {
    type Err = Refusal;

    fn from_str(text: &str) -> Result<When, Refusal> {
        let tidied = tidy(text);
        let words: Vec<&str> = tidied.split(' ').collect();
        // A day type may begin with a digit.
        let is_type = |at: usize| at == 0 && words[0].parse::<DayType>().is_ok();
        let Some(first_time) =
            (0..words.len()).find(|at| begins_times(words[*at]) && !is_type(*at))
        else {
            return Err(Refusal::invalid(format!(
                "{} has no time of day; write it like \"mon-fri 08:00\" or \"daily 08:00-23:00\"",
                quoted(text)
            )));
        };
        let (words, times) = words.split_at(first_time);
        let (named, words) = match words {
            ["every", "day"] => (None, &[][..]),
            ["every", rest @ ..] => (None, rest),
            ["any", rest @ ..] => (Some(None), rest),
            [first, rest @ ..] => match first.parse() {
                Ok(day_type) => (Some(Some(day_type)), rest),
                Err(_) => (None, words),
            },
            [] => (None, words),
        };
        let days = match words {
            [] => Days::Weekdays(Weekdays::DAILY),
            _ => words.join(" ").parse()?,
        };
        Ok(When {
            times: times.join(" ").parse()?,
            day_type: named.unwrap_or_else(|| implied_type(days)),
            days,
        })
    }
}

impl fmt::Display for When {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.pad(&format!("{} {}", self.days_text(), self.times))
    }
}

/// The day type of a rule that names none. Weekdays imply `normal`, but an explicit date applies even if it is a holiday.
fn implied_type(days: Days) -> Option<DayType> {
    matches!(days, Days::Weekdays(_)).then(DayType::normal)
}

/// True if a word begins with a digit, and does not look like a date in any common form.
fn begins_times(word: &str) -> bool {
    let digits = word.bytes().take_while(u8::is_ascii_digit).count();
    let has_year = || {
        word.split(['.', '/', '-'])
            .any(|part| part.len() == 4 && part.parse::<u16>().is_ok())
    };
    digits > 0 && (word.len() == digits || !has_year())
}
