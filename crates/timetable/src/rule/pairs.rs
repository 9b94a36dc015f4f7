//! The joining of a music rule with the separate rule that release 0.2.0 made for its volume.
//!
//! Such pairs are in stored sites, backups and exported spreadsheets. Nothing links the two rules, except that they agree in every other part.

use std::collections::{BTreeMap, BTreeSet};

use super::{Action, Rule};

/// Moves the volume of each pair into its music rule, and removes the volume rule if `may_join` accepts its tag. Returns the tags of the
/// pairs, with that of the music first.
pub(crate) fn join_pairs<T: Copy>(
    rules: &mut Vec<(T, Rule)>,
    may_join: impl Fn(T) -> bool,
) -> Vec<(T, T)> {
    let mut volumes = BTreeMap::new();
    for (at, (tag, rule)) in rules.iter().enumerate() {
        if matches!(rule.action, Action::Volume(_)) && rule.ramp.is_none() && may_join(*tag) {
            volumes.insert(common_parts(rule), at);
        }
    }
    let mut pairs = Vec::new();
    let mut joined = BTreeSet::new();
    for at in 0..rules.len() {
        let (tag, music) = &rules[at];
        let Some(&partner) = music
            .music()
            .and_then(|_| volumes.get(&common_parts(music)))
        else {
            continue;
        };
        let whole = Rule {
            music_volume: music.music_volume.or(rules[partner].1.volume()),
            ..music.clone()
        };
        // A restored rule may already have the volume of a partner that the site still stores.
        if whole.volume() == rules[partner].1.volume()
            && whole.check().is_ok()
            && joined.insert(partner)
        {
            pairs.push((*tag, rules[partner].0));
            rules[at].1 = whole;
        }
    }
    for at in joined.into_iter().rev() {
        rules.remove(at);
    }
    pairs
}

/// The parts in which the rules of a pair agree. The volume of music on the main station names that station.
fn common_parts(rule: &Rule) -> impl Ord + use<> {
    let main = (rule.music().is_some() && rule.rooms.is_empty()).then(String::new);
    (
        rule.when.clone(),
        rule.rooms.clone(),
        rule.station.clone().or(main),
        rule.label.clone(),
        rule.is_enabled,
    )
}
