//! Deliberate protocol faults, which exist only in builds with debug assertions.
//!
//! The simulator shows that its invariants catch each of them, so that a run without a violation means something.

/// A protocol rule that is broken on purpose.
#[cfg_attr(
    not(debug_assertions),
    expect(
        dead_code,
        unreachable_pub,
        reason = "only builds with debug assertions have flaws"
    )
)]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Flaw {
    /// A lower term is followed like any other.
    NoTerms,
    /// A plan is identified by its version instead of its digest (trace 1).
    VersionNotDigest,
    /// Covering never stops at the horizon (trace 12).
    NoHorizon,
    /// A candidate skips the pre-vote.
    NoPreVote,
    /// A voter grants several votes in one term.
    VoteTwice,
    /// A voter that still hears the leader does not refuse.
    NoVeto,
    /// A voter ignores that it follows a higher term than the candidate.
    ElectsStaleCandidate,
    /// A node that has stalled resumes sending without listening first.
    ResumeAtOnce,
    /// A cover counts as a sign of life from the leader.
    CoverIsLife,
    /// A leader does not send frames that have been covered (trace 3).
    CoveredLeaderIsSilent,
    /// A change of plan takes effect at once, instead of a horizon after the last frame that was sent (trace 12).
    ChangeFromNow,
    /// A leader steps down for any other term, even a lower one.
    LowerTermDeposes,
    /// The higher term wins a contest, whichever side has more followers (trace 4).
    HigherTermWins,
    /// Two leaders do not describe their sides, so the number of rooms does not count.
    SidesAreIgnored,
    /// A lease is counted from when the leader receives a confirmation (trace 13).
    LeaseFromReception,
    /// A node votes right after it starts, although its previous process may have voted.
    VotesAtOnce,
    /// A new leader starts its own frame grid when it is elected, instead of keeping the old leader's.
    OwnGrid,
    /// An heir covers at a change of term, while the new leader's first frames are in transit (trace 15).
    CoversBesideWinner,
    /// Repair requests are answered even for frames that have not been on air.
    RepairsTheFuture,
    /// A holder repairs from its plan, however long ago it last heard the leader.
    RepairsPastTheHorizon,
    /// Repairs are sent to the media port.
    RepairsOnTheMediaPort,
    /// The edits of a side that loses after a partition are forgotten.
    DropsLosingEdits,
    /// Songs that are temporarily unavailable are removed from the queue.
    DropsUnavailableSongs,
    /// A restarted sender does not recognise its songs.
    RestartAddsAgain,
    /// A sender goes on adding its list after the queue was cleared.
    ClearKeepsListing,
    /// A song is encoded again under the id of its earlier packets.
    ReusesEncodingId,
    /// A command that is retried is carried out again.
    RepeatsRetries,
}

/// The flaw that a node has, if any. It is empty in release builds.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Flaws(#[cfg(debug_assertions)] Option<Flaw>);

#[cfg(debug_assertions)]
impl Flaws {
    pub(super) fn only(flaw: Flaw) -> Flaws {
        Flaws(Some(flaw))
    }

    /// True if the node breaks this rule.
    pub(super) fn has(self, flaw: Flaw) -> bool {
        self.0 == Some(flaw)
    }
}

#[cfg(not(debug_assertions))]
impl Flaws {
    /// Always false, so the compiler removes the faulty code.
    pub(super) const fn has(self, _: Flaw) -> bool {
        false
    }
}
