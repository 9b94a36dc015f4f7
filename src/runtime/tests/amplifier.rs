//! The amplifier: which sounds switch it on, how early, and which silences switch it off. The world begins at 06:16:40.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use jiff::tz::TimeZone;

use super::storage::Card;
use super::world::EPOCH_US;
use super::{Flags, Id, World, flags, looped, resident};
use crate::features::site::request::{MoveTemporarily, TestSound};
use crate::features::timetable::request::EditTimetable;
use crate::output::amplifier::Power::{self, Off, On};
use crate::output::amplifier::{Amplifier, Failure, Switch};
use crate::reporting::monitor::problem::Code;
use lanradio_core::site;
use lanradio_timetable::{Action, Alarm, Edit, Rule};
use lanradio_wire::command::Change;
use lanradio_wire::room::VolumeChange;

const IDLE_S: f64 = 15.0;

/// A switch that records its calls. Its clones share their state.
#[derive(Clone, Default)]
struct Relay(Rc<RefCell<RelayState>>);

#[derive(Default)]
struct RelayState {
    calls: Vec<Power>,
    is_broken: bool,
}

impl Switch for Relay {
    fn start(&mut self, power: Power) {
        self.0.borrow_mut().calls.push(power);
    }

    fn poll_result(&mut self) -> Option<Result<(), Failure>> {
        if !self.0.borrow().is_broken {
            return Some(Ok(()));
        }
        Some(Err(Failure::Start {
            path: "/opt/relay".into(),
            source: std::io::ErrorKind::NotFound.into(),
        }))
    }

    fn finish(&mut self) -> Result<(), Failure> {
        self.start(Off);
        Ok(())
    }
}

impl Relay {
    /// The calls since the last time.
    fn take(&self) -> Vec<Power> {
        std::mem::take(&mut self.0.borrow_mut().calls)
    }

    /// Runs until the next call, which must be `power`.
    #[track_caller]
    fn wait(&self, world: &mut World, power: Power) {
        world.until("a call", |_| !self.0.borrow().calls.is_empty());
        assert_eq!(self.take(), [power]);
    }
}

/// The room `hall`, just after it has switched its amplifier off for the first time.
fn hall_with(flags: &Flags) -> (World, Id, Relay) {
    let mut world = World::with(&["a", "b"]);
    let hall = world.listen("hall", flags);
    let relay = Relay::default();
    let idle = Duration::from_secs_f64(IDLE_S);
    let amplifier = Amplifier::with_switch(Box::new(relay.clone()), idle, world.now);
    world[hall].services().loudspeaker.amplifier = Some(amplifier);
    relay.wait(&mut world, Off);
    (world, hall, relay)
}

fn hall() -> (World, Id, Relay) {
    hall_with(&flags())
}

fn edit_timetable(world: &mut World, id: Id, edit: Edit) {
    let number = world.random.bits();
    let edit = Box::new(edit);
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

fn add_rules(world: &mut World, id: Id, rules: Vec<Rule>) {
    let edit = Edit::AddRules {
        rules,
        replaces: false,
        zone: Some(TimeZone::get("UTC").unwrap()),
    };
    edit_timetable(world, id, edit);
}

fn bell(when: &str) -> Rule {
    Rule::new(when.parse().unwrap(), Action::Announce("bell".into()))
}

fn volume(change: VolumeChange) -> site::Edit {
    site::Edit::Volume("hall".into(), change)
}

fn tune(station: Option<&str>) -> site::Edit {
    site::Edit::Tune("hall".into(), station.map(Into::into))
}

/// Asserts that the amplifier goes on most of the station's buffer before the next frame is played.
#[track_caller]
fn assert_on_before_music(world: &mut World, hall: Id, relay: &Relay) {
    let heard = world[hall].heard.len();
    relay.wait(world, On);
    world.run(0.4);
    assert_eq!(world[hall].heard.len(), heard);
    world.until("music", |world| world[hall].heard.len() > heard);
}

/// Asserts that the amplifier goes off after the idle time, and not before.
#[track_caller]
fn assert_off_when_idle(world: &mut World, relay: &Relay) {
    world.run(IDLE_S - 1.0);
    assert_eq!(relay.take(), []);
    world.run(4.0);
    assert_eq!(relay.take(), [Off]);
}

#[test]
#[ignore = "slow"]
fn music_switches_on_when_its_first_frame_arrives_and_off_after_a_pause_or_its_end() {
    let (mut world, hall, relay) = hall();
    world.send("office", &["a"], &flags());
    assert_on_before_music(&mut world, hall, &relay);
    world.run(20.0);
    world.change(hall, Change::Pause);
    assert_off_when_idle(&mut world, &relay);
    world.change(hall, Change::Resume);
    assert_on_before_music(&mut world, hall, &relay);
    world.wait_event(hall, "off_air");
    assert_off_when_idle(&mut world, &relay);
}

#[test]
#[ignore = "slow"]
fn songs_short_pauses_a_takeover_and_another_station_do_not_switch() {
    let (mut world, hall, relay) = hall();
    let sender = world.send("office", &["a", "b"], &looped());
    let jazz = Flags {
        station: Some("Jazz"),
        ..looped()
    };
    relay.wait(&mut world, On);
    for change in [Change::Next(None), Change::Pause, Change::Resume] {
        world.change(hall, change);
        world.run(10.0);
    }
    world.kill(sender);
    world.wait_event(hall, "took_over");
    world.run(20.0);
    world.send("bar", &["a"], &jazz);
    world.edit_site(hall, tune(Some("Jazz"))).unwrap();
    world.run(20.0);
    assert_eq!(relay.take(), []);
}

#[test]
fn room_that_is_muted_turned_down_or_off_is_silent() {
    let (mut world, hall, relay) = hall();
    world.send("office", &["a", "b"], &looped());
    relay.wait(&mut world, On);
    for edits in [
        [true, false].map(VolumeChange::Mute).map(volume),
        [0, 50].map(VolumeChange::To).map(volume),
        [None, Some("")].map(tune),
    ] {
        let [silence, restore] = edits;
        world.edit_site(hall, silence).unwrap();
        assert_off_when_idle(&mut world, &relay);
        world.edit_site(hall, restore).unwrap();
        relay.wait(&mut world, On);
    }
}

#[test]
fn announcement_and_test_sound_switch_on_before_they_begin() {
    let (mut world, hall, relay) = hall();
    world.announce(2);
    assert_on_before_music(&mut world, hall, &relay);
    relay.wait(&mut world, Off);

    world.edit_site(hall, tune(None)).unwrap();
    let _response = world.call(world[hall].addr, hall, TestSound("hall".into()));
    relay.wait(&mut world, On);
    let switched_at = world.now;
    relay.wait(&mut world, Off);
    assert!(world[hall].clips[0].since(switched_at) > Duration::from_millis(900));
}

#[test]
fn alarm_keeps_the_amplifier_of_a_muted_room_on() {
    let (mut world, hall, relay) = hall();
    let mute = volume(VolumeChange::Mute(true));
    world.edit_site(hall, mute).unwrap();
    let alarm = Alarm {
        sound: "siren".into(),
        volume: 100,
        start_us: 0,
    };
    edit_timetable(&mut world, hall, Edit::Alarm(Some(alarm)));
    assert_eq!(relay.take(), [On]);
    world.run(2.0 * IDLE_S);
    assert!(world[hall].sounds_alarm());
    edit_timetable(&mut world, hall, Edit::Alarm(None));
    assert_off_when_idle(&mut world, &relay);
}

#[test]
fn bell_has_half_a_minute_and_the_amplifier_stays_on_for_one_that_is_near() {
    let (mut world, hall, relay) = hall();
    add_rules(&mut world, hall, vec![bell("06:18"), bell("06:19")]);
    relay.wait(&mut world, On);
    let switched_at = world.now;
    // Each bell has its own call, with no `off` in between.
    relay.wait(&mut world, On);
    relay.wait(&mut world, Off);
    let [first, second] = world[hall].clips[..] else {
        panic!("{:?}", world[hall].clips);
    };
    assert!((29..=30).contains(&first.since(switched_at).as_secs()));
    assert!((13..=16).contains(&world.now.since(second).as_secs()));
}

#[test]
fn bell_that_will_not_be_heard_here_does_not_switch() {
    let obstacles: [fn(&mut World, Id); 4] = [
        |world, hall| drop(world.edit_site(hall, tune(None))),
        |world, hall| drop(world.edit_site(hall, volume(VolumeChange::Mute(true)))),
        |world, hall| drop(world.edit_site(hall, volume(VolumeChange::To(0)))),
        |world, hall| {
            let today = jiff::Timestamp::from_microsecond(EPOCH_US as i64).unwrap();
            let today = TimeZone::UTC.to_datetime(today).date();
            edit_timetable(world, hall, Edit::Silence(today, true));
        },
    ];
    for (number, obstacle) in obstacles.into_iter().enumerate() {
        let (mut world, hall, relay) = hall();
        let elsewhere = Rule {
            rooms: vec!["gym".into()],
            ..bell("06:17:30")
        };
        add_rules(&mut world, hall, vec![elsewhere, bell("06:18")]);
        obstacle(&mut world, hall);
        world.run(80.0);
        assert_eq!(relay.take(), [], "obstacle {number}");
    }
}

#[test]
#[ignore = "slow"]
fn scheduled_music_and_a_scheduled_volume_have_half_a_minute() {
    let (mut world, hall, relay) = hall_with(&resident(&Card::default()));
    world.offer(hall, &["a", "b"]);
    let album = Action::Play {
        music: "Album".into(),
        shuffle: false,
    };
    let rules = vec![
        Rule::new("06:18-07:00".parse().unwrap(), album),
        Rule::new("06:18:10-06:19:30".parse().unwrap(), Action::Volume(0)),
    ];
    add_rules(&mut world, hall, rules);
    relay.wait(&mut world, On);
    world.run(28.0);
    assert!(world[hall].heard.is_empty());
    world.run(8.0);
    assert!(!world[hall].heard.is_empty());

    relay.wait(&mut world, Off);
    relay.wait(&mut world, On);
    let percent = |world: &mut World| {
        let speaker = world[hall].services().site().presence().speaker;
        speaker.unwrap().volume.percent
    };
    world.run(28.0);
    assert_eq!(percent(&mut world), 0);
    world.run(4.0);
    assert_eq!(percent(&mut world), 100);
}

#[test]
fn room_that_is_off_until_opening_time_has_half_a_minute() {
    let (mut world, hall, relay) = hall_with(&resident(&Card::default()));
    world.offer(hall, &["a", "b"]);
    let album = Action::Play {
        music: "Album".into(),
        shuffle: false,
    };
    let hours = Rule::new("06:18-07:00".parse().unwrap(), album);
    add_rules(&mut world, hall, vec![hours]);
    let request = MoveTemporarily {
        number: world.random.bits(),
        wanted: site::Move::lasting("hall".into(), None),
    };
    world.ask(hall, request).unwrap();
    relay.wait(&mut world, On);
    world.run(28.0);
    assert!(world[hall].heard.is_empty());
    world.run(10.0);
    assert!(!world[hall].heard.is_empty());
}

#[test]
fn failing_switch_is_logged_once_and_listed_everywhere_until_a_retry_works() {
    let (mut world, hall, relay) = hall();
    world.run(1.0);
    relay.0.borrow_mut().is_broken = true;
    let office = world.send("office", &["a"], &looped());
    world.run(20.0);
    for node in [hall, office] {
        let [problem] = &world.problems(node)[..] else {
            panic!("{:?}", world.problems(node));
        };
        assert_eq!(problem.code, Code::AmplifierFailing);
        assert_eq!(problem.text, "hall cannot switch its amplifier on.");
    }
    let warnings = world[hall].warnings().into_iter();
    let about_program = warnings.filter(|text| text.contains("/opt/relay"));
    assert_eq!(about_program.count(), 1);

    relay.0.borrow_mut().is_broken = false;
    world.run(20.0);
    assert_eq!(world.problems(office), []);
}
