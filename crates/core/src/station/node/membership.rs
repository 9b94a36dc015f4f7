//! Membership: the other nodes, and the order in which they take over.
//!
//! A follower sends a hello at once and then periodically. The leader ranks its heirs from the hellos, and lists them in its heartbeats.
//! Each node reports its own readiness to take over (its *standing*), since it knows best what it holds.

use std::net::SocketAddr;
use std::time::Duration;

use super::roles::Role;
use super::split_brain::CONTEST;
use super::{Frames, Node};
use crate::station::rejections::Rejection;
use crate::station::replication::{Holdings, holds_next};
use crate::station::roster::Heard;
use lanradio_wire::control::{Heartbeat, Hello, MAX_NAME_BYTES, Message};
use lanradio_wire::election::MAX_HEIRS;
use lanradio_wire::election::{Confirm, TakeoverReadiness};
use lanradio_wire::time::Instant;
use lanradio_wire::{FrameIndex, NodeId, StationId, clip};

/// How often a node reassesses what it holds.
const ASSESS_EVERY: Duration = Duration::from_millis(100);
/// The first retry interval of a new listener's query for a station. The interval then doubles.
const STATION_QUERY_INTERVAL: Duration = Duration::from_millis(30);
/// How long a new listener repeats that query.
const STATION_QUERY_TIMEOUT: Duration = Duration::from_millis(200);
/// The first retry interval of the query for the leader, when a node hears frames but no heartbeats. The interval then doubles.
const MIN_LEADER_QUERY_INTERVAL: Duration = Duration::from_secs(1);
/// The longest retry interval of the query for the leader.
const MAX_LEADER_QUERY_INTERVAL: Duration = Duration::from_secs(60);

impl Node {
    /// Sets the port of the node API, and announces it at once.
    pub(crate) fn set_http_port(&mut self, port: u16) {
        self.config.http_port = port;
        self.session.assessed_at = None;
        self.timers.is_due = true;
        self.timers.hello_at = self.latest;
    }

    /// Renames this node, and announces the name at once.
    pub(crate) fn set_name(&mut self, name: &str) {
        self.config.name = clip(name, MAX_NAME_BYTES).into();
        self.timers.hello_at = self.latest;
        self.timers.is_due = true;
    }

    /// Sends a hello to the group.
    pub(super) fn send_hello(&mut self) {
        let (founding, station) = match &self.role {
            Role::Founding { .. } => (true, None),
            Role::Following(_) => (false, Some(self.config.station)),
            // A hello without a station asks any leader for a heartbeat.
            Role::Waiting { .. } => (false, None),
            _ => return,
        };
        let hello = self.hello(founding, station);
        self.send_control(None, Message::Hello(hello));
    }

    pub(super) fn hello(&self, founding: bool, station: Option<StationId>) -> Hello {
        Hello {
            node: self.config.node,
            name: self.config.name.clone(),
            founding,
            station,
            standing: self.session.standing,
            held_to: self.session.held_to,
        }
    }

    /// Handles another node's hello.
    pub(super) fn handle_hello(&mut self, from: SocketAddr, hello: &Hello) {
        if hello.station.is_none() {
            // The followed leader also sends such a query when it has heard nobody for a while. That is no reason to replace it.
            let leader = self.followed_term().map(|term| term.leader.short());
            if leader != Some(hello.node.short()) {
                self.lead_if_alone();
            }
            self.answer(from, hello.node);
            self.answer_for_idle_leader(from, hello);
            self.handle_founder_hello(hello);
        } else if hello.station == Some(self.config.station) && !hello.is_call() {
            match self.session.roster.handle_hello(hello, from, self.latest) {
                // Rank a new node at once: it must be able to take over soon, and in a small station every standing matters.
                Heard::New if matches!(self.role, Role::Leading(_)) => {
                    self.order_heirs();
                    // `add` and `announce` wait to learn whether there is a room.
                    self.announce_volume();
                }
                Heard::Full => self.refuse(Rejection::Crowd, Some(from)),
                Heard::New | Heard::Again => {}
            }
        } else {
            self.await_heir(hello);
        }
    }

    fn answer(&mut self, to: SocketAddr, asker: NodeId) {
        if self.role.leader().is_none() || self.is_listening() {
            return;
        }
        let peer = self.session.roster.get(asker);
        let is_known = peer.is_some_and(|peer| peer.addr.ip() == to.ip());
        let budget = if is_known {
            &mut self.rate_limits.answers_to_known
        } else {
            &mut self.rate_limits.answers
        };
        // A node that gets no answer hears the next heartbeat on the group, or asks again.
        if budget.spend(self.latest) {
            self.send_heartbeat(Some(to));
        }
    }

    /// Nobody covers for an idle leader, so if it has just died, only its heirs can tell a founder that the station is still there.
    fn answer_for_idle_leader(&mut self, to: SocketAddr, hello: &Hello) {
        let is_idle = matches!(&self.role, Role::Following(following) if following.is_idle);
        if hello.founding
            && is_idle
            && self.rank() < MAX_HEIRS
            && self.rate_limits.answers.spend(self.latest)
        {
            let hello = self.hello(false, Some(self.config.station));
            self.send_control(Some(to), Message::Hello(hello));
        }
    }

    /// Confirms the leader's heartbeat, if this node is one that should.
    pub(super) fn confirm(&mut self, to: SocketAddr, beat: &Heartbeat) {
        let me = self.config.node;
        let offer = beat.succession.offer.filter(|offer| offer.successor == me);
        let view = self.election_view();
        let quorum = beat.succession.quorum;
        if !self
            .voter
            .may_confirm(&view, beat.term, quorum, offer.is_some(), self.latest)
        {
            return;
        }
        if !self.rate_limits.confirms.spend(self.latest) {
            return self.refuse(Rejection::Flood, Some(to));
        }
        self.voter.handle_confirmed(self.latest);
        let confirm = Confirm {
            station: beat.station,
            node: me,
            term: beat.term,
            number: beat.number,
            plan: self.session.sync.confirmed(&self.session.plan),
            standing: self.session.standing,
            accepts: offer
                .filter(|_| self.session.standing.eligible)
                .map(|offer| offer.first),
        };
        self.send_control(Some(to), Message::Confirm(confirm));
    }

    /// Handles a confirmation. Returns false if its sender is unknown, or it does not confirm this leader.
    pub(super) fn handle_confirm(&mut self, from: SocketAddr, confirm: &Confirm) -> bool {
        if let Role::Leading(leader) = &self.role
            && confirm.station == self.config.station
            && confirm.term == leader.term
            && confirm.number <= leader.number
        {
            let strangers = self.session.quorum > 1;
            let known = self
                .session
                .roster
                .handle_confirm(confirm, from, strangers, self.latest);
            if !known {
                self.refuse(Rejection::UnknownConfirmer, Some(from));
                return false;
            }
            if confirm.plan == self.session.plan.digest() {
                let version = self.session.plan.version();
                if let Some(leader) = self.role.leader_mut() {
                    leader.commands.copied_version = version;
                }
            }
            self.renew_lease();
            return true;
        }
        false
    }

    /// Orders the heirs, if this node leads.
    pub(super) fn order_heirs(&mut self) {
        if let Role::Leading(leader) = &self.role {
            let term = leader.term;
            // A leader sends no hellos, so it uses the hello timer to expire nodes that are gone.
            if self.latest >= self.timers.hello_at {
                self.session.roster.forget(self.latest);
                self.timers.hello_at = self.latest + self.session.roster.hello_every();
            }
            self.session.roster.order_heirs(term, self.latest);
        }
    }

    /// How many others follow this leader now.
    pub(super) fn supporters(&self) -> u16 {
        let Role::Leading(leader) = &self.role else {
            return 0;
        };
        let since = match &leader.contact {
            // In a contest only recent confirmations count: heartbeats are frequent, and a node heard a moment ago may be cut off now.
            Some(contact) => contact.since.max(self.latest - CONTEST),
            None => self.latest - Duration::from_secs(1),
        };
        let count = self.session.roster.supporters(leader.term, since);
        u16::try_from(count).unwrap_or(u16::MAX)
    }

    /// Sends a hello if one is due. Returns the next deadline.
    pub(super) fn tick_membership(&mut self, frames: &dyn Frames) -> Option<Instant> {
        match &self.role {
            Role::Following(_) => {}
            Role::Waiting {
                station: None,
                since,
            } => return self.ask_who_is_on_air(*since),
            Role::Waiting {
                station: Some(_),
                since,
            } => {
                if self.latest >= self.timers.hello_at {
                    // Back off: an answer is unlikely now, and many waiting nodes must not flood the group.
                    let waited = self.latest.since(*since);
                    self.timers.hello_at = self.latest
                        + waited.clamp(MIN_LEADER_QUERY_INTERVAL, MAX_LEADER_QUERY_INTERVAL);
                    self.send_hello();
                }
                return Some(self.timers.hello_at);
            }
            _ => return None,
        }
        self.assess(frames);
        if self.latest >= self.timers.hello_at {
            // A polling node hears no hellos, and needs the heirs' addresses to find the next leader.
            if !self.is_polling {
                self.session.roster.forget(self.latest);
            }
            self.timers.hello_at = self.latest + self.session.roster.hello_every();
            self.send_hello();
        }
        Some(self.timers.hello_at)
    }

    /// Repeats a new listener's query for a short time, since queries can be lost. A leader answers at once. If none does, the listener
    /// waits until it hears a station.
    fn ask_who_is_on_air(&mut self, since: Instant) -> Option<Instant> {
        if self.latest < self.timers.hello_at {
            return Some(self.timers.hello_at);
        }
        let waited = self.latest.since(since);
        if waited > STATION_QUERY_TIMEOUT {
            return None;
        }
        self.send_hello();
        self.timers.hello_at = self.latest + waited.max(STATION_QUERY_INTERVAL);
        Some(self.timers.hello_at)
    }

    /// Updates this node's standing and watermark from what it holds, if that is due.
    pub(super) fn assess(&mut self, frames: &dyn Frames) {
        let is_time = self.session.assessed_at.is_none_or(|at| {
            self.latest.since(at) >= ASSESS_EVERY * self.session.holdings.weight()
        });
        if !is_time {
            return;
        }
        self.session.assessed_at = Some(self.latest);
        let next = self.first_to_lead();
        let before = self.session.standing;
        // A plan that this node held before it followed this leader says nothing about the leader's.
        let knows_plan = match &self.role {
            Role::Following(following) => following.base.is_some(),
            _ => true,
        };
        let (held_to, holds_all) = if self.config.standby && knows_plan {
            Holdings::watermark(&self.session.plan, self.config.node, next, frames)
        } else {
            (None, false)
        };
        self.session.held_to = held_to;
        let age_s = u32::try_from(self.latest.since(self.started_at).as_secs()).unwrap_or(u32::MAX);
        self.session.standing = TakeoverReadiness {
            standby: self.config.standby,
            eligible: self.config.standby
                && !self.is_polling
                && self.session.clock.is_learned(self.latest)
                && self.holds_next(next, frames),
            complete: holds_all,
            priority: self.config.priority,
            age_s: self.delivery.mark(self.config.node, age_s),
            http_port: self.config.http_port,
        };
        let after = self.session.standing;
        let has_changed = before.eligible != after.eligible || before.complete != after.complete;
        if has_changed && matches!(self.role, Role::Following(_)) {
            // The random delay avoids a storm, since all nodes' standings change at the same time.
            let soon = self.latest + self.random.wait_ms(0..=100);
            self.timers.hello_at = self.timers.hello_at.min(soon);
        }
    }

    /// Whether this node holds the plan, and the frames of the next 5 s or up to the end.
    fn holds_next(&self, next: FrameIndex, frames: &dyn Frames) -> bool {
        let plan = &self.session.plan;
        let has_plan = match &self.role {
            Role::Following(following) => following.named_plan() == Some(plan.digest()),
            _ => true,
        };
        has_plan && (holds_next(plan, next, frames) || self.is_live_ready())
    }
}
