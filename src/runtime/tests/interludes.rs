//! The usual music after an interlude, and rooms that were left muted. The world begins at 06:16:40.

use jiff::tz::TimeZone;

use super::storage::Card;
use super::{Flags, Id, World, flags, resident};
use crate::features::library::request::{Choice, Enqueue, Undo, When};
use crate::features::site::report::timetable::Hours;
use crate::features::site::request::{GetSite, MoveTemporarily};
use crate::features::station::request::Stop;
use crate::features::timetable::request::{EditTimetable, TryRule};
use crate::reporting::monitor::problem::{Code, Level};
use crate::sources::upload::uploads as upload;
use lanradio_core::site::{Edit, Move};
use lanradio_core::station::queue::Place;
use lanradio_timetable::{self as timetable, Action, Rule};
use lanradio_wire::command::{Change, Repeat};
use lanradio_wire::room::VolumeChange;

/// Two rooms that both have the music, and one rule.
fn cafe_with(when: &str, action: Action, terrace: &Flags) -> (World, Id, Id) {
    let mut world = World::with(&["usual"]);
    world.disk.put("birthday", 6);
    let hall = world.listen("hall", &flags());
    let terrace = world.listen("terrace", terrace);
    for room in [hall, terrace] {
        world.offer(room, &["usual", "birthday"]);
    }
    let edit = Box::new(timetable::Edit::AddRules {
        rules: vec![Rule::new(when.parse().unwrap(), action)],
        replaces: false,
        zone: Some(TimeZone::get("UTC").unwrap()),
    });
    world.run(3.0);
    world
        .ask(
            hall,
            EditTimetable {
                number: 1,
                edit,
                guard: Default::default(),
            },
        )
        .unwrap();
    world.run(4.0);
    (world, hall, terrace)
}

fn usual_music() -> Action {
    Action::Play {
        music: "Album".into(),
        shuffle: false,
    }
}

fn cafe() -> (World, Id, Id) {
    cafe_with("06:00-17:00", usual_music(), &flags())
}

fn choose(world: &mut World, through: Id, interlude: bool) {
    let request = Enqueue {
        when: When::Replace,
        interlude,
        ..Enqueue::new(world.random.bits(), Choice::Find("birthday".into()))
    };
    world.ask(through, request).unwrap();
    world.run(2.0);
    assert_eq!(heard(world, through), "birthday");
}

/// What a room plays in the next half second.
fn heard(world: &mut World, room: Id) -> String {
    world[room].heard.clear();
    world.run(0.5);
    world[room].songs().join(" ")
}

fn hours(world: &mut World, viewer: Id) -> Hours {
    world
        .ask(viewer, GetSite)
        .unwrap()
        .stations
        .remove(0)
        .hours
        .unwrap()
}

#[test]
fn usual_music_returns_after_each_interlude_and_the_report_says_which_plays() {
    let (mut world, hall, terrace) = cafe();
    for through in [hall, terrace] {
        assert!(hours(&mut world, hall).playing);
        choose(&mut world, through, true);
        assert!(!hours(&mut world, hall).playing);
        world.run(6.5);
        assert_eq!(heard(&mut world, terrace), "usual");
    }
    let hours = hours(&mut world, terrace);
    assert_eq!(hours.music.as_deref(), Some("Album"));
    assert!(hours.until.unwrap().ends_with("T17:00:00+00:00"));
}

#[test]
#[ignore = "slow"]
fn usual_music_returns_whichever_node_dies_during_the_interlude() {
    for dead in 0..2 {
        let (mut world, hall, terrace) = cafe();
        choose(&mut world, hall, true);
        let rooms = [hall, terrace];
        world.kill(rooms[dead]);
        world.run(15.0);
        assert_eq!(heard(&mut world, rooms[1 - dead]), "usual");
    }
}

#[test]
#[ignore = "slow"]
fn uploads_during_an_interlude_play_next_and_stay_when_the_usual_music_returns() {
    let (mut world, hall, _) = cafe();
    world.disk.put("long", 100);
    world.offer(hall, &["usual", "birthday", "long"]);
    world.run(2.0);
    let choice = Enqueue {
        when: When::Replace,
        interlude: true,
        ..Enqueue::new(7, Choice::Find("long".into()))
    };
    world.ask(hall, choice).unwrap();
    let more = Enqueue::new(8, Choice::Find("birthday".into()));
    world.ask(hall, more).unwrap();
    world.run(2.0);
    for name in ["first", "second"] {
        world.upload(hall, name, Some(5), upload::Place::Queue(Place::End));
    }
    assert_eq!(world.titles(hall), ["long*", "first", "second", "birthday"]);

    let usual = Enqueue {
        when: When::Replace,
        keep_wishes: true,
        repeat: true,
        ..Enqueue::new(9, Choice::Find("usual".into()))
    };
    world.ask(hall, usual).unwrap();
    world.run(2.0);
    assert_eq!(world.titles(hall), ["usual*", "first", "second"]);
}

#[test]
#[ignore = "slow"]
fn cleared_opening_hours_end_with_their_song() {
    let (mut world, hall, terrace) = cafe();
    assert!(world.queue(hall)["last_lap"].is_null());
    world.change(terrace, Change::Clear);
    world.run(0.5);
    let queue = world.queue(hall);
    assert!(queue["repeat"] == "all" && queue["last_lap"] == true);
    world.run(90.0);
    assert_eq!(heard(&mut world, hall), "");
}

#[test]
#[ignore = "slow"]
fn only_a_natural_end_brings_the_music_back() {
    for (change, expected) in [
        (Some(Change::Clear), ""),
        (Some(Change::Pause), ""),
        (Some(Change::Repeat(Repeat::All)), "birthday"),
        (Some(Change::Repeat(Repeat::One)), "birthday"),
        (Some(Change::Next(None)), "usual"),
        (None, ""),
    ] {
        let (mut world, hall, terrace) = cafe();
        choose(&mut world, hall, true);
        match change {
            Some(change) => world.change(terrace, change),
            None => choose(&mut world, terrace, false),
        }
        world.run(19.0);
        assert_eq!(heard(&mut world, hall), expected, "{change:?}");
    }
}

#[test]
#[ignore = "slow"]
fn room_that_moved_for_an_interlude_hears_all_of_it_and_returns_unless_the_move_lasts() {
    for (is_temporary, expected) in [(true, "usual"), (false, "")] {
        let (mut world, hall, terrace) = cafe();
        let wanted = Move::lasting("terrace".into(), Some("Party".into()));
        if is_temporary {
            world
                .ask(hall, MoveTemporarily { number: 2, wanted })
                .unwrap();
        } else {
            world.edit_site(hall, Edit::Move(wanted)).unwrap();
        }
        world.run(3.0);
        choose(&mut world, terrace, true);
        world.run(10.0);
        let (song, first, frames) = world[terrace].runs()[0];
        assert_eq!((song, first + frames), ("birthday", 300));
        assert_eq!(heard(&mut world, terrace), expected);
    }
}

#[test]
fn going_back_to_the_rule_counts_as_its_music() {
    let (mut world, hall, terrace) = cafe();
    choose(&mut world, hall, true);
    let rule = hours(&mut world, hall).rule.unwrap().parse().unwrap();
    world
        .ask(
            terrace,
            TryRule {
                number: 3,
                rule,
                keep_wishes: true,
            },
        )
        .unwrap();
    world.run(2.0);
    assert_eq!(heard(&mut world, hall), "usual");
    assert!(hours(&mut world, hall).playing);
}

#[test]
#[ignore = "slow"]
fn silent_room_is_a_problem_from_its_first_missed_bell_or_opening_until_it_is_turned_up() {
    for (when, action, change) in [
        ("06:17-17:00", usual_music(), VolumeChange::Mute(true)),
        (
            "06:17",
            Action::Announce("bell".into()),
            VolumeChange::To(0),
        ),
    ] {
        let card = Card::default();
        let (mut world, hall, terrace) = cafe_with(when, action, &resident(&card));
        let listed_after = |world: &mut World, seconds| {
            world.run(seconds);
            let problems = world.ask(hall, GetSite).unwrap().problems;
            problems
                .iter()
                .any(|one| (one.code, one.level) == (Code::RoomMuted, Level::Urgent))
        };
        let set = |world: &mut World, change| {
            world
                .edit_site(hall, Edit::Volume("terrace".into(), change))
                .unwrap();
        };
        set(&mut world, change);
        assert!(!listed_after(&mut world, 10.0));
        assert!(listed_after(&mut world, 15.0), "{when}");
        world.kill(terrace);
        world.listen("terrace", &resident(&card));
        assert!(listed_after(&mut world, 15.0), "{when}");
        set(&mut world, VolumeChange::To(50));
        assert!(!listed_after(&mut world, 3.0));
        set(&mut world, change);
        assert!(!listed_after(&mut world, 10.0));
    }
}

#[test]
#[ignore = "slow"]
fn music_returns_after_an_undone_clear_but_not_after_a_stop() {
    let (mut world, hall, terrace) = cafe();
    choose(&mut world, hall, true);
    world
        .ask(hall, Enqueue::new(5, Choice::Find("birthday".into())))
        .unwrap();
    world.change(terrace, Change::Clear);
    world.run(0.5);
    world
        .ask(
            terrace,
            Undo {
                number: 6,
                edit: None,
            },
        )
        .unwrap();
    world.run(15.0);
    assert_eq!(heard(&mut world, hall), "usual");

    choose(&mut world, hall, true);
    assert!(
        [hall, terrace]
            .iter()
            .any(|room| world.ask(*room, Stop).is_ok())
    );
    world.run(20.0);
    assert_eq!(heard(&mut world, hall), "");
}
