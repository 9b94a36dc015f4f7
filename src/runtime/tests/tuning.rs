//! Rooms that are turned off, or moved to another station.

use serde_json::json;

use super::storage::Card;
use super::{Flags, World, flags, looped, resident};
use lanradio_core::site::Edit;

#[test]
fn room_that_is_turned_off_and_on_continues_but_one_that_has_moved_does_not() {
    let mut world = World::with(&["a"]);
    let card = Card::default();
    let room = world.listen("hall", &resident(&card));
    let sender = world.send("sender", &["a"], &looped());
    world.until("the song on disk", |_| card.names("songs").len() == 1);
    world.kill(sender);
    world.wait_event(room, "took_over");
    let tune = |world: &mut World, station: Option<&str>| {
        let edit = Edit::Tune("hall".into(), station.map(Into::into));
        world.edit_site(room, edit).unwrap();
        world.run(6.0);
        world[room].heard.clear();
        world.run(2.0);
        world[room].songs().len()
    };
    assert_eq!(tune(&mut world, None), 0);
    assert_eq!(tune(&mut world, Some("")), 1);
    assert_eq!(world[room].events("restored").len(), 1);
    assert_eq!(tune(&mut world, Some("Bar")), 0);

    world[room].is_stopping = true;
    world.wait_success(room);
    let room = world.listen("hall", &resident(&card));
    world.run(60.0);
    assert_eq!(world[room].songs(), [""; 0]);
}

#[test]
fn room_is_turned_on_to_its_last_station_after_a_restart() {
    let mut world = World::with(&["a"]);
    let card = Card::default();
    let room = world.listen("hall", &resident(&card));
    let on = |station| Flags {
        station: Some(station),
        ..looped()
    };
    let sender = world.send("sender", &["a"], &on("Bar"));
    world.send("other", &["a"], &on("Yard"));
    world.run(3.0);
    for station in [Some("bar".into()), None] {
        world
            .edit_site(sender, Edit::Tune("hall".into(), station))
            .unwrap();
    }
    world.kill(room);
    let room = world.listen("hall", &resident(&card));
    world.run(5.0);
    let hall = |world: &mut World| {
        world
            .fetch_from(world[room].addr, sender, "/api/v1/site", None)
            .1["rooms"][0]
            .clone()
    };
    let off = hall(&mut world);
    assert_eq!(
        [&off["off"], &off["station"], &off["last_station"]],
        [&json!(true), &json!(null), &json!("Bar")]
    );
    let page = format!("http://{}/", world[room].addr);
    assert_eq!(off["speakers"][0]["page"], page);
    assert_eq!(world[room].songs(), [""; 0]);

    let body = Some(r#"{"room": "hall", "off": false}"#);
    assert_eq!(
        world
            .fetch_from(world[room].addr, sender, "/api/v1/site/tune", body)
            .0,
        200
    );
    world.run(5.0);
    assert_eq!(hall(&mut world)["station"], "Bar");
    assert_eq!(world[room].songs(), ["a"]);
}

#[test]
fn room_that_has_borrowed_a_station_does_so_again_when_it_is_turned_on() {
    let mut world = World::with(&["a"]);
    let room = world.listen("hall", &flags());
    let bar = Flags {
        station: Some("Bar"),
        ..looped()
    };
    world.send("sender", &["a"], &bar);
    world.run(5.0);
    world
        .edit_site(room, Edit::Tune("hall".into(), None))
        .unwrap();
    world.run(3.0);
    world[room].heard.clear();
    world.edit_site(room, Edit::TurnOn("hall".into())).unwrap();
    world.run(5.0);
    assert_eq!(world[room].songs(), ["a"]);
}
