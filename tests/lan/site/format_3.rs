//! Format 3: a resident's state directory, a site backup and an exported timetable, as 16134ff4 wrote them into `tests/fixtures/format-3`.

use std::path::Path;
use std::process::Command;

use nix::sys::signal::Signal;
use serde_json::Value;
use testkit::sound::{read_wav, strength};
use testkit::{binary, run, wait_until};

use super::building::Building;
use crate::network::released::released_binary;

const FIXTURE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/format-3");
const SONG_HZ: f64 = 500.0;
const SOUND_HZ: f64 = 1_000.0;

/// Commands, and what they must print of the site's document. The backup has all of it.
const SITE: [(&str, &str); 8] = [
    ("rooms", "Café Luna"),
    ("rooms", "70 %"),
    ("rooms", "mono"),
    ("rooms", "20 ms"),
    ("radio", "Local"),
    ("playlist", "Favourites"),
    ("schedule", "Europe/Paris"),
    ("schedule --json", "2031-12-24"),
];
/// Commands, and what they must print of the rules. The exported timetable has these too.
const RULES: [(&str, &str); 2] = [("schedule", "Last orders"), ("schedule", "08:00-17:00")];

fn copy(from: impl AsRef<Path>, to: impl AsRef<Path>) {
    run(Command::new("cp")
        .arg("-rT")
        .args([from.as_ref(), to.as_ref()]));
}

#[track_caller]
fn expect(building: &Building, outputs: &[(&str, &str)]) {
    for (line, text) in outputs {
        building.wait_output(binary(), 0, line, text);
    }
}

#[test]
fn state_directory_of_16134ff4_opens_with_its_site_queue_library_songs_and_sounds() {
    let building = Building::new(1);
    copy(format!("{FIXTURE}/state"), building.disk(0));
    let heard = building.lan.wav("heard");
    let line = format!(
        "listen --resident --clock trusted --output {}",
        heard.display()
    );
    let room = building.start(0, "room", &line);
    room.wait_event("restored");
    expect(&building, &SITE);
    expect(&building, &RULES);
    // The computer that had the files is off, so the titles and the sound can come only from this disk.
    expect(&building, &[("queue", "second"), ("search first", "first")]);
    let has_played = |hz| {
        let samples = if heard.exists() {
            read_wav(&heard)
        } else {
            Vec::new()
        };
        samples.chunks(9_600).any(|part| strength(part, hz) > 500.0)
    };
    building.run(0, "play");
    wait_until("the stored song", || has_played(SONG_HZ));
    let timetable = building.output_of(binary(), 0, "schedule --json");
    let timetable: Value = serde_json::from_str(&timetable).unwrap();
    let mut rules = timetable["rules"].as_array().unwrap().iter();
    let rule = rules.find(|rule| rule["label"] == "Last orders").unwrap();
    building.run(0, &format!("schedule try {}", rule["id"].as_str().unwrap()));
    wait_until("the stored sound", || has_played(SOUND_HZ));
    assert!(!room.stderr().contains("damaged"), "{}", room.stderr());
}

#[test]
fn backup_of_16134ff4_is_imported() {
    let building = Building::new(1);
    let room = building.room(0, "spare", "--resident --clock trusted");
    room.wait_event("stats");
    building.run(0, &format!("site import {FIXTURE}/site.json"));
    expect(&building, &SITE);
    expect(&building, &RULES);
}

#[test]
fn exported_timetable_of_16134ff4_is_imported() {
    let building = Building::new(1);
    // An exported timetable holds only the names of its music and sounds.
    building.write_song("music/Jazz/first.wav", 1, SONG_HZ);
    let library = building.lan.path("music");
    let _room = building.room(
        0,
        "spare",
        &format!("--resident --clock trusted --library {library}"),
    );
    expect(&building, &[("search first", "first")]);
    building.write_song("closing.wav", 1, SOUND_HZ);
    building.output_of(
        binary(),
        0,
        "schedule add 2031-01-01_12:00 --announce closing.wav",
    );
    building.run(0, &format!("schedule import {FIXTURE}/timetable.csv"));
    expect(&building, &RULES);
}

/// The fixture must never change. This is how it was made, with `LANRADIO_RELEASED` naming a build of 16134ff4.
#[test]
#[ignore = "writes the fixture"]
fn write_the_fixture() {
    let building = Building::new(2);
    let old = released_binary();
    building.write_song("music/Jazz/first.wav", 3, 400.0);
    building.write_song("music/Jazz/second.wav", 5, SONG_HZ);
    building.write_song("closing.wav", 1, SOUND_HZ);
    let listen = |host, name, flags: &str| {
        let line = format!("listen --resident --clock trusted --output null {flags}");
        building.start_program(&old, host, name, &line)
    };
    let terrace = listen(0, "terrace", "");
    let id = building.wait_online(0, 1)[0]["id"].take();
    let library = building.lan.path("music");
    let _bar = listen(1, "bar", &format!("--name Bar --library {library}"));
    building.wait_output(&old, 0, "search second", "second");
    for line in [
        &format!("rooms rename {} Terrace", id.as_str().unwrap()),
        "site name Café_Luna",
        "volume Terrace 70",
        "rooms channel Terrace mono",
        "rooms delay Terrace 20ms",
        "radio add Local http://radio.invalid/stream",
        "schedule zone Europe/Paris",
        "schedule day holiday 2031-12-24..2031-12-26 --label Closed",
        "schedule add 2031-03-03_22:45 --announce closing.wav --label Last_orders",
        "schedule add 2031-03-03_08:00-17:00 --play Jazz --shuffle",
        "add --find first",
        "add --find second",
        "repeat all",
        "playlist save Favourites",
    ] {
        building.output_of(&old, 0, line);
    }
    terrace.wait_event_that("track", |track| track["title"] == "second");
    std::fs::create_dir_all(FIXTURE).unwrap();
    for line in [
        "pause",
        &format!("site export {FIXTURE}/site.json"),
        &format!("schedule export {FIXTURE}/timetable.csv"),
    ] {
        building.output_of(&old, 0, line);
    }
    terrace.wait_events("stats", terrace.events_named("stats").len() + 12);
    terrace.signal(Signal::SIGTERM);
    terrace.wait_for_code(0);
    copy(building.disk(0), format!("{FIXTURE}/state"));
}
