//! Copying that stalls is listed with its cause, and a computer that nobody can connect to warns its own user.

use super::world::Tcp;
use super::{Flags, Id, World, flags, looped, no_standby};
use crate::reporting::monitor::problem::Code;
use lanradio_sys::system::firewall;
use lanradio_wire::command::Change;

const BLOCKED: &str = "Music and sounds may be missing, and a takeover may fail, because Hall, Kitchen cannot connect to Office.";

/// Two rooms with these flags, and a sender whose connections are in this state from its start.
fn building(tcp: Tcp, rooms: &Flags) -> (World, Id, [Id; 2]) {
    let mut world = World::with(&["a", "b", "c"]);
    let rooms = ["Kitchen", "Hall"].map(|name| world.listen(name, rooms));
    let office = world.send("Office", &["a", "b", "c"], &looped());
    world[office].tcp = tcp;
    (world, office, rooms)
}

fn firewall_warnings(world: &World, id: Id) -> usize {
    let advice = firewall::advice(5_004);
    let warnings = world[id].warnings();
    warnings
        .iter()
        .filter(|text| text.ends_with(&advice))
        .count()
}

#[track_caller]
fn assert_never_listed(world: &mut World) {
    for id in world.running() {
        assert!(
            world[id].events("problem").is_empty(),
            "{:#?}",
            world[id].lines
        );
        assert_eq!(firewall_warnings(world, id), 0);
    }
}

#[test]
#[ignore = "slow"]
fn blocked_sender_is_one_problem_until_its_firewall_opens() {
    let (mut world, office, rooms) = building(Tcp::Blocked, &flags());
    world.run(36.0);
    world.assert_listed(&[(Code::NoConnection, BLOCKED)]);
    let problem = world.problems(rooms[0]).remove(0);
    assert_eq!(problem.computer.as_deref(), Some("Office"));
    assert!(problem.remedy.starts_with("Open the firewall of Office;"));
    assert_eq!(firewall_warnings(&world, office), 1);
    assert_eq!(rooms.map(|room| firewall_warnings(&world, room)), [0, 0]);

    world[office].tcp = Tcp::Open;
    world.run(10.0);
    world.assert_listed(&[]);
    assert_eq!(world[office].events("problem").len(), 2);
}

#[test]
#[ignore = "slow"]
fn blocked_sender_warns_although_its_own_room_connects() {
    let (mut world, office, _) = building(Tcp::Blocked, &flags());
    let computer = Some(world[office].addr.ip());
    world.listen(
        "Desk",
        &Flags {
            computer,
            ..flags()
        },
    );
    world.run(28.0);
    assert_eq!(firewall_warnings(&world, office), 0);
    world.run(8.0);
    assert_eq!(firewall_warnings(&world, office), 1);
}

#[test]
#[ignore = "slow"]
fn firewall_that_closes_later_is_reported_after_30_s() {
    let (mut world, office, _) = building(Tcp::Open, &flags());
    world.run(10.0);
    world[office].tcp = Tcp::Blocked;
    world.change(office, Change::Next(None));
    world.run(28.0);
    assert_never_listed(&mut world);
    world.run(8.0);
    world.assert_listed(&[(Code::NoConnection, BLOCKED)]);
    assert_eq!(firewall_warnings(&world, office), 1);
}

#[test]
#[ignore = "slow"]
fn slow_link_is_not_blamed_on_a_firewall() {
    let (mut world, office, _) = building(Tcp::Stalled, &flags());
    world.run(28.0);
    assert_never_listed(&mut world);
    world.run(17.0);
    let text = "A takeover may fail, because the network is too slow for Hall, Kitchen to copy the music from Office.";
    world.assert_listed(&[(Code::CopyStalled, text)]);
    assert_eq!(firewall_warnings(&world, office), 0);

    world[office].tcp = Tcp::Open;
    world.run(15.0);
    world.assert_listed(&[]);
}

#[test]
#[ignore = "slow"]
fn firewall_is_no_problem_while_nobody_needs_to_connect() {
    // Rooms that copy nothing, and a standby on the sender's own computer.
    let (mut world, office, _) = building(Tcp::Blocked, &no_standby());
    let computer = Some(world[office].addr.ip());
    world.listen(
        "Desk",
        &Flags {
            computer,
            ..flags()
        },
    );
    world.run(45.0);
    assert_never_listed(&mut world);

    // Rooms that only follow.
    let (mut world, _, rooms) = building(Tcp::Open, &flags());
    for room in rooms {
        world[room].tcp = Tcp::Blocked;
    }
    world.run(45.0);
    assert_never_listed(&mut world);

    // A sender that is alone.
    let mut world = World::with(&["a"]);
    let office = world.send("Office", &["a"], &flags());
    world[office].tcp = Tcp::Blocked;
    world.run(45.0);
    assert_never_listed(&mut world);
}

#[test]
#[ignore = "slow"]
fn copies_that_are_complete_or_paused_have_not_stalled() {
    let (mut world, office, rooms) = building(Tcp::Open, &flags());
    world.run(45.0);
    assert!(world[rooms[0]].copied() >= 3);
    world.change(office, Change::Pause);
    world.run(45.0);
    assert_never_listed(&mut world);
}

#[test]
#[ignore = "slow"]
fn radio_is_no_stall() {
    let mut world = World::new();
    world.listen("Kitchen", &flags());
    world.send("Office", &["http://radio/jazz"], &flags());
    world.run(60.0);
    assert_never_listed(&mut world);
}

#[test]
#[ignore = "slow"]
fn full_cache_is_no_stall() {
    let small = Flags {
        cache_bytes: 64 << 10,
        ..flags()
    };
    let (mut world, _, rooms) = building(Tcp::Open, &small);
    world.run(100.0);
    assert!(world[rooms[0]].says("the cache is full"));
    assert_never_listed(&mut world);
}

#[test]
#[ignore = "slow"]
fn encoder_that_has_nothing_new_is_no_stall() {
    let (mut world, office, _) = building(Tcp::Open, &flags());
    world.disk.set_stalled(true);
    world.run(60.0);
    let events = world[office].events("problem");
    let is_of_copying = |code: &str| matches!(code, "no_connection" | "copy_stalled");
    let codes = Vec::from_iter(events.iter().filter_map(|event| event["code"].as_str()));
    assert!(!codes.iter().copied().any(is_of_copying), "{codes:?}");
}
