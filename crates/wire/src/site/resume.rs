//! The message by which resident nodes agree which of them resumes a station.

use serde::{Deserialize, Serialize};

use super::presence::is_name;
use crate::{FrameIndex, StationId};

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
}

/// Names a queue from the founding of its station to its end, through any number of power cuts.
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
    pub(super) fn is_valid(&self) -> bool {
        let Message::Offer { station, .. } = self;
        is_name(station)
    }
}
