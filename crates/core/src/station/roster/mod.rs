//! The roster of known nodes, and the choice of heirs.
//!
//! Every node sends a periodic hello, and each heir confirms heartbeats. From these, every node knows the others, and a leader ranks
//! its heirs: first those that hold the next seconds, then those that hold everything, then by priority, delivery and age. A wrong order
//! can cause duplicate packets, but never violates safety.
//!
//! A node may offer to take over although it cannot hear its leader. Nodes that have confirmed a heartbeat therefore rank first, and an
//! heir that fails to confirm is excluded for longer each time. The roster holds at most [`MAX_NODES`], and refuses newcomers when full.

mod peer;

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use lanradio_wire::control::{Heartbeat, Held, Hello};
use lanradio_wire::election::{Confirm, MAX_HEIRS, TakeoverReadiness};
use lanradio_wire::report::Report;
use lanradio_wire::room::Loudness;
use lanradio_wire::time::Instant;
use lanradio_wire::{NodeId, Term};
pub use peer::{Confirmation, Peer};

/// The maximum number of nodes in the roster. Further nodes are served, but not listed.
pub const MAX_NODES: usize = 1_024;
/// The maximum number of nodes at one IP address. A machine with more is restarting the program in a loop.
pub const MAX_NODES_PER_ADDRESS: usize = 64;
/// The combined rate of all nodes' hellos, and likewise of their reports.
const TURNS_PER_SECOND: u32 = 20;
/// The hello interval in a small station. It grows with the number of nodes.
const HELLO_EVERY: Duration = Duration::from_secs(1);
/// A node is gone when this many of its hellos are missing.
const MISSED_HELLOS: u32 = 3;
/// An heir is dropped if it has not confirmed for this long: ten heartbeats.
const HEIR_SILENT: Duration = Duration::from_secs(1);
/// An heir that has not confirmed for this long is probably on the other side of a partition.
const HEIR_DOUBTED: Duration = Duration::from_millis(500);
/// How long a silent heir is excluded in favour of more reliable nodes. The time doubles whenever it was an heir and never confirmed.
const HEIR_PAUSE: Duration = Duration::from_secs(5);
/// The maximum number of doublings of that time, which gives about 10 minutes.
const MAX_FAILURES: u32 = 7;
/// The minimum interval between scans of a full roster for nodes that are gone.
const SCAN_EVERY: Duration = Duration::from_millis(100);
/// For this long after the queue is reordered, watermarks may still refer to the old order.
const WATERMARK_DELAY: Duration = Duration::from_millis(500);
/// How often the heirs are ranked again, unless one is gone.
const RERANK_EVERY: Duration = Duration::from_secs(1);

/// The nodes of a station, without this one.
#[derive(Debug, Default)]
pub struct Roster {
    peers: BTreeMap<NodeId, Peer>,
    heirs: Vec<NodeId>,
    ordered_at: Option<Instant>,
    /// The address of the last node that was refused for lack of room, and when.
    refused: Option<(IpAddr, Instant)>,
    /// Watermarks that arrive from this time on refer to the queue's current order.
    watermarks_from: Instant,
    /// A watermark has moved since the leader's last heartbeat.
    has_unconfirmed_watermark: bool,
    /// When the first other node was heard.
    first_heard_at: Option<Instant>,
}

/// The outcome of a hello.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Heard {
    /// The node was already known.
    Again,
    /// The node has been added to the roster.
    New,
    /// The roster has no room for the node.
    Full,
}

impl Roster {
    /// Handles a node's hello.
    pub fn handle_hello(&mut self, hello: &Hello, from: SocketAddr, now: Instant) -> Heard {
        let accepts_watermarks = now >= self.watermarks_from;
        let Some((peer, new)) = self.peer(hello.node, from, now) else {
            return Heard::Full;
        };
        if peer.name != hello.name {
            peer.name.clone_from(&hello.name);
        }
        peer.readiness = hello.standing;
        let held_to = hello.held_to.filter(|_| accepts_watermarks);
        self.has_unconfirmed_watermark |= std::mem::replace(&mut peer.held_to, held_to) != held_to;
        if new { Heard::New } else { Heard::Again }
    }

    /// Handles a heartbeat, which adds the leader to the roster as a hello would.
    pub fn handle_leader(&mut self, beat: &Heartbeat, from: SocketAddr, now: Instant) {
        self.has_unconfirmed_watermark = false;
        let accepts_watermarks = now >= self.watermarks_from;
        if let Some((peer, _)) = self.peer(beat.term.leader, from, now) {
            if peer.name != beat.name {
                peer.name.clone_from(&beat.name);
            }
            peer.readiness.http_port = beat.succession.http_port;
            peer.held_to = beat.succession.held_to.filter(|_| accepts_watermarks);
        }
    }

    /// Stores a node's watermark for this node's tracks. It is ignored if the node is not known yet, since the node will repeat it.
    pub fn handle_held(&mut self, held: &Held, from: SocketAddr, now: Instant) {
        let peer = self.peers.get_mut(&held.node);
        if let Some(peer) = peer.filter(|peer| peer.addr == from && now >= self.watermarks_from) {
            let before = peer.own_held_to.replace((held.to, now));
            self.has_unconfirmed_watermark |= before.is_none_or(|(to, _)| to != held.to);
        }
    }

    /// Whether a watermark has moved since the leader's last heartbeat. It may then refer to a queue of which this node has not heard.
    pub fn has_unconfirmed_watermark(&self) -> bool {
        self.has_unconfirmed_watermark
    }

    /// Discards all watermarks, because the queue has been reordered. Returns the time from which new ones are accepted.
    pub fn forget_watermarks(&mut self, now: Instant) -> Instant {
        for peer in self.peers.values_mut() {
            peer.held_to = None;
            peer.own_held_to = None;
        }
        self.watermarks_from = now + WATERMARK_DELAY;
        self.watermarks_from
    }

    /// Whether some nodes may not yet have sent watermarks for the queue's current order.
    pub fn is_learning(&self, now: Instant) -> bool {
        now < self.watermarks_from + WATERMARK_DELAY
    }

    /// Marks a leader as silent, so that it is not an heir until it is heard again. It is not gone yet: its songs may still arrive.
    pub fn fall_silent(&mut self, leader: u32) {
        for (id, peer) in &mut self.peers {
            if id.short() == leader {
                peer.fell_silent = true;
            }
        }
    }

    /// Records that a node has said goodbye, and so will not take over.
    pub fn handle_goodbye(&mut self, node: NodeId) {
        if let Some(peer) = self.peers.get_mut(&node) {
            peer.readiness.standby = false;
        }
    }

    /// Resets the heirs for a new term, so that the new leader ranks them at once.
    pub fn begin_term(&mut self) {
        self.ordered_at = None;
        for (id, peer) in &mut self.peers {
            peer.heir_since = None;
            peer.no_heir_until = None;
            peer.proven = self.heirs.contains(id);
        }
        self.heirs.clear();
    }

    /// Discards all reports. A node calls this when it begins to lead, since reports from its earlier terms are stale.
    pub fn forget_reports(&mut self) {
        for peer in self.peers.values_mut() {
            peer.report = None;
        }
    }

    /// Stores a node's volume and health. A node that is not yet known at this address will report them again.
    pub fn handle_loudness(&mut self, loudness: &Loudness, from: SocketAddr) {
        let peer = self.peers.get_mut(&loudness.node);
        if let Some(peer) = peer.filter(|peer| peer.addr == from) {
            peer.volume = Some(loudness.volume);
            peer.speaker = loudness.speaker;
            peer.suffers = loudness.suffers;
        }
    }

    /// Handles an heir's confirmation. Returns false if the node is unknown, since only nodes that have sent a hello can be heirs. With a
    /// quorum any confirmation may be decisive, so `strangers` then admits nodes whose hello was lost.
    pub fn handle_confirm(
        &mut self,
        confirm: &Confirm,
        from: SocketAddr,
        strangers: bool,
        now: Instant,
    ) -> bool {
        if !strangers && !self.peers.contains_key(&confirm.node) {
            return false;
        }
        let Some((peer, _)) = self.peer(confirm.node, from, now) else {
            return false;
        };
        peer.readiness = confirm.standing;
        peer.proven = true;
        peer.failures = 0;
        let newer = peer
            .confirmed
            .is_none_or(|known| (known.term, known.number) <= (confirm.term, confirm.number));
        if newer {
            peer.confirmed = Some(Confirmation {
                term: confirm.term,
                number: confirm.number,
                plan: confirm.plan,
                at: now,
                accepts: confirm.accepts.is_some(),
            });
        }
        true
    }

    /// Stores a node's receiver report. Returns false if the node is unknown, or if its hello came from another address.
    pub fn handle_report(
        &mut self,
        node: NodeId,
        report: Report,
        from: SocketAddr,
        now: Instant,
    ) -> bool {
        let known = self.peers.get(&node).is_some_and(|peer| peer.addr == from);
        if known && let Some((peer, _)) = self.peer(node, from, now) {
            peer.report = Some((report, now));
        }
        known
    }

    fn peer(&mut self, id: NodeId, addr: SocketAddr, now: Instant) -> Option<(&mut Peer, bool)> {
        let new = !self.peers.contains_key(&id);
        if new && !self.has_room(addr, now) {
            return None;
        }
        let timeout = self.hello_every() * MISSED_HELLOS;
        self.first_heard_at.get_or_insert(now);
        let peer = self.peers.entry(id).or_insert_with(|| Peer {
            addr,
            name: String::new(),
            readiness: TakeoverReadiness::default(),
            report: None,
            volume: None,
            speaker: None,
            suffers: false,
            held_to: None,
            own_held_to: None,
            heard_at: now,
            confirmed: None,
            known_since: now,
            heir_since: None,
            no_heir_until: None,
            fell_silent: false,
            proven: false,
            failures: 0,
            timeout,
        });
        peer.addr = addr;
        peer.heard_at = now;
        peer.fell_silent = false;
        peer.timeout = timeout;
        Some((peer, new))
    }

    /// Whether the roster has room for a new node at `addr`. If it is full, nodes that are gone are evicted first.
    fn has_room(&mut self, addr: SocketAddr, now: Instant) -> bool {
        let ip = addr.ip();
        let is_full = self.peers.len() >= MAX_NODES;
        // Limit the scans, so that a flood does not cause one for every packet.
        let was_just_refused = self
            .refused
            .is_some_and(|(refused, at)| (is_full || refused == ip) && now.since(at) < SCAN_EVERY);
        if was_just_refused {
            return false;
        }
        let has_room = |peers: &BTreeMap<NodeId, Peer>| {
            let same_address = peers.values().filter(|peer| peer.addr.ip() == ip);
            peers.len() < MAX_NODES && same_address.count() < MAX_NODES_PER_ADDRESS
        };
        if !has_room(&self.peers) {
            self.forget(now);
        }
        let has_room = has_room(&self.peers);
        self.refused = (!has_room).then_some((ip, now));
        has_room
    }

    /// The other nodes, ordered by id.
    pub fn peers(&self) -> impl Iterator<Item = (NodeId, &Peer)> {
        self.peers.iter().map(|(id, peer)| (*id, peer))
    }

    /// The node with this id.
    pub fn get(&self, id: NodeId) -> Option<&Peer> {
        self.peers.get(&id)
    }

    /// The number of other nodes.
    pub fn len(&self) -> usize {
        self.peers.len()
    }

    /// Whether no other node is known.
    pub fn is_empty(&self) -> bool {
        self.peers.is_empty()
    }

    /// The hello interval, which keeps all nodes together to at most 20 hellos a second.
    pub fn hello_every(&self) -> Duration {
        self.turn(HELLO_EVERY)
    }

    /// The interval for a message that every node sends: `least`, or longer if all nodes together would otherwise exceed 20 a second.
    pub fn turn(&self, least: Duration) -> Duration {
        let nodes = u32::try_from(self.peers.len() + 1).unwrap_or(u32::MAX);
        least.max(Duration::from_secs(1) * nodes / TURNS_PER_SECOND)
    }

    /// Whether a node has been heard recently enough to count as alive.
    pub fn is_alive(&self, id: NodeId, now: Instant) -> bool {
        let timeout = self.hello_every() * MISSED_HELLOS;
        self.peers
            .get(&id)
            .is_some_and(|peer| now.since(peer.heard_at) <= timeout.max(peer.timeout))
    }

    /// Whether this node has joined so recently that a node which it has not heard may still be there.
    pub fn is_incomplete(&self, now: Instant) -> bool {
        self.first_heard_at
            .is_some_and(|at| now.since(at) <= self.hello_every() * MISSED_HELLOS)
    }

    /// Forgets nodes that are gone.
    pub fn forget(&mut self, now: Instant) {
        let timeout = self.hello_every() * MISSED_HELLOS;
        self.peers
            .retain(|_, peer| now.since(peer.heard_at) <= timeout.max(peer.timeout));
    }

    /// The heirs, best first, as last ranked.
    pub fn heirs(&self) -> &[NodeId] {
        &self.heirs
    }

    /// Adopts the heirs that another leader has named.
    pub fn set_heirs(&mut self, heirs: &[NodeId]) {
        self.heirs.clear();
        self.heirs.extend_from_slice(heirs);
    }

    /// Ranks the heirs for the leader of `term`. Lost heirs are dropped at once. The rest are ranked once a second, or at once if few
    /// remain.
    pub fn order_heirs(&mut self, term: Term, now: Instant) {
        let silent = |peer: &Peer| {
            let confirmed = peer.confirmed.filter(|confirmed| confirmed.term == term);
            // A newly named heir has not confirmed yet, so its timeout starts when it was named.
            let since = confirmed.map(|confirmed| confirmed.at).max(peer.heir_since);
            since.is_some_and(|since| now.since(since) > HEIR_SILENT)
        };
        for heir in std::mem::take(&mut self.heirs) {
            let alive = self.is_alive(heir, now);
            match self.peers.get_mut(&heir) {
                Some(peer) if silent(peer) => {
                    let pause = HEIR_PAUSE * (1 << peer.failures);
                    peer.heir_since = None;
                    peer.no_heir_until = Some(now + pause);
                    if !std::mem::take(&mut peer.proven) {
                        peer.failures = (peer.failures + 1).min(MAX_FAILURES);
                    }
                }
                Some(_) if alive => self.heirs.push(heir),
                _ => {}
            }
        }
        let is_time = self
            .ordered_at
            .is_none_or(|at| now.since(at) >= RERANK_EVERY);
        if !is_time && self.heirs.len() > 1 {
            return;
        }
        let heirs = self.choose_heirs(now);
        if is_time || heirs.len() != self.heirs.len() {
            for (id, peer) in &mut self.peers {
                let is_heir = heirs.contains(id);
                peer.heir_since = is_heir.then(|| peer.heir_since.unwrap_or(now));
            }
            self.heirs = heirs;
            self.ordered_at = Some(now);
        }
    }

    /// The nodes that are best able to take over, best first.
    fn choose_heirs(&self, now: Instant) -> Vec<NodeId> {
        let is_candidate = |(id, peer): &(&NodeId, &Peer)| {
            let is_excluded = peer.no_heir_until.is_some_and(|until| now < until);
            peer.readiness.standby && !is_excluded && !peer.fell_silent && self.is_alive(**id, now)
        };
        let mut candidates: Vec<(NodeId, bool, TakeoverReadiness)> = self
            .peers
            .iter()
            .filter(is_candidate)
            .map(|(id, peer)| (*id, peer.proven, peer.readiness))
            .collect();
        // A node whose multicast fails could serve the others only by unicast.
        let rank = |readiness: &TakeoverReadiness| {
            let has_multicast = !readiness.by_unicast;
            (
                readiness.complete,
                readiness.priority,
                has_multicast,
                readiness.age_s,
            )
        };
        candidates.sort_unstable_by_key(|(id, _, readiness)| {
            (Reverse((readiness.eligible, rank(readiness))), *id)
        });
        candidates.truncate(MAX_HEIRS);
        candidates.sort_by_key(|(id, proven, readiness)| {
            (Reverse((readiness.eligible, *proven, rank(readiness))), *id)
        });
        candidates.into_iter().map(|(id, ..)| id).collect()
    }

    /// The number of live nodes that play sound and have been known for `known_for`. `led` is the term that this node leads, if any.
    pub fn rooms(&self, led: Option<Term>, known_for: Duration, now: Instant) -> usize {
        // A leader notices a lost heir by its missing confirmations, long before its hellos are overdue.
        let is_missed = |peer: &Peer| {
            let confirmed = peer
                .confirmed
                .filter(|confirmed| Some(confirmed.term) == led);
            let since = confirmed.map(|confirmed| confirmed.at).max(peer.heir_since);
            peer.heir_since.is_some() && since.is_some_and(|since| now.since(since) > HEIR_DOUBTED)
                || peer.no_heir_until.is_some() && now.since(peer.heard_at) > HEIR_SILENT
        };
        let rooms = self.peers().filter(|(id, peer)| {
            peer.volume.is_some()
                && now.since(peer.known_since) >= known_for
                && self.is_alive(*id, now)
                && !(peer.fell_silent || led.is_some() && is_missed(peer))
        });
        rooms.count()
    }

    /// How many nodes have confirmed `term` since `since`.
    pub fn supporters(&self, term: Term, since: Instant) -> usize {
        let confirmed = |peer: &&Peer| {
            peer.confirmed
                .is_some_and(|confirmed| confirmed.term == term && confirmed.at >= since)
        };
        self.peers.values().filter(confirmed).count()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use lanradio_wire::PlanDigest;

    const TERM: Term = Term {
        counter: 3,
        leader: NodeId(1),
    };

    fn at_ms(ms: u64) -> Instant {
        Instant::from_micros(1_000_000 + ms * 1_000)
    }

    fn addr() -> SocketAddr {
        SocketAddr::from(([10, 0, 0, 1], 5))
    }

    fn hello(node: u64, readiness: TakeoverReadiness) -> Hello {
        Hello {
            node: NodeId(node),
            name: node.to_string(),
            founding: false,
            station: None,
            standing: readiness,
            held_to: None,
        }
    }

    fn readiness(eligible: bool, complete: bool, priority: i16, age_s: u32) -> TakeoverReadiness {
        TakeoverReadiness {
            standby: true,
            eligible,
            complete,
            priority,
            age_s,
            http_port: 0,
            by_unicast: false,
            notice_frames: None,
        }
    }

    #[test]
    fn heirs_are_standbys_ordered_best_first() {
        let mut roster = Roster::default();
        for (node, readiness) in [
            (10, readiness(false, true, 9, 9)),
            (11, readiness(true, false, 0, 5)),
            (12, readiness(true, true, 0, 5)),
            (13, readiness(true, true, 1, 1)),
            (14, readiness(true, true, 0, 6)),
            (
                15,
                TakeoverReadiness {
                    standby: false,
                    ..readiness(true, true, 9, 9)
                },
            ),
        ] {
            let heard = roster.handle_hello(&hello(node, readiness), addr(), at_ms(0));
            assert_eq!(heard, Heard::New);
        }
        roster.order_heirs(TERM, at_ms(0));
        assert_eq!(roster.heirs(), [13, 14, 12, 11, 10].map(NodeId));
        for node in 100..120 {
            roster.handle_hello(&hello(node, readiness(true, true, 0, 0)), addr(), at_ms(1));
        }
        roster.order_heirs(TERM, at_ms(999));
        assert_eq!(roster.heirs().len(), 5, "once a second is enough");
        roster.order_heirs(TERM, at_ms(1_000));
        assert_eq!(roster.heirs().len(), MAX_HEIRS);
    }

    #[test]
    fn an_heir_that_does_not_confirm_is_removed() {
        let mut roster = Roster::default();
        let confirm = |node, number| Confirm {
            station: lanradio_wire::StationId(1),
            node: NodeId(node),
            term: TERM,
            number,
            plan: PlanDigest(1),
            standing: readiness(true, true, 0, 0),
            accepts: None,
        };
        for node in [10, 11] {
            roster.handle_hello(&hello(node, readiness(true, true, 0, 0)), addr(), at_ms(0));
        }
        roster.order_heirs(TERM, at_ms(0));
        for ms in (0..=1_400).step_by(100) {
            roster.handle_confirm(&confirm(10, ms), addr(), false, at_ms(ms));
            roster.handle_hello(&hello(11, readiness(true, true, 0, 0)), addr(), at_ms(ms));
            roster.order_heirs(TERM, at_ms(ms));
            assert_eq!(
                roster.heirs().len(),
                if ms <= 1_000 { 2 } else { 1 },
                "{ms}"
            );
        }
        roster.handle_confirm(&confirm(10, 2_001), addr(), false, at_ms(2_001));
        roster.order_heirs(TERM, at_ms(2_001));
        assert_eq!(roster.heirs(), [NodeId(10)], "it stays out for a while");
        assert_eq!(roster.supporters(TERM, at_ms(2_001)), 1);
    }

    #[test]
    fn full_roster_rejects_new_nodes_until_old_ones_expire() {
        let mut roster = Roster::default();
        let at = |node: u64| SocketAddr::from(([192, 0, (node / 50) as u8, 1], 40_000));
        for node in 0..2_000 {
            let heard = roster.handle_hello(
                &hello(node, TakeoverReadiness::default()),
                at(node),
                at_ms(0),
            );
            assert_eq!(heard == Heard::New, node < MAX_NODES as u64, "{node}");
        }
        assert_eq!(roster.len(), MAX_NODES);
        assert_eq!(roster.hello_every(), Duration::from_millis(51_250));
        let later = at_ms(200_000);
        let heard = roster.handle_hello(&hello(9_999, TakeoverReadiness::default()), addr(), later);
        assert_eq!(heard, Heard::New);
        assert_eq!(roster.len(), 1, "those that are gone make room");
    }

    #[test]
    fn nodes_per_address_are_limited_and_so_is_their_effect_on_the_hello_interval() {
        let mut roster = Roster::default();
        for node in 0..1_024 {
            roster.handle_hello(&hello(node, TakeoverReadiness::default()), addr(), at_ms(0));
        }
        assert_eq!(roster.len(), MAX_NODES_PER_ADDRESS);
        assert_eq!(roster.hello_every(), Duration::from_millis(3_250));
        let other = SocketAddr::from(([192, 0, 2, 99], 40_000));
        let heard =
            roster.handle_hello(&hello(5_000, TakeoverReadiness::default()), other, at_ms(0));
        assert_eq!(heard, Heard::New);
    }

    #[test]
    fn node_keeps_its_long_timeout_when_the_crowd_expires() {
        let mut roster = Roster::default();
        let at = |node: u64| SocketAddr::from(([192, 0, (node / 50) as u8, 1], 40_000));
        for node in 1..1_000 {
            roster.handle_hello(
                &hello(node, TakeoverReadiness::default()),
                at(node),
                at_ms(0),
            );
        }
        // The crowd is fake. Node 1000 is real, and sends a hello only every 50 s while the crowd is counted.
        roster.handle_hello(
            &hello(1_000, TakeoverReadiness::default()),
            at(1_000),
            at_ms(100_000),
        );
        roster.forget(at_ms(150_300));
        assert_eq!(
            roster.len(),
            1,
            "the crowd is gone, before 1000 is heard again"
        );
        assert_eq!(roster.hello_every(), Duration::from_secs(1));
        assert!(roster.is_alive(NodeId(1_000), at_ms(249_000)));
        assert!(!roster.is_alive(NodeId(1_000), at_ms(250_200)));
    }

    #[test]
    fn newcomer_is_tried_as_heir_despite_a_crowd_of_better_claims() {
        let mut roster = Roster::default();
        let best = readiness(true, true, i16::MAX, u32::MAX);
        for node in 1_000..2_000 {
            roster.handle_hello(&hello(node, best), addr(), at_ms(0));
        }
        let other = SocketAddr::from(([192, 0, 2, 99], 40_000));
        let named = (0..60_000).step_by(100).find(|ms| {
            roster.handle_hello(&hello(7, readiness(true, true, 0, 0)), other, at_ms(*ms));
            for node in 1_000..1_064 {
                roster.handle_hello(&hello(node, best), addr(), at_ms(*ms));
            }
            roster.order_heirs(TERM, at_ms(*ms));
            roster.heirs().contains(&NodeId(7))
        });
        assert!(named.is_some_and(|ms| ms < 30_000), "{named:?}");
    }
}
