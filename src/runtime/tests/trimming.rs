//! Tests of the joints between songs: the silence that only background music loses, and the crossfade.

use super::*;
use crate::features::library::request::{Choice, Enqueue, When};

const SONGS: [&str; 3] = ["a", "b", "c"];
/// Each song has four seconds of sound, and then this many frames of silence.
const SILENCE: usize = 400;
/// Half a second.
const MOST_KEPT: usize = 25;

/// A world with [`SONGS`], and a room that offers them as one album.
fn world_with_room() -> (World, Id) {
    let mut world = World::new();
    for song in SONGS {
        world.disk.put(song, 12);
        world.disk.silence_from(song, 4);
    }
    let room = world.listen("room", &flags());
    world.offer(room, &SONGS);
    world.run(1.0);
    (world, room)
}

fn send(world: &mut World, songs: Songs) -> Id {
    let mut sources = world.sources(&flags());
    sources.music.encoding.has_fallback = !songs.fallback.is_empty();
    sources.music.list(songs).unwrap();
    world.start("desk", &flags(), Role::Send, sources)
}

fn items(names: &[&str]) -> Vec<crate::sources::item::Item> {
    names
        .iter()
        .map(|name| PathBuf::from(name).into())
        .collect()
}

fn shuffled(names: &[&str]) -> Songs {
    Songs {
        files: items(names),
        is_shuffled: true,
        is_looped: true,
        ..Songs::default()
    }
}

/// The lengths of the first `count` silences that a room plays between two songs. All the sound before them must have been played.
#[track_caller]
fn silences(world: &mut World, room: Id, count: usize) -> Vec<usize> {
    world.until("the songs", |world| world[room].songs().len() > count);
    let runs = world[room].runs();
    assert!(
        runs[..count]
            .iter()
            .all(|(_, first, frames)| first + frames == 200),
        "{runs:?}"
    );
    let silences = world[room].heard.split(Option::is_some).map(<[_]>::len);
    silences.filter(|frames| *frames > 0).take(count).collect()
}

#[track_caller]
fn assert_trimmed(world: &mut World, room: Id, count: usize) {
    let silences = silences(world, room, count);
    assert!(
        silences.iter().all(|frames| *frames <= MOST_KEPT),
        "{silences:?}"
    );
}

#[test]
#[ignore = "slow"]
fn shuffled_files_are_trimmed_also_after_a_takeover() {
    let (mut world, room) = world_with_room();
    // A single survivor would go solo, and play the two scheduled songs as they are.
    world.listen("bar", &flags());
    let sender = send(&mut world, shuffled(&SONGS));
    world.run(6.0);
    world.kill(sender);
    assert_trimmed(&mut world, room, 5);
}

#[test]
#[ignore = "slow"]
fn silent_beginnings_are_skipped_only_in_background_music() {
    for is_shuffled in [true, false] {
        let (mut world, room) = world_with_room();
        for song in SONGS {
            world.disk.silence_until(song, 2);
        }
        let songs = Songs {
            is_shuffled,
            ..shuffled(&SONGS)
        };
        send(&mut world, songs);
        let silences = silences(&mut world, room, 4);
        // A song's last sound reaches into the next frame when it is decoded.
        let expected = if is_shuffled {
            25..=26
        } else {
            SILENCE + 100..=SILENCE + 100
        };
        let is_expected = |frames| expected.contains(frames);
        assert!(silences[1..].iter().all(is_expected), "{silences:?}");
        assert!(world[room].runs()[..4].iter().all(|run| run.2 == 100));
    }
}

#[test]
#[ignore = "slow"]
fn crossfade_of_the_site_leaves_albums_alone() {
    for (album, expected) in [("Album", 200..=200), ("", 150..=151)] {
        let (mut world, room) = world_with_room();
        world.offer_album(room, &SONGS, album);
        world.edit_site(room, site::Edit::Crossfade(1_000)).unwrap();
        world.run(6.0);
        world.pick(room, &SONGS, When::End);
        world.until("the songs", |world| world[room].songs().len() > 2);
        let (_, first, unmixed) = &world[room].runs()[0];
        assert!(
            *first == 0 && expected.contains(unmixed),
            "{album}: {unmixed}"
        );
    }
}

#[test]
#[ignore = "slow"]
fn fallback_is_trimmed() {
    let (mut world, room) = world_with_room();
    let songs = Songs {
        fallback: items(&SONGS),
        ..Songs::default()
    };
    send(&mut world, songs);
    assert_trimmed(&mut world, room, 4);
}

#[test]
#[ignore = "slow"]
fn list_in_order_is_whole_until_it_is_shuffled() {
    let (mut world, room) = world_with_room();
    world.send("desk", &SONGS, &looped());
    assert_eq!(silences(&mut world, room, 1), [SILENCE]);
    world[room].heard.clear();
    world.change(room, Change::Shuffle);
    assert_trimmed(&mut world, room, 3);
}

#[test]
#[ignore = "slow"]
fn shuffled_album_is_trimmed_but_the_same_song_is_whole_when_it_is_chosen_alone() {
    let (mut world, room) = world_with_room();
    let enqueue = Enqueue {
        shuffle: true,
        repeat: true,
        ..Enqueue::new(1, Choice::Folder(String::new()))
    };
    world.enqueue(room, enqueue).unwrap();
    assert_trimmed(&mut world, room, 3);
    world.pick(room, &["b"], When::Now);
    world.run(2.0);
    world[room].heard.clear();
    assert_eq!(silences(&mut world, room, 1), [SILENCE]);
}

#[test]
#[ignore = "slow"]
fn single_song_is_never_trimmed() {
    let fallback = Songs {
        fallback: items(&["a"]),
        ..Songs::default()
    };
    for songs in [shuffled(&["a"]), fallback] {
        let (mut world, room) = world_with_room();
        send(&mut world, songs);
        assert_eq!(silences(&mut world, room, 1), [SILENCE]);
    }
}

#[test]
#[ignore = "slow"]
fn file_that_is_all_silence_is_played_in_full() {
    let (mut world, room) = world_with_room();
    world.disk.silence_from("b", 0);
    send(&mut world, shuffled(&SONGS));
    let silence = silences(&mut world, room, 1)[0];
    assert!((600..=600 + MOST_KEPT).contains(&silence), "{silence}");
}

#[test]
#[ignore = "slow"]
fn opening_hours_are_trimmed_unless_they_play_an_album_in_order() {
    for album in ["Album", ""] {
        let (mut world, room) = world_with_room();
        world.offer_album(room, &SONGS, album);
        world.run(6.0);
        let songs = SONGS.map(|song| world.scan(song).0.location());
        let save = site::SavedEdit::SavePlaylist("Morning".into(), songs.into());
        world.edit_site(room, site::Edit::Saved(save)).unwrap();
        let rule = timetable::play("06:00-09:00", "Morning", false);
        timetable::add_rules(&mut world, room, vec![rule]);
        if album.is_empty() {
            assert_trimmed(&mut world, room, 4);
        } else {
            assert_eq!(silences(&mut world, room, 3), [SILENCE; 3]);
        }
    }
}
