//! The queue as the API, the events and the metrics show it.

use std::sync::Arc;

use serde_json::{Value, json};

use super::{Flags, World, flags, looped, to_json};
use crate::features::station::news::NewsBoard;
use crate::features::station::publisher::Publisher;
use crate::features::station::request::GetStatus;
use crate::features::station::songs::Selection;
use crate::reporting::monitor::metrics;
use lanradio_core::station::queue::MAX_ENTRIES;
use lanradio_sys::wait::Waiter;
use lanradio_wire::command::Change;

fn titles(songs: &Value) -> Vec<&str> {
    let songs = songs.as_array().unwrap().iter();
    songs.map(|song| song["title"].as_str().unwrap()).collect()
}

#[test]
fn status_lists_each_upcoming_song_once_up_to_its_limit() {
    let songs = ["a", "b", "c", "d"];
    let mut world = World::with(&songs);
    let sender = world.send("office", &songs, &flags());
    world.wait_event(sender, "track");
    for (change, playing, next, waiting) in [
        (Change::Resume, "a", &["b", "c"][..], 3),
        (Change::Next(None), "b", &["c", "d"], 2),
        (Change::Pause, "b", &["c", "d"], 2),
        (Change::Next(None), "c", &["d"], 1),
        (Change::Resume, "c", &["d"], 1),
    ] {
        world.change(sender, change);
        for _ in 0..4 {
            let status = to_json(world.ask(sender, GetStatus { limit: Some(2) }).unwrap());
            assert_eq!(status["playing"]["title"], playing, "{change:?}");
            assert_eq!(
                (&*titles(&status["queue"]), &status["waiting"]),
                (next, &json!(waiting)),
                "{change:?}"
            );
            assert_eq!(world.queue(sender)["waiting"], waiting, "{change:?}");
            world.run(0.7);
        }
    }
}

#[test]
fn songs_of_a_lost_sender_are_marked_counted_and_reported_until_it_returns() {
    let names: Vec<String> = (0..200).map(|number| format!("song {number}")).collect();
    let songs: Vec<&str> = names.iter().map(String::as_str).collect();
    let mut world = World::with(&songs);
    let room = world.listen("bar", &Flags::default());
    let sender = world.send("office", &songs, &looped());
    world.wait_event(sender, "safe");
    world.kill(sender);
    let event = world.wait_event(room, "unavailable");
    world.run(10.0);

    let (queue, status) = (world.queue(room), world.status(room));
    let listed = queue["songs"].as_array().unwrap();
    let marked = |reason: &str| {
        listed
            .iter()
            .filter(|song| song["unavailable"] == reason)
            .count()
    };
    let (gone, lost) = (marked("sender_gone"), marked("no_copy"));
    assert!(
        listed.len() == 200 && gone > 100,
        "{gone} of {}",
        listed.len()
    );
    let counts =
        json!({ "songs": gone + lost, "sender_gone": gone, "file_missing": 0, "no_copy": lost });
    assert_eq!(
        [&queue["unavailable"], &status["unavailable"]],
        [&counts; 2]
    );
    let can_play = |song: &&Value| song["state"] == "waiting" && song["unavailable"].is_null();
    assert_eq!(status["waiting"], listed.iter().filter(can_play).count());
    assert!(
        event["songs"].as_u64() > Some(0) && world[room].says("unavailable: "),
        "{event}"
    );
    let now = world.now;
    let metrics = metrics::text(&world[room].member().engine, Default::default(), now);
    let line = format!("lanradio_songs_unavailable{{reason=\"sender_gone\"}} {gone}\n");
    assert!(metrics.contains(&line), "{metrics}");

    world.send("office", &songs, &looped());
    world.until("all songs", |world| {
        world[room].events("unavailable").last().unwrap()["songs"] == 0
    });
}

#[test]
fn watched_queue_is_listed_again_only_when_it_changes() {
    let songs = ["a", "b", "c"];
    let mut world = World::with(&songs);
    let sender = world.send("office", &songs, &flags());
    world.wait_event(sender, "track");
    world.run(10.0);
    let waiter = Waiter::new().unwrap();
    let board = NewsBoard::new(waiter.waker());
    let mut publisher = Publisher::default();
    let _watcher = board.watch();
    let mut publish = |world: &mut World| {
        let now = world.now;
        publisher.publish(&mut world[sender].member().view(now), &board);
        board.latest().unwrap().queue
    };
    let edition = |world: &mut World| {
        let plan = world[sender].member().engine.node().plan();
        (plan.digest(), plan.queue().stamp())
    };
    let mut first = publish(&mut world);
    let mut listings = 0;
    for _ in 0..100 {
        let before = edition(&mut world);
        world.run(0.2);
        let previous = std::mem::replace(&mut first, publish(&mut world));
        let is_new = !Arc::ptr_eq(&previous, &first);
        assert_eq!(is_new, before != edition(&mut world));
        listings += usize::from(is_new);
    }
    assert!(listings <= 3, "{listings} listings while one song played");
    world.run(0.2);
    let last = world.song(sender, "c");
    world.change(sender, Change::Remove(last));
    assert_eq!((first.songs.len(), publish(&mut world).songs.len()), (3, 2));
}

#[test]
#[ignore = "slow"]
fn full_queue_is_read_in_parts_and_whole() {
    let names: Vec<String> = (0..MAX_ENTRIES).map(|number| number.to_string()).collect();
    let songs: Vec<&str> = names.iter().map(String::as_str).collect();
    let mut world = World::with(&songs);
    let sender = world.send("office", &songs, &looped());
    world.until("a full queue", |world| {
        world[sender].member().engine.node().plan().queue().len() == MAX_ENTRIES
    });
    let last = Selection {
        offset: MAX_ENTRIES - 2,
        ..Selection::default()
    };
    let queue = world.select(sender, &last);
    assert_eq!(titles(&queue["songs"]), ["99998", "99999"]);
    assert_eq!(queue["total"], MAX_ENTRIES);
    let status = world.status(sender);
    assert_eq!(titles(&status["queue"]).last(), Some(&"99999"));
    assert_eq!(status["waiting"], queue["waiting"]);
}
