//! The messages by which nodes agree which of them resumes a station, and which of two sides keeps it.

use serde::{Deserialize, Serialize};

use super::presence::is_name;
use crate::{FrameIndex, NodeId, StationId};

/// A message about resuming. New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Message {
    /// The sender is about to resume a station from its disk.
    Offer {
        /// The station's name; empty for the unnamed one.
        station: String,
        /// The state that the sender has stored.
        version: Version,
    },
    /// The sender leads a station, and has heard another leader. Release 0.1.2 rejects this as malformed.
    Claim {
        /// The station's name.
        station: String,
        /// Its id, which the other leader's station may have too.
        id: StationId,
        /// The sender's id in that station.
        leader: NodeId,
        /// The sender's side.
        side: Side,
    },
    /// The sender hears a station that was stopped on its side. Releases up to 0.1.3 reject this as malformed.
    Stopped {
        /// The station's id.
        id: StationId,
        /// The side on which it was stopped, with the stop as its last command.
        side: Side,
    },
}

/// One side of a network partition, with the facts that decide whether its music continues after the merge.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Side {
    /// How many speakers play the station there.
    pub rooms: u16,
    /// The last command of a user; `None` without a trusted time.
    pub command: Option<Command>,
    /// The version of this side's station state.
    pub version: Version,
}

/// A command of a user, as a node has seen it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Command {
    /// Distinguishes it from other commands.
    pub number: u64,
    /// It was given at this time or before, in milliseconds since 1970.
    pub at_ms: u64,
}

/// Identifies a queue from the founding of its station to its end, through any number of power cuts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Lineage {
    /// A logical clock: it is higher than that of every earlier queue of the same station name that its author knew.
    pub generation: u64,
    /// The station that first played the queue.
    pub first_station: StationId,
}

/// Orders the stored states of one station name. The greater one is newer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Version {
    /// The queue.
    pub lineage: Lineage,
    /// How often it had been resumed.
    pub restarts: u32,
    /// The frame that was on air.
    pub frame: FrameIndex,
    /// The number of the queue's last operation, which still rises during a pause.
    pub operations: u64,
}

impl Message {
    /// The name of the station that the message is about, if it has one.
    pub fn station(&self) -> Option<&str> {
        match self {
            Message::Offer { station, .. } | Message::Claim { station, .. } => Some(station),
            Message::Stopped { .. } => None,
        }
    }

    pub(super) fn is_valid(&self) -> bool {
        self.station().is_none_or(is_name)
    }
}
