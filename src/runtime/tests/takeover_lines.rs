//! Tests of the line that each room prints after a takeover.

use std::time::Duration;

use super::world::{Id, World};
use super::{Flags, flags, no_standby};
use lanradio_wire::command::Change;

/// The kitchen sends to the study, which is its first heir, to the attic, and to the hall, which is no standby.
fn building(sender: &Flags) -> (World, Id, [Id; 3]) {
    let mut world = World::new();
    world.disk.put("a", 300);
    let first_heir = Flags {
        priority: 1,
        ..flags()
    };
    let rooms = [
        world.listen("study", &first_heir),
        world.listen("attic", &flags()),
        world.listen("hall", &no_standby()),
    ];
    let kitchen = world.send("kitchen", &["a"], sender);
    world.run(15.0);
    forget_notes(&mut world);
    (world, kitchen, rooms)
}

fn lone_room() -> (World, Id, Id) {
    let mut world = World::new();
    world.disk.put("a", 300);
    let study = world.listen("study", &flags());
    let kitchen = world.send("kitchen", &["a"], &flags());
    world.run(10.0);
    forget_notes(&mut world);
    (world, kitchen, study)
}

fn forget_notes(world: &mut World) {
    for id in world.running() {
        world[id].notes.clear();
    }
}

fn cut_off(world: &mut World, id: Id, seconds: f64) {
    world.set_cut_off(id, true);
    world.run(seconds);
    world.set_cut_off(id, false);
}

#[test]
fn every_room_prints_one_line_after_the_sender_has_died() {
    let (mut world, kitchen, [study, attic, hall]) = building(&flags());
    world.kill(kitchen);
    world.run(0.5);
    assert_eq!(world[study].events("took_over").len(), 1);
    world.run(10.0);
    assert_eq!(
        world[study].notes,
        ["kitchen dropped out; this computer took over; no sound was lost"]
    );
    for room in [attic, hall] {
        assert_eq!(
            world[room].notes,
            ["kitchen dropped out; study took over; no sound was lost"]
        );
        assert!(world[room].heard.iter().all(Option::is_some));
    }
}

#[test]
fn lost_sound_is_reported_once_even_a_long_buffer_has_played_it() {
    let (mut world, kitchen, [.., hall]) = building(&Flags {
        buffer: Duration::from_secs(4),
        ..flags()
    });
    world.kill(kitchen);
    world.run(3.5);
    assert_eq!(world[hall].notes, [""; 0]);
    world.run(2.0);
    assert_eq!(world[hall].notes.len(), 1);

    let (mut world, kitchen, [.., hall]) = building(&flags());
    world.kill(kitchen);
    cut_off(&mut world, hall, 1.2);
    world.run(10.0);
    let gaps = world[hall].heard.iter().filter(|frame| frame.is_none());
    let lost_ms = gaps.count() * 20;
    assert!((20..1_000).contains(&lost_ms), "{lost_ms}");
    let line =
        format!("kitchen dropped out; study took over; this room lost {lost_ms} ms of sound");
    assert_eq!(world[hall].notes, [line]);
}

#[test]
fn pause_is_not_lost_sound() {
    let (mut world, kitchen, rooms) = building(&flags());
    world.change(kitchen, Change::Pause);
    world.run(5.0);
    forget_notes(&mut world);
    world.kill(kitchen);
    world.run(10.0);
    for room in rooms {
        let notes = &world[room].notes;
        assert!(
            matches!(&notes[..], [line] if line.ends_with("took over; no sound was lost")),
            "{notes:?}"
        );
    }
}

#[test]
fn sender_that_hands_over_has_not_dropped_out() {
    let (mut world, kitchen, [study, attic, hall]) = building(&flags());
    world[kitchen].is_stopping = true;
    world.run(10.0);
    assert_eq!(
        world[study].notes,
        ["kitchen has left; this computer took over; no sound was lost"]
    );
    for room in [attic, hall] {
        assert_eq!(
            world[room].notes,
            ["kitchen has left; study took over; no sound was lost"]
        );
    }
}

#[test]
fn takeovers_that_delay_spikes_cause_print_nothing_in_the_rooms() {
    let (mut world, kitchen, rooms) = building(&flags());
    for _ in 0..4 {
        let leads = |id: &Id| world[*id].member().engine.node().term().is_some();
        let leader = [kitchen].into_iter().chain(rooms).find(leads).unwrap();
        cut_off(&mut world, leader, 0.45);
        world.run(6.0);
    }
    let takeovers = rooms.map(|room| world[room].events("took_over").len());
    assert!(takeovers.iter().sum::<usize>() >= 2, "{takeovers:?}");
    for room in rooms {
        assert_eq!(world[room].notes, [""; 0]);
    }
    assert_eq!(world[kitchen].notes, ["study sends the music now"]);
}

#[test]
fn continuing_alone_is_reported_only_if_it_lasts_and_so_is_its_end() {
    let (mut world, _, study) = lone_room();
    for _ in 0..3 {
        cut_off(&mut world, study, 0.6);
        world.run(3.0);
    }
    assert!(!world[study].events("solo").is_empty());
    assert_eq!(world[study].notes, [""; 0]);

    cut_off(&mut world, study, 5.0);
    assert_eq!(
        world[study].notes,
        ["lost contact with kitchen; continuing alone; no sound was lost"]
    );
    world.run(10.0);
    let notes = &world[study].notes;
    assert!(
        matches!(&notes[..], [_, line] if line.starts_with("kitchen sends the music now")),
        "{notes:?}"
    );
}
