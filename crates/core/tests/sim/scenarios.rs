//! Named runs: the traces that comments in `src/` cite by number, and common uses. `--nocapture` prints their transcripts.

use crate::simulator::counters::Counter;
use crate::simulator::faults::Fault;
use crate::simulator::host::Host;
use crate::simulator::world::{Feed, World};

const SECOND: u64 = 1_000_000;
const MS: u64 = 1_000;

/// A station that has been on air for 3 s, with the sender of a 12 s song and `standbys` standbys.
fn station(seed: u64, standbys: usize) -> World {
    let mut world = World::new(seed);
    world.add_sender(&Feed::of(&[600]));
    for _ in 0..standbys {
        world.add_listener(true);
    }
    world.run_for(3 * SECOND);
    world
}

/// Runs the world to its end, and asserts that no invariant was broken.
pub(crate) fn finish(mut world: World, us: u64) -> World {
    world.run_to_the_end(us);
    println!("{}", world.told());
    assert!(world.violations.is_empty(), "{:?}", world.violations);
    world
}

/// Asserts that some listener has played, and that no running listener has concealed a frame.
pub(crate) fn nobody_hears(world: &mut World) {
    let has_heard = |host: &Host| host.up && !host.heard.is_empty();
    assert!(world.hosts.iter().any(has_heard), "{}", world.told());
    for number in 0..world.hosts.len() {
        let concealed = world.concealed(number);
        let listens = world.hosts[number].up && world.hosts[number].engine.plays();
        assert!(
            !listens || concealed == 0,
            "{number} conceals {concealed} frames\n{}",
            world.told()
        );
    }
}

/// Asserts that every running listener has heard exactly `frames` frames.
pub(crate) fn all_hear(world: &World, frames: usize) {
    for (number, host) in world
        .hosts
        .iter()
        .enumerate()
        .filter(|(_, host)| host.up && host.engine.plays())
    {
        let heard = host
            .heard
            .iter()
            .filter(|heard| **heard != crate::simulator::host::Heard::OffAir)
            .count();
        assert_eq!(heard, frames, "host {number}\n{}", world.told());
    }
}

#[test]
fn a_song_plays_to_its_end() {
    let mut world = finish(station(1, 3), 14 * SECOND);
    nobody_hears(&mut world);
    all_hear(&world, 600);
    assert_eq!(world.counts.get(&Counter::Covers), None);
}

#[test]
fn the_sender_dies() {
    let mut world = station(2, 3);
    world.strike(&Fault::Crash(0));
    let mut world = finish(world, 14 * SECOND);
    nobody_hears(&mut world);
    all_hear(&world, 600);
}

#[test]
fn lone_listener_keeps_playing() {
    let mut world = station(3, 1);
    world.strike(&Fault::Crash(0));
    let mut world = finish(world, 14 * SECOND);
    nobody_hears(&mut world);
    all_hear(&world, 600);
}

#[test]
fn a_leader_leaves() {
    let mut world = station(4, 3);
    world.strike(&Fault::Leave(0));
    let mut world = finish(world, 14 * SECOND);
    nobody_hears(&mut world);
    all_hear(&world, 600);
    assert_eq!(world.counts.get(&Counter::Covers), None);
}

#[test]
fn two_crashes_in_a_row() {
    let mut world = station(5, 3);
    world.strike(&Fault::Crash(0));
    world.run_for(300 * MS);
    let leader = world.leaders()[0];
    world.strike(&Fault::Crash(leader));
    let mut world = finish(world, 14 * SECOND);
    nobody_hears(&mut world);
}

#[test]
fn the_heir_that_covers_dies_too() {
    let mut world = station(6, 3);
    world.strike(&Fault::Crash(0));
    world.run_for(45 * MS);
    let covers = world.transcript.iter().find_map(|line| {
        line.split(" covers")
            .next()?
            .trim()
            .rsplit(' ')
            .next()?
            .parse::<usize>()
            .ok()
            .filter(|_| line.contains(" covers"))
    });
    world.strike(&Fault::Crash(covers.expect("somebody covers by now")));
    let mut world = finish(world, 14 * SECOND);
    nobody_hears(&mut world);
}

#[test]
fn partition_two_and_one() {
    let mut world = station(7, 2);
    world.strike(&Fault::Partition(vec![0, 1, 1]));
    world.fault_in(4 * SECOND, Fault::Heal);
    let mut world = finish(world, 14 * SECOND);
    nobody_hears(&mut world);
}

#[test]
fn partition_into_three() {
    let mut world = station(8, 2);
    world.strike(&Fault::Partition(vec![0, 1, 2]));
    world.fault_in(4 * SECOND, Fault::Heal);
    let mut world = finish(world, 14 * SECOND);
    nobody_hears(&mut world);
}

#[test]
fn five_nodes_start_at_once() {
    let mut world = World::new(9);
    for _ in 0..2 {
        world.add_sender(&Feed::of(&[150]));
    }
    for _ in 0..3 {
        world.add_listener(true);
    }
    let mut world = finish(world, 14 * SECOND);
    nobody_hears(&mut world);
    all_hear(&world, 300);
}

#[test]
fn the_leader_dies_while_a_standby_copies() {
    let mut world = World::new(10);
    world.add_sender(&Feed {
        second_us: 400 * MS,
        ..Feed::of(&[600])
    });
    for _ in 0..2 {
        world.add_listener(true);
    }
    world.run_for(2_500 * MS);
    world.strike(&Fault::Crash(0));
    let mut world = finish(world, 14 * SECOND);
    nobody_hears(&mut world);
    let told = world.told();
    assert!(told.contains("off air: SourceLost"), "{told}");
}

/// A sender has a song of 30 s and one of 2 s. Copying from it fails once a standby holds 10 s, and it dies 3 s later. Returns the world
/// and the number of frames held.
fn copied_in_part(seed: u64, standbys: usize) -> (World, usize) {
    let mut world = World::new(seed);
    world.add_sender(&Feed::of(&[1_500, 100]));
    for _ in 0..standbys {
        world.add_listener(true);
    }
    while world.most_held() < 500 {
        world.run_for(MS);
    }
    world.strike(&Fault::Stingy(0));
    world.fault_in(3 * SECOND, Fault::Crash(0));
    let held = world.most_held() as usize;
    (world, held)
}

/// The song is fully encoded and its length is known, but only part of it was copied. That part plays, and then the next song.
#[test]
fn a_finished_song_that_was_copied_in_part() {
    let (mut world, held) = copied_in_part(25, 3);
    world.fault_in(5 * SECOND, Fault::Join(Feed::of(&[150])));
    let mut world = finish(world, 30 * SECOND);
    nobody_hears(&mut world);
    all_hear(&world, held + 150);
    let told = world.told();
    assert!(told.contains("off air: SourceLost"), "{told}");
}

/// A sender joins, but nothing can be copied from it. The station does not wait for it for ever, and the sender plays its song itself once
/// that station has ended.
#[test]
fn a_sender_from_which_nothing_can_be_copied() {
    let mut world = station(28, 2);
    world.strike(&Fault::Join(Feed::of(&[150])));
    world.strike(&Fault::Stingy(3));
    world.run_for(SECOND);
    world.strike(&Fault::Join(Feed::of(&[100])));
    let mut world = finish(world, 20 * SECOND);
    nobody_hears(&mut world);
    all_hear(&world, 850);
}

#[test]
fn a_lone_listener_plays_what_it_has_of_a_song() {
    let (world, held) = copied_in_part(26, 1);
    let mut world = finish(world, 20 * SECOND);
    nobody_hears(&mut world);
    all_hear(&world, held);
    let told = world.told();
    assert!(told.contains("off air: SourceLost"), "{told}");
}

#[test]
fn a_lone_listener_plays_all_songs_of_the_list() {
    let mut world = World::new(27);
    world.add_sender(&Feed::of(&[300, 100, 200]));
    world.add_listener(true);
    world.run_for(3 * SECOND);
    world.strike(&Fault::Crash(0));
    let mut world = finish(world, 14 * SECOND);
    nobody_hears(&mut world);
    all_hear(&world, 600);
}

#[test]
fn an_append_and_then_a_crash() {
    let mut world = station(11, 3);
    world.strike(&Fault::Join(Feed::of(&[150])));
    world.run_for(3 * SECOND);
    world.strike(&Fault::Crash(4)); // the sender that appended
    world.strike(&Fault::Crash(0)); // the leader
    let mut world = finish(world, 16 * SECOND);
    nobody_hears(&mut world);
    all_hear(&world, 750);
}

#[test]
fn a_killed_sender_that_comes_back_joins() {
    let mut world = station(12, 2);
    world.strike(&Fault::Crash(0));
    world.fault_in(SECOND, Fault::Restart(0));
    let mut world = finish(world, 18 * SECOND);
    nobody_hears(&mut world);
    all_hear(&world, 800);
}

#[test]
fn a_listener_that_led_takes_part_in_the_next_programme() {
    let mut world = station(25, 1);
    world.strike(&Fault::Crash(0));
    world.run_for(11 * SECOND);
    let told = world.told();
    assert!(told.contains("1 off air: Ended"), "{told}");
    let next = world.add_sender(&Feed::of(&[600]));
    world.run_for(3 * SECOND);
    world.strike(&Fault::Crash(next));
    let mut world = finish(world, 14 * SECOND);
    nobody_hears(&mut world);
    all_hear(&world, 1_200);
    assert_eq!(world.counts.get(&Counter::Solos), Some(&2));
}

/// The leader announces a plan and dies. An heir that missed it leads with the old plan, and creates another with the same version.
#[test]
fn trace_1_two_plans_with_one_number() {
    let mut world = World::new(13);
    world.add_sender(&Feed::of(&[600]));
    for _ in 0..3 {
        world.add_listener(true);
    }
    world.fault_in(2 * SECOND, Fault::Partition(vec![0, 1, 1, 0]));
    world.fault_in(2_020 * MS, Fault::Join(Feed::of(&[100, 100])));
    world.fault_in(3 * SECOND, Fault::Crash(0));
    world.fault_in(3 * SECOND, Fault::Crash(4));
    world.fault_in(3 * SECOND, Fault::Partition(vec![2, 0, 0, 1, 2]));
    world.fault_in(3_050 * MS, Fault::Join(Feed::of(&[200])));
    world.fault_in(6 * SECOND, Fault::Heal);
    world.fault_in(12_300 * MS, Fault::Muffle(1, 3));
    world.fault_in(12_300 * MS, Fault::Muffle(2, 3));
    finish(world, 20 * SECOND);
}

/// Two nodes claim the same counter. Each packet's header names the leader as well, which tells the terms apart.
#[test]
fn trace_2_two_leaders_in_one_counter() {
    let mut world = station(14, 4);
    world.strike(&Fault::Partition(vec![2, 0, 0, 1, 1]));
    world.fault_in(3 * SECOND, Fault::Heal);
    let mut world = finish(world, 14 * SECOND);
    nobody_hears(&mut world);
}

/// A leader that is slightly behind the heirs that cover for it keeps sending, and they notice that it is alive.
#[test]
fn trace_3_a_leader_behind_its_coverers() {
    let mut world = station(15, 3);
    world.strike(&Fault::Freeze(0, 30 * MS));
    let mut world = finish(world, 14 * SECOND);
    nobody_hears(&mut world);
    assert_eq!(world.counts.get(&Counter::Claims), None);
}

/// A standby's virtual machine is paused when the leader dies. It wakes beside a solo room, and either of them may win the election.
#[test]
fn solo_room_does_not_jump_back_when_a_frozen_standby_wakes() {
    for frozen_ms in [1_300, 6_000] {
        let mut wins = 0;
        for seed in 0..2 {
            let mut world = station(seed, 2);
            world.strike(&Fault::Freeze(1, frozen_ms * MS));
            world.fault_in(100 * MS, Fault::Crash(0));
            world.run_for((frozen_ms + 1_000) * MS);
            assert_eq!(world.counts.get(&Counter::Solos), Some(&1));
            wins += usize::from(world.leaders() == [1]);
            let mut world = finish(world, 14 * SECOND);
            assert_eq!(world.concealed(2), 0, "{}", world.told());
        }
        assert!(wins > 0, "{frozen_ms} ms: the standby never led");
    }
}

/// A node whose cable was unplugged continues alone, and gives way when it returns.
#[test]
fn trace_4_a_lone_node_returns() {
    let mut world = station(16, 3);
    world.strike(&Fault::Partition(vec![0, 0, 0, 1]));
    world.fault_in(3 * SECOND, Fault::Heal);
    let mut world = finish(world, 14 * SECOND);
    nobody_hears(&mut world);
    assert_eq!(world.counts.get(&Counter::Claims), None);
}

/// A node that can send but not receive does not take the station over again and again.
#[test]
fn trace_5_a_deaf_node() {
    let mut world = station(17, 3);
    for other in 0..3 {
        world.strike(&Fault::Cut(other, 3));
    }
    world.fault_in(4 * SECOND, Fault::Heal);
    let world = finish(world, 14 * SECOND);
    assert_eq!(world.counts.get(&Counter::Claims), None);
}

/// Late and duplicated heartbeats do not bring back an old plan.
#[test]
fn trace_6_late_heartbeats() {
    let mut world = World::new(18);
    world.network.delay_us = (50, 150 * MS);
    world.network.duplicate_permille = 100;
    world.add_sender(&Feed {
        second_us: 900 * MS,
        ..Feed::of(&[100, 100, 100])
    });
    for _ in 0..2 {
        world.add_listener(true);
    }
    world.run_for(2 * SECOND);
    world.strike(&Fault::Join(Feed::of(&[100])));
    finish(world, 14 * SECOND);
}

/// A candidate without the newest plan is refused, and fetches it. It leads with the fetched plan, but until then covers with the leader's.
#[test]
fn trace_7_a_candidate_plan() {
    let mut world = station(19, 3);
    for heir in 1..3 {
        world.strike(&Fault::Muffle(0, heir));
    }
    world.strike(&Fault::Join(Feed::of(&[100])));
    world.fault_in(300 * MS, Fault::Crash(0));
    finish(world, 16 * SECOND);
}

/// Candidates that do not receive each other's votes in time retry after a random delay.
#[test]
fn trace_8_two_candidates() {
    let mut world = station(20, 4);
    world.network.delay_us = (50, 9 * MS);
    world.network.loss_permille = 150;
    world.strike(&Fault::Crash(0));
    finish(world, 14 * SECOND);
}

/// The leader with the higher term dies on one side of a partition. The covers for it do not depose the other side's leader.
#[test]
fn trace_9_covers_of_a_higher_term() {
    let mut world = station(21, 4);
    world.strike(&Fault::Partition(vec![0, 0, 1, 1, 1]));
    world.run_for(2 * SECOND);
    let leader = world
        .leaders()
        .into_iter()
        .find(|leader| *leader != 0)
        .expect("the other part has one");
    world.strike(&Fault::Heal);
    world.strike(&Fault::Crash(leader));
    let mut world = finish(world, 14 * SECOND);
    nobody_hears(&mut world);
}

/// The only holder of the content has an old term, and leads nevertheless.
#[test]
fn trace_10_an_old_term_is_no_veto() {
    let mut world = station(22, 3);
    world.strike(&Fault::Partition(vec![0, 0, 0, 1]));
    world.strike(&Fault::Crash(0));
    world.run_for(2 * SECOND);
    world.strike(&Fault::Heal);
    let leader = world.leaders()[0];
    world.strike(&Fault::Crash(leader));
    let mut world = finish(world, 14 * SECOND);
    nobody_hears(&mut world);
}

/// Standbys do not cover against the successor while the leader hands over, though packets are lost.
#[test]
fn trace_11_a_hand_over_with_loss() {
    let mut world = station(23, 3);
    world.network.loss_permille = 20;
    world.strike(&Fault::Leave(0));
    let world = finish(world, 14 * SECOND);
    assert_eq!(world.counts.get(&Counter::Handovers), Some(&1));
}

/// The source stalls for a moment. Frames that heirs may have covered in one run are not sent again in the next.
#[test]
fn trace_12_a_change_of_plan_takes_effect_a_horizon_later() {
    let mut world = World::new(24);
    world.add_sender(&Feed {
        stall: Some((300, 6_200 * MS, 100 * MS)),
        ..Feed::of(&[600])
    });
    for _ in 0..2 {
        world.add_listener(true);
    }
    for (from, to) in [(0, 1), (1, 0), (2, 1)] {
        world.fault_in(6_150 * MS, Fault::Muffle(from, to));
    }
    finish(world, 18 * SECOND);
}

/// Invariant L6.
#[test]
fn stations_merge_only_while_they_are_young() {
    for (apart_us, leaders) in [(SECOND, 1), (4 * SECOND, 2)] {
        let mut world = World::new(30);
        for _ in 0..2 {
            world.add_sender(&Feed::of(&[600]));
        }
        world.strike(&Fault::Partition(vec![0, 1]));
        world.run_for(apart_us);
        assert_eq!(world.leaders().len(), 2, "{}", world.told());
        world.strike(&Fault::Heal);
        world.run_for(3 * SECOND);
        assert_eq!(world.leaders().len(), leaders, "{}", world.told());
    }
}
