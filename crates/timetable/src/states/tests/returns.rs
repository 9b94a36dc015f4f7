//! The end of temporary moves.

use super::{Site, at, play};
use crate::Action;
use crate::states::{has_opening_hours, way_back};
use lanradio_wire::NodeId;
use lanradio_wire::site::{Key, SpeakerId, Value};

/// A site that is open from 08:00 to 23:00, and from which a room was moved away at 15:00.
fn cafe() -> Site {
    let mut site = Site::new(1, "1 07:00", &[("daily 08:00-23:00", play("jazz"))]);
    site.run("1 15:00");
    move_away(&mut site, true);
    site
}

fn move_away(site: &mut Site, has_time: bool) {
    let document = &mut site.nodes[0].document;
    let time = has_time.then(|| site.time.at(site.now));
    let since_us = way_back(&site.table, document, "", time).unwrap().since_us;
    let changes = [
        ("station", "news".into()),
        ("way_back", format!("{since_us} ")),
    ]
    .map(|(column, text)| {
        let key = Key::new("speakers", &SpeakerId(9).to_string(), column);
        (key, Some(Value::Text(text)))
    });
    for (key, field) in document.stamp(changes.into(), NodeId(0), None).unwrap() {
        document.merge(&key, &field);
    }
}

/// Runs until this time, and returns when the room was moved back meanwhile.
fn returns(site: &mut Site, until: &str) -> Vec<String> {
    site.run(until);
    let log = site.log.drain(..);
    log.filter_map(|line| Some(line.strip_suffix(" 0 returns")?.into()))
        .collect()
}

#[test]
fn room_returns_once_at_the_next_end_or_start_of_the_music() {
    let mut site = cafe();
    site.add("daily 17:00-18:00", Action::Volume(30));
    assert_eq!(returns(&mut site, "2 01:00"), ["1 23:00:00"]);
    move_away(&mut site, true);
    assert_eq!(returns(&mut site, "4 12:00"), ["2 08:00:00"]);
}

#[test]
fn room_returns_at_the_closing_time_as_it_is_now() {
    let mut site = cafe();
    site.run("1 16:00");
    site.change(0, |rule| rule.action = play("rock"));
    site.run("1 17:00");
    site.change(0, |rule| rule.when = "daily 08:00-21:00".parse().unwrap());
    assert_eq!(returns(&mut site, "2 12:00"), ["1 21:00:00"]);
}

#[test]
fn edit_that_closes_at_once_brings_the_room_back() {
    let mut site = cafe();
    site.run("1 16:00");
    site.change(0, |rule| rule.when = "daily 08:00-14:00".parse().unwrap());
    assert_eq!(returns(&mut site, "1 17:00"), ["1 16:00:00"]);
}

#[test]
fn disabling_the_open_hours_brings_the_room_back() {
    let mut site = cafe();
    site.run("1 16:00");
    site.change(0, |rule| rule.is_enabled = false);
    assert_eq!(returns(&mut site, "1 17:00"), ["1 16:00:00"]);
}

#[test]
fn room_stays_while_its_home_has_no_opening_hours() {
    let mut site = cafe();
    site.run("1 16:00");
    site.change(0, |rule| rule.is_enabled = false);
    // Nodes that start with the rule disabled see no end of its span.
    for n in 0..site.nodes.len() {
        site.boot(n);
    }
    assert!(!has_opening_hours(&site.table, "", Some(at("1 16:00"))));
    assert_eq!(returns(&mut site, "3 07:00"), [""; 0]);
    site.change(0, |rule| rule.is_enabled = true);
    assert_eq!(returns(&mut site, "3 12:00"), ["3 08:00:00"]);
}

#[test]
fn only_music_that_is_still_to_come_counts_as_opening_hours() {
    let rules = [
        ("2027-03-02 08:00-09:00", play("jazz")),
        ("daily 20:00", Action::Volume(30)),
    ];
    let site = Site::new(1, "1 07:00", &rules);
    assert!(has_opening_hours(&site.table, "", Some(at("2 08:30"))));
    assert!(!has_opening_hours(&site.table, "", Some(at("2 09:30"))));
    assert!(!has_opening_hours(&site.table, "bar", Some(at("2 08:30"))));
}

#[test]
fn boundary_that_passes_during_a_power_cut_counts_even_if_the_music_plays_again() {
    let mut site = cafe();
    site.run("1 16:00");
    site.cut_power();
    site.run("2 15:00");
    site.boot(0);
    assert_eq!(returns(&mut site, "2 16:00"), ["2 15:00:03"]);
}

#[test]
fn only_a_clock_that_is_set_back_far_ends_the_move() {
    let mut site = cafe();
    site.run("1 15:01");
    site.set_clock("1 14:58");
    assert_eq!(returns(&mut site, "1 15:10"), [""; 0]);
    site.set_clock("1 12:00");
    assert_eq!(returns(&mut site, "1 13:00"), ["1 12:00:00"]);
}

#[test]
fn move_without_a_trusted_time_lasts_until_a_boundary_that_has_not_been_applied() {
    let mut site = Site::new(1, "1 07:00", &[("daily 08:00-23:00", play("jazz"))]);
    site.run("1 15:00");
    move_away(&mut site, false);
    assert_eq!(returns(&mut site, "2 01:00"), ["1 23:00:00"]);
}
