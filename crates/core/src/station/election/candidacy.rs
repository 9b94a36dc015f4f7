//! A follower's candidacy when its leader falls silent.
//!
//! The candidate first asks whether the others would vote for it. This pre-vote disturbs nobody, and any node that has just heard the
//! leader refuses. Only then does it ask for votes in a new term. Covers are on air meanwhile, so there is no hurry. If nobody answers and
//! the quorum is 1, the survivor continues alone. A candidate that can hear other nodes waits longer for an answer, because on a slow link
//! they would otherwise all continue alone, and their streams would keep that link full.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;
use std::time::Duration;

use super::view::{Followed, View};
use super::voter::Voter;
use crate::station::flaws::Flaw;
use crate::station::random::Random;
use lanradio_wire::NodeId;
use lanradio_wire::election::{
    MAX_HEIRS, MAX_LEAP, MAX_QUORUM, Refusal, Round, VoteRequest, VoteResponse,
};
use lanradio_wire::time::Instant;

/// How much longer each heir waits than the one before it, both to cover and to stand.
pub(in crate::station) const RANK_STEP: Duration = Duration::from_millis(5);
/// The winner's pause before it sends. Covers of the old term are in transit, and a node that heard the new term first would drop them.
pub(in crate::station) const SETTLING: Duration = Duration::from_millis(5);
/// When the copies of a request are sent, since any of them can be lost.
const COPIES_MS: [u64; 5] = [0, 8, 15, 40, 70];
/// How long a candidate waits for responses.
pub(in crate::station) const ROUND: Duration = Duration::from_millis(30);
/// How long it waits while nobody has refused and the quorum is incomplete.
const LONG_ROUND: Duration = Duration::from_millis(100);
/// The longest wait for a first answer. It exceeds the round trip of any link that can carry the music.
const MAX_ROUND: Duration = Duration::from_millis(800);
/// The delay after a refused pre-vote. All retry delays are random, or two candidates would keep colliding.
const RETRY_REFUSED_MS: RangeInclusive<u64> = 30..=70;
/// The delay after an unanswered pre-vote.
const RETRY_UNANSWERED_MS: RangeInclusive<u64> = 200..=300;
/// The delay after a pre-vote with too few votes for the quorum.
const RETRY_TOO_FEW_MS: RangeInclusive<u64> = 50..=150;
/// The delay after a lost vote.
const RETRY_DEFEATED_MS: RangeInclusive<u64> = 30..=90;
/// The extra wait of a node that does not hold the next seconds of music, since another node may.
const NOT_ELIGIBLE: Duration = Duration::from_millis(150);
/// The extra wait of a node that is not an heir.
const NOT_NAMED: Duration = Duration::from_millis(200);
/// The least wait of a node that has not fetched the queue yet. It has no music to continue, so replacing a leader that has only stalled
/// would do nothing but harm: the station would end, or a restarted sender would add its songs a second time.
const NO_QUEUE: Duration = Duration::from_secs(3);
/// The least wait before music replaces live sound. A short outage of the network is more likely than the death of the source.
pub(in crate::station) const LIVE_GRACE: Duration = Duration::from_secs(1);
/// How long a node yields to a candidate: long enough for that one to request votes, or to be heard as the leader.
const GIVES_WAY: Duration = Duration::from_millis(60);

/// One follower's attempts to replace its leader.
#[derive(Debug, Default)]
pub(in crate::station) struct Election {
    phase: Phase,
    /// The highest term counter that a voter has reported.
    highest_counter: u32,
    /// How long a round waits for its first answer. It is zero until another node has been heard, and doubles with each unanswered round.
    answer_timeout: Duration,
    wake_at: Option<Instant>,
}

/// What the node has to do after [`Election::handle_timeout`].
#[derive(Debug)]
pub(in crate::station) enum Action {
    /// Send this request to the group, the heirs and the leader.
    Send(VoteRequest),
    /// Report that only this many nodes agreed, which is less than the quorum.
    TooFew(usize),
    /// Nobody answered, and the quorum is 1. Take over, or call [`Election::handle_solo`].
    Alone,
    /// Lead the term with this counter. The voters are bound from `asked_at`.
    Lead { counter: u32, asked_at: Instant },
}

/// The result of handling a vote response.
#[derive(Debug)]
pub(in crate::station) enum Outcome {
    /// The voter holds a newer plan, which the candidate has to fetch.
    NewerPlan,
    /// This node has enough votes. It listens for [`SETTLING`], and then gets [`Action::Lead`].
    Won,
}

#[derive(Debug, Default)]
enum Phase {
    /// The node has neither stood nor yielded since it last heard the leader.
    #[default]
    Idle,
    /// A round has failed or was abandoned, or the node yields to another candidate.
    Resting {
        until: Instant,
    },
    Asking(Ballot),
    /// The vote is won, and covers of the old term may still be in transit.
    Won {
        counter: u32,
        asked_at: Instant,
    },
}

/// One round and its responses.
#[derive(Debug)]
struct Ballot {
    round: Round,
    attempt: u32,
    asked_at: Instant,
    copies_sent: usize,
    granted: BTreeSet<NodeId>,
    is_refused: bool,
}

impl Election {
    /// Starts, repeats or ends a round if that is due. `back_off` multiplies the claim time.
    pub(in crate::station) fn handle_timeout(
        &mut self,
        view: &View,
        followed: &Followed,
        back_off: u32,
        voter: &mut Voter,
        random: &mut Random,
        now: Instant,
    ) -> Option<Action> {
        let answer_timeout = self.answer_timeout;
        if let Phase::Asking(ballot) = &self.phase
            && ballot.is_unanswered()
            && now >= ballot.ends_at(followed.quorum, answer_timeout)
        {
            self.answer_timeout = (answer_timeout * 2).min(MAX_ROUND);
        }
        let is_vote = match &self.phase {
            &Phase::Won { counter, asked_at } => return Some(Action::Lead { counter, asked_at }),
            Phase::Asking(ballot) if now < ballot.ends_at(followed.quorum, answer_timeout) => {
                return self.repeat_request(view, followed, now);
            }
            Phase::Asking(ballot) if ballot.is_unopposed(followed.quorum) => {
                self.wake_at = Some(now);
                return Some(Action::Alone);
            }
            Phase::Asking(ballot) => {
                let is_free = now >= voter.free_at(view.node, followed.quorum);
                if let Some(delay_ms) = ballot.retry_delay_ms(followed.quorum, is_free) {
                    let agreed = ballot.agreed();
                    self.rest(now + random.wait_ms(delay_ms));
                    let too_few = agreed < usize::from(followed.quorum);
                    return too_few.then_some(Action::TooFew(agreed));
                }
                true
            }
            Phase::Idle | Phase::Resting { .. } => {
                let mut at = followed.heard_at + required_silence(view, followed, back_off);
                at = at.max(voter.may_stand_at(view.node, followed.quorum));
                if let Phase::Resting { until } = self.phase {
                    at = at.max(until);
                }
                if now < at {
                    self.wake_at = Some(at);
                    return None;
                }
                view.flaws.has(Flaw::NoPreVote)
            }
        };
        let round = if is_vote {
            let counter = self.next_counter(view, followed, voter);
            voter.grant(view.station, view.node, counter, now);
            Round::Vote { counter }
        } else {
            Round::PreVote
        };
        tracing::debug!(?round, term = %followed.term, "asking");
        self.phase = Phase::Asking(Ballot::new(round, random.bits() as u32, now));
        self.repeat_request(view, followed, now)
    }

    /// Call this after [`Action::Alone`] if the node plays solo without a term. It keeps sending pre-votes, in case others return.
    pub(in crate::station) fn handle_solo(&mut self, random: &mut Random, now: Instant) {
        self.rest(now + random.wait_ms(RETRY_UNANSWERED_MS));
    }

    /// Records that another node has been heard since the leader fell silent. An answer can be expected, even if it is slow.
    pub(in crate::station) fn handle_other_node(&mut self) {
        self.answer_timeout = self.answer_timeout.max(LONG_ROUND);
    }

    /// Counts a voter's response to the current round.
    pub(in crate::station) fn handle_response(
        &mut self,
        response: &VoteResponse,
        followed: &Followed,
    ) -> Option<Outcome> {
        let Phase::Asking(ballot) = &mut self.phase else {
            return None;
        };
        if (response.attempt, response.round) != (ballot.attempt, ballot.round)
            || response.node == response.candidate
        {
            return None;
        }
        let plausible = followed.term.counter.saturating_add(MAX_LEAP);
        self.highest_counter = self.highest_counter.max(response.counter.min(plausible));
        if let Some(refusal) = response.refusal {
            ballot.is_refused = true;
            return (refusal == Refusal::NewerPlan).then_some(Outcome::NewerPlan);
        }
        if ballot.granted.len() < usize::from(MAX_QUORUM) {
            ballot.granted.insert(response.node);
        }
        match ballot.round {
            Round::Vote { counter } if ballot.agreed() >= usize::from(followed.quorum.max(2)) => {
                let asked_at = ballot.asked_at;
                self.phase = Phase::Won { counter, asked_at };
                Some(Outcome::Won)
            }
            _ => None,
        }
    }

    /// Yields to another candidate to which this node has granted a vote, or a pre-vote if that candidate ranks before `rank`.
    ///
    /// Two candidates would fill a slow link with their requests, and could both win. With a quorum they would split the vote, and their
    /// voters would stay bound for longer than covers last.
    pub(in crate::station) fn handle_granted(
        &mut self,
        request: &VoteRequest,
        rank: usize,
        now: Instant,
    ) {
        let has_asked_for_votes = match &self.phase {
            Phase::Idle | Phase::Resting { .. } => false,
            Phase::Asking(ballot) => ballot.round != Round::PreVote,
            Phase::Won { .. } => true,
        };
        let is_better = usize::from(request.rank) < rank;
        if request.round != Round::PreVote || is_better && !has_asked_for_votes {
            self.rest(now + GIVES_WAY);
        }
    }

    /// Forgets the current round and its responses.
    pub(in crate::station) fn abandon_round(&mut self) {
        if let Phase::Asking(Ballot { asked_at, .. }) | Phase::Won { asked_at, .. } = self.phase {
            self.rest(asked_at);
        }
    }

    /// When to call [`Election::handle_timeout`] next; `None` before the first call.
    pub(in crate::station) fn poll_timeout(&self) -> Option<Instant> {
        self.wake_at
    }

    /// True if the node has stood or yielded since it last heard the leader.
    pub(in crate::station) fn has_begun(&self) -> bool {
        !matches!(self.phase, Phase::Idle)
    }

    /// True while the node waits for responses.
    pub(in crate::station) fn is_asking(&self) -> bool {
        matches!(self.phase, Phase::Asking(_))
    }

    /// A term counter above all that this node knows of.
    pub(in crate::station) fn next_counter(
        &self,
        view: &View,
        followed: &Followed,
        voter: &Voter,
    ) -> u32 {
        let known = followed.term.counter.max(self.highest_counter);
        known.max(voter.counter(view.station)).saturating_add(1)
    }

    fn rest(&mut self, until: Instant) {
        self.phase = Phase::Resting { until };
        self.wake_at = Some(until);
    }

    /// The next copy of the current request, if one is due.
    fn repeat_request(&mut self, view: &View, followed: &Followed, now: Instant) -> Option<Action> {
        let Phase::Asking(ballot) = &mut self.phase else {
            return None;
        };
        let copies = COPIES_MS.map(|ms| ballot.asked_at + Duration::from_millis(ms));
        let due = copies.iter().filter(|at| now >= **at).count();
        let is_new = due > std::mem::replace(&mut ballot.copies_sent, due);
        let ends_at = ballot.ends_at(followed.quorum, self.answer_timeout);
        self.wake_at = Some(copies.get(due).map_or(ends_at, |at| ends_at.min(*at)));
        // One refusal decides a pre-vote, so further copies would only load the network.
        let is_lost = ballot.round == Round::PreVote && ballot.is_refused;
        (is_new && !is_lost).then_some(Action::Send(VoteRequest {
            station: view.station,
            node: view.node,
            term: followed.term,
            attempt: ballot.attempt,
            round: ballot.round,
            rank: view.rank as u8,
            eligible: view.eligible,
            plan: view.plan,
            version: view.version,
            quorum: followed.quorum,
        }))
    }
}

/// How long the leader must be silent before this node stands. Better candidates wait less.
fn required_silence(view: &View, followed: &Followed, back_off: u32) -> Duration {
    if view.is_founder(followed) {
        return Duration::ZERO;
    }
    let mut silence = followed.claim_after * back_off;
    if view.follows_itself(followed) {
        return silence;
    }
    if followed.is_irreplaceable {
        silence = silence.max(LIVE_GRACE);
    }
    if !view.has_queue {
        silence = silence.max(NO_QUEUE);
    }
    if !view.eligible {
        silence += NOT_ELIGIBLE;
    }
    if view.rank >= MAX_HEIRS {
        silence += NOT_NAMED;
    }
    silence + RANK_STEP * view.rank as u32
}

impl Ballot {
    fn new(round: Round, attempt: u32, asked_at: Instant) -> Ballot {
        Ballot {
            round,
            attempt,
            asked_at,
            copies_sent: 0,
            granted: BTreeSet::new(),
            is_refused: false,
        }
    }

    /// The number of nodes that agree, including the candidate.
    fn agreed(&self) -> usize {
        self.granted.len() + 1
    }

    fn ends_at(&self, quorum: u16, answer_timeout: Duration) -> Instant {
        let length = if self.agreed() < usize::from(quorum) && !self.is_refused {
            LONG_ROUND
        } else if self.is_unanswered() || self.round != Round::PreVote && quorum <= 1 {
            // One more vote wins, however many refusals arrive before it.
            answer_timeout.max(ROUND)
        } else {
            ROUND
        };
        self.asked_at + length
    }

    fn is_unanswered(&self) -> bool {
        !self.is_refused && self.granted.is_empty()
    }

    /// True if nobody answered a pre-vote, and the quorum needs no other node.
    fn is_unopposed(&self, quorum: u16) -> bool {
        self.round == Round::PreVote && self.is_unanswered() && quorum <= 1
    }

    /// The delay before the next attempt, once this round has ended; `None` if the vote may follow. `is_free` is false if the
    /// candidate has made a promise to another node meanwhile.
    fn retry_delay_ms(&self, quorum: u16, is_free: bool) -> Option<RangeInclusive<u64>> {
        match self.round {
            Round::Vote { .. } => Some(RETRY_DEFEATED_MS),
            Round::PreVote if self.is_refused => Some(RETRY_REFUSED_MS),
            Round::PreVote if self.granted.is_empty() => Some(RETRY_UNANSWERED_MS),
            Round::PreVote if self.agreed() < usize::from(quorum) => Some(RETRY_TOO_FEW_MS),
            Round::PreVote if !is_free => Some(RETRY_REFUSED_MS),
            Round::PreVote => None,
        }
    }
}
