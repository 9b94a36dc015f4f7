//! Takeover after the queue was edited, and commands at the last node of a station.

use lanradio_wire::command::{Change, Repeat};
use lanradio_wire::control::EndReason;

use crate::commands::{is_sound, name, sounds};
use crate::simulator::counters::Counter;
use crate::simulator::faults::Fault;
use crate::simulator::world::{Feed, World};

const SECOND: u64 = 1_000_000;

/// An edit of the queue a, b, c while a plays.
type Edit = fn(&World) -> Vec<Change>;

const EDITS: [(&str, Edit); 7] = [
    ("remove the last", |world| {
        vec![Change::Remove(world.track(2))]
    }),
    ("remove the next", |world| {
        vec![Change::Remove(world.track(1))]
    }),
    ("remove the current", |world| {
        vec![Change::Remove(world.track(0))]
    }),
    ("move the last forward and remove the new last", |world| {
        let (song, before) = (world.track(2), Some(world.track(1)));
        vec![
            Change::Move { song, before },
            Change::Remove(world.track(1)),
        ]
    }),
    ("skip and clear", |_| {
        vec![Change::Next(None), Change::Clear]
    }),
    ("remove the last and repeat one", |world| {
        vec![Change::Remove(world.track(2)), Change::Repeat(Repeat::One)]
    }),
    ("remove the last and shuffle", |world| {
        vec![Change::Remove(world.track(2)), Change::Shuffle]
    }),
];

#[test]
fn a_listener_that_joins_after_an_edit_takes_over() {
    for (what, edit) in EDITS {
        for looped in [false, true] {
            let mut world = World::new(1);
            world.add_sender(&Feed {
                looped,
                ..Feed::of(&[300, 1_200, 1_200])
            });
            world.run_for(2_500_000);
            for change in edit(&world) {
                assert_eq!(world.ask(0, change), Ok(()), "{what}");
                world.run_for(100_000);
            }
            world.run_for(6 * SECOND);
            let room = world.add_listener(true);
            world.run_for(4 * SECOND);
            let before = sounds(&world, room).len();
            world.strike(&Fault::Crash(0));
            world.run_for(8 * SECOND);
            let played = sounds(&world, room).len() - before;
            assert!(
                played >= 395 && world.concealed(room) == 0,
                "{what}, looped: {looped}: {played} of 400 frames\n{}",
                world.told()
            );
            is_sound(&mut world);
        }
    }
}

/// The number of plans that host 1 requests in the next `seconds`.
fn plan_requests(world: &mut World, seconds: u64) -> u64 {
    world.counts.remove(&Counter::PlanRequests);
    world.run_for(seconds * SECOND);
    world
        .counts
        .get(&Counter::PlanRequests)
        .copied()
        .unwrap_or(0)
}

#[test]
fn failed_plan_fetches_back_off_and_recover() {
    for answer in [Some(b"no plan".to_vec()), None] {
        let mut world = World::new(2);
        world.add_sender(&Feed::of(&[3_000]));
        world.run_for(2 * SECOND);
        world.plan_answer = Some(answer);
        let room = world.add_listener(true);
        let (at_first, later) = (plan_requests(&mut world, 5), plan_requests(&mut world, 20));
        assert!((4..=8).contains(&at_first), "{at_first} requests in 5 s");
        assert!((9..=11).contains(&later), "{later} requests in 20 s");
        world.plan_answer = None;
        assert_eq!(plan_requests(&mut world, 3), 1);
        world.strike(&Fault::Crash(0));
        world.run_for(3 * SECOND);
        assert_eq!(world.concealed(room), 0, "{}", world.told());
        is_sound(&mut world);
    }
}

/// A station of three long songs whose leaders die one by one. Returns the last standby, `wait_us` after the last crash.
fn last_of(nodes: usize, looped: bool, wait_us: u64) -> (World, usize) {
    let mut world = World::new(nodes as u64 + wait_us);
    world.add_sender(&Feed {
        looped,
        ..Feed::of(&[3_000; 3])
    });
    for _ in 1..nodes {
        world.add_listener(true);
    }
    for _ in 1..nodes {
        world.run_for(3 * SECOND);
        world.strike(&Fault::Crash(world.leaders()[0]));
    }
    world.run_for(wait_us);
    let last = (0..nodes).find(|host| world.hosts[*host].up).unwrap();
    (world, last)
}

#[test]
fn the_last_node_accepts_commands() {
    // Before it has noticed the crash, while it covers, and when it plays alone.
    for wait_us in [0, 100_000, 8 * SECOND] {
        for (nodes, looped) in [(2, false), (2, true), (3, false)] {
            let (mut world, last) = last_of(nodes, looped, wait_us);
            assert_eq!(world.ask(last, Change::Pause), Ok(()), "{}", world.told());
            world.run_for(2 * SECOND);
            let before = sounds(&world, last);
            world.run_for(2 * SECOND);
            assert_eq!(sounds(&world, last), before, "a pause is silent");

            assert_eq!(world.ask(last, Change::Resume), Ok(()));
            world.run_for(2 * SECOND);
            let (track, k) = *before.last().unwrap();
            let (resumed, from) = sounds(&world, last)[before.len()];
            assert!(resumed == track && from <= k + 1, "{from} after {k}");

            assert_eq!(world.ask(last, Change::Next(None)), Ok(()));
            world.run_for(2 * SECOND);
            assert_eq!(sounds(&world, last).last().unwrap().0, name(world.track(1)));
            assert_eq!(world.concealed(last), 0, "{}", world.told());
            is_sound(&mut world);
        }
    }
}

#[test]
fn the_last_node_can_be_stopped() {
    let (mut world, last) = last_of(2, true, 3 * SECOND);
    let host = &mut world.hosts[last];
    let now = host.clock.local(world.now_us);
    assert!(host.engine.handle_stop(EndReason::Stopped, now));
    world.wake(last);
    world.run_for(2 * SECOND);
    assert_eq!(world.hosts[last].off_air.as_deref(), Some("stopped"));
    is_sound(&mut world);
}

/// The node only seemed to be the last one: the rest of the station outvotes it when its cable is back.
#[test]
fn a_command_at_an_isolated_node_does_not_change_the_station() {
    let mut world = World::new(3);
    world.add_sender(&Feed::of(&[3_000; 2]));
    for _ in 0..3 {
        world.add_listener(true);
    }
    world.run_for(3 * SECOND);
    world.strike(&Fault::Partition(vec![0, 0, 0, 1]));
    world.run_for(2 * SECOND);
    assert_eq!(world.ask(3, Change::Next(None)), Ok(()));
    world.run_for(2 * SECOND);
    world.strike(&Fault::Heal);
    world.run_for(3 * SECOND);
    assert_eq!(world.leaders(), [0], "{}", world.told());
    for room in 1..4 {
        assert_eq!(sounds(&world, room).last().unwrap().0, name(world.track(0)));
    }
    assert_eq!((world.concealed(1), world.concealed(2)), (0, 0));
    is_sound(&mut world);
}

#[test]
fn a_sender_without_the_queue_waits_out_a_stall_but_replaces_a_dead_leader() {
    let mut world = World::new(1);
    let leader = world.add_sender(&Feed::of(&[3_000]));
    world.run_for(3 * SECOND);
    world.slowest_fetch_us = 100_000 * SECOND;
    let newcomer = world.add_sender(&Feed::of(&[2_000]));
    world.run_for(SECOND);
    world.strike(&Fault::Pause(leader, 2 * SECOND));
    world.run_for(3 * SECOND);
    assert_eq!(world.leaders(), [leader], "{}", world.told());
    world.strike(&Fault::Crash(leader));
    world.run_for(4 * SECOND);
    assert_eq!(world.leaders(), [newcomer], "{}", world.told());
}
