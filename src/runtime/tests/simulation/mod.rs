//! A seeded simulation of a whole site.
//!
//! Three to five resident rooms live through a random series of mishaps, and people use the site on every side of them. All commands and
//! all checks go through public requests and the loudspeakers. A [`model`] of the manual's rules says what must hold afterwards.
//!
//! To repeat a run and print its history: `LANRADIO_SEED=7 cargo test --profile optimised --lib one_seed -- --ignored --nocapture`.

mod bedtime;
mod breakdowns;
mod building;
mod checks;
mod disks;
mod mishaps;
mod model;
mod silence;

use crate::base::debug::{FLAW, Flaw};
use breakdowns::Breakdown;
use building::Building;
use checks::{Rule, Violation};
use mishaps::Mishap;

/// The number of mishaps in one history.
const MISHAPS: usize = 3;

/// Runs a history. A `long` one separates the site for hours even while music plays, which takes much longer to simulate.
fn run(seed: u64, is_long: bool, mishaps: Option<&[Mishap]>) -> (Building, Result<(), Violation>) {
    let mut building = Building::new(seed, is_long);
    let random = [(); MISHAPS].map(|()| building.choose(Mishap::WEIGHTED));
    let result = building.open().and_then(|()| {
        let mut mishaps = mishaps.unwrap_or(&random).iter();
        mishaps.try_for_each(|mishap| mishap.happen(&mut building))
    });
    (building, result)
}

#[track_caller]
fn assert_holds(seed: u64, is_long: bool, mishaps: Option<&[Mishap]>) -> Building {
    let (building, result) = run(seed, is_long, mishaps);
    if let Err(violation) = result {
        panic!("seed {seed}: {violation:?}\n{}", building.history());
    }
    building
}

/// Asserts that `flaw` breaks `rule` in a run in which correct nodes break nothing. A change to the program can shift a run's random
/// choices, so further seeds are searched if `pinned` misses.
#[track_caller]
fn catches(flaw: Flaw, rule: Rule, mishap: Mishap, pinned: u64) {
    FLAW.set(Some(flaw));
    let shows_flaw = |seed: &u64| {
        run(*seed, false, Some(&[mishap]))
            .1
            .is_err_and(|violation| violation.rule == rule)
    };
    let found = std::iter::once(pinned).chain(0..100).find(shows_flaw);
    FLAW.set(None);
    let seed = found.unwrap_or_else(|| panic!("{flaw:?} breaks {rule:?} with none of the seeds"));
    if seed != pinned {
        println!("{flaw:?}: pin seed {seed} instead of {pinned}");
    }
    assert_holds(seed, false, Some(&[mishap]));
}

fn seed_of_environment() -> u64 {
    std::env::var("LANRADIO_SEED").map_or(0, |text| text.parse().unwrap())
}

/// These histories have one short mishap each, so that they suit the quick tier.
#[test]
fn a_few_seeds_break_no_rule() {
    for seed in 0..2 {
        assert_holds(seed, false, Some(&[Mishap::PowerCut]));
    }
}

#[test]
#[ignore = "slow"]
fn rules_hold_in_random_histories() {
    for seed in 0..4 {
        assert_holds(seed, false, None);
    }
}

mod on_request {
    use super::*;

    #[test]
    #[ignore = "repeats the history of LANRADIO_SEED"]
    fn one_seed() {
        let is_long = std::env::var_os("LANRADIO_SOAK").is_some();
        println!(
            "{}",
            assert_holds(seed_of_environment(), is_long, None).history()
        );
    }
}

mod soak {
    use super::*;

    #[test]
    #[ignore = "runs until it is stopped; make soak does that"]
    fn until_stopped() {
        let is_long = std::env::var_os("LANRADIO_SOAK").is_some();
        for seed in seed_of_environment()..=u64::MAX {
            assert_holds(seed, is_long, None);
            println!("seed {seed} holds");
        }
    }
}

#[test]
#[ignore = "slow"]
fn restored_alarm_that_counts_as_live_sounds_in_the_building() {
    catches(
        Flaw::RestoredAlarmIsLive,
        Rule::Alarm,
        Mishap::Separation,
        5,
    );
}

#[test]
#[ignore = "slow"]
fn without_times_an_earlier_edit_wins() {
    catches(Flaw::EditsHaveNoTime, Rule::Edits, Mishap::Separation, 3);
}

#[test]
#[ignore = "slow"]
#[cfg(debug_assertions)]
fn without_sides_the_smaller_side_displaces_the_building() {
    catches(Flaw::SidesAreIgnored, Rule::Music, Mishap::Separation, 2);
}

#[test]
#[ignore = "slow"]
fn without_the_stored_queue_a_power_cut_ends_the_music() {
    catches(Flaw::QueueIsForgotten, Rule::PowerCuts, Mishap::PowerCut, 0);
}

#[test]
#[ignore = "slow"]
fn without_their_vote_hardware_clocks_never_return() {
    catches(
        Flaw::HardwareClockIsUntrusted,
        Rule::Clocks,
        Mishap::ClockVisit,
        0,
    );
}

#[test]
#[ignore = "slow"]
fn room_that_yields_to_a_neighbour_exits() {
    catches(
        Flaw::RoomYieldsToNeighbour,
        Rule::Neighbours,
        Mishap::Neighbour,
        0,
    );
}

#[test]
#[ignore = "slow"]
fn without_faults_in_the_beacons_silent_rooms_go_unnamed() {
    for breakdown in [Breakdown::Device, Breakdown::Firewall, Breakdown::Encoder] {
        let mishap = Mishap::Breakdown(breakdown);
        catches(Flaw::FaultsStayUnreported, Rule::Problems, mishap, 0);
    }
}

#[test]
#[ignore = "slow"]
fn site_in_which_nothing_breaks_never_lists_a_problem() {
    for seed in 0..2 {
        assert_holds(seed, false, Some(&[Mishap::OrdinaryDay]));
    }
}
