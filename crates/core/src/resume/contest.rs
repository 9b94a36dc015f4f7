//! The choice between two stations of one name, of which at least one was resumed while the network was split.
//!
//! After a power cut, computers often start before their switch, and each of them resumes alone. When their leaders hear each other, each
//! resumed one offers a version, and the older one yields. A station that was never resumed offers nothing, and wins against one
//! that was resumed lately.

use std::time::Duration;

use super::history::Broadcast;
use crate::station::Node;
use lanradio_wire::site::resume::Version;
use lanradio_wire::time::Instant;

/// For this long, a resumed station is as new as the state from which it began. A switch or a router has started by then.
const ORIGIN_COUNTS_FOR: Duration = Duration::from_secs(300);
/// A leader that has made no offer within this time will make none.
const OFFERS_WITHIN: Duration = Duration::from_millis(1_500);
/// A leader yields only while it is young, so the loser is made young again this often.
const YIELD_EVERY: Duration = Duration::from_millis(1_700);

/// A resumed leader's state while it hears another station.
#[derive(Debug)]
pub(super) struct Contest {
    /// Fixed, so that both leaders compare the same two versions.
    pub(super) version: Version,
    /// When it has lost if there is no offer. `None` once the station has played for so long that it counts as established.
    gives_up_at: Option<Instant>,
    yields_at: Instant,
}

impl Contest {
    /// `origin` is the state from which this node has resumed the broadcast, and when.
    pub(super) fn new(
        node: &Node,
        broadcast: Broadcast,
        origin: Option<(Version, Instant)>,
        now: Instant,
    ) -> Contest {
        let origin = origin.filter(|(_, at)| now < *at + ORIGIN_COUNTS_FOR);
        let version = match origin {
            Some((version, _)) => version,
            None => Version {
                lineage: broadcast.lineage,
                restarts: broadcast.restarts,
                frame: node.play_position(),
                operations: node.plan().queue().stamp().number,
            },
        };
        Contest {
            version,
            gives_up_at: origin.map(|_| now + OFFERS_WITHIN),
            yields_at: now,
        }
    }

    /// If the node has lost, it yields to the next station that it hears. `is_rival_newer` is `None` without an offer.
    pub(super) fn advance(&mut self, node: &mut Node, is_rival_newer: Option<bool>, now: Instant) {
        let has_lost = is_rival_newer.unwrap_or(self.gives_up_at.is_some_and(|at| now >= at));
        if has_lost && now >= self.yields_at {
            self.yields_at = now + YIELD_EVERY;
            node.handle_network(now);
        }
    }
}
