//! The cases in which the simulators let a broken invariant pass, and how often each may occur.
//!
//! An excuse without a limit would hide a regression that looks like it. Each ceiling is a count in 100 random runs: about twice the
//! highest rate that any of the random tests has, and at least 5. `--nocapture` shows the counts.

/// A reason not to report a violation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Excuse {
    name: &'static str,
    ceiling: u64,
}

macro_rules! excuses {
    ($($constant:ident = $ceiling:literal, $name:literal;)*) => {
        $(pub(crate) const $constant: Excuse = Excuse { name: $name, ceiling: $ceiling };)*
        const ALL: &[Excuse] = &[$($constant),*];
    };
}

excuses! {
    DISTURBED_IGNORES_TERM = 5, "S4: a packet of a higher term that a disturbed node has ignored";
    LACKS_SONG_AFTER_FAULT = 5, "S6: a worse heir is elected during loss, a partition or another fault";
    LACKS_SONG_OF_OLD_PLAN = 5, "S6: a worse heir is elected just after a change of the plan";
    JUMP = 5, "S7: a jump in the music after a command or a new leader";
    REWIND = 5, "S7: a rewind after a partition";
    LEASES_IN_HANDOVER = 5, "S8: a turn with two leases during a handover";
    ONE_WAY_CUT = 4_000, "L3: a look that is skipped during a one-way cut";
    DISTURBED_OWES_NO_VETO = 25, "L4: a veto that a disturbed node does not owe";
    LATE_VETO = 5, "L4: an election against a veto that came too late";
    DEPOSED_BY_QUORUM = 5, "L5: a lone node wins by its higher term, with a quorum";
    DEPOSED_DURING_FAULT = 5, "L5: a lone node wins during heavy loss, a cut or another fault";
    DEPOSED_BY_THE_DEAD = 5, "L5: a lone node wins by a supporter that has just crashed";
    HOLDERS_IN_MERGE = 5, "holders: too many are counted during a merge";
    HOLDERS_AFTER_RESTART = 10, "holders: a process that has crashed is still counted";
    OTHER_ORDER = 330, "queue: the order, the current song or the pause differs from the reference";
    UNCERTAIN_SONG = 55, "queue: an edit that no survivor held";
    LOST_FALLBACK = 5, "queue: every copy of the fallback is lost";
    OMITTED_EDIT = 130, "queue: a next, play or clear that is omitted during a partition";
    OVERLAPPING_EDIT = 400, "site: an edit that is omitted because it would overlap another";
    EARLIER_EDIT_WINS = 20, "D5: an earlier edit wins without a trusted time";
}

/// Fails if any excuse was used too often in `runs` runs. `uses` returns an excuse's count, if it has one.
#[track_caller]
pub(crate) fn assert_rare(uses: impl Fn(Excuse) -> Option<u64>, runs: u64) {
    let excess = ALL.iter().filter_map(|excuse| {
        let Excuse { name, ceiling } = excuse;
        let (count, limit) = (uses(*excuse)?, ceiling * runs.max(100) / 100);
        (count > limit).then(|| format!("{name}: {count}, and at most {limit} are allowed"))
    });
    let excess = Vec::from_iter(excess);
    assert!(excess.is_empty(), "in {runs} runs: {excess:#?}");
}

#[test]
#[should_panic(expected = "a rewind after a partition")]
fn excuse_above_its_ceiling_fails() {
    let uses = |excuse| (excuse == REWIND).then_some(REWIND.ceiling + 1);
    assert_rare(uses, 100);
}
