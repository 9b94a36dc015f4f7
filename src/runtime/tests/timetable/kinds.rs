//! Rules that remember what their music names. The world begins at 06:16:40.

use super::super::{Id, World, flags};
use super::{add_rules, first_rule, play};
use crate::features::timetable::request::{EditTimetable, TryRule};
use lanradio_timetable::states::MusicKind;
use lanradio_timetable::{Edit, Rule};

const BEFORE: [&str; 2] = ["Jazz/a", "Jazz/b"];
/// The same folder under a name for which a search for the old one still finds songs.
const AFTER: [&str; 2] = ["Jazz Classics/a", "Jazz Classics/b"];
const GONE: &str = "The timetable cannot play the folder Jazz, because it is missing or empty.";

/// A room that offers these files.
fn hall(files: &[&str]) -> (World, Id) {
    let mut world = World::with(&[BEFORE, AFTER].concat());
    let hall = world.listen("hall", &flags());
    world.offer(hall, files);
    world.run(6.0);
    (world, hall)
}

/// Adds a rule for "Jazz" among others, as an import does. That accepts music which the library lacks.
fn import_jazz(world: &mut World, hall: Id, when: &str) {
    let rules = [(when, "Jazz"), ("10:00-11:00", "/"), ("12:00-13:00", "/")];
    let rules = rules.map(|(when, music)| play(when, music, false));
    add_rules(world, hall, rules.into());
}

fn texts(world: &mut World, node: Id) -> Vec<String> {
    let problems = world.problems(node);
    problems.iter().map(|one| one.text.clone()).collect()
}

#[test]
fn renamed_folder_is_a_problem_and_plays_again_under_its_name() {
    let (mut world, hall) = hall(&BEFORE);
    add_rules(&mut world, hall, vec![play("06:17-07:00", "Jazz", false)]);
    world.offer(hall, &AFTER);
    world.run(40.0);
    assert_eq!(world[hall].songs(), [""; 0]);
    assert!(texts(&mut world, hall).contains(&GONE.into()));
    let rule = first_rule(&mut world, hall).id;
    let error = world
        .ask(
            hall,
            TryRule {
                number: 1,
                rule,
                keep_wishes: false,
            },
        )
        .err()
        .unwrap();
    assert!(error.to_string().contains("the folder"), "{error}");

    world.offer(hall, &BEFORE);
    world.run(30.0);
    assert_eq!(world.titles(hall), ["Jazz/a*", "Jazz/b"]);
    assert_eq!(texts(&mut world, hall), [""; 0]);
}

#[test]
fn problem_of_music_that_is_spelled_differently_has_the_closest_name() {
    let mut world = World::with(&["Brød/a", "Brřd/a", "Jazz/a"]);
    let hall = world.listen("hall", &flags());
    world.offer(hall, &["Brød/a", "Jazz/a"]);
    world.run(6.0);
    add_rules(&mut world, hall, vec![play("08:00-09:00", "Brød", false)]);
    world.offer(hall, &["Brřd/a", "Jazz/a"]);
    world.run(40.0);
    let problems = world.problems(hall);
    let shown = Vec::from_iter(problems.iter().map(|one| one.in_words()));
    let expected = "the folder Brød, because it is missing or empty. Did you mean 'Brřd'?";
    assert!(shown.concat().contains(expected), "{shown:?}");
}

#[test]
fn rule_from_before_its_music_gets_a_kind_and_keeps_it_through_an_edit_without_one() {
    let (mut world, hall) = hall(&[]);
    import_jazz(&mut world, hall, "08:00-09:00");
    assert_eq!(first_rule(&mut world, hall).music_kind, None);
    world.offer(hall, &BEFORE);
    world.run(25.0);
    let rule = first_rule(&mut world, hall);
    assert_eq!(rule.music_kind, Some(MusicKind::Folder));

    world.offer(hall, &AFTER);
    let edit = Box::new(Edit::ChangeRule(Rule {
        music_kind: None,
        ..rule
    }));
    assert!(
        world
            .ask(
                hall,
                EditTimetable {
                    number: 1,
                    edit,
                    guard: Default::default()
                }
            )
            .is_err()
    );
    world.run(5.0);
    assert_eq!(texts(&mut world, hall), [GONE]);
}

#[test]
fn rule_without_a_kind_that_finds_one_song_plays_it_and_is_listed() {
    // The songs have their paths as titles.
    let (mut world, hall) = hall(&AFTER);
    import_jazz(&mut world, hall, "06:17-07:00");
    world.run(30.0);
    assert_eq!(world[hall].songs().len(), 1);
    assert_eq!(first_rule(&mut world, hall).music_kind, None);
    let texts = texts(&mut world, hall);
    assert!(texts[0].contains("only one song for Jazz"), "{texts:?}");
    let warnings = world[hall].warnings();
    assert!(warnings.iter().any(|text| text.contains("only one song")));
}
