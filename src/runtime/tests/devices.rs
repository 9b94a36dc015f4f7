//! The choice of a speaker's sound device, and its test sound.

use serde_json::{Value as Json, json};

use super::storage::Card;
use super::{Flags, Id, World, flags, resident};
use crate::api::code::ErrorCode;
use crate::features::site::request::{GetDevices, GetSite, TestSound};
use lanradio_core::site::Edit;
use lanradio_core::site::room_settings::{DEVICE, RoomValues};
use lanradio_wire::room::VolumeChange;
use lanradio_wire::site::Value;

fn choose(room: &str, device: &str) -> Edit {
    Edit::Set(room.into(), &DEVICE, Value::Text(device.into()))
}

/// The last room's speaker, as the site's report has it.
fn last_speaker(world: &mut World, viewer: Id) -> Json {
    let report = world.ask(viewer, GetSite).unwrap();
    json!(report.rooms.last().unwrap().speakers[0])
}

#[test]
fn device_is_listed_and_chosen_through_another_computer_and_survives_a_restart() {
    let mut world = World::new();
    let card = Card::default();
    let bar = world.listen("bar", &flags());
    let hall = world.listen("hall", &resident(&card));
    world.run(3.0);
    let before = last_speaker(&mut world, bar);
    assert_eq!(before["device"], Json::Null);

    world.edit_site(bar, choose("hall", "jack")).unwrap();
    assert_eq!(world[hall].device().as_deref(), Some("jack"));
    assert_eq!(world[bar].device(), None);
    let devices = world.ask(bar, GetDevices("hall".into())).unwrap();
    let expected = json!({
        "devices": [{ "id": "dac", "name": "DAC" }, { "id": "jack", "name": "JACK" }],
        "chosen": "jack",
        "fixed": false,
    });
    assert_eq!(json!(devices), expected);

    world.kill(hall);
    world.run(15.0);
    let error = world.ask(bar, GetDevices("hall".into())).unwrap_err();
    assert!(error.to_string().contains("hall is offline"), "{error}");
    world.kill(bar);
    let hall = world.listen("hall", &resident(&card));
    world.run(3.0);
    assert_eq!(world[hall].device().as_deref(), Some("jack"));
    let after = last_speaker(&mut world, hall);
    assert_eq!(
        (&after["id"], &after["device"]),
        (&before["id"], &json!("jack"))
    );
}

#[test]
fn own_output_beats_the_site() {
    let mut world = World::new();
    let own_output = Flags {
        room: RoomValues::default().with(&DEVICE, Value::Text("dac".into())),
        ..resident(&Card::default())
    };
    let bar = world.listen("bar", &flags());
    let hall = world.listen("hall", &own_output);
    world.run(3.0);
    let error = world.edit_site(bar, choose("hall", "jack")).unwrap_err();
    assert_eq!(error.code(), ErrorCode::FixedSetting);
    assert!(error.to_string().contains("--output"), "{error}");
    assert_eq!(world[hall].device().as_deref(), Some("dac"));
    assert!(world.ask(bar, GetDevices("hall".into())).unwrap().fixed);
    assert_eq!(last_speaker(&mut world, bar)["fixed"], json!(["device"]));
}

#[test]
fn test_sound_plays_in_one_room_that_is_off_or_says_why_it_is_not_heard() {
    let mut world = World::new();
    let bar = world.listen("bar", &flags());
    let hall = world.listen("hall", &flags());
    world.run(3.0);
    world
        .edit_site(bar, Edit::Tune("hall".into(), None))
        .unwrap();
    world.run(2.0);
    let mut test_after = |edit: Edit| {
        world.edit_site(bar, edit).unwrap();
        let result = world.ask(bar, TestSound("hall".into()));
        world.run(5.0);
        assert_eq!(world[bar].clips.len(), 0);
        result
            .map(|()| world[hall].clips.len())
            .map_err(|error| error.to_string())
    };
    assert_eq!(test_after(choose("hall", "dac")), Ok(1));
    let error = test_after(choose("hall", "unplugged")).unwrap_err();
    assert!(error.contains("hall has no sound"), "{error}");
    assert!(test_after(choose("hall", "default")).is_ok());
    let error = test_after(Edit::Volume("hall".into(), VolumeChange::To(0))).unwrap_err();
    assert!(error.contains("hall is muted"), "{error}");
}

#[test]
fn test_sound_that_has_failed_does_not_play_on_the_next_device() {
    let mut world = World::new();
    let hall = world.listen("hall", &flags());
    world.run(3.0);
    world.edit_site(hall, choose("hall", "unplugged")).unwrap();
    world.ask(hall, TestSound("hall".into())).unwrap_err();
    world.edit_site(hall, choose("hall", "dac")).unwrap();
    world.run(5.0);
    let events = world[hall].events("clip");
    assert_eq!(events.last().unwrap()["state"], "cancelled");
}
