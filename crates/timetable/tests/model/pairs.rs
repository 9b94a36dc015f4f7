//! Music rules whose volume release 0.2.0 has stored as a second rule.

use crate::site::Site;
use lanradio_timetable::{Action, Edit, Rule, RuleId, Timetable};
use lanradio_wire::site::{Key, Value};

const MUSIC: RuleId = RuleId(1);

/// A site with a pair for these rooms, or for the main station.
fn site_with_pair(rooms: &str) -> Site {
    let station = if rooms.is_empty() { r#""""# } else { "null" };
    let common = format!(r#""when":"daily 07:00-07:30","rooms":[{rooms}],"label":"Wake up""#);
    let rows = [
        format!(r#"{{{common},"do":{{"play":{{"music":"Jazz","shuffle":false}}}},"ramp":"2m"}}"#),
        format!(r#"{{{common},"do":{{"volume":15}},"station":{station}}}"#),
    ];
    let field = |(row, text)| {
        let key = Key::new("rules", &RuleId(row).to_string(), "rule");
        (key, Some(Value::Text(text)))
    };
    let mut site = Site::new("UTC", []);
    site.write((MUSIC.0..).zip(rows).map(field).collect());
    site
}

#[track_caller]
fn only_rule(site: &Site) -> Rule {
    let [rule] = site.table().rules.try_into().unwrap();
    rule
}

#[test]
fn pair_is_one_rule_with_the_id_of_its_music() {
    for rooms in ["", r#""Upstairs""#] {
        let rule = only_rule(&site_with_pair(rooms));
        assert_eq!(
            (rule.id, rule.music(), rule.volume()),
            (MUSIC, Some("Jazz"), Some(15))
        );
    }
}

#[test]
fn every_edit_acts_on_both_halves() {
    let rule = only_rule(&site_with_pair(""));
    let later = Rule {
        when: "daily 08:00-08:30".parse().unwrap(),
        ..rule.clone()
    };
    let plain = Rule {
        music_volume: None,
        ..rule.clone()
    };
    let same_import = Edit::AddRules {
        rules: vec![rule],
        replaces: true,
        zone: None,
    };
    for (edit, volumes) in [
        (Edit::ChangeRule(later), &[Some(15)][..]),
        (Edit::ChangeRule(plain), &[None]),
        (Edit::EnableRules(vec![MUSIC], false), &[Some(15)]),
        (Edit::RemoveRules(vec![MUSIC]), &[]),
        (same_import, &[Some(15)]),
    ] {
        let mut site = site_with_pair("");
        site.edit(edit.clone()).unwrap();
        let left = Vec::from_iter(site.table().rules.iter().map(Rule::volume));
        assert_eq!(left, volumes, "{edit:?}");
    }
}

#[test]
fn backup_has_one_rule_and_does_not_split_the_pair_that_it_is_restored_over() {
    let old = site_with_pair("");
    let backup = Timetable::backup(&old.document);
    assert_eq!(
        backup
            .iter()
            .filter(|(key, _)| key.table == "rules")
            .count(),
        1
    );
    for mut site in [Site::empty(), old.clone()] {
        let values = backup.iter().cloned();
        site.write(values.map(|(key, value)| (key, Some(value))).collect());
        assert_eq!(only_rule(&site), only_rule(&old));
    }
}

#[test]
fn volume_rule_that_is_added_by_itself_stays_a_rule_of_its_own() {
    let music = Rule {
        music_volume: None,
        ramp: None,
        ..only_rule(&site_with_pair(r#""Upstairs""#))
    };
    let volume = Rule {
        action: Action::Volume(15),
        ..music.clone()
    };
    assert_eq!(Site::new("UTC", [music, volume]).table().rules.len(), 2);
}
