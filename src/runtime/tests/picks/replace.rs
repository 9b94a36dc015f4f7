//! Tests of requests that replace the queue, as the timetable's requests do.

use super::super::{World, flags, looped, no_standby};
use super::wishes::ask;
use super::{everything, is_playing, offer_many, on_air, rooms, save_radio};
use crate::features::library::request::{Enqueue, When};
use crate::features::station::participant::Role;
use crate::features::station::request::Stop;
use lanradio_wire::command::{Change, Repeat};

fn loop_of(world: &mut World, songs: &[&str]) -> Enqueue {
    Enqueue {
        repeat: true,
        ..world.choose(songs, When::Replace)
    }
}

#[test]
#[ignore = "slow"]
fn replacement_loops_in_place_of_whatever_played() {
    let changes = [Change::Resume, Change::Pause, Change::Repeat(Repeat::One)];
    for (sender_flags, change) in [flags, looped]
        .into_iter()
        .flat_map(|flags| changes.map(|change| (flags(), change)))
    {
        for porch_flags in [flags(), no_standby()] {
            let (mut world, hall, _, _) = on_air(10, &sender_flags);
            let porch = world.listen("porch", &porch_flags);
            world.change(hall, change);
            world.run(1.0);
            let enqueue = loop_of(&mut world, &["x", "y"]);
            world.enqueue(porch, enqueue).unwrap();
            world.run(45.0);
            assert_eq!(
                world[hall].songs(),
                ["a", "x", "y", "x", "y", "x"],
                "{change:?}, {}, {}",
                sender_flags.looped,
                porch_flags.standby
            );
            assert_eq!(world[hall].runs()[1], ("x", 0, 500));
            assert!(world[hall].events("off_air").is_empty());
        }
    }
}

#[test]
#[ignore = "slow"]
fn replacement_starts_a_station_and_replaces_a_loop_or_a_radio() {
    let (mut world, hall, bar) = rooms(10);
    let enqueue = loop_of(&mut world, &["a", "b"]);
    world.enqueue(bar, enqueue).unwrap();
    world.run(5.0);
    let radio = Enqueue {
        when: When::Replace,
        repeat: true,
        ..save_radio(&mut world)
    };
    world.enqueue(hall, radio).unwrap();
    world.run(10.0);
    assert_eq!(world.titles(bar), ["Jazz*"]);
    world.change(bar, Change::Pause);
    world.run(60.0);
    let enqueue = loop_of(&mut world, &["x", "y"]);
    world.enqueue(bar, enqueue).unwrap();
    world.until("the song", |world| is_playing(world, hall, "x"));
    assert_eq!(world.titles(hall), ["x*", "y"]);
}

#[test]
#[ignore = "slow"]
fn two_nodes_with_one_request_replace_the_queue_once() {
    for after_s in [0.0, 0.05, 0.2, 2.0, 12.0] {
        let (mut world, hall, bar, _) = on_air(10, &looped());
        let enqueue = loop_of(&mut world, &["x", "y"]);
        let first = world.submit(hall, enqueue.clone());
        world.run(after_s);
        assert_eq!(world.enqueue(bar, enqueue), world.wait_response(first));
        world.run(35.0 - after_s);
        assert_eq!(world[hall].songs(), ["a", "x", "y", "x", "y"], "{after_s}");
    }
}

#[test]
#[ignore = "slow"]
fn another_node_completes_the_request_whenever_the_first_one_dies() {
    for step in 0..12 {
        let (mut world, hall, bar) = rooms(10);
        let porch = world.listen("porch", &flags());
        let enqueue = loop_of(&mut world, &["a", "b"]);
        world.enqueue(bar, enqueue).unwrap();
        world.run(3.0);
        let enqueue = loop_of(&mut world, &["x", "y"]);
        let _unanswered = world.submit(bar, enqueue.clone());
        world.run(f64::from(step) * 0.03);
        world.kill(bar);
        world.run(2.0);
        world.enqueue(porch, enqueue).unwrap();
        world.run(40.0);
        let mut titles = world.titles(hall);
        for title in &mut titles {
            title.truncate(1);
        }
        assert_eq!(titles, ["x", "y"], "{step}");
        assert!(is_playing(&world, hall, "x") || is_playing(&world, hall, "y"));
    }
}

#[test]
fn the_next_song_plays_if_the_first_cannot_be_opened() {
    let (mut world, hall, bar, _) = on_air(10, &looped());
    world.change(hall, Change::Pause);
    world.disk.delete("library/x");
    let enqueue = loop_of(&mut world, &["x", "y"]);
    world.enqueue(bar, enqueue).unwrap();
    world.run(25.0);
    assert_eq!(world[hall].songs()[..2], ["a", "y"]);
}

#[test]
fn a_long_list_replaces_another_one() {
    let (mut world, hall, bar) = rooms(10);
    offer_many(&mut world, hall, 1_200);
    for number in [1, 2] {
        let enqueue = Enqueue {
            when: When::Replace,
            repeat: true,
            shuffle: true,
            ..everything(number)
        };
        let added = world.enqueue(bar, enqueue).unwrap().ids.len();
        world.run(10.0);
        assert_eq!(
            world[hall].member().engine.node().plan().queue().len(),
            added
        );
    }
}

#[test]
fn explicit_pause_outlasts_an_automatic_pause_without_listeners() {
    let mut world = World::new();
    world.disk.put("a", 60);
    let host = world.start("host", &flags(), Role::Library, world.sources(&flags()));
    world.offer(host, &["a"]);
    let enqueue = loop_of(&mut world, &["a"]);
    world.enqueue(host, enqueue).unwrap();
    world.run(20.0);
    assert_eq!(world.queue(host)["paused"], true);
    world.change(host, Change::Pause);
    let hall = world.listen("hall", &flags());
    world.run(10.0);
    assert!(world[hall].songs().is_empty());
    world.change(hall, Change::Resume);
    world.until("the song", |world| is_playing(world, hall, "a"));
}

#[test]
#[ignore = "slow"]
fn waiting_wishes_play_after_the_first_new_song_only_if_they_are_kept() {
    for keep_wishes in [true, false] {
        for (sender_flags, porch_flags) in [(flags(), no_standby()), (looped(), flags())] {
            let (mut world, hall, bar, _) = on_air(20, &sender_flags);
            let porch = world.listen("porch", &porch_flags);
            world.run(1.0);
            ask(&mut world, bar, 1, "z").unwrap();
            ask(&mut world, hall, 2, "c").unwrap();
            let enqueue = Enqueue {
                keep_wishes,
                ..world.choose(&["x", "y"], When::Replace)
            };
            assert_eq!(world.enqueue(porch, enqueue).unwrap().ids.len(), 2);
            world.run(2.0);
            assert_eq!(world.queue(hall)["songs"][1]["wish"], keep_wishes);
            world.run(85.0);
            let expected: &[&str] = if keep_wishes {
                &["a", "x", "z", "c", "y"]
            } else {
                &["a", "x", "y"]
            };
            assert_eq!(world[hall].songs(), expected);
        }
    }
}

#[test]
#[ignore = "slow"]
fn two_nodes_with_one_request_keep_a_wish_once() {
    for after_s in [0.0, 0.05, 2.0] {
        let (mut world, hall, bar, _) = on_air(60, &looped());
        ask(&mut world, bar, 1, "z").unwrap();
        let enqueue = Enqueue {
            keep_wishes: true,
            ..loop_of(&mut world, &["x", "y"])
        };
        let first = world.submit(hall, enqueue.clone());
        world.run(after_s);
        assert_eq!(world.enqueue(bar, enqueue), world.wait_response(first));
        world.run(3.0);
        assert_eq!(world.titles(hall), ["x*", "z", "y"], "{after_s}");
    }
}

#[test]
#[ignore = "slow"]
fn two_replacements_at_once_keep_the_wishes() {
    for at_leader in [true, false] {
        let (mut world, hall, bar, sender) = on_air(60, &flags());
        ask(&mut world, bar, 1, "z").unwrap();
        let answers = ["x", "y"].map(|song| {
            let enqueue = Enqueue {
                keep_wishes: true,
                ..world.choose(&[song], When::Replace)
            };
            world.submit(if at_leader { sender } else { hall }, enqueue)
        });
        for answer in answers {
            world.wait_response(answer).unwrap();
        }
        world.run(3.0);
        let titles = world.titles(hall);
        assert_eq!(titles[titles.len() - 2..], ["y*", "z"], "{at_leader}");
    }
}

#[test]
fn replacement_plays_right_after_a_stop() {
    for at_leader in [true, false] {
        let (mut world, hall, bar) = rooms(60);
        world.pick(hall, &["a"], When::End);
        world.run(3.0);
        world.ask(hall, Stop).unwrap();
        world.pick(if at_leader { hall } else { bar }, &["x"], When::Replace);
        world.until("the song", |world| is_playing(world, hall, "x"));
    }
}
