//! Deliberate faults, which only builds with debug assertions have.
//!
//! The simulator shows that its invariants catch each of them, so that a run without a violation means something.

/// A rule that is left out.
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
    /// A plan is named by its version (trace 1).
    VersionNotDigest,
    /// Covers go on for ever (trace 12).
    NoHorizon,
    /// Votes are asked for at once.
    NoPreVote,
    /// A vote is given to everybody who asks.
    VoteTwice,
    /// A voter that hears the leader does not say so.
    NoVeto,
    /// Who stood still goes on as if nothing had been.
    ResumeAtOnce,
    /// A cover is a sign of life.
    CoverIsLife,
    /// A leader that is covered does not send (trace 3).
    CoveredLeaderIsSilent,
    /// A change of plan takes effect now, not a horizon after the last frame that was sent (trace 12).
    ChangeFromNow,
    /// A leader of any other term deposes.
    LowerTermDeposes,
    /// The higher term is right, whoever follows it (trace 4).
    HigherTermWins,
    /// A voter's promise is counted from when the leader hears of it (trace 13).
    LeaseFromReception,
    /// Who has just started votes, though it may have voted before.
    VotesAtOnce,
    /// A new leader goes on when it was elected, not on the old leader's grid.
    OwnGrid,
    /// An heir covers at a change of term, while the new leader's first frames are on their way (trace 15).
    CoversBesideWinner,
    /// What is asked for is answered, whether it was on air or not.
    RepairsTheFuture,
    /// A holder repairs with its plan, however long ago it heard the leader.
    RepairsPastTheHorizon,
    /// Repairs go where the stream goes.
    RepairsOnTheMediaPort,
    /// The edits of a side that loses after a partition are forgotten.
    DropsLosingEdits,
    /// Songs that cannot be had at the moment are removed from the queue.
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
