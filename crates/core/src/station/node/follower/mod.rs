//! The follower role: it tracks its leader, and replaces it if it falls silent.
//!
//! * `receiving`: the leader's frames and heartbeats; `plausibility`: whether to believe them; `succession`: which of several to follow
//! * `readiness`: whether it could take over; `covering`: frames for a silent leader; `candidacy`: taking over

mod candidacy;
mod covering;
mod plausibility;
mod readiness;
mod receiving;
mod succession;

use std::net::SocketAddr;
use std::ops::ControlFlow::{Break, Continue};
use std::time::Duration;

use super::flow::{Flow, Transition};
use super::{Frames, HEARTBEAT, HORIZON_FRAMES, NodeContext};
use crate::station::arrival_clock::ArrivalClock;
use crate::station::clock::StationClock;
use crate::station::election::{Election, Followed};
use crate::station::plausibility::Plausibility;
use lanradio_wire::cut::{Cut, ShortCut};
use lanradio_wire::election::{CLAIM_AFTER, Offer};
use lanradio_wire::ids::ShortTerm;
use lanradio_wire::time::Instant;
use lanradio_wire::{FrameIndex, PlanDigest, Term};

/// The number of heirs that cover. The others only stand for election.
pub(super) const COVERERS: usize = 3;
/// The claim time of an idle station, whose leader sends only ten heartbeats a second.
pub(super) const CLAIM_AFTER_IDLE: Duration = Duration::from_millis(500);
/// The claim time behind a bridge, where nobody holds the music. It is longer than listeners wait for the source.
const CLAIM_AFTER_BRIDGED: Duration = Duration::from_secs(6);

/// What a follower knows of its leader.
#[derive(Debug)]
pub(super) struct Follower {
    /// The followed term. Media packets carry only the high half of the leader's id, so the rest is 0 until a heartbeat arrives.
    pub(super) term: Term,
    /// When this node began to follow that term.
    pub(super) started_at: Instant,
    plausibility: Plausibility,
    /// When the heartbeat arrived with which this node joined the station.
    pub(super) joined_at: Option<Instant>,
    /// This leader replaced one that was still on air.
    pub(super) has_deposed: bool,
    /// The leader's control address.
    pub(super) addr: Option<SocketAddr>,
    /// The address of its node API, which serves its plan and frames.
    pub(super) http: Option<SocketAddr>,
    /// The leader's last sign of life.
    pub(super) heard_at: Instant,
    /// The end and the length of the last short pause between two signs of life.
    last_pause: Option<(Instant, Duration)>,
    /// The highest index that the leader itself has sent, as far as is known.
    highest: Option<FrameIndex>,
    /// The leader's newest packet and the plan that it named.
    pub(super) newest: Option<(FrameIndex, PlanDigest)>,
    /// The leader's newest packet whose plan this node holds. The cover horizon is counted from here.
    pub(super) base: Option<(FrameIndex, PlanDigest)>,
    /// The arrival grid of the leader's frames.
    frame_arrivals: ArrivalClock,
    /// This node was solo before this term, and has yet to compare its grid with a packet from the leader.
    has_solo_grid: bool,
    /// The arrival grid of its heartbeats, which is all that an idle station has.
    heartbeat_arrivals: ArrivalClock,
    pub(super) is_idle: bool,
    /// The leader is beyond a bridge.
    pub(super) is_bridged: bool,
    /// The number of idle slots before the current run.
    idle_frames: u64,
    /// The leader's handover offer.
    pub(super) offer: Option<Offer>,
    /// When the offer arrived.
    offered_at: Option<Instant>,
    /// The offer names this node, and it has confirmed it.
    has_accepted: bool,
    pub(super) quorum: u16,
    pub(super) buffer: Duration,
    /// The user has been warned that there are too few nodes for a quorum.
    warned_too_few: bool,
    rival: Option<Rival>,
    /// When this node last sent a `Stale` message.
    stale_sent_at: Option<Instant>,
    pub(super) cover_state: CoverState,
    /// No frame is covered before this, because a new leader is about to send those that are overdue.
    covers_from: Instant,
    /// When the last frame of any other node arrived.
    last_frame_at: Option<Instant>,
    pub(super) election: Election,
    /// The edition of the plan in the leader's last heartbeat.
    pub(super) edition: u64,
    /// The latest cut that the leader has announced.
    cut: Option<Cut>,
    /// Until then, frames may be waiting behind the backlog of that cut.
    catches_up_at: Instant,
}

impl Follower {
    pub(super) fn new(term: Term, now: Instant) -> Follower {
        Follower {
            term,
            started_at: now,
            plausibility: Plausibility::default(),
            joined_at: None,
            has_deposed: false,
            addr: None,
            http: None,
            heard_at: now,
            last_pause: None,
            highest: None,
            newest: None,
            base: None,
            frame_arrivals: ArrivalClock::default(),
            has_solo_grid: false,
            heartbeat_arrivals: ArrivalClock::default(),
            is_idle: false,
            is_bridged: false,
            idle_frames: 0,
            offer: None,
            offered_at: None,
            has_accepted: false,
            quorum: 1,
            warned_too_few: false,
            buffer: Duration::from_millis(500),
            rival: None,
            stale_sent_at: None,
            cover_state: CoverState::Listening,
            covers_from: now,
            last_frame_at: None,
            election: Election::default(),
            edition: 0,
            cut: None,
            catches_up_at: Instant::default(),
        }
    }

    /// Runs one turn.
    pub(super) fn handle_timeout(&mut self, ctx: &mut NodeContext, frames: &dyn Frames) -> Flow {
        self.watch_leader(ctx, frames)?;
        if ctx.awaits_leader() {
            self.lead_if_alone(ctx)?;
        }
        Continue(())
    }

    /// Stands for election, covers, or takes over, if that is due.
    pub(super) fn watch_leader(&mut self, ctx: &mut NodeContext, frames: &dyn Frames) -> Flow {
        self.assess(ctx, frames);
        let election_at = self.tick_election(ctx, frames)?;
        let cover_at = self.cover(ctx, frames);
        let handover_at = match self.agreed_handover(ctx) {
            Some((takeover, due)) if ctx.now >= due => {
                return Break(Transition::Lead(takeover));
            }
            handover => handover.map(|(_, due)| due),
        };
        ctx.timers.leader_missed_at = [election_at, cover_at, handover_at]
            .into_iter()
            .flatten()
            .min();
        Continue(())
    }

    /// Whether the followed term is this node's own: it is founding a station, or has lost its lease.
    pub(super) fn follows_itself(&self, ctx: &NodeContext) -> bool {
        self.term.leader == ctx.config.node
    }

    /// Whether this node founds a station with a quorum, and is not elected yet.
    pub(super) fn is_candidate_founder(&self, ctx: &NodeContext) -> bool {
        self.follows_itself(ctx) && self.term.counter == 0
    }

    /// Whether this node is sending frames because it hears no other node.
    pub(super) fn is_solo(&self) -> bool {
        matches!(self.cover_state, CoverState::Solo(_))
    }

    /// Whether the leader has been silent for so long that another node should have replaced it.
    pub(super) fn is_leader_overdue(&self, now: Instant) -> bool {
        now.since(self.heard_at) > self.claim_after() + HEARTBEAT
    }

    /// The highest index that the leader itself has sent.
    pub(super) fn highest(&self) -> Option<FrameIndex> {
        self.highest
    }

    /// Sets the state of a leader that has just handed over, so that it can cover for its successor.
    pub(super) fn relieve(
        &mut self,
        clock: StationClock,
        base: (FrameIndex, PlanDigest),
        offer: Offer,
    ) {
        self.base = Some(base);
        self.newest = self.base;
        self.keep_clock(clock, base.0);
        self.offer = Some(offer);
    }

    /// Sets the state of a node that follows its own term, and so must not send. If it is elected, it continues with this plan and clock.
    pub(super) fn follow_own_term(
        &mut self,
        clock: StationClock,
        newest: (FrameIndex, PlanDigest),
        is_idle: bool,
    ) {
        self.newest = Some(newest);
        self.is_idle = is_idle;
        self.keep_clock(clock, newest.0);
    }

    /// Keeps the clock of a leader that has stepped down, in case it has to continue alone.
    pub(super) fn keep_clock(&mut self, clock: StationClock, highest: FrameIndex) {
        self.highest = Some(highest);
        let known_at = self.heard_at;
        self.frame_arrivals
            .handle_sample(clock.station_us(known_at), known_at);
    }

    /// The leader's clock, estimated from its frames, or from its heartbeats before the first frame.
    pub(super) fn clock(&self) -> Option<StationClock> {
        self.frame_arrivals
            .clock()
            .or_else(|| self.heartbeat_arrivals.clock())
    }

    /// The plan that the leader named last.
    pub(super) fn named_plan(&self) -> Option<PlanDigest> {
        self.newest.map(|(_, plan)| plan)
    }

    /// Whether the leader has named `leader` as its successor.
    fn offered_to(&self, leader: u32) -> bool {
        self.offer
            .is_some_and(|offer| offer.successor.short() == leader)
    }

    /// Whether this node gives a silent leader's live sound time to return, instead of covering. With a quorum, the lease ends too soon.
    pub(super) fn waits_for_live(&self, ctx: &NodeContext) -> bool {
        let timeline = &ctx.session.plan.timeline;
        let is_on_air = self.base.is_some_and(|(base, _)| timeline.is_live_at(base));
        is_on_air && timeline.is_live() && self.quorum <= 1 && ctx.live.is_none()
    }

    /// The last frame for which this node's copy of the plan is certain.
    pub(super) fn horizon(&self, ctx: &NodeContext) -> Option<FrameIndex> {
        let (base, _) = self.base?;
        let horizon = base.plus(HORIZON_FRAMES);
        let own = ctx.session.plan.timeline.last_cut().short();
        match self.cut.and_then(|cut| cut.first_stale(own)) {
            Some(stale) => Some(horizon.min(stale.minus(1))),
            None => Some(horizon),
        }
    }

    /// Whether a cut has replaced frame `index` of a plan whose last cut was `other`.
    pub(super) fn is_replaced(&self, other: ShortCut, index: FrameIndex) -> bool {
        self.cut.is_some_and(|cut| cut.replaces(other, index))
    }

    /// The leader's state, as far as an election needs it.
    fn followed(&self, ctx: &NodeContext) -> Followed {
        Followed {
            term: self.term,
            quorum: self.quorum,
            heard_at: self.heard_at,
            claim_after: self.claim_after(),
            is_idle: self.is_idle,
            is_irreplaceable: self.waits_for_live(ctx),
            has_plan: self.base.is_some(),
        }
    }

    /// How long the leader must be silent before anybody stands for election.
    fn claim_after(&self) -> Duration {
        if self.is_bridged {
            CLAIM_AFTER_BRIDGED
        } else if self.is_idle {
            CLAIM_AFTER_IDLE
        } else {
            CLAIM_AFTER
        }
    }
}

/// Another leader, with a higher term.
#[derive(Debug)]
pub(super) struct Rival {
    pub(super) term: ShortTerm,
    since: Instant,
    /// That leader itself has been heard, and not only covers in its term.
    leader_itself: bool,
}

/// Whether a follower sends frames in its leader's place.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) enum CoverState {
    /// It sends no frames.
    #[default]
    Listening,
    /// It sends the frames that the leader fails to send.
    Covering(CoverRun),
    /// It sends all frames, because it hears no other node.
    Solo(CoverRun),
}

impl CoverState {
    fn run_mut(&mut self) -> Option<&mut CoverRun> {
        match self {
            CoverState::Listening => None,
            CoverState::Covering(run) | CoverState::Solo(run) => Some(run),
        }
    }
}

/// The progress of one period of covering.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct CoverRun {
    /// All earlier frames have been sent or skipped.
    next: FrameIndex,
    last: FrameIndex,
    sent: u64,
}

impl CoverRun {
    fn beginning_at(first: FrameIndex) -> CoverRun {
        CoverRun {
            next: first,
            last: first,
            sent: 0,
        }
    }

    /// The next frame to send or skip.
    pub(super) fn next(&self) -> FrameIndex {
        self.next
    }
}
