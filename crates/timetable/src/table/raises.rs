//! The alarm in the site's document: an observed-remove set (Shapiro et al. 2011) of raises.
//!
//! A *raise* is one activation of the alarm, and has its own field. Clearing the alarm deletes the raises that the clearing node knows, so
//! it never ends an alarm that this node has not seen.
//!
//! Stored documents can also have the summary field, `alarm`. Release 0.1.2 kept the whole alarm there, and its value or tombstone replaces
//! the raises that were stamped before it. Releases 0.1.3 to 0.1.5 kept a copy of the current raise there, or the text `off`. All these
//! fields are in one row, so that their stamps can be compared.

use serde::{Deserialize, Serialize};

use super::Alarm;
use lanradio_core::site::{Changes, Document, hash};
use lanradio_wire::site::{Field, Key, Value};

/// The alarm has its own table, because backups exclude it.
pub(crate) const TABLE: &str = "alarm";
const ROW: &str = "site";
/// The column of the summary.
const SUMMARY: &str = "alarm";
/// The prefix of the columns that hold raises.
const RAISE: &str = "raise-";
/// The summary's value when there is no alarm. A tombstone would end the raises that were stamped before it.
const OFF: &str = "off";
/// Tombstones are permanent, so the fields of past raises are reused once there are this many.
const MAX_FIELDS: usize = 256;

/// An activation of the alarm that has not been cleared.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Raise {
    pub(crate) alarm: Alarm,
    pub(crate) provenance: Provenance,
    key: Key,
    /// The counter of the field's stamp. A change of the provenance preserves it.
    counter: u64,
}

/// Where a raise comes from, which decides how far it is trusted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Provenance {
    /// The raise has come from its author through running nodes only.
    Live,
    /// A node has read the raise from its disk.
    Restored,
    /// The raise was restored, but a node had been running for a long time without it. It is held back, and does not sound.
    Held,
    /// The summary's copy of a raise in another field.
    Copy,
    /// Release 0.1.2 has stored the raise.
    #[default]
    #[serde(rename = "released")]
    Legacy,
}

/// The JSON in a field.
#[derive(Serialize, Deserialize)]
struct Stored {
    #[serde(flatten)]
    alarm: Alarm,
    #[serde(default)]
    state: Provenance,
}

/// Marks the live raises as restored, in a document that has just been read from disk.
pub fn mark_restored(stored: &mut Document) {
    for raise in listed(stored) {
        let (key, value) = raise.with_provenance(Provenance::Restored);
        if raise.provenance == Provenance::Live
            && let Some((key, field)) = stored.amendment(key, value)
        {
            stored.merge(&key, &field);
        }
    }
}

impl Raise {
    /// Whether both are the same activation, whatever their provenance.
    pub(crate) fn is_same(&self, other: &Raise) -> bool {
        self.key == other.key && self.counter == other.counter
    }

    /// The amendment that changes the provenance of this raise.
    pub(crate) fn with_provenance(&self, provenance: Provenance) -> (Key, Option<Value>) {
        (self.key.clone(), Some(value(&self.alarm, provenance)))
    }
}

/// The raises that have not been cleared, oldest first.
pub(crate) fn listed(document: &Document) -> Vec<Raise> {
    let ended_before = ended_before(document);
    let mut raises: Vec<_> = all(document)
        .filter(|raise| raise.provenance != Provenance::Copy && raise.counter >= ended_before)
        .collect();
    raises.sort_by_key(|raise| raise.counter);
    raises
}

/// The alarm to sound: that of the latest raise that is not held back.
pub(crate) fn current(raises: &[Raise]) -> Option<&Alarm> {
    let latest = raises
        .iter()
        .rfind(|raise| raise.provenance != Provenance::Held);
    latest.map(|raise| &raise.alarm)
}

/// The changes that end all known raises, and add a new one if there is an `alarm`. `seed` chooses its field.
pub(crate) fn replace(document: &Document, alarm: Option<&Alarm>, seed: u64) -> Changes {
    let end = |raise: Raise| {
        let value = (raise.key.column == SUMMARY).then(|| Value::Text(OFF.into()));
        (raise.key, value)
    };
    let mut changes: Changes = all(document).map(end).collect();
    // A stored tombstone would end a new raise that gets a lower counter, as it does without a trusted time.
    let summary = document.field(&summary_key());
    if summary.is_some_and(|field| field.value.is_none()) {
        changes.push((summary_key(), Some(Value::Text(OFF.into()))));
    }
    if let Some(alarm) = alarm {
        // In a full document, the alarm takes the field of a raise that it ends.
        let ended = || changes.first().map(|(key, _)| key.clone());
        let key = free_key(document, seed).or_else(ended);
        let key = key.unwrap_or_else(summary_key);
        changes.retain(|(ended, _)| *ended != key);
        changes.push((key, Some(value(alarm, Provenance::Live))));
    }
    changes
}

fn all(document: &Document) -> impl Iterator<Item = Raise> {
    let keys = document.row(TABLE, ROW).map(|(key, _)| key);
    keys.filter(|key| key.column == SUMMARY || key.column.starts_with(RAISE))
        .filter_map(|key| read(key, document.field(key)?))
}

/// The summary's counter if release 0.1.2 wrote it, and otherwise 0. Raises with a lower counter have ended.
fn ended_before(document: &Document) -> u64 {
    let key = summary_key();
    let is_legacy = |field: &&Field| {
        let raise = read(&key, field);
        field.value.is_none() || raise.is_some_and(|raise| raise.provenance == Provenance::Legacy)
    };
    let summary = document.field(&key).filter(is_legacy);
    summary.map_or(0, |field| field.stamp.counter)
}

/// A field for a new raise. It is chosen at random, so that the two sides of a partition rarely choose the same one.
fn free_key(document: &Document, seed: u64) -> Option<Key> {
    let random = hash(&seed);
    let used: Vec<_> = document
        .keys(TABLE)
        .filter(|key| key.column.starts_with(RAISE))
        .collect();
    let new = Key::new(TABLE, ROW, &format!("{RAISE}{random:016x}"));
    if used.len() < MAX_FIELDS && !document.is_full() && document.field(&new).is_none() {
        return Some(new);
    }
    let is_vacant = |key: &&Key| key.row == ROW && document.get(TABLE, ROW, &key.column).is_none();
    let vacant: Vec<_> = used.into_iter().filter(is_vacant).collect();
    let index = (random as usize).checked_rem(vacant.len())?;
    Some(vacant[index].clone())
}

fn read(key: &Key, field: &Field) -> Option<Raise> {
    let Some(Value::Text(text)) = &field.value else {
        return None;
    };
    let stored: Stored = serde_json::from_str(text).ok()?;
    stored.alarm.check().ok()?;
    Some(Raise {
        alarm: stored.alarm,
        provenance: stored.state,
        key: key.clone(),
        counter: field.stamp.counter,
    })
}

fn value(alarm: &Alarm, state: Provenance) -> Value {
    let alarm = alarm.clone();
    Value::Text(serde_json::to_string(&Stored { alarm, state }).unwrap_or_default())
}

fn summary_key() -> Key {
    Key::new(TABLE, ROW, SUMMARY)
}
