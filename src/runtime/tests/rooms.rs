//! Rooms as the station and the site know them together: their volumes and their absences.

use super::storage::Card;
use super::{Id, World, flags, looped, resident};
use crate::api::error::RequestError;
use crate::features::site::request::{ChangeVolume, VolumeTarget};
use crate::reporting::monitor::problem::Code;
use lanradio_core::site::Edit;
use lanradio_wire::room::VolumeChange::{self, By, To};

/// Two rooms that play, and their sender. The terrace is resident, and has been named through the site.
fn cafe(card: &Card) -> (World, [Id; 3]) {
    let mut world = World::with(&["a", "b"]);
    let bar = world.listen("Bar", &flags());
    let terrace = world.listen("pi", &resident(card));
    let sender = world.send("laptop", &["a", "b"], &looped());
    world.run(5.0);
    let rename = Edit::Rename("pi".into(), Some("Terrace".into()));
    world.edit_site(bar, rename).unwrap();
    world.run(2.0);
    (world, [bar, terrace, sender])
}

fn turn(
    world: &mut World,
    through: Id,
    rooms: VolumeTarget,
    change: VolumeChange,
) -> Result<(), RequestError> {
    let number = world.random.bits();
    world
        .ask(
            through,
            ChangeVolume {
                number,
                rooms,
                change,
            },
        )
        .map(drop)
}

/// The volumes of the rooms, as the station's leader lists them.
fn percents(world: &mut World, leader: Id) -> [u64; 2] {
    let status = world.status(leader);
    ["Bar", "Terrace"].map(|name| {
        super::node(&status, name)["volume_percent"]
            .as_u64()
            .unwrap()
    })
}

#[test]
fn volume_command_finds_a_room_by_its_name_or_its_node_and_shows_at_once() {
    let (mut world, [bar, terrace, sender]) = cafe(&Card::default());
    let node = world[terrace].member().engine.node().config().node;
    for (through, rooms, change, expected) in [
        (bar, VolumeTarget::Own, To(80), [80, 100]),
        (
            sender,
            VolumeTarget::Room("terrace".into()),
            By(-40),
            [80, 60],
        ),
        (bar, VolumeTarget::Room(node.to_string()), To(40), [80, 40]),
        (sender, VolumeTarget::Station, To(40), [40, 20]),
    ] {
        turn(&mut world, through, rooms, change).unwrap();
        assert_eq!(percents(&mut world, sender), expected);
    }
    for rooms in [VolumeTarget::Own, VolumeTarget::Room("laptop".into())] {
        let refusal = turn(&mut world, sender, rooms, To(5));
        assert!(
            matches!(refusal, Err(RequestError::NotARoom)),
            "{refusal:?}"
        );
    }
}

#[test]
fn no_key_press_is_lost_while_the_rooms_have_yet_to_answer() {
    let (mut world, [bar, _, sender]) = cafe(&Card::default());
    for _ in 0..3 {
        world[sender].services().handle_key('-');
    }
    world.run(1.0);
    world[bar].services().handle_key('-');
    world.run(1.0);
    assert_eq!(percents(&mut world, sender), [80, 85]);
}

#[test]
#[ignore = "slow"]
fn room_that_is_renamed_while_it_is_offline_is_missed_by_its_new_name_until_it_returns() {
    let card = Card::default();
    let (mut world, [bar, terrace, sender]) = cafe(&card);
    world.kill(terrace);
    world.run(15.0);
    let rename = Edit::Rename("Terrace".into(), Some("Garden".into()));
    world.edit_site(bar, rename).unwrap();
    world.run(3.0);
    world.assert_listed(&[(Code::RoomOffline, "Garden is offline.")]);
    assert_eq!(world.status(sender)["missing"][0]["name"], "Garden");

    world.listen("pi", &resident(&card));
    world.run(6.0);
    world.assert_listed(&[]);
    assert!(world.status(sender)["missing"][0].is_null());
}
