//! Comparisons of new rules with those that the timetable has.

use std::collections::{BTreeMap, BTreeSet};

use crate::days::{DayType, Days};
use crate::refusal::{Refusal, listing};
use crate::rule::Rule;
use crate::states::MAX_STATIONS;
use crate::table::{MAX_RULES, Timetable};

/// Which of the timetable's other rules an import removes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Replace {
    /// None of them.
    #[default]
    Nothing,
    /// Those with a day type that one of the new rules has. Dates without a type count as a type of their own, and so does `any`.
    Types,
    /// All of them.
    All,
}

/// What adding some rules does to a timetable.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RuleChanges<'a> {
    /// The rules that the timetable lacks.
    pub added: Vec<&'a Rule>,
    /// The rules that it has already, each followed by the new rule that equals it.
    pub existing: Vec<(&'a Rule, &'a Rule)>,
    /// The rules that it loses.
    pub removed: Vec<&'a Rule>,
}

impl Replace {
    /// The meaning of a user's two switches. If both are on, the one that removes less counts.
    pub fn of(all: bool, types: bool) -> Replace {
        match (all, types) {
            (_, true) => Replace::Types,
            (true, false) => Replace::All,
            (false, false) => Replace::Nothing,
        }
    }
}

impl<'a> RuleChanges<'a> {
    /// Compares `rules` with those of `table`.
    ///
    /// # Errors
    /// If a rule is invalid, or the result would exceed a limit.
    pub fn new(
        table: &'a Timetable,
        rules: &'a [Rule],
        replace: Replace,
    ) -> Result<RuleChanges<'a>, Refusal> {
        rules.iter().try_for_each(Rule::check)?;
        let known = BTreeMap::from_iter(table.rules.iter().map(|rule| (identity(rule), rule)));
        let mut changes = RuleChanges::default();
        let mut seen = BTreeSet::new();
        for rule in rules.iter().filter(|rule| seen.insert(identity(rule))) {
            match known.get(&identity(rule)) {
                Some(old) => changes.existing.push((old, rule)),
                None => changes.added.push(rule),
            }
        }
        let kept = BTreeSet::from_iter(changes.existing.iter().map(|(old, _)| old.id));
        let types = BTreeSet::from_iter(rules.iter().map(type_of));
        let is_replaced = |old: &Rule| match replace {
            Replace::Nothing => false,
            Replace::Types => types.contains(&type_of(old)),
            Replace::All => true,
        };
        let (replaced, untouched): (Vec<&Rule>, Vec<&Rule>) =
            table.rules.iter().partition(|old| is_replaced(old));
        changes.removed = replaced;
        changes.removed.retain(|old| !kept.contains(&old.id));
        let total = table.rules.len() - changes.removed.len() + changes.added.len();
        // Simultaneous edits can exceed the limit, so an edit that adds nothing is always allowed.
        if !changes.added.is_empty() && total > MAX_RULES {
            return Err(Refusal::full(format!(
                "a site can have {MAX_RULES} rules, and this would make {total}; remove some, or combine them with weekdays or \"every\""
            )));
        }
        check_stations(untouched, rules)?;
        Ok(changes)
    }

    /// Sentences that list the existing rules which are enabled, disabled or removed.
    pub fn side_effects(&self) -> Vec<String> {
        let name = |rule: &Rule| match &*rule.label {
            "" => rule.when.to_string(),
            label => format!("“{label}” ({})", rule.when),
        };
        let switched = |to: bool| {
            let pairs = self.existing.iter();
            let pairs =
                pairs.filter(move |(old, new)| old.is_enabled != to && new.is_enabled == to);
            pairs.map(|(old, _)| name(old))
        };
        let removed = self.removed.iter().map(|rule| name(rule));
        let sentences = [
            listing("These disabled rules are enabled again", switched(true)),
            listing("These rules are disabled", switched(false)),
            listing("These rules are not in the file, and are removed", removed),
        ];
        sentences.into_iter().flatten().collect()
    }
}

/// The key by which two rules have the same day type, for [`Replace::Types`].
fn type_of(rule: &Rule) -> (Option<&DayType>, Option<Days>) {
    match (rule.when.day_type(), rule.when.days()) {
        (None, dates @ Days::Dates(..)) => (None, Some(dates)),
        (day_type, _) => (day_type, None),
    }
}

/// Refuses new rules that play music on more stations than the nodes follow.
pub(super) fn check_stations<'a>(
    staying: impl IntoIterator<Item = &'a Rule>,
    new: impl IntoIterator<Item = &'a Rule>,
) -> Result<(), Refusal> {
    let station = |rule: &Rule| Some(rule.music_station()?.to_lowercase());
    let mut stations = BTreeSet::from_iter(staying.into_iter().filter_map(station));
    let allowed = stations.len().max(MAX_STATIONS);
    stations.extend(new.into_iter().filter_map(station));
    if stations.len() <= allowed {
        Ok(())
    } else {
        Err(Refusal::full(format!(
            "the timetable can play music on {MAX_STATIONS} stations; use one that has rules already"
        )))
    }
}

/// Pairs removed rules with the new rules that continue them, and takes those out of `new`. The closest matches are made first.
pub(super) fn successors<'a, 'b>(
    mut gone: Vec<&'a Rule>,
    new: &mut Vec<&'b Rule>,
) -> Vec<(&'a Rule, &'b Rule)> {
    let mut pairs = Vec::new();
    for (by_times, by_days) in [(true, true), (false, true), (false, false)] {
        let key = |rule: &Rule| {
            let when = &rule.when;
            let place = (rule.rooms.clone(), rule.station.clone());
            let times = (when.times().start(), by_times.then(|| when.times()));
            (
                rule.action.clone(),
                place,
                times,
                by_days.then(|| when.days_text()),
            )
        };
        let mut by_key = BTreeMap::<_, Vec<_>>::new();
        for old in gone.into_iter().rev() {
            by_key.entry(key(old)).or_default().push(old);
        }
        new.retain(|rule| {
            let old = by_key.get_mut(&key(rule)).and_then(Vec::pop);
            pairs.extend(old.map(|old| (old, *rule)));
            old.is_none()
        });
        gone = by_key.into_values().flatten().collect();
    }
    pairs
}

/// The key by which two rules count as the same.
pub(super) fn identity(rule: &Rule) -> impl Ord {
    (rule.meaning(), &rule.label)
}
