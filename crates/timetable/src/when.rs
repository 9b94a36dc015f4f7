//! The days and times of a rule, and their syntax: `mon-fri 08:00`.

use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use jiff::civil::Time;

use crate::refusal::Refusal;

/// When a rule applies, in the site's time zone. It is parsed from and displayed as `[DAY TYPE] [WEEKDAYS | DATES] TIMES`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct When {
    times: Times,
}

/// A set of weekdays. It is parsed from and displayed as `mon-fri`, `sat,sun` or `daily`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Weekdays(u8);

/// The times of day of a rule. An end that is not after the start is on the next day.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Times {
    /// Once a day.
    At(Time),
    /// From the first time until the second.
    Span(Time, Time),
    /// At the first time, and at this interval up to and including the second.
    Every(Time, Time, Duration),
}

impl When {
    /// Its times of day.
    pub fn times(&self) -> Times {
        self.times
    }

    /// The text before the times, such as `short mon-fri`.
    pub fn days_text(&self) -> String {
        todo!()
    }
}

impl FromStr for When {
    type Err = Refusal;

    fn from_str(_text: &str) -> Result<When, Refusal> {
        todo!()
    }
}

impl fmt::Display for When {
    fn fmt(&self, _f: &mut fmt::Formatter<'_>) -> fmt::Result {
        todo!()
    }
}
