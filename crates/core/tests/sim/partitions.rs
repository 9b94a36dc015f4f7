//! Every sequence of three partitions of three hosts, with a command in each. `src/runtime/tests/partitions.rs` does the same for `stop`.

use lanradio_wire::command::Change;
use lanradio_wire::room::Volume;

use crate::commands::sounds;
use crate::scale::seeds;
use crate::simulator::faults::Fault;
use crate::simulator::multicast::Multicast;
use crate::simulator::world::{Feed, World};

const SECOND: u64 = 1_000_000;
/// All partitions of three hosts, as each host's part.
const PARTITIONS: [[u8; 3]; 5] = [[0, 0, 0], [1, 0, 0], [0, 1, 0], [0, 0, 1], [1, 2, 3]];
const SEQUENCES: u64 = 5 * 5 * 5;
/// The interval of an access point's beacons. It holds multicast back for up to DTIM such intervals.
const BEACON_US: u64 = 102_400;

/// Runs the sequence that the seed selects, with a quorum of two.
pub(crate) fn with_quorum(world: &mut World) {
    world.quorum = 2;
    run_sequence(world);
}

/// Pauses or resumes in each partition, on the side of the majority if there is one, and then heals the network.
fn run_sequence(world: &mut World) {
    world.add_sender(&Feed::of(&[3_000]));
    world.add_listener(true);
    world.add_listener(true);
    world.run_for(3 * SECOND);
    let sequence = [1, 5, 25].map(|digit| PARTITIONS[(world.seed / digit % 5) as usize]);
    let mut is_paused = false;
    for parts in sequence.into_iter().chain([PARTITIONS[0]]) {
        world.strike(&Fault::Heal);
        world.strike(&Fault::Partition(parts.into()));
        // A node that has stepped down several times backs off for seconds.
        let settles_us = 5 * SECOND + world.random(SECOND / 2);
        world.run_for(settles_us);
        check_sides(world, parts, is_paused);
        let majority = Vec::from_iter((0..3).filter(|host| parts[*host] == 0));
        let host = world.pick(if majority.is_empty() {
            &[0, 1, 2]
        } else {
            &majority
        });
        let change = if is_paused {
            Change::Resume
        } else {
            Change::Pause
        };
        let is_done = world.ask(host, change).is_ok();
        is_paused ^= is_done;
        if is_done != (world.quorum == 1 || !majority.is_empty()) {
            world.violate("S10", format!("the command at {host} is done: {is_done}"));
        }
    }
}

/// S10: with a quorum, the majority is as the last acknowledged command left it, and the others are silent. Without one, each side agrees.
fn check_sides(world: &mut World, parts: [u8; 3], is_paused: bool) {
    let before = [0, 1, 2].map(|host| sounds(world, host).len());
    world.run_for(SECOND / 4);
    for room in [1, 2] {
        let plays = sounds(world, room).len() > before[room];
        let first = parts.iter().position(|part| *part == parts[room]).unwrap();
        let should_play = if world.quorum > 1 {
            parts[room] == 0 && !is_paused
        } else {
            !world.hosts[first].engine.node().plan().queue().is_paused()
        };
        if plays != should_play {
            world.violate("S10", format!("{room} plays: {plays}"));
        }
    }
}

/// Holds back the multicast of the first `hosts` hosts, as an access point does.
fn set_dtim(world: &mut World, hosts: usize, dtim: u64) {
    for host in 0..hosts {
        let multicast = Multicast::Bursty(dtim * BEACON_US);
        world.multicast.insert(host, multicast);
    }
}

fn enumerate(run: impl Fn(&mut World)) {
    for seed in 0..SEQUENCES {
        let mut world = World::new(seed);
        run(&mut world);
        assert!(world.violations.is_empty(), "{}", world.told());
    }
}

#[test]
#[ignore = "slow"]
fn acknowledged_command_survives_any_three_partitions_with_a_quorum() {
    enumerate(with_quorum);
}

#[test]
#[ignore = "slow"]
fn each_side_agrees_after_any_three_partitions_without_a_quorum() {
    enumerate(run_sequence);
}

#[test]
#[ignore = "slow"]
fn each_side_agrees_after_any_three_partitions_behind_an_access_point() {
    enumerate(|world| {
        set_dtim(world, 3, 1 + world.seed % 3);
        run_sequence(world);
    });
}

#[test]
#[ignore = "slow"]
fn returning_room_does_not_overrule_the_building_behind_an_access_point() {
    for seed in seeds(48, 480) {
        let mut world = World::new(seed);
        set_dtim(&mut world, 4, 1 + seed % 3);
        let building_pauses = seed / 3 % 2 == 0;
        // With short songs, the side that plays has the newer plan.
        world.add_sender(&Feed::of(&[200; 12]));
        for _ in 0..3 {
            world.add_listener(true);
        }
        world.run_for(8 * SECOND);
        world.strike(&Fault::Partition(vec![0, 0, 0, 1]));
        world.run_for(3 * SECOND);
        let pauser = if building_pauses { 0 } else { 3 };
        world.ask(pauser, Change::Pause).unwrap();
        let apart_us = 10 * SECOND + world.random(5 * SECOND);
        world.run_for(apart_us);
        world.strike(&Fault::Heal);
        world.run_for(4 * SECOND);
        assert_eq!(world.leaders(), [0], "{}", world.told());
        for host in &world.hosts {
            let is_paused = host.engine.node().plan().queue().is_paused();
            assert_eq!(is_paused, building_pauses, "{}", world.told());
        }
    }
}

#[test]
#[ignore = "slow"]
fn side_with_more_rooms_beats_more_supporters_behind_an_access_point() {
    for seed in seeds(48, 480) {
        let mut world = World::new(seed);
        // Two rooms are on one side, and three standbys without a speaker on the other. The sender's side has the lower term.
        let parts = if seed / 3 % 2 == 0 {
            vec![0, 0, 1, 1, 1]
        } else {
            vec![1, 1, 1, 0, 0]
        };
        set_dtim(&mut world, parts.len(), 1 + seed % 3);
        world.add_sender(&Feed::of(&[200; 12]));
        for _ in 1..parts.len() {
            world.add_listener(true);
        }
        let rooms = Vec::from_iter((0..parts.len()).filter(|host| parts[*host] == 0));
        for room in &rooms {
            let engine = &mut world.hosts[*room].engine;
            let volume = Volume {
                percent: 100,
                is_muted: false,
            };
            engine.set_volume(volume);
        }
        world.run_for(8 * SECOND);
        world.strike(&Fault::Partition(parts));
        world.run_for(3 * SECOND);
        world.ask(rooms[0], Change::Pause).unwrap();
        let apart_us = 10 * SECOND + world.random(5 * SECOND);
        world.run_for(apart_us);
        world.strike(&Fault::Heal);
        world.run_for(4 * SECOND);
        let has_won = matches!(world.leaders()[..], [leader] if rooms.contains(&leader));
        assert!(has_won && world.violations.is_empty(), "{}", world.told());
        for host in &world.hosts {
            let queue = host.engine.node().plan().queue();
            assert!(queue.is_paused(), "{}", world.told());
        }
    }
}
