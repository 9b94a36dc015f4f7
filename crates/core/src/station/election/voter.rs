//! A node's votes, and its confirmations of a leader.
//!
//! Both are promises. A node has one vote for each term counter of a station. With a quorum, a node that has confirmed a leader or voted
//! for a candidate votes for nobody else during the hold time. Promises are not stored, so a new process waits before it makes any.

use std::time::Duration;

use super::view::{Followed, View};
use crate::station::budget::Budget;
use crate::station::flaws::Flaw;
use crate::station::rejections::Rejection;
use lanradio_wire::election::{MAX_HEIRS, MAX_LEAP, Refusal, Round, VoteRequest, VoteResponse};
use lanradio_wire::time::Instant;
use lanradio_wire::{NodeId, StationId, Term};

/// A voter that heard the leader within this time refuses.
pub(in crate::station) const VETO: Duration = Duration::from_millis(180);
/// How long a promise binds. It exceeds any lease that rests on it by more than clocks drift.
pub(in crate::station) const HOLD: Duration = Duration::from_millis(285);
/// How long a new process neither votes nor stands. It exceeds [`HOLD`], so the promises of a previous process have expired.
pub(in crate::station) const BOOT: Duration = Duration::from_millis(400);

/// The promises that this process has made.
#[derive(Debug)]
pub(in crate::station) struct Voter {
    started_at: Instant,
    last_vote: Option<Vote>,
    confirmed_at: Option<Instant>,
}

/// The voter's role.
#[derive(Clone, Copy, Debug)]
pub(in crate::station) enum Stance {
    Founding,
    Waiting,
    Following {
        followed: Followed,
        /// The voter is waiting for responses to a request of its own.
        is_asking: bool,
    },
    Leading(Term),
}

#[derive(Clone, Copy, Debug)]
struct Vote {
    station: StationId,
    candidate: NodeId,
    counter: u32,
    at: Instant,
}

impl Voter {
    /// The voter of a process that starts `now`.
    pub(in crate::station) fn new(now: Instant) -> Voter {
        Voter {
            started_at: now,
            last_vote: None,
            confirmed_at: None,
        }
    }

    /// Grants or refuses a request, and charges the response to `budget`. There is no response if this node has no vote.
    pub(in crate::station) fn handle_request(
        &mut self,
        request: &VoteRequest,
        view: &View,
        stance: &Stance,
        budget: &mut Budget,
        now: Instant,
    ) -> Result<Option<VoteResponse>, Rejection> {
        let is_ours = request.station == view.station;
        // A quorum may need the votes of outsiders. They cannot check a high counter, so they ignore it.
        let needs_outsiders = request.quorum > 1
            && !matches!(request.round, Round::Vote { counter } if counter > MAX_LEAP);
        let (has_vote, counter) = match stance {
            Stance::Following { followed, .. } => (
                is_ours && view.has_vote(request.quorum)
                    || view.is_founder(followed) && needs_outsiders,
                followed.term.counter,
            ),
            Stance::Leading(term) => (is_ours, term.counter),
            Stance::Waiting | Stance::Founding => (needs_outsiders, 0),
        };
        if !has_vote {
            return Ok(None);
        }
        if !budget.spend(now) {
            return Err(Rejection::Flood);
        }
        let refusal = refusal_by_role(request, view, stance, now)
            .or_else(|| self.refusal_by_promise(request, view, stance, now));
        if let (None, Round::Vote { counter }) = (refusal, request.round) {
            self.grant(request.station, request.node, counter, now);
        }
        Ok(Some(VoteResponse {
            station: request.station,
            node: view.node,
            candidate: request.node,
            attempt: request.attempt,
            round: request.round,
            refusal,
            counter: counter.max(self.counter(request.station)),
            plan: view.plan,
            version: view.version,
            http_port: view.http_port,
        }))
    }

    /// True if this node should confirm the leader of `term`. With a quorum, it must not confirm if it has voted in a later term, or might
    /// have done so before a restart.
    pub(in crate::station) fn may_confirm(
        &self,
        view: &View,
        term: Term,
        quorum: u16,
        is_successor: bool,
        now: Instant,
    ) -> bool {
        if quorum <= 1 {
            return is_successor || view.rank < MAX_HEIRS;
        }
        (is_successor || view.has_vote(quorum))
            && !self.is_booting(view, now)
            && self.counter(view.station) <= term.counter
    }

    /// Records that this node has confirmed a leader.
    pub(in crate::station) fn handle_confirmed(&mut self, now: Instant) {
        self.confirmed_at = Some(now);
    }

    /// When this node last confirmed a leader.
    pub(in crate::station) fn confirmed_at(&self) -> Option<Instant> {
        self.confirmed_at
    }

    /// The highest term counter of `station` in which this node has voted.
    pub(in crate::station) fn counter(&self, station: StationId) -> u32 {
        let vote = self.last_vote.filter(|vote| vote.station == station);
        vote.map_or(0, |vote| vote.counter)
    }

    pub(super) fn grant(
        &mut self,
        station: StationId,
        candidate: NodeId,
        counter: u32,
        at: Instant,
    ) {
        self.last_vote = Some(Vote {
            station,
            candidate,
            counter,
            at,
        });
    }

    /// When the promises that `node` has made to others expire.
    pub(super) fn free_at(&self, node: NodeId, quorum: u16) -> Instant {
        let vote = self.last_vote.filter(|vote| vote.candidate != node);
        let promised_at = self.confirmed_at.max(vote.map(|vote| vote.at));
        promised_at
            .filter(|_| quorum > 1)
            .map_or(self.started_at, |at| at + HOLD)
    }

    /// When `node` may stand at the earliest.
    pub(super) fn may_stand_at(&self, node: NodeId, quorum: u16) -> Instant {
        self.free_at(node, quorum).max(self.started_at + BOOT)
    }

    fn is_booting(&self, view: &View, now: Instant) -> bool {
        now.since(self.started_at) < BOOT && !view.flaws.has(Flaw::VotesAtOnce)
    }

    fn refusal_by_promise(
        &self,
        request: &VoteRequest,
        view: &View,
        stance: &Stance,
        now: Instant,
    ) -> Option<Refusal> {
        let quorum = match stance {
            Stance::Following { followed, .. } => followed.quorum.max(request.quorum),
            _ => request.quorum,
        };
        let binds = |at: Instant| quorum > 1 && now.since(at) < HOLD;
        let forbids = |vote: Vote| {
            let is_for_another = vote.candidate != request.node;
            let is_second_vote = vote.station == request.station
                && matches!(request.round, Round::Vote { counter }
                    if vote.counter > counter || vote.counter == counter && is_for_another);
            is_for_another && binds(vote.at) || is_second_vote && !view.flaws.has(Flaw::VoteTwice)
        };
        if self.confirmed_at.is_some_and(binds) {
            Some(Refusal::Confirmed)
        } else if self.last_vote.is_some_and(forbids) {
            Some(Refusal::Granted)
        } else {
            self.is_booting(view, now).then_some(Refusal::Young)
        }
    }
}

fn refusal_by_role(
    request: &VoteRequest,
    view: &View,
    stance: &Stance,
    now: Instant,
) -> Option<Refusal> {
    let (followed, is_asking) = match stance {
        Stance::Following {
            followed,
            is_asking,
        } if request.station == view.station => (followed, *is_asking),
        // Of two founders the lower id goes first, and both yield to a station that has been on air.
        Stance::Following { .. } | Stance::Founding => {
            let goes_later = request.term.counter == 0 && request.node > view.node;
            return goes_later.then_some(Refusal::BetterCandidate);
        }
        Stance::Waiting => return None,
        Stance::Leading(_) => return Some(Refusal::Leads),
    };
    let veto = if followed.is_idle {
        followed.claim_after - Duration::from_millis(20)
    } else {
        VETO
    };
    let follows_itself = view.follows_itself(followed);
    if now.since(followed.heard_at) < veto && !follows_itself && !view.flaws.has(Flaw::NoVeto) {
        return Some(Refusal::LeaderHeard);
    }
    if request.term.short() == followed.term.short()
        && view.version > request.version
        && (followed.has_plan || follows_itself)
    {
        return Some(Refusal::NewerPlan);
    }
    // Raft's up-to-date rule: the later term has every command that a quorum has acknowledged. A node that cannot lead does not insist.
    let by_term = followed.term.short().cmp(&request.term.short());
    let compares_terms = followed.quorum > 1 && !view.flaws.has(Flaw::ElectsStaleCandidate);
    if compares_terms && view.eligible && request.eligible && by_term.is_ne() {
        return by_term.is_gt().then_some(Refusal::BetterCandidate);
    }
    // Rank decides only between equals, or two candidates could refuse each other.
    let is_better = if view.eligible == request.eligible {
        is_asking && view.rank < usize::from(request.rank)
    } else {
        view.eligible
    };
    is_better.then_some(Refusal::BetterCandidate)
}
