//! The commands `rooms`, `tune` and `site`, and the site's routes, on one computer.

use std::fs;
use std::net::SocketAddr;
use std::os::unix::fs::{PermissionsExt, symlink};

use nix::sys::signal::Signal;
use serde_json::{Value, json};
use testkit::sound::strength;
use testkit::{Process, Studio, wait_until};

use crate::scene::{request, studio_with};

fn room(studio: &Studio, flags: &str) -> Process {
    studio.listener(&format!("listen --output null --events - {flags}"))
}

fn stop(room: &Process) {
    room.signal(Signal::SIGTERM);
    room.wait_for_code(0);
}

/// Waits until this many speakers are online, and returns the site.
#[track_caller]
fn site_of(studio: &Studio, speakers: usize) -> Value {
    let mut site = Value::Null;
    wait_until("the speakers to be listed", || {
        site = serde_json::from_slice(&studio.run("rooms --json").stdout).unwrap_or_default();
        let rooms = site["rooms"].as_array().into_iter().flatten();
        let all = rooms.flat_map(|room| room["speakers"].as_array().unwrap());
        all.filter(|speaker| speaker["online"] == true).count() == speakers
    });
    site
}

fn page_of(room: &Process) -> SocketAddr {
    let page = room.page();
    let address = page.trim_start_matches("http://").trim_end_matches('/');
    address.parse().unwrap()
}

fn post(at: SocketAddr, path: &str, body: &Value) -> (u16, Value) {
    let agent: ureq::Agent = ureq::Agent::config_builder()
        .http_status_as_error(false)
        .proxy(None)
        .build()
        .into();
    let post = agent.post(format!("http://{at}/api/v1/{path}"));
    let mut response = post
        .content_type("application/json")
        .send(body.to_string())
        .unwrap();
    let answer = serde_json::from_slice(&response.body_mut().read_to_vec().unwrap());
    (response.status().as_u16(), answer.unwrap())
}

#[test]
#[ignore = "slow"]
fn idle_site_is_told_how_to_start_music_and_the_network_is_not_blamed() {
    let studio = Studio::new();
    let _bar = room(&studio, "--name bar");
    site_of(&studio, 1);
    for line in ["status", "play"] {
        let finished = studio.run(line).exits(3).says(&[
            "1 room is ready",
            "nothing is on air",
            "lanradio send",
        ]);
        assert!(!finished.stderr.contains("--interface"), "{line}");
    }
    studio.run("volume bar mute").exits(0);
    studio.run("status").exits(3).says(&["1 room is online"]);
}

#[test]
#[ignore = "slow"]
fn command_does_not_wait_for_a_leader_that_a_settled_node_knows_to_be_absent() {
    let studio = Studio::new();
    fs::create_dir(studio.path("music")).unwrap();
    studio.tone("music/a.wav", 1_000, 440.0);
    // Without a room, the message says how long the command has waited.
    let _attic = studio.start("send --library music");
    wait_until("a wait of less than a second", || {
        let finished = studio.run("queue").exits(3).says(&["nothing is on air"]);
        finished.stderr.contains("ms)")
    });
}

#[test]
#[ignore = "slow"]
fn idle_rooms_are_listed_and_adjusted_and_plain_nodes_store_nothing() {
    let studio = Studio::new();
    let bar = room(&studio, "--name bar --page 127.0.0.1:0");
    let hall = room(
        &studio,
        "--name hall --max-volume 60 --station own --delay 5ms",
    );
    site_of(&studio, 2);
    let status = studio.run("status").exits(3);
    assert!(String::from_utf8_lossy(&status.stdout).contains("hall"));
    assert!(studio.run("status --json").exits(3).stdout.is_empty());
    assert_eq!(request(page_of(&bar), "/api/v1/queue", None).0, 404);
    studio.run("rooms --expect 2").exits(0);
    studio.run("rooms --expect 3").exits(4);

    studio.run("volume 50").exits(0).says_not(&["limited"]);
    bar.wait_event_that("volume", |event| event["percent"] == 50);
    studio.run("site max-volume 40").exits(0);
    let too_loud = studio.run("volume hall 100").exits(0);
    too_loud.says(&["limited to 60 %"]);
    for (line, reason) in [
        ("tune hall jazz", "--station"),
        ("rooms delay hall 9ms", "--delay"),
        ("rooms rename hall foyer", "--name"),
        ("tune attic off", "the rooms are: bar, hall"),
    ] {
        studio.run(line).exits(1).says(&[reason]);
    }
    studio.run("rooms channel bar sideways").exits(2);
    let site = site_of(&studio, 2);
    let volumes = [0, 1].map(|index| &site["rooms"][index]["volume_percent"]);
    assert_eq!(volumes, [40, 60], "a room's own limit beats the site's");
    let too_loud = studio.run("volume bar 41").exits(0);
    too_loud.says(&["limited to 40 %", "site max-volume"]);
    studio.run("volume 60").exits(0).says_not(&["limited"]);

    stop(&bar);
    stop(&hall);
    let find = studio
        .program("find")
        .args([".", "-name", "resident"])
        .output();
    assert_eq!(String::from_utf8_lossy(&find.unwrap().stdout), "");
}

#[test]
#[ignore = "slow"]
fn speakers_with_one_name_are_a_stereo_pair_that_moves_together() {
    let studio = studio_with(&[("jazz", 450)]);
    let _jazz = studio.start("send jazz.wav --station jazz --buffer 2s");
    let _main = {
        studio.tone("main.wav", 5_000, 3_000.0);
        studio.start("send main.wav --loop --buffer 2s")
    };
    let speaker = |side: &str| {
        let line =
            format!("listen --name bar --channel {side} --output file:{side}.wav --events -");
        studio.listener(&line)
    };
    let pair = [speaker("left"), speaker("right")];
    assert_eq!(site_of(&studio, 2)["rooms"].as_array().unwrap().len(), 1);
    studio.run("tune Bar jazz").exits(0);
    for speaker in &pair {
        speaker.wait_event_that("track", |track| track["title"] == "jazz");
        speaker.wait_events("stats", speaker.events_named("stats").len() + 2);
    }
    studio.run("tune bar off").exits(0);
    for speaker in &pair {
        speaker.wait_event_that("tuned", |tuned| tuned["off"] == true);
        speaker.wait_events("stats", speaker.events_named("stats").len() + 3);
        let stderr = speaker.stderr();
        let (_, since) = stderr.split_once("this room is off").unwrap();
        assert!(!since.contains("waiting"), "{since}");
        stop(speaker);
    }
    // The song's right side is an octave above its left.
    for (side, own_hz, other_hz) in [("left", 450.0, 900.0), ("right", 900.0, 450.0)] {
        let samples = studio.recording(&format!("{side}.wav"));
        assert!(samples.chunks(2).all(|frame| frame[0] == frame[1]));
        let blocks_of = |hz| {
            let blocks = samples.chunks(1_920);
            blocks.filter(|block| strength(block, hz) > 8_000.0).count()
        };
        assert!(blocks_of(own_hz) > 25 && blocks_of(other_hz) == 0, "{side}");
    }
}

#[test]
#[ignore = "slow"]
fn bass_and_treble_are_heard_in_their_own_room() {
    let studio = Studio::new();
    studio.tone("low.wav", 5_000, 50.0);
    let flat = studio.listener("listen --name flat --output file:flat.wav --events -");
    let cut = studio.listener("listen --name cut --treble -3 --output file:cut.wav --events -");
    site_of(&studio, 2);
    studio.run("rooms bass cut -6").exits(0);
    studio
        .run("rooms treble cut 0")
        .exits(1)
        .says(&["--treble"]);
    let _sender = studio.start("send low.wav --loop --buffer 2s");
    for room in [&flat, &cut] {
        room.wait_events("track", 1);
        room.wait_events("stats", room.events_named("stats").len() + 2);
        stop(room);
    }
    let [flat, cut] = ["flat.wav", "cut.wav"].map(|file| {
        let samples = studio.recording(file);
        let blocks = samples.as_chunks::<1_920>().0.iter();
        let mut levels = Vec::from_iter(blocks.map(|block| strength(block, 50.0)));
        levels.sort_by(f64::total_cmp);
        levels[levels.len() * 3 / 4]
    });
    assert!((0.47..0.53).contains(&(cut / flat)), "{cut} of {flat}");
}

#[test]
#[ignore = "slow"]
fn new_backup_is_private_and_a_replaced_one_keeps_its_link_and_mode() {
    let studio = Studio::new();
    let _room = room(&studio, "--resident");
    site_of(&studio, 1);
    let [link, file] = ["link", "site.json"].map(|name| studio.path(name));
    let mode = || fs::metadata(&file).unwrap().permissions().mode() & 0o777;
    symlink("site.json", &link).unwrap();
    studio.run("site export link").exits(0);
    assert_eq!(mode(), 0o600);

    fs::write(&file, r#"{"lanradio_site": 3}"#).unwrap();
    fs::set_permissions(&file, PermissionsExt::from_mode(0o640)).unwrap();
    studio.run("site export link").exits(0);
    assert!(link.is_symlink() && mode() == 0o640);
    assert!(fs::read_to_string(&file).unwrap().contains("speakers"));
    studio.run("site export typo/site.json").exits(1);
    assert!(!studio.has("typo"));
    let piped = studio.run("site export /dev/stdout").exits(0).stdout;
    assert!(String::from_utf8(piped).unwrap().contains("lanradio_site"));
}

#[test]
#[ignore = "slow"]
fn room_that_starts_muted_gives_its_own_name_in_the_hint() {
    let studio = Studio::new();
    let disk = studio.path("disk");
    let on_disk = [("XDG_STATE_HOME", disk.to_str().unwrap())];
    let start = || studio.start_with(&on_disk, "listen --output null --resident");
    let first = start();
    let id = site_of(&studio, 1)["rooms"][0]["id"].clone();
    let rename = format!("rooms rename {} Patio", id.as_str().unwrap());
    studio.run(&rename).exits(0);
    studio.run("volume Patio mute").exits(0);
    stop(&first);
    start().wait_stderr("run: lanradio volume Patio unmute");
}

#[test]
#[ignore = "slow"]
fn backup_restores_a_site_that_was_reset() {
    let studio = Studio::new();
    let disk = studio.path("disk");
    let on_disk = |line| studio.start_with(&[("XDG_STATE_HOME", disk.to_str().unwrap())], line);
    let first = on_disk("listen --output null --resident");
    let id = site_of(&studio, 1)["rooms"][0]["id"].clone();
    let rename = ["rooms", "rename", id.as_str().unwrap(), "Café <b>"];
    Process::spawn(studio.command(rename)).finish().exits(0);
    for line in [
        "tune ID jazz",
        "volume ID 35",
        "rooms delay ID -20ms",
        "rooms bass ID -6",
        "rooms treble ID +3dB",
        "site name Home",
    ] {
        studio
            .run(&line.replace("ID", id.as_str().unwrap()))
            .exits(0);
    }
    let before = site_of(&studio, 1);
    let speaker = &before["rooms"][0]["speakers"][0];
    assert_eq!([&speaker["bass_db"], &speaker["treble_db"]], [-6, 3]);
    on_disk("site reset")
        .finish()
        .exits(1)
        .says(&["stop it first"]);
    stop(&first);
    on_disk("site export backup.json").finish().exits(0);
    on_disk("site reset").finish().exits(0);

    let _second = on_disk("listen --output null --resident");
    assert_eq!(site_of(&studio, 1)["name"], Value::Null);
    let backup = fs::read_to_string(studio.path("backup.json")).unwrap();
    for (text, reason) in [
        (backup[..backup.len() / 2].into(), "not a backup"),
        (backup.replace("_site\": 3", "_site\": 4"), "newer"),
    ] {
        fs::write::<_, String>(studio.path("bad.json"), text).unwrap();
        studio.run("site import bad.json").exits(1).says(&[reason]);
    }
    fs::write(
        studio.path("notepad.json"),
        format!("\u{feff}{}", backup.replace('\n', "\r\n")),
    )
    .unwrap();
    studio.run("site import notepad.json").exits(0);
    let mut after = site_of(&studio, 1);
    // A node that has just started may not know the time yet.
    after["timetable"]["clock"] = before["timetable"]["clock"].clone();
    // Another process may have taken the page's port meanwhile.
    after["rooms"][0]["speakers"][0]["page"] = speaker["page"].clone();
    // Each process has an id of its own.
    after["rooms"][0]["speakers"][0]["node"] = speaker["node"].clone();
    // The revision stands for the history of changes, which a backup does not have.
    after["revision"] = before["revision"].clone();
    // The address that the site had until the import is still answered.
    assert_eq!(after["former_ids"].take().as_array().unwrap().len(), 1);
    after["former_ids"] = before["former_ids"].clone();
    assert_eq!(after, before);
}

#[test]
#[ignore = "slow"]
fn any_node_controls_every_station_and_room() {
    let studio = studio_with(&[("jazz", 450)]);
    let jazz = studio.start("send jazz.wav --station jazz --buffer 2s --events -");
    jazz.wait_event("track");
    let office = room(&studio, "--name office --station silent --page 127.0.0.1:0");
    let bar = room(&studio, "--name bar");
    let at = page_of(&office);
    let site = || serde_json::from_slice::<Value>(&request(at, "/api/v1/site", None).1).unwrap();
    let station = || {
        let stations = site()["stations"].as_array().unwrap().clone();
        let jazz = stations
            .into_iter()
            .find(|station| station["name"] == "jazz");
        jazz.unwrap_or_default()
    };
    wait_until("the station and both rooms", || {
        station()["title"] == "jazz" && site()["rooms"][1].is_object()
    });
    assert_eq!(
        post(
            at,
            "site/tune",
            &json!({ "room": "bar", "station": "jazz" })
        )
        .0,
        200
    );
    bar.wait_event_that("track", |track| track["title"] == "jazz");
    office.wait_event_that("room", |room| {
        room["name"] == "bar" && room["online"] == true
    });

    let quieter = json!({ "room": "bar", "by": -10, "id": "00000000000000a1" });
    for _ in 0..2 {
        assert_eq!(post(at, "site/volume", &quieter).0, 200);
    }
    wait_until("the new volume", || {
        site()["rooms"][0]["volume_percent"] != 100
    });
    assert_eq!(
        site()["rooms"][0]["volume_percent"],
        90,
        "a repeat counts once"
    );
    assert_eq!(
        post(at, "site/tune", &json!({ "room": "attic", "off": true })).0,
        404
    );
    assert_eq!(
        post(at, "site/tune", &json!({ "room": "office", "off": true })).0,
        409
    );
    assert_eq!(post(at, "stations/silent/pause", &json!({})).0, 404);
    assert_eq!(post(at, "stations/jazz/pause", &json!({})).0, 200);
    wait_until("the pause", || station()["paused"] == true);
    let (code, queue) = request(at, "/api/v1/stations/jazz/queue", None);
    let queue: Value = serde_json::from_slice(&queue).unwrap();
    assert_eq!((code, &queue["songs"][0]["title"]), (200, &json!("jazz")));
}
