//! The MPD server: bad requests, and playing from the library.
//!
//! Real clients are tested in `tests/lan/apps`.

use std::fs;
use std::io::{Read, Write};
use std::net::TcpStream;

use serde_json::Value;
use testkit::{Studio, TIMEOUT, wait_until};

use crate::scene::{api, studio_with};

/// Sends `text` and returns everything that the server sends until it disconnects.
fn say(studio: &Studio, text: &str) -> String {
    let mut stream = TcpStream::connect(api(studio)).unwrap();
    stream.set_read_timeout(Some(TIMEOUT)).unwrap();
    stream.write_all(text.as_bytes()).unwrap();
    let mut response = Vec::new();
    // The read fails with a reset if the server closes the connection with input unread.
    let _ = stream.read_to_end(&mut response);
    String::from_utf8(response).unwrap()
}

#[test]
fn other_protocols_are_disconnected_and_unsupported_commands_get_errors() {
    let studio = &studio_with(&[("a", 440)]);
    let sender = studio.start(&format!("send a.wav --mpd {} --events -", api(studio)));
    sender.wait_event("track");
    let response = say(studio, "POST / HTTP/1.1\r\nhost: a\r\n\r\nnext\n");
    assert!(["", "OK MPD 0.23.5\n"].contains(&&*response), "{response}");
    let response = say(
        studio,
        "add file:///etc/passwd\nadd /etc/passwd\nlsinfo /etc\nkill\nidle mount\nping\n",
    );
    let lines: Vec<&str> = response.lines().collect();
    let [greeting, url, path, folder, kill] = lines[..] else {
        panic!("{response}");
    };
    assert_eq!(greeting, "OK MPD 0.23.5");
    assert!(url.starts_with("ACK [2@0] {add} "), "{url}");
    assert!(
        path.starts_with("ACK [50@0] {add} ") && path.contains("lanradio add"),
        "{path}"
    );
    assert!(folder.starts_with("ACK [50@0] {lsinfo} "), "{folder}");
    assert!(kill.starts_with("ACK [5@0] {} "), "{kill}");
    let status = say(
        studio,
        "command_list_ok_begin\nping\nplay 9\nping\ncommand_list_end\nclose\n",
    );
    assert!(status.contains("\nlist_OK\nACK [2@1] {play} "), "{status}");
    let taken = studio.run(&format!("listen --mpd {}", api(studio)));
    taken.exits(1).says(&["--mpd"]);
}

/// The values of `key` in the responses to `commands`, none of which may fail.
#[track_caller]
fn values(studio: &Studio, commands: &str, key: &str) -> Vec<String> {
    let response = say(studio, &format!("{commands}\nclose\n"));
    assert!(!response.contains("\nACK "), "{response}");
    let values = response
        .lines()
        .filter_map(|line| line.strip_prefix(key)?.strip_prefix(": "));
    values.map(String::from).collect()
}

/// A studio whose folder `music` has the songs a, b and c.
fn studio_with_library() -> Studio {
    let studio = studio_with(&[("a", 440), ("b", 660), ("c", 880)]);
    fs::create_dir(studio.path("music")).unwrap();
    for name in ["a.wav", "b.wav", "c.wav"] {
        fs::rename(studio.path(name), studio.path("music").join(name)).unwrap();
    }
    studio
}

fn wait_for_library(studio: &Studio) {
    wait_until("the library is listed", || {
        values(studio, "listall", "file") == ["a.wav", "b.wav", "c.wav"]
    });
}

#[test]
#[ignore = "slow"]
fn clear_add_play_replaces_a_loop_at_once_and_keeps_the_library() {
    let studio = &studio_with_library();
    let sender = studio.start(&format!(
        "send --loop music --mpd {} --events -",
        api(studio)
    ));
    sender.wait_event("track");
    wait_for_library(studio);
    assert_eq!(values(studio, "clear\nstatus", "state"), ["stop"]);
    let ids = values(
        studio,
        "command_list_begin\naddid c.wav\naddid b.wav\naddid c.wav\ncommand_list_end",
        "Id",
    );
    assert_eq!(values(studio, "playlistinfo", "Id"), ids);
    assert_eq!(values(studio, "play 0\ncurrentsong", "file"), ["c.wav"]);
    sender.wait_event_that("track", |track| track["title"] == "c");
    let queue: Value = serde_json::from_slice(&studio.run("queue --json").exits(0).stdout).unwrap();
    let titles: Vec<&Value> = queue["songs"]
        .as_array()
        .unwrap()
        .iter()
        .map(|song| &song["title"])
        .collect();
    assert_eq!(titles, ["c", "b", "c"]);
    assert_eq!(values(studio, "listall", "file").len(), 3);
}

#[test]
#[ignore = "slow"]
fn a_playlist_is_saved_and_played_with_nothing_on_air() {
    let studio = &studio_with_library();
    let room = studio.start(&format!(
        "listen --output null --library music --mpd {} --events -",
        api(studio)
    ));
    room.wait_stderr("MPD");
    wait_for_library(studio);
    let saved = say(
        studio,
        "playlistadd dinner b.wav\nplaylistadd dinner a.wav\nidle stored_playlist\nnoidle\nclose\n",
    );
    assert!(saved.contains("changed: stored_playlist"), "{saved}");
    let play =
        "command_list_begin\nstop\nclear\nload dinner\nplay 0\nplaylistinfo\ncommand_list_end";
    assert_eq!(values(studio, play, "file"), ["b.wav", "a.wav"]);
    room.wait_event_that("track", |track| track["title"] == "b");
}

#[test]
#[ignore = "slow"]
fn modes_that_are_set_with_nothing_on_air_apply_to_the_music_that_is_added() {
    let studio = &studio_with_library();
    let room = studio.start(&format!(
        "listen --output null --library music --mpd {} --events -",
        api(studio)
    ));
    room.wait_stderr("MPD");
    wait_for_library(studio);
    let modes = || ["repeat", "single", "random"].map(|key| values(studio, "status", key).concat());
    values(studio, "single 1\nrepeat 1\nrandom 1", "");
    assert_eq!(modes(), ["1"; 3]);
    // Thirty songs leave no real chance of a shuffle that changes nothing.
    let adds = "add a.wav\naddid b.wav\nadd c.wav\n".repeat(10);
    let list = format!("command_list_begin\n{adds}playlistinfo\ncommand_list_end");
    let files = values(studio, &list, "file");
    assert_eq!(files.len(), 30);
    assert_ne!(files, ["a.wav", "b.wav", "c.wav"].repeat(10));
    let queue: Value = serde_json::from_slice(&studio.run("queue --json").exits(0).stdout).unwrap();
    assert_eq!(queue["repeat"], "one");
    assert_eq!(modes(), ["1"; 3]);
    values(studio, "repeat 0\nrandom 0", "");
    assert_eq!(modes(), ["0"; 3]);
}

#[test]
#[ignore = "slow"]
fn crossfade_is_the_same_setting_in_mpd_and_on_the_command_line() {
    let studio = &studio_with_library();
    let room = studio.start(&format!("listen --output null --mpd {}", api(studio)));
    room.wait_stderr("MPD");
    assert!(values(studio, "status", "xfade").is_empty());
    values(studio, "crossfade 6", "");
    assert_eq!(values(studio, "status", "xfade"), ["6"]);
    studio.run("site crossfade 11s").exits(2);
    studio.run("site crossfade 2.5").exits(0);
    assert_eq!(values(studio, "status", "xfade"), ["3"]);
    studio.run("site crossfade off").exits(0);
    assert!(values(studio, "status", "xfade").is_empty());
}
