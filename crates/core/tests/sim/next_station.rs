//! Nodes that take part in one station after another, and must not carry state from the first into the second.

use std::time::Duration;

use lanradio_wire::FrameIndex;
use lanradio_wire::command::Change;

use crate::commands::{is_sound, sounds};
use crate::simulator::counters::Counter;
use crate::simulator::faults::Fault;
use crate::simulator::world::{Feed, World};

const SECOND: u64 = 1_000_000;

/// Adds a sender whose song cannot be copied, so that it founds the next station when this one ends.
fn add_waiting_sender(world: &mut World, frames: u64) -> usize {
    let sender = world.add_sender(&Feed::of(&[frames]));
    world.strike(&Fault::Stingy(sender));
    sender
}

/// Runs until `sender` has founded a station.
fn run_until_founded(world: &mut World, sender: usize) {
    let until_us = world.now_us + 90 * SECOND;
    let has_founded = |world: &World| {
        let term = world.hosts[sender].engine.node().term();
        term.is_some_and(|term| term.counter == 1)
    };
    while !has_founded(world) {
        assert!(world.now_us < until_us, "{}", world.told());
        world.run_for(10_000);
    }
}

#[test]
fn the_founder_of_the_next_station_earns_a_repair_budget() {
    let mut world = World::new(1);
    world.refuses_subscriptions = true; // a subscriber would have a budget of its own
    world.add_sender(&Feed::of(&[3_000]));
    let room = world.add_listener(false);
    world.run_for(SECOND);
    let founder = add_waiting_sender(&mut world, 3_000);
    run_until_founded(&mut world, founder);
    world.run_for(2 * SECOND);
    world.network.loss_permille = 100;
    world.run_for(50 * SECOND);
    assert!(world.counts[&Counter::Repairs] > 200, "{:?}", world.counts);
    assert_eq!(world.concealed(room), 0);
    is_sound(&mut world);
}

#[test]
fn frames_skipped_in_one_station_are_heard_in_the_next() {
    let mut world = World::new(2);
    world.add_sender(&Feed::of(&[1_000, 200]));
    let room = world.add_listener(true);
    world.run_for(SECOND);
    let founder = add_waiting_sender(&mut world, 1_000);
    world.run_for(3 * SECOND);
    assert_eq!(world.ask(0, Change::Next(None)), Ok(()));
    let hushed = |world: &World, host: usize| {
        let node = world.hosts[host].engine.node();
        (0..1_000).find(|index| node.is_hushed(FrameIndex(*index)))
    };
    let skipped_at = hushed(&world, founder).expect("the skip hushes frames");
    assert_eq!(hushed(&world, room), Some(skipped_at));

    run_until_founded(&mut world, founder);
    world.run_for(SECOND);
    assert_eq!(
        (hushed(&world, founder), hushed(&world, room)),
        (None, None)
    );

    // A pause at the same indices resumes with the frame after the last one heard.
    while world.hosts[founder].engine.node().next() < FrameIndex(skipped_at + 35) {
        world.run_for(10_000);
    }
    assert_eq!(world.ask(founder, Change::Pause), Ok(()));
    world.run_for(2 * SECOND);
    let before = sounds(&world, room);
    assert_eq!(world.ask(founder, Change::Resume), Ok(()));
    world.run_for(2 * SECOND);
    let (track, k) = *before.last().unwrap();
    assert_eq!(sounds(&world, room)[before.len()], (track, k + 1));
    is_sound(&mut world);
}

/// A sender with a live input leads another sender's station for a while, and later founds its own.
#[test]
fn the_founder_of_the_next_station_uses_its_own_buffer_and_quorum() {
    let mut world = World::new(3);
    world.quorum = 2;
    world.add_sender(&Feed::of(&[600]));
    let room = world.add_listener(true);
    world.run_for(2 * SECOND);
    world.quorum = 1;
    world.buffer = Duration::from_millis(200);
    let founder = world.add_sender(&Feed::of(&[]));
    world.hosts[founder].engine.set_staying(true);
    for speaker in [founder, room] {
        world.run_for(2 * SECOND);
        world.set_live(speaker, true);
        world.run_for(3 * SECOND);
        assert_eq!(world.leaders(), [speaker], "{}", world.told());
        world.set_live(speaker, false);
    }
    run_until_founded(&mut world, founder);
    let node = world.hosts[founder].engine.node();
    assert_eq!(
        (node.station_buffer(), node.station_quorum()),
        (Some(Duration::from_millis(200)), Some(1))
    );
}
