//! Holidays from an iCalendar file (RFC 5545).
//!
//! Only all-day events count, so the reader needs no time zones. The iCalendar crates bring a second date library and its zone database,
//! and stop at the first line that breaks the standard.

mod events;
mod lines;
mod recurrence;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use jiff::ToSpan;
use jiff::civil::{Date, date};

use crate::calendar::SpecialDay;
use crate::days::{DayType, Days};
use crate::refusal::{Refusal, quoted};
use crate::rule::MAX_LABEL_BYTES;
use crate::table::MAX_SPECIAL_DAYS;
use events::Event;
use recurrence::{Budget, Recurrence};

/// The size of the largest file.
pub const MAX_BYTES: usize = 4 << 20;
/// Repeated events are imported for this many years.
const YEARS: i16 = 3;
/// Without a trusted time, those years are counted from this date.
const EARLIEST_TODAY: Date = date(2026, 1, 1);
/// An event longer than this may be a term, which school calendars list beside their holidays.
const LONG_DAYS: i32 = 35;
/// The maximum number of events that a warning names.
const NAMED_EVENTS: usize = 3;

/// The days in a calendar file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Holidays {
    /// The all-day events.
    pub days: Vec<SpecialDay>,
    /// Sentences about the events that were left out.
    pub warnings: Vec<String>,
}

/// Reads the all-day events that end on or after `today`, and gives them this type. `decode` detects the file's encoding, and returns
/// its text with `\n` at the ends of lines.
///
/// # Errors
/// If the file is invalid; the message has the line number.
pub fn read(
    file: &[u8],
    decode: fn(&[u8]) -> String,
    day_type: &DayType,
    today: Option<Date>,
) -> Result<Holidays, Refusal> {
    if file.len() > MAX_BYTES {
        return Err(Refusal::Full(format!(
            "the file is larger than {} MiB; export only the calendar with the holidays",
            MAX_BYTES >> 20
        )));
    }
    let text = decode(&lines::with_whole_characters(file));
    let events = events::read(&lines::read(&text)?)?;
    let mut import = Import {
        today: today.unwrap_or(Date::MIN),
        horizon: today
            .unwrap_or(EARLIEST_TODAY)
            .saturating_add(YEARS.years()),
        replaced: events
            .iter()
            .filter_map(|event| Some((&*event.uid, event.replaces?)))
            .collect(),
        budget: Budget::default(),
        ranges: BTreeMap::new(),
        remarks: BTreeMap::new(),
    };
    for event in &events {
        import.add(event)?;
    }
    let warnings = import.warnings();
    let days = import
        .ranges
        .into_iter()
        .map(|((first, last), label)| SpecialDay {
            days: Days::Dates(first, last),
            day_type: day_type.clone(),
            label: label.to_owned(),
        });
    Ok(Holidays {
        days: days.collect(),
        warnings,
    })
}

/// The kind of warning that an event gets.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Remark {
    Long,
    Unsupported,
    Endless,
    Timed,
    Cancelled,
    Past,
}

struct Import<'a> {
    today: Date,
    /// No repetition starts after this date.
    horizon: Date,
    /// The repetitions that other events have moved or cancelled, by UID and date.
    replaced: BTreeSet<(&'a str, Date)>,
    budget: Budget,
    /// The label for each first and last day.
    ranges: BTreeMap<(Date, Date), &'a str>,
    remarks: BTreeMap<Remark, Vec<&'a Event>>,
}

impl<'a> Import<'a> {
    fn add(&mut self, event: &'a Event) -> Result<(), Refusal> {
        let Some((first, further_days)) = event.days.filter(|_| !event.is_cancelled) else {
            let remark = if event.is_cancelled {
                Remark::Cancelled
            } else {
                Remark::Timed
            };
            self.remark(remark, event);
            return Ok(());
        };
        let earliest = self.today.saturating_sub(further_days.days());
        let mut starts = BTreeSet::from_iter(event.added.iter().copied().chain([first]));
        match event
            .rule
            .as_deref()
            .map(|rule| Recurrence::parse(rule, first))
        {
            Some(Some(recurrence)) => {
                let repeated = recurrence.dates(earliest, self.horizon, &mut self.budget);
                let repeated = repeated.ok_or_else(|| too_many(event))?;
                starts.extend(repeated.dates);
                if repeated.continues {
                    self.remark(Remark::Endless, event);
                }
            }
            Some(None) => self.remark(Remark::Unsupported, event),
            None => {}
        }
        if starts.last().is_some_and(|last| *last < earliest) {
            self.remark(Remark::Past, event);
        } else if further_days >= LONG_DAYS {
            self.remark(Remark::Long, event);
        }
        for start in starts.range(earliest..) {
            let is_replaced =
                event.replaces.is_none() && self.replaced.contains(&(&*event.uid, *start));
            if !is_replaced && !event.excluded.contains(start) {
                let range = (*start, start.saturating_add(further_days.days()));
                // Reject years outside the range that the site can store.
                let text = Days::Dates(range.0, range.1).to_string();
                text.parse::<Days>().map_err(|refusal| {
                    Refusal::Invalid(format!("line {}: {refusal}", event.line))
                })?;
                self.ranges.entry(range).or_insert(label(event));
            }
        }
        if self.ranges.len() > MAX_SPECIAL_DAYS {
            Err(too_many(event))
        } else {
            Ok(())
        }
    }

    fn remark(&mut self, remark: Remark, event: &'a Event) {
        self.remarks.entry(remark).or_default().push(event);
    }

    fn warnings(&self) -> Vec<String> {
        let warning = |(remark, events): (&Remark, &Vec<&Event>)| {
            let named = events.iter().take(NAMED_EVENTS);
            let mut names = Vec::from_iter(
                named.map(|event| format!("{} (line {})", quoted(&event.summary), event.line)),
            )
            .join(", ");
            if events.len() > NAMED_EVENTS {
                names += &format!(" and {} more", events.len() - NAMED_EVENTS);
            }
            match remark {
                Remark::Long => format!(
                    "Check that these long events are not terms, and remove any that is: {names}."
                ),
                Remark::Unsupported => format!(
                    "Only the first date is imported, because the kind of repetition is not supported: {names}."
                ),
                Remark::Endless => {
                    format!("Repetitions are imported up to {}: {names}.", self.horizon)
                }
                Remark::Timed => format!("Events that do not last all day are left out: {names}."),
                Remark::Cancelled => format!("Cancelled events are left out: {names}."),
                Remark::Past => format!("Past events are left out: {names}."),
            }
        };
        self.remarks.iter().map(warning).collect()
    }
}

fn label(event: &Event) -> &str {
    lanradio_wire::clip(&event.summary, MAX_LABEL_BYTES).trim_end()
}

fn too_many(event: &Event) -> Refusal {
    Refusal::Full(format!(
        "line {}: the calendar has too many events or repetitions; export only the holidays",
        event.line
    ))
}
