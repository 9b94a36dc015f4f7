//! The plausibility checks that depend on a node's role and term, and the dispatch to `station::plausibility` and `station::rejections`.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use super::follower::CoverState;
use super::roles::Role;
use super::{Event, Node};
use crate::station::plausibility::{EARLY, Order};
use crate::station::rejections::Rejection;
use lanradio_wire::control::{Heartbeat, Message};
use lanradio_wire::election::{MAX_LEAP, Round};
use lanradio_wire::time::Instant;
use lanradio_wire::{FrameIndex, Slot, Term};

/// A leader that has been silent for this long is abandoned if another one is on air.
const ABANDON_AFTER: Duration = Duration::from_secs(5);
/// The shorter limit for a leader that has sent only the heartbeat with which this node joined. Three more should have come by then.
const ABANDON_UNCONFIRMED_AFTER: Duration = Duration::from_millis(350);

impl Node {
    /// The number of rejected messages and packets since the start, by reason.
    pub fn rejected(&self) -> &BTreeMap<&'static str, u64> {
        self.rejections.counts()
    }

    /// Counts a rejection that happened outside this state machine.
    pub(crate) fn count_rejected(&mut self, reason: &'static str) {
        self.rejections.count(reason);
    }

    /// Counts a rejection, and warns if that is due.
    pub(super) fn refuse(&mut self, doubt: Rejection, from: Option<SocketAddr>) {
        if let Some(warning) = self.rejections.handle_rejection(doubt, from, self.latest) {
            self.tell(Event::Warning(warning));
        }
    }

    /// True if a term counter exceeds the known one by more than takeovers can explain.
    pub(super) fn is_leap(&self, counter: u32) -> bool {
        let known = match &self.role {
            Role::Following(following) => following.term.counter,
            role => match role.leader() {
                Some(leader) => leader.term.counter,
                None => return false,
            },
        };
        let known = known.max(self.voter.counter(self.config.station));
        counter > known.saturating_add(MAX_LEAP)
    }

    /// Rejects a message with an implausible term, and returns true if it did. A node whose own leader is gone still ends up following
    /// that term: it may have been away for very long, or have followed a forged leader.
    pub(super) fn rejects_term(&mut self, from: SocketAddr, message: &Message) -> bool {
        let (station, counter) = match message {
            Message::Heartbeat(beat) => (beat.station, beat.term.counter),
            Message::Stale(stale) => (stale.station, stale.term.counter),
            Message::Ask(ask) => match ask.round {
                Round::PreVote => return false,
                Round::Vote { counter } => (ask.station, counter),
            },
            // Nothing else can raise a term. A refusal counts whatever its counter is, and a repair is checked as a media packet.
            _ => return false,
        };
        let is_leap = station == self.config.station && self.is_leap(counter);
        if is_leap {
            self.refuse(Rejection::TermLeap, Some(from));
            if let Message::Heartbeat(_) = message {
                self.abandon_leader();
            }
        }
        is_leap
    }

    /// Handles a leader in a term that this node must not follow. If its own leader is gone for good, the node joins the station afresh.
    pub(super) fn abandon_leader(&mut self) {
        let Role::Following(following) = &self.role else {
            return;
        };
        let limit = match following.joined_at {
            Some(at) if following.heard_at <= at => ABANDON_UNCONFIRMED_AFTER,
            _ => ABANDON_AFTER,
        };
        if !matches!(following.cover_state, CoverState::Solo(_))
            && following.quorum <= 1
            && self.latest.since(following.heard_at) >= limit
        {
            tracing::debug!(term = %following.term, "its leader is gone for good, and another one is there");
            self.become_waiting(Some(self.config.station));
        }
    }

    /// Checks a heartbeat of the followed term. Returns true if it is plausible and the newest.
    pub(super) fn check_heartbeat(
        &mut self,
        from: SocketAddr,
        beat: &Heartbeat,
        arrived: Instant,
    ) -> bool {
        let Some(following) = self.role.follower_mut() else {
            return false;
        };
        // Bridges take over from each other, and repairing the gap cannot wait for a second heartbeat.
        let may_move = following.is_bridged && beat.succession.is_bridged();
        let has_moved = following.addr != Some(from) && !may_move;
        let arrivals = &following.heartbeat_arrivals;
        let order =
            following
                .plausibility
                .handle_heartbeat((from, beat), has_moved, arrivals, arrived);
        match order {
            Ok(Order::Confirming) => self.rejections.handle_confirmed_heartbeat(),
            Ok(Order::Newest | Order::Late) => {}
            Err(doubt) => self.refuse(doubt, Some(from)),
        }
        matches!(order, Ok(Order::Newest | Order::Confirming))
    }

    /// True if a heartbeat of this term has been accepted.
    pub(super) fn has_heartbeat_of(&self, term: Term) -> bool {
        matches!(&self.role, Role::Following(following) if following.plausibility.has_heartbeat() && following.term == term)
    }

    /// True if a frame can be on air: it is at most `horizons` cover horizons, plus the leader's silence, ahead of the newest one.
    pub(super) fn is_plausible_index(
        &self,
        index: FrameIndex,
        horizons: u64,
        arrived: Instant,
    ) -> bool {
        let Role::Following(following) = &self.role else {
            return false;
        };
        let known = self.session.history.top().max(following.highest());
        let silent = arrived.since(following.heard_at).as_millis() as u64 / 20;
        index.0 < FrameIndex::LIMIT / 2
            && known.is_none_or(|top| index <= top.plus(super::CUSHION_FRAMES * horizons + silent))
    }

    /// Records a heartbeat that is too far ahead. Returns true if the previous one agrees with it.
    pub(super) fn confirms_far_heartbeat(&mut self, last: FrameIndex, beat: &Heartbeat) -> bool {
        self.role
            .follower_mut()
            .is_some_and(|following| following.plausibility.handle_far_heartbeat(last, beat))
    }

    /// True if a frame from the leader is rejected because it arrives long before it is due.
    pub(super) fn is_early(&mut self, index: FrameIndex, slot: Slot, arrived: Instant) -> bool {
        self.role.follower_mut().is_some_and(|following| {
            let due = following
                .frame_arrivals
                .clock()
                .map(|clock| clock.local(slot));
            following
                .plausibility
                .handle_frame(index, due, arrived)
                .is_err()
        })
    }

    /// True if a cover is known to arrive long before it is due.
    pub(super) fn is_cover_early(&self, index: FrameIndex, arrived: Instant) -> bool {
        let Role::Following(following) = &self.role else {
            return false;
        };
        let due = self
            .session
            .plan
            .timeline
            .slot(index)
            .zip(following.frame_arrivals.clock())
            .map(|(slot, clock)| clock.local(slot));
        due.is_some_and(|due| due > arrived + EARLY)
    }
}
