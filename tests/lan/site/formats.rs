//! Stored data of earlier releases: a resident's state directory, a site backup and an exported timetable, in `tests/fixtures`.
//!
//! 0.1.2 wrote format 3, and so on up to 0.2.0, which wrote format 7. All hold the same café, to which each adds what was new in it.

mod queues;
mod writing;

use std::path::Path;
use std::process::Command;

use serde_json::Value;
use testkit::sound::{read_wav, strength};
use testkit::{Process, binary, run, wait_until};

use super::building::Building;

const FORMAT_3: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/format-3");
const FORMAT_4: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/format-4");
const FORMAT_5: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/format-5");
const FORMAT_6: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/format-6");
const FORMAT_7: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/format-7");
const UPLOAD_HZ: f64 = 700.0;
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
/// What format 4 adds to the site's document: bass, treble, and the choices for a calendar's titles.
const SITE_SINCE_FORMAT_4: [(&str, &str); 4] = [
    ("rooms", "-6 dB"),
    ("rooms", "+3 dB"),
    (
        "schedule --json",
        r#"{"title":"Stocktaking","type":"short"}"#,
    ),
    (
        "schedule --json",
        r#"{"title":"Staff party","type":"ignore"}"#,
    ),
];
/// What format 5 adds to the site's document: separate streams.
const SITE_SINCE_FORMAT_5: [(&str, &str); 1] = [("rooms --json", r#""unicast":true"#)];
/// What format 6 adds to the site's document: the guests' networks.
const SITE_SINCE_FORMAT_6: [(&str, &str); 1] = [("rooms --json", "10.88.0.0/24")];
/// What format 7 adds to the rules: music for one room, with a ramp, and a second rule for its volume, which is joined to it.
const RULES_SINCE_FORMAT_7: [(&str, &str); 2] = [
    ("schedule --json", r#""volume":15,"ramp":"2m""#),
    (
        "schedule --json",
        r#""rooms":["Terrace"],"station":null,"label":"Breakfast""#,
    ),
];

#[test]
fn state_directory_of_format_3_opens_with_its_site_queue_library_songs_and_sounds() {
    open_state_directory(&Building::new(1), FORMAT_3);
}

#[test]
fn state_directory_of_format_4_also_keeps_its_id_uploads_and_remembered_songs() {
    open_state_directory_since_format_4(&Building::new(1), FORMAT_4);
}

#[test]
fn state_directory_of_format_5_also_keeps_separate_streams() {
    let building = Building::new(1);
    let _room = open_state_directory_since_format_4(&building, FORMAT_5);
    expect(&building, &SITE_SINCE_FORMAT_5);
}

#[test]
fn state_directory_of_format_6_also_keeps_the_guest_networks() {
    let building = Building::new(1);
    let _room = open_state_directory_since_format_4(&building, FORMAT_6);
    expect(&building, &SITE_SINCE_FORMAT_5);
    expect(&building, &SITE_SINCE_FORMAT_6);
}

#[test]
fn state_directory_of_format_7_opens_with_all_that_format_6_has() {
    let building = Building::new(1);
    let _room = open_state_directory_since_format_4(&building, FORMAT_7);
    expect(&building, &SITE_SINCE_FORMAT_5);
    expect(&building, &SITE_SINCE_FORMAT_6);
}

#[test]
fn state_directory_of_format_7_keeps_sleep_a_rules_volume_and_the_undo_history() {
    let building = Building::new(1);
    copy(format!("{FORMAT_7}/state"), building.disk(0));
    let _room = start_room(&building, "");
    building.wait_rooms(0, |rooms| {
        let mut rooms = rooms.iter();
        rooms.any(|room| room["name"] == "Terrace" && room["asleep"] == true)
    });
    expect(&building, &RULES_SINCE_FORMAT_7);
    // The latest change removed a radio, and the one before it had added that radio.
    for is_listed in [true, false] {
        building.run(0, "site undo");
        let radios = building.output_of(binary(), 0, "radio");
        assert_eq!(radios.contains("Removed"), is_listed, "{radios}");
    }
}

#[test]
fn backup_of_format_3_is_imported() {
    import_backup(&Building::new(1), FORMAT_3, "");
}

#[test]
fn backup_of_format_4_is_imported() {
    let building = Building::new(1);
    let _room = import_backup(&building, FORMAT_4, "");
    expect(&building, &SITE_SINCE_FORMAT_4);
}

#[test]
fn backup_of_format_5_also_restores_songs_sounds_the_address_and_separate_streams() {
    import_backup_since_format_5(&Building::new(1), FORMAT_5);
}

#[test]
fn backup_of_format_6_also_restores_the_guest_networks() {
    let building = Building::new(1);
    let _room = import_backup_since_format_5(&building, FORMAT_6);
    expect(&building, &SITE_SINCE_FORMAT_6);
}

#[test]
fn backup_of_format_7_also_restores_a_rules_volume() {
    let building = Building::new(1);
    let _room = import_backup_since_format_5(&building, FORMAT_7);
    expect(&building, &SITE_SINCE_FORMAT_6);
    expect(&building, &RULES_SINCE_FORMAT_7);
}

#[test]
fn exported_timetable_of_format_3_is_imported() {
    import_timetable(FORMAT_3, &[]);
}

#[test]
fn exported_timetable_of_format_4_is_imported() {
    import_timetable(FORMAT_4, &[]);
}

#[test]
fn exported_timetable_of_format_5_is_imported() {
    import_timetable(FORMAT_5, &[]);
}

#[test]
fn exported_timetable_of_format_6_is_imported() {
    import_timetable(FORMAT_6, &[]);
}

#[test]
fn exported_timetable_of_format_7_also_has_a_rules_volume() {
    import_timetable(FORMAT_7, &RULES_SINCE_FORMAT_7);
}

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

fn site_id(building: &Building, program: &str) -> String {
    let site: Value =
        serde_json::from_str(&building.output_of(program, 0, "rooms --json")).unwrap();
    site["id"].as_str().unwrap().into()
}

/// The id of the site that wrote the fixture.
fn stored_site_id(fixture: &str) -> String {
    std::fs::read_to_string(format!("{fixture}/site-id")).unwrap()
}

/// Starts a resident room that records what it plays.
fn start_room(building: &Building, flags: &str) -> Process {
    let heard = building.lan.wav("heard");
    let line = format!(
        "listen --resident --clock trusted --output {} {flags}",
        heard.display()
    );
    building.start(0, "room", &line)
}

/// Whether the room of [`start_room`] has played this pitch.
fn has_played(building: &Building, hz: f64) -> bool {
    let heard = building.lan.wav("heard");
    // The built-in bell, which stands in for a missing sound, has a trace of every pitch.
    let is_main_pitch = |part: &[i16]| {
        let peak = part.iter().map(|sample| sample.unsigned_abs()).max();
        strength(part, hz) > f64::max(500.0, 0.4 * f64::from(peak.unwrap()))
    };
    heard.exists() && read_wav(&heard).chunks(9_600).any(is_main_pitch)
}

/// Starts a room on the fixture's state directory, and checks what every format stores.
fn open_state_directory(building: &Building, fixture: &str) -> Process {
    copy(format!("{fixture}/state"), building.disk(0));
    let room = start_room(building, "");
    room.wait_event("restored");
    expect(building, &SITE);
    expect(building, &RULES);
    // The computer that had the files is off, so the titles and the sound can come only from this disk.
    expect(building, &[("queue", "second"), ("search first", "first")]);
    // The bell comes first, because the song's right channel has the same pitch.
    ring_last_orders(building);
    let rooms = building.output_of(binary(), 0, "rooms --json");
    if rooms.contains(r#""asleep":true"#) {
        building.run(0, "sleep off --room Terrace");
    }
    building.run(0, "play");
    wait_until("the stored song", || has_played(building, SONG_HZ));
    assert!(!room.stderr().contains("damaged"), "{}", room.stderr());
    room
}

/// Like [`open_state_directory`], and checks the site's id, the uploads and the remembered songs.
fn open_state_directory_since_format_4(building: &Building, fixture: &str) -> Process {
    let room = open_state_directory(building, fixture);
    expect(building, &SITE_SINCE_FORMAT_4);
    assert_eq!(site_id(building, binary()), stored_site_id(fixture));
    // The playlist's song has left the library, so its title can only be a remembered one.
    expect(building, &[("playlist show Retired", "third")]);
    expect(building, &[("search jingle", "jingle")]);
    building.run(0, "add --now --find jingle");
    wait_until("the upload", || has_played(building, UPLOAD_HZ));
    room
}

/// Tries the café's bell, and waits until the room has played its sound.
fn ring_last_orders(building: &Building) {
    let timetable = building.output_of(binary(), 0, "schedule --json");
    let timetable: Value = serde_json::from_str(&timetable).unwrap();
    let mut rules = timetable["rules"].as_array().unwrap().iter();
    let rule = rules.find(|rule| rule["label"] == "Last orders").unwrap();
    building.run(0, &format!("schedule try {}", rule["id"].as_str().unwrap()));
    wait_until("the stored sound", || has_played(building, SOUND_HZ));
}

/// Restores the fixture's backup on a new room with these `flags`, and checks what every format stores.
fn import_backup(building: &Building, fixture: &str, flags: &str) -> Process {
    let room = start_room(building, &format!("--name spare {flags}"));
    room.wait_event("stats");
    building.run(0, &format!("site import {fixture}/site.json"));
    expect(building, &SITE);
    expect(building, &RULES);
    room
}

/// Like [`import_backup`], and checks the songs, the sounds, the address and separate streams.
fn import_backup_since_format_5(building: &Building, fixture: &str) -> Process {
    // The song is on another computer and at another path, so only the backup's description of it can find it.
    building.write_song("stick/second.wav", 5, SONG_HZ);
    let library = format!("--library {}", building.lan.path("stick"));
    let room = import_backup(building, fixture, &library);
    expect(building, &SITE_SINCE_FORMAT_4);
    expect(building, &SITE_SINCE_FORMAT_5);
    let address = format!("{}.local", stored_site_id(fixture));
    expect(building, &[("rooms --json", &address)]);
    expect(building, &[("playlist show Retired", "third")]);
    expect(building, &[("playlist show Favourites", "second")]);
    ring_last_orders(building);
    building.run(0, "playlist play Favourites");
    wait_until("the playlist's song", || has_played(building, SONG_HZ));
    room
}

/// Imports the fixture's timetable, and checks what every format stores and `more_rules`.
fn import_timetable(fixture: &str, more_rules: &[(&str, &str)]) {
    let building = Building::new(1);
    // An exported timetable holds only the names of its music and sounds.
    building.write_song("music/Jazz/first.wav", 1, SONG_HZ);
    let library = building.lan.path("music");
    let _room = building.room(
        0,
        "Terrace",
        &format!("--resident --clock trusted --library {library}"),
    );
    expect(&building, &[("search first", "first")]);
    building.write_song("closing.wav", 1, SOUND_HZ);
    building.output_of(
        binary(),
        0,
        "schedule add 2031-01-01_12:00 --announce closing.wav",
    );
    building.run(0, &format!("schedule import {fixture}/timetable.csv"));
    expect(&building, &RULES);
    expect(&building, more_rules);
}
