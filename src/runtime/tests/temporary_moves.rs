//! Rooms that are moved until the next boundary of their opening hours. The world begins at 06:16:40.

use jiff::tz::TimeZone;

use super::storage::Card;
use super::{Id, World, flags, resident};
use crate::features::site::request::{GetSite, MoveTemporarily};
use crate::features::timetable::request::EditTimetable;
use lanradio_core::site::{Edit, Move};
use lanradio_timetable::{self as timetable, Action, Rule};

/// A hall and a resident terrace, 10 s after the start. The music ends 80 s after the start, and begins again at 140 s.
fn cafe(card: &Card) -> (World, Id, Id) {
    let mut world = World::with(&["alto", "bass"]);
    let hall = world.listen("hall", &flags());
    let terrace = world.listen("terrace", &resident(card));
    world.offer(hall, &["alto", "bass"]);
    let action = Action::Play {
        music: "Album".into(),
        shuffle: false,
    };
    let rule = |span: &str| Rule::new(span.parse().unwrap(), action.clone());
    let edit = Box::new(timetable::Edit::AddRules {
        rules: vec![rule("06:00-06:18"), rule("06:19-07:00")],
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
    world.run(7.0);
    (world, hall, terrace)
}

fn move_terrace(world: &mut World, through: Id, station: Option<&str>) {
    let request = MoveTemporarily {
        number: world.random.bits(),
        wanted: Move::lasting("terrace".into(), station.map(Into::into)),
    };
    world.ask(through, request).unwrap();
}

/// The terrace's station as `lanradio rooms` names it, and whether the move is temporary.
fn place(world: &mut World, viewer: Id) -> (String, bool) {
    let report = world.ask(viewer, GetSite).unwrap();
    let room = report.rooms.last().unwrap();
    let unnamed = if room.off { "off" } else { "-" };
    (
        room.station.as_deref().unwrap_or(unnamed).into(),
        room.temporary,
    )
}

fn plays(world: &mut World, room: Id) -> bool {
    world[room].heard.clear();
    world.run(2.0);
    !world[room].songs().is_empty()
}

#[test]
#[ignore = "slow"]
fn room_is_silent_at_closing_time_and_opens_with_the_usual_music() {
    let (mut world, hall, terrace) = cafe(&Card::default());
    move_terrace(&mut world, hall, Some("News"));
    move_terrace(&mut world, hall, Some("Sport"));
    world.run(60.0);
    assert_eq!(place(&mut world, hall), ("Sport".into(), true));
    world.run(15.0);
    assert_eq!(place(&mut world, hall), ("-".into(), false));
    assert!(!plays(&mut world, terrace));

    move_terrace(&mut world, terrace, None);
    world.run(40.0);
    assert_eq!(place(&mut world, hall), ("off".into(), true));
    world.run(20.0);
    assert_eq!(place(&mut world, hall), ("-".into(), false));
    assert!(plays(&mut world, terrace));
}

#[test]
#[ignore = "slow"]
fn move_lasts_if_it_leads_home_or_leaves_no_opening_hours() {
    let (mut world, hall, _) = cafe(&Card::default());
    move_terrace(&mut world, hall, Some("News"));
    move_terrace(&mut world, hall, Some(""));
    assert_eq!(place(&mut world, hall), ("-".into(), false));

    let lasting = Edit::Tune("terrace".into(), Some("Bar".into()));
    world.edit_site(hall, lasting).unwrap();
    move_terrace(&mut world, hall, Some("News"));
    assert_eq!(place(&mut world, hall), ("News".into(), false));
    world.run(80.0);
    assert_eq!(place(&mut world, hall), ("News".into(), false));
}

#[test]
fn room_returns_by_itself_after_a_power_cut_across_the_boundary() {
    let card = Card::default();
    let (mut world, hall, terrace) = cafe(&card);
    move_terrace(&mut world, hall, Some("News"));
    // A move does not wait for the disk.
    world.run(3.0);
    world.kill(terrace);
    world.kill(hall);
    let terrace = world.listen("terrace", &resident(&card));
    world.run(10.0);
    assert_eq!(place(&mut world, terrace), ("News".into(), true));

    world.kill(terrace);
    world.run(70.0);
    let terrace = world.listen("terrace", &resident(&card));
    world.run(10.0);
    assert_eq!(place(&mut world, terrace), ("-".into(), false));
    assert!(!plays(&mut world, terrace));
}

#[test]
#[ignore = "slow"]
fn other_nodes_move_back_a_room_that_cannot_do_so_itself() {
    let (mut world, hall, terrace) = cafe(&Card::default());
    move_terrace(&mut world, hall, Some("News"));
    world.kill(terrace);
    world.run(75.0);
    assert_eq!(place(&mut world, hall), ("-".into(), false));
}
