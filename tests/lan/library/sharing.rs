//! Library sharing: which computers may read files, and what stays listed when a computer dies.

use std::fs;

use serde_json::Value;
use testkit::sound::{tone, wav};
use testkit::{Lan, Process, wait_until};

/// A network whose first host offers one song. The song is larger than the first chunks in which it is read.
fn offering(is_locked: bool) -> (Lan, Process) {
    let lan = Lan::new(3);
    lan.wait_links();
    if is_locked {
        lan.lock();
    }
    let folder = lan.path("music");
    fs::create_dir(&folder).unwrap();
    let song = wav(48_000, &tone(4_000, 440.0), &[(b"INAM", b"Milord")]);
    fs::write(lan.path("music/1.wav"), song).unwrap();
    let attic = room(&lan, 0, "attic", &["--library", &folder]);
    (lan, attic)
}

/// A room on a station of its own, so that it copies nothing from the others.
fn room(lan: &Lan, host: usize, name: &str, flags: &[&str]) -> Process {
    let line = [
        "listen",
        "--output",
        "null",
        "--name",
        name,
        "--station",
        name,
    ];
    lan.start_with(host, name, &[&line[..], flags].concat(), |_| {})
}

/// Waits until the song is listed, and returns it.
#[track_caller]
fn wait_song(lan: &Lan, host: usize, is_available: bool) -> Value {
    let mut song = Value::Null;
    wait_until("the song to be listed", || {
        let found = lan.run(host, "search milord --json").stdout;
        song = serde_json::from_slice::<Value>(&found).unwrap_or_default()["songs"][0].clone();
        song["available"] == is_available
    });
    song
}

fn status(lan: &Lan, from: usize, path: &str) -> String {
    let url = format!("http://{}:7777{path}", lan.hosts[0].ip);
    let arguments = [
        "-s",
        "--noproxy",
        "*",
        "-o",
        "/dev/null",
        "-w",
        "%{http_code}",
        &url,
    ];
    let curl = lan.start_tool(from, "curl", "curl", &arguments);
    String::from_utf8(curl.finish().stdout).unwrap()
}

#[test]
fn files_go_only_to_computers_that_run_a_node() {
    let (lan, _attic) = offering(false);
    let song = wait_song(&lan, 0, true);
    let path = format!("/library/songs/{}", song["id"].as_str().unwrap());
    if testkit::is_always_locked() {
        return assert_eq!(status(&lan, 1, &path), "401");
    }
    assert_eq!(status(&lan, 1, &path), "403");
    let _bar = room(&lan, 1, "bar", &[]);
    wait_until("a node to be served", || status(&lan, 1, &path) == "200");
    assert_eq!(status(&lan, 2, &path), "403");
}

#[test]
fn with_a_passphrase_a_song_plays_elsewhere_and_its_dead_computer_stays_listed() {
    let (lan, attic) = offering(true);
    let bar = room(&lan, 1, "bar", &["--no-standby"]);
    wait_song(&lan, 1, true);
    assert_eq!(status(&lan, 1, "/library/manifest"), "401");
    wait_until("the song to be added", || {
        let added = lan.run(1, "add --find milord --station bar");
        added.code() == Some(0)
    });
    assert_eq!(bar.wait_event("track")["title"], "Milord");
    bar.wait_event("off_air");

    attic.kill();
    let _hall = room(&lan, 2, "hall", &[]);
    wait_song(&lan, 2, false);
}
