//! Time zones, sounds and parts of rules that were chosen on both sides of a partition.

use jiff::ToSpan;
use jiff::tz::TimeZone;

use crate::site::{Site, bell};
use lanradio_timetable::{Action, Edit, Rule, Sound, SoundId};
use lanradio_wire::site::Key;

/// Adds the first rule on a computer with this zone.
fn assume_zone(site: &mut Site, zone: &str) {
    let edit = Edit::AddRules {
        rules: vec![bell("08:00")],
        replaces: false,
        zone: TimeZone::get(zone).ok(),
    };
    site.edit(edit).unwrap();
}

/// Stores a sound called `message.wav`, and a rule that rings it.
fn record_message(site: &mut Site, contents: u8, when: &str) {
    let sound = Sound {
        name: "message.wav".into(),
        id: SoundId([contents; 16]),
        frames: 50,
        bytes: 9,
    };
    site.edit(Edit::PutSound(sound)).unwrap();
    let rule = Rule {
        action: Action::Announce("message.wav".into()),
        ..bell(when)
    };
    site.add([rule], false).unwrap();
}

/// The byte that identifies the contents of each rule's sound.
fn rung(site: &Site) -> Vec<u8> {
    let table = site.table();
    let contents = |rule: &Rule| {
        let is_rung = |sound: &&Sound| rule.action == Action::Announce(sound.name.clone());
        table.sounds.iter().find(is_rung).unwrap().id.0[0]
    };
    table.rules.iter().map(contents).collect()
}

#[test]
fn assumed_zone_never_beats_a_chosen_one() {
    // Release 0.1.2 stamps its edits without a time.
    for is_legacy in [false, true] {
        let mut school = Site::empty();
        let mut desk = school.fork();
        school.now.take_if(|_| is_legacy);
        let berlin = TimeZone::get("Europe/Berlin").unwrap();
        school.edit(Edit::Zone(berlin)).unwrap();
        desk.now = desk.now.map(|now| now + 500.hours());
        assume_zone(&mut desk, "America/New_York");
        desk.merge(&school);
        assert_eq!(desk.table().zone_name.unwrap(), "Europe/Berlin");
        assert_eq!(desk.table().rules.len(), 1);
    }
}

#[test]
fn two_sounds_of_one_name_both_survive_and_each_rule_rings_its_own() {
    let mut one = Site::new("UTC", []);
    let mut other = one.fork();
    record_message(&mut one, 1, "08:00");
    record_message(&mut other, 2, "09:00");
    one.merge(&other);
    let names = Vec::from_iter(one.table().sounds.into_iter().map(|sound| sound.name));
    assert_eq!(names, ["message-2.wav", "message.wav"]);
    assert_eq!(rung(&one), [1, 2]);

    // The numbered sound keeps its name when the other is removed.
    let rules = one.table().rules;
    let is_plain = |rule: &&Rule| rule.action == Action::Announce("message.wav".into());
    let plain = rules.iter().find(is_plain).unwrap().id;
    one.edit(Edit::RemoveRules(vec![plain])).unwrap();
    one.edit(Edit::RemoveSound("message.wav".into())).unwrap();
    assert_eq!(one.table().sounds[0].name, "message-2.wav");
    assert_eq!(rung(&one).len(), 1);
}

#[test]
fn identical_sounds_added_on_both_sides_are_merged() {
    let mut one = Site::new("UTC", []);
    let mut other = one.fork();
    record_message(&mut one, 1, "08:00");
    record_message(&mut other, 1, "09:00");
    one.merge(&other);
    assert_eq!((one.table().sounds.len(), rung(&one)), (1, vec![1, 1]));
}

#[test]
fn edits_of_the_days_and_of_the_time_of_one_rule_both_survive() {
    let mut one = Site::new("UTC", [bell("mon-fri 13:10")]);
    let id = one.table().rules[0].id;
    // Release 0.2.0 has stored both in one column.
    let key = |column| Key::new("rules", &id.to_string(), column);
    let former = one.document.value(&key("rule")).cloned();
    one.write(vec![(key("when"), former)]);
    let mut other = one.fork();
    for (site, when) in [(&mut one, "mon-fri 13:45"), (&mut other, "short mon 13:10")] {
        site.edit(Edit::ChangeRule(Rule { id, ..bell(when) }))
            .unwrap();
    }
    one.merge(&other);
    assert_eq!(one.table().rules[0].when.to_string(), "short mon 13:45");
}
