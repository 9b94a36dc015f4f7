//! Tests of requests that a node passes on to a station's leader.

use std::time::Duration;

use serde_json::{Value, json};

use super::super::{Id, World, flags, no_standby};
use super::{everything, offer_many, on_air, queued, rooms};
use crate::api::error::RequestError;
use crate::features::library::request::{Enqueue, When};
use crate::features::site::at_station::AtStation;
use crate::features::station::request::{ChangeQueue, GetQueue, ListQueue};
use crate::features::station::songs::Selection;
use lanradio_core::site::Edit;
use lanradio_core::station::queue::MAX_PROPOSED;
use lanradio_wire::command::Change;

/// The length of a list that takes several proposals.
const LONG: usize = 3 * MAX_PROPOSED;

/// Two rooms that play a and b. The first leads.
fn led_by_hall() -> (World, Id, Id) {
    let (mut world, hall, bar) = rooms(60);
    world.pick(hall, &["a", "b"], When::End);
    world.run(3.0);
    (world, hall, bar)
}

fn at_own<R>(request: R) -> AtStation<R> {
    let station = None;
    AtStation { station, request }
}

fn at_main<R>(request: R) -> AtStation<R> {
    let station = Some(String::new());
    AtStation { station, request }
}

fn long_replacement(world: &mut World, offered_by: Id) -> AtStation<Enqueue> {
    let files = offer_many(world, offered_by, LONG);
    let files = Vec::from_iter(files.iter().map(String::as_str));
    at_own(world.choose(&files, When::Replace))
}

/// The number of songs in a node's queue that a request has added.
fn count_of(world: &mut World, node: Id, request: &AtStation<Enqueue>) -> usize {
    let songs = world[node].member().engine.node().plan().queue().entries();
    songs
        .filter(|song| song.intent.is_of_request(request.request.number))
        .count()
}

fn fetch(world: &mut World, node: Id, path: &str, body: Option<&Value>) -> (u16, Value) {
    let body = body.map(Value::to_string);
    world.fetch_from(world[node].addr, node, path, body.as_deref())
}

#[test]
fn room_without_a_copy_lists_and_saves_the_leaders_queue() {
    let (mut world, ..) = led_by_hall();
    let porch = world.listen("porch", &no_standby());
    world.run(3.0);
    for path in ["/api/v1/queue", "/api/v1/stations/-/queue"] {
        let (_, queue) = fetch(&mut world, porch, &format!("{path}?offset=1"), None);
        assert_eq!(queue["songs"][0]["title"], "b", "{queue}");
        assert_eq!(queue["total"], 2);
    }
    let save = json!({ "name": "Today", "queue": true });
    let (_, saved) = fetch(&mut world, porch, "/api/v1/playlists/save", Some(&save));
    assert_eq!(saved["added"], 2, "{saved}");
}

#[test]
fn standby_that_is_still_loading_never_lists_a_part_of_the_queue() {
    let (mut world, hall, _) = rooms(60);
    offer_many(&mut world, hall, LONG);
    world.enqueue(hall, everything(1)).unwrap();
    let porch = world.listen("porch", &flags());
    world[porch].fetch_delay = Duration::from_millis(400);
    world.until("the first page", |world| queued(world, porch) > 0);
    assert!(queued(&mut world, porch) < LONG);
    let refusal = world.ask(porch, GetQueue).unwrap_err();
    assert_eq!(refusal, RequestError::NoQueueCopy);
    let (_, queue) = fetch(&mut world, porch, "/api/v1/queue?limit=0", None);
    assert_eq!(queue["total"], LONG);
}

#[test]
fn dead_computer_delays_no_command_through_another_station() {
    for is_leader_dead in [false, true] {
        let (mut world, hall, bar) = led_by_hall();
        let terrace = world.listen("terrace", &flags());
        world.run(2.0);
        let tune = Edit::Tune("terrace".into(), Some("other".into()));
        world.edit_site(terrace, tune).unwrap();
        world.run(3.0);
        world.set_cut_off(if is_leader_dead { hall } else { bar }, true);
        let list = || at_main(ListQueue(Selection::default()));
        let polls = [(); 3].map(|()| world.submit(terrace, list()));
        let began = world.now;
        let (number, change) = (1, Change::Pause);
        let pause = at_main(ChangeQueue { number, change });
        world.ask(terrace, pause).unwrap();
        for poll in polls {
            world.wait_response(poll).unwrap();
        }
        // The leader waits up to a second for its dead heir.
        let waited = world.now.since(began);
        assert!(waited < Duration::from_millis(1_200), "{waited:?}");
    }
}

#[test]
fn long_choice_is_acknowledged_only_once_it_survives_the_leader() {
    for when in [When::Replace, When::End, When::Now] {
        let (mut world, hall, bar) = led_by_hall();
        let mut request = long_replacement(&mut world, bar);
        request.request.when = when;
        world[bar].fetch_delay = Duration::from_millis(100);
        world.ask(hall, request.clone()).unwrap();
        assert_eq!(count_of(&mut world, bar, &request), LONG, "{when:?}");
    }
}

#[test]
fn long_replacement_is_completed_whichever_node_dies() {
    for is_leader_killed in [false, true] {
        let (mut world, hall, bar) = led_by_hall();
        let survivor = if is_leader_killed { bar } else { hall };
        let request = long_replacement(&mut world, survivor);
        let response = world.submit(bar, request.clone());
        world.until("the first songs", |world| {
            count_of(world, survivor, &request) > 0
        });
        assert!(count_of(&mut world, survivor, &request) < LONG);
        if is_leader_killed {
            world.set_cut_off(hall, true);
            assert_eq!(world.wait_response(response).unwrap().ids.len(), LONG);
        } else {
            world.kill(bar);
            world.run(1.0);
        }
        assert_eq!(count_of(&mut world, survivor, &request), LONG);
    }
}

#[test]
fn room_adds_a_song_itself_that_the_leaders_library_lacks() {
    let (mut world, hall, bar) = led_by_hall();
    let request = at_own(world.choose(&["x"], When::End));
    world[hall].member().site_library = Default::default();
    assert_eq!(world.ask(bar, request).unwrap().title, "x");
}

#[test]
fn choice_does_not_keep_a_plain_sender_from_exiting() {
    let (mut world, hall, bar, sender) = on_air(10, &flags());
    world.offer(hall, &["x"]);
    let request = at_own(Enqueue {
        repeat: true,
        ..world.choose(&["x"], When::Replace)
    });
    world.ask(bar, request).unwrap();
    world.wait_success(sender);
}

#[test]
fn route_for_nodes_takes_only_what_a_user_can_ask_for() {
    let (mut world, hall, _) = led_by_hall();
    let change = |change| ("change", json!({ "number": 1, "change": change }));
    let loud = json!({ "number": 1, "rooms": "Own", "change": { "To": 60_000 } });
    for ((name, body), expected) in [
        (change(json!({ "Seek": u64::MAX })), 400),
        (change(json!({ "Buffer": 1 })), 400),
        (("volume", loud), 400),
        (("nothing", json!({})), 404),
        (change(json!("Pause")), 200),
    ] {
        let (status, response) = fetch(&mut world, hall, &format!("/station/{name}"), Some(&body));
        assert_eq!(status, expected, "{body}: {response}");
    }
}
