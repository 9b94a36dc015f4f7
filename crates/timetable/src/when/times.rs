//! The times of day of a rule.

use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use jiff::civil::Time;

use crate::days::tidy;
use crate::refusal::{Refusal, quoted};

/// The shortest interval of `every`.
const MIN_INTERVAL_S: u64 = 10;
pub(crate) const DAY_S: u32 = 86_400;
const UNITS: [(u64, &[&str]); 3] = [
    (3600, &["h", "hour", "hours"]),
    (60, &["m", "min", "mins", "minute", "minutes"]),
    (1, &["s", "sec", "second", "seconds"]),
];

/// The times of day of a rule. An end that is not after the start is on the next day.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Times {
    /// Once a day.
    At(Time),
    /// From the first time until the second.
    Span(Time, Time),
    /// At the first time, and then at this interval up to and including the second. If both times are equal, it repeats around the clock.
    Every(Time, Time, Duration),
}

/// Reads a time of day: `08:05`, `8:05`, `08.05`, `08:05:30`, `8:05 AM` or `8 p.m.`. A bare number is refused.
///
/// # Errors
/// If the text has none of these forms.
pub fn parse_time(text: &str) -> Result<Time, Refusal> {
    time_of(&tidy(text)).ok_or_else(|| {
        Refusal::invalid(format!(
            "{} is not a time of day; write it like 08:05, 14:30 or 2:30 PM",
            quoted(text.trim())
        ))
    })
}

/// A time as `08:05`, or as `08:05:30` if it has seconds.
pub fn format_time(time: Time) -> String {
    match time.second() {
        0 => format!("{:02}:{:02}", time.hour(), time.minute()),
        second => format!("{:02}:{:02}:{second:02}", time.hour(), time.minute()),
    }
}

impl Times {
    /// The first time.
    pub fn start(&self) -> Time {
        let (Times::At(start) | Times::Span(start, _) | Times::Every(start, ..)) = self;
        *start
    }

    /// The seconds from the start to the end, on the wall clock.
    pub fn length_s(&self) -> u32 {
        match *self {
            Times::At(_) => 0,
            Times::Span(start, end) | Times::Every(start, end, _) => {
                (second_of_day(end) + DAY_S - second_of_day(start) - 1) % DAY_S + 1
            }
        }
    }
}

impl FromStr for Times {
    type Err = Refusal;

    fn from_str(text: &str) -> Result<Times, Refusal> {
        let text = tidy(text);
        let (span, interval) = match text.split_once("every") {
            Some((span, interval)) => (span, Some(interval)),
            None => (text.as_str(), None),
        };
        let Some((start, end)) = span.split_once('-') else {
            return match interval {
                None => parse_time(span).map(Times::At),
                Some(_) => Err(Refusal::invalid(
                    "\"every\" needs a first and a last time, as in 10:00-18:00 every 20m",
                )),
            };
        };
        let (first, last) = match end.trim() {
            "24:00" | "24.00" | "24:00:00" => (parse_time(start)?, Time::midnight()),
            _ => (parse_time(start)?, parse_time(end)?),
        };
        // People read `1:00-3:00 PM` as two hours, and `9:00 AM-5:00` as eight.
        let is_ambiguous = |text: &str, time: Time| {
            half_of_day(text).is_none() && !text.starts_with('0') && (1..=12).contains(&time.hour())
        };
        if is_ambiguous(start, first) && half_of_day(end).is_some()
            || is_ambiguous(end, last) && half_of_day(start).is_some()
        {
            return Err(Refusal::invalid(format!(
                "{} is ambiguous; write AM or PM after both times",
                quoted(span.trim())
            )));
        }
        let Some(interval) = interval else {
            return Ok(Times::Span(first, last));
        };
        let longest_s = u64::from(Times::Span(first, last).length_s());
        match seconds_of(interval) {
            Some(seconds) if (MIN_INTERVAL_S..=longest_s).contains(&seconds) => {
                Ok(Times::Every(first, last, Duration::from_secs(seconds)))
            }
            _ => Err(Refusal::invalid(format!(
                "cannot repeat every {}; use an interval such as 30s, 20m or 1h30m, of at least {MIN_INTERVAL_S}s and no longer than the span",
                quoted(interval.trim())
            ))),
        }
    }
}

impl fmt::Display for Times {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut text = format_time(self.start());
        if let Times::Span(_, end) | Times::Every(_, end, _) = *self {
            text = format!("{text}-{}", format_time(end));
        }
        if let Times::Every(.., interval) = *self {
            text += " every ";
            let mut rest = interval.as_secs();
            for (seconds, names) in UNITS {
                if rest >= seconds {
                    text += &format!("{}{}", rest / seconds, names[0]);
                }
                rest %= seconds;
            }
        }
        out.pad(&text)
    }
}

pub(crate) fn second_of_day(time: Time) -> u32 {
    time.hour() as u32 * 3600 + time.minute() as u32 * 60 + time.second() as u32
}

fn time_of(text: &str) -> Option<Time> {
    let half = half_of_day(text);
    let digits = half.map_or(text, |(digits, _)| digits);
    let number = |(index, part): (usize, &str)| {
        let is_number = part.bytes().all(|byte| byte.is_ascii_digit())
            && (part.len() == 2 || part.len() == 1 && index == 0);
        part.parse::<i8>().ok().filter(|_| is_number)
    };
    // Allow only one kind of separator, so that `08:05.30` is not taken for a time with seconds.
    let parts = digits.split(if digits.contains(':') { ':' } else { '.' });
    let numbers: Vec<i8> = parts.enumerate().map(number).collect::<Option<_>>()?;
    let (hour, minute, second) = match numbers[..] {
        [hour] if half.is_some() => (hour, 0, 0),
        [hour, minute] => (hour, minute, 0),
        [hour, minute, second] => (hour, minute, second),
        _ => return None,
    };
    let hour = match half {
        Some((_, from)) if (1..=12).contains(&hour) => hour % 12 + from,
        Some(_) => return None,
        None => hour,
    };
    Time::new(hour, minute, second, 0).ok()
}

/// The text before AM or PM, and the hour at which that half of the day begins.
fn half_of_day(text: &str) -> Option<(&str, i8)> {
    let text = text.trim().trim_end_matches('.');
    let halves = [("am", 0), ("a.m", 0), ("pm", 12), ("p.m", 12)];
    halves
        .iter()
        .find_map(|(name, from)| Some((text.strip_suffix(name)?.trim_end(), *from)))
}

/// Reads `20m`, `1h30m`, `20 minutes` or `hour`.
fn seconds_of(text: &str) -> Option<u64> {
    let mut rest = text.trim();
    let mut total = 0_u64;
    while !rest.is_empty() {
        let (number, after) = rest.split_at(rest.find(|c: char| !c.is_ascii_digit())?);
        let (unit, after) = after.split_at(
            after
                .find(|c: char| c.is_ascii_digit())
                .unwrap_or(after.len()),
        );
        let number: u32 = if number.is_empty() {
            1
        } else {
            number.parse().ok()?
        };
        let (seconds, _) = UNITS
            .iter()
            .find(|(_, names)| names.contains(&unit.trim()))?;
        rest = after;
        total = total.checked_add(u64::from(number) * seconds)?;
    }
    Some(total)
}
