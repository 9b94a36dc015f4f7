//! Undoing `clear`, `remove` and replacements.

use serde_json::json;

use super::super::{Id, World, flags, looped, no_standby};
use super::wishes::ask;
use super::{JAZZ, everything, is_playing, offer_many, on_air, rooms, save_radio};
use crate::api::code::ErrorCode;
use crate::api::error::RequestError;
use crate::features::library::request::{Enqueue, Undo, When};
use crate::features::station::participant::Place;
use lanradio_wire::command::{Change, Refusal};

fn remove(world: &mut World, node: Id, titles: &[&str]) {
    for title in titles {
        let song = world.song(node, title);
        world.change(node, Change::Remove(song));
    }
    world.run(1.0);
}

#[test]
#[ignore = "slow"]
fn a_cleared_loop_loops_again_from_its_senders_files() {
    let (mut world, hall, bar, _) = on_air(10, &looped());
    world.offer(hall, &["x"]);
    world.run(7.0);
    world.change(hall, Change::Clear);
    world.run(3.0);
    assert_eq!(world.titles(bar), ["b*"]);
    assert_eq!(world.queue(bar)["can_undo"], true);
    assert_eq!(world.undo(bar).unwrap().ids.len(), 2);
    assert_eq!(world.titles(bar), ["a", "b*", "c"]);
    world.run(52.0);
    assert_eq!(world[hall].songs(), ["a", "b", "c", "a", "b", "c", "a"]);
    assert_eq!(world.queue(hall)["can_undo"], false);
    assert_eq!(world.undo(hall), Err(RequestError::NothingToUndo));
}

#[test]
#[ignore = "slow"]
fn removals_in_quick_succession_return_together_and_earlier_ones_after_them() {
    let (mut world, hall, bar, sender) = on_air(60, &flags());
    world.pick(bar, &["x", "y", "z"], When::End);
    remove(&mut world, sender, &["y"]);
    remove(&mut world, sender, &["x", "c", "z"]);
    assert_eq!(world.undo(hall).unwrap().ids.len(), 3);
    world.run(1.0);
    assert_eq!(world.titles(hall), ["a*", "b", "c", "x", "z"]);
    world.undo(sender).unwrap();
    assert_eq!(world.titles(sender), ["a*", "b", "c", "x", "y", "z"]);
    world.run(360.0);
    assert_eq!(world[hall].songs(), ["a", "b", "c", "x", "y", "z"]);
}

#[test]
fn only_a_named_undo_takes_back_music_that_was_shuffled_or_moved() {
    for is_moved in [false, true] {
        let (mut world, hall, bar, _) = on_air(60, &flags());
        let enqueue = world.choose(&["x", "y", "z"], When::Replace);
        let edit = Some(enqueue.number);
        let song = world.enqueue(bar, enqueue).unwrap().ids[1].into();
        let moved = is_moved.then_some(Change::Move { song, before: None });
        world.change(hall, moved.unwrap_or(Change::Shuffle));
        world.run(1.0);
        assert_eq!(world.undo(bar), Err(Refusal::Rearranged.into()));
        assert_eq!(world.queue(bar)["can_undo"], false);
        assert_eq!(world.titles(bar)[0], "x*");
        world.ask(bar, Undo { number: 1, edit }).unwrap();
        world.run(1.0);
        assert_eq!(world.titles(bar), ["a*", "b", "c"]);
    }
}

#[test]
fn previous_stays_in_the_new_music_after_a_replacement() {
    for is_ready in [true, false] {
        let (mut world, hall, bar, _) = on_air(60, &flags());
        world.change(hall, Change::Next(None));
        world.run(2.0);
        world.disk.set_stalled(!is_ready);
        world.pick(bar, &["x", "y"], When::Replace);
        world.run(1.0);
        world.change(hall, Change::Previous);
        world.run(1.0);
        world.disk.set_stalled(false);
        world.run(2.0);
        let mut songs = world[hall].songs();
        assert_eq!(songs[..3], ["a", "b", "x"]);
        songs.dedup();
        assert_eq!(songs.len(), 3);
        assert_eq!(world.titles(hall), ["x*", "y"]);
    }
}

#[test]
fn two_people_who_undo_at_once_restore_once() {
    for at_one_node in [false, true] {
        let (mut world, hall, bar, _) = on_air(60, &flags());
        remove(&mut world, hall, &["b"]);
        remove(&mut world, hall, &["c"]);
        let answers = [(hall, 1), (if at_one_node { hall } else { bar }, 2)]
            .map(|(node, number)| world.submit(node, Undo { number, edit: None }));
        let [first, second] = answers.map(|answer| world.wait_response(answer));
        assert_eq!(first, second);
        let repeated = world.submit(
            hall,
            Undo {
                number: 1,
                edit: None,
            },
        );
        assert_eq!(world.wait_response(repeated), first);
        world.run(1.0);
        assert_eq!(world.titles(bar), ["a*", "c"]);
    }
}

#[test]
#[ignore = "slow"]
fn a_song_whose_owner_has_left_returns_from_its_packets() {
    let (mut world, hall, bar, _) = on_air(60, &flags());
    world.disk.put("added", 10);
    world.add(&["added"], Place::Next);
    world.disk.delete("added");
    remove(&mut world, hall, &["added"]);
    world.run(10.0);
    world.undo(bar).unwrap();
    world.run(60.0);
    assert_eq!(world[hall].runs()[1], ("added", 0, 500));
}

#[test]
#[ignore = "slow"]
fn song_whose_sender_has_died_returns_only_if_the_library_has_it() {
    for song in ["b", "private"] {
        let (mut world, hall, bar) = rooms(60);
        world.disk.put("private", 60);
        world.pick(bar, &["x"], When::End);
        world.run(2.0);
        world.disk.set_stalled(true);
        let sender = world.send("kitchen", &[song], &flags());
        world.run(6.0);
        remove(&mut world, hall, &[song]);
        world.kill(sender);
        world.disk.set_stalled(false);
        world.run(10.0);
        let restored = world.undo(bar).map(|restored| restored.ids.len());
        world.run(60.0);
        if song == "b" {
            assert_eq!((restored, world[hall].songs()), (Ok(1), vec!["x", "b"]));
        } else {
            assert_eq!(restored, Err(RequestError::Unavailable));
        }
    }
}

#[test]
fn undo_founds_a_station_if_the_last_one_has_ended() {
    let (mut world, hall, bar, sender) = on_air(10, &flags());
    world.change(hall, Change::Clear);
    world.wait_success(sender);
    world.run(5.0);
    world.undo(bar).unwrap();
    world.run(25.0);
    assert_eq!(
        world[hall].runs(),
        ["a", "b", "c"].map(|song| (song, 0, 500))
    );
    assert_eq!(world.undo(hall), Err(RequestError::NothingToUndo));
}

#[test]
fn a_long_queue_returns_in_its_order() {
    let (mut world, hall, bar) = rooms(60);
    offer_many(&mut world, hall, 1_700);
    world.enqueue(bar, everything(1)).unwrap();
    world.run(5.0);
    let before = world.titles(hall);
    world.change(bar, Change::Clear);
    world.run(1.0);
    assert_eq!(world.undo(hall).unwrap().ids.len(), 1_699);
    world.run(3.0);
    assert!(world.titles(hall) == before);
}

#[test]
fn withdrawal_by_a_songs_owner_cannot_be_undone() {
    let (mut world, hall, bar) = rooms(60);
    let ids = world.pick(bar, &["a", "b"], When::End).ids;
    world.run(2.0);
    world[bar].member().engine.withdraw_song(ids[1]);
    world.run(2.0);
    world.change(hall, Change::Pause);
    assert_eq!(world.titles(hall), ["a*"]);
    assert_eq!(world.undo(hall), Err(RequestError::NothingToUndo));
}

#[test]
#[ignore = "slow"]
fn replaced_loop_returns_where_it_was_even_after_a_takeover() {
    for is_killed in [false, true] {
        let (mut world, hall, bar) = rooms(20);
        let enqueue = Enqueue {
            repeat: true,
            ..world.choose(&["a", "b", "c"], When::End)
        };
        world.enqueue(bar, enqueue).unwrap();
        world.run(30.0);
        let (_, first, count) = *world[hall].runs().last().unwrap();
        world.pick(bar, &["x", "y"], When::Replace);
        world.run(3.0);
        if is_killed {
            world.kill(bar);
            world.run(5.0);
        }
        let restored = world.undo(hall).unwrap();
        assert_eq!((restored.ids.len(), &*restored.title), (3, "b"));
        world.run(3.0);
        assert_eq!(world.titles(hall), ["a", "b*", "c"]);
        let runs = world[hall].runs();
        let (song, frame, _) = *runs.last().unwrap();
        assert!(
            song == "b" && frame.abs_diff(first + count) < 50,
            "{runs:?}"
        );
        world.run(55.0);
        let songs = world[hall].songs();
        assert!(songs.ends_with(&["b", "c", "a", "b"]), "{songs:?}");
    }
}

#[test]
#[ignore = "slow"]
fn undo_of_a_replacement_keeps_each_wish_once_and_the_songs_that_were_added_since() {
    for keep_wishes in [true, false] {
        let (mut world, hall, bar, _) = on_air(60, &flags());
        ask(&mut world, bar, 1, "z").unwrap();
        let enqueue = Enqueue {
            keep_wishes,
            repeat: true,
            ..world.choose(&["x", "y"], When::Replace)
        };
        world.enqueue(bar, enqueue).unwrap();
        world.run(5.0);
        let added = Enqueue {
            repeat: true,
            ..world.choose(&["y"], When::End)
        };
        world.enqueue(hall, added).unwrap();
        let answers = [(hall, 1), (bar, 2)]
            .map(|(node, number)| world.submit(node, Undo { number, edit: None }));
        let [first, second] = answers.map(|answer| world.wait_response(answer).unwrap());
        assert_eq!(first, second);
        world.run(2.0);
        assert_eq!(
            world.titles(bar),
            ["a*", "z", "b", "c", "y"],
            "{keep_wishes}"
        );
        assert_eq!(world.queue(bar)["repeat"], "off");
        assert_eq!(world.undo(bar), Err(RequestError::NothingToUndo));
    }
}

#[test]
fn replacements_are_undone_in_turn_back_to_a_pause_and_to_silence() {
    let (mut world, hall, bar) = rooms(60);
    world.pick(bar, &["a", "b"], When::Replace);
    world.run(3.0);
    world.change(bar, Change::Pause);
    for song in ["x", "y"] {
        world.pick(bar, &[song], When::Replace);
        world.run(3.0);
    }
    for (node, titles, is_paused) in [(hall, &["x*"][..], false), (bar, &["a*", "b"][..], true)] {
        world.undo(node).unwrap();
        world.run(2.0);
        assert_eq!(world.titles(hall), titles);
        assert_eq!(world.queue(hall)["paused"], is_paused);
    }
    world.change(bar, Change::Resume);
    assert!(world.undo(bar).unwrap().ids.is_empty());
    world.run(5.0);
    assert!(!world[hall].participant().has_music_to_come());
}

#[test]
fn replacement_at_a_node_that_is_only_joining_is_undone_through_a_later_one() {
    let (mut world, hall, ..) = on_air(60, &flags());
    let porch = world.listen("porch", &flags());
    world.pick(porch, &["x"], When::Replace);
    world.run(1.0);
    let attic = world.listen("attic", &no_standby());
    world.run(2.0);
    assert!(is_playing(&world, hall, "x"));
    assert_eq!(world.undo(attic).unwrap().ids.len(), 3);
    world.run(2.0);
    assert_eq!(world.titles(hall), ["a*", "b", "c"]);
}

#[test]
fn undo_that_names_a_replacement_waits_for_the_later_one_to_be_undone() {
    let (mut world, hall, bar, _) = on_air(60, &flags());
    let [first, second] = ["x", "y"].map(|song| {
        let enqueue = world.choose(&[song], When::Replace);
        let number = enqueue.number;
        world.enqueue(bar, enqueue).unwrap();
        world.run(1.0);
        number
    });
    let mut undo = |number, edit| {
        let result = world.ask(
            hall,
            Undo {
                number,
                edit: Some(edit),
            },
        );
        result
            .map(|songs| songs.title)
            .map_err(|error| error.code())
    };
    assert_eq!(undo(1, first), Err(ErrorCode::Conflict));
    assert_eq!(undo(2, second).as_deref(), Ok("x"));
    assert_eq!(undo(3, second).as_deref(), Ok("x"));
    assert_eq!(undo(4, first).as_deref(), Ok("a"));
    assert_eq!(undo(5, 12_345), Err(ErrorCode::NothingToUndo));
}

#[test]
#[ignore = "slow"]
fn replaced_radio_returns_live() {
    let (mut world, hall, bar) = rooms(60);
    let radio = save_radio(&mut world);
    world.enqueue(bar, radio).unwrap();
    world.run(10.0);
    world.pick(hall, &["x"], When::Replace);
    world.run(10.0);
    world.undo(hall).unwrap();
    world.run(10.0);
    assert_eq!(world[hall].songs(), [JAZZ, "x", JAZZ]);
    assert_eq!(world.titles(hall), ["Jazz*"]);
}

#[test]
fn long_replacement_gives_way_to_a_long_queue() {
    let (mut world, hall, bar) = rooms(60);
    offer_many(&mut world, hall, 1_200);
    world.enqueue(bar, everything(1)).unwrap();
    world.run(5.0);
    let before = world.titles(hall);
    let enqueue = Enqueue {
        when: When::Replace,
        shuffle: true,
        ..everything(2)
    };
    world.enqueue(bar, enqueue).unwrap();
    world.run(3.0);
    world.undo(hall).unwrap();
    world.run(5.0);
    assert!(world.titles(hall) == before);
}

#[test]
fn undo_takes_back_the_change_that_a_response_has_named() {
    let (mut world, hall, bar, _) = on_air(60, &flags());
    let post = |world: &mut World, node: Id, route: &str, body: serde_json::Value| {
        let path = format!("/api/v1/{route}");
        let response = world.fetch_from(world[node].addr, node, &path, Some(&body.to_string()));
        world.run(1.0);
        response
    };
    let [b, c] = ["b", "c"].map(|song| json!({ "song": world.song(hall, song).to_string() }));
    let (_, own) = post(&mut world, hall, "remove", b);
    let (_, other) = post(&mut world, bar, "remove", c);
    assert_eq!(
        post(&mut world, hall, "undo", json!({ "edit": own["change"] })).0,
        200
    );
    assert_eq!(world.titles(bar), ["a*", "b"]);

    let (_, replaced) = post(
        &mut world,
        hall,
        "enqueue",
        json!({ "folder": "", "when": "replace" }),
    );
    assert_eq!(
        post(&mut world, bar, "undo", json!({ "edit": other["change"] })).0,
        409
    );
    assert!(replaced["change"].is_string());
    assert_eq!(
        post(
            &mut world,
            bar,
            "undo",
            json!({ "edit": replaced["change"] })
        )
        .0,
        200
    );
    assert_eq!(world.titles(bar), ["a*", "b"]);
}
