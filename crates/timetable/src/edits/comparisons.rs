//! Comparisons of new rules with those that the timetable has.

use std::collections::{BTreeMap, BTreeSet};

use crate::refusal::Refusal;
use crate::rule::{Action, Rule};
use crate::states::MAX_STATIONS;

/// Refuses new rules that play music on more stations than the nodes follow.
pub(super) fn check_stations<'a>(
    staying: impl IntoIterator<Item = &'a Rule>,
    new: impl IntoIterator<Item = &'a Rule>,
) -> Result<(), Refusal> {
    let station = |rule: &Rule| {
        let name = rule.station.as_deref().unwrap_or_default();
        matches!(rule.action, Action::Play { .. }).then(|| name.to_lowercase())
    };
    let mut stations = BTreeSet::from_iter(staying.into_iter().filter_map(station));
    let allowed = stations.len().max(MAX_STATIONS);
    stations.extend(new.into_iter().filter_map(station));
    if stations.len() <= allowed {
        Ok(())
    } else {
        Err(Refusal::Full(format!(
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
