//! Delivery by unicast, for nodes that multicast does not reach well.
//!
//! Such a node subscribes to its leader and to the heirs that would cover. Each of them then sends it a copy of whatever it sends to the
//! group, so the rules of the station work as they do with multicast. `engine::unicast` connects these parts:
//!
//! * `subscriptions`: the subscriptions that this node holds
//! * `subscribers`: the nodes that have subscribed to this one
//! * `forwarding`: the leader's relay of the other nodes' group messages
//! * `copies`: suppression of frames that arrive both ways
//! * `polling`: the fallback under a leader that takes no subscription

mod copies;
mod forwarding;
mod polling;
mod subscribers;
mod subscriptions;
#[cfg(test)]
mod tests;
mod unicast_only;

pub(crate) use copies::Copies;
pub(crate) use forwarding::{Forwarder, bundles, is_forwarded};
use lanradio_wire::election::TakeoverReadiness;
pub(crate) use polling::Polling;
pub use subscribers::MAX_SUBSCRIBERS;
pub(crate) use subscribers::{Outcome, Subscribers};
pub(crate) use subscriptions::Subscriptions;
pub(crate) use unicast_only::UnicastOnly;

/// How a node gets its sound.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Delivery {
    /// From the group.
    #[default]
    Multicast,
    /// Directly from the leader.
    Unicast,
}

impl Delivery {
    /// Its name in JSON and in metrics.
    pub const fn as_str(self) -> &'static str {
        match self {
            Delivery::Multicast => "multicast",
            Delivery::Unicast => "unicast",
        }
    }

    /// The delivery that a node has reported.
    pub fn of(readiness: &TakeoverReadiness) -> Delivery {
        if readiness.by_unicast {
            Delivery::Unicast
        } else {
            Delivery::Multicast
        }
    }
}
