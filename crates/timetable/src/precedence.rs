//! The combination of new special days with those that a site has, so that no imported day rings in a holiday.
//!
//! The shorter of two ranges decides, so a week of a rotation would beat the holiday around it. Stored timetables rely on that order. The
//! imported range is therefore cut before it is stored, whichever of the two came first.

use std::collections::{BTreeMap, BTreeSet};

use jiff::civil::Date;

use crate::calendar::{SpecialDay, deciding};
use crate::days::{Days, listed};
use crate::origins::Assignment;
use crate::refusal::quoted;

/// The special days that a site is to have.
#[derive(Debug)]
pub(crate) struct Combined {
    pub(crate) assignments: Vec<Assignment>,
    /// Sentences that name the days which do not get the type that was asked for, or lose it.
    pub(crate) warnings: Vec<String>,
}

/// Adds `new` to `old`. Where two have the same days and the same rank, the first one stays.
pub(crate) fn combine(old: Vec<Assignment>, new: Vec<Assignment>) -> Combined {
    let old = old.into_iter().map(|one| (one, false));
    let mut all = Vec::from_iter(old.chain(new.into_iter().map(|one| (one, true))));
    all.sort_by_key(|(one, _)| (one.source().is_some(), gives_way(one)));
    let mut notes = Notes::default();
    let all = without_clashes(all, &mut notes);
    notes.add_exceptions(&all);
    Combined {
        assignments: cut_at_holidays(&all, &mut notes),
        warnings: notes.into_warnings(),
    }
}

/// An assignment, and whether it is new.
type Candidate = (Assignment, bool);

/// Whether an assignment is left out inside a holiday. One that a person has made there is a deliberate exception.
fn gives_way(one: &Assignment) -> bool {
    one.source().is_some() && !one.day.day_type.is_holiday()
}

/// Keeps the first of the assignments with the same days. If that is imported, those of other calendars that agree with it stay too.
fn without_clashes(mut all: Vec<Candidate>, notes: &mut Notes) -> Vec<Candidate> {
    let mut firsts = BTreeMap::new();
    let mut seen = BTreeSet::new();
    all.retain(|(one, is_new)| {
        let first = firsts.entry(one.day.days).or_insert_with(|| one.clone());
        if first.day.day_type == one.day.day_type {
            return seen.insert((one.day.days, first.calendar().and(one.calendar())));
        }
        if first.day.day_type.is_holiday() {
            notes.add_inside(&first.day, one, one.day.days.dates(), *is_new);
        } else {
            notes.kept.insert(one.day.days);
        }
        false
    });
    all
}

/// Replaces each assignment that gives way, and that would beat a holiday, with its parts outside the holidays.
fn cut_at_holidays(all: &[Candidate], notes: &mut Notes) -> Vec<Assignment> {
    let assignments = || all.iter().map(|(one, _)| one);
    let yielding = assignments().filter(|one| gives_way(one));
    let dates = BTreeSet::from_iter(yielding.flat_map(|one| one.day.days.dates()));
    let firm = assignments().filter(|one| !gives_way(one));
    let mut holidays = deciding(firm.map(|one| &one.day), dates.clone());
    holidays.retain(|_, day| day.day_type.is_holiday());
    let winners = deciding(assignments().map(|one| &one.day), dates);
    let mut result = Vec::new();
    for (one, is_new) in all {
        let days = one.day.days;
        let dates = gives_way(one).then(|| days.dates()).into_iter().flatten();
        let inside = Vec::from_iter(dates.filter_map(|date| holidays.get_key_value(&date)));
        let beats = |holiday: &SpecialDay| days.precedence() < holiday.days.precedence();
        let must_be_cut = inside.iter().any(|(_, holiday)| beats(holiday));
        if must_be_cut || *is_new {
            for run in inside.chunk_by(|(_, one), (_, next)| one.days == next.days) {
                notes.add_inside(run[0].1, one, run.iter().map(|(date, _)| **date), *is_new);
            }
        }
        if !must_be_cut {
            result.push(one.clone());
            continue;
        }
        // A part is shorter than the whole, and must not take a date that the whole has lost to another range.
        let decides = |date: &Date| winners.get(date).is_some_and(|winner| winner.days == days);
        let outside = days.dates().filter(|date| !holidays.contains_key(date));
        for part in Days::runs(outside.filter(decides)) {
            let mut one = one.clone();
            one.day.days = part;
            result.push(one);
        }
    }
    result
}

/// What the warnings say.
#[derive(Default)]
struct Notes {
    /// The titles and the dates that are left out, for each holiday.
    inside: BTreeMap<SpecialDay, (BTreeSet<String>, BTreeSet<Date>)>,
    /// The days that keep a type other than the new one.
    kept: BTreeSet<Days>,
    /// Whether days of an earlier import are removed.
    has_cut_old_days: bool,
}

impl Notes {
    fn add_inside(
        &mut self,
        holiday: &SpecialDay,
        one: &Assignment,
        dates: impl Iterator<Item = Date>,
        is_new: bool,
    ) {
        let (titles, all_dates) = self.inside.entry(holiday.clone()).or_default();
        titles.insert(quoted(&one.day.label));
        all_dates.extend(dates);
        self.has_cut_old_days |= !is_new;
    }

    /// Notes the days that were not imported, and that beat a new holiday.
    fn add_exceptions(&mut self, all: &[Candidate]) {
        let new = all.iter().filter(|(_, is_new)| *is_new);
        let new = new.filter(|(one, _)| one.day.day_type.is_holiday());
        let holidays = Vec::from_iter(new.map(|(one, _)| one.day.days));
        for (one, _) in all {
            let days = one.day.days;
            let beats = |other: &Days| days.meets(*other) && days.precedence() < other.precedence();
            if !gives_way(one) && !one.day.day_type.is_holiday() && holidays.iter().any(beats) {
                self.kept.insert(days);
            }
        }
    }

    fn into_warnings(self) -> Vec<String> {
        let inside = self.inside.into_iter().map(|(holiday, (titles, dates))| {
            let name = match &*holiday.label {
                "" => holiday.days.to_string(),
                label => quoted(label),
            };
            let dates = listed(Days::runs(dates));
            let titles = Vec::from_iter(titles).join(", ");
            format!(
                "these dates are inside the holiday {name}, and are left out of {titles}: {dates}"
            )
        });
        let cut = self.has_cut_old_days.then(|| {
            "if a holiday is moved or removed later, import the calendar of the dates that were left out again".into()
        });
        let kept = (!self.kept.is_empty()).then(|| {
            let days = listed(self.kept);
            format!("these days already have another type, and keep it: {days}; edit those special days to change that")
        });
        inside.chain(cut).chain(kept).collect()
    }
}
