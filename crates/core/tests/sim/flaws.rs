//! Tests of the simulator's own checks.
//!
//! Every node of a run breaks one protocol rule on purpose, and an invariant must catch it. The same run with correct nodes must
//! pass.

use lanradio_core::station::node::Flaw;
use lanradio_wire::command::Change;

use crate::delays;
use crate::directed;
use crate::model;
use crate::seeds;
use crate::simulator::faults::Fault;
use crate::simulator::world::{Feed, World};

const SECOND: u64 = 1_000_000;
/// Seeds that are searched when the pinned one misses its flaw.
const TRIES: u64 = 600;

/// A function that sets up a run.
type Make = fn(&mut World);

/// Asserts that `flaw` breaks `invariant` in a run in which correct nodes break nothing.
///
/// `pinned` is a seed that is known to show the flaw. Any change to the protocol can shift the random choices of a run, so the other
/// seeds are searched if it misses. Pin the seed that is printed then, to keep the test fast.
fn catches(flaw: Flaw, invariant: &str, make: Make, pinned: u64) {
    let run = |seed, flaw| {
        let mut world = World::new(seed);
        world.flaw = flaw;
        make(&mut world);
        // The model runs its world itself; the other runs have only been prepared.
        if !invariant.starts_with('Q') {
            world.run_to_the_end(20 * SECOND);
        }
        world
    };
    let shows_flaw = |seed: &u64| {
        let broken = run(*seed, Some(flaw));
        broken
            .violations
            .iter()
            .any(|violation| violation.invariant == invariant)
    };
    let Some(seed) = std::iter::once(pinned).chain(0..TRIES).find(shows_flaw) else {
        let told = run(pinned, Some(flaw)).told();
        panic!("{flaw:?} breaks {invariant} with none of the first {TRIES} seeds:\n{told}");
    };
    if seed != pinned {
        println!("{flaw:?}: pin seed {seed} instead of {pinned}");
    }
    let correct = run(seed, None);
    assert!(
        correct.violations.is_empty(),
        "{flaw:?}, seed {seed}: {:?}\n{}",
        correct.violations,
        correct.told()
    );
}

#[test]
#[ignore = "slow"]
fn without_terms_a_nodes_term_falls() {
    catches(Flaw::NoTerms, "S2", seeds::prepare, 26);
}

#[test]
fn plans_named_by_their_version_are_confused() {
    catches(Flaw::VersionNotDigest, "S3", two_plans_of_one_version, 5);
}

#[test]
fn without_a_horizon_a_changed_run_is_covered_as_it_was() {
    catches(Flaw::NoHorizon, "S3", a_deaf_heir_and_a_slow_source, 0);
}

#[test]
#[ignore = "slow"]
fn without_a_pre_vote_two_deaf_nodes_depose_a_leader() {
    catches(Flaw::NoPreVote, "L4", two_deaf_nodes, 0);
}

#[test]
#[ignore = "slow"]
fn voting_twice_is_caught() {
    catches(Flaw::VoteTwice, "S1", a_crowded_election, 13);
}

#[test]
#[ignore = "slow"]
fn without_a_veto_two_deaf_nodes_depose_a_leader() {
    catches(Flaw::NoVeto, "L4", two_deaf_nodes, 0);
}

#[test]
#[ignore = "slow"]
fn stale_candidate_undoes_an_acknowledged_pause() {
    catches(
        Flaw::ElectsStaleCandidate,
        "S10",
        crate::partitions::with_quorum,
        46,
    );
}

#[test]
fn sending_at_once_after_a_stall_is_caught() {
    catches(Flaw::ResumeAtOnce, "S5", seeds::prepare, 0);
}

#[test]
fn counting_covers_as_signs_of_life_delays_the_election() {
    catches(Flaw::CoverIsLife, "L1", directed::a_crash, 0);
}

#[test]
fn a_covered_leader_that_is_silent_never_speaks_again() {
    catches(Flaw::CoveredLeaderIsSilent, "L3", a_late_leader, 0);
}

#[test]
fn a_change_of_plan_without_notice_contradicts_covers() {
    catches(
        Flaw::ChangeFromNow,
        "S3",
        a_source_that_just_fails_to_keep_up,
        0,
    );
}

#[test]
fn letting_any_term_depose_makes_a_nodes_term_fall() {
    catches(Flaw::LowerTermDeposes, "S2", seeds::prepare, 26);
}

#[test]
fn letting_the_higher_term_win_lets_a_lone_node_depose_the_leader() {
    catches(Flaw::HigherTermWins, "L5", a_lone_leader_returns, 0);
}

#[test]
#[ignore = "slow"]
fn takeovers_that_keep_no_grid_move_the_timeline() {
    catches(Flaw::OwnGrid, "L7", directed::takeovers, 0);
}

#[test]
#[ignore = "slow"]
fn covers_beside_the_winner_repeat_frames() {
    catches(Flaw::CoversBesideWinner, "L8", delays::short_delays, 869);
}

#[test]
fn a_lease_from_reception_outlasts_the_promises() {
    catches(Flaw::LeaseFromReception, "S8", a_leader_that_stood_still, 1);
}

#[test]
fn a_voter_that_was_started_again_and_votes_at_once_breaks_its_promise() {
    catches(Flaw::VotesAtOnce, "S8", a_restarted_voter, 0);
}

#[test]
fn repairing_unsent_frames_is_caught() {
    catches(Flaw::RepairsTheFuture, "R1", nobody_goes_on, 0);
}

#[test]
fn repairing_past_the_horizon_contradicts_the_stream() {
    catches(
        Flaw::RepairsPastTheHorizon,
        "S3",
        a_deaf_heir_and_a_slow_source,
        0,
    );
}

#[test]
fn repairs_on_the_media_port_are_seen() {
    catches(Flaw::RepairsOnTheMediaPort, "R2", a_bad_network, 0);
}

#[test]
#[ignore = "slow"]
fn a_merge_that_drops_the_losing_sides_edits_is_seen() {
    catches(Flaw::DropsLosingEdits, "Q3", model::run_in, 0);
}

#[test]
fn dropping_unavailable_songs_is_seen() {
    catches(Flaw::DropsUnavailableSongs, "Q6", model::run_in, 2);
}

#[test]
fn a_restarted_sender_that_adds_its_songs_again_is_seen() {
    catches(Flaw::RestartAddsAgain, "Q6", model::run_in, 0);
}

#[test]
fn a_list_that_outlasts_clear_is_seen() {
    catches(Flaw::ClearKeepsListing, "Q6", model::run_in, 9);
}

#[test]
#[ignore = "slow"]
fn an_encoding_id_that_is_used_twice_is_seen() {
    catches(Flaw::ReusesEncodingId, "Q5", model::run_in, 16);
}

#[test]
#[ignore = "slow"]
fn a_retried_command_that_is_carried_out_twice_is_seen() {
    catches(Flaw::RepeatsRetries, "Q1", model::run_in, 437);
}

/// Trace 4: a listener is cut off, leads itself in a higher term, and comes back.
fn a_lone_leader_returns(world: &mut World) {
    world.add_sender(&Feed::of(&[900]));
    for _ in 0..2 {
        world.add_listener(true);
    }
    world.run_for(3 * SECOND);
    world.strike(&Fault::Partition(vec![0, 0, 1]));
    world.run_for(SECOND);
    world.command(2, Change::Pause); // a command makes the solo node lead
    world.fault_in(3 * SECOND, Fault::Heal);
}

/// The survivors are too few for a quorum. They cover up to the horizon, and then no node sends.
fn nobody_goes_on(world: &mut World) {
    world.quorum = 3;
    world.add_sender(&Feed::of(&[900]));
    for _ in 0..3 {
        world.add_listener(true);
    }
    let at = 3 * SECOND + world.random(SECOND);
    world.fault_in(at, Fault::Crash(0));
    world.fault_in(at, Fault::Crash(1));
}

fn a_bad_network(world: &mut World) {
    world.network.loss_permille = 50;
    world.add_sender(&Feed::of(&[900]));
    for _ in 0..2 {
        world.add_listener(false);
    }
}

/// Trace 13: a leader stalls while the others elect a successor that it cannot hear. It then reads the confirmations that were waiting.
fn a_leader_that_stood_still(world: &mut World) {
    world.quorum = 2;
    world.network.delay_us = (50, 15_000);
    world.add_sender(&Feed::of(&[900]));
    for _ in 0..2 {
        world.add_listener(true);
    }
    let at = 4 * SECOND + world.random(SECOND);
    let for_us = 450_000 + world.random(300_000);
    world.fault_in(at, Fault::Pause(0, for_us));
    world.fault_in(at + 30_000, Fault::Partition(vec![0, 1, 1]));
}

/// One of three nodes cannot hear the leader and stands for election. The node that confirms the leader is then restarted, and cannot hear
/// it either.
fn a_restarted_voter(world: &mut World) {
    world.quorum = 2;
    world.add_sender(&Feed::of(&[900]));
    for _ in 0..2 {
        world.add_listener(true);
    }
    let at = 4 * SECOND + world.random(100_000);
    world.fault_in(at - 400_000, Fault::Cut(0, 1));
    world.fault_in(at - 400_000, Fault::Cut(1, 0));
    world.fault_in(at, Fault::Crash(2));
    world.fault_in(at, Fault::Partition(vec![0, 1, 1]));
    world.fault_in(at + 10_000, Fault::Restart(2));
}

/// Trace 1: the leader announces a plan and dies. An heir that missed the plan creates another with the same version. A standby that has
/// the first plan then covers for the second leader.
fn two_plans_of_one_version(world: &mut World) {
    world.add_sender(&Feed::of(&[600]));
    for _ in 0..3 {
        world.add_listener(true);
    }
    let offset = world.random(400_000);
    // Vary the number of changes to each plan a little, so that the versions are equal for some seeds.
    let first = Feed::of([&[200][..], &[100, 100], &[70, 70, 60]][world.random(3) as usize]);
    let second = Feed::of([&[200][..], &[100, 100]][world.random(2) as usize]);
    // Host 4 joins the side of the leader and host 3. Hosts 1 and 2 are cut off.
    world.fault_in(2 * SECOND, Fault::Partition(vec![0, 1, 1, 0]));
    world.fault_in(2 * SECOND + 20_000, Fault::Join(first));
    world.fault_in(3 * SECOND, Fault::Crash(0));
    world.fault_in(3 * SECOND, Fault::Crash(4));
    // Host 5 joins hosts 1 and 2, which cannot hear host 3.
    world.fault_in(3 * SECOND, Fault::Partition(vec![2, 0, 0, 1, 2]));
    world.fault_in(3 * SECOND + 50_000, Fault::Join(second));
    world.fault_in(6 * SECOND + offset, Fault::Heal);
    world.fault_in(12 * SECOND + 300_000, Fault::Muffle(1, 3));
    world.fault_in(12 * SECOND + 300_000, Fault::Muffle(2, 3));
    // A new term makes a follower ask for the plan, whatever its name. That request fails.
    world.run_for(6 * SECOND + offset);
    world.plan_answer = Some(None);
}

/// The source stalls for a moment, so its next frames are too late for the current run. An heir holds those frames, but has not learned
/// that the run has ended.
fn a_late_source(world: &mut World, (stall_us, then_us): (u64, u64), deaf_us: u64) {
    world.muffles_copies = true;
    world.add_sender(&Feed {
        stall: Some((300, stall_us, then_us)),
        ..Feed::of(&[900])
    });
    for _ in 0..2 {
        world.add_listener(true);
    }
    for (from, to) in [(0, 1), (1, 0), (2, 1)] {
        world.fault_in(deaf_us, Fault::Muffle(from, to));
    }
    world.fault_in(deaf_us + SECOND, Fault::Heal);
}

/// Frame 300 is due 6.25 s after the start.
fn a_deaf_heir_and_a_slow_source(world: &mut World) {
    let stall_us = 5_850_000 + world.random(100_000);
    a_late_source(world, (stall_us, 400_000), 5_700_000);
}

fn a_source_that_just_fails_to_keep_up(world: &mut World) {
    let stall_us = 6_150_000 + world.random(150_000);
    a_late_source(world, (stall_us, 100_000), 6_150_000);
}

/// Two of four listeners cannot hear the leader. All other links work.
fn two_deaf_nodes(world: &mut World) {
    world.add_sender(&Feed::of(&[900]));
    for _ in 0..4 {
        world.add_listener(true);
    }
    world.fault_in(4 * SECOND, Fault::Cut(0, 1));
    world.fault_in(4 * SECOND, Fault::Cut(0, 2));
}

/// On a bad network, all heirs stand for election at once, because none knows its rank yet.
fn a_crowded_election(world: &mut World) {
    world.network.delay_us = (50, 12_000);
    world.network.loss_permille = 100;
    world.add_sender(&Feed::of(&[900]));
    for _ in 0..6 {
        world.add_listener(true);
    }
    world.kill_new_leaders = 3;
    let at = 700_000 + world.random(SECOND);
    world.fault_in(at, Fault::Crash(0));
}

/// The leader's clock loses 30 ms, so its packets are later than its heirs' covers.
fn a_late_leader(world: &mut World) {
    world.add_sender(&Feed::of(&[900]));
    for _ in 0..3 {
        world.add_listener(true);
    }
    world.fault_in(4 * SECOND, Fault::Freeze(0, 30_000));
}
