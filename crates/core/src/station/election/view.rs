//! The facts about a node that an election depends on.

use std::time::Duration;

use crate::station::flaws::Flaws;
use lanradio_wire::election::MAX_HEIRS;
use lanradio_wire::time::Instant;
use lanradio_wire::{NodeId, PlanDigest, StationId, Term};

/// In a larger station only the heirs vote, unless the quorum exceeds the number of heirs.
const ALL_VOTE: usize = 32;

/// This node, as a candidate or a voter.
#[derive(Clone, Copy, Debug)]
pub(in crate::station) struct View {
    pub(in crate::station) station: StationId,
    pub(in crate::station) node: NodeId,
    /// Its place among the leader's heirs; [`MAX_HEIRS`] if it is not one of them.
    pub(in crate::station) rank: usize,
    /// It holds the next seconds of music and knows the station clock.
    pub(in crate::station) eligible: bool,
    /// It holds the station's queue, or at least the part around the current song.
    pub(in crate::station) has_queue: bool,
    /// The digest of the plan that it holds.
    pub(in crate::station) plan: PlanDigest,
    /// The version of that plan.
    pub(in crate::station) version: u64,
    /// The port from which a candidate can fetch that plan; 0 if there is none.
    pub(in crate::station) http_port: u16,
    /// The number of other nodes that it knows.
    pub(in crate::station) peers: usize,
    pub(in crate::station) flaws: Flaws,
}

/// The leader that this node follows.
#[derive(Clone, Copy, Debug)]
pub(in crate::station) struct Followed {
    pub(in crate::station) term: Term,
    pub(in crate::station) quorum: u16,
    /// The leader's last sign of life.
    pub(in crate::station) heard_at: Instant,
    /// How long the leader must be silent before anybody stands.
    pub(in crate::station) claim_after: Duration,
    /// The leader sends only heartbeats.
    pub(in crate::station) is_idle: bool,
    /// The leader sends live sound, which this node could only replace with music.
    pub(in crate::station) is_irreplaceable: bool,
    /// This node holds a plan that the leader has named.
    pub(in crate::station) has_plan: bool,
}

impl View {
    /// True if this node's vote counts in a station with this quorum.
    pub(super) fn has_vote(&self, quorum: u16) -> bool {
        self.rank < MAX_HEIRS || self.peers <= ALL_VOTE || usize::from(quorum) > MAX_HEIRS
    }

    /// True if the followed term is this node's own: it is founding a station, or has lost its lease.
    pub(super) fn follows_itself(&self, followed: &Followed) -> bool {
        followed.term.leader == self.node
    }

    /// True if this node stands for the first term of a station.
    pub(super) fn is_founder(&self, followed: &Followed) -> bool {
        self.follows_itself(followed) && followed.term.counter == 0
    }
}
