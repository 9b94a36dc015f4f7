//! Tests of scheduled changes to a room's volume.

use super::Site;
use crate::Action::Volume;

#[test]
fn a_single_time_holds_from_the_day_on_which_it_was_added() {
    let mut site = Site::new(1, "1 12:00", &[("22:00", Volume(30))]);
    site.expect("1 13:00", &[]);
    site.add("08:00", Volume(60));
    site.expect(
        "2 09:00",
        &[
            "1 13:00:00 0 volume 60",
            "1 22:00:00 0 volume 30",
            "2 08:00:00 0 volume 60",
        ],
    );
}

#[test]
fn the_end_of_a_span_restores_a_manual_volume_and_not_the_scheduled_one_before_that() {
    let rules = [("mon 08:00", Volume(60)), ("12:00-14:00", Volume(80))];
    let mut site = Site::new(1, "1 07:00", &rules);
    site.run("6 11:00");
    site.log.clear();
    site.set_volume(0, 50);
    site.expect(
        "6 15:00",
        &["6 12:00:00 0 volume 80", "6 14:00:00 0 volume 50"],
    );
}

#[test]
fn the_volume_from_before_adjacent_spans_is_restored_even_after_a_restart() {
    let rules = [("20:00-22:00", Volume(50)), ("22:00-06:00", Volume(20))];
    let mut site = Site::new(1, "1 12:00", &rules);
    site.set_volume(0, 70);
    site.expect(
        "1 23:00",
        &["1 20:00:00 0 volume 50", "1 22:00:00 0 volume 20"],
    );
    site.cut_power();
    site.expect("2 09:00", &[]);
    site.boot(0);
    site.expect("2 10:00", &["2 09:00:00 0 volume 70"]);
}

#[test]
fn a_change_by_hand_survives_edits_clock_steps_and_the_restart_of_a_resident() {
    let mut site = Site::new(2, "1 07:00", &[("08:00", Volume(60))]);
    site.nodes[1].presence.is_resident = false;
    site.expect(
        "1 08:00:30",
        &["1 08:00:00 0 volume 60", "1 08:00:00 1 volume 60"],
    );
    for n in 0..2 {
        site.set_volume(n, 20);
    }
    site.set_clock("1 07:59");
    site.expect("1 09:00", &[]);
    site.add("22:00", Volume(30));
    site.change(0, |rule| rule.label = "Morning".into());
    site.expect("1 10:00", &[]);
    for n in 0..2 {
        site.boot(n);
    }
    site.expect("1 11:00", &["1 10:00:00 1 volume 60"]);
}

#[test]
fn removing_a_span_restores_the_volume_from_before_it() {
    let rules = [("08:00-10:00", Volume(50)), ("09:00-12:00", Volume(20))];
    let mut site = Site::new(1, "1 07:00", &rules);
    site.expect(
        "1 11:00",
        &["1 08:00:00 0 volume 50", "1 09:00:00 0 volume 20"],
    );
    site.edit(|table| drop(table.rules.pop()));
    site.expect("1 11:30", &["1 11:00:00 0 volume 100"]);
    site.boot(0);
    site.expect("2 09:00", &["2 08:00:00 0 volume 50"]);
    site.edit(|table| table.rules.clear());
    site.expect("3 11:00", &["2 09:00:00 0 volume 100"]);
}

#[test]
fn disabling_a_span_returns_to_the_rule_that_still_covers_the_time() {
    for outer in ["08:00-20:00", "08:00"] {
        let rules = [(outer, Volume(50)), ("09:00-12:00", Volume(20))];
        let mut site = Site::new(1, "1 07:00", &rules);
        site.expect(
            "1 11:00",
            &["1 08:00:00 0 volume 50", "1 09:00:00 0 volume 20"],
        );
        site.change(1, |rule| rule.is_enabled = false);
        site.expect("1 13:00", &["1 11:00:00 0 volume 50"]);
    }
}

#[test]
fn a_time_that_the_clocks_skip_applies_at_the_change() {
    let rules = [("02:30", Volume(10)), ("02:10-02:20", Volume(90))];
    let mut site = Site::new(1, "28 00:00", &rules);
    site.expect("28 12:00", &["28 03:00:00 0 volume 10"]);
}

#[test]
fn a_room_that_learns_late_of_a_replaced_rule_applies_the_new_one() {
    let mut site = Site::new(1, "1 07:00", &[("08:00-23:00", Volume(40))]);
    site.expect("1 12:00", &["1 08:00:00 0 volume 40"]);
    site.add("08:00-23:00", Volume(70));
    site.edit(|table| drop(table.rules.remove(0)));
    site.set_clock("1 12:01");
    site.expect("1 13:00", &["1 12:01:00 0 volume 70"]);
}

#[test]
fn the_more_specific_of_two_simultaneous_starts_wins_whatever_their_ids() {
    let (all, station, room, rooms) = (
        (None, &[][..]),
        (Some(""), &[][..]),
        (None, &["room0"][..]),
        (None, &["room0", "attic"][..]),
    );
    let losers_and_winners = [
        [("08:00", all), ("08:00", station)],
        [("mon 08:00", station), ("08:00", rooms)],
        [("08:00", rooms), ("08:00", room)],
        [("08:00-09:00", all), ("mon 08:00", all)],
        [("mon 08:00", all), ("2027-03-01..2027-03-20 08:00", all)],
        [("any 08:00", all), ("08:00", all)],
        [("08:00", all), ("08:00-23:00", all)],
        [("08:00-23:00", all), ("08:00-12:00", all)],
    ];
    for [loser, winner] in losers_and_winners {
        for rules in [[(loser, 10), (winner, 20)], [(winner, 20), (loser, 10)]] {
            let mut site = Site::new(1, "1 07:00", &[]);
            for ((when, (station, rooms)), percent) in rules {
                let rule = site.add(when, Volume(percent));
                site.change(rule, |rule| {
                    rule.station = station.map(Into::into);
                    rule.rooms = rooms.iter().map(|room| (*room).into()).collect();
                });
            }
            site.run("1 08:30");
            assert_eq!(site.log, ["1 08:00:00 0 volume 20"], "{rules:?}");
        }
    }
}

#[test]
fn the_newer_of_two_equally_specific_rules_wins() {
    let mut site = Site::new(
        1,
        "1 07:00",
        &[("08:00", Volume(10)), ("08:00", Volume(20))],
    );
    site.expect("1 07:30", &[]);
    site.change(0, |rule| rule.action = Volume(30));
    site.expect("1 09:00", &["1 08:00:00 0 volume 30"]);
}

#[test]
fn a_new_volume_applies_at_once_although_its_rule_started_yesterday() {
    let rules = [("08:00", Volume(60)), ("22:00", Volume(30))];
    let mut site = Site::new(1, "1 07:00", &rules);
    site.nodes[0].presence.is_resident = false;
    site.expect(
        "2 00:30",
        &["1 08:00:00 0 volume 60", "1 22:00:00 0 volume 30"],
    );
    site.change(1, |rule| rule.action = Volume(20));
    site.expect("2 01:00", &["2 00:30:00 0 volume 20"]);
    site.change(0, |rule| rule.action = Volume(70));
    site.expect("2 02:00", &[]);
    site.set_volume(0, 100);
    site.boot(0);
    site.expect("2 03:00", &["2 02:00:00 0 volume 20"]);
}

#[test]
fn a_room_that_was_off_ends_a_span_whose_rule_has_since_been_moved_or_removed() {
    for is_removed in [false, true] {
        let mut site = Site::new(1, "1 12:00", &[("20:00-23:00", Volume(40))]);
        site.set_volume(0, 70);
        site.expect("1 22:30", &["1 20:00:00 0 volume 40"]);
        site.cut_power();
        site.expect("2 09:00", &[]);
        if is_removed {
            site.edit(|table| table.rules.clear());
        } else {
            site.change(0, |rule| rule.when = "21:00-23:00".parse().unwrap());
        }
        site.boot(0);
        site.expect("2 10:00", &["2 09:00:00 0 volume 70"]);
        site.boot(0);
        site.expect("2 11:00", &[]);
    }
}
