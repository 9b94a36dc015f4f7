//! The program that switches an amplifier. When it runs is tested in virtual time, in `runtime::tests`.

use std::fs;
use std::io::{Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::os::unix::fs::PermissionsExt;

use nix::sys::signal::Signal;
use serde_json::{Value, json};
use testkit::sound::{raw_samples, strength};
use testkit::{Process, Studio, TIMEOUT, wait_until};

use crate::scene::{api, get, request};

/// Writes a script that logs its name and its arguments to `calls`, and then runs `rest`.
fn script(studio: &Studio, name: &str, rest: &str) {
    let text = format!("#!/bin/sh\necho {name} \"$@\" >>calls\n{rest}\n");
    fs::write(studio.path(name), text).unwrap();
    fs::set_permissions(studio.path(name), fs::Permissions::from_mode(0o755)).unwrap();
}

fn read(studio: &Studio, name: &str) -> String {
    fs::read_to_string(studio.path(name)).unwrap_or_default()
}

#[test]
#[ignore = "slow"]
fn program_that_hangs_leaves_the_sound_whole_and_is_killed_with_its_children() {
    let studio = Studio::new();
    let hangs =
        "env >environment; echo noise; [ $1 = off ] || { sleep 600 & echo $! >child; wait; }";
    script(&studio, "relay", hangs);
    let samples = studio.tone("a.wav", 2_000, 450.0);
    let room = studio.listener("listen --once --output - --amplifier relay");
    studio.run("send a.wav --buffer 2s").exits(0);
    let heard = room.finish().exits(0).stdout;

    assert_eq!(heard.len() % 3_840, 0, "only whole blocks");
    let heard = raw_samples(&heard);
    let tone = heard
        .chunks(1_920)
        .map(|block| strength(block, 450.0) > 1_000.0);
    let longest = Vec::from_iter(tone)
        .split(|is_tone| !is_tone)
        .map(<[_]>::len)
        .max();
    assert!(longest >= Some(samples / 1_920), "{longest:?}");

    // On a slow computer, the first `off` may come before the music.
    let calls = read(&studio, "calls");
    assert!(calls.ends_with("relay on\nrelay off\n"), "{calls}");
    let child = format!("/proc/{}/cmdline", read(&studio, "child").trim());
    wait_until("the end of the program's child", || {
        fs::read(&child).unwrap_or_default().is_empty()
    });
    let environment = read(&studio, "environment");
    assert!(environment.contains("PATH=") && !environment.contains("LANRADIO_"));
}

/// Starts a resident room, and returns it with the address of its web page.
fn resident(studio: &Studio) -> (Process, SocketAddr) {
    let home = studio.path("state");
    let home = [("XDG_STATE_HOME", home.to_str().unwrap())];
    let flags = "--resident --name hall --output null --page 127.0.0.1:0 --events -";
    let room = studio.start_with(&home, &format!("listen {flags} --mpd {}", api(studio)));
    room.wait_event("stats");
    let page = room.page();
    let address = page.trim_start_matches("http://").split('/').next();
    (room, address.unwrap().parse().unwrap())
}

/// Plays a sound in the room, and stops the room once its amplifier is on.
fn sound_and_stop(studio: &Studio, room: &Process, page: SocketAddr) {
    let body = json!({ "room": "hall" }).to_string();
    let (status, _) = request(page, "/api/v1/site/test-sound", Some(body.as_bytes()));
    assert_eq!(status, 200);
    wait_until("the amplifier", || read(studio, "calls").ends_with(" on\n"));
    room.signal(Signal::SIGINT);
    room.wait_for_code(0);
}

#[test]
#[ignore = "slow"]
fn no_route_backup_or_mpd_command_sets_the_program_or_its_arguments() {
    let studio = Studio::new();
    script(&studio, "relay", "");
    script(&studio, "other", "");
    let settings = "amplifier = relay\n";
    fs::write(studio.path("lanradio.conf"), settings).unwrap();
    let other = studio.path("other").display().to_string();
    let (room, page) = resident(&studio);
    let post = |path: &str, body: &Value| request(page, path, Some(body.to_string().as_bytes())).0;

    let description = include_str!("../../docs/openapi.json");
    let description: Value = serde_json::from_str(description).unwrap();
    let paths = description["paths"].as_object().unwrap().keys();
    let edits = Vec::from_iter(paths.filter(|path| path.starts_with("/api/v1/site/")));
    assert!(edits.len() > 10, "{edits:?}");
    for path in edits
        .into_iter()
        .map(String::as_str)
        .chain(["/api/v1/site/amplifier"])
    {
        let status = post(path, &json!({ "room": "hall", "amplifier": other }));
        assert!((400..500).contains(&status), "{path}: {status}");
    }

    // Nodes store the fields of a backup even if they do not know them.
    let mut backup: Value = serde_json::from_slice(&get(page, "/api/v1/site/export")).unwrap();
    let tables = backup.as_object_mut().unwrap().values_mut();
    let rows = tables
        .filter_map(Value::as_object_mut)
        .flat_map(|table| table.values_mut());
    for row in rows {
        row["amplifier"] = json!(other);
    }
    assert!(backup.to_string().contains(&other), "{backup}");
    assert_eq!(post("/api/v1/site/import", &backup), 200);

    let mut mpd = TcpStream::connect(api(&studio)).unwrap();
    mpd.set_read_timeout(Some(TIMEOUT)).unwrap();
    write!(mpd, "outputset 0 amplifier {other}\nclose\n").unwrap();
    let mut response = Vec::new();
    // The read fails with a reset if the server closes the connection with input unread.
    let _ = mpd.read_to_end(&mut response);
    assert!(String::from_utf8(response).unwrap().contains("\nACK "));

    sound_and_stop(&studio, &room, page);
    let (room, page) = resident(&studio);
    sound_and_stop(&studio, &room, page);
    let calls = read(&studio, "calls");
    let is_fixed = |call| ["relay on", "relay off"].contains(&call);
    assert!(calls.lines().all(is_fixed), "{calls}");
    assert_eq!(read(&studio, "lanradio.conf"), settings);
}
