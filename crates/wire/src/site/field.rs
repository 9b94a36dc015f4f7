//! The fields of the site's document.
//!
//! A field has no fixed meaning at this level, so a node stores and passes on the fields of later releases too.

use serde::{Deserialize, Serialize};

use crate::NodeId;

/// The limit for the three parts of a key together.
pub const MAX_KEY_BYTES: usize = 160;
/// The limit for a text.
pub const MAX_VALUE_BYTES: usize = 512;

/// Names a field, such as the `volume` of one row in the table `speakers`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Key {
    /// The kind of thing.
    pub table: String,
    /// The thing.
    pub row: String,
    /// Its property.
    pub column: String,
}

impl Key {
    /// The key with these parts.
    pub fn new(table: &str, row: &str, column: &str) -> Key {
        Key {
            table: table.into(),
            row: row.into(),
            column: column.into(),
        }
    }
}

/// A Lamport timestamp. An edit has a higher one than every edit that its author knew.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Stamp {
    /// The logical time.
    pub counter: u64,
    /// The process that made the edit; it breaks ties.
    pub author: NodeId,
}

/// The content of a field.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Value {
    /// Yes or no.
    Flag(bool),
    /// A whole number.
    Number(i64),
    /// At most [`MAX_VALUE_BYTES`].
    Text(String),
}

/// One version of a field. Of two versions, the greater one wins.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Field {
    /// The edit that wrote it.
    pub stamp: Stamp,
    /// `None` is a tombstone.
    pub value: Option<Value>,
}

impl Field {
    /// Whether this field and its key are within the limits.
    pub fn fits(&self, key: &Key) -> bool {
        let is_too_long =
            matches!(&self.value, Some(Value::Text(text)) if text.len() > MAX_VALUE_BYTES);
        !is_too_long && key.table.len() + key.row.len() + key.column.len() <= MAX_KEY_BYTES
    }
}
