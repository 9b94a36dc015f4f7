//! Computers with another protocol: they change nothing, are not played, and are named.

use super::world::Dialect;
use super::{Flags, Id, World, flags, looped};
use crate::reporting::monitor::problem::{Code, Level};
use lanradio_wire::Channel;
use lanradio_wire::command::Change;
use lanradio_wire::keys::{Key, Keyring};

const OLDER: &str = "10.0.0.3 runs an older lanradio than the other rooms, so it cannot play with them and misses the alarm.";
const NEWER: &str = "10.0.0.3 runs a newer lanradio than the other rooms, so it cannot play with them and misses the alarm.";

fn key(number: Option<u8>) -> Option<Key> {
    number.map(|number| Key::new([number; 32]))
}

fn with_key(number: Option<u8>, flags: Flags) -> Flags {
    let passphrase = key(number).map(|key| Keyring::from(key).into());
    Flags {
        passphrase,
        ..flags
    }
}

impl World {
    /// Starts a computer with this protocol and key. It sends the song `old`, or only listens.
    fn start_other(&mut self, protocol: u8, number: Option<u8>, sends: bool) -> Id {
        let id = if sends {
            self.send("attic", &["old"], &with_key(number, looped()))
        } else {
            self.listen("attic", &with_key(number, flags()))
        };
        let key = key(number);
        self.set_dialect(id, Dialect { protocol, key });
        id
    }

    fn texts(&mut self, id: Id) -> Vec<String> {
        Vec::from_iter(self.problems(id).into_iter().map(|problem| problem.text))
    }
}

/// A room and its sender.
fn playing(number: Option<u8>) -> (World, [Id; 2]) {
    let mut world = World::with(&["new", "old"]);
    let room = world.listen("hall", &with_key(number, flags()));
    let sender = world.send("laptop", &["new"], &with_key(number, looped()));
    world.run(2.0);
    (world, [room, sender])
}

fn is_named_and_changes_nothing(protocol: u8, number: Option<u8>, sends: bool, text: &str) {
    let case = format!("protocol {protocol}, key {number:?}, sends: {sends}");
    let (mut world, [room, sender]) = playing(number);
    world[room].heard.clear();
    world.start_other(protocol, number, sends);
    world.run(4.0);
    for id in [room, sender] {
        assert_eq!(world.texts(id), [text], "{case}");
        let problem = world.problems(id).remove(0);
        assert_eq!(
            (problem.code, problem.level),
            (Code::OtherProtocol, Level::Urgent)
        );
        let warnings = world[id].warnings();
        let is_named = matches!(warnings[..], [warning] if warning.starts_with("10.0.0.3 runs"));
        assert!(is_named, "{case}: {warnings:?}");
    }
    assert_eq!(world.titles(room), ["new*"], "{case}");
    assert_eq!(world[room].songs(), ["new"], "{case}");
    assert!(world[room].heard.iter().all(Option::is_some), "{case}");
}

#[test]
fn older_sender_is_named_and_changes_nothing() {
    is_named_and_changes_nothing(1, None, true, OLDER);
}

#[test]
fn newer_listener_is_named_behind_a_passphrase() {
    is_named_and_changes_nothing(4, Some(1), false, NEWER);
}

#[test]
#[ignore = "slow"]
fn senders_and_listeners_of_any_protocol_are_named_with_or_without_a_passphrase() {
    for (protocol, text) in [(1, OLDER), (2, OLDER), (4, NEWER), (u8::MAX, NEWER)] {
        for (number, sends) in [
            (None, false),
            (None, true),
            (Some(1), false),
            (Some(1), true),
        ] {
            is_named_and_changes_nothing(protocol, number, sends, text);
        }
    }
}

#[test]
fn frames_of_another_protocol_are_not_played_even_without_a_heartbeat() {
    for protocol in [1, 4] {
        let mut world = World::with(&["old"]);
        let room = world.listen("hall", &flags());
        world[room].blocked = &[Channel::Control, Channel::Directory];
        world.start_other(protocol, None, true);
        world.run(3.0);
        assert!(world[room].heard.is_empty());
        let rejected = world[room].member().engine.statistics().rejected;
        assert!(rejected["protocol"] > 50, "{rejected:?}");
    }
}

#[test]
fn paused_room_stays_with_its_station_beside_an_older_sender() {
    let (mut world, [room, _]) = playing(None);
    world.change(room, Change::Pause);
    world.start_other(1, None, true);
    world.run(3.0);
    assert!(world[room].songs().iter().all(|song| *song == "new"));
    world[room].heard.clear();
    world.change(room, Change::Resume);
    world.run(2.0);
    assert_eq!(world[room].songs(), ["new"]);
    assert_eq!(world[room].events("tuned_in").len(), 1);
}

#[test]
fn computer_without_the_passphrase_gets_a_warning_but_raises_no_problem() {
    for (own, other) in [(Some(1), None), (Some(1), Some(2)), (None, Some(2))] {
        let (mut world, [room, _]) = playing(own);
        world.start_other(1, other, true);
        world.run(3.0);
        assert_eq!(world.texts(room), [""; 0]);
        assert!(world[room].says("if they belong together, upgrade lanradio on 10.0.0.3"));
    }
}

#[test]
fn problem_ends_when_the_other_computer_has_gone() {
    let mut world = World::new();
    let rooms = ["hall", "bar"].map(|name| world.listen(name, &flags()));
    let other = world.start_other(1, None, false);
    world.run(60.0);
    assert_eq!(world[rooms[0]].events("problem").len(), 1);
    world.kill(other);
    world.run(43.0);
    world.assert_listed(&[]);
}
