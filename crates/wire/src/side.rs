//! The facts by which two leaders of one station, or two stored states of it, are compared.

use minicbor::{Decode, Encode};
use serde::{Deserialize, Serialize};

use crate::ids::{FrameIndex, StationId};

/// One side of a network partition, with the facts that decide whether its music continues after the merge.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Side {
    /// How many speakers play the station there.
    #[n(0)]
    pub rooms: u16,
    /// The last command of a user; `None` without a trusted time.
    #[n(1)]
    pub command: Option<Command>,
    /// The version of this side's station state.
    #[n(2)]
    pub version: Version,
}

/// A command of a user, as a node has seen it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Encode, Decode)]
pub struct Command {
    /// Distinguishes it from other commands.
    #[n(0)]
    pub number: u64,
    /// It was given at this time or before, in milliseconds since 1970.
    #[n(1)]
    pub at_ms: u64,
}

/// Identifies a queue from the founding of its station to its end, through any number of power cuts.
#[derive(
    Clone,
    Copy,
    Debug,
    Default,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Serialize,
    Deserialize,
    Encode,
    Decode,
)]
pub struct Lineage {
    /// A logical clock: it is higher than that of every earlier queue of the same station name that its author knew.
    #[n(0)]
    pub generation: u64,
    /// The station that first played the queue.
    #[n(1)]
    pub first_station: StationId,
}

/// Orders the stored states of one station name. The greater one is newer.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Encode, Decode)]
pub struct Version {
    /// The queue.
    #[n(0)]
    pub lineage: Lineage,
    /// How often it had been resumed.
    #[n(1)]
    pub restarts: u32,
    /// The frame that was on air.
    #[n(2)]
    pub frame: FrameIndex,
    /// The number of the queue's last operation, which still rises during a pause.
    #[n(3)]
    pub operations: u64,
}
