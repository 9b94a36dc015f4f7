//! Tests of edits, their limits, and their merging after a partition.

use jiff::civil::date;
use jiff::tz::TimeZone;
use jiff::{SignedDuration, ToSpan};

use crate::site::{Site, at, bell, special, volume};
use lanradio_timetable::states::MAX_STATIONS;
use lanradio_timetable::{
    Action, Alarm, Edit, MAX_RULES, MAX_SOUNDS, MAX_SOUNDS_BYTES, MAX_SPECIAL_DAYS, Refusal, Rule,
    RuleId, Sound, SoundId, Timetable,
};
use lanradio_wire::site::{Key, Value};

fn distinct(name: &str, count: usize) -> Vec<Rule> {
    let rule = |n| Rule {
        rooms: vec![format!("{name} {n}")],
        ..bell("08:00")
    };
    (0..count).map(rule).collect()
}

fn sound(name: &str, bytes: u32) -> Edit {
    Edit::PutSound(Sound {
        name: name.into(),
        id: SoundId([7; 16]),
        frames: 50,
        bytes,
    })
}

fn is_full<T>(result: Result<T, Refusal>) -> bool {
    matches!(result, Err(Refusal::Full(_)))
}

#[test]
fn first_rule_sets_the_zone_and_is_stored_whole() {
    let mut site = Site::empty();
    let rule = Rule {
        action: Action::Play {
            music: "Café \"Jazz\"".into(),
            shuffle: true,
        },
        station: Some(String::new()),
        label: "Open".into(),
        is_enabled: false,
        ..bell("any 08:00-23:00")
    };
    assert!(site.add([rule.clone()], false).is_err());
    let ids = ["Europe/Berlin", "Asia/Tokyo"].map(|zone| {
        let (rules, zone) = (vec![rule.clone()], TimeZone::get(zone).ok());
        site.edit(Edit::AddRules {
            rules,
            replaces: false,
            zone,
        })
        .unwrap()
        .rules[0]
    });
    assert_eq!(site.table().zone_name.unwrap(), "Europe/Berlin");
    assert_eq!(
        site.table().rules,
        [Rule {
            id: ids[1],
            since: site.now,
            ..rule
        }]
    );
}

#[test]
fn import_keeps_existing_rules_that_it_also_contains() {
    let mut site = Site::new("UTC", ["08:00", "09:00"].map(bell));
    let before = site.table();
    site.now = Some(at("2027-04-01T00:00Z"));
    let effect = site
        .add(["10:00", "08:00", "10:00"].map(bell), true)
        .unwrap();
    let after = site.table();
    assert_eq!((effect.added, effect.removed), (1, 1));
    assert_eq!(effect.rules, [1, 0, 1].map(|index| after.rules[index].id));
    assert_eq!(after.rules[0], before.rules[0]);
    assert!(site.add(after.rules, true).unwrap().changes.is_empty());
}

#[test]
fn import_reports_the_rules_that_it_enables() {
    let mut site = Site::new("UTC", ["08:00", "mon 09:00", "10:00"].map(bell));
    let ids = Vec::from_iter(site.table().rules.iter().map(|rule| rule.id));
    let disable = Edit::EnableRules(ids[..2].to_vec(), false);
    site.edit(disable).unwrap();
    let effect = site.add(["08:00", "tue 09:00", "10:00"].map(bell), true);
    assert_eq!(effect.unwrap().enabled, ids[..2]);
}

#[test]
fn imported_rule_keeps_the_id_of_the_rule_that_it_replaces() {
    let mut site = Site::new(
        "UTC",
        ["mon 08:00-23:00", "tue 08:00-23:00", "wed 08:00-23:00"].map(volume),
    );
    let old = site.table().rules;
    site.now = Some(at("2027-04-01T00:00Z"));
    let labelled = Rule {
        label: "Open".into(),
        ..volume("wed 08:00-23:00")
    };
    let rules = [
        labelled,
        volume("tue 08:00-12:00"),
        volume("sat 08:00-12:00"),
    ];
    assert_eq!(
        site.add(rules, true).unwrap().rules,
        [2, 1, 0].map(|index| old[index].id)
    );
    let since = Vec::from_iter(site.table().rules.iter().map(|rule| rule.since));
    assert_eq!(since, [site.now, site.now, old[2].since]);
}

#[test]
fn alarm_that_nobody_would_hear_is_refused() {
    let alarm = Alarm {
        sound: "siren".into(),
        volume: 0,
        start_us: 0,
    };
    assert!(Site::empty().edit(Edit::Alarm(Some(alarm))).is_err());
}

#[test]
fn scheduled_since_is_kept_while_only_the_volume_changes() {
    let at_volume = |percent| Rule {
        action: Action::Volume(percent),
        ..bell("08:00")
    };
    let mut site = Site::new("UTC", [at_volume(10)]);
    let Rule { id, since, .. } = site.table().rules[0];
    assert!(since.is_some());
    site.now = Some(at("2027-04-01T00:00Z"));
    for percent in [20, 30] {
        site.edit(Edit::ChangeRule(Rule {
            id,
            ..at_volume(percent)
        }))
        .unwrap();
        let stored = &site.table().rules[0];
        assert_eq!((stored.since, stored.scheduled_since), (site.now, since));
    }
    site.edit(Edit::EnableRules(vec![id], false)).unwrap();
    assert_eq!(site.table().rules[0].scheduled_since, None);
}

#[test]
fn since_changes_only_when_the_effect_of_a_rule_changes() {
    let rooms = vec!["Hall".into(), "Gym".into()];
    let mut site = Site::new(
        "UTC",
        [Rule {
            rooms,
            ..bell("08:00")
        }],
    );
    let old = site.table().rules[0].clone();
    site.now = Some(at("2027-04-01T00:00Z"));
    site.edit(Edit::ChangeRule(Rule {
        label: "First".into(),
        ..old.clone()
    }))
    .unwrap();

    let new = &site.table().rules[0];
    assert_eq!((new.since, &*new.label), (old.since, "First"));
    site.edit(Edit::EnableRules(vec![old.id], false)).unwrap();
    assert_eq!(site.table().rules[0].since, site.now);
    assert!(
        site.edit(Edit::ChangeRule(Rule {
            id: old.id,
            ..bell("mno 08:00")
        }))
        .is_err()
    );
    let unknown = site.edit(Edit::RemoveRules(vec![old.id, RuleId(1 << 30)]));
    assert!(matches!(unknown, Err(Refusal::NotFound(_))));
}

#[test]
#[ignore = "slow"]
fn repeated_full_imports_do_not_exhaust_the_table() {
    let mut site = Site::new("UTC", []);
    for round in 0..6 {
        site.add(distinct(&round.to_string(), MAX_RULES), true)
            .unwrap();
        assert_eq!(site.table().rules.len(), MAX_RULES);
    }
    assert_eq!(site.document.keys("rules").count(), 2 * MAX_RULES);
    assert!(is_full(site.add([bell("09:00")], false)));
    assert!(is_full(site.add(distinct("new", MAX_RULES + 1), true)));
}

#[test]
fn additions_on_both_sides_of_a_partition_survive() {
    let mut worn = Site::new("UTC", distinct("first", MAX_RULES));
    worn.add(distinct("second", MAX_RULES), true).unwrap();
    worn.add([], true).unwrap();
    for mut left in [Site::new("UTC", []), worn] {
        let mut right = left.fork();
        for (side, name) in [(&mut left, "left"), (&mut right, "right")] {
            side.add(distinct(name, 100), false).unwrap();
            side.edit(sound(name, 1)).unwrap();
            side.edit(sound("both", 1)).unwrap();
            side.assign(name, "wed");
        }
        left.merge(&right);
        let table = left.table();
        assert_eq!(
            (
                table.rules.len(),
                table.sounds.len(),
                table.calendar.special.len()
            ),
            (200, 3, 1)
        );
        left.edit(Edit::UnassignDays("wed".parse().unwrap()))
            .unwrap();
        left.edit(Edit::RemoveSound("BOTH".into())).unwrap();
        assert_eq!(
            (
                left.table().sounds.len(),
                left.table().calendar.special.len()
            ),
            (2, 0)
        );
    }
}

#[test]
fn site_beyond_its_limit_can_still_be_replaced() {
    let mut left = Site::new("UTC", []);
    let mut right = left.fork();
    left.add(distinct("left", MAX_RULES), false).unwrap();
    right.add(distinct("right", MAX_RULES), false).unwrap();
    left.merge(&right);
    left.add(distinct("new", 10), true).unwrap();
    assert_eq!(left.table().rules.len(), 10);
}

#[test]
fn music_on_too_many_stations_is_refused() {
    let music = |station: usize| Rule {
        action: Action::Play {
            music: "Jazz".into(),
            shuffle: false,
        },
        station: Some(station.to_string()),
        ..bell("08:00")
    };
    let mut site = Site::new("UTC", (0..MAX_STATIONS).map(music));
    assert!(is_full(site.add([music(MAX_STATIONS)], false)));
    let id = site.table().rules[0].id;
    site.edit(Edit::ChangeRule(Rule {
        id,
        ..music(MAX_STATIONS)
    }))
    .unwrap();
}

#[test]
fn past_special_days_are_evicted_for_new_ones() {
    let mut site = Site::new("UTC", []);
    let dates = date(2027, 3, 1).series(1.day()).take(MAX_SPECIAL_DAYS);
    site.edit(Edit::AssignDays(
        dates
            .map(|date| special("exam", &date.to_string()))
            .collect(),
    ))
    .unwrap();
    let more = Edit::AssignDays(vec![special("short", "wed")]);
    assert!(is_full(site.edit(more.clone())));
    site.assign("holiday", "2027-03-02");
    site.now = Some(at("2027-03-09T00:00Z"));
    site.edit(more).unwrap();
    let days = site.table().calendar.special;
    assert_eq!(days.len(), MAX_SPECIAL_DAYS);
    assert_eq!(
        days[..2],
        [special("short", "wed"), special("holiday", "2027-03-02")]
    );
}

#[test]
fn silent_dates_never_fill_the_table() {
    let mut site = Site::new("UTC", []);
    for date in date(2027, 3, 1).series(1.day()).take(800) {
        site.edit(Edit::Silence(date, true)).unwrap();
        site.now = site.now.map(|now| now + SignedDuration::from_hours(24));
    }
    assert_eq!(site.table().calendar.silent.len(), 366);
    let summer = date(2029, 7, 1);
    site.edit(Edit::Silence(summer, true)).unwrap();
    assert!(site.edit(Edit::Silence(date(2030, 7, 1), true)).is_err());
    site.edit(Edit::Silence(date(2030, 7, 1), false)).unwrap();
    assert!(site.table().calendar.is_silent(summer));
    site.edit(Edit::Silence(summer, false)).unwrap();
    assert!(!site.table().calendar.is_silent(summer));
}

#[test]
#[ignore = "slow"]
fn sounds_have_limits_and_stay_while_they_are_used() {
    let mut site = Site::new(
        "UTC",
        [Rule {
            action: Action::Announce("0".into()),
            ..bell("08:00")
        }],
    );
    for name in 0..MAX_SOUNDS {
        site.edit(sound(&name.to_string(), 1)).unwrap();
    }
    assert!(is_full(site.edit(sound("more", 1))));
    assert!(is_full(site.edit(sound("0", MAX_SOUNDS_BYTES as u32))));
    let alarm = Alarm {
        sound: "1".into(),
        volume: 100,
        start_us: 5,
    };
    site.edit(Edit::Alarm(Some(alarm.clone()))).unwrap();
    assert_eq!(site.table().alarm, Some(alarm));
    for used in ["0", "1", "bell", "unknown"] {
        assert!(site.edit(Edit::RemoveSound(used.into())).is_err());
    }
    site.edit(Edit::Alarm(None)).unwrap();
    for _ in 0..5 * MAX_SOUNDS {
        site.edit(Edit::RemoveSound("1".into())).unwrap();
        site.edit(sound("1", 1)).unwrap();
    }
    assert_eq!(site.document.keys("sounds").count(), 4 * MAX_SOUNDS);
}

#[test]
fn invalid_values_are_ignored() {
    let mut site = Site::empty();
    let text = |text: &str| Value::Text(text.into());
    let values = [
        ("rules", "000001", "rule", Value::Number(1)),
        (
            "rules",
            "000002",
            "rule",
            text(r#"{"when":"08:00","do":{"dance":1}}"#),
        ),
        (
            "rules",
            "000003",
            "rule",
            text(r#"{"when":"08:00","do":{"volume":999}}"#),
        ),
        (
            "rules",
            "4",
            "rule",
            text(r#"{"when":"08:00","do":{"volume":9}}"#),
        ),
        (
            "days",
            "000001",
            "day",
            text(r#"{"days":"9999-12-31","type":"x"}"#),
        ),
        ("sounds", "000001", "sound", text("{}")),
        ("timetable", "site", "zone", text("../../zone")),
        ("timetable", "silent", "03-01", text("2027-03-02")),
        ("alarm", "site", "alarm", Value::Flag(true)),
    ];
    for (table, row, column, value) in values {
        let key = Key::new(table, row, column);
        assert!(!Timetable::is_valid(&key, &value));
        site.write(vec![(key, Some(value))]);
    }
    assert_eq!(site.table(), Timetable::default());
}

#[test]
fn backup_restores_everything_but_the_alarm() {
    let mut site = Site::new("Europe/Berlin", [bell("08:00")]);
    site.assign("short", "wed");
    site.edit(sound("gong.mp3", 9)).unwrap();
    site.edit(Edit::Silence(date(2027, 3, 4), true)).unwrap();
    let table = site.table();
    let digest = Timetable::digest(&site.document);
    site.edit(Edit::Alarm(Some(Alarm {
        sound: "siren".into(),
        volume: 100,
        start_us: 0,
    })))
    .unwrap();
    assert_ne!(Timetable::digest(&site.document), digest);
    let mut backup = Timetable::backup(&site.document);
    backup.retain(|(key, _)| key.table != "settings");
    assert!(
        backup
            .iter()
            .all(|(key, value)| Timetable::is_valid(key, value))
    );
    let mut restored = Site::empty();
    restored.write(
        backup
            .into_iter()
            .map(|(key, value)| (key, Some(value)))
            .collect(),
    );
    assert_eq!(restored.table(), table);
}

#[test]
fn backup_is_refused_if_it_would_add_rules_beyond_the_limit() {
    let site_with = |count: usize, author| {
        let mut site = Site::new("UTC", []);
        site.author = author;
        let times = (0..count).map(|n| format!("08:{:02}:{:02}", n / 60, n % 60));
        site.add(times.map(|time| bell(&time)), false).unwrap();
        site
    };
    let restore = |from: &Site, to: &Site| {
        let values = lanradio_core::site::backup(&from.document);
        lanradio_timetable::Timetable::check_backup(&to.document, &values)
    };
    let (mut full, other) = (site_with(MAX_RULES, 1), site_with(1, 2));
    assert!(matches!(restore(&other, &full), Err(Refusal::Full(_))));
    assert!(matches!(restore(&full, &other), Err(Refusal::Full(_))));
    // A site that a partition has taken beyond the limit can still be restored.
    full.merge(&other);
    assert_eq!(restore(&full, &full), Ok(()));
    assert_eq!(restore(&full, &Site::empty()), Ok(()));
}
