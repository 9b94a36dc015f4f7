//! The site's setting that keeps new stations off multicast.

use super::storage::Card;
use super::{Flags, Id, World, flags, looped, resident};
use crate::features::library::request::{Choice, Enqueue};
use lanradio_core::site::Edit;
use lanradio_wire::Channel;

/// Two resident rooms with nothing on air.
fn rooms(cards: &[Card; 2]) -> (World, [Id; 2]) {
    let mut world = World::with(&["a", "b"]);
    let hall = world.listen("hall", &resident(&cards[0]));
    let bar = world.listen("bar", &resident(&cards[1]));
    world.run(6.0);
    (world, [hall, bar])
}

/// Asserts that `room` plays, and whether every node keeps media off multicast.
#[track_caller]
fn assert_unicast_only(world: &mut World, room: Id, expected: bool) {
    let heard = world[room].heard.len();
    world.run(15.0);
    assert!(world[room].heard.len() > heard + 250);
    for id in world.running() {
        assert_eq!(world[id].member().engine.is_unicast_only(), expected);
    }
}

#[test]
#[ignore = "slow"]
fn station_keeps_the_setting_of_its_start_through_a_takeover() {
    for (is_on, quorum) in [(true, None), (true, Some(2)), (false, None)] {
        let (mut world, [hall, _]) = rooms(&Default::default());
        world.edit_site(hall, Edit::Unicast(is_on)).unwrap();
        let sender = world.send("kitchen", &["a"], &Flags { quorum, ..looped() });
        assert_unicast_only(&mut world, hall, is_on);
        world.edit_site(hall, Edit::Unicast(!is_on)).unwrap();
        assert_unicast_only(&mut world, hall, is_on);
        world.kill(sender);
        assert_unicast_only(&mut world, hall, is_on);
    }
}

#[test]
#[ignore = "slow"]
fn setting_applies_to_a_station_that_a_room_founds_or_resumes() {
    let cards = Default::default();
    let (mut world, [hall, bar]) = rooms(&cards);
    world.offer(hall, &["a", "b"]);
    world.edit_site(bar, Edit::Unicast(true)).unwrap();
    let everything = Enqueue::new(1, Choice::Folder(String::new()));
    world.ask(hall, everything).unwrap();
    assert_unicast_only(&mut world, bar, true);
    world.kill(hall);
    world.kill(bar);
    let hall = world.listen("hall", &resident(&cards[0]));
    world.offer(hall, &["a", "b"]);
    assert_unicast_only(&mut world, hall, true);
}

#[test]
#[ignore = "slow"]
fn setting_applies_although_it_reaches_the_sender_late() {
    let (mut world, [hall, _]) = rooms(&Default::default());
    world.edit_site(hall, Edit::Unicast(true)).unwrap();
    let sender = world.send("kitchen", &["a"], &flags());
    world[sender].blocked = &[Channel::Directory, Channel::Unicast];
    world.wait_event(sender, "on_air");
    assert!(!world[sender].member().engine.is_unicast_only());
    world[sender].blocked = &[];
    world.run(5.0);
    for id in world.running() {
        assert!(world[id].member().engine.is_unicast_only());
    }
}
