//! The site's time: which clocks are trusted, and how it is set. Wrong clocks are tested in `tests/lan/timetable/clocks.rs`.

use std::fs;

use serde_json::Value;
use testkit::{Process, Studio, now_ns, wait_until};

fn room(studio: &Studio, name: &str, flags: &str) -> Process {
    studio.start(&format!("listen -o null --name {name} --events - {flags}"))
}

#[track_caller]
fn wait_source(room: &Process, source: &str) {
    room.wait_event_that("site_clock", |event| event["source"] == source);
}

#[track_caller]
fn schedule(studio: &Studio) -> Value {
    serde_json::from_slice(&studio.run("schedule --json").exits(0).stdout).unwrap()
}

fn doctor(studio: &Studio) -> Value {
    let finished = studio.run("doctor -o null --duration 2s --json");
    let report: Value = serde_json::from_slice(&finished.stdout).unwrap();
    let mut findings = report["findings"].as_array().unwrap().iter();
    let finding = findings.find(|finding| finding["check"] == "timetable");
    finding.cloned().unwrap_or_default()
}

#[test]
#[ignore = "slow"]
fn empty_timetable_shows_the_time_of_another_computer() {
    let studio = Studio::new();
    fs::write(studio.path("lanradio.conf"), "clock = untrusted\n").unwrap();
    let hall = room(&studio, "Hall", "");
    assert_eq!(hall.wait_event("site_clock")["trusted"], false);
    assert_eq!(schedule(&studio)["clock"]["trusted"], false);

    let _office = studio.start_with(&[("LANRADIO_CLOCK", "trusted")], "listen -o null");
    wait_source(&hall, "battery");
    let clock = &schedule(&studio)["clock"];
    let apart_ms = clock["unix_ms"].as_i64().unwrap() - now_ns() / 1_000_000;
    assert!(
        clock["trusted"] == true && apart_ms.abs() < 20_000,
        "{clock}"
    );
}

#[test]
#[ignore = "slow"]
fn time_set_by_staff_outlives_every_room_that_was_running() {
    let studio = Studio::new();
    let hall = room(&studio, "Hall", "--clock untrusted");
    wait_source(&hall, "untrusted");
    studio.run("schedule add 08:00 --announce bell").exits(0);
    hall.wait_stderr("no clock can be trusted");
    assert_eq!(doctor(&studio)["level"], "problem");

    studio
        .run("schedule time 2025-03-01T09:00")
        .exits(1)
        .says(&["before 2026"]);
    studio.run("schedule time 2099-03-01T09:00").exits(0);
    wait_source(&hall, "staff");
    let office = room(&studio, "Office", "--clock trusted");
    assert_eq!(office.wait_event("site_clock")["source"], "staff");
    hall.kill();
    office.wait_stderr("the clock of Office is");
    wait_until("the office to have the timetable", || {
        schedule(&studio)["today"] == "2099-03-01"
    });
    let finding = doctor(&studio);
    let text = finding["text"].as_str().unwrap();
    assert!(text.contains("days behind the site's time"), "{finding}");
}

#[test]
fn unknown_value_of_the_flag_is_refused() {
    let finished = Studio::new().run("listen --clock ntp");
    finished.exits(2).says(&["auto, trusted, untrusted"]);
}

#[test]
#[ignore = "slow"]
fn copying_an_untrusted_clock_draws_a_warning() {
    for (clock, warns) in [("untrusted", true), ("trusted", false)] {
        let studio = Studio::new();
        let hall = room(&studio, "Hall", &format!("--clock {clock}"));
        hall.wait_event("site_clock");
        for (time, warns) in [("now", warns), ("2099-03-01T09:00", false)] {
            let set = studio.run(&format!("schedule time {time}")).exits(0);
            let said = &set.stderr;
            assert_eq!(said.contains("compare that with a watch"), warns, "{said}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn abbreviation_of_a_zone_names_the_likely_one() {
    let studio = Studio::new();
    let _hall = room(&studio, "Hall", "");
    let fixed = studio.run("schedule zone EST").exits(0);
    fixed.says(&["no summer time", "America/New_York"]);
    let unknown = studio.run("schedule zone PST").exits(1);
    unknown.says(&["America/Los_Angeles"]);
    let right = studio.run("schedule zone America/New_York").exits(0);
    assert!(!right.stderr.contains("summer"), "{}", right.stderr);
}

#[test]
#[ignore = "slow"]
fn any_date_can_be_shown_even_without_a_trusted_time() {
    let studio = Studio::new();
    let _hall = room(&studio, "Hall", "--clock untrusted");
    studio
        .run("schedule add mon-fri 08:00 --announce bell")
        .exits(0);
    studio
        .run("schedule day holiday 2099-03-03 --label Snow")
        .exits(0);
    let show = |date| {
        let shown = studio.run(&format!("schedule show {date}")).exits(0);
        String::from_utf8(shown.stdout).unwrap()
    };
    let monday = show("2099-03-02");
    assert!(monday.starts_with("Mon 2099-03-02:\n  08:00"), "{monday}");
    assert!(!monday.contains("no bell"), "{monday}");
    let holiday = show("2099-03-03");
    assert!(
        holiday.contains("Snow") && holiday.contains("type holiday"),
        "{holiday}"
    );
    assert!(show("2099-03-01").contains("no bell is set for this Sunday"));
    studio
        .run("schedule show tomorrow")
        .exits(1)
        .says(&["give a date"]);
    studio.run("schedule show soon").exits(2);
}
