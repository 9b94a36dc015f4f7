//! Bells in real rooms: the sound, the event, the metrics and the log.

use std::net::SocketAddr;

use jiff::Timestamp;
use nix::sys::signal::Signal;
use serde_json::{Value, json};
use testkit::sound::strength;
use testkit::{Process, Studio, now_ns, wait_until};

use crate::scene::get;

const MUSIC_HZ: f64 = 450.0;
const BELL_HZ: f64 = 1_500.0;

fn room(studio: &Studio, name: &str, flags: &str) -> Process {
    let output = format!("--output file:{name}.wav --events - --clock trusted");
    let room = studio.listener(&format!("listen --name {name} {output} {flags}"));
    room.wait_event("stats");
    room
}

/// The time of day in UTC, this many seconds from now.
fn soon(seconds: i64) -> String {
    let time = Timestamp::from_second(now_ns() / 1_000_000_000 + seconds).unwrap();
    time.strftime("%H:%M:%S").to_string()
}

fn json_of(studio: &Studio, line: &str) -> Value {
    serde_json::from_slice(&studio.run(line).exits(0).stdout).unwrap()
}

/// Stops a room, and returns the level of the music in each block in which it recorded the bell.
fn under_bell(studio: &Studio, room: &Process, name: &str) -> Vec<f64> {
    let seconds = room.events_named("stats").len();
    room.wait_nth_event("stats", seconds + 3);
    room.signal(Signal::SIGINT);
    room.wait_for_code(0);
    let samples = studio.recording(&format!("{name}.wav"));
    let level = |block: &[i16], hz| strength(block, hz) / 32_768.0;
    let blocks = samples.chunks(1_920).filter(|it| level(it, BELL_HZ) > 0.1);
    blocks.map(|block| level(block, MUSIC_HZ)).collect()
}

#[test]
#[ignore = "slow"]
fn a_bell_rings_once_with_or_without_music_and_is_logged() {
    let studio = Studio::new();
    studio.tone("music.wav", 59_000, MUSIC_HZ);
    studio.tone("gong.wav", 1_000, BELL_HZ);
    let hall = room(&studio, "hall", "--no-standby --page 127.0.0.1:0");
    let yard = room(&studio, "yard", "--resident");
    let office = room(&studio, "office", "--no-standby");
    let lab = room(&studio, "lab", "--no-standby");
    let _music = studio.start("send music.wav --loop --buffer 2s --clock trusted");
    hall.wait_event("tuned_in");
    let setup = [
        "tune yard off",
        "volume lab mute",
        "schedule zone UTC",
        "schedule sound add gong.wav",
    ];
    for line in setup {
        studio.run(line).exits(0);
    }
    let time = soon(7);
    for rooms in ["--room hall --room yard", "--room hall --room lab"] {
        let line = format!("schedule add {time} --announce gong.wav --label Break {rooms}");
        studio.run(&line).exits(0);
    }

    for (room, outcome) in [(&hall, "rang"), (&yard, "rang"), (&lab, "muted")] {
        let bell = room.wait_event("bell");
        assert_eq!([&bell["sound"], &bell["outcome"]], ["gong.wav", outcome]);
        assert!(
            bell["due"]
                .as_str()
                .unwrap()
                .ends_with(&format!("T{time}+00:00"))
        );
    }
    let log = json_of(&studio, "schedule log --json");
    let rooms = json!([
        { "name": "hall", "outcome": "rang", "reason": null },
        { "name": "lab", "outcome": "muted", "reason": "the room was muted" },
        { "name": "yard", "outcome": "rang", "reason": null },
    ]);
    assert_eq!(log["bells"].as_array().unwrap().len(), 1, "{log}");
    assert_eq!(
        (&log["bells"][0]["rooms"], &log["warnings"]),
        (&rooms, &json!([]))
    );
    let page = hall.page();
    let page: SocketAddr = page["http://".len()..]
        .trim_end_matches('/')
        .parse()
        .unwrap();
    let metrics = String::from_utf8(get(page, "/metrics")).unwrap();
    assert!(
        metrics.contains("lanradio_bells_rung_total 1\n"),
        "{metrics}"
    );
    assert!(metrics.contains("lanradio_bells_missed_total{reason=\"late\"} 0\n"));

    let in_hall = under_bell(&studio, &hall, "hall");
    assert!((48..=52).contains(&in_hall.len()), "{in_hall:.2?}");
    assert!(in_hall.iter().all(|music| *music < 0.15), "{in_hall:.2?}");
    assert!((48..=52).contains(&under_bell(&studio, &yard, "yard").len()));
    assert!(office.events_named("bell").is_empty());

    let rule = lab.wait_event("bell")["rule"].as_str().unwrap().to_owned();
    let trial = studio.run(&format!("schedule try {rule}"));
    trial.exits(0).says(&["lab is muted"]);
}

#[test]
#[ignore = "slow"]
fn a_bell_continues_while_its_room_moves_and_a_trial_is_not_logged() {
    let studio = Studio::new();
    studio.tone("music.wav", 59_000, MUSIC_HZ);
    studio.tone("gong.wav", 4_000, BELL_HZ);
    let hall = room(&studio, "hall", "--no-standby");
    let _music = studio.start("send music.wav --loop --clock trusted");
    hall.wait_event("tuned_in");
    let setup = ["schedule zone UTC", "schedule sound add gong.wav"];
    for line in setup {
        studio.run(line).exits(0);
    }
    let line = format!("schedule add {} --announce gong.wav", soon(5));
    studio.run(&line).exits(0);
    let rule = hall.wait_event("bell")["rule"].as_str().unwrap().to_owned();
    studio.run("tune hall bar").exits(0);
    wait_until("the end of the bell", || {
        let samples = studio.recording("hall.wav");
        let blocks = samples.chunks(1_920);
        blocks.filter(|it| strength(it, BELL_HZ) > 3_300.0).count() > 190
    });

    let trial = studio.run(&format!("schedule try {rule}"));
    trial.exits(0).says(&["sent the bell", "to hall"]);
    hall.wait_event_that("clip", |event| event["state"] == "played");
    let log = json_of(&studio, "schedule log --json");
    assert_eq!(log["bells"].as_array().unwrap().len(), 1, "{log}");
    let blocks = under_bell(&studio, &hall, "hall").len();
    assert!((390..=406).contains(&blocks), "{blocks}");
}
