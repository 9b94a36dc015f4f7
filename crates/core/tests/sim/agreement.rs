//! Named runs of stations with a quorum, in which at most one side of a partition sends.

use crate::scale::size;
use crate::scenarios::{all_hear, finish, nobody_hears};
use crate::simulator::counters::Counter;
use crate::simulator::faults::Fault;
use crate::simulator::host::Heard;
use crate::simulator::world::{Feed, World};

const SECOND: u64 = 1_000_000;

/// A station that has been on air for 3 s, with the sender of a 12 s song, `standbys` standbys and the given quorum.
fn station(seed: u64, standbys: usize, quorum: u16) -> World {
    let mut world = World::new(seed);
    world.quorum = quorum;
    world.add_sender(&Feed::of(&[600]));
    for _ in 0..standbys {
        world.add_listener(true);
    }
    world.run_for(3 * SECOND);
    world
}

/// The true time at which `frame` was first sent, by the leader or as a cover.
fn frames_from(world: &World, frame: u64) -> Option<u64> {
    let firsts = world.checks.first.iter();
    let found = firsts.filter(|((_, index), _)| index.0 == frame);
    found.map(|(_, at)| *at).min()
}

#[test]
fn station_is_founded_once_it_has_a_quorum() {
    let mut world = World::new(31);
    world.quorum = 3;
    world.add_sender(&Feed::of(&[600]));
    world.add_listener(true);
    world.run_for(4 * SECOND);
    assert!(world.leaders().is_empty(), "{}", world.told());
    world.add_listener(false);
    let mut world = finish(world, 14 * SECOND);
    nobody_hears(&mut world);
    all_hear(&world, 600);
}

#[test]
fn two_founders_with_a_quorum_make_one_station() {
    let mut world = World::new(32);
    world.quorum = 3;
    for _ in 0..2 {
        world.add_sender(&Feed::of(&[150]));
    }
    for _ in 0..2 {
        world.add_listener(true);
    }
    let mut world = finish(world, 14 * SECOND);
    nobody_hears(&mut world);
    all_hear(&world, 300);
}

#[test]
fn sender_crash_is_inaudible_with_a_quorum() {
    let mut world = station(33, 4, 3);
    world.strike(&Fault::Crash(0));
    let mut world = finish(world, 14 * SECOND);
    nobody_hears(&mut world);
    all_hear(&world, 600);
}

#[test]
fn handover_is_inaudible_with_a_quorum() {
    let mut world = station(34, 4, 3);
    world.strike(&Fault::Leave(0));
    let mut world = finish(world, 14 * SECOND);
    nobody_hears(&mut world);
    all_hear(&world, 600);
    assert_eq!(world.counts.get(&Counter::Covers), None);
    assert_eq!(world.counts.get(&Counter::Handovers), Some(&1));
}

/// The leader is on the smaller side. That side falls silent, and the other continues.
#[test]
fn trace_13_one_side_of_a_partition_speaks() {
    let mut world = station(35, 4, 3);
    world.strike(&Fault::Partition(vec![0, 0, 1, 1, 1]));
    world.run_for(SECOND);
    let leaders = world.leaders();
    assert!(leaders.len() == 1 && leaders[0] >= 2, "{leaders:?}");
    world.run_for(2 * SECOND);
    world.strike(&Fault::Heal);
    let mut world = finish(world, 14 * SECOND);
    for number in 2..5 {
        assert_eq!(world.concealed(number), 0, "host {number}");
    }
    // The listener that was cut off is silent until the partition heals, and then continues with the others.
    let heard = &world.hosts[1].heard;
    let decided = heard.iter().filter(|heard| **heard != Heard::OffAir);
    let is_played = |index: u64| {
        let played = |heard: &&Heard| matches!(heard, Heard::Played(at, _) if at.0 == index);
        heard.iter().any(|heard| played(&heard))
    };
    assert_eq!(decided.count(), 600, "{}", world.told());
    assert!(
        (300..600).all(is_played) && !is_played(200),
        "{}",
        world.told()
    );
}

/// Heartbeats are frequent enough for the lease to survive 20 % packet loss.
#[test]
#[ignore = "slow"]
fn trace_14_loss_does_not_cost_the_lease() {
    let mut world = World::new(36);
    world.quorum = 3;
    world.network.loss_permille = 200;
    world.add_sender(&Feed::of(&[3_000]));
    for _ in 0..4 {
        world.add_listener(true);
    }
    let world = finish(world, 62 * SECOND);
    assert_eq!(world.counts.get(&Counter::LeasesLost), None);
    assert_eq!(world.counts.get(&Counter::Claims), None);
}

#[test]
fn a_quorum_is_lost_and_regained() {
    let mut world = station(37, 2, 2);
    world.strike(&Fault::Partition(vec![0, 1, 2]));
    world.run_for(SECOND);
    assert!(world.leaders().is_empty(), "{}", world.told());
    let lost_at = world.now_us;
    world.run_for(2 * SECOND);
    world.strike(&Fault::Heal);
    let world = finish(world, 14 * SECOND);
    let (before, after) = (frames_from(&world, 100), frames_from(&world, 590));
    assert!(
        before < Some(lost_at) && after > Some(lost_at),
        "{}",
        world.told()
    );
    for host in &world.hosts[1..3] {
        assert_eq!(host.off_air.as_deref(), Some("ended"));
    }
}

/// Both voters of a three-node station with a quorum of two are restarted.
#[test]
fn voters_that_are_started_again_vote_again() {
    let mut world = station(38, 2, 2);
    for voter in 1..3 {
        world.strike(&Fault::Crash(voter));
        world.fault_in(SECOND, Fault::Restart(voter));
    }
    let world = finish(world, 14 * SECOND);
    assert_eq!(world.hosts[0].off_air, None);
    for host in &world.hosts[1..3] {
        assert_eq!(host.off_air.as_deref(), Some("ended"));
    }
}

/// The quorum needs all three survivors, and the first heir is so late that the second stands for election at the same time.
#[test]
#[ignore = "slow"]
fn simultaneous_candidates_do_not_split_the_vote() {
    for late_ms in (0..120).step_by(size(6, 3)) {
        let mut world = station(late_ms, 3, 3);
        let first = world
            .host_of(world.hosts[0].engine.node().roster().heirs()[0])
            .unwrap();
        world.network.delay_us = (1_000, 8_000);
        world.strike(&Fault::Crash(0));
        world.fault_in(170_000, Fault::Pause(first, late_ms * 1_000));
        nobody_hears(&mut finish(world, 3 * SECOND));
    }
}
