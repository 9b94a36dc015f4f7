//! The other running nodes of a site, and which of them need beacons by unicast.
//!
//! This is soft state: a node is forgotten when three of its beacons are missing.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use crate::station::roster::MAX_NODES;
use lanradio_wire::NodeId;
use lanradio_wire::site::{Beacon, Identity, Presence, Route, Storage};
use lanradio_wire::time::Instant;

/// The interval between a node's beacons in a small site.
const BEACON_EVERY: Duration = Duration::from_secs(3);
/// In a larger site, the interval is this much per node, which keeps the total rate constant.
const INTERVAL_PER_NODE: Duration = Duration::from_millis(330);
/// The interval while no other node is known. It can be long, because a new node asks for beacons anyway.
const ALONE_EVERY: Duration = Duration::from_secs(10);
/// A periodic beacon may be this late, so that it needs no wake-up of its own.
pub(super) const SLACK: Duration = Duration::from_secs(1);
/// The longest interval that a beacon may announce. The largest possible site uses this interval.
const MAX_INTERVAL_S: u16 = 340;
/// A beacon that arrives this soon after its sender's goodbye was reordered, and is ignored.
const REORDER_WINDOW: Duration = Duration::from_secs(2);

/// Another running node.
#[derive(Clone, Debug)]
pub struct Neighbour {
    /// The id of the node's process.
    pub process: NodeId,
    /// The node's UDP address.
    pub addr: SocketAddr,
    /// The presence in its last beacon.
    pub presence: Presence,
    pub(super) digest: u64,
    /// The last document digest on which the neighbour and this node agreed.
    pub(super) agreed_digest: Option<u64>,
    /// The digest of its rooms, from its last answer to a query.
    pub(super) rooms_digest: Option<u64>,
    pub(super) storage: Storage,
    /// The uptime in the last beacon, used to detect reordered beacons.
    age_ms: u64,
    interval: Duration,
    expires_at: Instant,
    /// The deadline for its next group beacon.
    group_due_at: Instant,
    /// True once a group beacon from the neighbour has arrived. Its first beacon does not count, because a search also sends that one by
    /// unicast.
    is_group_proven: bool,
    /// The neighbour needs beacons by unicast until this time.
    direct_until: Instant,
}

/// What a beacon has changed.
#[derive(Debug, Default)]
pub(super) struct Heard {
    /// The sender was not known.
    pub(super) is_new: bool,
    /// The sender has just started to ask for beacons by unicast.
    pub(super) wants_direct: bool,
}

/// The neighbour table.
#[derive(Debug, Default)]
pub(super) struct Neighbours {
    nodes: BTreeMap<NodeId, Neighbour>,
    /// The nodes that have just said goodbye, and until when their beacons are ignored.
    departed: BTreeMap<NodeId, Instant>,
}

impl Neighbours {
    /// Records a beacon; `None` if it is outdated or the table is full.
    pub(super) fn handle_beacon(
        &mut self,
        process: NodeId,
        addr: SocketAddr,
        beacon: &Beacon,
        now: Instant,
    ) -> Option<Heard> {
        let known = self.nodes.get(&process);
        match known {
            Some(known) if beacon.age_ms < known.age_ms => return None,
            None if self.nodes.len() >= MAX_NODES || self.departed.contains_key(&process) => {
                return None;
            }
            _ => {}
        }
        let interval = Duration::from_secs(beacon.interval_s.clamp(1, MAX_INTERVAL_S).into());
        let expires_at = now + 3 * interval + SLACK;
        let is_direct_only = beacon.route == Route::DirectOnly;
        let direct_until = known.map_or(now, |known| known.direct_until);
        let heard = Heard {
            is_new: known.is_none(),
            wants_direct: is_direct_only && direct_until <= now,
        };
        let neighbour = Neighbour {
            process,
            addr,
            presence: beacon.presence.clone(),
            digest: beacon.digest,
            agreed_digest: known.and_then(|known| known.agreed_digest),
            rooms_digest: beacon
                .presence
                .rooms_digest
                .or(known.and_then(|known| known.rooms_digest)),
            storage: beacon.storage,
            age_ms: beacon.age_ms,
            interval,
            expires_at,
            group_due_at: match known {
                Some(known) if beacon.route != Route::Group => known.group_due_at,
                _ => now + interval + SLACK,
            },
            is_group_proven: known
                .is_some_and(|known| known.is_group_proven || beacon.route == Route::Group),
            direct_until: if is_direct_only {
                expires_at
            } else {
                direct_until
            },
        };
        if heard.is_new {
            // A restarted process replaces the one at its address, which may not have said goodbye.
            self.nodes.retain(|_, other| other.addr != addr);
        }
        self.nodes.insert(process, neighbour);
        Some(heard)
    }

    /// Records that the last beacon of `process` has shown the same document as this node's.
    pub(super) fn handle_agreement(&mut self, process: NodeId) {
        if let Some(node) = self.nodes.get_mut(&process) {
            node.agreed_digest = Some(node.digest);
        }
    }

    /// Forgets a node that has said goodbye.
    pub(super) fn remove(&mut self, process: NodeId, now: Instant) {
        self.nodes.remove(&process);
        if self.departed.len() < MAX_NODES {
            self.departed.insert(process, now + REORDER_WINDOW);
        }
    }

    /// Forgets the nodes that have fallen silent. Returns whether there were any.
    pub(super) fn expire(&mut self, now: Instant) -> bool {
        self.departed.retain(|_, until| now < *until);
        let before = self.nodes.len();
        self.nodes.retain(|_, node| now < node.expires_at);
        before != self.nodes.len()
    }

    /// The interval between this node's beacons.
    pub(super) fn interval(&self) -> Duration {
        match self.nodes.len() as u32 {
            0 => ALONE_EVERY,
            others => BEACON_EVERY.max(INTERVAL_PER_NODE * (others + 1)),
        }
    }

    /// The nodes that a datagram to the group may not reach, and the route of a beacon to each.
    pub(super) fn direct(&self, now: Instant) -> impl Iterator<Item = (SocketAddr, Route)> {
        self.iter().filter_map(move |node| {
            if !node.is_heard_on_group(now) {
                Some((node.addr, Route::DirectOnly))
            } else if now < node.direct_until || !node.is_group_proven {
                Some((node.addr, Route::Direct))
            } else {
                None
            }
        })
    }

    pub(super) fn get(&self, process: NodeId) -> Option<&Neighbour> {
        self.nodes.get(&process)
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &Neighbour> + Clone {
        self.nodes.values()
    }

    /// The nodes that share the document of the site `own`.
    pub(super) fn of_site(&self, own: Option<Identity>) -> impl Iterator<Item = &Neighbour> {
        self.iter().filter(move |node| node.is_of_site(own))
    }
}

impl Neighbour {
    /// Whether it may belong to the site `own`. A node without an id may belong to any.
    pub(super) fn is_of_site(&self, own: Option<Identity>) -> bool {
        own.zip(self.presence.identity)
            .is_none_or(|(own, its)| own.id == its.id)
    }

    /// Whether the neighbour's multicast or broadcast arrives here. This is assumed until one of its group beacons is overdue.
    pub fn is_heard_on_group(&self, now: Instant) -> bool {
        now < self.group_due_at
    }

    /// How long its process has been running.
    pub fn age(&self, now: Instant) -> Duration {
        Duration::from_millis(self.age_ms).saturating_add(now.since(self.heard_at()))
    }

    /// When its last beacon came.
    pub(super) fn heard_at(&self) -> Instant {
        self.expires_at - 3 * self.interval - SLACK
    }
}
