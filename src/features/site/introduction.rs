//! Queries to a leader that this node follows, but does not know as a member of the site yet.
//!
//! When the parts of a split network meet, a node follows the other part's station within a heartbeat, but the next beacon may be seconds
//! away. Until the documents have merged, a resident would take that station for a new one, and so undo a stop of its queue.

use std::net::SocketAddr;
use std::time::Duration;

use lanradio_core::doubling_delay::DoublingDelay;
use lanradio_core::site::{Destination, Site};
use lanradio_wire::site::Body;
use lanradio_wire::time::Instant;

/// The delay before the query is first repeated. The leader's heartbeats give the node a turn as often.
const REPEAT_AFTER: Duration = Duration::from_millis(100);
/// The longest delay, for a leader that never answers because it belongs to another site.
const MAX_REPEAT_DELAY: Duration = Duration::from_secs(3_600);

/// The state of the queries to one leader.
pub(super) struct Introduction {
    pub(super) leader: SocketAddr,
    /// When to query next; `None` once the leader is known.
    query_at: Option<Instant>,
    delay: DoublingDelay,
}

impl Introduction {
    pub(super) fn new(leader: SocketAddr, now: Instant) -> Introduction {
        Introduction {
            leader,
            query_at: Some(now),
            delay: DoublingDelay::new(REPEAT_AFTER, MAX_REPEAT_DELAY),
        }
    }

    /// Queries the leader if that is due. Its answer starts the comparison of the documents.
    pub(super) fn handle_timeout(&mut self, site: &mut Site, now: Instant) {
        if self.query_at.take_if(|at| *at <= now).is_some()
            && site.all_neighbours().all(|node| node.addr != self.leader)
        {
            site.send(Destination::Node(self.leader), Body::Query);
            self.query_at = Some(now + self.delay.advance());
        }
    }
}
