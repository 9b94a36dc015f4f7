//! Files that the user names for writing: each replaces only its own kind.

use std::fs;

use testkit::sound::wav;
use testkit::{Studio, wait_until};

#[test]
#[ignore = "slow"]
fn no_output_touches_a_song_or_an_output_of_another_kind() {
    let studio = Studio::new();
    let _room = studio.listener("listen --resident --output recording.wav --events events");
    wait_until("the room", || studio.run("rooms").code() == Some(0));
    fs::write(studio.path("song.wav"), wav(44_100, &[1_000; 9_600], &[])).unwrap();
    for line in ["site export backup", "schedule export rules"] {
        // The second export replaces the first.
        studio.run(line).exits(0);
        studio.run(line).exits(0);
    }
    fs::write(studio.path("settings"), "name = Bar\n").unwrap();
    for (command, own, kind) in [
        ("site export", "backup", "a backup"),
        ("schedule export", "rules", "an exported timetable"),
        ("listen --output null --events", "", "an event log"),
        ("listen --output file:", "", "a recording"),
        ("key enter --key-file", "rules", "a key file"),
    ] {
        for name in ["song.wav", "settings", "backup", "rules"]
            .into_iter()
            .filter(|name| *name != own)
        {
            let before = fs::read(studio.path(name)).unwrap();
            let line = format!("{command} {name}").replace(": ", ":");
            studio
                .run(&line)
                .exits(1)
                .says(&[name, kind, "choose another"]);
            assert_eq!(fs::read(studio.path(name)).unwrap(), before, "{line}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn second_recording_gets_the_name_and_says_where_the_first_is() {
    let studio = Studio::new();
    let record = |ms| {
        studio.tone("a.wav", ms, 440.0);
        let listener = studio.listener("listen --output out.wav --once");
        studio.run("send a.wav").exits(0);
        listener.finish().exits(0)
    };
    record(400);
    let first = studio.recording("out.wav");
    record(200).says(&["out-old-1.wav"]);
    assert_eq!(studio.recording("out-old-1.wav"), first);
    assert!(studio.recording("out.wav").len() < first.len());
}

#[test]
fn showing_the_passphrase_creates_none() {
    let studio = Studio::new();
    studio
        .run("key show --key-file key")
        .exits(1)
        .says(&["no passphrase", "lanradio key enter"]);
    assert!(!studio.has("key"));
    let created = studio.run("key --key-file key").exits(0).stdout;
    assert_eq!(
        studio.run("key show --key-file key").exits(0).stdout,
        created
    );
}
