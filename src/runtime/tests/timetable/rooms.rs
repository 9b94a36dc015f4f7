//! Music rules for chosen rooms, and the ramps of rules. The world begins at 06:16:40.

use super::super::disk::DEAD_RADIO;
use super::super::sleep::{gain, set_timer};
use super::super::storage::Card;
use super::super::{Id, World, flags, looped, resident};
use super::{add_rules, play};
use crate::features::site::request::GetSite;
use crate::features::timetable::request::{GetTimetable, TryRule};
use lanradio_core::site::{Edit, SavedEdit};
use lanradio_timetable::{Action, Rule};

const STATION: &str = "bedroom (timetable)";

/// A resident bedroom and a kitchen with music, 10 s after the start. The bedroom's rule lasts from 20 s to 80 s, and rises for 40 s.
fn home(card: &Card) -> (World, Id, Id) {
    let mut world = World::with(&["old", "alto", "bass"]);
    world.allow_hosts();
    let bedroom = world.listen("bedroom", &resident(card));
    let kitchen = world.listen("kitchen", &flags());
    world.offer(bedroom, &["alto", "bass"]);
    world.send("office", &["old"], &looped());
    world.run(5.0);
    let music = Rule {
        rooms: vec!["bedroom".into()],
        music_volume: Some(30),
        ramp: "40s".parse().ok(),
        ..play("06:17-06:18", "Album", false)
    };
    add_rules(&mut world, kitchen, vec![music]);
    world.run(5.0);
    (world, bedroom, kitchen)
}

/// The bedroom's station as `lanradio rooms` names it, and its volume.
fn place(world: &mut World, viewer: Id) -> (String, u16) {
    let room = world.ask(viewer, GetSite).unwrap().rooms.remove(0);
    let unnamed = if room.off { "off" } else { "-" };
    (
        room.station.unwrap_or(unnamed.into()),
        room.volume_percent.unwrap(),
    )
}

#[test]
#[ignore = "slow"]
fn room_that_is_off_rises_with_its_own_music_through_a_power_cut_and_is_off_again() {
    let card = Card::default();
    let (mut world, bedroom, kitchen) = home(&card);
    world
        .edit_site(kitchen, Edit::Tune("bedroom".into(), None))
        .unwrap();
    world.run(20.0);
    assert_eq!(place(&mut world, kitchen), (STATION.into(), 30));
    assert!((0.05..0.1).contains(&gain(&world, bedroom)));
    assert_eq!(gain(&world, kitchen), 1.0);

    world.kill(bedroom);
    let bedroom = world.listen("bedroom", &resident(&card));
    world.run(20.0);
    assert_eq!(place(&mut world, kitchen), (STATION.into(), 30));
    assert!((0.5..0.65).contains(&gain(&world, bedroom)));
    world.run(40.0);
    assert_eq!(place(&mut world, kitchen), ("off".into(), 100));
    assert!(world[kitchen].songs().iter().all(|song| *song == "old"));
}

#[test]
#[ignore = "slow"]
fn room_that_is_asleep_wakes_for_its_rule_and_sleeps_again() {
    let (mut world, bedroom, kitchen) = home(&Card::default());
    // The main station then waits for a listener until the bedroom is back.
    world
        .edit_site(kitchen, Edit::Tune("kitchen".into(), None))
        .unwrap();
    set_timer(&mut world, kitchen, 1);
    world.run(60.0);
    assert_eq!(place(&mut world, kitchen), (STATION.into(), 30));
    assert_eq!(gain(&world, bedroom), 1.0);
    world.run(25.0);
    assert_eq!(place(&mut world, kitchen), ("-".into(), 100));
    assert_eq!(gain(&world, bedroom), 0.0);
}

#[test]
#[ignore = "slow"]
fn music_fades_before_the_room_leaves_it_and_a_later_move_by_hand_wins() {
    let (mut world, bedroom, kitchen) = home(&Card::default());
    world.run(12.0);
    assert_eq!(place(&mut world, kitchen).0, "-");
    assert!((0.1..0.4).contains(&gain(&world, bedroom)));
    world.run(50.0);
    assert_eq!(place(&mut world, kitchen).0, STATION);
    let back = Edit::Tune("bedroom".into(), Some(String::new()));
    world.edit_site(kitchen, back).unwrap();
    for _ in 0..15 {
        world.run(1.0);
        assert_eq!(
            (place(&mut world, kitchen).0, gain(&world, bedroom)),
            ("-".into(), 1.0)
        );
    }
}

/// A bedroom that plays the sender's music, and has the library, 5 s after the start.
fn bedroom_with_old_music() -> (World, Id) {
    let mut world = World::with(&["old", "alto", "bass"]);
    world.allow_hosts();
    let bedroom = world.listen("bedroom", &flags());
    world.offer(bedroom, &["alto", "bass"]);
    world.send("office", &["old"], &looped());
    world.run(5.0);
    (world, bedroom)
}

fn for_bedroom(when: &str, music: &str) -> Rule {
    Rule {
        rooms: vec!["bedroom".into()],
        music_volume: Some(30),
        ..play(when, music, false)
    }
}

#[test]
#[ignore = "slow"]
fn room_plays_on_while_the_radio_of_its_rule_is_down() {
    let (mut world, bedroom) = bedroom_with_old_music();
    let radio = SavedEdit::SaveRadio("News".into(), DEAD_RADIO.into());
    world.edit_site(bedroom, Edit::Saved(radio)).unwrap();
    add_rules(
        &mut world,
        bedroom,
        vec![for_bedroom("06:17-07:00", "radio:News")],
    );
    world.run(60.0);
    assert_eq!(place(&mut world, bedroom), ("-".into(), 100));
    assert_eq!(gain(&world, bedroom), 1.0);
}

#[test]
#[ignore = "slow"]
fn single_time_holds_its_room_until_the_opening_hours_start() {
    let (mut world, bedroom) = bedroom_with_old_music();
    let rules = vec![
        for_bedroom("06:17", "Album"),
        play("06:17:30-07:00", "Album", false),
    ];
    add_rules(&mut world, bedroom, rules);
    world.run(30.0);
    let room = world.ask(bedroom, GetSite).unwrap().rooms.remove(0);
    assert_eq!(room.station.as_deref(), Some(STATION));
    assert!(room.returns_at.unwrap().contains("T06:17:30"));
    world.run(22.0);
    assert_eq!(place(&mut world, bedroom).0, "-");
}

#[test]
#[ignore = "slow"]
fn trial_moves_the_room_until_the_next_boundary() {
    let (mut world, bedroom) = bedroom_with_old_music();
    let rules = vec![
        for_bedroom("09:00-10:00", "Album"),
        play("06:17:30-07:00", "Album", false),
    ];
    add_rules(&mut world, bedroom, rules);
    let (table, _) = world.ask(bedroom, GetTimetable).unwrap();
    let rule = table.rules.iter().find(|rule| !rule.rooms.is_empty());
    let request = TryRule {
        number: 7,
        rule: rule.unwrap().id,
        keep_wishes: false,
    };
    world.ask(bedroom, request).unwrap();
    world.run(30.0);
    assert_eq!(place(&mut world, bedroom), (STATION.into(), 30));
    assert!(world[bedroom].songs().contains(&"alto"));
    world.run(25.0);
    assert_eq!(place(&mut world, bedroom).0, "-");
}

#[test]
fn volume_of_a_rule_is_stored_at_once_and_heard_gradually() {
    let mut world = World::with(&["old"]);
    let hall = world.listen("hall", &flags());
    world.send("office", &["old"], &looped());
    world.run(4.0);
    let rule = Rule::new("06:00-07:00".parse().unwrap(), Action::Volume(16));
    add_rules(&mut world, hall, vec![rule]);
    world.run(2.0);
    assert_eq!(place(&mut world, hall).1, 16);
    let percent = |world: &World| world[hall].output().levels.unwrap().percent;
    assert!((40..60).contains(&percent(&world).unwrap()));
    world.run(2.5);
    assert_eq!(percent(&world), None);
}
