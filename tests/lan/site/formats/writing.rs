//! How the newest fixture was made, with `LANRADIO_BINARY` naming a build of its release. A fixture never changes once it is written.

use std::fs;
use std::path::Path;

use nix::sys::signal::Signal;
use testkit::{Process, binary};

use super::{FORMAT_7, SONG_HZ, SOUND_HZ, UPLOAD_HZ, copy, site_id};
use crate::site::building::Building;

const CALENDAR: &str = "\
BEGIN:VCALENDAR
BEGIN:VEVENT
DTSTART;VALUE=DATE:20280110
SUMMARY:Stocktaking
END:VEVENT
BEGIN:VEVENT
DTSTART;VALUE=DATE:20280114
SUMMARY:Staff party
END:VEVENT
END:VCALENDAR
";

#[test]
#[ignore = "writes the fixture"]
fn format_7() {
    write(FORMAT_7, |building, rooms| {
        add_format_4(FORMAT_7, building, rooms);
        for line in [
            "site separate-streams on",
            "site networks 10.88.0.0/24",
            "schedule add 2031-03-04_07:00-07:30 --play Jazz --room Terrace --volume 15 --ramp 2m --label Breakfast",
            // These two are the latest changes in the undo history.
            "radio add Removed http://radio.invalid/removed",
            "radio remove Removed",
            "sleep 1s --room Terrace",
        ] {
            building.output_of(binary(), 0, line);
        }
        building.wait_output(binary(), 0, "rooms --json", r#""asleep":true"#);
    });
}

/// Adds an upload, bass and treble, a calendar, and a playlist whose song has left the library. Saves the site's id in `fixture`.
fn add_format_4(fixture: &str, building: &Building, [terrace, bar]: [&Process; 2]) {
    let rescan = |songs: usize| {
        building.post(1, bar, "library/rescan", "{}".into());
        building.wait_output(binary(), 0, "rooms --json", &format!(r#""songs":{songs}"#));
    };
    building.write_song("jingle.wav", 1, UPLOAD_HZ);
    let jingle = fs::read(building.lan.path("jingle.wav")).unwrap();
    building.post(0, terrace, "library/uploads/add?name=jingle.wav", jingle);
    building.write_song("music/third.wav", 1, 300.0);
    rescan(4);
    fs::write(building.lan.path("year.ics"), CALENDAR).unwrap();
    for line in [
        "rooms bass Terrace -6",
        "rooms treble Terrace 3",
        "schedule holidays year.ics --map Stocktaking=short --ignore Staff_party --type holiday",
        "playlist add Retired third",
    ] {
        building.output_of(binary(), 0, line);
    }
    fs::remove_file(building.lan.path("music/third.wav")).unwrap();
    rescan(3);
    fs::write(format!("{fixture}/site-id"), site_id(building, binary())).unwrap();
}

/// Furnishes a café with a terrace and a bar, lets `extend` add to it, and saves the terrace's data in the folder `fixture`.
fn write(fixture: &str, extend: impl FnOnce(&Building, [&Process; 2])) {
    assert!(!Path::new(fixture).join("state").exists());
    let building = Building::new(2);
    building.write_song("music/Jazz/first.wav", 3, 400.0);
    building.write_song("music/Jazz/second.wav", 5, SONG_HZ);
    building.write_song("closing.wav", 1, SOUND_HZ);
    let listen = |host, name, flags: &str| {
        let line = format!("listen --resident --clock trusted --output null {flags}");
        building.start(host, name, &line)
    };
    let terrace = listen(0, "terrace", "");
    let id = building.wait_online(0, 1)[0]["id"].take();
    let library = building.lan.path("music");
    let bar = listen(1, "bar", &format!("--name Bar --library {library}"));
    building.wait_output(binary(), 0, "search second", "second");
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
        building.output_of(binary(), 0, line);
    }
    terrace.wait_event_that("track", |track| track["title"] == "second");
    building.output_of(binary(), 0, "pause");
    fs::create_dir_all(fixture).unwrap();
    extend(&building, [&terrace, &bar]);
    for line in [
        &format!("site export {fixture}/site.json"),
        &format!("schedule export {fixture}/timetable.csv"),
    ] {
        building.output_of(binary(), 0, line);
    }
    terrace.wait_events("stats", terrace.events_named("stats").len() + 12);
    terrace.signal(Signal::SIGTERM);
    terrace.wait_for_code(0);
    copy(building.disk(0), format!("{fixture}/state"));
}
