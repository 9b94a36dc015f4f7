//! Tests of the status that senders, standbys and new leaders report about themselves and their station.

mod now_playing;

use std::time::Duration;

use serde_json::{Value, json};

use super::{Flags, World, flags, no_standby, node};
use crate::features::station::request::GetRooms;
use crate::reporting::monitor::metrics;
use lanradio_core::playout::player::BufferChoice;

fn buffer_ms(ms: u64) -> Flags {
    let buffer = Duration::from_millis(ms);
    Flags {
        buffer,
        listener_buffer: BufferChoice::Fixed(buffer),
        ..flags()
    }
}

#[track_caller]
fn assert_has(value: &Value, expected: &Value) {
    for (field, expected) in expected.as_object().unwrap() {
        assert_eq!(value.get(field), Some(expected), "{field} of {value}");
    }
}

#[test]
fn following_sender_reports_the_station_that_it_follows() {
    let mut world = World::with(&["one", "two"]);
    let leader = world.send("kitchen", &["one"], &flags());
    world.wait_event(leader, "track");
    let follower = world.send(
        "hall",
        &["two"],
        &Flags {
            quorum: Some(3),
            ..buffer_ms(200)
        },
    );
    world.wait_event(follower, "replica");
    world.run(5.0);
    assert_eq!(world[follower].status, ("one".into(), "kitchen".into()));
    let status = world.status(leader);
    let expected = json!({
        "replica_percent": 100, "role": "standby", "rank": 0, "buffer_ms": 500, "listens": false, "suffers": false,
        "fares": "not listening",
    });
    assert_has(node(&status, "hall"), &expected);
    let stats = world[follower].events("stats").pop().unwrap();
    assert_has(
        stats,
        &json!({ "leader": status["leader"], "term": status["term"], "buffer_ms": 500 }),
    );
    // The follower's own API shows the station's values, not those that the follower was started with.
    let own = world.status(follower);
    for field in ["station", "name", "leader", "term", "quorum", "buffer_ms"] {
        assert_eq!(own[field], status[field], "{field}");
    }
    assert_eq!(node(&own, "hall")["replica_percent"], 100);
    // Only the leader gets reports.
    assert_has(
        node(&own, "kitchen"),
        &json!({ "received": null, "fares": "has not reported yet" }),
    );
}

#[test]
fn leading_listener_reports_the_buffer_of_the_station_and_its_own() {
    let mut world = World::with(&["one"]);
    let sender = world.send("kitchen", &["one"], &flags());
    let heir = world.listen("bar", &buffer_ms(200));
    world.listen("hall", &no_standby());
    world.until("a copy", |world| world[heir].copied() == 1);
    world.run(2.0);
    world.kill(sender);
    world.wait_event(heir, "took_over");
    world.run(10.0);
    let status = world.status(heir);
    let nodes = status["nodes"].as_array().unwrap();
    assert!(
        nodes.len() == 2 && nodes.iter().all(|node| node["received"].as_u64() > Some(0)),
        "{status}"
    );
    assert_eq!(status["buffer_ms"], 500);
    let expected =
        json!({ "role": "leader", "buffer_ms": 200, "listens": true, "report_age_s": 0.0 });
    assert_has(node(&status, "bar"), &expected);
}

#[test]
fn each_of_many_copied_tracks_is_checked_and_reported() {
    let mut world = World::with(&["first"]);
    let names: Vec<_> = (1..90).map(|n| n.to_string()).collect();
    for name in &names {
        world.disk.put(name, 1);
    }
    let files: Vec<&str> = ["first"]
        .into_iter()
        .chain(names.iter().map(String::as_str))
        .collect();
    world.send("kitchen", &files, &flags());
    let standby = world.listen("hall", &flags());
    world.until("all copies", |world| world[standby].copied() == 90);
    assert_eq!(world[standby].songs(), ["first"]);
}

#[test]
fn new_listener_is_in_the_status_with_null_fields_until_it_reports() {
    let mut world = World::with(&["one"]);
    let sender = world.send("kitchen", &["one"], &flags());
    world.wait_event(sender, "track");
    world.listen("hall", &flags());
    let mut was_unreported = false;
    world.until("a report", |world| {
        let status = world.status(sender);
        let Some(hall) = status["nodes"].get(1) else { return false };
        if hall["report_age_s"].is_null() {
            was_unreported = true;
            let unknown = json!({
                "received": null, "lost": null, "concealed": null, "buffer_ms": null, "loss_percent": null, "suffers": null,
                "fares": "has not reported yet",
            });
            assert_has(hall, &unknown);
        }
        hall["received"].is_u64()
    });
    assert!(was_unreported);
}

#[test]
fn every_node_shows_how_each_room_gets_its_sound() {
    for (delivery, is_unicast) in [("multicast", 0), ("unicast", 1)] {
        let mut world = World::with(&["one"]);
        let sender = world.send("kitchen", &["one"], &flags());
        if is_unicast == 1 {
            world[sender].member().engine.set_unicast_only();
        }
        let hall = world.listen("hall", &flags());
        let bar = world.listen("bar", &no_standby());
        world.run(10.0);
        for id in [sender, hall, bar] {
            let rooms = world.ask(id, GetRooms).unwrap();
            for listing in [world.status(id), json!({ "nodes": rooms.rooms })] {
                assert_has(node(&listing, "kitchen"), &json!({ "delivery": null }));
                for room in ["hall", "bar"] {
                    assert_has(node(&listing, room), &json!({ "delivery": delivery }));
                }
            }
        }
        let of_room = |name| format!("lanradio_unicast{{name=\"{name}\"}} {is_unicast}\n");
        let subscribers = format!("lanradio_subscribers {}\n", 2 * is_unicast);
        for (id, line) in [
            (sender, subscribers),
            (sender, of_room("hall")),
            (sender, of_room("bar")),
            (bar, of_room("bar")),
        ] {
            let now = world.now;
            let metrics = metrics::text(&world[id].member().engine, Default::default(), now);
            assert!(metrics.contains(&line), "{line}is not in:\n{metrics}");
        }
    }
}

#[test]
fn sender_suggests_listening_only_if_no_room_plays() {
    for has_room in [false, true] {
        let mut world = World::with(&["one"]);
        if has_room {
            world.listen("hall", &flags());
        }
        let sender = world.send("kitchen", &["one"], &flags());
        world.run(6.0);
        for hint in ["`lanradio listen`", "--listen"] {
            assert_eq!(world[sender].says(hint), !has_room);
        }
    }
}
