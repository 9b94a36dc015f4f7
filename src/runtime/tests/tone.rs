//! The bass and the treble of a room.

use serde_json::{Value as Json, json};

use super::storage::Card;
use super::{Flags, Id, World, flags, resident};
use crate::api::code::ErrorCode;
use crate::features::site::request::GetSite;
use lanradio_core::site::Edit;
use lanradio_core::site::room_settings::{BASS, RoomSetting, RoomValues, TREBLE};
use lanradio_wire::site::Value;

fn set(setting: &'static RoomSetting, db: i64) -> Edit {
    Edit::Set("hall".into(), setting, Value::Number(db))
}

/// The bass and the treble that a host's speaker was given.
fn tone(world: &World, host: Id) -> [i64; 2] {
    [&BASS, &TREBLE].map(|setting| world[host].room().number(setting))
}

/// The bass, the treble and the fixed settings of the last room, as the site's report has them.
fn reported(world: &mut World, viewer: Id) -> Json {
    let report = world.ask(viewer, GetSite).unwrap();
    let speaker = json!(report.rooms.last().unwrap().speakers[0]);
    json!([speaker["bass_db"], speaker["treble_db"], speaker["fixed"]])
}

#[test]
fn tone_is_set_through_another_computer_also_while_offline_and_survives_a_restart() {
    let mut world = World::new();
    let card = Card::default();
    let bar = world.listen("bar", &flags());
    let hall = world.listen("hall", &resident(&card));
    world.run(3.0);
    assert_eq!(reported(&mut world, bar), json!([0, 0, []]));

    world.edit_site(bar, set(&BASS, -6)).unwrap();
    assert_eq!([tone(&world, hall), tone(&world, bar)], [[-6, 0], [0, 0]]);
    assert_eq!(reported(&mut world, bar), json!([-6, 0, []]));
    let event = world[hall].events("speaker").pop().unwrap();
    assert_eq!([&event["bass_db"], &event["treble_db"]], [-6, 0]);
    let error = world.edit_site(bar, set(&BASS, 11)).unwrap_err();
    assert!(error.to_string().contains("from -10 to 10"), "{error}");

    world.kill(hall);
    world.run(15.0);
    world.edit_site(bar, set(&TREBLE, 10)).unwrap();
    assert_eq!(reported(&mut world, bar), json!([-6, 10, []]));
    let hall = world.listen("hall", &resident(&card));
    world.run(3.0);
    world.kill(bar);
    world.kill(hall);
    let hall = world.listen("hall", &resident(&card));
    world.run(3.0);
    assert_eq!(tone(&world, hall), [-6, 10]);
}

#[test]
fn own_flag_beats_the_site_also_in_a_room_that_is_not_resident() {
    let mut world = World::new();
    let own_bass = Flags {
        room: RoomValues::default().with(&BASS, Value::Number(4)),
        ..flags()
    };
    let bar = world.listen("bar", &flags());
    let hall = world.listen("hall", &own_bass);
    world.run(3.0);
    let error = world.edit_site(bar, set(&BASS, -6)).unwrap_err();
    assert_eq!(error.code(), ErrorCode::FixedSetting);
    assert!(error.to_string().contains("--bass"), "{error}");
    world.edit_site(bar, set(&TREBLE, -2)).unwrap();
    assert_eq!(tone(&world, hall), [4, -2]);
    assert_eq!(reported(&mut world, bar), json!([4, -2, ["bass"]]));
}
