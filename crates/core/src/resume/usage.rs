//! When a user has last given a station a command.
//!
//! The queue has a receipt for each command, but no time. Every node notes the time at which it sees a new receipt, because any of them may
//! lead a side later. For the state in which it finds a station, it notes the time at which it has joined.

use crate::station::Node;
use crate::station::queue::is_idle_number;
use lanradio_wire::site::resume::Command;
use lanradio_wire::time::Instant;

/// One node's record of the last command.
#[derive(Debug, Default)]
pub(super) struct Usage {
    /// The number of the last receipt, and when it was first seen.
    seen: Option<(u64, Instant)>,
    /// The same on the site's clock, once that is trusted.
    command: Option<Command>,
    /// The station was resumed, and no command has come since. The stored one stands, even if it is unknown.
    is_stored: bool,
}

impl Usage {
    /// The record of a node that resumes a station, and has stored this command with it.
    pub(super) fn stored(command: Option<Command>) -> Usage {
        Usage {
            seen: None,
            command,
            is_stored: true,
        }
    }

    /// Looks at the node's queue. `time_ms` is the site's time, if that is trusted.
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
    let numbers = node.plan().queue().state().commands.iter();
    numbers
        .map(|(number, _)| *number)
        .rfind(|number| !is_idle_number(*number))
}
