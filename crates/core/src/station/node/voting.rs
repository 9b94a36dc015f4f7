//! A node's promises, which it can make in any role: its votes, and its confirmations of a leader.

use std::net::SocketAddr;
use std::time::Duration;

use super::NodeContext;
use super::follower::COVERERS;
use crate::station::election::{Stance, View};
use crate::station::plan::Origin;
use crate::station::rejections::Rejection;
use lanradio_wire::Term;
use lanradio_wire::control::{Heartbeat, Message};
use lanradio_wire::election::{Confirm, MAX_HEIRS, VoteRequest};

/// An heir that does not cover skips a heartbeat that comes this soon after its last confirmation, and so confirms every second one.
/// Confirmations are most of a large station's control traffic.
const CONFIRM_GAP: Duration = Duration::from_millis(150);

impl NodeContext {
    /// Answers a candidate, if this node has a vote. Returns true if the request is granted.
    pub(super) fn vote(&mut self, from: SocketAddr, request: &VoteRequest, stance: Stance) -> bool {
        if self.is_listening() {
            return false; // it does not know yet whether the leader is alive
        }
        let view = self.election_view();
        let budget = &mut self.rate_limits.replies;
        match self
            .voter
            .handle_request(request, &view, &stance, budget, self.now)
        {
            Ok(Some(response)) => {
                self.send_control(Some(from), Message::Reply(response));
                return response.refusal.is_none();
            }
            Ok(None) => {}
            Err(doubt) => self.refuse(doubt, Some(from)),
        }
        false
    }

    /// Confirms the leader's heartbeat, if this node is one that should.
    pub(super) fn confirm(&mut self, to: SocketAddr, beat: &Heartbeat) {
        let me = self.config.node;
        let offer = beat.succession.offer.filter(|offer| offer.successor == me);
        let view = self.election_view();
        let quorum = beat.succession.quorum;
        if !self
            .voter
            .may_confirm(&view, beat.term, quorum, offer.is_some(), self.now)
        {
            return;
        }
        // A lease, a handover and a contest all wait for confirmations.
        let is_awaited =
            quorum > 1 || beat.succession.offer.is_some() || beat.succession.contender.is_some();
        let confirmed_at = self.voter.confirmed_at();
        let has_just_confirmed = confirmed_at.is_some_and(|at| self.now < at + CONFIRM_GAP);
        if view.rank >= COVERERS && has_just_confirmed && !is_awaited {
            return;
        }
        if !self.rate_limits.confirms.spend(self.now) {
            return self.refuse(Rejection::Flood, Some(to));
        }
        self.voter.handle_confirmed(self.now);
        let confirm = Confirm {
            station: beat.station,
            node: me,
            term: beat.term,
            number: beat.number,
            plan: self.session.sync.confirmed(&self.session.plan),
            standing: self.session.readiness,
            accepts: offer
                .filter(|_| self.session.readiness.eligible)
                .map(|offer| offer.first),
        };
        self.session.confirmed = Some((to, confirm));
        self.send_control(Some(to), Message::Confirm(confirm));
    }

    /// Repeats the last confirmation if this node has since taken another plan from the leader of `term`, whose commands wait for that. It
    /// names the same heartbeat, so it promises nothing new.
    pub(super) fn confirm_plan(&mut self, term: Term) {
        let plan = self.session.sync.confirmed(&self.session.plan);
        let covers = self.rank() < COVERERS;
        if let Some((to, confirm)) = &mut self.session.confirmed
            && covers
            && confirm.term == term
            && confirm.plan != plan
            && self.rate_limits.confirms.spend(self.now)
        {
            confirm.plan = plan;
            let (to, confirm) = (*to, *confirm);
            self.send_control(Some(to), Message::Confirm(confirm));
        }
    }

    /// This node's state, as far as an election needs it.
    pub(super) fn election_view(&self) -> View {
        View {
            station: self.config.station,
            node: self.config.node,
            rank: self.rank(),
            eligible: self.session.readiness.eligible,
            has_queue: *self.session.plan.origin() != Origin::Empty,
            plan: self.session.plan.digest(),
            version: self.session.plan.version(),
            http_port: self.config.http_port,
            peers: self.session.roster.len(),
            flaws: self.flaws,
        }
    }

    /// This node's rank among its leader's heirs; [`MAX_HEIRS`] if it is not an heir.
    pub(super) fn rank(&self) -> usize {
        let heirs = self.session.roster.heirs();
        let rank = heirs.iter().position(|heir| *heir == self.config.node);
        rank.unwrap_or(MAX_HEIRS)
    }
}
