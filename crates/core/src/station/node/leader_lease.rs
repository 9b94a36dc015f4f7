//! The leader lease.
//!
//! With a quorum, a leader may send only while enough nodes have promised not to vote for anybody else.
//!
//! Whoever confirms a heartbeat votes for no other node for the hold time (285 ms). So a leader that was confirmed by all but one
//! of a quorum has a *lease* of a little less, 250 ms, counted from when that heartbeat was *sent* (Gray and
//! Cheriton, "Leases", 1989): counted from when the answer came it would outlast the promises. A new leader's lease begins when it
//! asked for the votes, and a successor by hand-over takes over the rest of its predecessor's. Before each frame the lease is
//! looked at; when it is over, the leader steps down, and stands for election again as soon as somebody answers.
//!
//! A station with a quorum is founded the same way: its founder follows itself, in a term that nobody has led, until it is
//! elected by nodes that follow nobody.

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

/// When it is said that there are not enough nodes: an election takes less.
const SAID_AFTER: Duration = Duration::from_secs(1);

impl Node {
    /// Until when this leader may speak; none if it does not lead, or needs nobody's leave.
    pub fn lease_until(&self) -> Option<Instant> {
        match &self.role {
            Role::Leading(leader) if self.session.quorum > 1 => Some(leader.lease.until),
            _ => None,
        }
    }

    /// Steps down if the lease is over. `false`: nothing is to be sent any more.
    pub(super) fn keep_lease(&mut self) -> bool {
        let over = |until: Instant| self.latest >= until;
        if !self.lease_until().is_some_and(over) {
            return true;
        }
        self.become_resigned();
        false
    }

    /// An heir has confirmed: perhaps it was the last one that was needed.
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

    /// What the followers learn of an offer that was accepted: the promise goes with it.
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

    /// Whether the term that is followed is this node's own: it founds a station, or led and lost its lease.
    pub(super) fn follows_itself(&self) -> bool {
        matches!(&self.role, Role::Following(following) if following.term.leader == self.config.node)
    }

    /// A founder that needs the votes of others: it is silent like a leader that has just fallen silent.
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

    /// Too few confirm this leader: it says no more, and stands for election again.
    fn become_resigned(&mut self) {
        let Role::Leading(leader) = &self.role else {
            return;
        };
        let (term, clock, leaves) = (leader.term, leader.clock, leader.leaves());
        let (next, is_idle) = (leader.next(), leader.is_idle());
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
        (following.quorum, following.buffer) = (self.session.quorum, self.session.buffer);
        following.lead_oneself(clock, (next.minus(1), self.session.plan.digest()), idle);
        self.role = Role::Following(Box::new(following));
        self.timers.hello_at = self.latest;
        self.session.assessed_at = None;
    }

    /// Says that there are too few nodes, once for each silence.
    pub(super) fn tell_of_too_few(&mut self, agreed: usize) {
        let now = self.latest;
        let Role::Following(following) = &mut self.role else {
            return;
        };
        let quorum = following.quorum;
        if quorum <= 1 || following.told_too_few || now.since(following.heard_at) < SAID_AFTER {
            return;
        }
        following.told_too_few = true;
        self.tell(Event::Warning(format!(
            "waiting for a quorum: {quorum} computers must agree (--quorum), {agreed} so far; the music plays as soon \
             as there are enough"
        )));
    }
}
