//! The id of a change in the history.

use std::fmt;
use std::num::ParseIntError;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

/// Identifies a change. A change has a greater id than all that its author knew. It is displayed as 16 hexadecimal digits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub struct ChangeId(pub(super) u64);

impl fmt::Display for ChangeId {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{:016x}", self.0)
    }
}

impl FromStr for ChangeId {
    type Err = ParseIntError;

    fn from_str(text: &str) -> Result<ChangeId, ParseIntError> {
        u64::from_str_radix(text, 16).map(ChangeId)
    }
}

impl From<ChangeId> for String {
    fn from(id: ChangeId) -> String {
        id.to_string()
    }
}

impl TryFrom<String> for ChangeId {
    type Error = &'static str;

    fn try_from(text: String) -> Result<ChangeId, &'static str> {
        text.parse()
            .map_err(|_| "the id of a change has 16 hexadecimal digits")
    }
}

/// An edit of a queue is identified by the number of its command.
impl From<u64> for ChangeId {
    fn from(command: u64) -> ChangeId {
        ChangeId(command)
    }
}
