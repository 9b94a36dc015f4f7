//! The fields by which any edit of the site states its conditions.

use serde::{Deserialize, Serialize};

use lanradio_core::site::Guard;

/// The API's form of a [`Guard`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct GuardFields {
    /// The site's `revision` when the client read what it edits. If that has been changed since, the answer is `stale_revision`.
    pub(crate) revision: Option<u64>,
    /// Whether to answer `needs_confirmation` instead of changing anything that the request does not name.
    pub(crate) ask_first: Option<bool>,
}

impl From<GuardFields> for Guard {
    fn from(fields: GuardFields) -> Guard {
        Guard {
            revision: fields.revision,
            asks_first: fields.ask_first == Some(true),
            command: None,
        }
    }
}
