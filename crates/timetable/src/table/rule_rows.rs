//! The rows of the rules.
//!
//! The column `rule` has the whole rule as its last edit left it. An edit that changes a part of a rule also writes the result to that
//! part's column, from which readers take the part. So simultaneous edits of different parts both hold.
//!
//! A rule has its rooms and its playlist under the names that they had when it was written, and is read with their present ones.
//!
//! A music rule and its volume that release 0.2.0 has stored in two rows are read as one rule. Its first edit empties the second row.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;

use super::{RULES, SoundRows, as_text};
use crate::refusal::Refusal;
use crate::rule::{Action, MusicKind, Rule, RuleId, join_pairs};
use lanradio_core::site::{Changes, Document, Renames};
use lanradio_wire::site::{Key, MAX_VALUE_BYTES, Value};

/// The column for whether a rule is enabled.
pub(crate) const ENABLED: &str = "enabled";
/// Copies one part from the first rule to the second.
type CopyPart = fn(&Rule, &mut Rule);
/// The parts of a rule, each with its column.
const PARTS: [(&str, CopyPart); 7] = [
    ("days", |from, to| {
        to.when = from.when.with_times_of(&to.when)
    }),
    ("times", |from, to| {
        to.when = to.when.with_times_of(&from.when)
    }),
    ("volume", |from, to| to.music_volume = from.music_volume),
    ("do", |from, to| {
        to.action = from.action.clone();
        to.music_kind = from.music_kind;
        to.ramp = from.ramp;
    }),
    ("where", |from, to| {
        to.rooms.clone_from(&from.rooms);
        to.station.clone_from(&from.station);
    }),
    ("label", |from, to| to.label.clone_from(&from.label)),
    (ENABLED, |from, to| to.is_enabled = from.is_enabled),
];
/// The part in which release 0.2.0 has stored the days together with the times. Later edits of either override it.
const FORMER_PART: (&str, CopyPart) = ("when", |from, to| to.when = from.when.clone());

/// Reads and writes the rules of a document.
pub(crate) struct RuleRows<'a> {
    document: &'a Document,
    pub(crate) sounds: SoundRows,
    rooms: Renames,
    playlists: Renames,
}

/// The generation of a rule's playlist, and then of each of its rooms. It is stored only if one is above 0.
#[derive(Default, Deserialize)]
struct Generations {
    generations: Vec<u32>,
}

impl<'a> RuleRows<'a> {
    pub(crate) fn of(document: &'a Document) -> RuleRows<'a> {
        RuleRows {
            document,
            sounds: SoundRows::of(document),
            rooms: Renames::of_rooms(document),
            playlists: Renames::of_playlists(document),
        }
    }

    /// All readable rules, and the second row of each that is stored as a pair.
    pub(crate) fn rules(&self) -> (Vec<Rule>, BTreeMap<u32, u32>) {
        let texts = BTreeMap::from_iter(RULES.texts(self.document));
        let read = |(row, text): (&u32, &&str)| Some((*row, self.read(*row, text)?));
        let mut rules = Vec::from_iter(texts.iter().filter_map(read));
        let pairs = join_pairs(&mut rules, |row| !Rule::is_stored_as_separate(texts[&row]));
        let rules = rules.into_iter().map(|(_, rule)| rule);
        (rules.collect(), pairs.into_iter().collect())
    }

    /// The rule in a row, whose column `rule` has this text.
    fn read(&self, row: u32, text: &str) -> Option<Rule> {
        let whole = self.parse(row, text)?;
        let mut merged = whole.clone();
        let columns = Vec::from_iter(self.document.row(RULES.table, &RULES.key(row).row));
        for (column, copy) in [FORMER_PART].into_iter().chain(PARTS) {
            if let Some((_, value)) = columns.iter().find(|(key, _)| key.column == column)
                && let Some(edited) = as_text(value).and_then(|text| self.parse(row, text))
            {
                copy(&edited, &mut merged);
                if edited.since > merged.since {
                    merged.since = edited.since;
                    merged.scheduled_since = edited.scheduled_since;
                }
            }
        }
        // The parts of two edits may not fit together, as a bell and a span do not.
        Some(if merged.check_parts().is_ok() {
            merged
        } else {
            whole
        })
    }

    /// The changes that put a new rule into a row, or empty the row.
    pub(crate) fn replace(&self, row: u32, rule: Option<&Rule>) -> Result<Changes, Refusal> {
        let key = RULES.key(row);
        let mut changes = self.document.clearing(RULES.table, &key.row);
        changes.push((key, rule.map(|rule| self.value(rule)).transpose()?));
        Ok(changes)
    }

    /// The changes that turn a rule into `new`. The part `meant` is written even if it is the same.
    pub(crate) fn change(
        &self,
        old: &Rule,
        new: &Rule,
        meant: Option<&str>,
    ) -> Result<Changes, Refusal> {
        let is_changed = |(column, copy): &&(&str, CopyPart)| {
            let mut changed = old.clone();
            copy(new, &mut changed);
            changed != *old || meant == Some(column)
        };
        let columns = PARTS.iter().filter(is_changed).map(|(column, _)| *column);
        let key = RULES.key(old.id.0);
        let value = self.value(new)?;
        let field = |column| (Key::new(RULES.table, &key.row, column), Some(value.clone()));
        Ok(columns.chain([RULES.column]).map(field).collect())
    }

    /// Gives the rules among the values of a backup their present parts and names, and joins pairs. A backup has no renames.
    pub(crate) fn export(&self, values: &mut Vec<(Key, Value)>) {
        let (rules, pairs) = self.rules();
        let mut rules = BTreeMap::from_iter(rules.into_iter().map(|rule| (rule.id.0, rule)));
        let joined = BTreeSet::from_iter(pairs.into_values());
        values.retain(|(key, _)| RULES.row_of(key).is_none_or(|row| !joined.contains(&row)));
        for (row, text) in texts(values) {
            let plain = self.sounds.read_rule(RuleId(row), text);
            let is_plain =
                |rule: &Rule| plain.as_ref() == Some(rule) && generations(text).is_empty();
            let present = rules.remove(&row).filter(|rule| !is_plain(rule));
            let present = present.map(|rule| self.sounds.write_rule(&rule));
            if let Some(present) = present.filter(|text| text.len() <= MAX_VALUE_BYTES) {
                *text = present;
            }
        }
    }

    /// Makes the rules of a backup refer to whatever has their names now.
    pub(crate) fn import(&self, values: &mut [(Key, Value)]) {
        for (row, text) in texts(values) {
            if let Some(rule) = self.sounds.read_rule(RuleId(row), text) {
                *text = self.with_generations(std::mem::take(text), &rule);
            }
        }
    }

    fn parse(&self, row: u32, text: &str) -> Option<Rule> {
        let mut rule = self.sounds.read_rule(RuleId(row), text)?;
        let mut generations = generations(text).into_iter();
        for (name, renames) in self.references(&mut rule) {
            *name = renames
                .resolve(name, generations.next().unwrap_or(0))
                .into();
        }
        // Two of its rooms may have become one.
        let mut seen = BTreeSet::new();
        rule.rooms.retain(|room| seen.insert(room.to_lowercase()));
        Some(rule)
    }

    fn value(&self, rule: &Rule) -> Result<Value, Refusal> {
        let text = self.with_generations(self.sounds.write_rule(rule), rule);
        (text.len() <= MAX_VALUE_BYTES)
            .then_some(Value::Text(text))
            .ok_or_else(Refusal::rule_too_long)
    }

    fn with_generations(&self, text: String, rule: &Rule) -> String {
        let mut rule = rule.clone();
        let references = self.references(&mut rule).into_iter();
        let generations =
            Vec::from_iter(references.map(|(name, renames)| renames.generation(name)));
        match serde_json::from_str::<serde_json::Map<_, _>>(&text) {
            Ok(mut fields) if generations.iter().any(|generation| *generation > 0) => {
                fields.insert("generations".into(), generations.into());
                serde_json::Value::Object(fields).to_string()
            }
            _ => text,
        }
    }

    /// The names in a rule that follow renames.
    fn references<'r>(&self, rule: &'r mut Rule) -> Vec<(&'r mut String, &Renames)> {
        let playlist = match (&mut rule.action, rule.music_kind) {
            (Action::Play { music, .. }, Some(MusicKind::Playlist)) => {
                Some((music, &self.playlists))
            }
            _ => None,
        };
        let rooms = rule.rooms.iter_mut().map(|room| (room, &self.rooms));
        playlist.into_iter().chain(rooms).collect()
    }
}

fn generations(text: &str) -> Vec<u32> {
    let stored: Generations = serde_json::from_str(text).unwrap_or_default();
    stored.generations
}

/// The rules among the values of a backup, each with its row.
fn texts(values: &mut [(Key, Value)]) -> impl Iterator<Item = (u32, &mut String)> {
    values.iter_mut().filter_map(|(key, value)| match value {
        Value::Text(text) => Some((RULES.row_of(key)?, text)),
        _ => None,
    })
}
