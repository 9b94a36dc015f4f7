//! The node's side of `station::election`: it supplies the views, sends the messages, and takes over when it has won or is alone.

use std::collections::BTreeSet;
use std::net::SocketAddr;

use super::covering::COVER_HOLD_OFF;
use super::follower::CoverState;
use super::leader::Lease;
use super::resuming::Hold;
use super::roles::Role;
use super::{Frames, Node, PLANNED_FRAMES};
use crate::station::election::{Action, Outcome, SETTLING, Stance, View};
use crate::station::plan::Origin;
use lanradio_wire::control::Message;
use lanradio_wire::election::{Round, VoteRequest, VoteResponse};
use lanradio_wire::time::Instant;
use lanradio_wire::{FrameIndex, at_port};

impl Node {
    /// This node's state, as far as an election needs it.
    pub(super) fn election_view(&self) -> View {
        View {
            station: self.config.station,
            node: self.config.node,
            rank: self.rank(),
            eligible: self.session.standing.eligible,
            has_queue: *self.session.plan.origin() != Origin::Empty,
            plan: self.session.plan.digest(),
            version: self.session.plan.version(),
            http_port: self.config.http_port,
            peers: self.session.roster.len(),
            flaws: self.flaws,
        }
    }

    /// Stands for election if the leader has been silent for long enough. Returns the next deadline.
    pub(super) fn tick_election(&mut self, frames: &dyn Frames) -> Option<Instant> {
        if !self.config.standby || self.is_polling || self.relieved.is_some() {
            return None;
        }
        let mut view = self.election_view();
        let now = self.latest;
        (view.version, view.plan) = self.session.sync.candidacy(&self.session.plan);
        let following = self.role.follower_mut()?;
        let followed = following.followed();
        let leader = following.addr;
        let action = following.election.handle_timeout(
            &view,
            &followed,
            self.back_off.factor(now),
            &mut self.voter,
            &mut self.random,
            now,
        );
        match action {
            Some(Action::Send(request)) => self.send_vote_request(request, leader),
            Some(Action::TooFew(agreed)) => self.warn_of_too_few(agreed),
            Some(Action::Lead { counter, asked_at }) => {
                self.take_over(counter, "elected", asked_at);
                return Some(now);
            }
            Some(Action::Alone) => {
                self.begin_solo();
                if self.has_to_plan_alone(frames)
                    || self.supplier.needs_leader(&self.session.plan)
                    || self.misses_owner()
                {
                    self.lead_alone();
                    return Some(now);
                }
                let election = &mut self.role.follower_mut()?.election;
                election.handle_solo(&mut self.random, now);
            }
            None => {}
        }
        self.role.follower_mut()?.election.poll_timeout()
    }

    pub(super) fn handle_vote_request(&mut self, from: SocketAddr, request: &VoteRequest) {
        let stance = match &self.role {
            _ if self.is_listening() => return, // it does not know yet whether the leader is alive
            Role::Founding { .. } if self.hold == Hold::Free => Stance::Founding,
            // A held founder is no rival of the resident that resumes the station.
            Role::Founding { .. } | Role::Waiting { .. } => Stance::Waiting,
            Role::Following(following) => Stance::Following {
                followed: following.followed(),
                is_asking: following.election.is_asking(),
            },
            Role::Leading(leader) => Stance::Leading(leader.term),
            Role::Over { .. } | Role::Gone => return,
        };
        let view = self.election_view();
        let now = self.latest;
        let budget = &mut self.rate_limits.replies;
        match self
            .voter
            .handle_request(request, &view, &stance, budget, now)
        {
            Ok(Some(response)) => {
                if response.refusal.is_none()
                    && let Some(following) = self.role.follower_mut()
                {
                    following.election.handle_granted(request, view.rank, now);
                    if request.round != Round::PreVote {
                        following.covers_from = now + COVER_HOLD_OFF;
                    }
                }
                self.send_control(Some(from), Message::Reply(response));
            }
            Ok(None) => {}
            Err(doubt) => self.refuse(doubt, Some(from)),
        }
    }

    pub(super) fn handle_vote_response(&mut self, from: SocketAddr, response: &VoteResponse) {
        let Some(following) = self.role.follower_mut() else {
            return;
        };
        let followed = following.followed();
        match following.election.handle_response(response, &followed) {
            Some(Outcome::NewerPlan) if response.http_port != 0 => {
                let at = at_port(from, response.http_port);
                self.fetch_candidate_plan(at, response.plan);
            }
            // The winner stays a follower while it settles, so that its term begins after the last cover.
            Some(Outcome::Won) => {
                self.timers.listen_until = self.latest + SETTLING;
                self.timers.is_due = true;
            }
            Some(Outcome::NewerPlan) | None => {}
        }
    }

    /// Whether the queue waits for a node that is gone, or a picked radio must be reconnected. Only a leader can handle either.
    fn misses_owner(&self) -> bool {
        let plan = &self.session.plan;
        let mut owners = plan.queue().awaited_owners();
        owners.any(|owner| !self.peers().is_present(owner))
            || plan
                .scheduled(self.play_position())
                .any(|song| song.is_pick() && song.is_radio())
    }

    /// Makes a solo node the leader of a new term. It needs a term only once a command or a new node arrives.
    pub(super) fn lead_if_alone(&mut self) {
        if self.is_solo() && !self.is_listening() {
            self.lead_alone();
        }
    }

    /// This node's first frame as a leader. It follows the last frame that was on air, whatever the clock says.
    pub(super) fn first_to_lead(&self) -> FrameIndex {
        let heard = self.session.history.top().map(|top| top.plus(1));
        heard.unwrap_or(if self.is_candidate_founder() {
            self.config.first_frame
        } else {
            FrameIndex(0)
        })
    }

    /// Sends a request to the group. The heirs and the leader also get it by unicast, since a congested network drops multicast first.
    fn send_vote_request(&mut self, request: VoteRequest, leader: Option<SocketAddr>) {
        let message = Message::Ask(request);
        self.send_control(None, message.clone());
        let heirs = self
            .session
            .roster
            .heirs()
            .iter()
            .filter(|heir| **heir != self.config.node)
            .filter_map(|heir| Some(self.session.roster.get(*heir)?.addr));
        for to in heirs.chain(leader).collect::<BTreeSet<_>>() {
            self.send_control(Some(to), message.clone());
        }
    }

    fn lead_alone(&mut self) {
        if let Role::Following(following) = &self.role {
            let view = self.election_view();
            let followed = following.followed();
            let counter = following
                .election
                .next_counter(&view, &followed, &self.voter);
            self.take_over(counter, "alone", self.latest);
        }
    }

    fn take_over(&mut self, counter: u32, reason: &'static str, voted_at: Instant) {
        self.become_successor(
            counter,
            self.first_to_lead(),
            reason,
            Lease::voted(voted_at),
        );
    }

    /// True if a lone survivor cannot just follow the plan: it lacks the next frames, or the plan is about to run out.
    fn has_to_plan_alone(&self, frames: &dyn Frames) -> bool {
        let Role::Following(following) = &self.role else {
            return false;
        };
        let CoverState::Solo(cover_run) = &following.cover_state else {
            return false;
        };
        let next = cover_run.next();
        let ready = self.session.plan.ready_end(next, PLANNED_FRAMES, frames);
        let is_last = self.session.plan.is_exhausted()
            && self.session.plan.timeline.closed_end() == Some(ready);
        let lacks_clock = following.clock().is_none();
        let is_open = self.live.is_some()
            || self.session.plan.timeline.is_live()
            || self
                .session
                .plan
                .timeline
                .overlay()
                .voices_from(next)
                .next()
                .is_some();
        is_open || lacks_clock || ready == next || ready < next.plus(PLANNED_FRAMES) && !is_last
    }
}
