//! The messages by which the nodes of a site agree on the time of day.

use serde::{Deserialize, Serialize};

/// Where a time comes from, the worst first.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Source {
    /// A clock that was never set, or was restored from a file.
    #[default]
    Untrusted,
    /// A clock that runs while the computer is off.
    Battery,
    /// Somebody has set the site's time.
    Staff,
    /// A time server.
    Ntp,
}

/// What a node's beacon says about its clock.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClockOffer {
    /// Where the site's time comes from, as this node knows it.
    pub source: Source,
}

/// A message about the time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Message {
    /// Asks for the receiver's time.
    Probe,
}

impl Message {
    pub(super) fn is_valid(&self) -> bool {
        true
    }
}
