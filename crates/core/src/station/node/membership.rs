//! Membership: the other nodes, and the order in which they take over.
//!
//! A node that follows a station says hello at once and then now and then; the leader orders its heirs from that and names them in
//! its heartbeats. How far a node could take over (its *standing*) it says itself: what it holds, nobody knows better.

use std::net::SocketAddr;
use std::time::Duration;

use super::roles::Role;
use super::split_brain::CONTEST;
use super::{Frames, Node};
use crate::station::rejections::Doubt;
use crate::station::replication::{Holdings, holds_next};
use crate::station::roster::Heard;
use lanradio_wire::control::{Heartbeat, Hello, MAX_NAME_BYTES, Message};
use lanradio_wire::election::MAX_HEIRS;
use lanradio_wire::election::{Confirm, TakeoverReadiness};
use lanradio_wire::time::Instant;
use lanradio_wire::{FrameIndex, NodeId, StationId, clip};

/// How often a node looks at what it holds.
const ASSESS_EVERY: Duration = Duration::from_millis(100);
/// How soon a listener that has just started asks again who is on air; then after twice the time, and so on.
const ASK_AT_FIRST: Duration = Duration::from_millis(30);
/// For how long it asks.
const ASKS_FOR: Duration = Duration::from_millis(200);
/// How soon a node that hears frames and no leader asks again who leads; then after twice the time, and so on.
const ASK_AGAIN: Duration = Duration::from_secs(1);
/// How often it does so at least.
const ASK_AT_LEAST: Duration = Duration::from_secs(60);

impl Node {
    /// The node API has moved to another port, which the other nodes must learn at once.
    pub fn set_http_port(&mut self, port: u16) {
        self.config.http_port = port;
        (self.session.assessed_at, self.timers.is_due) = (None, true);
        self.timers.hello_at = self.latest;
    }

    /// Renames this node, and tells the others at once.
    pub fn set_name(&mut self, name: &str) {
        self.config.name = clip(name, MAX_NAME_BYTES).into();
        (self.timers.hello_at, self.timers.is_due) = (self.latest, true);
    }

    /// Says that this node is here.
    pub(super) fn say_hello(&mut self) {
        let (founding, station) = match &self.role {
            Role::Founding { .. } => (true, None),
            Role::Following(_) => (false, Some(self.config.station)),
            // It asks who is on air, or hears frames, and asks who leads.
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

    /// Another node is here.
    pub(super) fn handle_hello(&mut self, from: SocketAddr, hello: &Hello) {
        if hello.station.is_none() {
            // Its own leader asks, too, when it has heard nobody for a while: that one leads.
            let leader = self.followed_term().map(|term| term.leader.short());
            if leader != Some(hello.node.short()) {
                self.lead_if_alone();
            }
            self.answer(from, hello.node);
            self.answer_for_idle_leader(from, hello);
            self.handle_founder_hello(hello);
        } else if hello.station == Some(self.config.station) && !hello.is_call() {
            match self.session.roster.handle_hello(hello, from, self.latest) {
                // Who is new must be able to take over soon, and a standing that has changed matters at once if there are few.
                Heard::New if matches!(self.role, Role::Leading(_)) => {
                    self.order_heirs();
                    // `add` and `announce` wait to learn whether there is a room.
                    self.announce_volume();
                }
                Heard::Full => self.refuse(Doubt::Crowd, Some(from)),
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
        let known = self.session.roster.get(asker);
        let budget = match known.is_some_and(|known| known.addr.ip() == to.ip()) {
            true => &mut self.rate_limits.answers_to_known,
            false => &mut self.rate_limits.answers,
        };
        // Whoever is not answered hears the next heartbeat to all, or asks again.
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

    /// An heir's word that it hears its leader.
    pub(super) fn confirm(&mut self, to: SocketAddr, beat: &Heartbeat) {
        let me = self.config.node;
        let offer = beat.succession.offer.filter(|offer| offer.successor == me);
        let (view, leader) = (self.election_view(), (beat.term, beat.succession.quorum));
        if !(self.voter).may_confirm(&view, leader, offer.is_some(), self.latest) {
            return;
        }
        if !self.rate_limits.confirms.spend(self.latest) {
            return self.refuse(Doubt::Flood, Some(to));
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

    /// An heir hears this leader; `false` if it is none, or another leader.
    pub(super) fn handle_confirm(&mut self, from: SocketAddr, confirm: &Confirm) -> bool {
        if let Role::Leading(leader) = &self.role
            && confirm.station == self.config.station
            && confirm.term == leader.term
            && confirm.number <= leader.number
        {
            let strangers = self.session.quorum > 1;
            let known = (self.session.roster).handle_confirm(confirm, from, strangers, self.latest);
            if !known {
                self.refuse(Doubt::UnknownConfirmer, Some(from));
                return false;
            }
            if confirm.plan == self.session.plan.digest() {
                let version = self.session.plan.version();
                self.role
                    .leader_mut()
                    .into_iter()
                    .for_each(|leader| leader.commands.copied_version = version);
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
            // A leader says no hellos; at their pace it forgets who is gone.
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
            // Heartbeats are frequent then, and who was here a moment ago may be cut off.
            Some(contact) => contact.since.max(self.latest - CONTEST),
            None => self.latest - Duration::from_secs(1),
        };
        let count = self.session.roster.supporters(leader.term, since);
        u16::try_from(count).unwrap_or(u16::MAX)
    }

    /// Says hello when it is time; answers when it is next.
    pub(super) fn keep_membership(&mut self, frames: &dyn Frames) -> Option<Instant> {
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
                    // Who has not answered will not soon: a crowd that waits must not be heard above all others.
                    let waited = self.latest.since(*since);
                    self.timers.hello_at = self.latest + waited.clamp(ASK_AGAIN, ASK_AT_LEAST);
                    self.say_hello();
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
            self.say_hello();
        }
        Some(self.timers.hello_at)
    }

    /// A listener that has just started asks, again and again for a moment, since questions can be lost: whoever leads answers at
    /// once. If nobody does, it waits until it hears something.
    fn ask_who_is_on_air(&mut self, since: Instant) -> Option<Instant> {
        if self.latest < self.timers.hello_at {
            return Some(self.timers.hello_at);
        }
        let waited = self.latest.since(since);
        if waited > ASKS_FOR {
            return None;
        }
        self.say_hello();
        self.timers.hello_at = self.latest + waited.max(ASK_AT_FIRST);
        Some(self.timers.hello_at)
    }

    /// Looks at what this node holds.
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
        // A list of its own, from before it followed, says nothing of the leader's.
        let knows_list = match &self.role {
            Role::Following(following) => following.base.is_some(),
            _ => true,
        };
        let (held_to, holds_all) = if self.config.standby && knows_list {
            Holdings::watermark(&self.session.plan, self.config.node, next, frames)
        } else {
            (None, false)
        };
        self.session.held_to = held_to;
        let age_s = u32::try_from(self.latest.since(self.born).as_secs()).unwrap_or(u32::MAX);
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
        let news = (before.eligible, before.complete)
            != (
                self.session.standing.eligible,
                self.session.standing.complete,
            );
        if news && matches!(self.role, Role::Following(_)) {
            // Soon, but no storm: everybody's standing changes at the same time.
            let soon = self.latest + self.random.wait_ms(0..=100);
            self.timers.hello_at = self.timers.hello_at.min(soon);
        }
    }

    /// Whether it holds the plan, and what plays in the next 5 s or to the end.
    fn holds_next(&self, next: FrameIndex, frames: &dyn Frames) -> bool {
        let plan = &self.session.plan;
        let has_plan = match &self.role {
            Role::Following(following) => following.named_plan() == Some(plan.digest()),
            _ => true,
        };
        has_plan && (holds_next(plan, next, frames) || self.is_live_ready())
    }
}
