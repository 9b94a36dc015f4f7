//! The engine's side of `station::delivery`: it routes the messages of subscriptions, and copies what the node sends to the group.

use std::collections::BTreeSet;
use std::net::SocketAddr;

use super::{Datagram, Engine, EngineOutput};
use crate::station::delivery::{
    Copies, Delivery, Forwarder, Outcome, Polling, Subscribers, Subscriptions, UnicastOnly,
    bundles, is_forwarded,
};
use crate::station::multicast_health::{self, HealthEvent};
use crate::station::node::{self, NodeOutput};
use lanradio_wire::control::Message;
use lanradio_wire::frames::Replica;
use lanradio_wire::media::MediaPacket;
use lanradio_wire::repair::{Nack, Repair};
use lanradio_wire::subscription::{Cookie, Forwarded, Status, Subscribe, Subscription};
use lanradio_wire::time::Instant;
use lanradio_wire::{Channel, NodeId, StationId};

/// The state of unicast delivery, in both directions.
#[derive(Debug)]
pub(super) struct Unicast {
    subscriptions: Subscriptions,
    subscribers: Subscribers,
    forwarder: Forwarder,
    copies: Copies,
    polling: Polling,
    only: UnicastOnly,
    /// The last station in which some node got its sound by unicast.
    used_in: Option<StationId>,
    /// The leader that the subscribers have been referred to.
    referred_to: Option<(NodeId, SocketAddr)>,
    /// The last leader's address, for the goodbye of a node that has left its station.
    last_leader: Option<SocketAddr>,
    /// The leader's refusal has been reported.
    is_refused: bool,
}

impl Unicast {
    pub(super) fn new(secret: u64) -> Unicast {
        Unicast {
            subscriptions: Subscriptions::new(!secret),
            subscribers: Subscribers::new(secret),
            forwarder: Forwarder::default(),
            copies: Copies::default(),
            polling: Polling::default(),
            only: UnicastOnly::default(),
            used_in: None,
            referred_to: None,
            last_leader: None,
            is_refused: false,
        }
    }

    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        let requests = self.subscriptions.poll_timeout();
        requests
            .into_iter()
            .chain(self.polling.poll_timeout())
            .min()
    }

    /// When the next batch is due to be forwarded. This deadline does not justify a wake-up of its own.
    pub(super) fn forwards_at(&self) -> Option<Instant> {
        self.forwarder.due_at()
    }

    /// Whether this packet has already arrived on the other path, multicast or unicast.
    pub(super) fn is_second_copy(&self, packet: &MediaPacket<'_>, channel: Channel) -> bool {
        !self.subscriptions.is_empty() && self.copies.is_second(packet, channel)
    }

    pub(super) fn handle_first_copy(&mut self, packet: &MediaPacket<'_>, channel: Channel) {
        if !self.subscriptions.is_empty() {
            self.copies.insert(packet, channel);
        }
    }
}

impl Engine {
    /// This node puts no media on multicast, and neither do its successors in a station that it leads.
    pub fn set_unicast_only(&mut self) {
        self.unicast.only.force();
    }

    /// Sets whether the stations that this node founds put no media on multicast, whoever leads them later.
    pub fn set_unicast_default(&mut self, is_on: bool) {
        self.unicast.only.set_default(is_on, self.now);
    }

    /// Whether this node keeps media off multicast, by its own setting or the station's.
    pub fn is_unicast_only(&self) -> bool {
        self.unicast.only.is_forced() || self.is_station_unicast_only()
    }

    /// Whether this node's station keeps media off multicast, whoever leads it.
    pub fn is_station_unicast_only(&self) -> bool {
        self.unicast.only.holds_in(self.node.config().station)
    }

    /// Whether some node of this station has had its sound by unicast. The parts of such a station may not find each other on the group.
    pub fn uses_unicast(&self) -> bool {
        self.unicast.used_in == Some(self.node.config().station)
    }

    /// The number of nodes that this one serves by unicast.
    pub fn subscriber_count(&self) -> usize {
        self.unicast.subscribers.addrs().len()
    }

    /// Whether the leader cannot serve this node: it is a bridge, or it is full.
    pub fn must_poll(&self) -> bool {
        self.node
            .leader()
            .is_some_and(|leader| !self.can_serve(leader))
    }

    /// Reports that the node at `leader` leads `station`, or is a candidate to found it. This node subscribes if it needs to hear it.
    pub fn handle_contact(&mut self, leader: SocketAddr, station: StationId, now: Instant) {
        self.now = self.now.max(now);
        self.node.handle_contact(station);
        if self.node.needs_to_hear(leader, station) {
            self.unicast
                .subscriptions
                .handle_contact(leader, station, self.now);
        }
    }

    /// Queues an output of the node, and the unicast copies of what is meant for the group.
    pub(super) fn send(&mut self, output: NodeOutput) {
        match output {
            NodeOutput::Event(node::Event::OnAir { station, .. }) => {
                self.unicast.only.handle_founded(station, self.now);
            }
            NodeOutput::Event(node::Event::UnicastOnly) => self.leave_multicast(),
            _ => {}
        }
        let (copies, is_media) = match &output {
            NodeOutput::Media(frame) if self.subscriber_count() > 0 => {
                let message = Message::Frame(Repair {
                    packet: frame.to_bytes(),
                });
                (
                    Some((self.unicast.subscribers.addrs().collect(), message)),
                    true,
                )
            }
            NodeOutput::Media(_)
            | NodeOutput::Rtcp(_)
            | NodeOutput::Control {
                to: None,
                message: Message::Repair(_),
            } => (None, true),
            NodeOutput::Control { to: None, message } => {
                let to = self.audience(message);
                ((!to.is_empty()).then(|| (to, message.clone())), false)
            }
            _ => (None, false),
        };
        if !is_media || !self.is_unicast_only() {
            self.outputs.push_back(EngineOutput::Node(output));
        }
        self.outputs
            .extend(copies.map(|(to, message)| EngineOutput::Unicast { to, message }));
    }

    /// Subscribes, polls and forwards as needed.
    pub(super) fn tick_unicast(&mut self) {
        let station = self.node.config().station;
        let needs_unicast = self.multicast.has_outage() || self.is_station_unicast_only();
        let delivery = if needs_unicast {
            Delivery::Unicast
        } else {
            Delivery::Multicast
        };
        self.node.set_delivery(delivery);
        let mut wanted = Vec::new();
        if delivery == Delivery::Unicast {
            self.unicast.used_in = Some(station);
        }
        if (delivery == Delivery::Unicast || self.multicast.wants_unicast())
            && !self.node.is_behind_bridge()
        {
            let nodes = self.node.leader().into_iter().chain(self.node.successors());
            wanted.extend(nodes.map(|(_, addr)| addr));
        }
        let subscriptions = &mut self.unicast.subscriptions;
        for (to, request) in subscriptions.handle_timeout((station, &wanted), self.now) {
            self.send_to(to, Message::Subscribe(request));
        }
        self.tick_polling();
        self.unicast.subscribers.handle_timeout(self.now);
        self.refer_subscribers();
        self.forward();
    }

    pub(super) fn hear_subscribe(&mut self, from: SocketAddr, request: &Subscribe) {
        if request.station != self.node.config().station || self.node.followed_term().is_none() {
            return;
        }
        let outcome = self
            .unicast
            .subscribers
            .handle_request(from, request, self.now);
        let asker = (from, request.nonce);
        match outcome {
            Outcome::Challenged => self.answer(asker, Status::Challenge),
            Outcome::Started | Outcome::Renewed => self.answer(
                asker,
                Status::Active {
                    leader: self.node.leader(),
                },
            ),
            Outcome::Full => {
                self.node.count_rejected("subscribers_full");
                self.answer(asker, Status::Full);
            }
            Outcome::Dropped => self.node.count_rejected("answer_flood"),
            Outcome::Cancelled => {}
        }
        if outcome == Outcome::Started {
            for bundle in bundles(self.node.welcome_subscriber()) {
                self.send_to(from, bundle);
            }
        }
    }

    pub(super) fn hear_subscription(&mut self, from: SocketAddr, answer: &Subscription) {
        if self.is_leader(from) && answer.is_unicast_only {
            self.unicast.only.handle_announced(answer.station);
        }
        if !self
            .unicast
            .subscriptions
            .handle_answer(from, answer, self.now)
        {
            return;
        }
        match answer.status {
            Status::Full if self.node.followed_term().is_none() => self.node.poll(from),
            Status::Active {
                leader: Some((leader, addr)),
            } if leader != self.node.config().node => {
                self.handle_contact(on_link_of(from, addr), answer.station, self.now);
            }
            _ => {}
        }
    }

    pub(super) fn hear_frame(
        &mut self,
        datagram: &Datagram<'_>,
        packet: &[u8],
        replica: &mut dyn Replica,
    ) {
        if !self.unicast.subscriptions.contains(datagram.from) {
            return self.refuse("unasked");
        }
        match MediaPacket::parse(packet) {
            Ok(packet) => self.hear_packet(&packet, Channel::Unicast, datagram.arrived, replica),
            Err(error) => self.refuse(error.reason()),
        }
    }

    pub(super) fn hear_forwarded(
        &mut self,
        bundle: &Datagram<'_>,
        forwarded: &Forwarded,
        replica: &mut dyn Replica,
    ) {
        // The senders repeat these messages, so a bundle from a leader that is not yet followed can be dropped.
        if !self.is_leader(bundle.from) {
            return;
        }
        for (from, bytes) in &forwarded.datagrams {
            let datagram = Datagram {
                channel: Channel::Unicast,
                from: on_link_of(bundle.from, *from),
                arrived: bundle.arrived,
                bytes,
            };
            match Message::parse(bytes) {
                Ok(message) if is_forwarded(&message) => {
                    self.hear_message(&datagram, &message, replica)
                }
                Ok(_) => self.refuse("unasked"),
                Err(error) => self.refuse(error.reason()),
            }
        }
    }

    /// Answers a subscriber's request from its own budget. Returns false for any other node.
    pub(super) fn hear_subscriber_nack(&mut self, from: SocketAddr, nack: Nack) -> bool {
        let granted = self
            .unicast
            .subscribers
            .grant_repairs(from, nack.frames().count(), self.now);
        granted
            .map(|granted| self.node.handle_subscriber_nack(from, nack, granted))
            .is_some()
    }

    /// Updates the state of unicast delivery from a message that the node has handled.
    pub(super) fn observe(&mut self, datagram: &Datagram<'_>, message: &Message) {
        let from = datagram.from;
        let station = self.node.config().station;
        let leads = self.node.term().is_some();
        match message {
            // The other leader may not hear the group. A subscription makes this node send it heartbeats, too.
            Message::Heartbeat(beat)
                if leads && beat.station == station && !beat.succession.is_bridged =>
            {
                self.handle_contact(from, station, self.now);
            }
            Message::Hello(hello) if hello.station == Some(station) => {
                if hello.standing.by_unicast {
                    self.unicast.used_in = Some(station);
                }
                let must_subscribe = leads && self.is_unicast_only();
                if must_subscribe && !self.unicast.subscribers.contains(from) {
                    // A node that joins during a pause has no other way to learn that the station is unicast only.
                    self.answer((from, Cookie::default()), Status::Challenge);
                }
            }
            _ => {}
        }
        if leads
            && is_forwarded(message)
            && self
                .node
                .roster()
                .peers()
                .any(|(_, peer)| peer.addr == from)
        {
            let has_subscribers = self.subscriber_count() > 0;
            let forwarder = &mut self.unicast.forwarder;
            if datagram.channel == Channel::Control {
                forwarder.handle_multicast(from, self.now);
            }
            forwarder.handle_datagram(from, datagram.bytes, has_subscribers, self.now);
        }
    }

    /// Takes this leader's station off multicast. Its nodes are told at once, so that they subscribe before their buffers run out.
    fn leave_multicast(&mut self) {
        self.unicast
            .only
            .handle_announced(self.node.config().station);
        let peers = Vec::from_iter(self.node.roster().peers().map(|(_, peer)| peer.addr));
        for to in peers {
            self.answer((to, Cookie::default()), Status::Challenge);
        }
    }

    fn is_leader(&self, addr: SocketAddr) -> bool {
        self.node.leader().is_some_and(|(_, leader)| leader == addr)
    }

    fn can_serve(&self, (_, addr): (NodeId, SocketAddr)) -> bool {
        !self.node.is_behind_bridge() && !self.unicast.subscriptions.is_refused_by(addr, self.now)
    }

    /// The nodes that get a copy of a group message: those at the other end of a subscription, and the leader, which may have no multicast.
    fn audience(&self, message: &Message) -> Vec<SocketAddr> {
        let subscribers = self.unicast.subscribers.addrs();
        let mut to: BTreeSet<SocketAddr> = subscribers
            .chain(self.unicast.subscriptions.active(self.now))
            .collect();
        if matches!(message, Message::Goodbye(_)) {
            to.extend(self.unicast.last_leader);
        } else if matches!(message, Message::Ask(_)) {
            // A candidate sends these nodes a copy of its own. Each further one would be answered too.
            let roster = self.node.roster();
            for heir in roster.heirs().iter().filter_map(|heir| roster.get(*heir)) {
                to.remove(&heir.addr);
            }
        } else if is_forwarded(message) {
            to.extend(self.node.leader().map(|(_, addr)| addr));
        }
        to.into_iter().collect()
    }

    fn tick_polling(&mut self) {
        let mut targets = Vec::new();
        if self.multicast.is_silent() {
            targets.extend(self.node.leader());
            if self.node.is_leader_overdue() {
                targets.extend(self.node.successors());
            }
            targets.retain(|target| !self.can_serve(*target));
        }
        let polling = &mut self.unicast.polling;
        if polling.handle_timeout(!targets.is_empty(), self.now) {
            for (_, addr) in targets {
                self.node.poll(addr);
            }
        }
        // A solo node must keep sending, whatever heartbeats it is sent.
        let is_polling = self.multicast.lacks_stream() && self.must_poll() && !self.node.is_solo();
        self.node.set_polling(is_polling);
        self.node
            .set_fetching(self.unicast.polling.fetches(is_polling, self.now));
        let leader = self.node.leader().filter(|_| self.multicast.has_outage());
        let is_refused = leader
            .is_some_and(|(_, addr)| self.unicast.subscriptions.is_refused_by(addr, self.now));
        if !std::mem::replace(&mut self.unicast.is_refused, is_refused) && is_refused {
            self.outputs
                .push_back(EngineOutput::Multicast(multicast_health::Output::Report(
                    HealthEvent::Refused,
                )));
        }
    }

    /// Tells the subscribers whom this node follows now, since they may have no other way to hear of a new leader.
    fn refer_subscribers(&mut self) {
        let leader = self.node.leader();
        self.unicast.last_leader = leader.map(|(_, addr)| addr).or(self.unicast.last_leader);
        if std::mem::replace(&mut self.unicast.referred_to, leader) != leader && leader.is_some() {
            for to in self.unicast.subscribers.nonces() {
                self.answer(to, Status::Active { leader });
            }
        }
    }

    fn forward(&mut self) {
        let Some(batch) = self.unicast.forwarder.poll_batch(self.now) else {
            return;
        };
        if self.subscriber_count() > 0 {
            for message in bundles(batch.for_subscribers) {
                let to = self.unicast.subscribers.addrs().collect();
                self.outputs
                    .push_back(EngineOutput::Unicast { to, message });
            }
        }
        for message in bundles(batch.for_group) {
            self.outputs
                .push_back(EngineOutput::Node(NodeOutput::Control {
                    to: None,
                    message,
                }));
        }
    }

    fn answer(&mut self, (to, nonce): (SocketAddr, Cookie), status: Status) {
        let answer = Subscription {
            station: self.node.config().station,
            cookie: self.unicast.subscribers.cookie(to, self.now),
            nonce,
            status,
            is_unicast_only: self.is_unicast_only(),
        };
        self.send_to(to, Message::Subscription(answer));
    }

    fn send_to(&mut self, to: SocketAddr, message: Message) {
        let to = Some(to);
        self.outputs
            .push_back(EngineOutput::Node(NodeOutput::Control { to, message }));
    }
}

/// Adapts an address that `informant` has passed on: a link-local IPv6 address needs this computer's scope id.
fn on_link_of(informant: SocketAddr, mut addr: SocketAddr) -> SocketAddr {
    if let (SocketAddr::V6(informant), SocketAddr::V6(addr)) = (informant, &mut addr)
        && addr.ip().is_unicast_link_local()
    {
        addr.set_scope_id(informant.scope_id());
    }
    addr
}
