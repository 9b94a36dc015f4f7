//! What a running node reports when a merge of the site's document has overruled edits or changed site-wide settings.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value as Json, json};

use lanradio_core::site::Replacement;
use lanradio_sys::terminal::sanitize;
use lanradio_wire::site::{Key, Value};

/// The most fields in one report. A node that returns after a long time may find thousands changed.
const MAX_LISTED: usize = 32;

/// The values that have been replaced since the last report.
#[derive(Clone, Debug, Default)]
pub(crate) struct Merge {
    listed: BTreeMap<Key, Replacement>,
    unlisted: usize,
}

impl Merge {
    /// Adds a change. A setting that ends up with its original value is not reported.
    pub(crate) fn push(&mut self, mut change: Replacement) {
        if let Some(earlier) = self.listed.remove(&change.key) {
            change.before = earlier.before;
        }
        if self.listed.len() >= MAX_LISTED && change.key.row != "site" {
            self.unlisted += 1;
        } else if change.before != change.after {
            self.listed.insert(change.key.clone(), change);
        }
    }

    /// The report, if anything has changed.
    pub(crate) fn take(&mut self) -> Option<Merge> {
        Some(std::mem::take(self)).filter(|merge| !merge.listed.is_empty())
    }

    pub(super) fn line(&self) -> String {
        let subjects = BTreeSet::from_iter(self.listed.values().map(subject));
        let more = match self.unlisted {
            0 => String::new(),
            count => format!(", and {count} more"),
        };
        sanitize(&format!(
            "edits from other computers of the site have replaced what this one had: {}{more}",
            Vec::from_iter(subjects).join(", ")
        ))
    }

    pub(super) fn fields(&self) -> Json {
        let changes = self
            .listed
            .values()
            .map(|Replacement { key, before, after }| {
                json!({
                    "table": sanitize(&key.table),
                    "row": sanitize(&key.row),
                    "column": sanitize(&key.column),
                    "before": to_json(before.as_ref()),
                    "after": to_json(after.as_ref()),
                })
            });
        json!({ "changes": Vec::from_iter(changes), "more": self.unlisted })
    }
}

fn subject(Replacement { key, before, after }: &Replacement) -> String {
    let values = format!(
        "(from {} to {})",
        in_words(before.as_ref()),
        in_words(after.as_ref())
    );
    match (key.table.as_str(), key.row.as_str()) {
        ("timetable", "site") => format!("the time zone {values}"),
        ("timetable", _) => format!("no-bells on {}", key.column),
        ("settings", _) => format!("the site's {} {values}", key.column.replace('_', "-")),
        ("speakers", id) => format!("the {} of speaker {id:.8} {values}", key.column),
        ("rules", id) => format!("rule {id}"),
        ("days", _) => "special days".into(),
        (table, _) => table.into(),
    }
}

fn in_words(value: Option<&Value>) -> String {
    match value {
        None => "none".into(),
        Some(Value::Flag(true)) => "on".into(),
        Some(Value::Flag(false)) => "off".into(),
        Some(Value::Number(number)) => number.to_string(),
        Some(Value::Text(text)) => text.clone(),
    }
}

fn to_json(value: Option<&Value>) -> Json {
    match value {
        None => Json::Null,
        Some(Value::Flag(flag)) => json!(flag),
        Some(Value::Number(number)) => json!(number),
        Some(Value::Text(text)) => json!(sanitize(text)),
    }
}
