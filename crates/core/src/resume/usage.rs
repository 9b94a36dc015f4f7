//! Tracking of the time of a station's last user command.
//!
//! The queue has a receipt for each command, but no time. Every node notes when it first sees a new receipt, because any node may later
//! lead one side of a partition. A node that joins a station dates the latest command to the time at which it joined.

use crate::station::Node;

use lanradio_wire::site::resume::Command;
use lanradio_wire::time::Instant;

/// One node's record of the last command.
#[derive(Debug, Default)]
pub(super) struct Usage {
    /// The number of the last receipt, and when it was first seen.
    seen: Option<(u64, Instant)>,
    /// That command with its time on the site's clock, once that clock is trusted.
    command: Option<Command>,
    /// The station was resumed, and no command has come since. The stored command still applies, even if it is `None`.
    is_stored: bool,
}

impl Usage {
    /// The record for a station that is resumed from a file whose last command is `command`.
    pub(super) fn stored(command: Option<Command>) -> Usage {
        Usage {
            seen: None,
            command,
            is_stored: true,
        }
    }

    /// Checks the node's queue for a new receipt. `time_ms` is the site's time, if that is trusted.
    pub(super) fn observe(&mut self, node: &Node, time_ms: Option<u64>, now: Instant) {
        let receipt = last_command(node);
        self.is_stored &= receipt.is_none();
        if self.is_stored {
            return;
        }
        let number = receipt.unwrap_or(node.config().station.0.into());
        if self.seen.is_none_or(|(seen, _)| seen != number) {
            self.seen = None;
            self.command = None;
        }
        let (_, seen_at) = *self.seen.get_or_insert((number, now));
        if let (None, Some(time_ms)) = (self.command, time_ms) {
            let at_ms = time_ms.saturating_sub(now.since(seen_at).as_millis() as u64);
            self.command = Some(Command { number, at_ms });
        }
    }

    pub(super) fn command(&self) -> Option<Command> {
        self.command
    }
}

/// The number of the last command that a user has given since the station was founded or resumed.
pub(super) fn last_command(node: &Node) -> Option<u64> {
    let receipts = &node.plan().queue().state().commands;
    receipts.back().map(|(number, _)| *number)
}
