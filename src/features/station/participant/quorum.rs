//! Checks of a station's quorum against the nodes that are present.

use std::time::Duration;

use lanradio_core::station::Node;
use lanradio_wire::time::Instant;

/// A node that leaves sooner than this, such as most runs of `add` and `announce`, does not change the suggested quorum.
const COUNTS_AFTER: Duration = Duration::from_secs(10);

/// Whether the node has no leader, and hears too few nodes to elect one.
pub(super) fn is_missing(node: &Node, now: Instant) -> bool {
    let Some(quorum) = node.station_quorum() else {
        // The node is the founder, or has resigned as the leader.
        return node.awaits_quorum();
    };
    // The roster keeps lost nodes for longer than a player waits for sound.
    let timeout = 2 * node.roster().hello_every();
    let peers = node.roster().peers();
    let heard = peers.filter(|(_, peer)| now.since(peer.heard_at) <= timeout);
    node.is_leader_overdue() && 1 + heard.count() < usize::from(quorum)
}

/// The smallest majority of the nodes, if the station has a quorum that is below it.
pub(super) fn suggestion(node: &Node, now: Instant) -> Option<usize> {
    let quorum = usize::from(node.station_quorum()?);
    let roster = node.roster();
    let lasting = roster.peers().filter(|(id, peer)| {
        peer.heard_at.since(peer.known_since) >= COUNTS_AFTER && roster.is_alive(*id, now)
    });
    let nodes = 1 + lasting.count();
    let majority = nodes / 2 + 1;
    (2..majority).contains(&quorum).then_some(majority)
}
