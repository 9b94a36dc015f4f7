//! Tests of the times at which rules are due, including around daylight saving changes.

use jiff::civil::date;
use jiff::{SignedDuration, Timestamp};
use proptest::prelude::*;

use crate::site::{Site, at, bell, volume};
use lanradio_timetable::{Edge, Edit, MAX_RULES, Occurrence, Rule};

const BERLIN: &str = "Europe/Berlin";

/// The occurrences that belong to a date, as the site's clocks show them.
fn day(site: &Site, date: &str) -> Vec<String> {
    let table = site.table();
    let shown = |one: Occurrence<'_>| {
        let zone = table.zone.as_ref().unwrap();
        let offset = zone.to_offset(one.at).seconds() / 60;
        let end = if one.edge == Edge::End { " end" } else { "" };
        let time = zone.to_datetime(one.at).strftime("%d %H:%M");
        format!("{time}{:+03}{:02}{end}", offset / 60, offset.abs() % 60)
    };
    table.day_iter(date.parse().unwrap()).map(shown).collect()
}

fn one_rule(zone: &str, rule: Rule, date: &str) -> Vec<String> {
    day(&Site::new(zone, [rule]), date)
}

#[test]
fn skipped_time_is_due_at_the_change() {
    for (zone, when, date, due) in [
        (BERLIN, "02:30", "2027-03-28", "28 03:00+0200"),
        (BERLIN, "02:00", "2027-03-28", "28 03:00+0200"),
        ("America/Havana", "00:00", "2027-03-14", "14 01:00-0400"),
        ("America/Nuuk", "23:30", "2027-03-27", "28 00:00-0100"),
        (
            "Australia/Lord_Howe",
            "02:15",
            "2027-10-03",
            "03 02:30+1100",
        ),
        ("Pacific/Apia", "08:00", "2011-12-30", "31 00:00+1400"),
    ] {
        assert_eq!(one_rule(zone, bell(when), date), [due]);
    }
    assert_eq!(
        one_rule(BERLIN, bell("01:40-03:20 every 20m"), "2027-03-28"),
        ["28 01:40+0100", "28 03:00+0200", "28 03:20+0200"]
    );
    assert!(one_rule(BERLIN, volume("02:10-02:50"), "2027-03-28").is_empty());
}

#[test]
fn repeated_time_is_due_the_first_time() {
    assert_eq!(
        one_rule(BERLIN, bell("02:00-03:00 every 30m"), "2027-10-31"),
        ["31 02:00+0200", "31 02:30+0200", "31 03:00+0100"]
    );
    assert_eq!(
        one_rule("Australia/Lord_Howe", bell("01:45"), "2027-04-04"),
        ["04 01:45+1100"]
    );
}

#[test]
fn overnight_rule_belongs_to_the_day_of_its_start() {
    let mut site = Site::new(BERLIN, [volume("fri 22:00-02:00"), volume("sat 02:00")]);
    site.assign("holiday", "2027-03-13");
    assert_eq!(
        day(&site, "2027-03-12"),
        ["12 22:00+0100", "13 02:00+0100 end"]
    );
    let table = site.table();
    let night = table.between(at("2027-03-06T00:00Z"), at("2027-03-06T01:00Z"), |_| true);
    assert_eq!(
        Vec::from_iter(night.map(|one| one.edge)),
        [Edge::End, Edge::Start]
    );
    assert_eq!(
        one_rule("UTC", bell("00:00-24:00 every 12h"), "2027-03-01"),
        ["01 00:00+0000", "01 12:00+0000"]
    );
}

#[test]
fn date_beats_shorter_range_beats_longer_range_beats_weekday() {
    let mut site = Site::new(BERLIN, []);
    site.assign("exam", "2027-03-10");
    site.assign("normal", "2027-03-09..2027-03-11");
    site.assign("holiday", "2027-03-08..2027-03-19");
    site.assign("short", "wed");
    site.assign("late", "tue-thu");
    let calendar = site.table().calendar;
    let types = [1, 2, 3, 9, 10, 17, 24].map(|day| calendar.day(date(2027, 3, day)).0.to_string());
    assert_eq!(
        types,
        [
            "normal", "late", "short", "normal", "exam", "holiday", "short"
        ]
    );
}

#[test]
fn special_day_has_its_own_rules_and_a_silent_one_no_bells() {
    let bells = [
        "08:00",
        "short 09:00",
        "any 10:00",
        "2027-03-01..2027-03-09 11:00",
    ]
    .map(bell);
    let mut site = Site::new("UTC", bells.into_iter().chain([volume("12:00")]));
    site.assign("short", "tue");
    site.assign("holiday", "wed");
    site.edit(Edit::Silence(date(2027, 3, 4), true)).unwrap();
    let hours =
        |date: &str| Vec::from_iter(day(&site, date).iter().map(|time| &time[3..5])).join(" ");
    assert_eq!(
        [1, 2, 3, 4].map(|day| hours(&format!("2027-03-0{day}"))),
        ["08 10 11 12", "09 10 11", "10 11", "12"]
    );
}

#[test]
fn silent_date_lasts_from_midnight_to_midnight() {
    let mut site = Site::new("UTC", [bell("22:00-02:00 every 2h")]);
    site.edit(Edit::Silence(date(2027, 3, 2), true)).unwrap();
    assert_eq!(day(&site, "2027-03-01"), ["01 22:00+0000"]);
    assert_eq!(day(&site, "2027-03-02"), ["03 00:00+0000", "03 02:00+0000"]);
    assert_eq!(site.table().day_count(date(2027, 3, 2)), 2);
}

#[test]
#[ignore = "slow"]
fn search_for_occurrences_is_lazy() {
    let dense = (0..MAX_RULES).map(|n| Rule {
        label: n.to_string(),
        ..bell("00:00-24:00 every 10s")
    });
    let table = Site::new(BERLIN, dense).table();
    // Listing all occurrences of these days would take minutes.
    for hour in 0..24 {
        let after = at("2027-03-01T00:00:05Z") + SignedDuration::from_hours(hour);
        let next = table
            .between(after, Timestamp::MAX, |_| true)
            .next()
            .unwrap();
        assert_eq!(next.at, after + SignedDuration::from_secs(5));
    }
    assert_eq!(table.day_count(date(2027, 3, 1)), MAX_RULES * 8_640);
}

#[test]
#[ignore = "slow"]
fn search_ends_when_nothing_can_be_due_any_more() {
    let mut site = Site::new(BERLIN, [bell("exam 08:00"), bell("2027-01-01 08:00")]);
    let count = |site: &Site, after| {
        site.table()
            .between(after, Timestamp::MAX, |_| true)
            .count()
    };
    assert_eq!(count(&site, at("2027-03-01T00:00Z")), 0);
    site.assign("exam", "2030-06-03");
    assert_eq!(count(&site, at("2027-03-01T00:00Z")), 1);
    assert_eq!(count(&site, Timestamp::MIN), 2);
    site.add([volume("22:00-02:00")], false).unwrap();
    assert_eq!(count(&site, Timestamp::MAX), 0);
    assert!(count(&site, Timestamp::MAX - SignedDuration::from_hours(72)) > 0);
}

/// Time zones, each with an instant at which its offset changes.
const CHANGES: [(&str, &str); 8] = [
    (BERLIN, "2027-03-28T01:00Z"),
    (BERLIN, "2027-10-31T01:00Z"),
    ("America/Nuuk", "2027-03-28T01:00Z"),
    ("America/Nuuk", "2027-10-31T01:00Z"),
    ("America/Havana", "2027-03-14T05:00Z"),
    ("Australia/Lord_Howe", "2027-10-02T15:30Z"),
    ("America/St_Johns", "2010-11-07T02:31Z"),
    ("Pacific/Apia", "2011-12-30T10:00Z"),
];

proptest! {
    #[test]
    fn piecewise_search_agrees_with_the_daily_lists(
        (zone, change) in prop::sample::select(&CHANGES[..]),
        times in prop::collection::vec("(0[0-3]|23):[03]0(-(0[0-3]|23):[01]5( every 5m)?)?", 1..5),
        mut cuts_min in prop::collection::vec(-200..200_i64, 2..8),
    ) {
        let rules = times.iter().map(|when| if when.contains("every") { bell(when) } else { volume(when) });
        let table = Site::new(zone, rules).table();
        cuts_min.sort();
        let cuts = Vec::from_iter(cuts_min.iter().map(|cut| at(change) + SignedDuration::from_mins(*cut)));
        let found = Vec::from_iter(cuts.windows(2).flat_map(|piece| table.between(piece[0], piece[1], |_| true)));
        let first = table.zone.as_ref().unwrap().to_datetime(at(change) - SignedDuration::from_hours(96)).date();
        let days = first.series(jiff::Span::new().days(1)).take(9);
        let mut listed = Vec::from_iter(days.flat_map(|date| table.day(date)));
        listed.retain(|one| cuts[0] < one.at && one.at <= cuts[cuts.len() - 1]);
        listed.sort_by_key(|one| (one.at, one.edge, one.local, one.rule.id));
        prop_assert_eq!(found, listed);
    }
}
