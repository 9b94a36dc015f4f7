//! Scheduled music.

mod kinds;
mod laps;

use jiff::tz::TimeZone;

use super::{Id, World, flags, looped};
use crate::features::timetable::request::{EditTimetable, GetTimetable};
use lanradio_timetable::{Action, Edit, Rule};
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
