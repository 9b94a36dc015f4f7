//! Tests that an address is opened before its request changes the queue, and that an interrupted radio returns.

use super::super::disk::DEAD_RADIO;
use super::super::{flags, looped};
use super::{JAZZ, is_playing, on_air, rooms, save_radio};
use crate::features::library::request::{Choice, Enqueue, When};
use crate::features::station::request::Stop;
use crate::sources::upload::uploads::Place;
use lanradio_core::site::{Edit, Radio, SavedEdit};
use lanradio_core::station::queue;
use lanradio_wire::command::Change;

fn address(address: &str, when: When) -> Enqueue {
    Enqueue {
        when,
        ..Enqueue::new(1, Choice::Address(address.into()))
    }
}

#[test]
#[ignore = "slow"]
fn dead_address_changes_nothing() {
    for when in [When::Now, When::Replace] {
        let (mut world, hall, bar, sender) = on_air(60, &looped());
        let before = world.titles(hall);
        for node in [bar, sender] {
            let refused = world.enqueue(node, address(DEAD_RADIO, when)).unwrap_err();
            assert!(refused.to_string().contains("not found"), "{refused}");
            world.run(3.0);
        }
        assert_eq!(world.titles(hall), before);
        let runs = world[hall].runs();
        assert!(matches!(runs[..], [("a", 0, 300..)]), "{runs:?}");
    }
}

#[test]
#[ignore = "slow"]
fn music_plays_on_until_a_slow_address_opens() {
    let (mut world, hall, bar, _) = on_air(60, &looped());
    let before = world.titles(hall);
    world.disk.set_stalled(true);
    let repeated = [bar, bar, hall].map(|node| world.submit(node, address(JAZZ, When::Replace)));
    world.run(8.0);
    assert_eq!(world.titles(hall), before);
    world.disk.set_stalled(false);
    for response in repeated {
        world.wait_response(response).unwrap();
    }
    world.run(3.0);
    let runs = world[hall].runs();
    assert!(
        matches!(runs[..], [("a", 0, 400..), (JAZZ, ..)]),
        "{runs:?}"
    );
    assert_eq!(world.titles(hall).len(), 1);
}

#[test]
#[ignore = "slow"]
fn slow_address_gives_way_to_a_later_choice() {
    let (mut world, hall, bar, _) = on_air(60, &looped());
    world.disk.set_stalled(true);
    let slow = world.submit(bar, address(JAZZ, When::Replace));
    world.run(1.0);
    world.pick(bar, &["x"], When::Replace);
    assert!(world.wait_response(slow).is_err());
    world.disk.set_stalled(false);
    world.run(5.0);
    assert_eq!(world[hall].songs(), ["a", "x"]);
}

#[test]
#[ignore = "slow"]
fn slow_address_undoes_neither_a_pause_nor_a_stop() {
    for stops in [false, true] {
        let (mut world, hall, bar, sender) = on_air(60, &looped());
        world.disk.set_stalled(true);
        let slow = world.submit(bar, address(JAZZ, When::Now));
        world.run(1.0);
        if stops {
            world.ask(sender, Stop).unwrap();
        } else {
            world.change(hall, Change::Pause);
        }
        world.run(1.0);
        world.disk.set_stalled(false);
        assert!(world.wait_response(slow).is_err(), "{stops}");
        world.run(5.0);
        assert_eq!(world[hall].songs(), ["a"]);
    }
}

#[test]
fn interrupted_radio_returns_after_the_songs_and_before_those_that_waited() {
    for is_sent in [false, true] {
        let (mut world, hall, bar) = rooms(4);
        if is_sent {
            world.send("kitchen", &[JAZZ], &flags());
        } else {
            world.enqueue(bar, address(JAZZ, When::Now)).unwrap();
        }
        world.run(5.0);
        world.pick(bar, &["z"], When::End);
        world.pick(bar, &["x", "y"], When::Now);
        world.run(20.0);
        assert_eq!(world[hall].songs(), [JAZZ, "x", "y", JAZZ], "{is_sent}");
    }
}

#[test]
fn playing_radio_follows_its_corrected_address_also_through_a_takeover() {
    const CORRECTED: &str = "http://radio.example.com/corrected";
    for (leads, is_silent) in [(true, true), (true, false), (false, true)] {
        let (mut world, hall, bar) = rooms(60);
        if !leads {
            world.pick(hall, &["a"], When::End);
            world.run(2.0);
        }
        let radio = save_radio(&mut world);
        world.enqueue(bar, radio).unwrap();
        world.run(10.0);
        world.disk.set_stalled(is_silent);
        world.run(8.0);
        let save = SavedEdit::ChangeRadio(
            "Jazz".into(),
            Radio {
                name: "Jazz FM".into(),
                address: CORRECTED.into(),
                ..Radio::default()
            },
        );
        world.edit_site(hall, Edit::Saved(save)).unwrap();
        world.run(0.5);
        world.disk.set_stalled(false);
        // A radio that still sounds first plays its reserve.
        world.run(if is_silent { 2.5 } else { 6.5 });
        assert!(
            is_playing(&world, hall, CORRECTED),
            "{leads} {is_silent}: {:?}",
            world[hall].runs()
        );
        world.kill(bar);
        world.run(10.0);
        assert!(is_playing(&world, hall, CORRECTED), "{leads} {is_silent}");
    }
}

#[test]
fn radio_does_not_keep_the_radio_that_it_interrupts() {
    let (mut world, hall, bar) = rooms(4);
    world.enqueue(bar, address(JAZZ, When::Now)).unwrap();
    world.run(5.0);
    let news = Enqueue {
        number: 2,
        ..address("http://radio.example.com/news", When::Now)
    };
    world.enqueue(bar, news).unwrap();
    world.run(5.0);
    let queue = world.queue(hall);
    assert!(queue["total"] == 2 && queue["waiting"] == 0, "{queue}");
}

#[test]
fn standby_copies_a_song_that_waits_behind_a_radio() {
    let (mut world, hall, _) = rooms(60);
    let radio = save_radio(&mut world);
    world.enqueue(hall, radio).unwrap();
    world.run(5.0);
    let asked_at = world.now;
    let upload = world.upload(hall, "wish", Some(120), Place::Queue(queue::Place::End));
    assert_eq!(upload.lines[1]["safe_on"], 1);
    assert!(world.now.since(asked_at).as_secs() < 5);
}
