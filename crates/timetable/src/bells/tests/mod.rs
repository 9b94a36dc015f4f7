//! Tests of one room's bells under crashes, clock steps and failing disks.

mod site_log;

use std::time::Duration;

use proptest::prelude::*;

use super::entries::MAX_ENTRIES;
use super::entry::Outcome::{self, Missed, Rang};
use super::entry::{Entry, Reason};
use super::file::Contents;
use super::log::{RoomLog, merge};
use super::machine::MAX_BACKLOG;
use super::rig::{Rig, SECOND, at, table};
use super::view::{Output, Room, shifted};
use crate::table::Alarm;
use lanradio_wire::site::SpeakerId;
use lanradio_wire::site::time::Source;

const ON_TIME: [&str; 1] = ["08:00:00.000 bell"];
const HANGS: Duration = Duration::from_secs(1 << 20);

/// A room with a bell at 08:00, which has run until `time`.
fn room_at(time: &str) -> Rig {
    let mut rig = Rig::new(&["08:00"]);
    rig.run_to(time);
    rig
}

#[track_caller]
fn assert_ends(rig: &mut Rig, heard: &[&str], log: &[Outcome]) {
    rig.run_to("10:00:00");
    assert_eq!(rig.heard(), heard);
    assert_eq!(rig.log(), log);
}

#[test]
fn a_bell_is_prepared_then_recorded_then_rung_then_logged() {
    let mut rig = room_at("07:59:00");
    rig.outputs.clear();
    assert_ends(&mut rig, &ON_TIME, &[Rang]);
    let names = rig.outputs.iter().map(|(_, output)| format!("{output:?}"));
    let mut names: Vec<_> = names.map(|name| name[..4].to_owned()).collect();
    assert_eq!(names[0], "Prep");
    names.retain(|name| name != "Prep");
    assert_eq!(names, ["Disk", "Duck", "Ring", "Disk", "Logg"]);
    assert!(rig.turns < 50, "{}", rig.turns);
}

#[test]
fn without_bells_there_is_no_timer_and_no_disk_work() {
    let mut rig = Rig::new(&[]);
    assert_ends(&mut rig, &[], &[]);
    assert_eq!((rig.outputs.len(), rig.bells.poll_timeout()), (0, None));
}

#[test]
fn the_rooms_delay_moves_the_sound() {
    for (delay_us, heard) in [(-5, "07:59:55.000 bell"), (5, "08:00:05.000 bell")] {
        let mut rig = Rig::new(&["08:00"]);
        rig.delay_us = delay_us * SECOND;
        assert_ends(&mut rig, &[heard], &[Rang]);
    }
}

#[test]
fn a_crash_at_any_moment_never_doubles_a_bell_or_logs_one_that_was_not_heard() {
    for (ms, down_ms) in (-2_500..2_500)
        .step_by(10)
        .flat_map(|ms| [(ms, 1), (ms, 9_000)])
    {
        let mut rig = room_at("07:59:50");
        rig.run_until(shifted(at("08:00:00"), ms * 1_000));
        rig.crash_until(shifted(at("08:00:00"), (ms + down_ms) * 1_000));
        rig.run_to("09:00:00");
        match (rig.heard().len(), &rig.log()[..]) {
            (1, [Rang]) => {}
            (0, [Outcome::Claimed]) if (-1_500..0).contains(&ms) => {}
            (1, [Outcome::Claimed]) if (0..120).contains(&ms) => {}
            other => panic!("{ms} ms: {other:?}"),
        }
    }
}

#[test]
fn an_orderly_exit_withdraws_its_claim() {
    let mut rig = room_at("07:59:59");
    rig.exit();
    rig.crash_until(at("08:00:03"));
    assert_ends(&mut rig, &["08:00:03.340 bell"], &[Rang]);
}

#[test]
fn a_restart_rings_for_30_seconds_and_then_logs_the_bell_as_missed() {
    let mut rig = room_at("07:30:00");
    rig.crash_until(at("08:00:29"));
    rig.run_to("08:01:00");
    assert_eq!(rig.log(), [Rang]);
    for back in ["08:00:29.9", "09:00:00"] {
        let mut rig = room_at("07:30:00");
        rig.crash_until(at(back));
        assert_ends(&mut rig, &[], &[Missed(Reason::NotRunning)]);
    }
}

#[test]
fn a_visitor_skips_what_was_due_before_it_started() {
    for (delay_us, crash, back) in [(0, "08:00:01", "08:00:02"), (-5, "07:59:56", "07:59:57")] {
        let mut rig = Rig::new(&["08:00", "08:00:20"]);
        rig.is_resident = false;
        rig.delay_us = delay_us * SECOND;
        rig.crash_until(at("07:59:00"));
        rig.run_to(crash);
        rig.crash_until(at(back));
        rig.run_to("09:00:00");
        assert_eq!(
            (rig.heard().len(), rig.log(), rig.writes),
            (2, vec![Rang], 0)
        );
    }
}

#[test]
fn a_full_or_hanging_disk_neither_delays_nor_doubles_a_bell() {
    for hangs in [false, true] {
        let mut rig = room_at("07:30:00");
        rig.is_full = !hangs;
        if hangs {
            rig.disk_time = HANGS;
        }
        rig.run_to("08:00:05");
        assert_eq!(rig.log(), [Rang]);
        rig.crash_until(at("08:00:06"));
        assert_ends(&mut rig, &ON_TIME, &[Missed(Reason::NoRecord)]);
        assert!(rig.writes < 250, "{}", rig.writes);
    }
}

#[test]
fn a_disk_that_recovers_gets_the_whole_record() {
    let mut rig = room_at("07:30:00");
    rig.is_full = true;
    rig.run_to("08:00:01");
    rig.is_full = false;
    rig.run_to("08:00:20");
    rig.crash_until(at("08:00:21"));
    assert_ends(&mut rig, &ON_TIME, &[Rang]);
}

#[test]
fn a_disk_that_hangs_from_the_start_does_not_delay_a_bell() {
    let mut rig = Rig::new(&["08:00"]);
    rig.disk_time = HANGS;
    assert_ends(&mut rig, &ON_TIME, &[Rang]);
}

#[test]
fn a_damaged_or_lost_record_never_doubles_a_bell() {
    let intact = room_at("08:00:05").file.unwrap();
    let flipped = (0..intact.len()).map(|index| {
        let mut bytes = intact.clone();
        bytes[index] ^= 0x10;
        Some(bytes)
    });
    let first = intact.iter().position(|byte| *byte == 0).unwrap() + 1;
    let torn = (0..intact.len()).filter(|length| *length != first);
    let torn = torn.map(|length| Some(intact[..length].to_vec()));
    let zeroed = [&intact[..first], &[0; 100]].concat();
    for file in flipped.chain(torn).chain([None, Some(zeroed)]) {
        let mut rig = room_at("08:00:05");
        rig.file = file;
        for (back, end) in [("08:00:06", "08:00:10"), ("08:00:11", "08:01:00")] {
            rig.crash_until(at(back));
            rig.run_to(end);
        }
        assert_eq!((rig.heard(), rig.log().len()), (vec![ON_TIME[0].into()], 1));
        assert!(Contents::parse(&rig.file.unwrap()).is_intact);
    }
}

#[test]
fn a_clock_that_goes_back_does_not_repeat_a_bell() {
    let mut rig = room_at("08:10:00");
    rig.set_clock(at("07:50:00"));
    rig.run_to("08:10:00");
    rig.crash_until(at("08:11:00"));
    rig.set_clock(at("07:59:50"));
    assert_ends(&mut rig, &ON_TIME, &[Rang]);
}

#[test]
fn a_clock_that_was_ahead_silences_nothing_and_leaves_no_trace() {
    for restarts in [false, true] {
        let mut rig = room_at("07:30:00");
        let ahead = shifted(at("12:00:00"), 400 * 24 * 3_600 * SECOND);
        rig.set_clock(ahead);
        rig.run_until(shifted(ahead, SECOND));
        assert_eq!(rig.log(), [Missed(Reason::Late); 7]);
        if restarts {
            rig.crash_until(shifted(ahead, 2 * SECOND));
        }
        rig.set_clock(at("07:40:00"));
        assert_ends(&mut rig, &ON_TIME, &[Rang]);
    }
}

#[test]
fn a_step_back_just_before_a_bell_postpones_it() {
    let mut rig = room_at("07:59:59");
    rig.set_clock(at("07:00:00"));
    assert_ends(&mut rig, &ON_TIME, &[Rang]);
}

#[test]
fn a_rule_that_was_stamped_by_a_clock_in_the_future_still_rings() {
    let mut rig = Rig::new(&["08:00"]);
    rig.edit(|table| table.rules[0].since = Some(at("23:00:00")));
    assert_ends(&mut rig, &ON_TIME, &[Rang]);
}

#[test]
fn a_bell_waits_30_seconds_for_the_time_the_sound_or_the_device() {
    type SetFault = fn(&mut Rig, bool);
    let faults: [(SetFault, _); 3] = [
        (
            |rig, on| rig.source = if on { Source::Untrusted } else { Source::Staff },
            Reason::NoTime,
        ),
        (
            |rig, on| rig.lacks = if on { "bell" } else { "" },
            Reason::NoSound,
        ),
        (|rig, on| rig.has_device = !on, Reason::NoDevice),
    ];
    for ((set_fault, reason), from) in faults
        .into_iter()
        .flat_map(|f| [(f, "07:00:00"), (f, "07:59:59")])
    {
        let mut rigs = ["08:00:20", "08:00:31"].map(|until| {
            let mut rig = room_at(from);
            set_fault(&mut rig, true);
            rig.run_to(until);
            set_fault(&mut rig, false);
            rig
        });
        assert_ends(&mut rigs[0], &["08:00:20.320 bell"], &[Rang]);
        assert_ends(&mut rigs[1], &[], &[Missed(reason)]);
    }
}

#[test]
fn a_stall_moves_a_bell_or_is_logged() {
    for from in ["07:59:00", "07:59:59"] {
        let mut rig = room_at(from);
        rig.stall_to("08:00:10");
        rig.run_to("08:01:00");
        assert!(matches!(&rig.heard()[..], [one] if one.starts_with("08:00:10.3")));
        let mut rig = room_at(from);
        rig.stall_to("09:00:00");
        rig.edit(|_| {});
        assert_ends(&mut rig, &[], &[Missed(Reason::Late)]);
    }
    let mut rig = room_at("07:59:59.9");
    rig.stall_to("08:00:10");
    assert_ends(&mut rig, &ON_TIME, &[Missed(Reason::Stalled)]);
}

#[test]
fn a_bell_can_be_cancelled_until_it_is_handed_to_the_output() {
    let changes: [fn(&mut Rig); 4] = [
        |rig| rig.edit(|table| table.rules.clear()),
        |rig| rig.edit(|table| table.rules[0].is_enabled = false),
        |rig| rig.edit(|table| table.calendar.silent.push(jiff::civil::date(2027, 3, 1))),
        |rig| rig.station = None,
    ];
    for change in changes {
        let mut rig = room_at("07:59:59.4");
        change(&mut rig);
        assert_ends(&mut rig, &[], &[]);
    }
}

#[test]
fn ending_a_silence_or_a_holiday_brings_back_only_the_coming_bells() {
    let today = jiff::civil::date(2027, 3, 1);
    let holiday = crate::SpecialDay {
        days: crate::Days::Dates(today, today),
        day_type: crate::DayType::holiday(),
        label: String::new(),
    };
    for (silent, special) in [(vec![today], vec![]), (vec![], vec![holiday])] {
        let mut rig = Rig::new(&["08:00", "08:00:20"]);
        rig.edit(|table| table.calendar = crate::Calendar { special, silent });
        rig.run_to("08:00:10");
        rig.edit(|table| table.calendar = crate::Calendar::default());
        rig.run_to("08:00:12");
        rig.edit(|table| table.rules[0].label = "Another edit".into());
        assert_ends(&mut rig, &["08:00:20.000 bell"], &[Outcome::NotDue, Rang]);
    }
}

#[test]
fn restart_after_a_silence_has_ended_does_not_ring_the_silenced_bell() {
    let mut rig = Rig::new(&["08:00", "08:00:20"]);
    rig.edit(|table| table.calendar.silent = vec![jiff::civil::date(2027, 3, 1)]);
    rig.run_to("08:00:10");
    rig.edit(|table| table.calendar.silent.clear());
    rig.run_to("08:00:11");
    rig.crash_until(at("08:00:12"));
    assert_ends(&mut rig, &["08:00:20.000 bell"], &[Outcome::NotDue, Rang]);
}

#[test]
fn edits_and_moves_around_a_bell_neither_lose_nor_double_it() {
    for time in ["07:59:59", "07:59:59.9", "08:00:01", "08:00:20"] {
        let mut rig = room_at(time);
        rig.station = Some("bar");
        rig.table = table(&["07:00 > other", "08:00", "08:00 > BELL"]).into();
        assert_ends(&mut rig, &ON_TIME, &[Rang]);
    }
}

#[test]
fn a_past_bell_rings_only_if_its_rule_applied_to_the_room_when_it_was_due() {
    let arrives = |time, since| {
        let mut rig = Rig::new(&[]);
        rig.run_to(time);
        rig.table = table(&["08:00"]).into();
        rig.edit(|table| table.rules[0].since = Some(at(since)));
        rig
    };
    assert_ends(&mut arrives("08:00:10", "08:00:10"), &[], &[]);
    assert_ends(
        &mut arrives("08:00:10", "07:30:00"),
        &["08:00:10.340 bell"],
        &[Rang],
    );
    assert_ends(
        &mut arrives("09:00:00", "07:30:00"),
        &[],
        &[Missed(Reason::NoRule)],
    );
    let mut rig = Rig::new(&["08:00"]);
    rig.station = None;
    rig.run_to("08:00:10");
    rig.station = Some("");
    rig.run_to("08:30:00");
    rig.crash_until(at("08:40:00"));
    assert_ends(&mut rig, &[], &[]);
}

#[test]
fn a_rule_that_was_added_while_the_room_was_down_is_logged_when_it_arrives() {
    let mut rig = Rig::new(&["23:00"]);
    rig.run_to("07:10:00");
    rig.crash_until(at("09:00:00"));
    rig.run_to("09:00:05");
    rig.table = table(&["23:00", "07:20", "08:00"]).into();
    rig.edit(|table| {
        for rule in &mut table.rules[1..] {
            rule.since = Some(at("07:30:00"));
        }
    });
    assert_ends(&mut rig, &[], &[Missed(Reason::NotRunning)]);
}

#[test]
fn a_muted_room_and_the_alarm_are_logged() {
    let mut rig = Rig::new(&["08:00", "09:00"]);
    rig.is_muted = true;
    rig.run_to("08:30:00");
    rig.edit(|table| {
        table.alarm = Some(Alarm {
            sound: "siren".into(),
            volume: 100,
            start_us: 0,
        });
    });
    rig.run_to("10:00:00");
    assert_eq!(rig.log(), [Outcome::Muted, Outcome::Alarm]);
}

#[test]
fn sounds_of_one_instant_follow_one_another_in_step() {
    let rules = ["08:00 > a", "08:00 > b", "08:00 > A", "08:00 > c"];
    let heard = ["08:00:00.000 a", "08:00:02.000 b", "08:00:04.000 c"];
    assert_ends(&mut Rig::new(&rules), &heard, &[Rang; 3]);
    let mut rig = Rig::new(&rules);
    rig.run_to("07:59:00");
    rig.stall_to("08:00:10");
    let heard = ["08:00:10.320 a", "08:00:12.320 b", "08:00:14.320 c"];
    assert_ends(&mut rig, &heard, &[Rang; 3]);
}

#[test]
fn thousands_of_rules_at_one_instant_ring_each_sound_once() {
    let rules = Vec::from_iter((0..2_500).map(|n| format!("08:00 > s{}", n % 40)));
    let mut rig = Rig::new(&Vec::from_iter(rules.iter().map(String::as_str)));
    rig.run_to("08:00:45");
    rig.edit(|_| {});
    rig.run_to("09:00:00");
    assert_eq!(rig.log(), [Rang; 40]);
    assert_eq!(rig.heard()[39], "08:01:18.000 s39");
}

#[test]
fn a_sound_follows_refinements_of_the_clock_but_not_steps() {
    let mut rig = room_at("08:00:00.5");
    for step_us in [300, 5 * SECOND] {
        rig.offset_us -= step_us;
        rig.run_to("08:00:01");
    }
    let clocks = rig.outputs.iter().filter_map(|(_, output)| match output {
        Output::Ring { clock, .. } | Output::Follow { clock, .. } => Some(clock.local(0)),
        _ => None,
    });
    let starts: Vec<_> = clocks.collect();
    assert_eq!(starts, [starts[0], starts[0].offset_by(300)]);
}

#[test]
#[ignore = "slow"]
fn frequent_bells_cost_one_write_each_and_the_record_stays_bounded() {
    let mut rig = Rig::new(&["00:00-23:59:50 every 10s"]);
    rig.run_to("15:00:05");
    assert_eq!((rig.heard().len(), rig.log().len()), (2_881, MAX_ENTRIES));
    assert!(rig.writes < 2_880 + 50, "{}", rig.writes);
    assert!(rig.file.as_ref().unwrap().len() < 600 << 10);
    let back = shifted(at("15:00:05"), 365 * 24 * 3_600 * SECOND);
    rig.crash_until(back);
    rig.outputs.clear();
    rig.run_until(shifted(back, 60 * SECOND));
    let missed = rig.log().into_iter().filter(|one| matches!(one, Missed(_)));
    assert!((90..=MAX_BACKLOG + 3).contains(&missed.count()));
}

proptest! {
    #[test]
    fn any_bytes_can_be_read(bytes in prop::collection::vec(any::<u8>(), 0..300)) {
        prop_assert!(!Contents::parse(&bytes).is_intact);
    }

    #[test]
    #[ignore = "slow"]
    fn no_sequence_of_faults_doubles_a_bell(
        steps in prop::collection::vec((0..8, 0..15_000_000_i64), 1..40),
    ) {
        let mut rig = Rig::new(&["08:00-08:05 every 10s", "08:00-08:05 every 20s > chime"]);
        let mut time = at("07:59:50");
        rig.run_until(time);
        for (fault, us) in steps {
            match fault {
                0 => rig.crash_until(time),
                1 | 2 => time = shifted(time, if fault == 1 { 4 * us } else { -4 * us }),
                3 => rig.edit(|table| table.rules.reverse()),
                4 => rig.has_device ^= true,
                5 => rig.station = rig.station.xor(Some("")),
                _ => {}
            }
            rig.set_clock(time);
            time = shifted(time, us);
            rig.run_until(time);
        }
        let rung = rig.outputs.iter().filter_map(|(_, output)| match output {
            Output::Ring { bell, .. } => Some((bell.at, &bell.sound)),
            _ => None,
        });
        let rung: Vec<_> = rung.collect();
        prop_assert_eq!(std::collections::BTreeSet::from_iter(&rung).len(), rung.len());
    }
}
