//! The days of the events in an iCalendar file (RFC 5545).
//!
//! The iCalendar crates bring a second date library and its zone database, and either stop at a faulty line or pass over it in silence. This
//! reader leaves out a faulty event with a warning that names its line, because nobody at a school can repair the district's calendar.

mod ends;
mod events;
mod extent;
mod lines;
mod recurrence;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use jiff::ToSpan;
use jiff::civil::{Date, date};
use jiff::tz::TimeZone;

use crate::days::Days;
use crate::origins::to_label;
use crate::refusal::{Refusal, quoted};
use crate::table::MAX_SPECIAL_DAYS;
pub use ends::{Answers, Doubt, Doubts, Ends};
use events::{Event, Timing};
use extent::Extent;
use recurrence::{Budget, Recurrence};

/// The size of the largest file.
pub const MAX_BYTES: usize = 4 << 20;
/// The maximum number of dates and ranges in a file. It exceeds what a site can store, because titles can be ignored.
const MAX_RANGES: usize = 10 * MAX_SPECIAL_DAYS;
/// Repeated events are imported for this many years.
const YEARS: i16 = 3;
/// Without a trusted time, those years are counted from this date.
const EARLIEST_TODAY: Date = date(2026, 1, 1);
/// The maximum number of events that a warning names.
const NAMED_EVENTS: usize = 3;
/// The maximum number of faulty events that get a warning of their own.
const NAMED_FAULTS: usize = 20;

/// The site's date and zone, by which a file is read.
#[derive(Clone, Debug)]
pub struct Place {
    /// `None` if no clock can be trusted.
    pub today: Option<Date>,
    /// The zone whose midnights divide the days.
    pub zone: TimeZone,
    /// Looks up the IANA name of an event's zone.
    pub find_zone: fn(&str) -> Option<TimeZone>,
}

/// The contents of a calendar file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Contents {
    /// The name that the calendar gives itself.
    pub name: Option<String>,
    /// All events, including those that give no days.
    pub items: Vec<Item>,
    /// The events whose last days are not settled.
    pub doubts: Doubts,
    /// Sentences about what was left out.
    pub warnings: Vec<String>,
}

/// An event, with its repetitions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Item {
    /// Its `UID`, which may be empty.
    pub uid: String,
    /// Its title, as a valid label.
    pub title: String,
    /// The date on which it first begins, if it has a valid one.
    pub start: Option<Date>,
    /// The whole days of each repetition that is not over.
    pub days: Vec<Days>,
    /// Whether it is still to come, and could be read.
    pub state: State,
}

/// The state of an [`Item`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum State {
    /// It is not over. It has no days if it is cancelled, or covers no whole day.
    Current,
    /// It is over.
    Past,
    /// Its days are unknown.
    Faulty,
}

/// Reads a file. `decode` detects its encoding, and returns its text with `\n` at the ends of lines.
///
/// # Errors
/// If the file is not a calendar, is incomplete or too large, or has only faulty events; or if `answers` does not fit it.
pub fn read(
    file: &[u8],
    decode: fn(&[u8]) -> String,
    place: &Place,
    answers: Answers,
) -> Result<Contents, Refusal> {
    if file.len() > MAX_BYTES {
        return Err(Refusal::full(format!(
            "the file is larger than {} MiB; export only the calendar with the holidays",
            MAX_BYTES >> 20
        )));
    }
    let (text, has_zeros) = lines::text(file, decode)?;
    let (name, mut events) = events::read(&lines::read(&text)?)?;
    let doubts = ends::settle(&mut events, answers, place.today.unwrap_or(Date::MIN))?;
    let mut reader = Reader::new(place, &events);
    let items = events.iter().map(|event| reader.item(event));
    let items: Vec<Item> = items.collect::<Result<_, _>>()?;
    if let Some((_, fault)) = reader.faults.first()
        && reader.faults.len() == events.len()
    {
        return Err(fault.clone());
    }
    let zeros = has_zeros.then(|| "The file has zero bytes, which are skipped.".into());
    Ok(Contents {
        name,
        items,
        doubts,
        warnings: zeros.into_iter().chain(reader.warnings()).collect(),
    })
}

/// The kind of warning that an event gets.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Remark {
    Unsupported,
    Endless,
    Partial,
    Timed,
    Cancelled,
    Past,
}

struct Reader<'a> {
    place: &'a Place,
    today: Date,
    /// No repetition starts after this date.
    horizon: Date,
    /// The repetitions that other events have moved or cancelled, by UID and date.
    replaced: BTreeSet<(&'a str, Date)>,
    budget: Budget,
    /// The number of dates and ranges so far.
    ranges: usize,
    remarks: BTreeMap<Remark, Vec<&'a Event>>,
    faults: Vec<(&'a Event, Refusal)>,
}

impl<'a> Reader<'a> {
    fn new(place: &'a Place, events: &'a [Event]) -> Reader<'a> {
        let replaced =
            |event: &'a Event| Some((&*event.uid, event.timing.as_ref().ok()?.replaces?));
        let today = place.today.unwrap_or(EARLIEST_TODAY);
        Reader {
            place,
            today: place.today.unwrap_or(Date::MIN),
            horizon: today.saturating_add(YEARS.years()),
            replaced: events.iter().filter_map(replaced).collect(),
            budget: Budget::default(),
            ranges: 0,
            remarks: BTreeMap::new(),
            faults: Vec::new(),
        }
    }

    /// Works out an event's days. An error refuses the whole file.
    fn item(&mut self, event: &'a Event) -> Result<Item, Refusal> {
        let mut item = Item {
            uid: event.uid.clone(),
            title: to_label(&event.summary),
            start: None,
            days: Vec::new(),
            state: State::Current,
        };
        let timing = match &event.timing {
            Ok(timing) => timing,
            Err(fault) => return Ok(self.faulty(item, event, fault.clone())),
        };
        let Some(extent) = &timing.extent else {
            self.remark(Remark::Cancelled, event);
            return Ok(item);
        };
        item.start = Some(extent.first());
        let starts = self.starts(event, timing, extent)?;
        let is_unexpanded = timing.rule.is_some() && !extent.may_cover_a_day();
        if starts.is_empty() && !is_unexpanded {
            self.remark(Remark::Past, event);
            item.state = State::Past;
            return Ok(item);
        }
        let days = self.days(event, timing, extent, starts);
        if let Err(fault) = check(event, &days) {
            return Ok(self.faulty(item, event, fault));
        }
        self.ranges += days.len();
        if self.ranges > MAX_RANGES {
            return Err(too_many(event));
        }
        Ok(Item { days, ..item })
    }

    /// The dates on which the repetitions that are not over begin.
    fn starts(
        &mut self,
        event: &'a Event,
        timing: &Timing,
        extent: &Extent,
    ) -> Result<BTreeSet<Date>, Refusal> {
        let first = extent.first();
        let earliest = self.today.saturating_sub(extent.further_days().days());
        let mut starts = BTreeSet::from_iter(timing.added.iter().copied().chain([first]));
        // Lessons and meetings repeat often, and would use up the budget for nothing.
        let rule = timing.rule.as_deref().filter(|_| extent.may_cover_a_day());
        match rule.map(|rule| Recurrence::parse(rule, first)) {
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
        Ok(starts.split_off(&earliest))
    }

    /// The whole days of the repetitions that take place.
    fn days(
        &mut self,
        event: &'a Event,
        timing: &Timing,
        extent: &Extent,
        mut starts: BTreeSet<Date>,
    ) -> Vec<Days> {
        starts.retain(|start| {
            let is_replaced =
                timing.replaces.is_none() && self.replaced.contains(&(&*event.uid, *start));
            !is_replaced && !timing.excluded.contains(start)
        });
        let covered = starts.into_iter();
        let covered = Vec::from_iter(covered.filter_map(|start| extent.covered(start, self.place)));
        if covered.is_empty() && matches!(extent, Extent::Times(..)) {
            self.remark(Remark::Timed, event);
        } else if covered.iter().any(|one| one.has_partial_days) {
            self.remark(Remark::Partial, event);
        }
        let current = covered.into_iter().filter(|one| one.last >= self.today);
        current
            .map(|one| Days::Dates(one.first, one.last))
            .collect()
    }

    fn faulty(&mut self, item: Item, event: &'a Event, fault: Refusal) -> Item {
        // The event's other remarks say how it is imported, which it is not.
        for events in self.remarks.values_mut() {
            events.pop_if(|last| last.line == event.line);
        }
        self.faults.push((event, fault));
        Item {
            start: None,
            state: State::Faulty,
            ..item
        }
    }

    fn remark(&mut self, remark: Remark, event: &'a Event) {
        self.remarks.entry(remark).or_default().push(event);
    }

    fn warnings(&self) -> Vec<String> {
        let faults = self.faults.iter().take(NAMED_FAULTS).map(|(event, fault)| {
            let title = quoted(&event.summary);
            format!("The faulty event {title} is left out: {fault}.")
        });
        let unnamed = self.faults.len().saturating_sub(NAMED_FAULTS);
        let unnamed = (unnamed > 0).then(|| format!("Further faulty events: {unnamed}."));
        let remarks = self.remarks.iter().filter(|(_, events)| !events.is_empty());
        let remarks = remarks.map(|(remark, events)| self.warning(*remark, events));
        faults.chain(unnamed).chain(remarks).collect()
    }

    fn warning(&self, remark: Remark, events: &[&Event]) -> String {
        let named = events.iter().take(NAMED_EVENTS);
        let named = named.map(|event| format!("{} (line {})", quoted(&event.summary), event.line));
        let mut names = Vec::from_iter(named).join(", ");
        if events.len() > NAMED_EVENTS {
            names += &format!(" and {} more", events.len() - NAMED_EVENTS);
        }
        match remark {
            Remark::Unsupported => format!(
                "Only the first date is imported, because the kind of repetition is not supported: {names}."
            ),
            Remark::Endless => format!("Repetitions are imported up to {}: {names}.", self.horizon),
            Remark::Partial => {
                format!(
                    "Only the whole days count of events that begin or end during a day: {names}."
                )
            }
            Remark::Timed => format!("Events that cover no whole day are left out: {names}."),
            Remark::Cancelled => format!("Cancelled events are left out: {names}."),
            Remark::Past => format!("Past events are left out: {names}."),
        }
    }
}

/// Checks that a site can store the days of an event.
fn check(event: &Event, days: &[Days]) -> Result<(), Refusal> {
    let line = event.line;
    if days.len() > MAX_SPECIAL_DAYS {
        return Err(Refusal::full(format!(
            "line {line}: the event has too many repetitions; give it an end"
        )));
    }
    for days in days {
        // This rejects years outside the range that the site accepts.
        let parsed = days.to_string().parse::<Days>();
        parsed.map_err(|refusal| Refusal::invalid(format!("line {line}: {refusal}")))?;
    }
    Ok(())
}

fn too_many(event: &Event) -> Refusal {
    Refusal::full(format!(
        "line {}: the calendar has too many events or repetitions; export only the holidays",
        event.line
    ))
}
