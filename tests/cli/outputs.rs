//! Files that the user names for writing: each replaces only its own kind.

use std::fs;
use std::io::Write;
use std::os::unix::fs::MetadataExt;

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

#[test]
#[ignore = "slow"]
fn words_that_would_lock_a_room_out_need_force() {
    let studio = Studio::new();
    let [words, other] = ["key", "key --key-file other"]
        .map(|line| String::from_utf8(studio.run(line).exits(0).stdout).unwrap());
    let _room = studio.listener("listen --output null --events events");
    wait_until("the room", || studio.run("rooms").code() == Some(0));
    let enter = |line, words: &str| {
        let (command, mut input) = studio.start_piped(line);
        input.write_all(words.as_bytes()).unwrap();
        command.finish()
    };
    let stored = || fs::read_to_string(studio.path("lanradio.key")).unwrap();
    let mistyped = words.replace('\n', "qq\n");
    for line in ["key enter", "key enter-next"] {
        enter(line, &mistyped)
            .exits(1)
            .says(&["typing errors", "--force"]);
    }
    enter("key enter", &other)
        .exits(1)
        .says(&["another passphrase", "--force"]);
    assert_eq!(stored(), words);

    fs::remove_file(studio.path("lanradio.key")).unwrap();
    studio.run("key").exits(1).says(&["another passphrase"]);
    enter("key enter", &words).exits(0);
    enter("key enter --force", &mistyped).exits(0);
    assert_eq!(stored(), mistyped);
}

#[test]
#[ignore = "slow"]
fn state_folder_is_private_and_showing_a_password_does_not_create_it() {
    let studio = Studio::new();
    let state = studio.path("state");
    let env = [("STATE_DIRECTORY", state.to_str().unwrap())];
    let run = |line| studio.start_with(&env, line).finish().exits(0);
    run("key");
    assert_eq!(fs::metadata(&state).unwrap().mode() & 0o777, 0o700);
    fs::remove_dir_all(&state).unwrap();
    run("key show");
    run("key api");
    assert!(!state.exists());
}
