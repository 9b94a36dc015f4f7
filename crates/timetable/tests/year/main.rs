//! A school year of 20 rooms in virtual time, with the real clocks, bells and documents, and faults that are aimed at the bells.
//!
//! * `world`, `room`: the computers, their disks and their network. Beacons and the exchange of documents are modelled, not run.
//! * `school`: the timetable, and the random edits and faults
//! * `oracle`: what is due, without the crate's own calendar or a database of zones; `judge`: the invariants
//!
//! With `--ignored`, it runs the days around both changes of daylight saving. `LANRADIO_SOAK=1` runs the whole year, `LANRADIO_SEED=n` selects
//! a seed, and `--nocapture` shows the counts.

#![allow(clippy::unwrap_used, reason = "these are tests")]

mod judge;
mod oracle;
mod room;
mod school;
mod world;

use std::ops::Range;

use judge::{Breach, EXCUSES, Judge};
use oracle::{AUTUMN_DAY, SPRING_DAY};
use room::Flaw;

/// From Monday, 30 August 2027, in days since 1970.
const YEAR: Range<i64> = 21_060..21_060 + 365;
const AUTUMN: Range<i64> = AUTUMN_DAY - 3..AUTUMN_DAY + 3;
const SPRING: Range<i64> = SPRING_DAY - 3..SPRING_DAY + 3;

fn seed() -> u64 {
    std::env::var("LANRADIO_SEED").map_or(1, |seed| seed.parse().unwrap())
}

/// The year, or `SOAK_PERCENT` of it, but at least a week.
fn soak_days() -> Range<i64> {
    let percent = std::env::var("SOAK_PERCENT").map_or(100, |percent| percent.parse().unwrap());
    let days = (YEAR.end - YEAR.start) * percent / 100;
    YEAR.start..YEAR.start + days.max(7)
}

#[track_caller]
fn assert_invariants_hold(days: Range<i64>, seed: u64) {
    let Judge {
        counts, breaches, ..
    } = school::run(days.clone(), seed, None);
    println!(
        "{} days with seed {seed}: {counts:#?}",
        days.end - days.start
    );
    assert!(
        breaches.is_empty(),
        "seed {seed}: {} breaches, first {:#?}",
        breaches.len(),
        &breaches[..breaches.len().min(10)]
    );
    // The faults must leave enough to judge.
    assert!(
        counts["bells owed"] > 50 * (days.end - days.start),
        "{counts:#?}"
    );
    for (excuse, ceiling) in EXCUSES {
        let limit = ceiling * counts["bells owed"] / 1_000;
        let count = counts.get(excuse).copied().unwrap_or(0);
        assert!(
            count <= limit,
            "{count} {excuse}, and at most {limit} are allowed"
        );
    }
}

#[test]
fn a_few_seeds_break_no_invariant() {
    let monday = YEAR.start..YEAR.start + 1;
    for seed in 0..2 {
        let judge = school::run(monday.clone(), seed, None);
        assert!(judge.counts["bells owed"] > 50, "{:#?}", judge.counts);
        assert!(
            judge.breaches.is_empty(),
            "seed {seed}: {:#?}",
            judge.breaches
        );
    }
}

#[test]
#[ignore = "slow"]
fn no_room_hears_a_bell_twice_or_misses_one() {
    if std::env::var_os("LANRADIO_SOAK").is_some_and(|value| value == "1") {
        return assert_invariants_hold(soak_days(), seed());
    }
    assert_invariants_hold(AUTUMN, seed());
    assert_invariants_hold(SPRING, seed());
}

#[test]
#[ignore = "slow"]
fn judge_catches_each_flaw() {
    for (flaw, breach) in [
        (Flaw::DiskDropsAppends, Breach::Twice),
        (Flaw::NeedsController, Breach::Missed),
        (Flaw::NoDaylightSaving, Breach::NotDue),
        (Flaw::IgnoresSpecialDays, Breach::NotDue),
        (Flaw::KeepsTimeToItself, Breach::NoTime),
    ] {
        let is_caught = |seed| {
            let breaches = school::run(AUTUMN_DAY + 1..AUTUMN_DAY + 4, seed, Some(flaw)).breaches;
            breaches.iter().any(|(found, _)| *found == breach)
        };
        assert!((0..10).any(is_caught), "{flaw:?} went unnoticed");
    }
}
