//! A follower's ways to the lead: it is elected, it is the last node left, or its leader hands over. `station::election` has the vote.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::ops::ControlFlow::{Break, Continue};
use std::time::Duration;

use super::covering::COVER_HOLD_OFF;
use super::{CoverState, Follower};
use crate::station::election::{Action, Outcome, SETTLING, Stance};
use crate::station::node::flow::{Cause, Flow, Takeover, Transition};
use crate::station::node::{
    Event, Fetch, Frames, LEASE, NOTICE_FRAMES, NodeContext, NodeOutput, PLANNED_FRAMES,
};
use lanradio_wire::control::Message;
use lanradio_wire::election::{Round, VoteRequest, VoteResponse};
use lanradio_wire::time::Instant;
use lanradio_wire::{FRAME, FrameIndex, at_port};

/// The delay before the warning that there are too few nodes. An election takes less time.
const WARN_AFTER: Duration = Duration::from_secs(1);

impl Follower {
    /// Stands for election if the leader has been silent for long enough. Returns the next deadline.
    pub(super) fn tick_election(
        &mut self,
        ctx: &mut NodeContext,
        frames: &dyn Frames,
    ) -> Flow<Option<Instant>> {
        if !ctx.config.standby || ctx.copying.is_polling || ctx.departure.relieved.is_some() {
            return Continue(None);
        }
        let mut view = ctx.election_view();
        let now = ctx.now;
        (view.version, view.plan) = ctx.session.sync.candidacy(&ctx.session.plan);
        let followed = self.followed(ctx);
        let action = self.election.handle_timeout(
            &view,
            &followed,
            ctx.back_off.factor(now),
            &mut ctx.voter,
            &mut ctx.random,
            now,
        );
        match action {
            Some(Action::Send(request)) => self.send_vote_request(ctx, request),
            Some(Action::TooFew(agreed)) => self.warn_of_too_few(ctx, agreed),
            Some(Action::Lead { counter, asked_at }) => {
                return Break(self.take_over(ctx, counter, Cause::Elected, asked_at));
            }
            Some(Action::Alone) => {
                self.begin_solo(ctx);
                if self
                    .solo_outlook(ctx, frames)
                    .is_some_and(|outlook| outlook.needs_leader())
                    || ctx.supplier.needs_leader(&ctx.session.plan)
                    || self.misses_owner(ctx)
                {
                    self.lead_if_alone(ctx)?;
                }
                self.election.handle_solo(&mut ctx.random, now);
            }
            None => {}
        }
        Continue(self.election.poll_timeout())
    }

    pub(super) fn handle_vote_request(
        &mut self,
        ctx: &mut NodeContext,
        from: SocketAddr,
        request: &VoteRequest,
    ) {
        self.election.handle_other_node();
        let stance = Stance::Following {
            followed: self.followed(ctx),
            is_asking: self.election.is_asking(),
        };
        if ctx.vote(from, request, stance) {
            self.election.handle_granted(request, ctx.rank(), ctx.now);
            if request.round != Round::PreVote {
                self.covers_from = ctx.now + COVER_HOLD_OFF;
            }
        }
    }

    pub(super) fn handle_vote_response(
        &mut self,
        ctx: &mut NodeContext,
        from: SocketAddr,
        response: &VoteResponse,
    ) {
        self.election.handle_other_node();
        let followed = self.followed(ctx);
        match self.election.handle_response(response, &followed) {
            Some(Outcome::NewerPlan) if response.http_port != 0 => {
                let from = at_port(from, response.http_port);
                let request = ctx.session.sync.request(&ctx.session.plan, response.plan);
                ctx.outputs
                    .push_back(NodeOutput::Fetch(Fetch::Plan { from, request }));
            }
            // The winner stays a follower while it settles, so that its term begins after the last cover.
            Some(Outcome::Won) => {
                ctx.timers.listen_until = ctx.now + SETTLING;
                ctx.timers.is_due = true;
            }
            Some(Outcome::NewerPlan) | None => {}
        }
    }

    /// Makes a solo node the leader of a new term. It needs a term only once the plan has to change, or a new node arrives.
    pub(in crate::station::node) fn lead_if_alone(&self, ctx: &NodeContext) -> Flow {
        if !self.is_solo() || ctx.is_listening() {
            return Continue(());
        }
        let counter =
            self.election
                .next_counter(&ctx.election_view(), &self.followed(ctx), &ctx.voter);
        Break(self.take_over(ctx, counter, Cause::Alone, ctx.now))
    }

    /// The handover that this node has accepted, and when it is due.
    pub(super) fn agreed_handover(&self, ctx: &NodeContext) -> Option<(Takeover, Instant)> {
        let me = ctx.config.node;
        let now = ctx.now;
        let offer = self.offer.filter(|offer| offer.successor == me)?;
        if !ctx.session.readiness.eligible || !self.has_accepted {
            return None;
        }
        let counter = self.term.counter.saturating_add(1);
        let lease_until = match (self.quorum, offer.lease_until_us) {
            (..=1, _) => now,
            // The offer carries a lease only once the old leader has seen the acceptance, so it is certain to stop.
            (_, Some(until_us)) => self.clock()?.local_us(until_us),
            (_, None) => return None,
        };
        let due = match ctx.session.plan.timeline.slot(offer.first) {
            Some(slot) => self.clock()?.local(slot),
            // An idle station has no such frame, so take over when the old leader steps down.
            None => self.offered_at? + FRAME * NOTICE_FRAMES as u32,
        };
        let takeover = Takeover {
            counter,
            first: offer.first.max(self.first_to_lead(ctx)),
            cause: Cause::HandedOver,
            lease_until,
        };
        Some((takeover, due))
    }

    /// This node's first frame as a leader. It follows the last frame that was on air, whatever the clock says.
    pub(in crate::station::node) fn first_to_lead(&self, ctx: &NodeContext) -> FrameIndex {
        let heard = ctx.session.history.top().map(|top| top.plus(1));
        heard.unwrap_or(if self.is_candidate_founder(ctx) {
            ctx.config.first_frame
        } else {
            FrameIndex(0)
        })
    }

    pub(in crate::station::node) fn take_over(
        &self,
        ctx: &NodeContext,
        counter: u32,
        cause: Cause,
        voted_at: Instant,
    ) -> Transition {
        Transition::Lead(Takeover {
            counter,
            first: self.first_to_lead(ctx),
            cause,
            lease_until: voted_at + LEASE,
        })
    }

    /// Sends a request to the group. The heirs and the leader also get it by unicast, since a congested network drops multicast first.
    fn send_vote_request(&self, ctx: &mut NodeContext, request: VoteRequest) {
        let message = Message::Ask(request);
        ctx.send_control(None, message.clone());
        let heirs = ctx
            .session
            .roster
            .heirs()
            .iter()
            .filter(|heir| **heir != ctx.config.node)
            .filter_map(|heir| Some(ctx.session.roster.get(*heir)?.addr));
        for to in heirs.chain(self.addr).collect::<BTreeSet<_>>() {
            ctx.send_control(Some(to), message.clone());
        }
    }

    /// Warns that there are too few nodes for a quorum, once for each period without a leader.
    fn warn_of_too_few(&mut self, ctx: &mut NodeContext, agreed: usize) {
        let now = ctx.now;
        let quorum = self.quorum;
        if quorum <= 1 || self.warned_too_few || now.since(self.heard_at) < WARN_AFTER {
            return;
        }
        self.warned_too_few = true;
        ctx.emit(Event::Warning(format!(
            "waiting for a quorum: {quorum} nodes must agree (--quorum), {agreed} so far; each running send or listen counts, \
             and the music plays as soon as there are enough"
        )));
    }

    /// Whether the queue waits for a node that is gone, or a picked radio must be reconnected. Only a leader can handle either.
    fn misses_owner(&self, ctx: &NodeContext) -> bool {
        let plan = &ctx.session.plan;
        let mut owners = plan.queue().awaited_owners();
        owners.any(|owner| !ctx.peers(self.http).is_present(owner))
            || plan
                .scheduled(self.first_to_lead(ctx))
                .any(|song| song.is_pick() && song.is_radio())
    }

    /// What this node sees ahead if it plays solo.
    fn solo_outlook(&self, ctx: &NodeContext, frames: &dyn Frames) -> Option<SoloOutlook> {
        let CoverState::Solo(cover_run) = &self.cover_state else {
            return None;
        };
        let next = cover_run.next();
        let plan = &ctx.session.plan;
        let timeline = &plan.timeline;
        let ready_end = plan.ready_end(next, PLANNED_FRAMES, frames);
        Some(SoloOutlook {
            ready_frames: ready_end.since(next),
            is_rest_ready: plan.is_exhausted() && timeline.closed_end() == Some(ready_end),
            knows_slots: self.clock().is_some() && timeline.run_at(next).is_some(),
            has_live_sound: ctx.live.is_some() || timeline.is_live(),
            has_announcement: timeline.overlay().voices_from(next).next().is_some(),
            has_jump: plan.jump.is_some(),
        })
    }
}

/// What a lone survivor sees ahead in its copy of the plan.
#[derive(Clone, Copy, Debug)]
struct SoloOutlook {
    /// How many of the next frames it could send.
    ready_frames: u64,
    /// Those frames are all the music that is left.
    is_rest_ready: bool,
    /// It knows when they are due. An idle leader may have died after it scheduled them, and before it began their run.
    knows_slots: bool,
    has_live_sound: bool,
    has_announcement: bool,
    /// A jump has yet to be carried out.
    has_jump: bool,
}

impl SoloOutlook {
    /// Whether the plan has to change, which only a leader can do. Otherwise the survivor just follows it, and needs no term of its own.
    fn needs_leader(self) -> bool {
        let has_unfinished_work = self.has_live_sound || self.has_announcement || self.has_jump;
        let has_enough_frames = match self.ready_frames {
            0 => false,
            PLANNED_FRAMES.. => true,
            _ => self.is_rest_ready,
        };
        has_unfinished_work || !has_enough_frames || !self.knows_slots
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lone_survivor_leads_only_if_it_cannot_follow_the_plan() {
        const USUAL: SoloOutlook = SoloOutlook {
            ready_frames: 50,
            is_rest_ready: false,
            knows_slots: true,
            has_live_sound: false,
            has_announcement: false,
            has_jump: false,
        };
        #[rustfmt::skip]
        let table = [
            ("in the middle of a song",    USUAL,                                                         false),
            ("the plan runs out",          SoloOutlook { ready_frames: 49, ..USUAL },                     true),
            ("the last song ends",         SoloOutlook { ready_frames: 1, is_rest_ready: true, ..USUAL }, false),
            ("the last song has ended",    SoloOutlook { ready_frames: 0, is_rest_ready: true, ..USUAL }, true),
            ("the run was never started",  SoloOutlook { knows_slots: false, ..USUAL },                   true),
            ("live sound",                 SoloOutlook { has_live_sound: true, ..USUAL },                 true),
            ("an announcement",            SoloOutlook { has_announcement: true, ..USUAL },               true),
            ("a jump",                     SoloOutlook { has_jump: true, ..USUAL },                       true),
        ];
        for (name, outlook, needs_leader) in table {
            assert_eq!(outlook.needs_leader(), needs_leader, "{name}");
        }
    }
}
