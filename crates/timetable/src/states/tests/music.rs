//! Tests of scheduled music, such as a café's opening hours.

use jiff::tz::TimeZone;

use super::{Failure, Fate, Site, ZONE, play};
use crate::states::{MusicKind, ShuffledLoop, Source};
use crate::{Action, DayType};
use lanradio_core::site::Radio;

/// Three rooms at noon, whose music began at 08:00.
fn cafe() -> Site {
    let mut site = Site::new(3, "1 07:00", &[("08:00-23:00", play("jazz"))]);
    site.expect("1 12:00", &["1 08:00:00 0 plays jazz"]);
    site
}

#[test]
fn one_node_applies_each_boundary_once() {
    let mut site = cafe();
    site.expect(
        "2 12:00",
        &["1 23:00:00 0 pauses", "2 08:00:00 0 plays jazz"],
    );
    site.run("27 12:00");
    assert_eq!(std::mem::take(&mut site.log).len(), 50);
    site.expect(
        "28 12:00",
        &["27 23:00:00 0 pauses", "28 08:00:00 0 plays jazz"],
    );
}

#[test]
fn adjacent_spans_switch_without_a_pause() {
    let rules = [("12:00-18:00", play("rock")), ("08:00-12:00", play("jazz"))];
    let mut site = Site::new(2, "1 07:00", &rules);
    site.expect(
        "1 20:00",
        &[
            "1 08:00:00 0 plays jazz",
            "1 12:00:00 0 plays rock",
            "1 18:00:00 0 pauses",
        ],
    );
}

#[test]
fn the_latest_start_wins_and_an_open_span_returns() {
    let mut site = cafe();
    site.add("13:00-14:00", play("rock"));
    site.add("22:00-02:00", play("funk"));
    site.expect(
        "1 15:00",
        &["1 13:00:00 0 plays rock", "1 14:00:00 0 plays jazz"],
    );
    site.expect(
        "2 03:00",
        &["1 22:00:00 0 plays funk", "2 02:00:00 0 pauses"],
    );
}

#[test]
fn music_for_a_date_beats_daily_music_that_starts_with_it() {
    let mut rules = [
        ("2027-03-01 08:00-14:00", play("carols")),
        ("08:00-23:00", play("jazz")),
    ];
    for _ in 0..2 {
        rules.reverse();
        Site::new(1, "1 07:00", &rules).expect(
            "1 15:00",
            &["1 08:00:00 0 plays carols", "1 14:00:00 0 plays jazz"],
        );
    }
}

#[test]
fn a_single_time_holds_until_the_next_boundary() {
    let mut site = cafe();
    site.add("18:00", play("lounge"));
    site.expect(
        "2 09:00",
        &[
            "1 18:00:00 0 plays lounge",
            "1 23:00:00 0 pauses",
            "2 08:00:00 0 plays jazz",
        ],
    );
}

#[test]
fn a_new_rule_applies_at_once_but_its_past_end_does_not() {
    let mut site = Site::new(2, "1 07:00", &[]);
    site.by_hand(Fate::Playing);
    site.expect("1 12:00", &[]);
    site.add("08:00-11:00", play("rock"));
    site.expect("1 12:10", &[]);
    site.add("08:00-23:00", play("jazz"));
    site.expect("1 12:20", &["1 12:10:00 0 plays jazz"]);
}

#[test]
fn removing_or_disabling_a_rule_ends_its_span() {
    let mut site = cafe();
    site.add("12:30-13:30", play("folk"));
    site.add("13:00-16:00", play("rock"));
    site.expect(
        "1 14:00",
        &["1 12:30:00 0 plays folk", "1 13:00:00 0 plays rock"],
    );
    site.edit(|table| drop(table.rules.pop()));
    site.expect("1 14:10", &["1 14:00:03 0 plays jazz"]);
    site.boot(0);
    site.expect("1 17:00", &[]);
    site.change(0, |rule| rule.is_enabled = false);
    site.expect("2 12:00", &["1 17:00:00 0 pauses"]);
}

#[test]
fn removing_the_last_rule_pauses_its_music_and_last_nights_music_does_not_return() {
    for has_single_time in [false, true] {
        let mut site = cafe();
        if has_single_time {
            site.add("mon 23:30", play("lullabies"));
        }
        site.run("2 12:00");
        site.log.clear();
        site.edit(|table| drop(table.rules.remove(0)));
        site.expect("2 13:00", &["2 12:00:00 0 pauses"]);
        site.boot(0);
        site.expect("3 13:00", &[]);
    }
}

#[test]
fn removing_a_rule_leaves_music_that_was_started_by_hand() {
    let mut site = cafe();
    let (key, value) = Source::Chosen.field(&site.nodes[0].document, "").unwrap();
    site.write(0, key, value);
    site.expect("1 12:10", &[]);
    site.edit(|table| table.rules.clear());
    site.expect("2 12:00", &[]);

    let mut site = Site::new(1, "1 07:00", &[("08:00-23:00", play("missing"))]);
    site.failure = Some(Failure::Unavailable("no such music".into()));
    site.by_hand(Fate::Playing);
    site.run("1 08:01");
    site.log.clear();
    site.edit(|table| table.rules.clear());
    site.expect("2 12:00", &[]);
}

#[test]
fn removed_rules_music_ends_when_it_returns_after_a_chosen_song() {
    let mut site = cafe();
    let record = |site: &mut Site, source: Source| {
        let (key, value) = source.field(&site.nodes[0].document, "").unwrap();
        site.write(0, key, value);
    };
    record(&mut site, Source::Chosen);
    site.expect("1 12:01", &[]);
    site.edit(|table| table.rules.clear());
    site.expect("1 12:04", &[]);
    record(&mut site, Source::Rule);
    site.expect("1 13:00", &["1 12:04:00 0 pauses"]);
}

#[test]
fn end_of_a_removed_rule_survives_restarts_and_other_edits() {
    let mut site = cafe();
    let record = |site: &mut Site, source: Source| {
        let (key, value) = source.field(&site.nodes[0].document, "").unwrap();
        site.write(0, key, value);
    };
    record(&mut site, Source::Chosen);
    site.expect("1 12:01", &[]);
    site.edit(|table| table.rules.clear());
    site.expect("1 12:02", &[]);
    for n in 0..3 {
        site.boot(n);
    }
    site.expect("1 12:03", &[]);
    site.add("20:00", Action::Announce("bell".into()));
    site.expect("1 12:04", &[]);
    record(&mut site, Source::Rule);
    site.expect("1 13:00", &["1 12:04:03 0 pauses"]);
    site.by_hand(Fate::Playing);
    site.boot(0);
    site.expect("1 14:00", &[]);
}

#[test]
fn outer_span_returns_if_the_inner_rule_was_removed_just_before_a_restart() {
    let mut site = cafe();
    site.add("13:00-16:00", play("rock"));
    site.expect("1 14:00", &["1 13:00:00 0 plays rock"]);
    site.edit(|table| drop(table.rules.pop()));
    for n in 0..3 {
        site.boot(n);
    }
    site.expect("1 15:00", &["1 14:00:03 0 plays jazz"]);
}

#[test]
fn late_end_leaves_music_that_was_started_after_it() {
    for (started, expected) in [("1 22:50", &["1 23:30:03 0 pauses"][..]), ("1 23:20", &[])] {
        let mut site = cafe();
        site.cut_power();
        site.run(started);
        site.boot(1);
        // The node has no trusted time yet.
        let mut states = site.nodes[1].states.take().unwrap();
        states.handle_started(site.now);
        site.air.entry((0, String::new())).or_default();
        site.run("1 23:30");
        site.nodes[1].states = Some(states);
        site.boot(0);
        site.expect("2 07:00", expected);
    }
}

#[test]
fn span_that_was_moved_while_it_held_still_ends_with_its_rule() {
    let mut site = cafe();
    site.change(0, |rule| rule.when = "09:00-23:00".parse().unwrap());
    site.expect("1 13:00", &[]);
    site.change(0, |rule| rule.is_enabled = false);
    site.expect("1 14:00", &["1 13:00:00 0 pauses"]);
}

#[test]
fn node_that_learns_late_of_a_removal_does_not_pause_again() {
    let mut site = cafe();
    let asleep = site.nodes[1].states.take();
    site.edit(|table| table.rules.clear());
    site.expect("1 13:00", &["1 12:00:00 0 pauses"]);
    site.by_hand(Fate::Playing);
    site.nodes[1].states = asleep;
    site.expect("1 14:00", &[]);
    assert!(!site.air[&(0, String::new())].is_paused);
}

#[test]
fn enabling_a_rule_applies_it_again() {
    let mut site = cafe();
    site.change(0, |rule| rule.is_enabled = false);
    site.expect("1 13:00", &["1 12:00:00 0 pauses"]);
    site.change(0, |rule| rule.is_enabled = true);
    site.expect("1 14:00", &["1 13:00:00 0 plays jazz"]);
    site.change(0, |rule| rule.is_enabled = false);
    site.expect("1 15:00", &["1 14:00:00 0 pauses"]);
}

#[test]
fn only_an_edit_of_the_current_music_takes_effect_at_once() {
    let mut site = cafe();
    let lunch = site.add("12:30-13:00", play("rock"));
    site.expect(
        "1 14:00",
        &["1 12:30:00 0 plays rock", "1 13:00:00 0 plays jazz"],
    );
    site.change(0, |rule| rule.when = "08:00-22:00".parse().unwrap());
    site.expect("1 14:10", &[]);
    site.change(lunch, |rule| rule.label = "Lunch".into());
    site.expect("1 14:20", &[]);
    site.change(0, |rule| rule.action = play("soul"));
    site.expect(
        "1 22:30",
        &["1 14:20:00 0 plays soul", "1 22:00:00 0 pauses"],
    );
}

#[test]
fn a_span_ends_when_its_day_becomes_a_holiday() {
    let mut site = cafe();
    site.assign(DayType::holiday(), "2027-03-01");
    site.expect("1 13:00", &["1 12:00:00 0 pauses"]);
    site.edit(|table| table.calendar.special.clear());
    site.expect("1 14:00", &["1 13:00:03 0 plays jazz"]);
}

#[test]
fn a_change_of_time_zone_ends_a_span_every_time() {
    let mut site = Site::new(3, "1 07:00", &[("08:00-15:00", play("jazz"))]);
    site.expect("1 12:00", &["1 08:00:00 0 plays jazz"]);
    for hour in [12, 13] {
        site.edit(|table| table.zone = TimeZone::posix("EAST-6").ok());
        let paused = format!("1 {hour}:00:00 0 pauses");
        site.expect(&format!("1 {hour}:30"), &[&paused]);
        site.edit(|table| table.zone = TimeZone::posix(ZONE).ok());
        let resumed = format!("1 {hour}:30:03 0 plays jazz");
        site.expect(&format!("1 {}:00", hour + 1), &[&resumed]);
    }
}

#[test]
fn a_change_by_hand_survives_restarts_until_the_next_boundary() {
    for fate in [Fate::Paused, Fate::Stopped, Fate::RanOut] {
        let mut site = cafe();
        site.by_hand(fate);
        site.expect("1 13:00", &[]);
        site.nodes[1].document = Default::default();
        site.boot(1);
        site.expect("1 14:00", &[]);
        site.cut_power();
        site.boot(2);
        site.expect("2 09:00", &["2 08:00:00 2 plays jazz"]);
    }
}

#[test]
fn music_returns_after_a_power_cut_without_a_stored_queue() {
    let mut site = cafe();
    site.cut_power();
    site.expect("1 13:00", &[]);
    for n in 1..3 {
        site.boot(n);
    }
    site.expect("1 14:00", &["1 13:00:05 1 plays jazz"]);
}

#[test]
fn a_radio_that_has_failed_is_tried_again() {
    let mut site = cafe();
    let (name, address) = ("Jazz".into(), "http://radio.example/jazz".into());
    site.saved.radios = vec![Radio {
        name,
        address,
        ..Radio::default()
    }];
    site.by_hand(Fate::RanOut);
    site.expect("1 13:00", &["1 12:00:05 0 plays jazz"]);
}

/// The first room resumes its stored queue, which was playing.
fn resume(site: &mut Site) {
    site.boot(0);
    site.nodes[0].states.as_mut().unwrap().handle_resumed();
    site.by_hand(Fate::Playing);
}

#[test]
fn a_queue_that_is_resumed_at_night_is_paused() {
    for is_last_to_boot in [false, true] {
        let mut site = cafe();
        site.cut_power();
        site.expect("2 02:00", &[]);
        if is_last_to_boot {
            site.boot(1);
        }
        site.expect("2 03:00", &[]);
        resume(&mut site);
        site.expect("2 04:00", &["2 03:00:00 0 pauses"]);
    }
}

#[test]
fn a_stop_counts_although_the_resumed_node_has_no_time_yet() {
    let mut site = cafe();
    site.cut_power();
    resume(&mut site);
    site.by_hand(Fate::Stopped);
    site.expect("1 13:00", &[]);
}

#[test]
fn music_that_was_started_at_night_continues() {
    let mut site = cafe();
    site.expect("1 23:30", &["1 23:00:00 0 pauses"]);
    site.by_hand(Fate::Playing);
    site.boot(1);
    site.expect("2 01:00", &[]);
    site.cut_power();
    resume(&mut site);
    site.expect("2 02:00", &[]);
}

#[test]
fn the_next_node_acts_when_the_first_ones_are_dead() {
    let mut site = cafe();
    site.expect("2 07:59:59", &["1 23:00:00 0 pauses"]);
    for node in &mut site.nodes[..2] {
        node.states = None;
        node.is_stuck = true;
    }
    site.expect("2 09:00", &["2 08:00:04 2 plays jazz"]);
}

#[test]
fn a_node_on_the_station_acts_first_and_any_other_can() {
    let mut site = Site::new(
        2,
        "1 07:00",
        &[("08:00-09:00", play("jazz")), ("10:00-11:00", play("rock"))],
    );
    site.change(0, |rule| rule.station = Some("bar".into()));
    site.change(1, |rule| rule.station = Some("Bar".into()));
    site.nodes[1].presence.station = Some("BAR".into());
    site.expect("1 08:30", &["1 08:00:00 1 plays jazz"]);
    site.nodes[1].states = None;
    site.nodes[1].is_stuck = true;
    site.expect(
        "1 10:30",
        &["1 09:00:02 0 pauses", "1 10:00:02 0 plays rock"],
    );
}

#[test]
fn missing_music_is_tried_until_it_is_there_with_one_warning() {
    let mut site = Site::new(1, "1 07:00", &[("08:00-23:00", play("jazz"))]);
    site.failure = Some(Failure::Unavailable("away".into()));
    site.expect("1 09:59:50", &["1 08:00:03 0 warns away"]);
    site.failure = None;
    site.expect("1 11:00", &["1 10:00:00 0 plays jazz"]);
}

#[test]
fn music_waits_half_a_minute_for_a_scan() {
    let mut site = Site::new(1, "1 07:00", &[("08:00-23:00", play("jazz"))]);
    site.failure = Some(Failure::Scanning);
    site.expect("1 09:00", &["1 08:00:30 0 plays jazz"]);
}

#[test]
fn both_sides_of_a_partition_play_the_same_command() {
    let mut site = cafe();
    site.expect("2 07:00", &["1 23:00:00 0 pauses"]);
    site.nodes[2].side = 1;
    site.expect(
        "2 09:00",
        &["2 08:00:00 0 plays jazz", "2 08:00:00 2 plays jazz"],
    );
    let last: Vec<_> = site.air.values().map(|air| air.numbers.last()).collect();
    assert!(last.len() == 2 && last[0] == last[1]);
    site.nodes[2].side = 0;
    site.expect("2 10:00", &[]);
}

#[test]
fn a_small_step_back_applies_nothing_again() {
    let mut site = cafe();
    site.expect("1 23:00:30", &["1 23:00:00 0 pauses"]);
    site.set_clock("1 22:58");
    site.expect("2 08:00:30", &["2 08:00:00 0 plays jazz"]);
    site.set_clock("2 07:58");
    site.expect("2 09:00", &[]);
}

#[test]
fn a_clock_that_was_far_ahead_does_not_silence_the_site() {
    let mut site = cafe();
    site.set_clock("20 23:30");
    site.expect("20 23:40", &["20 23:30:03 0 pauses"]);
    site.set_clock("1 12:10");
    site.expect(
        "1 23:30",
        &["1 12:10:03 0 plays jazz", "1 23:00:00 0 pauses"],
    );
}

#[test]
fn changing_the_music_at_night_neither_repeats_nor_forgets_the_closing() {
    let mut site = cafe();
    site.expect("1 23:30", &["1 23:00:00 0 pauses"]);
    site.by_hand(Fate::Playing);
    site.change(0, |rule| rule.action = play("soul"));
    site.expect("2 12:00", &["2 08:00:00 0 plays soul"]);

    site.cut_power();
    site.expect("3 02:00", &[]);
    site.change(0, |rule| rule.action = play("folk"));
    resume(&mut site);
    site.expect("3 04:00", &["3 02:00:00 0 pauses"]);
}

#[test]
fn another_kind_applies_at_once_but_learning_or_losing_the_kind_does_not() {
    let mut site = cafe();
    site.change(0, |rule| rule.music_kind = Some(MusicKind::Folder));
    site.expect("1 13:00", &[]);
    site.change(0, |rule| rule.music_kind = Some(MusicKind::Genre));
    site.expect("1 14:00", &["1 13:00:00 0 plays jazz"]);
    site.change(0, |rule| rule.music_kind = None);
    site.expect("1 15:00", &[]);
}

#[test]
fn shuffled_music_is_recorded_whoever_has_started_it_and_a_trial_keeps_its_record() {
    let shuffled = Action::Play {
        music: "jazz".into(),
        shuffle: true,
    };
    let rules = [("06:00-08:00", play("rock")), ("08:00-23:00", shuffled)];
    let mut site = Site::new(2, "1 05:00", &rules);
    let recorded = |site: &Site| Some(ShuffledLoop::read(&site.nodes[1].document, "")?.number);
    let latest = |site: &Site| site.air[&(0, String::new())].numbers.last().copied();
    site.run("1 07:00");
    assert_eq!(recorded(&site), None);
    site.run("1 12:00");
    assert_eq!(recorded(&site), latest(&site));

    let (key, value) = ShuffledLoop::field(7, &site.nodes[0].document, "");
    site.write(0, key.clone(), value);
    site.run("1 13:00");
    assert_eq!(recorded(&site), Some(7));

    // A node of release 0.1.2 writes a mark, and leaves the record of an earlier day.
    site.write(0, key, lanradio_wire::site::Value::Text("5 5".into()));
    site.run("1 14:00");
    assert_eq!(recorded(&site), latest(&site));
}
