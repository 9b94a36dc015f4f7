//! What an edit changes without naming it.

use crate::site::{Site, bell, special};
use lanradio_timetable::{Edit, Rule};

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
