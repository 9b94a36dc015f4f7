//! A short command's search for the rooms: it ends early, but never with fewer rooms than a full wait finds.

use lanradio_core::site::{Destination, Site};
use lanradio_wire::site::Body;

use super::network::Reach;
use super::world::{MS, SECOND, World};

const QUERY_EVERY_US: u64 = 200 * MS;

/// Starts a command that queries the site as `announce` does, and returns its host.
fn start_command(world: &mut World) -> usize {
    let command = world.add("", false);
    world.hosts[command].has_speaker = false;
    world.start(command);
    command
}

/// Runs a command until it has heard all rooms. Returns how long that took, or `None` if `limit_us` has passed.
fn search(world: &mut World, command: usize, limit_us: u64) -> Option<u64> {
    for waited_us in (0..limit_us).step_by(MS as usize) {
        if waited_us.is_multiple_of(QUERY_EVERY_US) {
            world.input(command, |site, _| site.send(Destination::All, Body::Query));
        }
        if world.input(command, |site, now| site.has_heard_all_rooms(now)) {
            return Some(waited_us);
        }
        world.run(MS);
    }
    None
}

/// The name of each speaker that `host` lists, and whether it is online.
fn speakers(world: &World, host: usize) -> Vec<(String, bool)> {
    let view = world.site(host).view();
    view.speakers()
        .map(|speaker| (speaker.name.clone(), speaker.is_online()))
        .collect()
}

/// A site with a room of two speakers, a visitor and an offline resident.
fn mixed_site(seed: u64) -> World {
    let mut world = World::new(seed);
    for (name, is_resident) in [
        ("bar", true),
        ("hall", true),
        ("hall", false),
        ("laptop", false),
        ("terrace", true),
    ] {
        let host = world.add(name, is_resident);
        world.start(host);
    }
    world.run(5 * SECOND);
    world.stop(4);
    world.run(5 * SECOND);
    world
}

#[test]
fn command_has_heard_all_rooms_after_20_ms() {
    let mut world = mixed_site(1);
    let command = start_command(&mut world);
    assert_eq!(search(&mut world, command, SECOND), Some(20 * MS));
    assert_eq!(speakers(&world, command).len(), 5);
    assert_eq!(speakers(&world, command), speakers(&world, 0));
}

#[test]
fn lost_and_late_answers_never_cost_a_room() {
    let mut early = 0;
    for seed in 0..60 {
        let mut world = mixed_site(seed);
        world.network.loss_permille = world.pick(&[0, 100, 300]);
        world.network.max_delay_us = world.pick(&[MS, 50 * MS, 300 * MS]);
        let command = start_command(&mut world);
        world.hosts[command].reach = world.pick(&[Reach::Multicast, Reach::Broadcast]);
        if search(&mut world, command, SECOND).is_some() {
            early += 1;
            let expected = speakers(&world, 0);
            assert_eq!(speakers(&world, command), expected, "seed {seed}");
        }
    }
    assert!(early >= 30, "only {early} searches ended early");
}

#[test]
fn command_waits_for_a_room_whose_answers_are_lost() {
    let mut world = World::of(&["bar", "hall"]);
    world.network.apart.insert(1);
    let command = start_command(&mut world);
    assert_eq!(search(&mut world, command, 400 * MS), None);
    world.network.apart.clear();
    assert!(search(&mut world, command, 10 * MS).is_some());
    assert_eq!(speakers(&world, command), speakers(&world, 0));
}

#[test]
fn node_that_is_new_on_its_network_does_not_end_the_wait() {
    let mut world = World::of(&["bar"]);
    world.input(0, Site::handle_network);
    let command = start_command(&mut world);
    assert_eq!(search(&mut world, command, SECOND), None);
    assert!(search(&mut world, command, 10 * MS).is_some());
}

#[test]
fn nodes_that_do_not_know_each_other_do_not_end_the_wait() {
    let mut world = World::of(&["bar"]);
    let hall = world.add("hall", false);
    world.network.apart.insert(hall);
    world.start(hall);
    world.run(2 * SECOND);
    world.network.apart.clear();
    let command = start_command(&mut world);
    assert_eq!(search(&mut world, command, 100 * MS), None);
    assert_eq!(speakers(&world, command).len(), 2);
}
