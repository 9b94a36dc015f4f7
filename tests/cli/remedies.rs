//! Error messages name the action, the object and a remedy, and appear once.

use std::ffi::OsStr;
use std::fs::{self, File};
use std::os::unix::ffi::OsStrExt;
use std::process::Stdio;

use testkit::sound::{blocks, frames_of, read_wav};
use testkit::{Process, Studio};

/// Starts `lanradio` with standard output on a full disk.
fn onto_full_disk(studio: &Studio, line: &str) -> Process {
    let full = File::options().write(true).open("/dev/full").unwrap();
    let mut command = studio.command(line.split_whitespace());
    command.stdout(full);
    Process::spawn(command)
}

#[test]
fn session_description_on_a_full_disk_is_a_failure() {
    let studio = Studio::new();
    onto_full_disk(&studio, "sdp")
        .finish()
        .exits(1)
        .says(&["writing to standard output"]);
}

#[test]
#[ignore = "slow"]
fn sound_on_a_full_disk_is_one_error() {
    let studio = Studio::new();
    studio.tone("a.wav", 3_000, 440.0);
    let listener = onto_full_disk(&studio, "listen --output - --once --events log.jsonl");
    listener.wait_stderr("lo");
    studio.run("send a.wav").exits(0);
    let stderr = listener.finish().exits(1).stderr;
    assert_eq!(
        stderr.matches("writing sound to stdout").count(),
        1,
        "{stderr}"
    );
    let events = fs::read_to_string(studio.path("log.jsonl")).unwrap();
    assert_eq!(events.matches("\"warning\"").count(), 1, "{events}");
}

#[test]
fn missing_folder_is_refused_before_joining() {
    let studio = Studio::new();
    studio
        .run("listen --output file:nowhere/out.wav")
        .exits(1)
        .says(&["nowhere", "create it first"])
        .says_not(&["running on"]);
}

#[test]
fn wrong_interface_leaves_an_existing_recording_alone() {
    let studio = Studio::new();
    let evening = testkit::sound::wav(48_000, &[1_000; 9_600], &[]);
    fs::write(studio.path("kept.wav"), &evening).unwrap();
    studio
        .run("listen --interface nope0 --output file:kept.wav --timeout 500ms")
        .exits(3)
        .says(&["nope0"]);
    assert_eq!(fs::read(studio.path("kept.wav")).unwrap(), evening);
}

#[test]
#[ignore = "slow"]
fn paths_need_not_be_utf_8() {
    let studio = Studio::new();
    let samples = studio.tone("a.wav", 500, 440.0);
    let mut command = studio.command(["listen", "--once", "--output"]);
    command.arg(OsStr::from_bytes(b"file:\xfe.wav"));
    command
        .arg("--events")
        .arg(OsStr::from_bytes(b"\xff.jsonl"));
    let listener = Process::spawn(command);
    listener.wait_stderr("running on");
    studio.run("send a.wav").exits(0);
    listener.finish().exits(0);
    let path = |name: &[u8]| studio.dir.join(OsStr::from_bytes(name));
    assert_eq!(blocks(&read_wav(&path(b"\xfe.wav"))), frames_of(samples));
    let events = fs::read_to_string(path(b"\xff.jsonl")).unwrap();
    assert!(events.contains("tuned_in"));
}

#[test]
fn usage_error_shows_the_usage_of_its_subcommand() {
    let studio = Studio::new();
    for (line, usage) in [
        ("listen --output - --events -", "lanradio listen"),
        ("send - -", "lanradio send"),
        ("listen --output null -q -v", "lanradio listen"),
    ] {
        studio
            .run(line)
            .exits(2)
            .says(&[&format!("Usage: {usage}")]);
    }
}

#[test]
fn common_mistakes_get_a_suggestion() {
    let studio = Studio::new();
    for (line, meant) in [
        ("send", "lanradio send Music/"),
        ("send --volume 50 a.wav", "lanradio listen --volume 50"),
        ("listen 10.0.0.1", "finds the music by itself"),
    ] {
        studio.run(line).exits(2).says(&[meant]).says_not(&["'-- "]);
    }
}

#[test]
fn flag_of_an_action_overrides_an_invalid_variable() {
    let studio = Studio::new();
    let run = |line| studio.start_with(&[("LANRADIO_TTL", "far")], line).finish();
    run("key page --key-file missing")
        .exits(2)
        .says(&["LANRADIO_TTL"]);
    run("key page --key-file missing --ttl 1")
        .exits(1)
        .says(&["missing"]);
}

#[test]
fn variable_to_blame_is_named_and_an_empty_one_counts_as_unset() {
    let studio = Studio::new();
    let listen = "listen --output null --timeout 50ms";
    studio
        .start_with(&[("LANRADIO_VOLUME", "999")], listen)
        .finish()
        .exits(2)
        .says(&["LANRADIO_VOLUME", "999"]);
    studio
        .start_with(
            &[("LANRADIO_VOLUME", "999")],
            &format!("{listen} --volume 998"),
        )
        .finish()
        .exits(2)
        .says_not(&["LANRADIO_VOLUME"]);
    let empty = ["VOLUME", "EVENTS", "BUFFER", "ONCE", "TTL", "COLOR"]
        .map(|name| format!("LANRADIO_{name}"));
    let empty: Vec<_> = empty.iter().map(|name| (name.as_str(), "")).collect();
    studio.start_with(&empty, listen).finish().exits(3);
}

#[test]
fn timeouts_pipes_and_logs_have_remedies() {
    let studio = Studio::new();
    studio
        .run("listen --output null --timeout 50ms")
        .exits(3)
        .says(&["50ms", "--group", "--interface"]);
    studio
        .run("listen --output null --events nowhere/log")
        .exits(1)
        .says(&["nowhere", "create it first"]);
    nix::unistd::mkfifo(&studio.path("fifo"), nix::sys::stat::Mode::S_IRWXU).unwrap();
    studio
        .run("listen --output null --events fifo")
        .exits(1)
        .says(&["fifo", "start the reader first"]);
    let mut command = studio.command(["send", "-"]);
    command.stdin(Stdio::null());
    Process::spawn(command)
        .finish()
        .exits(1)
        .says(&["no data came through the pipe"])
        .says_not(&["download"]);
}
