//! The flags of a sender that joins a station: they take effect, end the command, or are listed.

use std::time::Duration;

use super::{Flags, Id, World, flags};
use crate::features::station::demands::{Demand, Flag};
use crate::reporting::monitor::problem::Code;
use lanradio_wire::Channel;
use lanradio_wire::command::Change;

fn with(flag: Flag, is_typed: bool) -> Flags {
    Flags {
        demands: vec![Demand::new(flag, is_typed)],
        ..flags()
    }
}

fn buffer(ms: u64) -> Flag {
    Flag::Buffer(Duration::from_millis(ms))
}

/// A sender with this buffer, and two rooms.
fn station(buffer_ms: u64) -> (World, Id, [Id; 2]) {
    let mut world = World::with(&["a", "b"]);
    let rooms = ["hall", "bar"].map(|name| world.listen(name, &flags()));
    let given = Flags {
        buffer: Duration::from_millis(buffer_ms),
        ..with(buffer(buffer_ms), true)
    };
    let sender = world.send("kitchen", &["a"], &given);
    world.run(4.0);
    (world, sender, rooms)
}

#[track_caller]
fn assert_buffer(world: &mut World, room: Id, ms: u128) {
    let engine = &world[room].member().engine;
    assert_eq!(engine.node().station_buffer().unwrap().as_millis(), ms);
    assert_eq!(engine.selector().player().unwrap().buffer().as_millis(), ms);
}

/// Asserts that a room still plays, and has neither concealed nor skipped a frame.
#[track_caller]
fn assert_nothing_lost(world: &mut World, room: Id) {
    let before = world[room].heard.len();
    world.run(1.0);
    assert!(world[room].heard.len() >= before + 45);
    assert_eq!(world[room].member().statistics().concealed, 0);
    let runs = world[room].runs();
    let is_seamless = |pair: &[(&str, u64, u64)]| pair[1].1 <= pair[0].1 + pair[0].2;
    assert!(runs.windows(2).all(is_seamless), "{runs:?}");
}

#[test]
fn joining_senders_buffer_loses_no_music_and_survives_a_takeover() {
    for (old_ms, new_ms) in [(500, 2_000), (2_000, 200)] {
        let (mut world, first, rooms) = station(old_ms);
        let second = world.send("laptop", &["b"], &with(buffer(new_ms), true));
        world.run(3.0);
        world.kill(second);
        world.run(1.5);
        let runs = world[rooms[0]].runs().len();
        world.kill(first);
        world.run(1.0);
        for room in rooms {
            assert_nothing_lost(&mut world, room);
            assert_buffer(&mut world, room, new_ms.into());
            assert_eq!(world[room].runs().len(), runs);
        }
    }
}

#[test]
#[ignore = "slow"]
fn buffer_takes_effect_whenever_the_leader_dies() {
    for after_ms in (0..200).step_by(7) {
        let (mut world, first, rooms) = station(500);
        let second = world.send("laptop", &["b"], &with(buffer(1_000), true));
        world.run(f64::from(after_ms) / 1_000.0);
        world.kill(first);
        world.run(3.0);
        assert!(world[second].is_running(), "{after_ms} ms");
        for room in rooms {
            assert_nothing_lost(&mut world, room);
            assert_buffer(&mut world, room, 1_000);
        }
    }
}

#[test]
fn buffer_of_a_paused_station_changes_and_it_stays_paused() {
    let (mut world, first, [hall, _]) = station(2_000);
    world.change(first, Change::Pause);
    world.run(3.0);
    world.send("laptop", &["b"], &with(buffer(300), true));
    world.run(1.0);
    assert_buffer(&mut world, hall, 300);
    assert!(
        world[hall]
            .member()
            .engine
            .node()
            .plan()
            .queue()
            .is_paused()
    );
    world.change(first, Change::Resume);
    world.run(1.0);
    assert_nothing_lost(&mut world, hall);
}

#[test]
fn last_senders_buffer_holds_and_the_overruled_one_is_listed() {
    let (mut world, first, [hall, _]) = station(500);
    world.send("laptop", &["b"], &with(buffer(1_000), false));
    world.run(6.0);
    assert_buffer(&mut world, hall, 1_000);
    assert!(world[first].is_running());
    let text = "--buffer 500ms of kitchen has no effect, because its station is set otherwise.";
    world.assert_listed(&[(Code::SettingIgnored, text)]);
}

#[test]
fn joining_sender_takes_the_station_off_multicast_without_a_gap() {
    let (mut world, first, rooms) = station(500);
    let second = world.send("laptop", &["b"], &with(Flag::Unicast, true));
    world.run(0.5);
    for room in rooms {
        world[room].blocked = &[Channel::Media];
    }
    world.run(2.0);
    world.kill(second);
    world.run(1.5);
    world.kill(first);
    world.run(1.0);
    for room in rooms {
        assert_nothing_lost(&mut world, room);
        assert!(world[room].member().engine.is_unicast_only());
    }
}

#[test]
fn typed_quorum_that_differs_fails_and_changes_nothing() {
    let (mut world, _, [hall, _]) = station(500);
    let mut given = with(Flag::Quorum(2), true);
    given.demands.push(Demand::new(buffer(1_000), true));
    let second = world.send("laptop", &["b"], &given);
    let message = world.wait_failure(second);
    assert!(message.starts_with("cannot apply --quorum 2"), "{message}");
    world.run(1.0);
    assert_eq!(world.titles(hall), ["a*"]);
    assert_buffer(&mut world, hall, 500);
}

#[test]
fn settings_that_cannot_apply_are_listed_and_the_sender_stays() {
    let (mut world, _, [hall, _]) = station(500);
    let mut given = with(Flag::Quorum(2), false);
    let auto = Flag::ForListener("--buffer auto");
    given.demands.push(Demand::new(auto, false));
    let second = world.send("laptop", &["b"], &given);
    world.run(6.0);
    assert_eq!(world.titles(hall), ["a*", "b"]);
    assert_eq!(world[second].warnings().len(), 1);
    let codes = Vec::from_iter(world.problems(hall).iter().map(|one| one.code));
    assert_eq!(codes, [Code::SettingIgnored; 2]);
}
