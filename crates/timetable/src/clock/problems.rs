//! What can be wrong with the site's time, and why staff may not set it.

use lanradio_wire::NodeId;

/// A trusted clock that is this many seconds from the site's time is reported.
pub const WRONG_FROM_S: u64 = 5;
/// A time that nothing has confirmed for this many days is reported. A quartz drifts by up to a minute meanwhile.
pub(super) const STALE_AFTER_DAYS: u64 = 14;

/// Something that staff should know.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Problem {
    /// No clock can be trusted, so nothing rings.
    NoTrustedClock,
    /// A trusted system clock disagrees with the site's time.
    WrongClock {
        /// A node on that computer.
        process: NodeId,
        /// How far it is ahead, in seconds.
        ahead_s: i64,
    },
    /// No clock has confirmed the site's time for long.
    Stale {
        /// For how long.
        days: u64,
    },
}

impl Problem {
    /// Whether both have the same cause, whatever their size.
    pub fn is_same(self, other: Problem) -> bool {
        match (self, other) {
            (Problem::WrongClock { process, .. }, Problem::WrongClock { process: other, .. }) => {
                process == other
            }
            _ => std::mem::discriminant(&self) == std::mem::discriminant(&other),
        }
    }
}

/// Why the time was not set.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NotSet {
    /// This node has the time from a time server.
    HasServer(NodeId),
    /// It is before 2026, or in 2200 or later.
    Implausible,
}
