//! Seeks far beyond the part of a song that is encoded.

use std::time::Duration;

use super::disk::Frame;
use super::storage::Card;
use super::*;
use crate::features::library::request::When;
use lanradio_wire::FRAME;

const MINUTE: u64 = 60 * 50;
const HOUR: u64 = 60 * MINUTE;

/// A room that plays an hour's recording, whose encoder has got only a few minutes in. If it `is_guest`, the sender does not lead.
fn recording(is_guest: bool, sender_flags: &Flags) -> (World, Id) {
    let (world, room, _) = playing(&["hour", "next"], is_guest, sender_flags);
    world.disk.set_stalled(true);
    (world, room)
}

/// A room and a sender, a second into the first of these files.
fn playing(files: &[&str], is_guest: bool, sender_flags: &Flags) -> (World, Id, Id) {
    let mut world = World::new();
    world.disk.put("intro", 2);
    world.disk.put("hour", 3_600);
    world.disk.put("book", 36_000);
    world.disk.put("next", 10);
    let room = world.listen("room", &flags());
    if is_guest {
        world.send("leader", &["intro"], &looped());
        world.run(1.0);
    }
    let sender = world.send("desk", files, sender_flags);
    world.until("the recording", |world| {
        world[room].songs().contains(&files[0])
    });
    world.run(1.0);
    world[room].heard.clear();
    (world, room, sender)
}

/// Seeks, and asserts that the room plays the target a second and a half later.
#[track_caller]
fn seek(world: &mut World, room: Id, frame: u64) {
    world.change(room, Change::Seek(frame));
    world.run(1.5);
    let runs = world[room].runs();
    assert!(
        runs.last().is_some_and(|(_, first, _)| *first == frame),
        "{frame}: {runs:?}"
    );
    world[room].heard.clear();
}

/// The time from `command` until the room plays a frame that `is_target`.
fn time_to_sound(
    world: &mut World,
    room: Id,
    command: impl FnOnce(&mut World),
    is_target: impl Fn(&Frame) -> bool,
) -> Duration {
    let began = world.now;
    world[room].heard.clear();
    command(world);
    world.until("the new sound", |world| {
        world[room].heard.iter().flatten().any(&is_target)
    });
    let took = world.now.since(began);
    world.run(1.0);
    took
}

#[test]
#[ignore = "slow"]
fn jump_whose_encoder_takes_no_time_is_heard_within_a_frame_of_a_skip() {
    for room_flags in [flags(), no_standby()] {
        let mut world = World::new();
        let songs = ["first", "second", "hour", "far", "pick"];
        for (song, seconds) in songs.into_iter().zip([20, 20, 3_600, 3_600, 20]) {
            world.disk.put(song, seconds);
        }
        let leader = world.listen("leader", &flags());
        world.offer(leader, &songs);
        world.pick(leader, &songs[..4], When::End);
        let room = world.listen("room", &room_flags);
        world.run(5.0);
        let far = world.song(leader, "far");
        let mut time = |change, song: &str, first: u64| {
            let command = |world: &mut World| match change {
                Some(change) => world.change(leader, change),
                None => drop(world.pick(leader, &[song], When::Now)),
            };
            time_to_sound(&mut world, room, command, |frame| {
                frame.song == song && frame.number >= first
            })
        };
        let skip = time(Some(Change::Next(None)), "second", 0);
        let jumps = [
            time(Some(Change::Play(far)), "far", 0),
            time(Some(Change::Seek(45 * MINUTE)), "far", 45 * MINUTE),
            time(None, "pick", 0),
        ];
        // The commands meet different phases of a frame.
        let is_quick = |jump: &Duration| *jump <= skip + FRAME;
        assert!(jumps.iter().all(is_quick), "{skip:?} {jumps:?}");
    }
}

#[test]
#[ignore = "slow"]
fn less_than_a_second_of_a_song_follows_a_jump_as_soon_as_more_would() {
    let mut world = World::new();
    let (songs, length) = (["first", "second"], 20 * 50);
    for song in songs {
        world.disk.put(song, 20);
    }
    let leader = world.send("hall", &songs, &flags());
    let room = world.listen("room", &flags());
    world.run(3.0);
    let mut time = |first: u64| {
        let command = |world: &mut World| world.change(leader, Change::Seek(first));
        time_to_sound(&mut world, room, command, |frame| {
            frame.song == "first" && frame.number >= first
        })
    };
    let (long, short) = (time(length - 150), time(length - 35));
    assert!(short <= long + FRAME, "{long:?} {short:?}");
    assert!(world[room].songs().contains(&"second"));
}

#[test]
#[ignore = "slow"]
fn seek_in_either_direction_does_not_encode_what_it_skips() {
    for is_guest in [false, true] {
        let (mut world, room, _) = playing(&["book"], is_guest, &flags());
        for frame in [9 * HOUR + 7, 4 * HOUR, 9 * HOUR + 30 * MINUTE, 5] {
            seek(&mut world, room, frame);
            let position_ms = world.queue(room)["position_ms"].as_u64().unwrap();
            assert!(
                (frame * 20..frame * 20 + 2_000).contains(&position_ms),
                "{position_ms}"
            );
            world.run(3.0);
            assert!(matches!(world[room].runs()[..], [("book", _, 149..)]));
        }
        assert!(world.disk.frames_encoded("book") < 2 * HOUR);
        assert_eq!(world[room].warnings(), [""; 0]);
    }
}

#[test]
#[ignore = "slow"]
fn song_continues_into_the_next_and_plays_whole_in_the_next_lap() {
    for files in [&["hour"][..], &["hour", "next"]] {
        let (mut world, room, _) = playing(files, false, &looped());
        seek(&mut world, room, HOUR - 500);
        world.run(25.0);
        let runs = world[room].runs();
        let [("hour", first, count), .., ("hour", 0, 200..)] = runs[..] else {
            panic!("{runs:?}");
        };
        assert_eq!((first + count, runs.len()), (HOUR, files.len() + 1));
        assert!(world[room].heard.len() >= 1_249 && world[room].heard.iter().all(Option::is_some));
    }
}

#[test]
#[ignore = "slow"]
fn music_plays_on_during_a_second_seek_in_a_loop() {
    let (mut world, room, _) = playing(&["hour"], false, &looped());
    seek(&mut world, room, HOUR - MINUTE);
    world.run(2.0);
    world.disk.set_stalled(true);
    world.change(room, Change::Seek(45 * MINUTE));
    world.run(3.0);
    assert!(matches!(world[room].runs()[..], [("hour", _, 249..)]));
    assert_eq!(world.queue(room)["seeking_to_ms"], 45 * 60_000);
}

#[test]
#[ignore = "slow"]
fn previous_plays_a_song_from_its_beginning_after_a_far_seek() {
    let (mut world, room, _) = playing(&["hour"], false, &flags());
    seek(&mut world, room, 45 * MINUTE);
    world.change(room, Change::Previous);
    world.run(2.0);
    assert!(matches!(world[room].runs()[..], [_, ("hour", 0, _)]));
}

#[test]
#[ignore = "slow"]
fn takeover_after_a_far_seek_loses_no_frame_and_refuses_a_seek_to_what_was_skipped() {
    let (mut world, room, sender) = playing(&["hour", "next"], false, &flags());
    seek(&mut world, room, HOUR - MINUTE);
    world.run(2.0);
    world.kill(sender);
    world.run(10.0);
    let change = Change::Seek(30 * MINUTE);
    assert!(world.ask(room, ChangeQueue { number: 1, change }).is_err());
    world.run(60.0);
    let runs = world[room].runs();
    assert!(
        matches!(runs[..], [("hour", first, count), ("next", 0, 500)] if first + count == HOUR),
        "{runs:?}"
    );
    assert!(world[room].heard.iter().all(Option::is_some));
}

#[test]
#[ignore = "slow"]
fn sender_can_leave_after_a_far_seek() {
    let (mut world, room, sender) = playing(&["hour"], false, &flags());
    seek(&mut world, room, HOUR - MINUTE);
    world[sender].is_stopping = true;
    world.run(10.0);
    assert!(matches!(world[sender].exit, Some(Ok(()))));
    world.run(55.0);
    assert!(matches!(world[room].runs()[..], [("hour", first, count)] if first + count == HOUR));
}

#[test]
#[ignore = "slow"]
fn adopter_continues_a_pick_from_the_far_frame() {
    let mut world = World::new();
    world.disk.put("book", 36_000);
    let [hall, bar] = ["hall", "bar"].map(|name| world.listen(name, &flags()));
    world.offer(hall, &["book"]);
    world.run(1.0);
    world.pick(bar, &["book"], When::Now);
    world.run(3.0);
    seek(&mut world, hall, 9 * HOUR);
    world.kill(bar);
    world.run(20.0 * 60.0);
    assert!(matches!(world[hall].runs()[..], [("book", _, 59_990..)]));
    assert!(world.disk.frames_encoded("book") < 2 * HOUR);
}

#[test]
#[ignore = "slow"]
fn power_cut_after_a_far_seek_resumes_there_and_stores_the_rest_of_the_song_once() {
    let mut world = World::new();
    world.disk.put("hour", 3_600);
    let card = Card::default();
    let boot = |world: &mut World| {
        let room = world.listen("room", &resident(&card));
        world.offer(room, &["hour"]);
        room
    };
    let room = boot(&mut world);
    world.run(1.0);
    world.pick(room, &["hour"], When::Now);
    world.until("the song", |world| !world[room].songs().is_empty());
    seek(&mut world, room, 55 * MINUTE);
    world.run(70.0);
    assert_eq!(card.names("songs").len(), 1);
    world.kill(room);
    let room = boot(&mut world);
    world.run(8.0);
    let runs = world[room].runs();
    assert!(
        matches!(runs[..], [("hour", first, _)] if (55 * MINUTE..57 * MINUTE).contains(&first)),
        "{runs:?}"
    );
    assert!(world.disk.frames_encoded("hour") < HOUR);
    assert_eq!(card.contents().songs_written, 1);
}

#[test]
#[ignore = "slow"]
fn residents_resume_after_a_far_seek_without_the_sender() {
    let mut world = World::new();
    world.disk.put("hour", 3_600);
    let cards = [Card::default(), Card::default()];
    let boot = |world: &mut World| {
        cards
            .each_ref()
            .map(|card| world.listen("room", &resident(card)))
    };
    let rooms = boot(&mut world);
    let sender = world.send("desk", &["hour"], &flags());
    world.until("the song", |world| !world[rooms[0]].songs().is_empty());
    seek(&mut world, rooms[0], HOUR - MINUTE / 2);
    world.until("the files", |_| {
        cards.iter().all(|card| card.names("songs").len() == 1)
    });
    world.kill(sender);
    world.run(2.0);
    for room in rooms {
        world.kill(room);
    }
    let rooms = boot(&mut world);
    world.run(40.0);
    for room in rooms {
        let runs = world[room].runs();
        assert!(
            matches!(runs[..], [("hour", first, count)] if count > 1_000 && first + count == HOUR),
            "{runs:?}"
        );
    }
}

#[test]
#[ignore = "slow"]
fn stored_part_of_a_song_plays_only_once_and_is_replaced_by_the_whole() {
    let mut world = World::new();
    world.disk.put("talk", 900);
    world.disk.put("next", 10);
    let card = Card::default();
    let room = world.listen("room", &resident(&card));
    // The short song comes first, so that it is stored.
    let sender = world.send("desk", &["next", "talk"], &looped());
    world.until("the talk", |world| world[room].songs().contains(&"talk"));
    seek(&mut world, room, 15 * MINUTE - 1_000);
    world.kill(sender);
    world.run(2.0);
    let is_part = |name: &String| name.matches('-').count() == 3;
    let parts = || card.names("songs").into_iter().filter(is_part).count();
    assert_eq!(parts(), 1);
    world.kill(room);
    let room = world.listen("room", &resident(&card));
    world.run(60.0);
    assert_eq!(world[room].songs()[..4], ["talk", "next", "next", "next"]);
    let operations = |world: &mut World| {
        world[room]
            .member()
            .engine
            .node()
            .plan()
            .queue()
            .stamp()
            .number
    };
    let before = operations(&mut world);
    world.run(10.0);
    assert!(operations(&mut world) - before < 10);

    world.send("desk", &["next", "talk"], &looped());
    world.run(300.0);
    assert_eq!((card.names("songs").len(), parts()), (2, 0));
}

#[test]
#[ignore = "slow"]
fn seek_reaches_an_evicted_part_and_a_far_one_although_the_cache_is_full() {
    let small = Flags {
        cache_bytes: 1 << 20,
        ..flags()
    };
    let (mut world, room, _) = playing(&["hour"], false, &small);
    world.run(15.0 * 60.0);
    for frame in [MINUTE, 50 * MINUTE] {
        seek(&mut world, room, frame);
        world.run(60.0);
        assert!(matches!(world[room].runs()[..], [("hour", _, 2_999..)]));
    }
}

#[test]
#[ignore = "slow"]
fn music_plays_on_until_a_far_seek_is_ready_even_through_a_takeover() {
    for is_guest in [false, true] {
        let (mut world, room) = recording(is_guest, &flags());
        world.change(room, Change::Seek(45 * MINUTE));
        world.run(2.0);
        assert_eq!(world.queue(room)["seeking_to_ms"], 45 * 60_000);
        if is_guest {
            world.kill(world.running()[1]);
            world.run(1.0);
        }
        world.disk.set_stalled(false);
        world.until("the jump", |world| world[room].runs().len() > 1);
        let runs = world[room].runs();
        assert!(
            matches!(runs[..], [("hour", ..MINUTE, 100..), ("hour", to, _)] if to == 45 * MINUTE),
            "{runs:?}"
        );
        assert_eq!(world.queue(room)["seeking_to_ms"], Value::Null);
    }
}

#[test]
#[ignore = "slow"]
fn near_seek_cancels_a_far_one() {
    let (mut world, room) = recording(false, &flags());
    world.change(room, Change::Seek(45 * MINUTE));
    world.change(room, Change::Seek(0));
    world.disk.set_stalled(false);
    world.run(2.0);
    assert_eq!(world.queue(room)["seeking_to_ms"], Value::Null);
    assert!(matches!(world[room].runs()[..], [_, ("hour", 0, _)]));
}

#[test]
#[ignore = "slow"]
fn seek_is_cancelled_when_its_sender_dies() {
    let (mut world, room) = recording(false, &flags());
    world.change(room, Change::Seek(45 * MINUTE));
    world.run(1.0);
    world.kill(world.running()[1]);
    world.run(6.0);
    assert_eq!(world.queue(room)["seeking_to_ms"], Value::Null);
    assert!(world[room].says("the seek was cancelled"));
    assert!(matches!(world[room].runs()[..], [("hour", _, 300..)]));
}

#[test]
fn seek_that_names_a_song_does_nothing_in_the_next_one() {
    let mut world = World::with(&["a", "b"]);
    let room = world.listen("room", &super::flags());
    world.send("kitchen", &["a", "b"], &super::flags());
    world.run(3.0);
    let [a, b] = ["a", "b"].map(|song| world.song(room, song));
    world.change(room, Change::Next(None));
    for (song, has_jumped) in [(a, false), (b, true)] {
        world.run(1.0);
        world.change(room, Change::SeekIn(song, 1_000));
        world.run(2.0);
        let position = world.queue(room)["position_ms"].as_u64().unwrap();
        assert_eq!(position >= 20_000, has_jumped, "{position}");
    }
}

#[test]
#[ignore = "slow"]
fn seek_past_a_guessed_length_arrives_and_the_end_of_the_file_ends_the_song() {
    let mut world = World::new();
    world.disk.put("talk", 600);
    world.disk.put("next", 10);
    let room = world.listen("room", &flags());
    world.offer(room, &["talk", "next"]);
    world
        .disk
        .put_at("library/talk".as_ref(), "talk", Some(36_000));
    world.pick(room, &["talk", "next"], When::End);
    world.run(2.0);
    seek(&mut world, room, 2 * HOUR);
    world.change(room, Change::Seek(u64::MAX));
    world.run(3.0);
    assert!(matches!(
        world[room].runs()[..],
        [("talk", ..), ("next", 0, _)]
    ));
}
