//! Tests that songs picked from the library keep playing after the node that added them has gone.

use std::time::Duration;

use super::super::storage::Card;
use super::super::{Id, World, flags, looped, resident};
use super::{JAZZ, SONGS, everything, is_playing, offer_many, on_air, rooms, save_radio};
use crate::features::library::request::{Enqueue, When};
use lanradio_wire::command::Change;

/// Asserts that a room has played the first `count` of these one-minute songs, whole and in order.
#[track_caller]
fn assert_unbroken(world: &World, room: Id, files: &[String], count: usize) {
    let runs = world[room].runs();
    let runs = runs.iter().skip_while(|(song, ..)| *song != files[0]);
    let expected = files.iter().map(|file| (file.as_str(), 0, 3_000));
    assert_eq!(
        runs.copied().take(count).collect::<Vec<_>>(),
        expected.take(count).collect::<Vec<_>>()
    );
    assert!(world[room].heard.iter().all(Option::is_some));
}

#[test]
#[ignore = "slow"]
fn picks_play_on_without_a_gap_when_their_owner_dies_or_leaves() {
    for (has_third_room, is_killed) in [(false, true), (true, true), (false, false)] {
        let (mut world, hall, bar) = rooms(60);
        if has_third_room {
            world.listen("porch", &flags());
        }
        let files = offer_many(&mut world, hall, 1_200);
        world.enqueue(bar, everything(1)).unwrap();
        world.run(10.0);
        if is_killed {
            world.kill(bar);
        } else {
            world[bar].is_stopping = true;
        }
        world.run(10.0);
        assert!(!world[bar].is_running());
        assert_eq!(world.queue(hall)["unavailable"]["songs"], 0);
        world.run(225.0);
        assert_unbroken(&world, hall, &files, 4);
        assert_eq!(world[hall].warnings(), [""; 0]);
    }
}

#[test]
#[ignore = "slow"]
fn leader_hands_over_while_another_node_is_encoding_a_long_list() {
    for when in [When::End, When::Next] {
        let (mut world, hall, bar, sender) = on_air(60, &flags());
        let files = offer_many(&mut world, hall, 100);
        let list = Enqueue {
            when,
            ..everything(1)
        };
        world.enqueue(bar, list).unwrap();
        world.pick(hall, &[files[99].as_str()], When::End);
        world.run(10.0);
        world[sender].is_stopping = true;
        world.run(10.0);
        assert_eq!(world[sender].events("handed_over").len(), 1, "{when:?}");
        assert!(world[sender].exit.is_some());
        let queue = world[hall].member().engine.node().plan().queue();
        assert!(queue.encoded().any(|entry| entry.frames().is_none()));
        world.run(280.0);
        assert_unbroken(&world, hall, &files, 2);
        assert_eq!(world.queue(hall)["unavailable"]["songs"], 0);
    }
}

#[test]
fn a_follower_adopts_what_the_leader_cannot_play() {
    let (mut world, hall, bar, sender) = on_air(60, &flags());
    let files = offer_many(&mut world, hall, 100);
    world[sender].member().site_library = Default::default();
    world
        .enqueue(
            bar,
            Enqueue {
                when: When::Now,
                ..everything(1)
            },
        )
        .unwrap();
    world.run(5.0);
    world.kill(bar);
    world.run(10.0);
    assert_eq!(world.queue(hall)["unavailable"]["songs"], 0);
    assert_eq!(world[sender].warnings(), [""; 0]);
    let last = world.song(hall, &files[99]);
    world.change(hall, Change::Play(last));
    world.until("the song", |world| is_playing(world, hall, &files[99]));
}

#[test]
#[ignore = "slow"]
fn a_song_that_was_not_copied_continues_where_the_copy_ends() {
    let (mut world, hall, bar) = rooms(60);
    world.disk.put("x", 3_600);
    world.offer(hall, &SONGS);
    world.pick(bar, &["x"], When::End);
    world.run(5.0);
    world.kill(bar);
    world.run(700.0);
    let runs = world[hall].runs();
    assert!(matches!(runs[..], [("x", 0, 35_000..)]), "{runs:?}");
}

#[test]
fn picks_wait_for_an_adopter_until_their_files_are_back() {
    let (mut world, hall, bar, _) = on_air(1_000, &looped());
    offer_many(&mut world, hall, 100);
    world.enqueue(bar, everything(1)).unwrap();
    world.kill(bar);
    world.set_available(hall, false);
    world.run(10.0);
    assert!(world.queue(hall)["unavailable"]["sender_gone"].as_u64() > Some(90));
    world.set_available(hall, true);
    world.run(3.0);
    assert_eq!(world.queue(hall)["unavailable"]["songs"], 0);
}

#[test]
#[ignore = "slow"]
fn a_saved_radio_continues_when_the_node_that_fetched_it_is_gone() {
    for (leads, is_killed) in [(true, true), (true, false), (false, true), (false, false)] {
        let (mut world, hall, bar) = rooms(60);
        if !leads {
            world.pick(hall, &["a"], When::End);
            world.run(3.0);
        }
        let radio = save_radio(&mut world);
        world.enqueue(bar, radio).unwrap();
        world.run(20.0);
        let heard = world[hall].heard.len();
        let since = world.now;
        if is_killed {
            world.kill(bar);
        } else {
            world[bar].is_stopping = true;
        }
        world.run(30.0);
        let played =
            Duration::from_millis(20) * world[hall].heard[heard..].iter().flatten().count() as u32;
        let silence = world.now.since(since).saturating_sub(played);
        assert!(
            silence < Duration::from_secs(1),
            "{leads} {is_killed}: {silence:?}"
        );
        assert!(is_playing(&world, hall, JAZZ) && !world[bar].is_running());
        assert_eq!(world[hall].events("off_air").len(), 0);
    }
}

#[test]
#[ignore = "slow"]
fn a_resident_adopts_the_picks_after_a_power_cut() {
    let mut world = World::new();
    let card = Card::default();
    let hall = world.listen("hall", &resident(&card));
    let bar = world.listen("bar", &flags());
    let files = offer_many(&mut world, hall, 100);
    world.run(2.0);
    world.enqueue(bar, everything(1)).unwrap();
    world.run(110.0);
    for node in [hall, bar] {
        world.kill(node);
    }
    let encoded = world.disk.frames_encoded(&files[1]);
    let hall = world.listen("hall", &resident(&card));
    world.run(90.0);
    assert_eq!(world[hall].songs()[..2], files[1..3]);
    assert_eq!(world.queue(hall)["unavailable"]["songs"], 0);
    assert_eq!(
        world.disk.frames_encoded(&files[1]),
        encoded,
        "it was on disk"
    );
    let last = world.song(hall, &files[99]);
    world.change(hall, Change::Play(last));
    world.until("the song", |world| is_playing(world, hall, &files[99]));
}

#[test]
#[ignore = "slow"]
fn an_owner_that_returns_from_a_partition_does_not_fight_the_adopter() {
    let (mut world, hall, bar) = rooms(60);
    world.listen("porch", &flags());
    let files = offer_many(&mut world, hall, 100);
    world.enqueue(bar, everything(1)).unwrap();
    world.run(10.0);
    world.set_cut_off(bar, true);
    world.run(10.0);
    world.set_cut_off(bar, false);
    world.run(225.0);
    assert_unbroken(&world, hall, &files, 4);
    assert_eq!(world.titles(bar).len(), 100);
}
