//! What an edit changes without naming it.

use crate::site::{Site, bell, special};
use lanradio_timetable::{Edit, Refusal, Rule, WhichDay};

#[test]
fn adding_rules_lists_those_that_it_switches_or_removes() {
    let disabled = |when| Rule {
        is_enabled: false,
        ..bell(when)
    };
    let mut site = Site::new(
        "UTC",
        [
            disabled("daily 08:00"),
            bell("daily 09:00"),
            bell("daily 10:00"),
        ],
    );
    let sheet = || {
        [
            bell("daily 08:00"),
            disabled("daily 09:00"),
            bell("daily 11:00"),
        ]
    };
    let expected = [
        "These disabled rules are enabled again: daily 08:00.",
        "These rules are disabled: daily 09:00.",
        "These rules are not in the file, and are removed: daily 10:00.",
    ];
    assert_eq!(site.add(sheet(), true).unwrap().side_effects, expected);
    assert!(site.add(sheet(), true).unwrap().side_effects.is_empty());
}

#[test]
fn special_day_lists_the_dated_ones_that_it_replaces_or_hides() {
    let mut site = Site::new("UTC", []);
    site.assign("short", "wed");
    site.assign("holiday", "2027-04-01..2027-04-09");
    site.assign("holiday", "2027-05-03");
    for (day_type, days, lost) in [
        ("exam", "2027-05-03", Some("holiday (2027-05-03)")),
        (
            "exam",
            "2027-04-05",
            Some("holiday (2027-04-01..2027-04-09)"),
        ),
        ("exam", "wed", Some("short (wed)")),
        ("holiday", "2027-04-05", None),
        ("holiday", "2027-05-03", None),
        ("holiday", "2027-06-02", None),
    ] {
        let edit = Edit::AssignDays(vec![special(day_type, days)]);
        let expected =
            lost.map(|day| format!("These special days give way, wholly or in part: {day}."));
        let effect = site.clone().edit(edit).unwrap();
        assert_eq!(
            effect.side_effects,
            Vec::from_iter(expected),
            "{day_type} {days}"
        );
    }
}

#[test]
fn special_day_is_moved_in_one_edit_unless_it_has_gone() {
    let mut site = Site::new("UTC", []);
    site.assign("holiday", "2027-05-03");
    let moved = special("exam", "2027-05-04");
    let edit = Edit::ChangeDay("2027-05-03".parse().unwrap(), vec![moved.clone()]);
    assert!(site.edit(edit.clone()).unwrap().side_effects.is_empty());
    assert_eq!(site.table().calendar.special, [moved]);
    assert!(site.edit(edit).is_err());
}

/// The id of the special day with these days, as a client sends it back.
fn id_of(site: &Site, days: &str) -> WhichDay {
    let id = site.table().day_ids[&days.parse().unwrap()];
    id.to_string().parse().unwrap()
}

#[test]
fn special_day_keeps_its_id_wherever_it_moves() {
    let mut site = Site::new("UTC", []);
    site.assign("holiday", "2027-05-03");
    site.assign("exam", "2027-06-01");
    let id = id_of(&site, "2027-05-03");
    for (wanted, heir) in [
        (&["2027-05-03..2027-05-05"][..], "2027-05-03..2027-05-05"),
        (&["2027-06-01"], "2027-06-01"),
        (&["wed", "fri"], "wed"),
        (&["mon", "wed"], "wed"),
    ] {
        let days = wanted.iter().map(|days| special("holiday", days));
        site.edit(Edit::ChangeDay(id, days.collect())).unwrap();
        assert_eq!(id_of(&site, heir), id, "{wanted:?}");
    }
    let effect = site.edit(Edit::UnassignDays(id)).unwrap();
    assert_eq!(effect.what.unwrap(), "removed the special day wed");
    let left = ["mon", "fri"].map(|days| special("holiday", days));
    assert_eq!(site.table().calendar.special.len(), left.len());
    assert!(
        left.iter()
            .all(|day| site.table().calendar.special.contains(day))
    );
    let again = site.edit(Edit::UnassignDays(id));
    assert!(matches!(again, Err(Refusal::NotFound(_))));
}

#[test]
fn special_day_that_is_moved_on_both_sides_of_a_partition_stays_one() {
    let mut left = Site::new("UTC", []);
    left.assign("holiday", "2027-05-03");
    let id = id_of(&left, "2027-05-03");
    let mut right = left.fork();
    for (site, days) in [(&mut left, "2027-05-04"), (&mut right, "2027-05-05")] {
        let edit = Edit::ChangeDay(id, vec![special("holiday", days)]);
        site.edit(edit).unwrap();
    }
    left.merge(&right);
    assert_eq!(left.table().calendar.special.len(), 1);
}
