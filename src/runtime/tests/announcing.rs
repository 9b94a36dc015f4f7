//! Tests of announcements, and of what `announce` and `add` report when no room hears them.

use super::Flags;
use super::{Id, World, flags, no_standby, track_id};
use crate::features::station::participant::Place;
use crate::sources::upload::uploads;
use lanradio_wire::command::Change;
use lanradio_wire::keys::{Key, Keyring};

const OVER: uploads::Place = uploads::Place::Over { chimes: false };

/// The number of frames that a room has played that were not plain music.
fn mixed(world: &World, room: Id) -> usize {
    world[room]
        .heard
        .iter()
        .filter(|frame| frame.is_none())
        .count()
}

#[test]
fn announce_succeeds_once_a_room_has_heard_it() {
    for has_music in [false, true] {
        let mut world = World::with(&["a"]);
        let room = world.listen("room", &no_standby());
        if has_music {
            world.send("kitchen", &["a"], &flags());
            world.run(3.0);
        }
        let announcer = world.announce(2);
        world.wait_success(announcer);
        assert!(mixed(&world, room) >= 100);
    }
}

#[test]
fn announce_and_add_fail_without_a_room_but_send_their_sound() {
    for has_sender in [false, true] {
        let mut world = World::with(&["a"]);
        world.disk.put("wish", 10);
        let sender = has_sender.then(|| world.send("kitchen", &["a"], &flags()));
        world.run(1.0);
        let announcer = world.announce(2);
        assert!(
            world
                .wait_failure(announcer)
                .starts_with("no room has heard the announcement; run lanradio listen")
        );
        let adder = world.add(&["wish"], Place::End);
        assert!(
            world
                .wait_failure(adder)
                .starts_with("no room is listening")
        );
        match sender {
            Some(sender) => assert_eq!(world.titles(sender), ["a*", "wish"]),
            None => {
                let sent = |id: Id| {
                    world[id].events("stats").pop().unwrap()["sent"]
                        .as_u64()
                        .unwrap()
                };
                assert!(sent(announcer) >= 100 && sent(adder) == 500);
                assert!(world[adder].says("no room is listening yet"));
            }
        }
    }
}

#[test]
fn add_succeeds_promptly_when_the_only_room_leads() {
    let mut world = World::with(&["a", "b"]);
    world.listen("room", &flags());
    for song in ["a", "b", "b", "b"] {
        let began = world.now;
        let adder = world.add(&[song], Place::Next);
        world.wait_success(adder);
        assert!(world.now.since(began).as_secs() < 5);
        world.run(4.0);
    }
}

#[test]
fn announce_names_another_passphrase_as_the_reason() {
    let mut world = World::new();
    let locked = |key| Flags {
        passphrase: Some(Keyring::from(Key::new([key; 32])).into()),
        ..no_standby()
    };
    world.disk.put("a", 60);
    world.send("neighbour", &["a"], &locked(1));
    world.run(2.0);
    let announcer = world.announce_with(1, &locked(2));
    let error = world.wait_failure(announcer);
    assert!(
        error.contains("no room has heard")
            && error.contains("10.0.0.1 has a different passphrase"),
        "{error}"
    );
}

#[test]
fn cancelled_announcements_end_their_commands_and_are_not_repeated() {
    for has_music in [false, true] {
        let mut world = World::with(&["a"]);
        let room = world.listen("room", &flags());
        if has_music {
            world.send("kitchen", &["a"], &flags());
        }
        // The first is speaking, and the second waits.
        let announcers = [(); 2].map(|()| {
            world.run(2.0);
            world.announce(60)
        });
        world.run(3.0);
        let voices = world[room]
            .member()
            .engine
            .node()
            .plan()
            .timeline
            .overlay()
            .voices
            .clone();
        assert_eq!(voices.len(), 2);
        for voice in voices.iter().rev() {
            world.change(room, Change::Remove(voice.id));
        }
        let cancelled_at = world.now;
        for announcer in announcers {
            assert!(world.wait_failure(announcer).contains("was cancelled"));
        }
        assert!(world.now.since(cancelled_at).as_secs() < 10);
        world.run(3.0);
        let before = mixed(&world, room);
        world.run(5.0);
        assert_eq!(mixed(&world, room), before);
    }
}

#[test]
#[ignore = "slow"]
fn uploaded_announcements_speak_in_turn_and_add_no_listeners() {
    let mut world = World::with(&["a"]);
    let room = world.listen("room", &no_standby());
    let sender = world.send("kitchen", &["a"], &flags());
    world.run(3.0);
    assert!(world.upload(room, "noise", None, OVER).lines[0]["error"].is_string());
    let uploads: Vec<_> = (0..8)
        .map(|_| world.upload(room, "bell", Some(3), OVER))
        .collect();
    assert!(
        uploads
            .iter()
            .all(|upload| upload.lines[0]["duration_ms"] == 3_000 && !upload.has_file())
    );
    assert_eq!(world.status(sender)["nodes"].as_array().unwrap().len(), 2);
    let last = track_id(uploads[7].lines[0]["id"].as_str().unwrap());
    world.change(sender, Change::Remove(last));
    world.run(40.0);
    assert_eq!(world.status(sender)["announcements"], 0);
    assert!(
        (7 * 150..8 * 150 + 7 * 50).contains(&mixed(&world, room)),
        "{}",
        mixed(&world, room)
    );
    assert!(world[room].says("the announcement was cancelled"));
    assert_eq!(world[room].member().frames.bytes_held(), 0);
}

#[test]
fn uploaded_announcement_is_heard_while_nothing_is_on_air() {
    let mut world = World::new();
    let rooms = [
        world.listen("hall", &no_standby()),
        world.listen("bar", &flags()),
    ];
    assert_eq!(
        world.upload(rooms[0], "bell", Some(2), OVER).lines[0]["title"],
        "Announcement"
    );
    for room in rooms {
        world.wait_event(room, "off_air");
        assert!(mixed(&world, room) >= 100);
    }
    world.run(5.0);
    assert!(
        rooms
            .iter()
            .all(|room| world[*room].exit.is_none() && world[*room].events("on_air").len() == 1)
    );
}
