//! The leader lease.
//!
//! With a quorum, a leader may send only while enough nodes have promised not to vote for anybody else.
//!
//! A node that confirms a heartbeat votes for no other node during the hold time (285 ms). A leader that completes a quorum with such nodes
//! therefore has a slightly shorter *lease* of 250 ms, counted from when that heartbeat was *sent* (Gray and Cheriton, "Leases", 1989).
//! Counted from the confirmation's arrival, the lease would outlast the promises. A new leader's lease begins when it requested the votes,
//! and the successor in a handover inherits the rest of its predecessor's. The leader checks the lease before each frame. If it has
//! expired, the leader steps down, and stands for election again as soon as another node answers.
//!
//! A station with a quorum is founded in the same way: its founder follows itself, in a term that nobody has led, until nodes without a
//! leader elect it.

use std::time::Duration;

use super::follower::Follower;
use super::leader::LEASE;
use super::roles::Role;
use super::{Event, Node};
use crate::station::clock::StationClock;
use crate::station::flaws::Flaw;
use lanradio_wire::election::Offer;
use lanradio_wire::time::Instant;
use lanradio_wire::{FrameIndex, Term};

/// The delay before the warning that there are too few nodes. An election takes less time.
const WARN_AFTER: Duration = Duration::from_secs(1);

impl Node {
    /// When this leader's lease expires; `None` if this node does not lead, or the station has no quorum.
    pub fn lease_until(&self) -> Option<Instant> {
        match &self.role {
            Role::Leading(leader) if self.session.quorum > 1 => Some(leader.lease.until),
            _ => None,
        }
    }

    /// Steps down if the lease has expired. Returns false if the node must stop sending.
    pub(super) fn check_lease(&mut self) -> bool {
        let over = |until: Instant| self.latest >= until;
        if !self.lease_until().is_some_and(over) {
            return true;
        }
        self.become_resigned();
        false
    }

    /// Renews the lease after a confirmation, if a quorum has now confirmed a newer heartbeat.
    pub(super) fn renew_lease(&mut self) {
        let from_reception = self.has(Flaw::LeaseFromReception);
        let Role::Leading(leader) = &mut self.role else {
            return;
        };
        let Some(others) = usize::from(self.session.quorum).checked_sub(2) else {
            return;
        };
        let term = leader.term;
        let confirmed = self
            .session
            .roster
            .peers()
            .filter_map(|(_, peer)| peer.confirmed);
        let mut numbers: Vec<u64> = confirmed
            .filter(|confirmed| confirmed.term == term)
            .map(|confirmed| confirmed.number)
            .collect();
        numbers.sort_unstable_by(|a, b| b.cmp(a));
        let Some(number) = numbers.get(others) else {
            return;
        };
        leader.lease.renew(*number);
        if from_reception {
            leader.lease.until = self.latest + LEASE;
        }
    }

    /// Adds the end of the lease to an accepted offer, so that the successor inherits it.
    pub(super) fn offer_lease(&self, offer: Offer) -> Offer {
        let lease_until_us = match &self.role {
            Role::Leading(leader) if self.session.quorum > 1 => {
                Some(leader.clock.station_us(leader.lease.until))
            }
            _ => None,
        };
        Offer {
            lease_until_us,
            ..offer
        }
    }

    /// Whether this node founds a station with a quorum, and is not elected yet.
    pub(super) fn is_candidate_founder(&self) -> bool {
        self.follows_itself()
            && matches!(&self.role, Role::Following(following) if following.term.counter == 0)
    }

    /// Whether the followed term is this node's own: it is founding a station, or has lost its lease.
    pub(super) fn follows_itself(&self) -> bool {
        matches!(&self.role, Role::Following(following) if following.term.leader == self.config.node)
    }

    /// Makes a founder that needs votes stand for election. It sends nothing meanwhile, like a leader that has lost its lease.
    pub(super) fn become_candidate_founder(&mut self) {
        let first = self.config.first_frame;
        let term = Term {
            counter: 0,
            leader: self.config.node,
        };
        let clock = StationClock::new(self.latest, lanradio_wire::Slot(first.0).due_us());
        self.become_own_follower(term, clock, first, true);
        tracing::debug!(
            quorum = self.session.quorum,
            "standing for election: founding"
        );
    }

    /// Steps down because too few nodes confirm this leader. The node then stands for election again.
    fn become_resigned(&mut self) {
        let Role::Leading(leader) = &self.role else {
            return;
        };
        let term = leader.term;
        let clock = leader.clock;
        let leaves = leader.leaves();
        let next = leader.next();
        let is_idle = leader.is_idle();
        tracing::debug!(%term, "the lease is over");
        self.back_off.handle_step_down(self.latest);
        self.become_own_follower(term, clock, next, is_idle);
        let reason = "too few nodes confirm it (quorum)";
        self.tell(Event::SteppedDown { reason });
        if leaves {
            self.become_gone();
        }
    }

    fn become_own_follower(
        &mut self,
        term: Term,
        clock: StationClock,
        next: FrameIndex,
        idle: bool,
    ) {
        let mut following = Follower::new(term, self.latest);
        following.quorum = self.session.quorum;
        following.buffer = self.session.buffer;
        following.follow_own_term(clock, (next.minus(1), self.session.plan.digest()), idle);
        self.role = Role::Following(Box::new(following));
        self.timers.hello_at = self.latest;
        self.session.assessed_at = None;
    }

    /// Warns that there are too few nodes for a quorum, once for each period without a leader.
    pub(super) fn warn_of_too_few(&mut self, agreed: usize) {
        let now = self.latest;
        let Role::Following(following) = &mut self.role else {
            return;
        };
        let quorum = following.quorum;
        if quorum <= 1 || following.warned_too_few || now.since(following.heard_at) < WARN_AFTER {
            return;
        }
        following.warned_too_few = true;
        self.tell(Event::Warning(format!(
            "waiting for a quorum: {quorum} computers must agree (--quorum), {agreed} so far; the music plays as soon \
             as there are enough"
        )));
    }
}
