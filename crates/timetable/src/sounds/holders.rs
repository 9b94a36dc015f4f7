//! The choice of the node to fetch a sound from.
//!
//! A beacon has only a digest of the sounds that its node holds. A node with the digest of all sounds is asked first. Any other node may
//! hold some, so it is asked once for each sound, and again when its digest has changed.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::time::Duration;

use crate::table::SoundId;
use lanradio_core::doubling_delay::DoublingDelay;
use lanradio_wire::NodeId;
use lanradio_wire::time::Instant;

/// After a failed request, a node is not asked again for this long. The pause doubles with each further failure.
const FIRST_PAUSE: Duration = Duration::from_secs(1);
const LONGEST_PAUSE: Duration = Duration::from_secs(60);

/// Another running node, whose API can be reached.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Peer {
    /// Its process.
    pub process: NodeId,
    /// The address of its API.
    pub addr: SocketAddr,
    /// The digest of the sounds that it holds.
    pub digest: u64,
}

/// The digests of all listed sounds, and of those that this node holds.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Digests {
    pub(super) all: u64,
    pub(super) own: u64,
}

/// The nodes that hold any sound, and their answers so far.
#[derive(Debug)]
pub(super) struct Holders {
    nodes: BTreeMap<NodeId, Holder>,
    /// Spreads the nodes' requests over the holders.
    seed: u64,
}

#[derive(Debug)]
struct Holder {
    peer: Peer,
    /// The sounds that it has denied having, with its present digest.
    lacks: BTreeSet<SoundId>,
    /// The pause after its last request; zero if that succeeded.
    pause: DoublingDelay,
    ask_from: Instant,
}

impl Holders {
    pub(super) fn new(seed: u64) -> Holders {
        let nodes = BTreeMap::new();
        Holders { nodes, seed }
    }

    /// Replaces the list of nodes.
    pub(super) fn update(&mut self, peers: impl IntoIterator<Item = Peer>) {
        let mut before = std::mem::take(&mut self.nodes);
        for peer in peers.into_iter().filter(|peer| peer.digest != 0) {
            let mut holder = before.remove(&peer.process).unwrap_or(Holder {
                peer,
                lacks: BTreeSet::new(),
                pause: DoublingDelay::new(FIRST_PAUSE, LONGEST_PAUSE),
                ask_from: Instant::default(),
            });
            if std::mem::replace(&mut holder.peer, peer).digest != peer.digest {
                holder.lacks.clear();
            }
            self.nodes.insert(peer.process, holder);
        }
    }

    /// Forgets the denials of sounds that are no longer listed.
    pub(super) fn retain(&mut self, is_listed: impl Fn(&SoundId) -> bool) {
        for holder in self.nodes.values_mut() {
            holder.lacks.retain(&is_listed);
        }
    }

    /// The best node to ask for a sound that this node lacks, and the earliest time to ask. `None` if no node can have it.
    pub(super) fn choose(
        &self,
        id: SoundId,
        digests: Digests,
        now: Instant,
    ) -> Option<(Instant, Peer)> {
        let may_have =
            |holder: &&Holder| holder.peer.digest != digests.own && !holder.lacks.contains(&id);
        let best = self.nodes.values().filter(may_have).min_by_key(|holder| {
            (
                holder.ask_from.max(now),
                holder.pause.last(),
                holder.peer.digest != digests.all,
                (holder.peer.process.0 ^ self.seed).wrapping_mul(0x9e37_79b9_7f4a_7c15),
            )
        })?;
        Some((best.ask_from.max(now), best.peer))
    }

    pub(super) fn handle_success(&mut self, asked: Peer) {
        if let Some(holder) = self.nodes.get_mut(&asked.process) {
            holder.pause.reset();
        }
    }

    /// Records that a node does not have the sound. This is ignored if its digest has changed since it was asked.
    pub(super) fn handle_denial(&mut self, asked: Peer, id: SoundId) {
        let holder = self.nodes.get_mut(&asked.process);
        if let Some(holder) = holder.filter(|holder| holder.peer.digest == asked.digest) {
            holder.lacks.insert(id);
        }
    }

    pub(super) fn handle_failure(&mut self, asked: Peer, now: Instant) {
        if let Some(holder) = self.nodes.get_mut(&asked.process) {
            holder.ask_from = now + holder.pause.advance();
        }
    }
}
