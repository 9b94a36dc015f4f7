//! Computers from one SD card, which have the same machine id and the same paths.

use std::fs;

use serde_json::Value;
use testkit::sound::{tone, wav};
use testkit::{Lan, Process, binary, wait_until};

/// Starts a resident whose own music is mounted at the path that all hosts offer.
fn clone(lan: &Lan, host: usize, name: &str) -> Process {
    let (own, offered) = (lan.path(&format!("usb-{name}")), lan.path("music"));
    let script = format!("mount --bind {own} {offered} && exec \"$@\"");
    let room = format!("listen --output null --resident --name {name} --library {offered}");
    let mut arguments = vec!["--mount", "sh", "-c", &script, "sh", binary()];
    arguments.extend(room.split(' '));
    lan.start_program("unshare", host, name, &arguments, |command| {
        command.env("STATE_DIRECTORY", lan.path(&format!("state-{name}")));
    })
}

/// Waits until a host lists both songs and both folders, and nothing else. Returns the songs' ids.
#[track_caller]
fn wait_both(lan: &Lan, host: usize) -> Vec<Value> {
    let json =
        |line| serde_json::from_slice::<Value>(&lan.run(host, line).stdout).unwrap_or_default();
    let mut ids = Vec::new();
    wait_until("the songs of both boxes", || {
        let found = json("search 01 --json");
        let songs = found["songs"].as_array().into_iter().flatten();
        let available = songs.filter(|song| song["available"] == true);
        ids = available.map(|song| song["id"].clone()).collect();
        ids.len() == 2 && json("library --json")["sources"].as_array().map(Vec::len) == Some(2)
    });
    ids
}

#[test]
fn clones_with_different_music_at_one_path_both_show_it_and_keep_their_ids() {
    let lan = Lan::new(2);
    lan.hosts[1].copy_machine_id(&lan.hosts[0]);
    lan.wait_links();
    fs::create_dir(lan.path("music")).unwrap();
    for (name, title) in [("bar", b"Jazz"), ("hall", b"Soul")] {
        fs::create_dir(lan.path(&format!("usb-{name}"))).unwrap();
        let song = wav(48_000, &tone(4_000, 440.0), &[(b"INAM", title)]);
        fs::write(lan.path(&format!("usb-{name}/01.wav")), song).unwrap();
    }
    let start = || [clone(&lan, 0, "bar"), clone(&lan, 1, "hall")];
    let rooms = start();
    let ids = wait_both(&lan, 0);
    assert_eq!(wait_both(&lan, 1), ids);
    for title in ["Jazz", "Soul"] {
        lan.run(0, &format!("add --find {title}")).exits(0);
        rooms[1].wait_event_that("track", |track| track["title"] == title);
    }

    for room in rooms {
        room.signal(nix::sys::signal::Signal::SIGTERM);
        room.wait();
    }
    let _rooms = start();
    assert_eq!(wait_both(&lan, 1), ids);
}
