//! The gains at which the tracks of an album meet, and the artists in a shuffled request.

use super::super::storage::Card;
use super::super::{Id, World, resident};
use super::{SONGS, everything, rooms};
use crate::features::library::request::{Enqueue, When};
use lanradio_wire::command::Change;

/// Two rooms with an album whose first three tracks each have another gain when they play alone.
fn concert() -> (World, Id, Id) {
    let (world, hall, bar) = rooms(20);
    for (song, gain_cdb) in [("a", 1_200), ("b", -700), ("c", 300)] {
        world.disk.set_own_gain(song, gain_cdb);
    }
    (world, hall, bar)
}

/// Asserts that the queue is a, b and c, that the encodings which go on air meet without a step, and that they are heard whole.
#[track_caller]
fn assert_no_step(world: &mut World, room: Id) {
    let mut gains = Vec::new();
    for title in ["a", "b", "c"] {
        while world[room].songs().last() != Some(&title) {
            assert!(
                world[room].heard.len() < 10_000,
                "{:?}",
                world[room].songs()
            );
            world.run(0.5);
        }
        world.run(1.0);
        let node = world[room].member().engine.node();
        let (asset, _) = node
            .plan()
            .timeline
            .packet_at(node.play_position())
            .unwrap();
        let song = node.plan().queue().by_encoding(asset.id());
        gains.push(song.expect("an old encoding is on air").gains().unwrap());
    }
    let meet = gains
        .windows(2)
        .all(|two| two[0].last_cdb == two[1].first_cdb);
    assert!(meet, "{gains:?}");
    let runs = world[room].runs();
    assert_eq!(runs[runs.len() - 2], ("b", 0, 1_000), "{runs:?}");
}

#[test]
#[ignore = "slow"]
fn tracks_that_are_added_one_by_one_at_different_nodes_meet_without_a_step() {
    let (mut world, hall, bar) = concert();
    for (node, song) in [(hall, "a"), (bar, "b"), (hall, "c")] {
        world.pick(node, &[song], When::End);
        world.run(3.0);
    }
    assert_no_step(&mut world, bar);
}

#[test]
#[ignore = "slow"]
fn tracks_that_an_edit_brings_together_meet_without_a_step() {
    let (mut world, hall, bar) = concert();
    let ids = world.pick(hall, &["a"], When::End).ids;
    world.run(2.0);
    world.disk.put("other", 20);
    world.offer_album(bar, &["other"], "Other");
    world.run(1.0);
    let other = world.pick(bar, &["other"], When::End).ids[0];
    let later = world.pick(bar, &["c", "b"], When::End).ids;
    world.run(3.0);
    let queue = world[hall].member().engine.node().plan().queue();
    let gain = |id| queue.get(id).unwrap().gains().unwrap().first_cdb;
    assert_eq!([ids[0], later[1], later[0]].map(gain), [1_200, -700, 300]);
    let before = Some(later[0].into());
    let song = later[1].into();
    world.change(hall, Change::Move { song, before });
    world.change(hall, Change::Remove(other.into()));
    assert_no_step(&mut world, bar);
}

#[test]
#[ignore = "slow"]
fn tracks_from_the_disk_cache_meet_without_a_step() {
    let (mut world, hall, bar) = concert();
    world.kill(hall);
    world.kill(bar);
    let room = world.listen("room", &resident(&Card::default()));
    world.offer(room, &SONGS);
    world.run(6.0);
    // This stores a with its own gain, and the others with the album's.
    world.pick(room, &["b", "c", "a"], When::End);
    world.run(70.0);
    world.pick(room, &["z", "a"], When::End);
    world.run(5.0);
    world.pick(room, &["b", "c"], When::End);
    assert_no_step(&mut world, room);
}

#[test]
fn songs_of_several_artists_with_one_album_title_are_levelled_alone() {
    let (mut world, hall, bar) = rooms(60);
    world.offer_tagged(hall, &SONGS, |record| {
        record.album = "Unknown Album".into();
        record.artist = record.title.clone();
    });
    world.run(1.0);
    for id in world.pick(bar, &["a", "b", "c"], When::End).ids {
        assert!(!world[bar].member().item(id).unwrap().is_in_album);
    }
}

#[test]
#[ignore = "slow"]
fn shuffled_request_and_shuffle_command_keep_artists_apart_from_the_current_song_on() {
    let (mut world, hall, bar) = rooms(60);
    world.offer_tagged(hall, &SONGS, |record| {
        record.artist = if *record.title < *"x" { "Ann" } else { "Bob" }.into();
    });
    world.run(1.0);
    world.pick(bar, &["a"], When::End);
    world.run(2.0);
    let assert_apart = |world: &mut World| {
        world.run(1.0);
        let queue = world[hall].member().engine.node().plan().queue();
        let artists = Vec::from_iter(queue.entries().map(|song| &song.label.artist));
        assert!(
            artists.windows(2).all(|two| two[0] != two[1]),
            "{artists:?}"
        );
    };
    for number in 1..=4 {
        let enqueue = Enqueue {
            shuffle: true,
            when: When::End,
            ..everything(number)
        };
        world.enqueue(bar, enqueue).unwrap();
        assert_apart(&mut world);
        world.change(hall, Change::Shuffle);
        assert_apart(&mut world);
    }
}
