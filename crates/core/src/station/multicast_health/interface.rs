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
    /// Its frames.
    pub frames: bool,
    /// This node is waiting for a station.
    pub seeks: bool,
    /// The leader takes no subscription, so only its heartbeats can show that frames are missing.
    pub must_poll: bool,
}

/// What has arrived from the followed leader, or from a node that covers for it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Heard {
    /// A frame, on the group.
    Frame(FrameIndex),
    /// A heartbeat, on the group.
    Heartbeat,
    /// A frame that was sent to this node.
    UnicastFrame,
    /// A heartbeat that was sent to this node.
    UnicastHeartbeat,
}

/// What the monitor's owner has to do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Output {
    /// Leave the groups and join them again.
    Rejoin,
    /// The same as a reminder for switches, unless it could do harm.
    Renew,
    /// Ask which station is on air.
    Seek,
    /// Report this to the user.
    Tell(Told),
}

/// What the user should know.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Told {
    /// The station's multicast is missing, lossy or late.
    Outage,
    /// The leader has no room for another subscriber.
    Refused,
    /// Everything is heard again.
    Again {
        /// After this time.
        after: Duration,
    },
    /// The interface is not as it should be. (Never [`Link::There`].)
    Link(Link),
    /// The interface is as it should be again.
    Back {
        /// After this time.
        after: Duration,
    },
    /// There is another interface of the same name, so soon that the first one was not missed.
    Remade,
    /// The interface has another address.
    Address {
        /// The one that this node has now.
        now: IpAddr,
        /// The one that it had.
        before: IpAddr,
    },
}
