//! Scheduled music.

mod fades;
mod kinds;
mod laps;
mod loudness;
mod rooms;

use jiff::tz::TimeZone;

use super::{Id, World, flags, looped};
use crate::features::site::request::{GetSite, UndoChange};
use crate::features::timetable::request::{EditTimetable, GetSituation, GetTimetable};
use lanradio_timetable::{Action, Edit, Rule, SpecialDay, WhichDay};
use lanradio_wire::command::Change;

/// A rule for music as it is typed.
pub(super) fn play(when: &str, music: &str, shuffle: bool) -> Rule {
    let music = music.into();
    Rule::new(when.parse().unwrap(), Action::Play { music, shuffle }).with_typed_kind()
}

#[track_caller]
pub(super) fn add_rules(world: &mut World, node: Id, rules: Vec<Rule>) {
    let edit = Box::new(Edit::AddRules {
        rules,
        replaces: false,
        zone: Some(TimeZone::get("UTC").unwrap()),
    });
    let number = world.random.bits();
    world
        .ask(
            node,
            EditTimetable {
                number,
                edit,
                guard: Default::default(),
            },
        )
        .unwrap();
}

fn first_rule(world: &mut World, node: Id) -> Rule {
    let (table, _) = world.ask(node, GetTimetable).unwrap();
    table.rules[0].clone()
}

#[test]
#[ignore = "slow"]
fn music_replaces_a_paused_queue_once_and_pauses_at_the_end_of_its_span() {
    let mut world = World::with(&["old", "alto", "bass"]);
    let hall = world.listen("hall", &flags());
    let bar = world.listen("bar", &flags());
    world.offer(hall, &["alto", "bass"]);
    world.send("office", &["old"], &looped());
    world.run(5.0);
    world.change(hall, Change::Pause);

    // The world begins at 06:16:40.
    let action = Action::Play {
        music: "Album".into(),
        shuffle: false,
    };
    let edit = Box::new(Edit::AddRules {
        rules: vec![Rule::new("06:00-06:18".parse().unwrap(), action)],
        replaces: false,
        zone: Some(TimeZone::get("UTC").unwrap()),
    });
    world
        .ask(
            bar,
            EditTimetable {
                number: 1,
                edit,
                guard: Default::default(),
            },
        )
        .unwrap();
    world.run(10.0);
    assert_eq!(world.titles(bar), ["alto*", "bass"]);

    // Neither a node that starts now nor the other nodes, when their turn comes, undo a skip.
    world.change(bar, Change::Next(None));
    let porch = world.listen("porch", &flags());
    world.run(50.0);
    assert_eq!(world[bar].songs(), ["old", "alto", "bass"]);
    assert!(world[porch].events("scheduled").is_empty());
    assert_eq!(world.queue(bar)["paused"], false);

    world.run(20.0);
    assert_eq!(world.queue(bar)["paused"], true);
}

#[test]
fn removal_and_undo_that_are_repeated_through_another_node_succeed_and_act_once() {
    let mut world = World::with(&[]);
    let nodes = ["hall", "bar"].map(|name| world.listen(name, &flags()));
    world.run(3.0);
    let rule = Rule::new("08:00".parse().unwrap(), Action::Volume(50));
    add_rules(&mut world, nodes[0], vec![rule]);
    let id = first_rule(&mut world, nodes[0]).id;
    let request = |number, edit: &Edit| EditTimetable {
        number,
        edit: Box::new(edit.clone()),
        guard: Default::default(),
    };
    let day = SpecialDay {
        days: "wed".parse().unwrap(),
        day_type: "short".parse().unwrap(),
        label: String::new(),
    };
    let days = day.days;
    let assign = Edit::AssignDays(vec![day]);
    world.ask(nodes[0], request(1, &assign)).unwrap();
    for (number, edit) in [
        (2, Edit::UnassignDays(WhichDay::Days(days))),
        (3, Edit::RemoveRules(vec![id])),
    ] {
        let [first, again] = nodes.map(|node| {
            let done = world.ask(node, request(number, &edit)).unwrap();
            (done.confirmation, done.edited.removed)
        });
        assert_eq!(first, again, "{edit:?}");
        assert!(world.ask(nodes[1], request(number + 10, &edit)).is_err());
    }
    let [first, again] = nodes.map(|node| {
        let undo = UndoChange {
            number: 4,
            change: None,
        };
        world.ask(node, undo).unwrap().undone
    });
    assert_eq!(first, again);
    let (table, _) = world.ask(nodes[1], GetTimetable).unwrap();
    assert_eq!((table.rules.len(), table.assignments.len()), (1, 0));
}

#[test]
fn timetable_is_read_together_with_the_revision_of_its_latest_edit() {
    let mut world = World::new();
    let hall = world.listen("hall", &flags());
    world.run(3.0);
    let before = world.ask(hall, GetSite).unwrap().revision;
    let rule = Rule::new("09:00-10:00".parse().unwrap(), Action::Volume(30));
    add_rules(&mut world, hall, vec![rule]);
    let situation = world.ask(hall, GetSituation).unwrap();
    assert_eq!(situation.table.rules.len(), 1);
    assert_ne!(situation.revision, before);
    assert_eq!(
        situation.revision,
        world.ask(hall, GetSite).unwrap().revision
    );
}
