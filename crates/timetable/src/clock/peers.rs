//! The other nodes' clocks as their beacons describe them, and the order in which nodes follow each other.

use std::cmp::Reverse;
use std::net::SocketAddr;
use std::time::Duration;

use lanradio_core::site::Neighbour;
use lanradio_wire::NodeId;
use lanradio_wire::site::time::{ClockOffer, Source};
use lanradio_wire::time::{ClockMap, Instant};

/// A node that has not answered is ignored for this long. Its beacons may take longer to expire.
const IGNORED_FOR: Duration = Duration::from_secs(120);

/// Another running node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Peer {
    /// Its process.
    pub process: NodeId,
    /// Its UDP address.
    pub addr: SocketAddr,
    /// It runs with `--resident`.
    pub is_resident: bool,
    /// Its latest clock offer.
    pub offer: ClockOffer,
    /// How long its process has been running.
    pub age: Duration,
}

/// A node follows only one with a higher rank, which rules out cycles. The fields are compared in order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Rank {
    /// A running time server outranks staff, but a time that is merely held from one does not.
    has_server: bool,
    generation: u64,
    source: Source,
    /// Residents rank higher, because other computers may be laptops, which sleep and leave.
    is_resident: bool,
    process: Reverse<NodeId>,
}

/// A system clock that can be trusted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Voter {
    pub(super) process: NodeId,
    /// `None` for this node.
    pub(super) addr: Option<SocketAddr>,
    pub(super) source: Source,
    /// Changes when the clock steps.
    pub(super) started_ms: u64,
}

/// The table of peers.
#[derive(Debug, Default)]
pub(super) struct Peers {
    peers: Vec<Peer>,
    /// The moment to which their ages refer.
    listed_at: Instant,
    /// The peers that have not answered, and when each gets another chance.
    ignored: Vec<(NodeId, Instant)>,
}

impl Peer {
    /// The peer for one of the site's neighbours.
    pub fn of(neighbour: &Neighbour, now: Instant) -> Peer {
        Peer {
            process: neighbour.process,
            addr: neighbour.addr,
            is_resident: neighbour.presence.is_resident,
            offer: neighbour.presence.clock,
            age: neighbour.age(now),
        }
    }

    fn rank(&self) -> Option<Rank> {
        Rank::of(self.offer, self.is_resident, self.process)
    }
}

impl Rank {
    /// `None` for a node without the time.
    pub(super) fn of(offer: ClockOffer, is_resident: bool, process: NodeId) -> Option<Rank> {
        offer.has_time.then_some(Rank {
            has_server: offer.own == Source::Ntp && offer.source == Source::Ntp,
            generation: offer.generation,
            source: offer.source,
            is_resident,
            process: Reverse(process),
        })
    }
}

impl Peers {
    pub(super) fn replace(&mut self, peers: impl Iterator<Item = Peer>, now: Instant) {
        let before = std::mem::replace(&mut self.peers, peers.collect());
        self.listed_at = now;
        // A new offer is a sign of life, and may announce a step.
        self.ignored.retain(|(process, _)| {
            let offer =
                |peers: &[Peer]| Some(peers.iter().find(|peer| peer.process == *process)?.offer);
            offer(&self.peers).is_some_and(|new| offer(&before) == Some(new))
        });
    }

    /// Handles the offer in a peer's reply, which may be newer than its beacon. Returns true if the offer has changed or the peer was being
    /// ignored.
    pub(super) fn handle_offer(&mut self, process: NodeId, offer: ClockOffer) -> bool {
        let ignored = self.ignored.len();
        self.ignored.retain(|(other, _)| *other != process);
        let is_new = self
            .peers
            .iter_mut()
            .find(|peer| peer.process == process)
            .is_some_and(|peer| std::mem::replace(&mut peer.offer, offer) != offer);
        is_new || self.ignored.len() < ignored
    }

    pub(super) fn ignore(&mut self, process: NodeId, now: Instant) {
        self.ignored.push((process, now + IGNORED_FOR));
    }

    /// Stops ignoring the peers whose time is up, and returns true if there were any.
    pub(super) fn handle_timeout(&mut self, now: Instant) -> bool {
        let before = self.ignored.len();
        self.ignored.retain(|(_, until)| now < *until);
        self.ignored.len() < before
    }

    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        self.ignored.first().map(|(_, until)| *until)
    }

    pub(super) fn offers(&self) -> impl Iterator<Item = ClockOffer> {
        self.peers.iter().map(|peer| peer.offer)
    }

    /// The peer to follow for a node with this rank.
    pub(super) fn best_above(&self, own: Option<Rank>) -> Option<&Peer> {
        self.reachable()
            .filter(|peer| peer.rank() > own)
            .max_by_key(|peer| peer.rank())
    }

    /// The trusted clocks as estimated from beacons, to within about a second.
    pub(super) fn clocks(&self) -> impl Iterator<Item = (Voter, ClockMap)> {
        let trusted = self
            .reachable()
            .filter(|peer| peer.offer.own != Source::Untrusted);
        trusted.map(|peer| {
            let voter = Voter {
                process: peer.process,
                addr: Some(peer.addr),
                source: peer.offer.own,
                started_ms: peer.offer.started_ms,
            };
            let shown_us = voter.started_ms as f64 * 1e3 + peer.age.as_micros() as f64;
            (voter, ClockMap::new(self.listed_at, shown_us, 0.0))
        })
    }

    fn reachable(&self) -> impl Iterator<Item = &Peer> {
        let is_ignored = |process| self.ignored.iter().any(|(other, _)| *other == process);
        self.peers
            .iter()
            .filter(move |peer| !is_ignored(peer.process))
    }
}
