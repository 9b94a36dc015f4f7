//! Problems whose causes are easy to miss, and how soon the list follows them. The world begins at 06:16:40.

use jiff::tz::TimeZone;

use super::storage::Card;
use super::world::{Direction, Link, WallClock};
use super::{Flags, Id, World, flags, looped, resident};
use crate::features::site::request::{GetSite, MoveTemporarily};
use crate::features::timetable::request::{EditTimetable, SetTime};
use crate::reporting::monitor::problem::Code;
use lanradio_core::site::{Edit, Move};
use lanradio_timetable::{self as timetable, Action, Rule};
use lanradio_wire::site::time::Source;

/// A resident room that offers an album.
fn hall() -> (World, Id) {
    let mut world = World::with(&["a", "b"]);
    let hall = world.listen("hall", &resident(&Card::default()));
    world.offer(hall, &["a", "b"]);
    world.run(6.0);
    (world, hall)
}

fn play(when: &str, music: &str) -> Rule {
    let action = Action::Play {
        music: music.into(),
        shuffle: false,
    };
    Rule::new(when.parse().unwrap(), action)
}

fn album_in_the_bar() -> Rule {
    Rule {
        station: Some("Bar".into()),
        ..play("10:00-11:00", "Album")
    }
}

fn add_rules(world: &mut World, id: Id, rules: Vec<Rule>) {
    let edit = Box::new(timetable::Edit::AddRules {
        rules,
        replaces: false,
        zone: Some(TimeZone::get("UTC").unwrap()),
    });
    let number = world.random.bits();
    world
        .ask(
            id,
            EditTimetable {
                number,
                edit,
                guard: Default::default(),
            },
        )
        .unwrap();
}

/// The codes of a node's list, as of its last review.
fn codes(world: &mut World, id: Id) -> Vec<Code> {
    world.problems(id).iter().map(|one| one.code).collect()
}

#[test]
#[ignore = "slow"]
fn scheduled_music_whose_songs_cannot_be_opened_is_listed_until_it_plays() {
    let (mut world, hall) = hall();
    // The library still lists the songs as available.
    world.disk.set_away(true);
    add_rules(&mut world, hall, vec![play("06:17-07:00", "Album")]);
    world.run(35.0);
    for second in 0..90 {
        let codes = codes(&mut world, hall);
        assert!(
            codes.contains(&Code::MusicCannotStart),
            "{second}: {codes:?}"
        );
        world.run(1.0);
    }
    world.disk.set_away(false);
    world.run(85.0);
    assert!(!world[hall].songs().is_empty());
    assert_eq!(codes(&mut world, hall), []);
}

#[test]
fn missing_music_is_listed_at_one_name_a_second() {
    let (mut world, hall) = hall();
    let other = world.listen("porch", &resident(&Card::default()));
    world.run(6.0);
    let rules = ["waltz", "polka", "tango", "swing"].into_iter().zip(10..);
    let rules = rules.map(|(music, hour)| play(&format!("{hour}:00-{hour}:30"), music));
    add_rules(&mut world, hall, rules.collect());
    world.run(6.0);
    assert_eq!(codes(&mut world, other), [Code::MusicCannotStart; 4]);
}

#[test]
fn request_straight_after_an_edit_sees_its_problem() {
    let (mut world, hall) = hall();
    assert_eq!(world.ask(hall, GetSite).unwrap().problems, []);
    add_rules(&mut world, hall, vec![album_in_the_bar()]);
    let problems = world.ask(hall, GetSite).unwrap().problems;
    assert_eq!(problems[0].code, Code::RuleUnheard);
}

#[test]
fn rule_is_unheard_only_if_its_last_room_has_left_for_good() {
    let (mut world, hall) = hall();
    let tune = |station: &str| Edit::Tune("hall".into(), Some(station.into()));
    world.edit_site(hall, tune("Bar")).unwrap();
    add_rules(&mut world, hall, vec![album_in_the_bar()]);
    world.run(3.0);
    let request = MoveTemporarily {
        number: world.random.bits(),
        wanted: Move::lasting("hall".into(), Some("News".into())),
    };
    world.ask(hall, request).unwrap();
    world.run(3.0);
    assert_eq!(codes(&mut world, hall), []);
    world.edit_site(hall, tune("Sport")).unwrap();
    world.run(3.0);
    assert_eq!(codes(&mut world, hall), [Code::RuleUnheard]);
}

#[test]
fn resident_whose_settings_are_of_a_newer_release_stays_listed() {
    let mut world = World::new();
    let card = Card::default();
    let newer = (u32::MAX, b"future".to_vec());
    card.contents().files.insert("site".into(), newer);
    let hall = world.listen("hall", &resident(&card));
    for _ in 0..10 {
        world.run(10.0);
        let problems = world.problems(hall);
        let texts = Vec::from_iter(problems.iter().map(|one| one.text.as_str()));
        let text =
            "hall cannot store its settings on its disk, so a restart loses the latest ones.";
        assert_eq!(texts, [text]);
    }
}

#[test]
fn bell_that_rang_before_a_small_correction_is_listed_on_every_node_until_its_time() {
    let mut world = World::with(&[]);
    let clock = WallClock {
        source: Source::Untrusted,
        ahead_us: 0,
    };
    let [hall, office] =
        ["hall", "office"].map(|name| world.listen(name, &Flags { clock, ..flags() }));
    world.run(5.0);
    let bell = Rule {
        rooms: vec!["hall".into()],
        ..Rule::new("08:00".parse().unwrap(), Action::Announce("bell".into()))
    };
    add_rules(&mut world, hall, vec![bell]);
    for time in ["07:59:50", "07:59:00"] {
        let time = format!("2027-03-01T{time}Z").parse().unwrap();
        world.ask(office, SetTime { time, client: None }).unwrap();
        world.run(20.0);
    }
    for node in [hall, office] {
        assert_eq!(codes(&mut world, node), [Code::BellRangEarly]);
        let text = &world.problems(node)[0].text;
        let start = "The bell of Mon 2027-03-01 08:00:00 has already rung in hall, on Mon 2027-03-01 07:58:";
        assert!(text.starts_with(start), "{text}");
    }
    world.run(45.0);
    assert_eq!(codes(&mut world, office), []);
}

/// Delays all packets to a room.
fn delay(world: &mut World, room: Id, delay_ms: u64) {
    let link = Link {
        delay_ms,
        ..Link::new(100_000, 100)
    };
    world.limit(room, Direction::Down, link);
}

#[test]
#[ignore = "slow"]
fn room_whose_delay_has_grown_says_so_but_a_steady_delay_is_no_problem() {
    let mut world = World::with(&["a"]);
    let [attic, porch] = ["attic", "porch"].map(|name| world.listen(name, &flags()));
    delay(&mut world, porch, 24);
    world.send("laptop", &["a"], &looped());
    world.run(30.0);
    world.assert_listed(&[]);
    // The player now goes by the packets' arrival.
    delay(&mut world, attic, 350);
    world.run(30.0);
    let text = "attic may be out of step, because its network is too busy to keep its clock right.";
    world.assert_listed(&[(Code::OutOfStep, text)]);
    let has_warned = |room: Id| world[room].warnings().concat().contains("out of step");
    assert_eq!([attic, porch].map(has_warned), [true, false]);

    // The room stays listed while it slews its clock back.
    delay(&mut world, attic, 0);
    world.until("the end of the problem", |world| {
        codes(world, attic).is_empty()
    });
    world.run(2.0);
    world.assert_listed(&[]);
}

#[test]
fn state_directory_that_stays_open_to_other_users_is_listed() {
    let mut world = World::new();
    let card = Card::default();
    card.contents().is_exposed = true;
    world.listen("Hall", &resident(&card));
    world.run(3.0);
    let text =
        "Other users of Hall can read its state directory, which holds the site's keys and logins.";
    world.assert_listed(&[(Code::StateNotPrivate, text)]);
    card.contents().is_exposed = false;
    world.run(20.0);
    world.assert_listed(&[]);
}
