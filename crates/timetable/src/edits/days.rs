//! Changes of the special days and of the choices for titles, and their translation into rows.

use std::collections::{BTreeMap, BTreeSet};

use jiff::civil::Date;

use super::json;
use crate::calendar::{SpecialDay, deciding};
use crate::days::Days;
use crate::origins::{Assignment, Mapping, Origin, TitleChoice, title_key};
use crate::precedence::combine;
use crate::refusal::{Refusal, listing};
use crate::rule::check_label;
use crate::table::{DAYS, DayRows, MAX_SPECIAL_DAYS, MAX_TITLES, TITLES, Timetable, title_rows};
use lanradio_core::site::{Changes, Document};
use lanradio_core::wording::Wording;
use lanradio_wire::site::Value;

/// Special days to remove and to add, and choices to remember.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DayChanges {
    removed: BTreeSet<Assignment>,
    added: BTreeSet<Assignment>,
    mappings: Vec<Mapping>,
    /// The former and the new days of a special day that keeps its row, and thus its id.
    moved: Option<(Days, Days)>,
}

impl DayChanges {
    /// The changes that lead from one list of assignments to another.
    pub(crate) fn between(
        before: &[Assignment],
        after: &[Assignment],
        mappings: Vec<Mapping>,
    ) -> DayChanges {
        let [before, after] = [before, after].map(|all| BTreeSet::from_iter(all.iter().cloned()));
        DayChanges {
            removed: &before - &after,
            added: &after - &before,
            mappings,
            moved: None,
        }
    }

    /// The changes, and the warnings, for a person who assigns these days, perhaps in place of the `former` ones.
    pub(super) fn assigning(
        table: &Timetable,
        days: Vec<SpecialDay>,
        former: Option<Days>,
    ) -> Result<(DayChanges, Vec<String>), Refusal> {
        let mut wanted = BTreeMap::new();
        for day in days {
            check_label(&day.label)?;
            let origin = Origin::Hand;
            let days: Days = day.days.to_string().parse()?;
            wanted.insert(days, Assignment { day, origin });
        }
        let old = table.assignments.iter().cloned();
        let (replaced, others): (Vec<_>, Vec<_>) =
            old.partition(|old| wanted.contains_key(&old.day.days) || Some(old.day.days) == former);
        let vacated = former.filter(|days| !wanted.contains_key(days));
        let moved = vacated.zip(wanted.keys().next().copied());
        let combined = combine(others.clone(), wanted.into_values().collect());
        // Even unchanged days are written, so that they beat the edits of a node that is offline.
        let mut changes = DayChanges::between(&others, &combined.assignments, Vec::new());
        changes.removed.extend(replaced);
        changes.moved = moved;
        Ok((changes, combined.warnings))
    }

    /// The changes that remove the assignments for exactly these days.
    pub(super) fn unassigning(table: &Timetable, days: Days) -> DayChanges {
        let removed = table.assignments.iter().filter(|old| old.day.days == days);
        DayChanges {
            removed: removed.cloned().collect(),
            ..DayChanges::default()
        }
    }

    /// How many dates, ranges and sets of weekdays are new to the timetable.
    pub fn count_new(&self, table: &Timetable) -> usize {
        let known = BTreeSet::from_iter(table.calendar.special.iter().map(|day| day.days));
        let added = BTreeSet::from_iter(self.added.iter().map(|one| one.day.days));
        added.difference(&known).count()
    }

    /// The sentence that lists the special days, apart from the `named` ones, that are removed or lose dates to a new one.
    pub fn side_effect(&self, table: &Timetable, named: Option<Days>) -> Option<String> {
        let old = table.assignments.iter();
        let new = old.clone().filter(|one| !self.removed.contains(one));
        let new = BTreeSet::from_iter(new.chain(&self.added).map(|one| &one.day));
        let dates = BTreeSet::from_iter(self.added.iter().flat_map(|one| one.day.days.dates()));
        let before = deciding(old.map(|one| &one.day), dates.clone());
        let after = deciding(new.iter().copied(), dates);
        // Dates are meant to beat a weekday.
        let hidden = before.into_iter().filter(|(date, day)| {
            let winner = after.get(date).map(|winner| &winner.day_type);
            day.days.last().is_some() && winner != Some(&day.day_type)
        });
        let removed = self.removed.iter().map(|one| &one.day);
        let removed = removed.filter(|day| !new.contains(day));
        let mut lost = BTreeSet::from_iter(removed.chain(hidden.map(|(_, day)| day)));
        lost.retain(|day| Some(day.days) != named);
        let names = lost.iter().map(|day| match &*day.label {
            "" => format!("{} ({})", day.day_type, day.days),
            label => format!("“{label}” ({}, {})", day.day_type, day.days),
        });
        listing("These special days give way, wholly or in part", names)
    }

    /// The assignments that have to go to make room: the earliest of those that `is_past`.
    pub(crate) fn evicted<'a>(
        &self,
        table: &'a Timetable,
        is_past: impl Fn(Date) -> bool,
    ) -> Result<Vec<&'a Assignment>, Refusal> {
        let old = table.assignments.iter();
        let mut staying = Vec::from_iter(old.filter(|old| !self.removed.contains(old)));
        let total = staying.len() + self.added.len();
        // Simultaneous edits can exceed the limit, so an edit that does not add to the number is always allowed.
        if total <= MAX_SPECIAL_DAYS.max(table.assignments.len()) {
            return Ok(Vec::new());
        }
        let excess = total - MAX_SPECIAL_DAYS;
        staying.retain(|old| old.day.days.last().is_some_and(&is_past));
        if staying.len() < excess {
            return Err(Refusal::full(format!(
                "a site can have {MAX_SPECIAL_DAYS} special days; remove some, use ranges of dates, or ignore some of a calendar's titles"
            )));
        }
        staying.truncate(excess);
        Ok(staying)
    }

    /// What has to be written to the document. An assignment takes the row of a removed one with the same days.
    pub(super) fn rows(
        &self,
        table: &Timetable,
        document: &Document,
        is_past: impl Fn(Date) -> bool,
        seed: u64,
    ) -> Result<Changes, Refusal> {
        let evicted = BTreeSet::from_iter(self.evicted(table, is_past)?);
        let DayRows { valid, overruled } = DayRows::of(document);
        let mut freed = overruled;
        let mut reusable = BTreeMap::new();
        for (row, old) in &valid {
            if self.removed.contains(old) || evicted.contains(old) {
                freed.extend(reusable.insert(old.day.days, *row));
            }
        }
        if let Some((from, to)) = self.moved
            && let Some(row) = reusable.remove(&from)
        {
            freed.extend(reusable.insert(to, row));
        }
        let mut written = Vec::new();
        let mut without_row = Vec::new();
        for one in &self.added {
            match reusable.remove(&one.day.days) {
                Some(row) => written.push((row, one)),
                None => without_row.push(one),
            }
        }
        freed.extend(reusable.into_values());
        let taken = DAYS.take(document, without_row.len(), &freed, seed)?;
        written.extend(taken.into_iter().zip(without_row));
        let mut changes = BTreeMap::from_iter(freed.iter().map(|row| (DAYS.key(*row), None)));
        for (row, one) in written {
            changes.insert(DAYS.key(row), Some(Value::Text(json(one))));
        }
        changes.extend(self.title_rows(document, seed)?);
        Ok(changes.into_iter().collect())
    }

    fn title_rows(&self, document: &Document, seed: u64) -> Result<Changes, Refusal> {
        let mappings = self.mappings.iter();
        let wanted = BTreeMap::from_iter(mappings.map(|one| (title_key(&one.title), one)));
        let (replaced, others): (Vec<_>, Vec<_>) =
            title_rows(document).partition(|(_, old)| wanted.contains_key(&title_key(&old.title)));
        let chosen = Vec::from_iter(wanted.values().filter_map(|one| {
            Some(TitleChoice {
                title: one.title.clone(),
                choice: one.choice.clone()?,
            })
        }));
        if chosen.len() > replaced.len() && others.len() + chosen.len() > MAX_TITLES {
            return Err(Refusal::full(Wording::with_command(
                format!("a site can remember {MAX_TITLES} titles"),
                "; forget some with --map \"TITLE=\", or use --type ignore and map only the titles that count",
            )));
        }
        let mut changes =
            BTreeMap::from_iter(replaced.iter().map(|(row, _)| (TITLES.key(*row), None)));
        let reusable = BTreeMap::from_iter(
            replaced
                .iter()
                .map(|(row, old)| (title_key(&old.title), *row)),
        );
        let row_of = |one: &TitleChoice| reusable.get(&title_key(&one.title)).copied();
        let new = chosen.iter().filter(|one| row_of(one).is_none()).count();
        let mut taken = TITLES.take(document, new, &[], seed)?;
        for one in &chosen {
            if let Some(row) = row_of(one).or_else(|| taken.pop()) {
                changes.insert(TITLES.key(row), Some(Value::Text(json(one))));
            }
        }
        Ok(changes.into_iter().collect())
    }
}
