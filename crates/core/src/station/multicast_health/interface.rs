//! Inputs and outputs of the multicast monitor.

use std::net::IpAddr;
use std::time::Duration;

pub use lanradio_wire::link::Link;
use lanradio_wire::{FrameIndex, StationId};

/// What should arrive on the group now, as far as the node knows.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Expected {
    /// Heartbeats of this station, which another node leads.
    pub heartbeats: Option<StationId>,
    /// Frames of that station.
    pub frames: bool,
    /// This node is waiting for a station.
    pub seeks: bool,
    /// The leader takes no subscription, so only its heartbeats can show that frames are missing.
    pub must_poll: bool,
}

/// What has arrived from the followed leader, or from a node that covers for it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Heard {
    /// A frame that arrived by multicast.
    Frame(FrameIndex),
    /// A heartbeat that arrived by multicast.
    Heartbeat,
    /// A frame that arrived by unicast.
    UnicastFrame,
    /// A heartbeat that arrived by unicast.
    UnicastHeartbeat,
}

/// What the monitor's owner has to do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Output {
    /// Leave the groups and join them again.
    Rejoin,
    /// Rejoin the groups to refresh the switches' tables, unless that could do harm.
    Renew,
    /// Ask which station is on air.
    Seek,
    /// Report this to the user.
    Report(HealthEvent),
}

/// A notice for the user.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HealthEvent {
    /// The station's multicast is missing, lossy or late.
    Outage,
    /// The leader has no room for another subscriber.
    Refused,
    /// The outage has ended.
    Recovered {
        /// How long it lasted.
        after: Duration,
    },
    /// The interface is down. The state is never [`Link::There`].
    Link(Link),
    /// The interface is up again.
    Back {
        /// How long it was down.
        after: Duration,
    },
    /// The interface was recreated under the same name, so quickly that its absence was not reported.
    Recreated,
    /// The interface has another address.
    Address {
        /// The new address.
        now: IpAddr,
        /// The old address.
        before: IpAddr,
    },
}
