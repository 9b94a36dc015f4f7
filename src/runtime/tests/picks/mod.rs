//! Tests of playing from the library: positions in the queue, long lists, and commands that keep running to serve the library.

mod access;
mod addresses;
mod adoption;
mod albums;
mod folders;
mod forwarding;
mod replace;
mod stopped;
mod undo;
mod wishes;

use std::time::Duration;

use super::{Flags, Id, World, flags, looped, no_standby};
use crate::api::code::ErrorCode;
use crate::api::error::RequestError;
use crate::features::library::request::{Choice, Enqueue, When};
use crate::features::station::participant::Role;
use crate::features::station::request::Stop;
use lanradio_core::site::{Edit, Saved, SavedEdit};
use lanradio_wire::command::Change;

const SONGS: [&str; 6] = ["a", "b", "c", "x", "y", "z"];

/// Two rooms with nothing on air. The first offers [`SONGS`], each of this length.
fn rooms(seconds: u64) -> (World, Id, Id) {
    let mut world = World::new();
    for song in &SONGS {
        world.disk.put(song, seconds);
    }
    let hall = world.listen("hall", &flags());
    let bar = world.listen("bar", &flags());
    world.offer(hall, &SONGS);
    world.run(1.0);
    (world, hall, bar)
}

/// The rooms from `rooms`, five seconds after a sender has begun to play a, b and c.
fn on_air(seconds: u64, sender_flags: &Flags) -> (World, Id, Id, Id) {
    let (mut world, hall, bar) = rooms(seconds);
    let sender = world.send("kitchen", &SONGS[..3], sender_flags);
    world.run(5.0);
    (world, hall, bar, sender)
}

/// Fills a node's library with `count` one-minute songs.
fn offer_many(world: &mut World, node: Id, count: usize) -> Vec<String> {
    let files: Vec<String> = (0..count).map(|n| format!("song{n:05}")).collect();
    for file in &files {
        world.disk.put(file, 60);
    }
    world.offer(node, &files);
    files
}

/// The number of entries in a node's copy of the queue.
fn queued(world: &mut World, node: Id) -> usize {
    world[node].member().engine.node().plan().queue().len()
}

fn everything(number: u64) -> Enqueue {
    Enqueue::new(number, Choice::Folder(String::new()))
}

/// Saves a radio, and returns the request that plays it now.
fn save_radio(world: &mut World) -> Enqueue {
    let save = SavedEdit::SaveRadio("Jazz".into(), JAZZ.into());
    world
        .edit_site(world.running()[0], Edit::Saved(save))
        .unwrap();
    Enqueue {
        when: When::Now,
        ..Enqueue::new(world.random.bits(), Choice::Radio("Jazz".into()))
    }
}

const JAZZ: &str = "http://radio.example.com/jazz";

fn is_playing(world: &World, room: Id, song: &str) -> bool {
    let last = world[room].heard.last().and_then(Option::as_ref);
    last.is_some_and(|frame| frame.song == song)
}

#[test]
#[ignore = "slow"]
fn a_listener_founds_a_station_for_its_picks_and_plays_them_whole() {
    for listener in [flags(), no_standby()] {
        let (mut world, hall, _) = rooms(10);
        let porch = world.listen("porch", &listener);
        world.run(1.0);
        let result = world.pick(porch, &["b", "a", "b"], When::End);
        assert_eq!((result.ids.len(), &*result.title), (3, "b"));
        world.run(35.0);
        let expected = [("b", 0, 500), ("a", 0, 500), ("b", 0, 500)];
        assert_eq!(world[hall].runs(), expected);
    }
}

#[test]
#[ignore = "slow"]
fn song_continues_where_it_is_when_the_computer_that_encodes_it_restarts() {
    for seconds in [5.0, 30.0] {
        let (mut world, _, bar) = rooms(3_600);
        world.pick(bar, &["a", "b"], When::End);
        world.run(seconds);
        world.disk.interrupt();
        world.run(10.0);
        let runs = world[bar].runs();
        assert!(matches!(runs[..], [("a", 0, _)]), "{runs:?}");
        assert!(is_playing(&world, bar, "a"));
        assert_eq!(world.titles(bar), ["a*", "b"]);
    }
}

#[test]
fn picks_go_next_before_a_song_or_at_the_end_in_their_order() {
    let (mut world, hall, bar, sender) = on_air(60, &flags());
    let porch = world.listen("porch", &no_standby());
    world.run(1.0);
    world.pick(hall, &["x", "y"], When::Next);
    assert_eq!(world.titles(hall), ["a*", "x", "y", "b", "c"]);
    let last = world.pick(sender, &["z"], When::End);
    world.pick(porch, &["a", "x"], When::Before(last.ids[0]));
    world.run(1.0);
    assert_eq!(world.titles(bar), ["a*", "x", "y", "b", "c", "a", "x", "z"]);
    let song = &world.queue(bar)["songs"][1];
    assert!(
        song["library_id"].is_string() && song["wish"] == false,
        "{song}"
    );
}

#[test]
#[ignore = "slow"]
fn play_now_starts_at_once_and_keeps_the_waiting_songs() {
    for is_paused in [false, true] {
        for at_leader in [false, true] {
            let (mut world, hall, bar, sender) = on_air(20, &flags());
            if is_paused {
                world.change(hall, Change::Pause);
                world.run(2.0);
            }
            let asked_at = world.now;
            world.pick(if at_leader { sender } else { bar }, &["x", "y"], When::Now);
            world.until("the song", |world| is_playing(world, hall, "x"));
            let waited = world.now.since(asked_at);
            assert!(
                waited <= flags().buffer + Duration::from_millis(700),
                "{waited:?}"
            );
            world.run(85.0);
            let runs = world[hall].runs();
            let expected = ["x", "y", "b", "c"].map(|song| (song, 0, 1_000));
            assert_eq!(runs[1..], expected);
        }
    }
}

#[test]
#[ignore = "slow"]
fn old_song_plays_until_the_new_one_is_ready_and_is_then_cut_quickly() {
    for when in [When::Now, When::Replace] {
        for at_leader in [false, true] {
            let (mut world, hall, bar, sender) = on_air(60, &flags());
            world.disk.set_stalled(true);
            world.pick(if at_leader { sender } else { bar }, &["x", "y"], when);
            world.run(6.0);
            assert!(matches!(world[hall].runs()[..], [("a", 0, 500..)]));
            world.disk.set_stalled(false);
            let ready_at = world.now;
            world.until("the song", |world| is_playing(world, hall, "x"));
            let waited = world.now.since(ready_at);
            assert!(
                waited <= flags().buffer + Duration::from_millis(220),
                "{when:?} {at_leader}: {waited:?}"
            );
            assert!(matches!(world[hall].runs()[..], [_, ("x", 0, _)]));
        }
    }
}

#[test]
#[ignore = "slow"]
fn old_song_continues_if_the_new_one_never_gets_ready() {
    for when in [When::Now, When::Replace] {
        let (mut world, hall, bar, _) = on_air(60, &flags());
        world.disk.set_stalled(true);
        world.pick(bar, &["x"], when);
        world.run(40.0);
        let runs = world[hall].runs();
        assert!(
            matches!(runs[..], [("a", 0, 2_200..)]),
            "{when:?}: {runs:?}"
        );
        assert_eq!(world.titles(hall)[0], "a*");
    }
}

#[test]
fn chosen_song_is_listed_as_starting_while_the_old_one_plays() {
    let (mut world, hall, bar, sender) = on_air(60, &flags());
    world.disk.set_stalled(true);
    let picked = world.pick(bar, &["x", "y"], When::End);
    world.change(hall, Change::Play(picked.ids[1].into()));
    world.run(2.0);
    assert!(matches!(world[hall].runs()[..], [("a", 0, 300..)]));
    for node in [hall, bar, sender] {
        assert_eq!(world.titles(node), ["a", "b", "c", "x", "y*"]);
        assert_eq!(world.queue(node)["starting"], true);
    }
    world.disk.set_stalled(false);
    world.run(2.0);
    assert_eq!(world[hall].songs(), ["a", "y"]);
    assert!(world.queue(hall)["starting"].is_null());
}

#[test]
#[ignore = "slow"]
fn slow_song_undoes_neither_a_pause_nor_a_later_choice() {
    for (when, is_paused) in [(When::Now, false), (When::Now, true), (When::Replace, true)] {
        let (mut world, hall, bar, _) = on_air(60, &flags());
        world.disk.set_stalled(true);
        world.pick(bar, &["x"], when);
        if is_paused {
            world.change(hall, Change::Pause);
        } else {
            world.pick(bar, &["y"], When::Now);
        }
        world.run(1.0);
        world.disk.set_stalled(false);
        world.run(5.0);
        let expected: &[&str] = if is_paused { &["a"] } else { &["a", "y"] };
        assert_eq!(world[hall].songs(), expected);
    }
}

#[test]
#[ignore = "slow"]
fn play_now_starts_with_the_second_song_if_the_first_cannot_be_opened() {
    let (mut world, hall, bar, _) = on_air(60, &flags());
    world.disk.delete("library/x");
    world.pick(bar, &["x", "y"], When::Now);
    world.run(2.0);
    assert_eq!(world[hall].songs(), ["a", "y"]);
}

#[test]
fn play_now_ends_a_radio_of_the_same_node_without_waiting_for_it() {
    let (mut world, hall, bar) = rooms(20);
    let radio = save_radio(&mut world);
    assert_eq!(world.enqueue(bar, radio).unwrap().title, "Jazz");
    world.run(10.0);
    let asked_at = world.now;
    world.pick(bar, &["x"], When::Now);
    world.until("the song", |world| is_playing(world, hall, "x"));
    assert!(world.now.since(asked_at) <= flags().buffer + Duration::from_millis(700));
    assert_eq!(world[hall].songs(), [JAZZ, "x"]);
}

#[test]
fn the_interrupted_song_continues_if_the_chosen_one_cannot_be_opened() {
    for at_leader in [false, true] {
        let (mut world, hall, bar) = rooms(20);
        world.pick(hall, &["a"], When::End);
        world.run(10.0);
        world.disk.delete("library/x");
        let enqueue = world.choose(&["x"], When::Now);
        let refused = world
            .enqueue(if at_leader { hall } else { bar }, enqueue)
            .unwrap_err();
        assert!(refused.to_string().contains("no such file"), "{refused}");
        world.run(4.0);
        let (song, first, count) = *world[hall].runs().last().unwrap();
        assert!(
            song == "a" && first + count > 550,
            "{:?}",
            world[hall].runs()
        );
    }
}

#[test]
#[ignore = "slow"]
fn the_interrupted_song_continues_if_the_asked_node_gets_the_queue_late() {
    for delay_ms in [5, 50, 150] {
        let (mut world, hall, bar, _) = on_air(60, &flags());
        world.run(5.0);
        world.disk.delete("library/x");
        world[bar].fetch_delay = Duration::from_millis(delay_ms);
        let enqueue = world.choose(&["x"], When::Now);
        // The file fails only after it has been chosen.
        world.disk.set_stalled(true);
        let _answer = world.submit(bar, enqueue);
        world.until("the pending jump", |world| {
            world[bar].member().engine.node().plan().chosen().is_some()
        });
        world.disk.set_stalled(false);
        world.run(6.0);
        let runs = world[hall].runs();
        assert!(
            matches!(runs[..], [("a", 0, 700..)]),
            "{delay_ms} ms: {runs:?}"
        );
    }
}

#[test]
fn a_repeated_request_adds_nothing_at_any_node() {
    let (mut world, hall, bar, _) = on_air(60, &flags());
    let enqueue = Enqueue {
        shuffle: true,
        ..world.choose(&["x", "y", "z"], When::Now)
    };
    let first = world.enqueue(hall, enqueue.clone()).unwrap();
    world.run(3.0);
    for node in [hall, bar] {
        assert_eq!(world.enqueue(node, enqueue.clone()).unwrap(), first);
    }
    world.run(3.0);
    assert_eq!(world.titles(bar).len(), 6);
    assert_eq!(world[hall].songs(), ["a", &first.title]);
}

#[test]
fn repeat_makes_a_loop() {
    let (mut world, hall, bar) = rooms(5);
    let enqueue = Enqueue {
        repeat: true,
        ..world.choose(&["x", "y"], When::End)
    };
    world.enqueue(bar, enqueue).unwrap();
    world.run(23.0);
    assert_eq!(world[hall].songs(), ["x", "y", "x", "y", "x"]);
}

#[test]
fn list_begins_at_the_chosen_song_and_a_loop_keeps_the_earlier_ones() {
    for (repeat, titles) in [
        (false, &["y*", "z"][..]),
        (true, &["y*", "z", "a", "b", "c", "x"][..]),
    ] {
        let (mut world, hall, bar) = rooms(60);
        let catalog = world[bar].member().site_library.catalog();
        let songs = everything(1).songs(&catalog, &Saved::default()).unwrap();
        let enqueue = Enqueue {
            start_at: Some(songs[4]),
            when: When::Replace,
            keep_wishes: true,
            repeat,
            ..everything(1)
        };
        world.enqueue(bar, enqueue).unwrap();
        world.run(2.0);
        assert_eq!(world.titles(hall), titles);

        let elsewhere = Enqueue {
            start_at: Some(songs[0]),
            ..world.choose(&["x", "y"], When::End)
        };
        assert_eq!(
            world.enqueue(bar, elsewhere),
            Err(RequestError::NotInChoice)
        );
    }
}

#[test]
fn list_begins_at_the_chosen_copy_of_a_song() {
    let (mut world, hall, bar) = rooms(60);
    let mut enqueue = world.choose(&["x", "y", "x", "z"], When::Replace);
    let catalog = world[bar].member().site_library.catalog();
    enqueue.start_at = Some(enqueue.songs(&catalog, &Saved::default()).unwrap()[0]);
    enqueue.start_copy = 1;
    world.enqueue(bar, enqueue).unwrap();
    world.run(2.0);
    assert_eq!(world.titles(hall), ["x*", "z"]);
}

#[test]
fn unavailable_songs_and_forbidden_addresses_are_refused() {
    let (mut world, hall, bar) = rooms(60);
    world.disk.put("other", 60);
    world.offer(bar, &["other"]);
    world.set_available(hall, false);
    let enqueue = world.choose(&["a"], When::End);
    assert_eq!(world.enqueue(bar, enqueue), Err(RequestError::Unavailable));
    let result = world.pick(bar, &["a", "other"], When::End);
    assert_eq!((result.ids.len(), result.skipped), (1, 1));
    for address in ["http://127.0.0.1/", "/etc/passwd", "-"] {
        let refused = world.enqueue(bar, Enqueue::new(1, Choice::Address(address.into())));
        let refused = refused.unwrap_err();
        assert_eq!(refused.code(), ErrorCode::InvalidRequest, "{address}");
        assert!(!refused.wording().plain().contains("--"), "{refused}");
    }
}

#[test]
fn album_gain_applies_only_to_adjacent_songs_of_an_album() {
    let (mut world, _, bar) = rooms(60);
    let ids = world.pick(bar, &["y", "z", "b", "a"], When::End).ids;
    let in_album = ids
        .iter()
        .map(|id| world[bar].member().item(*id).unwrap().is_in_album);
    assert_eq!(in_album.collect::<Vec<_>>(), [true, true, false, false]);
}

#[test]
fn a_long_list_keeps_its_order_and_no_item_per_song() {
    let (mut world, hall, bar, _) = on_air(60, &flags());
    let files = offer_many(&mut world, hall, 2_200);
    assert_eq!(world.enqueue(bar, everything(1)).unwrap().ids.len(), 2_200);
    world.pick(bar, &[&files[7]], When::End);
    world.run(3.0);
    let titles = world.titles(hall);
    assert!(titles[3..2_203] == files && titles[2_203..] == files[7..8]);
    assert!(world[bar].member().files.is_empty());
}

#[test]
fn clear_also_ends_a_list_that_is_still_being_added() {
    let (mut world, hall, bar, _) = on_air(60, &flags());
    offer_many(&mut world, hall, 5_000);
    let answer = world.submit(bar, everything(1));
    world.until("the first songs", |world| queued(world, hall) > 3);
    world.change(hall, Change::Clear);
    world.wait_response(answer).unwrap();
    world.run(3.0);
    assert_eq!(world.titles(hall), ["a*"]);
}

#[test]
fn a_pick_whose_disk_is_away_is_skipped_and_plays_when_it_is_back() {
    let (mut world, hall, bar, _) = on_air(1_000, &looped());
    let fillers = offer_many(&mut world, bar, 40);
    let fillers: Vec<&str> = fillers.iter().map(String::as_str).collect();
    world.pick(bar, &[&fillers[..], &["x"]].concat(), When::End);
    world.set_available(hall, false);
    world.run(2.0);
    assert_eq!(world.queue(hall)["unavailable"]["file_missing"], 1);
    world.set_available(hall, true);
    world.run(2.0);
    assert_eq!(world.queue(hall)["unavailable"]["songs"], 0);
    let song = world.song(hall, "x");
    world.change(hall, Change::Play(song));
    world.until("the song", |world| is_playing(world, hall, "x"));
}

#[test]
fn a_pick_that_cannot_be_opened_is_tried_again_and_founds_no_further_station() {
    let (mut world, hall, bar) = rooms(5);
    world.disk.delete("library/b");
    world.pick(bar, &["a", "b", "c"], When::End);
    world.run(7.0);
    world.disk.put_at("library/b".as_ref(), "b", Some(5));
    world.run(30.0);
    assert_eq!(world[hall].songs(), ["a", "c", "b"]);
    world.disk.delete("library/b");
    world.pick(bar, &["a", "b"], When::End);
    world.run(60.0);
    assert_eq!(world[hall].events("on_air").len(), 2);
    assert!(!world[bar].participant().has_music_to_come());
}

#[test]
fn a_sender_stays_while_picks_need_its_files() {
    let (mut world, hall, bar) = rooms(10);
    let sender = world.send("kitchen", &["a"], &flags());
    world.offer(hall, &["x"]);
    world.offer(sender, &["a"]);
    world.run(3.0);
    world.pick(bar, &["x", "a", "x", "x"], When::End);
    world.run(25.0);
    assert!(world[sender].exit.is_none());
    world.wait_success(sender);
    assert_eq!(world[hall].songs(), ["a", "x", "a", "x"]);
}

#[test]
fn a_song_that_is_picked_while_the_last_one_plays_out_is_heard() {
    let (mut world, hall, _) = rooms(5);
    let sender = world.send("kitchen", &["a"], &flags());
    world.until("the end", |world| {
        let state = world[sender].member().engine.node().state();
        matches!(state, Some(lanradio_wire::control::State::Over(_)))
    });
    world.pick(sender, &["x"], When::Now);
    world.wait_success(sender);
    assert_eq!(world[hall].runs(), [("a", 0, 250), ("x", 0, 250)]);
}

#[test]
#[ignore = "slow"]
fn a_sender_with_a_library_and_a_host_outlast_their_stations() {
    let library = Flags {
        keeps_running: true,
        ..flags()
    };
    for files in [None, Some(&[][..]), Some(&["a"][..])] {
        let (mut world, hall, bar) = rooms(5);
        let node = match files {
            Some(files) => world.send("nas", files, &library),
            None => world.start("host", &flags(), Role::Library, world.sources(&flags())),
        };
        world.run(10.0);
        let has_music = |world: &mut World| world[node].participant().has_music_to_come();
        assert!(!has_music(&mut world));
        world.pick(node, &["x", "a"], When::Now);
        world.run(3.0);
        assert!(has_music(&mut world));
        world.ask(node, Stop).unwrap();
        world.run(10.0);
        assert!(!has_music(&mut world));
        world.pick(bar, &["y"], When::End);
        world.run(2.0);
        assert_eq!(world.titles(node), ["y*"]);
        world.run(10.0);
        world.pick(node, &["z"], When::End);
        world.run(10.0);
        assert!(
            world[hall].songs().ends_with(&["x", "y", "z"]),
            "{:?}",
            world[hall].songs()
        );
        world[node].is_stopping = true;
        world.wait_success(node);
    }
}

#[test]
fn a_host_pauses_while_nobody_listens_and_continues_where_it_was() {
    let mut world = World::new();
    world.disk.put("a", 60);
    let host = world.start("host", &flags(), Role::Library, world.sources(&flags()));
    world.offer(host, &["a"]);
    world.pick(host, &["a"], When::Now);
    world.run(120.0);
    assert_eq!(world.queue(host)["paused"], true);
    let hall = world.listen("hall", &flags());
    world.run(10.0);
    assert_eq!(world.queue(host)["paused"], false);
    let runs = world[hall].runs();
    assert!(
        matches!(runs[..], [("a", first, _)] if first < 100),
        "{runs:?}"
    );
    world.kill(hall);
    world.run(120.0);
    assert_eq!(world.queue(host)["paused"], true);
    assert_eq!(world.titles(host), ["a*"]);
}

#[test]
fn room_that_waits_to_hand_over_exits_when_the_music_ends() {
    let (mut world, hall, bar) = rooms(5);
    world.pick(hall, &["x"], When::Now);
    world.until("the last frames", |world| {
        let current = world[hall].member().engine.node().current_song();
        current.is_some_and(|(_, frames)| frames >= 245)
    });
    world.kill(bar);
    let now = world[hall].services().transport.now();
    world[hall].participant().handle_stop(now);
    assert!(world[hall].member().engine.node().is_leaving());
    world.wait_success(hall);
}
