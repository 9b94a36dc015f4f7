//! The commands that a participant can run.

use std::time::Duration;

use super::{BridgeSide, Place};

/// The command that a participant runs.
pub(crate) enum Role {
    /// `listen` and `relay`.
    Listen {
        /// Exit when the station ends.
        once: bool,
        /// Give up if nothing is heard in this time.
        timeout: Option<Duration>,
    },
    /// `send`.
    Send,
    /// `add`, which leaves once other nodes hold its songs.
    Add(Place),
    /// `announce`, which leaves once its announcement has played.
    Announce,
    /// A node without a speaker that plays only from the library: a host, or `send --library` without files.
    Library,
    /// One side of `bridge`.
    Bridge(Box<BridgeSide>),
}

impl Role {
    /// Whether the command brings audio of its own.
    pub(crate) fn sends(&self) -> bool {
        matches!(self, Role::Send | Role::Add(_) | Role::Announce)
    }
}
