//! How loud a room is: a table of situations, and random days.

use proptest::prelude::*;

use super::super::records::Mark;
use super::{Site, at, play};
use crate::{Action, Rule, RuleId};
use Step::{Add, Away, Edit, Hand, Is, LosesVolume, Move, Off, Remove, Restart};
use lanradio_wire::site::{MAX_VALUE_BYTES, SpeakerId, Value};

/// What happens to a resident room that begins at 100 % on the main station.
#[derive(Clone, Debug)]
enum Step {
    /// The room has this volume.
    Is(u16),
    /// Somebody sets this volume.
    Hand(u16),
    /// The room is moved to this station for good.
    Move(&'static str),
    /// The room is on this station for a while.
    Away(&'static str),
    Off,
    Restart,
    /// A power cut takes the room back to this stored volume, but its record is stored.
    LosesVolume(u16),
    Add(Rule),
    /// Replaces the rule with this index.
    Edit(usize, Rule),
    Remove(usize),
}

fn all(when: &str, percent: u16) -> Rule {
    Rule::new(when.parse().unwrap(), Action::Volume(percent))
}

fn named(when: &str, percent: u16) -> Rule {
    Rule {
        rooms: vec!["room0".into()],
        ..all(when, percent)
    }
}

fn bar(when: &str, percent: u16) -> Rule {
    Rule {
        station: Some("bar".into()),
        ..all(when, percent)
    }
}

fn music(when: &str, percent: u16) -> Rule {
    Rule {
        music_volume: Some(percent),
        ..Rule::new(when.parse().unwrap(), play("jazz"))
    }
}

/// A name, the rules, and the steps. Each step is at its hour, counted from Monday's midnight.
type Situation = (&'static str, Vec<Rule>, Vec<(u32, Step)>);

#[rustfmt::skip]
fn situations() -> Vec<Situation> {
    const LENT: &str = "room0 (timetable)";
    let hours = || music("08:00-22:00", 25);
    let exam = || named("07:00-12:00", 0);
    vec![
        ("the end of a span restores the earlier volume", vec![all("08:00-10:00", 30)],
            vec![(7, Hand(70)), (9, Is(30)), (11, Is(70))]),
        ("a volume that is set during a span outlasts it", vec![all("08:00-10:00", 30)],
            vec![(9, Hand(20)), (11, Is(20)), (33, Is(30)), (35, Is(20))]),
        ("so does one that equals the span's", vec![all("08:00-10:00", 30)],
            vec![(9, Hand(30)), (11, Is(30))]),
        ("so does a louder one, across a restart", vec![all("08:00-11:00", 30)],
            vec![(9, Hand(50)), (10, Restart), (10, Is(50)), (12, Is(50))]),
        ("so does that of a rule with a single time", vec![all("08:00-12:00", 30), all("10:00", 20)],
            vec![(11, Is(20)), (13, Is(20))]),
        ("a volume that is set outlasts all open spans", vec![all("08:00-14:00", 80), all("09:00-12:00", 50)],
            vec![(10, Hand(20)), (13, Is(20)), (15, Is(20))]),
        ("a span restores what was set during an earlier one", vec![all("08:00-14:00", 80), all("10:00-12:00", 50)],
            vec![(9, Hand(20)), (11, Is(50)), (13, Is(20)), (15, Is(20))]),
        ("removing a span does not override a person", vec![all("08:00-22:00", 40)],
            vec![(9, Hand(20)), (10, Remove(0)), (11, Is(20))]),
        ("removing a single time does not bring back the one before", vec![all("08:00", 60), all("10:00", 30)],
            vec![(11, Edit(0, all("08:00", 70))), (12, Remove(1)), (13, Is(30)), (33, Is(70))]),
        ("new times for an open span change nothing", vec![hours()],
            vec![(9, Hand(10)), (11, Edit(0, music("10:00-23:00", 25))), (22, Is(10)), (24, Is(10))]),
        ("a later closing time keeps the volume down", vec![hours()],
            vec![(9, Edit(0, music("08:00-23:30", 25))), (23, Is(25)), (24, Is(100))]),
        ("music takes its volume to a new time", vec![music("07:00-08:30", 15)],
            vec![(6, Edit(0, music("09:00-10:30", 15))), (8, Is(100)), (10, Is(15))]),
        ("a new volume for open music applies at once", vec![hours()],
            vec![(9, Hand(10)), (10, Edit(0, music("08:00-22:00", 35))), (10, Is(35)), (23, Is(10))]),
        ("a power cut does not lose the volume of a span", vec![hours()],
            vec![(9, LosesVolume(100)), (9, Is(25)), (23, Is(100))]),
        ("other music is no louder", vec![hours()],
            vec![(9, Away("album")), (10, Is(25)), (11, Move("")), (12, Is(25))]),
        ("leaving a station changes nothing until its span ends", vec![hours()],
            vec![(9, Move("bar")), (10, Restart), (11, Is(25)), (23, Is(100)), (33, Is(100))]),
        ("turning a room off and on changes nothing", vec![hours()],
            vec![(9, Hand(30)), (10, Off), (11, Is(30)), (12, Move("")), (13, Is(30))]),
        ("arriving on a station changes nothing", vec![bar("08:00-22:00", 60), bar("07:00", 80)],
            vec![(6, Hand(20)), (9, Move("bar")), (10, Restart), (11, Is(20)), (23, Is(20)), (33, Is(60))]),
        ("a room that is off at opening time has the volume when it is turned on", vec![hours()],
            vec![(7, Off), (9, Is(25)), (10, Move("")), (11, Is(25))]),
        ("so has a room that is away", vec![hours()],
            vec![(7, Away("album")), (9, Move("")), (9, Is(25))]),
        ("a room with a rule's music of its own takes the volume on its return", vec![music("08:00-22:00", 60)],
            vec![(6, Hand(10)), (7, Away(LENT)), (9, Is(10)), (10, Move("")), (10, Is(60))]),
        ("music for a room has its volume only once the room plays it", vec![Rule { rooms: vec!["room0".into()], ..music("07:00-12:00", 80) }],
            vec![(6, Hand(10)), (8, Is(10)), (9, Away(LENT)), (9, Is(80)), (10, Move("")), (11, Is(80)), (13, Is(10))]),
        ("and then beats a rule for all rooms at the same time", vec![all("07:00", 60), Rule { rooms: vec!["room0".into()], ..music("07:00", 15) }],
            vec![(8, Is(60)), (8, Away(LENT)), (9, Is(15)), (10, Move("")), (11, Is(15))]),
        ("a single time for all rooms waits for the end of an exam", vec![exam(), all("08:00", 60)],
            vec![(9, Is(0)), (10, Restart), (11, Is(0)), (13, Is(60))]),
        ("so does a span", vec![exam(), hours()],
            vec![(9, Is(0)), (13, Is(25)), (23, Is(100))]),
        ("so does a rule that is added during the exam", vec![exam()],
            vec![(8, Hand(5)), (9, Add(all("06:30-14:00", 60))), (10, Is(5)), (13, Is(60))]),
        ("an exam of several days is not interrupted at midnight", vec![named("00:00-24:00", 0), all("00:00", 60)],
            vec![(24, Is(0)), (49, Is(0))]),
        ("a single time for all rooms turns a named room down", vec![named("07:00-12:00", 50), all("08:00", 20), all("10:00", 60)],
            vec![(9, Is(20)), (11, Is(20)), (13, Is(60))]),
        ("a span for all rooms does so while it lasts", vec![named("07:00-12:00", 50), all("08:00-10:00", 20)],
            vec![(9, Is(20)), (11, Is(50)), (13, Is(100))]),
        ("a person beats the rule that waits", vec![exam(), all("08:00", 60)],
            vec![(9, Hand(10)), (13, Is(10))]),
        ("a rule that names the room can turn it up", vec![exam(), named("08:00", 40)],
            vec![(9, Is(40)), (13, Is(40))]),
        ("an outer span for the room holds after an inner one", vec![named("06:30-20:00", 50), exam(), all("08:00", 60)],
            vec![(9, Is(0)), (13, Is(50)), (21, Is(60))]),
    ]
}

#[test]
fn every_situation_has_its_volume() {
    for (name, rules, steps) in situations() {
        let mut site = site_with(rules);
        for (hour, step) in steps {
            site.run(&time(hour * 60));
            if let Is(percent) = step {
                assert_eq!(*site.volume(0), percent, "{name}, at hour {hour}");
            }
            take(&mut site, step);
        }
    }
}

#[test]
fn mark_of_release_0_2_0_keeps_a_manual_volume_and_the_one_to_restore() {
    let mut site = site_with(vec![all("08:00-22:00", 60)]);
    site.cut_power();
    let mark = Mark {
        at: at("1 08:00"),
        id: 1,
        detail: Some(70),
        span: None,
    };
    site.write(0, Mark::volume_key(SpeakerId(0)), mark.value());
    site.set_volume(0, 10);
    site.run("1 12:00");
    site.boot(0);
    site.expect("1 23:00", &["1 22:00:00 0 volume 70"]);
}

#[test]
fn record_of_many_spans_fits_into_a_field() {
    let spans = (10..30).map(|minute| all(&format!("08:{minute}-22:00"), 200));
    let mut site = site_with(spans.chain([all("07:00", 200)]).collect());
    site.nodes[0].set_by_hand = Some(u64::MAX);
    site.run("1 12:00");
    let record = site.nodes[0]
        .document
        .value(&Mark::volume_key(SpeakerId(0)));
    // A time may have six more digits.
    assert!(matches!(record, Some(Value::Text(text)) if text.len() + 7 <= MAX_VALUE_BYTES));
}

/// A rule of a random day: its kind, its start and its length in hours, and its volume. A length of 0 is a single time.
type Planned = (usize, u32, u32, u16);

const KINDS: [fn(&str, u16) -> Rule; 4] = [named, all, bar, music];

fn any_step() -> impl Strategy<Value = Option<Step>> {
    prop::option::weighted(
        0.5,
        prop_oneof![
            (0..=100_u16).prop_map(Hand),
            prop::sample::select(vec![Move(""), Move("bar"), Away("bar"), Off, Restart]),
        ],
    )
}

proptest! {
    #[test]
    #[ignore = "slow"]
    fn no_room_is_louder_than_anybody_asked(
        planned in prop::collection::vec((0..KINDS.len(), 7..20_u32, 0..5_u32, 0..=100_u16), 1..8),
        steps in prop::collection::vec(any_step(), 18),
    ) {
        let rule = |&(kind, start, length, percent): &Planned| match length {
            0 => KINDS[kind](&format!("{start:02}:00"), percent),
            _ => KINDS[kind](&format!("{start:02}:00-{:02}:00", start + length), percent),
        };
        let mut site = site_with(planned.iter().map(rule).collect());
        // The volumes that have been asked for and still count, each with its end.
        let mut asked = vec![(100, u32::MAX)];
        for (hour, step) in (6..).zip(steps) {
            let before = *site.volume(0);
            site.run(&time(hour * 60 + 30));
            let percent = *site.volume(0);
            let room = &site.nodes[0];
            let stations = [room.presence.station.as_deref(), room.usual_station.as_deref()];
            let is_for_room = |one: &&Planned| {
                stations.iter().any(|on| rule(one).addresses("room0", SpeakerId(0), *on))
            };
            let starting = Vec::from_iter(planned.iter().filter(|one| one.1 == hour).filter(is_for_room));
            let is_named_span = |one: &&Planned| one.0 == 0 && one.2 > 0;
            let is_shielded = planned.iter().filter(is_named_span).any(|one| one.1 < hour && hour < one.1 + one.2);
            if starting.iter().any(|one| one.2 == 0) {
                asked.clear();
            }
            asked.extend(starting.iter().map(|one| (one.3, if one.2 == 0 { u32::MAX } else { hour + one.2 })));
            asked.retain(|(_, end)| hour < *end);
            prop_assert!(asked.iter().any(|(asked, _)| percent <= *asked), "{percent} at {hour}");
            let has_end = planned.iter().any(|one| one.2 > 0 && one.1 + one.2 == hour);
            let may_rise = has_end || starting.iter().any(|one| one.0 == 0 || !is_shielded);
            prop_assert!(percent <= before || may_rise, "{before} to {percent} at {hour}");

            let mut expected = percent;
            if let Some(Hand(percent)) = step {
                asked = vec![(percent, u32::MAX)];
                expected = percent;
            }
            if let Some(step) = step {
                take(&mut site, step);
            }
            site.run(&time(hour * 60 + 45));
            prop_assert_eq!(*site.volume(0), expected, "at {}", hour);
        }
    }
}

/// The time at this minute, counted from Monday's midnight.
fn time(minute: u32) -> String {
    let (day, hour) = (1 + minute / 1440, minute / 60 % 24);
    format!("{day} {hour:02}:{:02}", minute % 60)
}

fn site_with(rules: Vec<Rule>) -> Site {
    let mut site = Site::new(1, "1 05:00", &[]);
    for rule in rules {
        take(&mut site, Add(rule));
    }
    site
}

fn take(site: &mut Site, step: Step) {
    let since = Some(site.time.at(site.now));
    let room = &mut site.nodes[0];
    match step {
        Is(_) => {}
        Hand(percent) => site.set_volume(0, percent),
        Move(station) => {
            room.presence.station = Some(station.into());
            room.usual_station = Some(station.into());
        }
        Away(station) => room.presence.station = Some(station.into()),
        Off => room.presence.station = None,
        Restart => site.boot(0),
        LosesVolume(percent) => {
            *site.volume(0) = percent;
            site.boot(0);
        }
        Add(rule) => site.edit(|table| {
            let id = RuleId(table.rules.len() as u32);
            table.rules.push(Rule { id, since, ..rule });
        }),
        Edit(index, new) => site.change(index, |rule| *rule = Rule { id: rule.id, ..new }),
        Remove(index) => site.edit(|table| drop(table.rules.remove(index))),
    }
}
