//! A follower's state: its leader, rival leaders, the frames that it covers, and its own candidacy.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::time::Duration;

use crate::station::arrival_clock::ArrivalClock;
use crate::station::clock::StationClock;
use crate::station::programme::Programme;
use lanradio_wire::election::{CLAIM_AFTER, Offer, Round};
use lanradio_wire::ids::{PlanDigest, ShortTerm};
use lanradio_wire::time::Instant;
use lanradio_wire::{FrameIndex, NodeId, Term};

/// A silence after which a leader may be replaced while the station is idle and only heartbeats are sent, ten a second.
pub(super) const CLAIM_AFTER_IDLE: Duration = Duration::from_millis(500);
/// The same beyond a bridge, where nobody has anything to go on with: longer than listeners wait for the source.
const CLAIM_AFTER_BRIDGED: Duration = Duration::from_secs(6);
/// How long answers are waited for.
const ROUND: Duration = Duration::from_millis(30);
/// The same where a quorum has to agree and nobody has refused: each vote may be the one that is needed.
pub(super) const LONG_ROUND: Duration = Duration::from_millis(100);

/// What a follower knows of its leader.
#[derive(Debug)]
pub(super) struct Follower {
    /// The term that is followed. Of a leader that was only heard on the media port, the low half of the id is not known yet.
    pub(super) term: Term,
    /// The newest heartbeat's number, and when it came; none was heard before the first.
    pub(super) number: Option<u64>,
    pub(super) numbered_at: Instant,
    /// The last heartbeat, if it was not believed.
    pub(super) odd: Option<Odd>,
    /// The last frame of the leader's, if it came too early to be believed.
    pub(super) early: Option<FrameIndex>,
    /// The last frame of a heartbeat that was further ahead than can be.
    pub(super) far: Option<FrameIndex>,
    /// When this node joined, on one heartbeat.
    pub(super) joined_at: Option<Instant>,
    /// The leader before it was heard beside it, and has not fallen silent.
    pub(super) has_deposed: bool,
    /// Where the leader is reached.
    pub(super) addr: Option<SocketAddr>,
    /// Where its plan and frames can be fetched.
    pub(super) http: Option<SocketAddr>,
    /// The leader's last sign of life.
    pub(super) heard_at: Instant,
    /// The highest index that the leader itself has sent, as far as is known.
    pub(super) highest: Option<FrameIndex>,
    /// The leader's newest packet and the plan that it named.
    pub(super) newest: Option<(FrameIndex, PlanDigest)>,
    /// The leader's newest packet of which this node holds the plan.
    pub(super) base: Option<(FrameIndex, PlanDigest)>,
    /// When the leader's packets arrive.
    pub(super) frame_arrivals: ArrivalClock,
    /// When its heartbeats arrive: the grid of an idle station.
    pub(super) heartbeat_arrivals: ArrivalClock,
    pub(super) is_idle: bool,
    /// The leader is beyond a bridge.
    pub(super) is_bridged: bool,
    /// Idle frames before the run that plays.
    pub(super) idle_frames: u64,
    pub(super) offer: Option<Offer>,
    /// When the offer came.
    pub(super) offered_at: Option<Instant>,
    /// The offer names this node, and it has confirmed it.
    pub(super) has_accepted: bool,
    pub(super) quorum: u16,
    pub(super) buffer: Duration,
    /// That nobody leads, for want of nodes, was said.
    pub(super) told_too_few: bool,
    pub(super) rival: Option<Rival>,
    pub(super) told_stale_at: Option<Instant>,
    /// When a call of the leader was last answered.
    pub(super) called_at: Option<Instant>,
    pub(super) cover_state: CoverState,
    pub(super) claim: Claim,
    /// A newer plan of this term, fetched while standing for election: it is not for covering (trace 7).
    pub(super) candidate_plan: Option<Programme>,
}

impl Follower {
    pub(super) fn new(term: Term, now: Instant) -> Follower {
        Follower {
            term,
            number: None,
            numbered_at: now,
            joined_at: None,
            has_deposed: false,
            odd: None,
            early: None,
            far: None,
            addr: None,
            http: None,
            heard_at: now,
            highest: None,
            newest: None,
            base: None,
            frame_arrivals: ArrivalClock::default(),
            heartbeat_arrivals: ArrivalClock::default(),
            is_idle: false,
            is_bridged: false,
            idle_frames: 0,
            offer: None,
            offered_at: None,
            has_accepted: false,
            quorum: 1,
            told_too_few: false,
            buffer: Duration::from_millis(500),
            rival: None,
            told_stale_at: None,
            called_at: None,
            cover_state: CoverState::Listening,
            claim: Claim::default(),
            candidate_plan: None,
        }
    }

    /// The highest index that the leader itself has sent.
    pub(super) fn highest(&self) -> Option<FrameIndex> {
        self.highest
    }

    /// This node led until now, and covers for its successor.
    pub(super) fn relieve(
        &mut self,
        clock: StationClock,
        base: (FrameIndex, PlanDigest),
        offer: Offer,
        buffer: Duration,
    ) {
        self.base = Some(base);
        self.newest = self.base;
        self.keep_clock(clock, base.0);
        self.offer = Some(offer);
        self.buffer = buffer;
    }

    /// The term is this node's own, and it is not to speak: it holds this plan, and goes on on the same clock if it is elected.
    pub(super) fn lead_oneself(
        &mut self,
        clock: StationClock,
        newest: (FrameIndex, PlanDigest),
        is_idle: bool,
    ) {
        self.newest = Some(newest);
        self.is_idle = is_idle;
        self.keep_clock(clock, newest.0);
    }

    /// This node led until now: should it go on alone, it is on the same clock.
    pub(super) fn keep_clock(&mut self, clock: StationClock, highest: FrameIndex) {
        self.highest = Some(highest);
        let known_at = self.heard_at;
        self.frame_arrivals
            .handle_sample(clock.station_us(known_at), known_at);
    }

    /// The leader's clock, by its packets, or by its heartbeats before the first packet.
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
    pub(super) fn offered_to(&self, leader: u32) -> bool {
        self.offer
            .is_some_and(|offer| offer.successor.short() == leader)
    }

    /// How long a silence has to be before somebody claims.
    pub(super) fn claim_after(&self) -> Duration {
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
    pub(super) since: Instant,
    pub(super) leader_itself: bool,
}

/// A heartbeat that was not believed, because it did not fit the one before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Odd {
    pub(super) number: u64,
    pub(super) from: SocketAddr,
}

/// How far a node is on its way to lead.
#[derive(Debug, Default)]
pub(super) enum Claim {
    /// Not at all, or not again before `not_before`.
    #[default]
    None,
    /// It has been refused, or not been heard.
    Resting {
        /// When to try again.
        not_before: Instant,
        /// The highest counter that it was told of.
        told: u32,
    },
    /// It waits for answers.
    Asking(Asking),
}

/// A question that was asked, and its answers.
#[derive(Debug)]
pub(super) struct Asking {
    pub(super) round: Round,
    pub(super) attempt: u32,
    pub(super) asked_at: Instant,
    /// Copies sent so far.
    pub(super) copies: usize,
    pub(super) granted: BTreeSet<NodeId>,
    pub(super) refused: bool,
    /// The highest counter that it was told of.
    pub(super) told: u32,
}

impl Asking {
    /// How long answers are waited for.
    pub(super) fn waits(&self, quorum: u16) -> Duration {
        let is_needed = self.granted.len() + 1 < usize::from(quorum);
        if is_needed && !self.refused {
            LONG_ROUND
        } else {
            ROUND
        }
    }
}

impl Claim {
    pub(super) fn is_asking(&self) -> bool {
        matches!(self, Claim::Asking(_))
    }

    pub(super) fn is_pre_voting(&self) -> bool {
        matches!(self, Claim::Asking(asking) if asking.round == Round::PreVote)
    }

    /// Forgets a question that was asked long ago, and its answers.
    pub(super) fn abandon(&mut self) {
        if let Claim::Asking(Asking { asked_at, told, .. }) = *self {
            *self = Claim::Resting {
                not_before: asked_at,
                told,
            };
        }
    }

    pub(super) fn told(&self) -> u32 {
        match self {
            Claim::None => 0,
            Claim::Resting { told, .. } => *told,
            Claim::Asking(asking) => asking.told,
        }
    }
}

/// What a follower sends.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) enum CoverState {
    /// Nothing.
    #[default]
    Listening,
    /// What the leader does not.
    Covering(CoverRun),
    /// Everything: nobody else is heard.
    Solo(CoverRun),
}

/// What was sent in place of the leader.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct CoverRun {
    /// Everything before this frame is settled.
    pub(super) next: FrameIndex,
    pub(super) last: FrameIndex,
    pub(super) sent: u64,
}

impl CoverRun {
    pub(super) fn beginning_at(first: FrameIndex) -> CoverRun {
        CoverRun {
            next: first,
            last: first,
            sent: 0,
        }
    }

    /// The next frame to be settled.
    pub(super) fn next(&self) -> FrameIndex {
        self.next
    }
}
