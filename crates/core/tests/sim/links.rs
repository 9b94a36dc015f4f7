//! Links with a rate and a queue, which copies and downloads share with the music.

use crate::scale::seeds;
use crate::simulator::counters::Traffic;
use crate::simulator::faults::Fault;
use crate::simulator::host::Heard;
use crate::simulator::links::{Direction, Link};
use crate::simulator::world::{Feed, World};

const SECOND: u64 = 1_000_000;

/// The time by which a host's estimate of the station clock is ahead of the leader's, in µs.
fn clock_error_us(world: &World, host: usize) -> i64 {
    let shown = |host: usize| {
        let host = &world.hosts[host];
        let clock = host.engine.node().station_clock().unwrap();
        clock.station_us(host.clock.local(world.now_us)) as i64
    };
    shown(host) - shown(world.leaders()[0])
}

/// The first half second is left out: a room starts to play while a few of the repairs that it has requested to tune in are still to come.
fn assert_no_gap(world: &World, host: usize) {
    let mut heard = world.hosts[host].heard[25..].iter();
    assert!(
        heard.all(|heard| matches!(heard, Heard::Played(..))),
        "{host} has a gap\n{}",
        world.told()
    );
}

/// Lets a room tune in behind `link`. Returns the world after three seconds, and the microseconds until the room began to play.
fn join(seed: u64, link: Link, standby: bool) -> (World, u64) {
    let mut world = World::new(seed);
    world.add_sender(&Feed::of(&[3_000]));
    let joins_at = 3 * SECOND + world.random(SECOND);
    world.run_until(joins_at);
    let room = world.add_listener(standby);
    world.links.limit(room, Direction::Down, link);
    while world.hosts[room].heard.is_empty() && world.now_us < joins_at + SECOND {
        world.run_for(1_000);
    }
    let waited_us = world.now_us - joins_at;
    world.run_until(joins_at + 3 * SECOND);
    (world, waited_us)
}

#[test]
fn room_with_half_a_megabit_tunes_in_without_a_gap_or_a_repeated_repair() {
    for seed in seeds(16, 200) {
        let standby = seed % 2 == 0;
        let (world, _) = join(seed, Link::new(500, 1_000), standby);
        let heard = &world.hosts[1].heard;
        let is_played = |heard: &Heard| matches!(heard, Heard::Played(..));
        assert!(heard.len() > 120 && heard.iter().all(is_played));
        let sent = |traffic| world.sent.get(&traffic).map_or(0, |(count, _)| *count);
        // The backlog is a buffer of 25 frames and 8 of pre-roll.
        assert!(sent(Traffic::Repairs) <= 34, "{:?}", world.sent);
        // A standby also copies songs over this link, which can start a trial.
        assert!(standby || sent(Traffic::Subscriptions) == 0);
    }
}

#[test]
fn room_on_a_fast_link_tunes_in_within_50_ms() {
    for seed in seeds(8, 100) {
        let (_, waited_us) = join(seed, Link::new(100_000, 1_000), seed % 2 == 0);
        assert!(waited_us <= 50_000, "{waited_us}");
    }
}

#[test]
#[ignore = "slow"]
fn clocks_stay_within_2_ms_through_ten_minutes_of_a_full_queue_on_any_link() {
    for seed in seeds(2, 12) {
        for host in [0, 1] {
            for direction in [Direction::Up, Direction::Down] {
                let mut world = World::new(seed);
                world.add_sender(&Feed::of(&[33_000]));
                let rooms = [(); 2].map(|()| world.add_listener(false));
                world.links.limit(host, direction, Link::new(2_000, 170));
                world.run_for(30 * SECOND);
                world.download(host, direction, 600 * SECOND);
                for second in 0..620 {
                    world.run_for(SECOND);
                    for error_us in rooms.map(|room| clock_error_us(&world, room)) {
                        assert!(
                            error_us.abs() <= 2_000,
                            "{error_us} us after {second} s on {direction:?} of {host}"
                        );
                    }
                }
            }
        }
    }
}

#[test]
#[ignore = "slow"]
fn rooms_with_half_a_megabit_each_take_over_without_a_gap() {
    // In these runs there is a gap if later heirs stand beside the first.
    let rival_candidates = [77, 123, 155, 160, 216, 217];
    for seed in seeds(24, 240).chain(rival_candidates) {
        let mut world = World::new(seed);
        let sender = world.add_sender(&Feed::of(&[1_500, 6_000]));
        world.run_for(2 * SECOND);
        let standbys = 1 + world.random(5);
        let queue_ms = world.pick(&[100, 400]);
        let rooms = Vec::from_iter((0..=standbys).map(|n| world.add_listener(n < standbys)));
        if world.random(2) == 0 {
            let link = Link::new(500 * rooms.len() as u64, queue_ms);
            world.links.limit(sender, Direction::Up, link);
        } else {
            for room in &rooms {
                let link = Link::new(500, queue_ms);
                world.links.limit(*room, Direction::Down, link);
            }
        }
        world.run_for(25 * SECOND);
        assert_eq!(world.leaders(), [sender], "{}", world.told());
        world.strike(&Fault::Crash(sender));
        world.run_for(10 * SECOND);
        for room in rooms {
            assert_no_gap(&world, room);
        }
        assert!(world.violations.is_empty(), "{}", world.told());
    }
}

#[test]
#[ignore = "slow"]
fn standbys_elect_a_leader_while_downloads_fill_their_queues() {
    for seed in seeds(12, 120) {
        let mut world = World::new(seed);
        let sender = world.add_sender(&Feed::of(&[3_000]));
        let rooms = [(); 3].map(|()| world.add_listener(true));
        world.run_for(10 * SECOND);
        for room in rooms {
            world
                .links
                .limit(room, Direction::Down, Link::new(2_000, 170));
            world.download(room, Direction::Down, 60 * SECOND);
        }
        let crashes_after = 10 * SECOND + world.random(SECOND);
        world.run_for(crashes_after);
        world.strike(&Fault::Crash(sender));
        world.run_for(5 * SECOND);
        assert_eq!(world.leaders().len(), 1, "{}", world.told());
        for room in rooms {
            assert!(
                !world.hosts[room].engine.node().is_solo(),
                "{}",
                world.told()
            );
            assert_no_gap(&world, room);
        }
    }
}
