//! Tests of queue commands and keys, judged by what the listeners hear.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use super::{Flags, World, flags, looped, no_standby};
use crate::api::error::RequestError;
use crate::api::remotes::Control;
use crate::features::library::request::When;
use crate::features::station::participant::{Place, Role};
use crate::features::station::request::{ChangeQueue, GetQueue, MayAnnounce, MayUpload, Stop};
use crate::sources::song_list::Songs;
use lanradio_wire::Channel;
use lanradio_wire::command::Change;
use lanradio_wire::control::State;

#[test]
fn song_removed_from_a_loop_stays_out_when_its_sender_returns() {
    let mut world = World::with(&["a", "b", "c"]);
    let room = world.listen("room", &flags());
    let sender = world.send("kitchen", &["a", "b", "c"], &looped());
    world.wait_events(sender, "safe", 3);
    let [b, c] = ["b", "c"].map(|title| world.song(room, title));
    world.change(room, Change::Remove(b));
    world.kill(sender);
    world.send("kitchen", &["a", "b", "c"], &looped());
    world.run(6.0);
    assert_eq!(world.titles(room), ["a*", "c"]);
    world.change(room, Change::Remove(c));
    world.run(3.0);
    assert_eq!(world.titles(room), ["a*"]);
}

#[test]
fn loop_plays_added_songs_where_the_queue_shows_them() {
    let mut world = World::with(&["a", "b", "c", "x", "y", "z"]);
    let room = world.listen("room", &flags());
    let sender = world.send("kitchen", &["a", "b", "c"], &looped());
    world.wait_events(sender, "safe", 3);
    for (song, place) in [("x", Place::End), ("z", Place::At(9)), ("y", Place::Next)] {
        let adder = world.add(&[song], place);
        world.wait_success(adder);
    }
    assert_eq!(world.titles(room), ["a*", "y", "b", "x", "c", "z"]);
    for (title, count) in ["y", "b", "x", "c", "z", "a", "b"].into_iter().zip(2..) {
        world.change(room, Change::Next(None));
        assert_eq!(world.wait_events(room, "track", count)["title"], title);
    }
}

#[test]
#[ignore = "slow"]
fn two_edits_and_a_pause_survive_the_leader_whenever_it_dies() {
    for delay_ms in [0, 1, 2, 3, 5, 10, 30, 60] {
        let mut world = World::with(&["a", "b", "c", "d"]);
        let standbys = ["hall", "bar"].map(|name| world.listen(name, &flags()));
        let rooms = ["attic", "cellar"].map(|name| world.listen(name, &no_standby()));
        let sender = world.send("kitchen", &["a"], &flags());
        world.wait_event(sender, "safe");
        let adder = world.add(&["b", "c", "d"], Place::End);
        world.wait_success(adder);
        world.until("all copies", |world| {
            standbys.iter().all(|id| world[*id].copied() == 4)
        });
        world.change(rooms[0], Change::Pause);
        for id in &standbys {
            world.wait_event(*id, "paused");
        }

        let edits = [Change::Next(None), Change::Remove(world.song(sender, "c"))];
        let answers = rooms.into_iter().zip(edits).map(|(room, change)| {
            let number = world.random.bits();
            world.call(world[room].addr, room, ChangeQueue { number, change })
        });
        let answers: Vec<_> = answers.collect();
        world.run(f64::from(delay_ms) / 1e3);
        world.kill(sender);
        for response in answers {
            world.wait_response(response).unwrap();
        }
        world.until("a successor", |world| {
            standbys
                .iter()
                .any(|id| !world[*id].events("took_over").is_empty())
        });
        world.run(1.0);
        assert_eq!(
            world.titles(standbys[0]),
            ["a", "b*", "d"],
            "after {delay_ms} ms"
        );
        assert_eq!(world.queue(standbys[0])["paused"], true);

        for change in [Change::Resume, Change::Next(None)] {
            world.change(rooms[0], change);
            world.run(3.5);
        }
        // While the music plays, one room may have been handed a frame more than another.
        world.change(rooms[0], Change::Pause);
        world.run(2.0);
        assert_eq!(world[rooms[0]].songs(), ["a", "b", "d"]);
        for id in standbys.into_iter().chain(rooms) {
            assert_eq!(
                world[id].runs(),
                world[rooms[0]].runs(),
                "after {delay_ms} ms"
            );
        }
    }
}

#[test]
fn guests_can_look_but_not_command() {
    let mut world = World::with(&["a"]);
    let member = world.listen("room", &no_standby());
    let sender = world.send(
        "kitchen",
        &["a"],
        &Flags {
            control: Control::Guests,
            ..flags()
        },
    );
    world.wait_event(member, "tuned_in");
    world.run(1.0);
    let guest = SocketAddr::from(([10, 0, 0, 99], 40_000));
    let command = |change| ChangeQueue { number: 1, change };
    world.ask_from(guest, sender, GetQueue).unwrap();
    world.ask_from(guest, sender, MayUpload).unwrap();
    for refused in [
        world
            .ask_from(guest, sender, command(Change::Next(None)))
            .map(drop),
        world.ask_from(guest, sender, Stop),
        world.ask_from(guest, sender, MayAnnounce),
    ] {
        assert!(
            matches!(refused, Err(RequestError::Forbidden(_))),
            "{refused:?}"
        );
    }
    world
        .ask_from(world[member].addr, sender, command(Change::Pause))
        .unwrap();
}

#[test]
fn space_pauses_and_the_live_lines_show_it() {
    let mut world = World::with(&["a"]);
    let room = world.listen("room", &flags());
    let sender = world.send("kitchen", &["a"], &flags());
    for paused in [true, false] {
        world.run(3.0);
        world[room].services().handle_key(' ');
        world.run(3.0);
        for id in [room, sender] {
            assert_eq!(world[id].status.0, "a");
            assert_eq!(world[id].shows_pause, paused);
            assert_eq!(world[id].events("paused").last().unwrap()["paused"], paused);
        }
    }
}

#[test]
fn paused_song_keeps_its_length_and_is_not_shown_as_the_next_one() {
    let mut world = World::with(&["a", "b"]);
    let room = world.listen("room", &flags());
    let sender = world.send("kitchen", &["a", "b"], &flags());
    world.run(3.0);
    for (change, next) in [(Change::Pause, ""), (Change::Resume, "b")] {
        world.change(sender, change);
        world.run(3.0);
        assert_eq!(world[sender].outlook.0, Some(Duration::from_secs(60)));
        for id in [sender, room] {
            assert_eq!(world[id].outlook.1, next, "{change:?}");
        }
    }
}

#[test]
fn stopped_sender_succeeds_although_a_file_was_skipped() {
    let mut world = World::with(&["a"]);
    let sender = world.send("kitchen", &["broken", "a"], &flags());
    world.wait_event(sender, "track");
    world.ask(sender, Stop).unwrap();
    world.wait_success(sender);
    assert!(world[sender].says("broken"));
}

#[test]
fn files_that_are_added_now_interrupt_the_song_or_start_the_station() {
    for (before, expected) in [
        (&["a", "b"][..], &["a", "x*", "y", "b"][..]),
        (&[], &["x*", "y"]),
    ] {
        let mut world = World::with(&["a", "b", "x", "y"]);
        let room = world.listen("room", &flags());
        if !before.is_empty() {
            let sender = world.send("kitchen", before, &flags());
            world.wait_event(sender, "safe");
        }
        let mut sources = world.sources(&flags());
        let songs = Songs {
            files: ["x", "y"].map(|name| PathBuf::from(name).into()).into(),
            is_new: true,
            plays_now: true,
            ..Songs::default()
        };
        sources.music.list(songs).unwrap();
        let adder = world.start("adder", &flags(), Role::Add(Place::Next), sources);
        world.wait_success(adder);
        world.run(2.0);
        assert_eq!(world.titles(room), expected);
        assert_eq!(world[adder].says("interrupts it"), !before.is_empty());
        assert_eq!(world[room].songs().last(), Some(&"x"));
    }
}

#[test]
fn replace_points_to_add_now_only_if_it_appends() {
    for is_running in [true, false] {
        let mut world = World::with(&["a", "b"]);
        world.listen("room", &flags());
        let sender = world.send("kitchen", &["a"], &flags());
        world.wait_event(sender, "safe");
        if !is_running {
            world.kill(sender);
        }
        let replacing = Flags {
            replaces: true,
            ..flags()
        };
        let laptop = world.send("laptop", &["b"], &replacing);
        world.run(10.0);
        assert_eq!(world[laptop].says("lanradio add --now"), is_running);
    }
}

#[test]
fn hint_to_start_music_names_the_station() {
    let mut world = World::new();
    let on_jazz = Flags {
        station: Some("jazz"),
        ..flags()
    };
    let room = world.listen("room", &on_jazz);
    world.run(1.0);
    let change = Change::Pause;
    let error = world
        .ask(room, ChangeQueue { number: 1, change })
        .err()
        .unwrap();
    assert_eq!(error.code(), RequestError::NothingOnAir.code());
    assert!(error.to_string().contains("send --station"), "{error}");
}

#[test]
fn command_is_told_that_nothing_is_on_air_while_the_last_frames_play() {
    let mut world = World::with(&["a"]);
    world.listen("room", &flags());
    let sender = world.send("kitchen", &["a"], &flags());
    world.wait_event(sender, "safe");
    world.change(sender, Change::Next(None));
    world.until("the end of the music", |world| {
        let state = world[sender].member().engine.node().state();
        matches!(state, Some(State::Over(_)))
    });
    let change = Change::Pause;
    let error = world
        .ask(sender, ChangeQueue { number: 1, change })
        .err()
        .unwrap();
    assert_eq!(error.code(), RequestError::NothingOnAir.code());
}

#[test]
fn pause_that_a_stopped_station_has_not_answered_leaves_the_next_one_playing() {
    let mut world = World::with(&["old", "new"]);
    let room = world.listen("room", &flags());
    world.offer(room, &["new"]);
    let sender = world.send("office", &["old"], &looped());
    world.run(3.0);
    world[sender].blocked = &[Channel::Unicast];
    let pause = ChangeQueue {
        number: 7,
        change: Change::FadeOut,
    };
    let from = world[room].addr;
    let mut response = world.call(from, room, pause);
    world.run(0.05);
    world.ask(sender, Stop).unwrap();
    world.run(1.5);
    world.pick(room, &["new"], When::End);
    world.run(2.0);
    assert_eq!(world[room].songs().last(), Some(&"new"));
    assert!(!world.ask(room, GetQueue).unwrap().paused);
    assert!(response.try_recv().unwrap().is_err());
}
