//! The order of the laps of scheduled music. The world begins at 06:16:40.

use std::collections::BTreeSet;

use super::super::storage::Card;
use super::super::{Id, World, flags, resident};
use super::{add_rules, first_rule, play};
use crate::features::library::request::{Choice, Enqueue, When};
use crate::features::timetable::request::TryRule;

const SONGS: [&str; 6] = ["a", "b", "c", "d", "e", "f"];
/// Songs that leave no time to encode the next one, and songs that do, in seconds.
const LENGTHS: [u64; 2] = [3, 15];
const OPEN: &str = "06:00-09:00";

/// Two rooms that offer [`SONGS`] of this length, and have a rule for them.
fn cafe(seconds: u64, when: &str, shuffle: bool) -> (World, [Id; 2]) {
    let mut world = World::new();
    for song in SONGS {
        world.disk.put(song, seconds);
    }
    let rooms = ["hall", "bar"].map(|name| world.listen(name, &flags()));
    for room in rooms {
        world.offer(room, &SONGS);
    }
    world.run(6.0);
    add_rules(&mut world, rooms[0], vec![play(when, "Album", shuffle)]);
    (world, rooms)
}

/// Runs until a room has begun this many songs.
#[track_caller]
fn hear(world: &mut World, room: Id, count: usize) {
    for _ in 0..2_000 {
        if world[room].songs().len() >= count {
            return;
        }
        world.run(0.5);
    }
    panic!("{:?}: {:#?}", world[room].songs(), world[room].lines);
}

/// Asserts that each lap has every song once, in another order than the lap before, and that no song follows itself.
#[track_caller]
fn assert_shuffled(songs: &[&str]) {
    let laps = Vec::from_iter(songs.as_chunks::<{ SONGS.len() }>().0.iter());
    assert!(laps.len() >= 3, "{songs:?}");
    for lap in &laps {
        assert_eq!(
            BTreeSet::from_iter(*lap),
            BTreeSet::from_iter(&SONGS),
            "{laps:?}"
        );
    }
    assert!(laps.windows(2).all(|pair| pair[0] != pair[1]), "{laps:?}");
    assert!(songs.windows(2).all(|pair| pair[0] != pair[1]), "{laps:?}");
}

#[track_caller]
fn assert_same_laps(songs: &[&str]) {
    assert!(songs.len() >= 2 * SONGS.len(), "{songs:?}");
    assert_eq!(songs[SONGS.len()..], songs[..songs.len() - SONGS.len()]);
}

#[test]
#[ignore = "slow"]
fn each_lap_has_a_new_order_and_no_gap() {
    for seconds in LENGTHS {
        let (mut world, [hall, _]) = cafe(seconds, OPEN, true);
        hear(&mut world, hall, 2);
        let began = world.now;
        hear(&mut world, hall, 32);
        let lasted_ms = world.now.since(began).as_millis();
        assert!(
            lasted_ms <= u128::from(30 * seconds * 1_000 + 500),
            "{lasted_ms}"
        );
        let songs = world[hall].songs();
        assert_shuffled(&songs);
        // Moving one song to the front would also change the order, but never the last song.
        let closers = BTreeSet::from_iter(
            songs
                .as_chunks::<{ SONGS.len() }>()
                .0
                .iter()
                .map(|lap| lap.last()),
        );
        assert!(closers.len() > 1, "{songs:?}");
        let runs = world[hall].runs();
        let is_whole = |run: &(&str, u64, u64)| (run.1, run.2) == (0, seconds * 50);
        assert!(runs[1..31].iter().all(is_whole), "{runs:?}");
        assert!(world[hall].heard.iter().all(Option::is_some));
    }
}

#[test]
#[ignore = "slow"]
fn no_artist_follows_itself_within_a_lap_or_between_two() {
    for seconds in LENGTHS {
        let mut world = World::new();
        for song in SONGS {
            world.disk.put(song, seconds);
        }
        let hall = world.listen("hall", &flags());
        let artist = |song: &str| if song < "d" { "Ann" } else { "Bob" };
        world.offer_tagged(hall, &SONGS, |record| {
            record.album = "Album".into();
            record.artist = artist(&record.title).into();
        });
        world.run(6.0);
        add_rules(&mut world, hall, vec![play(OPEN, "Album", true)]);
        hear(&mut world, hall, 36);
        let songs = world[hall].songs();
        assert_shuffled(&songs);
        let are_apart = songs.windows(2).all(|two| artist(two[0]) != artist(two[1]));
        assert!(are_apart, "{songs:?}");
    }
}

#[test]
#[ignore = "slow"]
fn rule_without_shuffle_keeps_its_order() {
    let (mut world, [hall, _]) = cafe(3, OPEN, false);
    hear(&mut world, hall, 18);
    assert_same_laps(&world[hall].songs());
}

#[test]
#[ignore = "slow"]
fn tried_rule_is_shuffled_in_each_lap() {
    let (mut world, [hall, bar]) = cafe(3, "10:00-11:00", true);
    let rule = first_rule(&mut world, hall).id;
    world
        .ask(
            hall,
            TryRule {
                number: 1,
                rule,
                keep_wishes: false,
            },
        )
        .unwrap();
    hear(&mut world, bar, 18);
    assert_shuffled(&world[bar].songs());
}

#[test]
#[ignore = "slow"]
fn next_leader_keeps_shuffling() {
    let (mut world, [hall, bar]) = cafe(15, OPEN, true);
    hear(&mut world, hall, 3);
    let is_leading = world[hall].member().engine.node().term().is_some();
    let (leader, heir) = if is_leading { (hall, bar) } else { (bar, hall) };
    world.kill(leader);
    hear(&mut world, heir, 24);
    assert_shuffled(&world[heir].songs());
}

#[test]
#[ignore = "slow"]
fn resident_keeps_shuffling_after_a_power_cut() {
    let mut world = World::new();
    for song in SONGS {
        world.disk.put(song, 15);
    }
    let card = Card::default();
    let hall = world.listen("hall", &resident(&card));
    world.offer(hall, &SONGS);
    world.run(6.0);
    add_rules(&mut world, hall, vec![play(OPEN, "Album", true)]);
    hear(&mut world, hall, 4);
    world.kill(hall);
    world.run(1.0);
    let hall = world.listen("hall", &resident(&card));
    world.offer(hall, &SONGS);
    hear(&mut world, hall, 24);
    assert!(world[hall].says("resuming the queue"));
    assert!(world[hall].events("scheduled").is_empty());
    let songs = world[hall].songs();
    assert_ne!(songs[12..18], songs[6..12], "{songs:?}");
}

#[test]
#[ignore = "slow"]
fn wishes_play_next_and_in_their_order_wherever_the_lap_stands() {
    for before in [5, 6, 7] {
        let (mut world, [hall, bar]) = cafe(15, OPEN, true);
        // The guests' songs must not be among those of the loop.
        hear(&mut world, hall, 1);
        for song in ["x", "y"] {
            world.disk.put(song, 15);
        }
        world.offer(bar, &["x", "y"]);
        hear(&mut world, hall, before);
        world.pick(bar, &["x", "y"], When::Wish);
        hear(&mut world, hall, 20);
        let mut songs = world[hall].songs();
        assert_eq!(Vec::from_iter(songs.drain(before..before + 2)), ["x", "y"]);
        assert_shuffled(&songs);
    }
}

#[test]
#[ignore = "slow"]
fn song_that_waits_in_the_next_lap_keeps_its_place() {
    let (mut world, [hall, _]) = cafe(15, OPEN, true);
    hear(&mut world, hall, 6);
    world.disk.put("x", 15);
    world.offer(hall, &[&SONGS[..], &["x"]].concat());
    world.run(1.0);
    let queue = world[hall].member().engine.node().plan().queue();
    let third = queue.entries().nth(2).unwrap().id;
    world.pick(hall, &["x"], When::Before(third));
    hear(&mut world, hall, 10);
    assert_eq!(world[hall].songs()[8], "x");
}

#[test]
#[ignore = "slow"]
fn music_that_people_put_on_is_shuffled_only_once() {
    let (mut world, [hall, bar]) = cafe(3, OPEN, true);
    hear(&mut world, hall, 8);
    let enqueue = Enqueue {
        when: When::Replace,
        shuffle: true,
        repeat: true,
        ..Enqueue::new(1, Choice::Folder(String::new()))
    };
    world.enqueue(bar, enqueue).unwrap();
    world.run(5.0);
    let before = world[hall].songs().len();
    hear(&mut world, hall, before + 18);
    assert_same_laps(&world[hall].songs()[before..]);
}
