//! The leader's relay of the other nodes' group messages.
//!
//! Subscribers get all of them, and so see every room. The group gets those of the nodes whose own multicast does not arrive. Messages are
//! sent in bundles, so that the leader's packet rate does not grow with the square of the number of rooms.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use lanradio_wire::control::{MAX_BYTES, Message};
use lanradio_wire::subscription::Forwarded;
use lanradio_wire::time::Instant;

/// How long a message waits to be batched with others. A leader wakes at least this often, so no timer is needed.
const GATHER: Duration = Duration::from_millis(100);
/// The most messages in a batch. Further ones are dropped, and their senders repeat them.
const MAX_PENDING: usize = 256;
/// A node's multicast counts as arriving for this long after it was last heard.
const HEARD_FOR: Duration = Duration::from_secs(20);
/// The most nodes whose multicast is tracked: as many as a station can have.
const MAX_HEARD: usize = 1_024;
/// The most bytes that a bundle adds to a datagram: an IPv6 address, a port, a length and their CBOR headers.
const OVERHEAD_BYTES: usize = 27;

/// A control datagram, with the address that it came from.
type Datagram = (SocketAddr, Vec<u8>);

/// Collects the messages to forward into batches.
#[derive(Debug, Default)]
pub(crate) struct Forwarder {
    pending: Vec<Datagram>,
    due_at: Instant,
    /// When each node was last heard on the group.
    heard_at: BTreeMap<SocketAddr, Instant>,
}

/// The messages that are due.
#[derive(Debug)]
pub(crate) struct Batch {
    pub(crate) for_subscribers: Vec<Datagram>,
    pub(crate) for_group: Vec<Datagram>,
}

impl Forwarder {
    /// Records that a node's message has arrived on the group.
    pub(crate) fn handle_multicast(&mut self, from: SocketAddr, now: Instant) {
        if self.heard_at.len() >= MAX_HEARD {
            self.heard_at.retain(|_, at| now < *at + HEARD_FOR);
        }
        if self.heard_at.len() < MAX_HEARD {
            self.heard_at.insert(from, now);
        }
    }

    /// Keeps a datagram for the next batch, unless nobody needs it.
    pub(crate) fn handle_datagram(
        &mut self,
        from: SocketAddr,
        bytes: &[u8],
        has_subscribers: bool,
        now: Instant,
    ) {
        let is_needed = has_subscribers || !self.is_heard(from, now);
        if !is_needed || self.pending.len() >= MAX_PENDING {
            return;
        }
        if self.pending.is_empty() {
            self.due_at = now + GATHER;
        }
        // Most messages arrive by both multicast and unicast. Only the later copy is kept, so that the newest volume comes last.
        self.pending
            .retain(|known| (known.0, known.1.as_slice()) != (from, bytes));
        self.pending.push((from, bytes.to_vec()));
    }

    /// When the pending batch is due, if there is one.
    pub(crate) fn due_at(&self) -> Option<Instant> {
        (!self.pending.is_empty()).then_some(self.due_at)
    }

    pub(crate) fn poll_batch(&mut self, now: Instant) -> Option<Batch> {
        if now < self.due_at()? {
            return None;
        }
        let for_subscribers = std::mem::take(&mut self.pending);
        let unheard = for_subscribers
            .iter()
            .filter(|(from, _)| !self.is_heard(*from, now));
        Some(Batch {
            for_group: unheard.cloned().collect(),
            for_subscribers,
        })
    }

    fn is_heard(&self, from: SocketAddr, now: Instant) -> bool {
        self.heard_at
            .get(&from)
            .is_some_and(|at| now < *at + HEARD_FOR)
    }
}

/// Whether this is one of the messages that every node of a station needs from every other.
pub(crate) fn is_forwarded(message: &Message) -> bool {
    match message {
        Message::Hello(hello) => hello.station.is_some(),
        Message::Loudness(_) | Message::Goodbye(_) | Message::Relaying(_) => true,
        _ => false,
    }
}

/// Packs datagrams into as few messages as their order allows.
pub(crate) fn bundles(datagrams: Vec<Datagram>) -> Vec<Message> {
    let mut bundles = Vec::<Forwarded>::new();
    let mut room = 0;
    for (from, bytes) in datagrams {
        let size = bytes.len() + OVERHEAD_BYTES;
        let datagram = (from, bytes.into());
        match bundles.last_mut() {
            Some(last) if size <= room => last.datagrams.push(datagram),
            _ => {
                bundles.push(Forwarded {
                    datagrams: vec![datagram],
                });
                room = MAX_BYTES - OVERHEAD_BYTES;
            }
        }
        room = room.saturating_sub(size);
    }
    bundles.into_iter().map(Message::Forwarded).collect()
}
