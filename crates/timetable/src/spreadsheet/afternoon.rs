//! The choice between morning and afternoon for times without AM or PM.
//!
//! A printed schedule runs from `8:00` through `12:25` to `1:15`. Such a time is read as PM, with a warning, if the times before it on the
//! same day leave no real doubt. Any other time that may be PM is refused.

use jiff::civil::Time;

use super::days::DayText;
use super::times::{ClockStyle, Entry, TypedTime};
use crate::days::{DayType, Weekdays};
use crate::refusal::quoted;
use crate::when::format_time;

/// The maximum number of times that a warning lists.
const LISTED_TIMES: usize = 12;

/// Follows the times of a table in order.
pub(super) struct Afternoons {
    style: ClockStyle,
    /// The starts so far.
    starts: Vec<(Days, TypedTime)>,
    /// The times that were read as PM, with their lines.
    assumed: Vec<(usize, Time)>,
    /// The times at night that would fit their place with PM, with their lines.
    suspect: Vec<(usize, Time)>,
}

/// Where an entry is in the file, for messages.
#[derive(Clone, Copy)]
pub(super) struct Source<'a> {
    pub(super) line: usize,
    pub(super) start_cell: &'a str,
    pub(super) end_cell: &'a str,
}

/// The days of an entry, prepared for comparing.
struct Days {
    day_type: String,
    /// The weekdays or dates, as written.
    text: Option<String>,
    weekdays: Option<Weekdays>,
}

impl Afternoons {
    pub(super) fn new(style: ClockStyle) -> Afternoons {
        Afternoons {
            style,
            starts: Vec::new(),
            assumed: Vec::new(),
            suspect: Vec::new(),
        }
    }

    /// Moves the times of the next entry to the afternoon where they evidently belong there. The error is why one is ambiguous.
    pub(super) fn settle(
        &mut self,
        entry: &mut Entry,
        days: &DayText,
        source: Source,
    ) -> Result<(), String> {
        let Source {
            line,
            start_cell,
            end_cell,
        } = source;
        let days = Days::new(days);
        let previous = self.previous(&days, entry.start);
        if let Some(other) = entry.start.alternative(previous, self.style) {
            let assumed = self.assume(line, entry.start, previous);
            entry.start = assumed.ok_or_else(|| ambiguous(start_cell, entry.start.time, other))?;
        } else if self.style != ClockStyle::Declared
            && entry.start.is_at_night()
            && previous.is_some_and(|previous| entry.start.would_follow(previous))
        {
            // Excel adds the AM by itself when 1:15 is typed into a cell with that format.
            self.suspect.push((line, entry.start.time));
        }
        if let Some(end) = entry.end {
            if let Some(other) = entry.start.alternative_start(end, self.style) {
                return Err(ambiguous(start_cell, entry.start.time, other));
            }
            if let Some(other) = end.alternative_end(entry.start, self.style) {
                let assumed = self.assume(line, end, Some(entry.start));
                entry.end = Some(assumed.ok_or_else(|| ambiguous(end_cell, end.time, other))?);
            }
        }
        self.starts.push((days, entry.start));
        Ok(())
    }

    /// The sentences about what was assumed.
    pub(super) fn warnings(&self) -> impl Iterator<Item = String> {
        let assumed = listed(&self.assumed, |time| {
            format!("{} as {}", time.strftime("%-I:%M"), format_time(time))
        });
        let assumed = assumed.map(|times| {
            format!("Times without AM or PM are read as PM where they continue the day: {times}. If that is wrong, write AM after them, or add (24h) to the heading.")
        });
        let suspect = listed(&self.suspect, format_time).map(|times| {
            format!("Some times are at night, but would continue the day as PM: {times}. For the afternoon, write PM after them.")
        });
        assumed.into_iter().chain(suspect)
    }

    /// The latest start on any of these days. A day's first start can only continue the row above, if it would otherwise be at night.
    fn previous(&self, days: &Days, start: TypedTime) -> Option<TypedTime> {
        let same_day = self.starts.iter().rfind(|(other, _)| other.overlap(days));
        let above = self.starts.last();
        let above = above.filter(|(_, above)| start.is_at_night() && start.would_follow(*above));
        same_day.or(above).map(|(_, previous)| *previous)
    }

    fn assume(
        &mut self,
        line: usize,
        time: TypedTime,
        previous: Option<TypedTime>,
    ) -> Option<TypedTime> {
        let afternoon = time.afternoon(previous?, self.style)?;
        self.assumed.push((line, afternoon.time));
        Some(afternoon)
    }
}

impl Days {
    fn new(DayText { day_type, days }: &DayText) -> Days {
        Days {
            day_type: day_type
                .clone()
                .unwrap_or_else(|| DayType::normal().to_string()),
            text: days.clone(),
            weekdays: days.as_ref().and_then(|days| days.parse().ok()),
        }
    }

    fn overlap(&self, other: &Days) -> bool {
        let shares_days = match (self.weekdays, other.weekdays) {
            (Some(own), Some(others)) => own.overlaps(others),
            _ => self.text == other.text,
        };
        shares_days && self.day_type == other.day_type
    }
}

/// The first few times with their lines, or `None` if there are none.
fn listed(times: &[(usize, Time)], show: impl Fn(Time) -> String) -> Option<String> {
    let first = times.iter().take(LISTED_TIMES);
    let first = Vec::from_iter(first.map(|(line, time)| format!("{} (line {line})", show(*time))));
    match times.len() - first.len() {
        _ if times.is_empty() => None,
        0 => Some(first.join(", ")),
        more => Some(format!("{} and {more} more", first.join(", "))),
    }
}

/// Why a time is refused. The heading is a remedy too, because Excel hides an AM that is typed into a cell with a 24-hour format.
fn ambiguous(cell: &str, time: Time, other: Time) -> String {
    let literal = match time.hour() {
        0 => format_time(time),
        _ => format!("{} AM", format_time(time).trim_start_matches('0')),
    };
    format!(
        "{} can mean {} or {}; write {} or {literal}, or add (24h) to the heading to take all times as they are",
        quoted(cell),
        format_time(other),
        format_time(time),
        format_time(other)
    )
}
