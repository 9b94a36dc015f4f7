//! A follower's handling of its leader's messages.
//!
//! Only progress counts as a sign of life, so a leader that repeats itself counts as silent (trace 3). Only the leader's own packets
//! advance a follower's state. The newest of them, with the plan that it names, is the *base* from which the cover horizon is counted.

use std::net::SocketAddr;
use std::ops::ControlFlow::{Break, Continue};
use std::time::Duration;

use super::Follower;
use super::succession::Relation;
use crate::station::election::Election;
use crate::station::flaws::Flaw;
use crate::station::node::flow::{Flow, FormerLoop, Transition};
use crate::station::node::plausibility::{SOLO, compare, is_final};
use crate::station::node::{Event, HORIZON_FRAMES, NodeContext, PLANNED_FRAMES, Verdict};
use crate::station::rejections::Rejection;
use lanradio_wire::command::Hush;
use lanradio_wire::control::{Heartbeat, Message, State};
use lanradio_wire::cut::Cut;
use lanradio_wire::election::{CLAIM_AFTER, GRACE, Offer};
use lanradio_wire::media::{Flags, MediaPacket};
use lanradio_wire::probe::Time;
use lanradio_wire::time::Instant;
use lanradio_wire::{FrameIndex, NodeId, PlanDigest, Slot, Term, at_port};

/// By how many cover horizons a packet, or a known leader's heartbeat, may be ahead of the newest frame heard.
const HORIZONS: u64 = 8;

impl Follower {
    /// Handles a control message. Returns true if it is accepted.
    pub(in crate::station::node) fn handle_message(
        &mut self,
        ctx: &mut NodeContext,
        from: SocketAddr,
        message: &Message,
        arrived: Instant,
    ) -> Flow<bool> {
        if ctx.rejects_term(self.term, from, message) {
            if let Message::Heartbeat(_) = message {
                self.abandon_leader(ctx)?;
            }
            return Continue(false);
        }
        match message {
            Message::Heartbeat(beat) if beat.station == ctx.config.station => {
                return self.handle_heartbeat(ctx, from, beat, arrived);
            }
            Message::Heartbeat(beat) if self.is_candidate_founder(ctx) && !is_final(beat) => {
                ctx.report_joining(from, beat);
                return Break(Transition::join(beat, arrived, FormerLoop::Drop));
            }
            Message::Hush(hush) => return Continue(self.handle_hush(ctx, from, hush)),
            Message::Hello(hello) => self.handle_hello(ctx, from, hello)?,
            Message::Ask(request) => self.handle_vote_request(ctx, from, request),
            Message::Reply(response) => self.handle_vote_response(ctx, from, response),
            Message::Time(time) => self.handle_time(ctx, from, time, arrived),
            _ => return Continue(false),
        }
        Continue(true)
    }

    /// Handles a media packet of this station.
    pub(in crate::station::node) fn handle_media(
        &mut self,
        ctx: &mut NodeContext,
        packet: &MediaPacket<'_>,
        arrived: Instant,
    ) -> Verdict {
        let element = packet.element;
        if let Err(verdict) = ctx.check_term(self.term, element.term) {
            return verdict;
        }
        let index = ctx.session.numbering.index(element.index_high, packet.seq);
        let solo = element.flags.has(Flags::SOLO);
        let cover = element.flags.has(Flags::COVER);
        let by_term = compare((self.term, self.named_plan()), element.term, element.plan);
        let stands_in = solo || cover;
        // Correct the grid first. If this node's clock has stood still, the checks below would reject every solo frame as too early.
        if solo
            && element.term >= self.term.short()
            && let Some(slot) = self.slot_of(ctx, packet, index)
        {
            self.recover_lost_time(index, slot, arrived);
        }
        if !self.is_plausible_index(ctx, index, HORIZONS, arrived)
            || stands_in && self.is_cover_early(ctx, index, arrived)
        {
            ctx.refuse(Rejection::Frame, None);
            return if solo { SOLO } else { by_term };
        }
        if stands_in {
            self.election.handle_other_node();
        }
        self.last_frame_at = Some(arrived);
        // Any packet of a frame suppresses covers of it (trace 11).
        if solo {
            if arrived.since(self.heard_at) < CLAIM_AFTER {
                return SOLO;
            }
            ctx.session.history.count(index, packet.payload.len());
            return Verdict::Followed;
        }
        match self.classify_term(ctx, element.term, !cover, arrived) {
            Relation::Stale => return by_term,
            Relation::Rival => {
                if !self.is_cover_early(ctx, index, arrived) {
                    ctx.session.history.count(index, packet.payload.len());
                }
                return by_term;
            }
            Relation::Adopt => {
                let leader = NodeId(u64::from(element.term.leader) << 32);
                let counter = element.term.counter;
                self.adopt(ctx, Term { counter, leader }, arrived);
            }
            Relation::Followed => {}
        }
        if cover && self.is_replaced(element.cut, index) {
            return Verdict::Followed; // the frame is still to be covered
        }
        if cover {
            ctx.session.history.count(index, packet.payload.len());
            if ctx.has(Flaw::CoverIsLife) {
                self.sign_of_life(ctx, arrived);
            }
            return Verdict::Followed;
        }
        self.handle_leaders_frame(ctx, packet, index, arrived)
    }

    /// Handles a frame that the leader itself has sent.
    fn handle_leaders_frame(
        &mut self,
        ctx: &mut NodeContext,
        packet: &MediaPacket<'_>,
        index: FrameIndex,
        arrived: Instant,
    ) -> Verdict {
        let element = packet.element;
        let slot = self.slot_of(ctx, packet, index);
        let digest = ctx.session.plan.digest();
        if slot.is_some_and(|slot| self.is_early(index, slot, arrived)) {
            ctx.refuse(Rejection::Frame, None);
            return Verdict::Unknown;
        }
        ctx.session.history.count(index, packet.payload.len());
        if self.highest.is_some_and(|highest| index <= highest) {
            return Verdict::Followed; // a duplicate or a reordered packet is not progress
        }
        self.highest = Some(index);
        self.newest = Some((index, element.plan));
        self.is_idle = false;
        if element.plan == digest {
            self.base = self.newest;
        }
        let is_overdue = self
            .cut
            .is_some_and(|cut| cut.may_be_overdue(element.cut, index));
        if let Some(slot) = slot.filter(|_| !is_overdue) {
            self.check_solo_grid(slot.due_us(), arrived);
            self.frame_arrivals.handle_arrival(slot, arrived);
        }
        self.sign_of_life(ctx, arrived);
        Verdict::Followed
    }

    /// The slot that a packet's timestamp names; `None` if the timestamp is invalid, or implies a pause of over 5.8 hours (2²⁰ slots).
    fn slot_of(
        &self,
        ctx: &NodeContext,
        packet: &MediaPacket<'_>,
        index: FrameIndex,
    ) -> Option<Slot> {
        let expected = index.0 + self.idle_frames;
        ctx.session
            .numbering
            .slot(Slot(expected), packet.timestamp)
            .filter(|slot| slot.0 < expected + (1 << 20))
    }

    /// Handles a heartbeat of this station. Returns true if it is the followed leader's newest.
    pub(super) fn handle_heartbeat(
        &mut self,
        ctx: &mut NodeContext,
        from: SocketAddr,
        beat: &Heartbeat,
        arrived: Instant,
    ) -> Flow<bool> {
        let last = beat.next.0.checked_sub(1).map(FrameIndex);
        // A leader's first heartbeat has no earlier one to be checked against, so it must continue closely from the frames already heard.
        let is_first = !(self.plausibility.has_heartbeat() && self.term == beat.term);
        let horizons = if is_first { 1 } else { HORIZONS };
        if let Some(last) =
            last.filter(|last| !self.is_plausible_index(ctx, *last, horizons, arrived))
            && !self.plausibility.handle_far_heartbeat(last, beat)
        {
            ctx.refuse(Rejection::Frame, Some(from));
            self.abandon_leader(ctx)?;
            return Continue(false);
        }
        match self.classify_term(ctx, beat.term.short(), true, arrived) {
            Relation::Stale => {
                self.send_stale(ctx, from, beat, arrived);
                self.abandon_leader(ctx)?;
                return Continue(false);
            }
            Relation::Rival => return Continue(false),
            Relation::Adopt => self.adopt(ctx, beat.term, arrived),
            Relation::Followed => {}
        }
        if !self.check_heartbeat(ctx, from, beat, arrived) {
            return Continue(false); // trace 6
        }
        self.record_leader(ctx, from, beat, arrived);
        if self
            .cut
            .is_none_or(|known| beat.cut.is_newer(beat.next, known))
        {
            self.record_cut(ctx, beat.cut);
        }
        let has_advanced = self.record_position(ctx, last, beat.plan, is_first);
        if let State::Over(reason) = beat.state {
            ctx.emit(Event::OffAir { reason });
            return Break(Transition::StationEnded(reason));
        }
        if has_advanced || beat.state == State::Idle {
            self.sign_of_life(ctx, arrived);
        }
        ctx.confirm(from, beat);
        Continue(true)
    }

    /// Records what a heartbeat says about the leader and its station.
    fn record_leader(
        &mut self,
        ctx: &mut NodeContext,
        from: SocketAddr,
        beat: &Heartbeat,
        arrived: Instant,
    ) {
        let me = ctx.config.node;
        let eligible = ctx.session.readiness.eligible;

        self.term = beat.term;
        let succession = &beat.succession;
        let http_port = Some(succession.http_port).filter(|port| *port != 0);
        self.addr = Some(from);
        self.http = http_port.map(|port| at_port(from, port));
        let identity = |offer: Option<Offer>| offer.map(|offer| (offer.successor, offer.first));
        if identity(self.offer) != identity(succession.offer) {
            self.offered_at = Some(arrived);
        }
        self.offer = succession.offer;
        let is_named = succession.offer.is_some_and(|offer| offer.successor == me);
        self.has_accepted = is_named && (eligible || self.has_accepted);
        if let Some(run) = beat.run {
            self.idle_frames = run.starts_at.0.saturating_sub(run.first.0);
        }
        self.quorum = succession.quorum;
        self.edition = succession.version;
        self.is_bridged = succession.is_bridged;
        self.buffer = Duration::from_millis(u64::from(beat.buffer_ms));
        self.is_idle = beat.state != State::Playing;
        self.check_solo_grid(beat.sent_at_us, arrived);
        self.heartbeat_arrivals
            .handle_sample(beat.sent_at_us, arrived);
        if beat.state == State::Idle {
            // Clocks drift apart during a long pause, and there are no frames to measure the drift.
            self.frame_arrivals.reset();
        }
        ctx.session.roster.set_heirs(&beat.succession.heirs);
        ctx.session.roster.handle_leader(beat, from, ctx.now);
    }

    /// Records the `last` frame and the plan that a heartbeat names. Returns true if the leader has advanced.
    fn record_position(
        &mut self,
        ctx: &mut NodeContext,
        last: Option<FrameIndex>,
        named: PlanDigest,
        is_first: bool,
    ) -> bool {
        let digest = ctx.session.plan.digest();
        let progress = last > self.highest;
        self.highest = self.highest.max(last);
        if progress || self.newest.is_none() || self.is_idle {
            let index = last
                .unwrap_or(FrameIndex(0))
                .max(self.highest.unwrap_or_default());
            self.newest = Some((index, named));
            if named == digest {
                self.base = self.newest;
            }
        } else if let Some((_, plan)) = self
            .newest
            .as_mut()
            .filter(|(index, _)| Some(*index) == last)
        {
            *plan = named; // the plan has changed since that packet
        }
        // Frames beyond what covers can explain come from a part of the network that played on while this leader's part was paused.
        if let Some(highest) = self.highest
            && (is_first || ctx.session.history.top() > Some(highest.plus(2 * HORIZON_FRAMES)))
        {
            ctx.session.history.forget_after(highest);
        }

        if let Some(last) = last {
            ctx.session.history.insert(last);
        }
        progress
    }

    /// Records that the leader is alive, which ends covering and any candidacy.
    fn sign_of_life(&mut self, ctx: &mut NodeContext, arrived: Instant) {
        self.stop_covering(ctx);
        self.record_pause(arrived);
        self.heard_at = self.heard_at.max(arrived);
        self.election = Election::default();
        ctx.session.sync.set_candidate(None);
        self.rival
            .take_if(|rival| arrived.since(rival.since) > GRACE * 5);
    }

    /// Returns whether the Hush comes from the followed leader, and is therefore to be obeyed.
    fn handle_hush(&mut self, ctx: &mut NodeContext, from: SocketAddr, hush: &Hush) -> bool {
        let is_from_leader =
            (self.addr, self.term, ctx.config.station) == (Some(from), hush.term, hush.station);
        // The leader may be ahead of the frames heard from it, but never by more than it schedules.
        let limit = self.first_to_lead(ctx).plus(2 * PLANNED_FRAMES);
        let is_plausible = is_from_leader && hush.until.max(hush.cut.until) <= limit;
        if !is_plausible || self.cut.is_some_and(|known| hush.cut.number < known.number) {
            return false;
        }
        ctx.session.hushed = hush.from..hush.until;
        self.record_cut(ctx, hush.cut);
        true
    }

    fn record_cut(&mut self, ctx: &NodeContext, cut: Cut) {
        if self.cut.replace(cut).is_some_and(|before| before != cut) {
            ctx.session.mixed.forget_replaced(cut);
            self.last_frame_at = Some(ctx.now);
            self.catches_up_at = ctx.now + self.buffer / 2;
        }
    }

    fn handle_time(
        &mut self,
        ctx: &mut NodeContext,
        from: SocketAddr,
        time: &Time,
        arrived: Instant,
    ) {
        if (self.addr, self.term) == (Some(from), time.term)
            && time.station == ctx.config.station
            && let Err(doubt) = ctx.session.clock.handle_time(time, arrived)
        {
            ctx.refuse(doubt, Some(from));
        }
    }
}
