//! The fields of the site's document.
//!
//! A field has no fixed meaning at this level, so a node stores and passes on the fields of later releases too.

use minicbor::{Decode, Encode};
use serde::{Deserialize, Serialize};

use crate::NodeId;

/// The size limit of a key's three parts together, in bytes.
pub const MAX_KEY_BYTES: usize = 160;
/// The size limit of a text value, in bytes.
pub const MAX_VALUE_BYTES: usize = 512;

/// Names a field, such as the `volume` of one row in the table `speakers`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, Encode, Decode)]
pub struct Key {
    /// The kind of object, such as `speakers`.
    #[n(0)]
    pub table: String,
    /// The object within the table.
    #[n(1)]
    pub row: String,
    /// The object's property.
    #[n(2)]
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
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, Encode, Decode,
)]
pub struct Stamp {
    /// The logical time.
    #[n(0)]
    pub counter: u64,
    /// The process that made the edit; it breaks ties.
    #[n(1)]
    pub author: NodeId,
}

/// The content of a field.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, Encode, Decode)]
#[cbor(flat)]
pub enum Value {
    /// A boolean.
    #[n(0)]
    Flag(#[n(0)] bool),
    /// A whole number.
    #[n(1)]
    Number(#[n(0)] i64),
    /// A text of at most [`MAX_VALUE_BYTES`].
    #[n(2)]
    Text(#[n(0)] String),
}

/// One version of a field. Of two versions, the greater one wins.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, Encode, Decode)]
pub struct Field {
    /// The edit that wrote it.
    #[n(0)]
    pub stamp: Stamp,
    /// The value; `None` is a tombstone.
    #[n(1)]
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
