//! A [`Site`]'s handling of incoming datagrams, and the sending of its beacons.

use std::net::SocketAddr;
use std::time::Duration;

use super::{Destination, Document, Output, Replacement, Site};
use lanradio_wire::NodeId;
use lanradio_wire::site::{Beacon, Body, Field, Identity, Key, Route, SpeakerId};
use lanradio_wire::time::Instant;

/// All nodes hear a group beacon at once, so each waits a random time before it compares documents with the sender. The longest wait is
/// this much for each other node.
const SPREAD_PER_NODE_MS: u64 = 20;
/// Of two speakers with one id, the younger takes a new one. Ages this close are a tie, which the process ids decide. The two margins
/// differ, so that a beacon's travel time can make both yield, but never neither.
const TIE_MS: (u64, u64) = (400, 600);
/// A query with another passphrase prompts a beacon only this long after the last one. A command must keep asking for longer, or it may
/// never hear of the node.
pub const STRANGERS_EVERY: Duration = Duration::from_millis(200);

impl Site {
    /// Handles a message of the process at `from`. The error is the reason for rejecting it.
    ///
    /// # Errors
    /// If the message exceeds a limit.
    pub fn handle_message(
        &mut self,
        from: SocketAddr,
        process: NodeId,
        body: Body,
        now: Instant,
    ) -> Result<(), &'static str> {
        self.now = self.now.max(now);
        match body {
            _ if process == self.process => {}
            Body::Query => self.answer(from, true),
            Body::Beacon(beacon) => self.handle_beacon(from, process, &beacon),
            Body::Goodbye => {
                self.neighbours.remove(process, self.now);
                self.revision += 1;
            }
            Body::Summary { .. } if self.is_foreign(process) => {}
            Body::Summary { sums, wants_reply } => {
                let site = self.id();
                let response = self.exchange.handle_summary(
                    from,
                    &sums,
                    wants_reply,
                    (&self.document, site),
                    &mut self.random,
                    self.now,
                );
                let response = response.ok_or("site_flood")?.into_iter();
                self.outputs
                    .extend(response.map(|body| Output::ToNode(from, body)));
            }
            Body::Fields { fields, site } => self.handle_fields(from, process, &fields, site),
            Body::Resume(_) | Body::Clip(_) | Body::Time(_) => {}
        }
        Ok(())
    }

    /// Starts with the site of another node of this process.
    pub fn inherit(&mut self, document: &Document, identity: Option<Identity>) {
        self.presence.identity = identity;
        self.merge(document.fields());
    }

    /// Handles a query from a command with another passphrase, or with none. A beacon to the group lets it detect the mismatch.
    pub fn handle_stranger(&mut self, now: Instant) {
        if now.since(self.beacons.sent_at()) >= STRANGERS_EVERY {
            self.beacons.handle_news();
        }
    }

    /// Handles the node's exit: starts any pending write, and sends a goodbye.
    pub fn handle_exit(&mut self, now: Instant) {
        self.now = self.now.max(now);
        if self.record_at.take().is_some() {
            self.record();
        }
        self.store();
        self.send(Destination::All, Body::Goodbye);
    }

    /// The instant from which this node's beacons count its age.
    pub fn started(&self) -> Instant {
        self.started
    }

    /// Sends the beacons and summaries that are due.
    pub(super) fn gossip(&mut self) {
        self.revision += u64::from(self.neighbours.expire(self.now));
        if let Some(due) = self.beacons.poll(self.neighbours.interval(), self.now) {
            let body = Body::Beacon(self.beacon(Route::Group, due.wants_reply));
            let searches = due.searches;
            self.outputs.push_back(Output::ToGroup { body, searches });
            self.send_direct_beacons();
        }
        let others = self.neighbours.of_site(self.presence.identity);
        for addr in self.pending.poll_asks(others, self.now) {
            let beacon = self.beacon(Route::Direct, true);
            self.send(Destination::Node(addr), Body::Beacon(beacon));
        }
        if let Some((addr, summary)) = self.exchange.poll_summary(&self.document, self.now) {
            self.send(Destination::Node(addr), summary);
        }
    }

    fn handle_beacon(&mut self, from: SocketAddr, process: NodeId, beacon: &Beacon) {
        let is_same = self
            .neighbours
            .get(process)
            .is_some_and(|known| known.presence == beacon.presence && known.addr == from);
        let Some(heard) = self
            .neighbours
            .handle_beacon(process, from, beacon, self.now)
        else {
            return;
        };
        self.revision += u64::from(!is_same);
        self.separate_ids(process, beacon);
        let is_to_group = beacon.route == Route::Group;
        if beacon.wants_reply || heard.wants_direct || heard.is_new && is_to_group {
            self.answer(from, false);
        }
        // A newcomer starts the comparison itself, with one of those that answer.
        let is_newcomer = is_to_group && beacon.wants_reply;
        if beacon.digest == self.document.digest() {
            self.exchange.cancel(from);
            self.neighbours.handle_agreement(process);
            self.conflicts.handle_agreement(process, self.now);
        } else if !is_newcomer && !self.is_foreign(process) {
            let others = if is_to_group {
                self.neighbours.iter().count() as u64 - 1
            } else {
                0
            };
            let wait = self.random.wait_ms(0..=SPREAD_PER_NODE_MS * others);
            self.exchange.plan(from, beacon.digest, self.now + wait);
        }
    }

    fn handle_fields(
        &mut self,
        from: SocketAddr,
        process: NodeId,
        fields: &[(Key, Field)],
        site: Option<u64>,
    ) {
        // The sender's beacon may have arrived just before its fields, and may change this node's site.
        self.review_identity();
        // A sender without an id has no stored site, and may belong to any.
        if site.is_some() && site != self.id() {
            return;
        }
        let sender = self.neighbours.get(process);
        // A beacon that overtakes an edit opens a round too. That is no merge, because its sender knew all of this node's fields.
        let knew_all =
            sender.is_some_and(|sender| sender.agreed_digest == Some(self.document.digest()));
        if self.exchange.is_in_round(from, self.now) {
            let is_settled = self.is_settled(self.now);
            let interval = self.neighbours.interval();
            for (key, field) in fields {
                let known = self.document.field(key);
                // Fields that a new node receives for the first time replace nothing, so they are not reported.
                let replacement =
                    Replacement::of(key, known, field).filter(|_| is_settled || known.is_some());
                // A sender that knew all fields may still pass on the edit of a node that did not.
                if let Some(old) = known.filter(|_| replacement.is_some()) {
                    self.conflicts
                        .handle_replaced(key, [old, field], process, interval, self.now);
                }
                let merged = replacement.filter(|_| !knew_all);
                self.outputs.extend(merged.map(Output::Replaced));
            }
        }
        if self.merge(fields.iter().map(|(key, field)| (key, field))) {
            self.pass_on(from, process);
        }
    }

    fn is_foreign(&self, process: NodeId) -> bool {
        let node = self.neighbours.get(process);
        node.is_some_and(|node| !node.is_of_site(self.presence.identity))
    }

    /// Takes another id if a speaker with a better claim has this one, as with two identical commands on one computer, or a cloned card.
    fn separate_ids(&mut self, process: NodeId, beacon: &Beacon) {
        let Some((own, other)) = self.presence.speaker.zip(beacon.presence.speaker) else {
            return;
        };
        let yields = if own.is_id_doubtful != other.is_id_doubtful {
            own.is_id_doubtful
        } else if process < self.process {
            beacon.age_ms.saturating_add(TIE_MS.1) > self.age_ms()
        } else {
            beacon.age_ms > self.age_ms() + TIE_MS.0
        };
        if own.id == other.id && yields {
            let id = SpeakerId(self.random.bits());
            self.set_speaker_id(id);
        }
    }

    /// Propagates new fields from `from`. Nodes that the sender cannot reach learn of them from this node's digest.
    fn pass_on(&mut self, from: SocketAddr, process: NodeId) {
        let is_in_round = self.exchange.is_in_round(from, self.now);
        // A round is limited in size, so the partner may have more fields.
        if let Some(partner) = self.neighbours.get(process).filter(|_| is_in_round) {
            self.exchange.plan(from, partner.digest, self.now);
        }
        let has_direct = self
            .neighbours
            .direct(self.now)
            .any(|(addr, _)| addr != from);
        if is_in_round || has_direct {
            self.beacons.handle_news();
        }
    }

    fn answer(&mut self, to: SocketAddr, is_query: bool) {
        if !self.answers.spend(self.now) {
            return self.beacons.handle_news();
        }
        let mut beacon = self.beacon(Route::Direct, false);
        if is_query {
            beacon.presence.rooms_digest = self.settled_rooms_digest();
            beacon.presence.active_stations = self.active_stations();
            beacon.presence.neighbours = self.settled_neighbours();
        }
        self.send(Destination::Node(to), Body::Beacon(beacon));
    }

    fn send_direct_beacons(&mut self) {
        for (addr, route) in self.neighbours.direct(self.now).collect::<Vec<_>>() {
            let beacon = self.beacon(route, false);
            self.send(Destination::Node(addr), Body::Beacon(beacon));
        }
    }

    fn beacon(&self, route: Route, wants_reply: bool) -> Beacon {
        Beacon {
            route,
            wants_reply,
            interval_s: u16::try_from(self.neighbours.interval().as_millis().div_ceil(1_000))
                .unwrap_or(u16::MAX),
            age_ms: self.age_ms(),
            digest: self.document.digest(),
            storage: self.storage(),
            presence: self.presence.clone(),
        }
    }

    fn age_ms(&self) -> u64 {
        self.now.since(self.started).as_millis() as u64
    }
}
