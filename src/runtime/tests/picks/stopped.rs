//! Tests that guests can start music that has run out, but not music that staff have stopped.

use jiff::tz::TimeZone;

use super::super::storage::Card;
use super::super::{Flags, Id, World, flags, no_standby, resident};
use super::wishes::ask;
use super::{is_playing, rooms};
use crate::api::error::RequestError;
use crate::features::library::request::When;
use crate::features::station::request::Stop;
use crate::features::timetable::request::EditTimetable;
use lanradio_timetable::{Action, Edit, Rule};
use lanradio_wire::command::Change;

#[track_caller]
fn assert_stopped(world: &mut World, nodes: &[Id]) {
    for node in nodes {
        let refused = ask(world, *node, 1, "z");
        assert_eq!(refused, Err(RequestError::MusicStopped), "{node:?}");
    }
}

#[test]
fn wish_starts_a_site_that_has_never_played_or_whose_queue_has_run_out() {
    let (mut world, hall, bar) = rooms(5);
    for (node, song) in [(bar, "x"), (hall, "y")] {
        ask(&mut world, node, 1, song).unwrap();
        world.run(10.0);
    }
    assert_eq!(world[hall].songs(), ["x", "y"]);
}

#[test]
#[ignore = "slow"]
fn stop_or_clear_holds_on_every_node_until_staff_play_again() {
    for is_cleared in [false, true] {
        let (mut world, hall, bar) = rooms(10);
        let porch = world.listen("porch", &no_standby());
        world.pick(hall, &["a", "b"], When::End);
        world.run(3.0);
        if is_cleared {
            world.change(hall, Change::Clear);
        } else {
            world.ask(hall, Stop).unwrap();
        }
        world.run(0.2);
        assert_stopped(&mut world, &[bar, hall, porch]);
        world.run(20.0);
        let latecomer = world.listen("garden", &flags());
        world.run(5.0);
        assert_stopped(&mut world, &[hall, bar, porch, latecomer]);
        assert_eq!(world[hall].songs(), ["a"]);

        // An announcement has a station of its own, which ends by itself.
        world.announce(5);
        for seconds in [2.0, 15.0] {
            world.run(seconds);
            assert_stopped(&mut world, &[hall, bar]);
        }

        world.pick(bar, &["x"], When::End);
        world.run(15.0);
        ask(&mut world, porch, 1, "z").unwrap();
        world.until("the wish", |world| is_playing(world, hall, "z"));
    }
}

#[test]
#[ignore = "slow"]
fn clear_holds_during_the_last_song_on_nodes_that_have_not_seen_it() {
    for change in [Change::Resume, Change::Pause] {
        let (mut world, hall, _) = rooms(60);
        let porch = world.listen("porch", &no_standby());
        world.pick(hall, &["a", "b"], When::End);
        world.run(3.0);
        world.change(hall, change);
        world.change(hall, Change::Clear);
        let garden = world.listen("garden", &flags());
        world.run(3.0);
        assert_stopped(&mut world, &[porch, garden]);

        world.pick(hall, &["x"], When::End);
        let cellar = world.listen("cellar", &flags());
        world.run(3.0);
        ask(&mut world, cellar, 1, "y").unwrap();
        ask(&mut world, porch, 1, "z").unwrap();
    }
}

#[test]
fn resident_tells_a_stop_from_the_end_of_the_queue_after_a_power_cut() {
    for is_stopped in [true, false] {
        let mut world = World::with(&["a", "z"]);
        let card = Card::default();
        let hall = world.listen("hall", &resident(&card));
        world.offer(hall, &["a", "z"]);
        world.run(3.0);
        world.pick(hall, &["a"], When::End);
        world.run(5.0);
        if is_stopped {
            world.ask(hall, Stop).unwrap();
        }
        world.run(70.0);
        world.kill(hall);
        let hall = world.listen("hall", &resident(&card));
        world.run(5.0);
        let refusal = ask(&mut world, hall, 1, "z").err();
        assert_eq!(refusal, is_stopped.then_some(RequestError::MusicStopped));
    }
}

#[test]
fn wish_waits_in_a_pause() {
    let (mut world, hall, bar) = rooms(10);
    world.pick(hall, &["a"], When::End);
    world.run(3.0);
    world.change(hall, Change::Pause);
    ask(&mut world, bar, 1, "z").unwrap();
    world.run(30.0);
    assert_eq!(world[hall].songs(), ["a"]);
    assert_eq!(world.titles(hall), ["a*", "z"]);
}

#[test]
fn closing_time_stops_a_station_that_is_already_silent() {
    let (mut world, hall, bar) = rooms(10);
    world.run(4.0);
    // The world begins at 06:16:40.
    let action = Action::Play {
        music: "Album".into(),
        shuffle: false,
    };
    let edit = Box::new(Edit::AddRules {
        rules: vec![Rule::new("06:00-06:18".parse().unwrap(), action)],
        replaces: false,
        zone: Some(TimeZone::get("UTC").unwrap()),
    });
    world
        .ask(
            bar,
            EditTimetable {
                number: 1,
                edit,
                guard: Default::default(),
            },
        )
        .unwrap();
    world.run(10.0);
    world.pick(hall, &["x"], When::Replace);
    world.run(15.0);
    ask(&mut world, bar, 1, "y").unwrap();
    world.run(65.0);
    assert_eq!(world[hall].songs().last(), Some(&"y"));
    assert_stopped(&mut world, &[hall, bar]);
}

/// With no room listening, the new station pauses before a slow encoder has its first frame. No `track` event shows the pick then.
#[test]
fn pick_right_after_a_stop_waits_for_the_first_room() {
    let library = Flags {
        keeps_running: true,
        ..flags()
    };
    for after_s in [0.0, 0.2, 0.5] {
        let mut world = World::new();
        world.disk.put("a", 5);
        world.disk.put("x", 5);
        let sender = world.send("kitchen", &["a"], &library);
        world.offer(sender, &["x"]);
        world.wait_event(sender, "track");
        world.ask(sender, Stop).unwrap();
        world.run(after_s);
        world.disk.set_stalled(true);
        world.pick(sender, &["x"], When::Now);
        world.run(1.0);
        world.disk.set_stalled(false);
        world.run(1.0);
        assert_eq!(world.queue(sender)["paused"], true);
        assert_eq!(world[sender].events("track").len(), 1);

        let hall = world.listen("hall", &flags());
        world.run(2.0);
        assert!(
            matches!(world[hall].runs()[..], [("x", 0, _)]),
            "{:?}",
            world[hall].runs()
        );
    }
}
