//! Election messages, other than the leader's heartbeat.
//!
//! Followers confirm a leader, tell it that it is stale, or vote for another one when it is silent. These messages are variants of
//! [`super::control::Message`]. This module defines their contents, and the timeouts by which both listeners and followers judge a leader.

use std::time::Duration;

use minicbor::{Decode, Encode};

use super::ids::{FrameIndex, NodeId, PlanDigest, StationId, Term, TrackId};
use super::side::Side;

/// A leader counts as silent after 2.5 frames.
pub const SILENT_AFTER: Duration = Duration::from_millis(50);
/// How long a higher term must be heard before it is accepted while the current leader is still alive.
pub const GRACE: Duration = Duration::from_millis(200);
/// After this much silence, a leader may be replaced and solo packets are accepted.
pub const CLAIM_AFTER: Duration = Duration::from_millis(200);
/// How far a term's counter may exceed the highest one that a node knows. It rises by one with each takeover, so a node that was away for a
/// week has missed fewer terms, even if a leader died every ten minutes. Without a limit, one forged packet with the maximum counter would
/// block every later claim.
pub const MAX_LEAP: u32 = 1_024;
/// The slack by which a heartbeat's number may exceed what [`NUMBERS_PER_SECOND`] allows.
const NUMBER_STEP: u64 = 32;
/// The highest heartbeat rate: ten a second, or fifty with a quorum, twenty more in answer to hellos, and a hundred for a row of edits.
const NUMBERS_PER_SECOND: u64 = 200;

/// Whether `number` is too far ahead of `last` to have been reached in `waited`. Accepting it would make all genuine heartbeats look old.
pub fn is_number_leap(last: u64, number: u64, waited: Duration) -> bool {
    let most = (waited.as_millis() as u64).saturating_mul(NUMBERS_PER_SECOND) / 1_000;
    number.saturating_sub(last) > most.saturating_add(NUMBER_STEP)
}

/// The maximum number of heirs that a leader names.
pub const MAX_HEIRS: usize = 8;
/// The largest quorum, which is the most nodes that a station keeps track of.
pub const MAX_QUORUM: u16 = 1_024;

/// The part of a heartbeat that concerns the nodes which may take over.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Succession {
    /// The first frame index of the leader's term.
    #[n(0)]
    pub first: FrameIndex,
    /// The plan's version. It orders plans within one term, but only the digest identifies one.
    #[n(1)]
    pub version: u64,
    /// The nodes that would take over, best first; at most [`MAX_HEIRS`].
    #[n(2)]
    pub heirs: Vec<NodeId>,
    /// Set while the leader wants to hand over.
    #[n(3)]
    pub offer: Option<Offer>,
    /// How many nodes, including the leader, must agree on a leader; 1 to [`MAX_QUORUM`].
    #[n(4)]
    pub quorum: u16,
    /// How many other nodes confirm this leader.
    #[n(5)]
    pub supporters: u16,
    /// When two leaders compete, the rival's term, which this leader declares over.
    #[n(6)]
    pub over: Option<Term>,
    /// The TCP port of the leader's node API, at the heartbeat's source address; 0 if there is none.
    #[n(7)]
    pub http_port: u16,
    /// The track up to which the leader holds the whole playlist, as in a hello. It matters once other nodes have added to the list.
    #[n(8)]
    pub held_to: Option<TrackId>,
    /// The heartbeat comes from a bridge, and the leader is on another network.
    #[n(9)]
    pub is_bridged: bool,
    /// Set while the leader knows of another leader.
    #[n(10)]
    pub contender: Option<Contender>,
}

/// A leader's entry in a contest with another one. It is fixed at first contact, so that both compare the same two entries.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Contender {
    /// A hash of the station's name; `None` outside a site. Stations with different ids contend only if they have one name.
    #[n(0)]
    pub name: Option<u64>,
    /// `None` while the leader is too new to know which rooms are on its side.
    #[n(1)]
    pub side: Option<Side>,
}

impl Succession {
    /// The succession that a bridge passes on. It has no heirs, and no API to copy from.
    #[must_use]
    pub fn bridged(&self) -> Succession {
        Succession {
            first: self.first,
            offer: self.offer,
            is_bridged: true,
            ..Succession::default()
        }
    }
}

impl Default for Succession {
    fn default() -> Succession {
        Succession {
            first: FrameIndex(0),
            version: 0,
            heirs: Vec::new(),
            offer: None,
            quorum: 1,
            supporters: 0,
            over: None,
            http_port: 0,
            held_to: None,
            is_bridged: false,
            contender: None,
        }
    }
}

/// A leader's offer to hand over to `successor` from frame `first` on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Offer {
    /// The node that is to lead.
    #[n(0)]
    pub successor: NodeId,
    /// The successor's first frame.
    #[n(1)]
    pub first: FrameIndex,
    /// The time until which the other nodes have promised to vote for nobody else, in microseconds on the station clock. It is set only
    /// with a quorum, once the successor has accepted. The successor inherits this lease from its first frame on.
    #[n(2)]
    pub lease_until_us: Option<u64>,
}

/// A request to take over because the sender has live sound. It is sent to the leader by unicast.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
pub struct LeadRequest {
    /// The station.
    #[n(0)]
    pub station: StationId,
    /// The requesting node.
    #[n(1)]
    pub node: NodeId,
    /// The plan that it holds.
    #[n(2)]
    pub plan: PlanDigest,
    /// How long it has had live sound, in milliseconds. The more recent source takes precedence.
    #[n(3)]
    pub live_for_ms: u64,
}

/// A node's own assessment of its readiness to take over.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Encode, Decode)]
pub struct TakeoverReadiness {
    /// It is willing to take over, which `--no-standby` turns off.
    #[n(0)]
    pub standby: bool,
    /// It holds the frames of the next 5 s, and knows the station clock to within 5 ms.
    #[n(1)]
    pub eligible: bool,
    /// It holds all of the programme.
    #[n(2)]
    pub complete: bool,
    /// The priority that its user has set. Higher goes first.
    #[n(3)]
    pub priority: i16,
    /// The time since it started, in seconds. Older goes first.
    #[n(4)]
    pub age_s: u32,
    /// The TCP port of its node API, at the message's source address; 0 if there is none.
    #[n(5)]
    pub http_port: u16,
    /// It gets its sound by unicast.
    #[n(6)]
    pub by_unicast: bool,
    /// The notice that it needs of a [cut](crate::cut), in frames; `None` if it cannot tell.
    #[n(7)]
    pub notice_frames: Option<u8>,
}

/// An heir's answer to each heartbeat, by unicast.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Confirm {
    /// The station.
    #[n(0)]
    pub station: StationId,
    /// The confirming node.
    #[n(1)]
    pub node: NodeId,
    /// The term of the leader that it confirms.
    #[n(2)]
    pub term: Term,
    /// The number of the heartbeat that it answers.
    #[n(3)]
    pub number: u64,
    /// The plan that it holds.
    #[n(4)]
    pub plan: PlanDigest,
    /// Its readiness to take over.
    #[n(5)]
    pub standing: TakeoverReadiness,
    /// Set if it accepts an offer that names it. It will lead from this frame on.
    #[n(6)]
    pub accepts: Option<FrameIndex>,
}

/// The two rounds of a claim (Raft thesis section 9.6: a pre-vote disturbs nobody).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(flat)]
pub enum Round {
    /// Asks whether the voter would grant its vote.
    #[n(0)]
    PreVote,
    /// Asks for the vote itself.
    #[n(1)]
    Vote {
        /// The counter of the term that the candidate would lead in.
        #[n(0)]
        counter: u32,
    },
}

/// A candidate's request for votes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
pub struct VoteRequest {
    /// The station.
    #[n(0)]
    pub station: StationId,
    /// The candidate.
    #[n(1)]
    pub node: NodeId,
    /// The term that it follows.
    #[n(2)]
    pub term: Term,
    /// Distinguishes the candidate's attempts.
    #[n(3)]
    pub attempt: u32,
    /// Whether this is a pre-vote or a vote.
    #[n(4)]
    pub round: Round,
    /// Its rank among the heirs; [`MAX_HEIRS`] if it is not one.
    #[n(5)]
    pub rank: u8,
    /// It holds the frames of the next 5 s.
    #[n(6)]
    pub eligible: bool,
    /// The plan that it holds.
    #[n(7)]
    pub plan: PlanDigest,
    /// That plan's version.
    #[n(8)]
    pub version: u64,
    /// How many nodes must agree; 1 to [`MAX_QUORUM`]. With more than 1, nodes that follow no station vote too.
    #[n(9)]
    pub quorum: u16,
}

/// Why a voter refuses.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(index_only)]
pub enum Refusal {
    /// The voter is the leader.
    #[n(0)]
    Leads,
    /// It heard the leader a moment ago.
    #[n(1)]
    LeaderHeard,
    /// It holds a newer plan of that term, which the candidate then fetches from it.
    #[n(2)]
    NewerPlan,
    /// It is a candidate itself, with a better rank.
    #[n(3)]
    BetterCandidate,
    /// A quorum is required, and it confirmed the leader a moment ago.
    #[n(4)]
    Confirmed,
    /// It granted its vote to another candidate a moment ago, or has already voted for this counter.
    #[n(5)]
    Granted,
    /// It has just started, and may have voted before its restart.
    #[n(6)]
    Young,
}

/// A voter's answer, by unicast.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
pub struct VoteResponse {
    /// The station.
    #[n(0)]
    pub station: StationId,
    /// The voter.
    #[n(1)]
    pub node: NodeId,
    /// The candidate.
    #[n(2)]
    pub candidate: NodeId,
    /// The attempt that this answers.
    #[n(3)]
    pub attempt: u32,
    /// The round that this answers.
    #[n(4)]
    pub round: Round,
    /// The reason for refusing; `None` if the vote is granted.
    #[n(5)]
    pub refusal: Option<Refusal>,
    /// The highest counter that the voter has seen or voted in.
    #[n(6)]
    pub counter: u32,
    /// The voter's plan.
    #[n(7)]
    pub plan: PlanDigest,
    /// That plan's version.
    #[n(8)]
    pub version: u64,
    /// The TCP port of the voter's node API, from which the plan can be fetched; 0 if there is none.
    #[n(9)]
    pub http_port: u16,
}

/// Tells a leader that has been out of contact that its term is over.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Stale {
    /// The station.
    #[n(0)]
    pub station: StationId,
    /// The sending node.
    #[n(1)]
    pub node: NodeId,
    /// The term that the sender follows.
    #[n(2)]
    pub term: Term,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn heartbeat_number_may_rise_by_the_slack_plus_the_maximum_rate() {
        let ms = Duration::from_millis;
        let table = [
            (7, 39, ms(0), false),
            (7, 40, ms(0), true),
            (7, 40, ms(5), false),
            (7, 239, ms(1_000), false),
            (7, 240, ms(1_000), true),
            (7, 3, ms(0), false),
            (0, u64::MAX, Duration::from_secs(1 << 40), true),
        ];
        for (last, number, waited, leap) in table {
            let found = is_number_leap(last, number, waited);
            assert_eq!(found, leap, "{number} after {last} in {waited:?}");
        }
    }
}
