//! Scheduled music and volume.

use std::fs;
use std::thread::sleep;
use std::time::Duration;

use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};
use testkit::{Process, Studio, wait_until};

use crate::scene::{api, json, request, studio_with, warnings};

const HOUR: i64 = 3_600;

/// A studio with the songs `alto` and `bass` in the folder `music/Jazz`, and `drums` in `music/Rock`.
fn studio() -> Studio {
    let studio = studio_with(&[("alto", 300), ("bass", 400), ("drums", 500)]);
    for (folder, song) in [("Jazz", "alto"), ("Jazz", "bass"), ("Rock", "drums")] {
        let (folder, file) = (studio.path("music").join(folder), format!("{song}.wav"));
        fs::create_dir_all(&folder).unwrap();
        fs::rename(studio.path(&file), folder.join(file)).unwrap();
    }
    studio
}

/// Starts a node that has its own state folder.
fn start(studio: &Studio, name: &str, line: &str) -> Process {
    let state = studio.path(name);
    let line = format!("{line} --name {name} --clock trusted --events -");
    let node = studio.start_with(&[("STATE_DIRECTORY", state.to_str().unwrap())], &line);
    node.wait_event("stats");
    node
}

/// Starts the room `hall`, which serves the API at [`api`].
fn main_room(studio: &Studio, flags: &str) -> Process {
    start(
        studio,
        "hall",
        &format!("listen --output null --http {} {flags}", api(studio)),
    )
}

/// A span of the day in UTC, between two times that are given in seconds from now.
fn span(from_s: i64, until_s: i64) -> String {
    let time = |s| (Timestamp::now() + SignedDuration::from_secs(s)).strftime("%T");
    format!("{}-{}", time(from_s), time(until_s))
}

#[track_caller]
fn post(studio: &Studio, command: &str, body: &Value) -> Value {
    let (path, body) = (format!("/api/v1/{command}"), body.to_string());
    let (status, answer) = request(api(studio), &path, Some(body.as_bytes()));
    assert_eq!(status, 200, "{}", String::from_utf8_lossy(&answer));
    serde_json::from_slice(&answer).unwrap()
}

/// Adds a rule for a span that began an hour ago, and returns its id.
#[track_caller]
fn add_open_span(studio: &Studio, mut rule: Value) -> Value {
    rule["when"] = span(-HOUR, HOUR).into();
    rule["zone"] = "UTC".into();
    post(studio, "schedule/add", &rule)["rules"][0].take()
}

/// Makes the span of rule `id` end in two seconds.
#[track_caller]
fn end_soon(studio: &Studio, id: &Value, mut rule: Value) {
    rule["when"] = span(-HOUR, 2).into();
    rule["rule"] = id.clone();
    post(studio, "schedule/change", &rule);
}

fn titles(queue: &Value) -> Vec<&str> {
    let songs = queue["songs"].as_array().into_iter().flatten();
    songs.filter_map(|song| song["title"].as_str()).collect()
}

#[track_caller]
fn wait_track(node: &Process, title: &str) {
    node.wait_event_that("track", |track| track["title"] == title);
}

#[test]
#[ignore = "slow"]
fn music_replaces_a_paused_queue_and_pauses_at_the_end_of_its_span() {
    let studio = studio();
    let hall = main_room(&studio, "--resident");
    let bar = start(&studio, "bar", "listen --output null");
    let office = start(&studio, "office", "send --loop music/Rock --library music");
    wait_track(&hall, "drums");
    post(&studio, "pause", &json!({}));
    let rule = json!({ "play": "jazz" });
    let id = add_open_span(&studio, rule.clone());
    wait_track(&bar, "alto");
    wait_until("the end of the old queue", || {
        titles(&json(&studio, "/api/v1/queue")) == ["alto", "bass"]
    });
    let queue = json(&studio, "/api/v1/queue");
    assert_eq!(
        (titles(&queue), &queue["repeat"]),
        (vec!["alto", "bass"], &json!("all"))
    );

    end_soon(&studio, &id, rule);
    let end = hall.wait_event_that("scheduled", |event| event["edge"] == "end");
    assert_eq!(end["rule"], id);
    wait_until("the pause", || {
        json(&studio, "/api/v1/queue")["paused"] == true
    });
    assert!([hall, bar, office].iter().all(Process::is_running));
}

#[test]
#[ignore = "slow"]
fn a_named_station_starts_once_its_library_is_there_and_stays_stopped() {
    let studio = studio();
    let hall = main_room(&studio, "--station bar");
    let office = start(&studio, "office", "send --library music");
    wait_until("the library", || {
        json(&studio, "/api/v1/library")["songs"] == 3
    });
    let rule =
        json!({ "play": "Rock", "station": "bar", "when": span(HOUR, 2 * HOUR), "zone": "UTC" });
    let id = post(&studio, "schedule/add", &rule)["rules"][0].take();
    office.kill();
    wait_until("the loss of the library", || {
        json(&studio, "/api/v1/library")["unavailable"] == 3
    });
    let rule = json!({ "rule": id, "play": "Rock", "station": "bar", "when": span(-HOUR, HOUR) });
    post(&studio, "schedule/change", &rule);
    wait_until("the warning", || {
        !warnings(&hall.events(), "keeps trying").is_empty()
    });
    let _office = start(&studio, "office", "send --library music");
    wait_track(&hall, "drums");

    studio.run("stop --station bar").exits(0);
    hall.wait_event("off_air");
    sleep(Duration::from_secs(10));
    assert_eq!(hall.events_named("track").len(), 1);
    assert_eq!(warnings(&hall.events(), "keeps trying").len(), 1);

    post(&studio, "schedule/try", &json!({ "rule": id }));
    hall.wait_nth_event("track", 2);
}

#[test]
#[ignore = "slow"]
fn manual_volume_survives_a_restart_and_the_end_of_the_span() {
    let studio = studio();
    let volume = || {
        let site = json(&studio, "/api/v1/site");
        let room = &site["rooms"][0];
        (room["volume_percent"].as_u64(), room["muted"] == true)
    };
    let hall = main_room(&studio, "--resident");
    post(
        &studio,
        "site/volume",
        &json!({ "room": "hall", "percent": 70, "muted": true }),
    );
    let rule = json!({ "volume": 30 });
    let id = add_open_span(&studio, rule.clone());
    hall.wait_event("scheduled");
    assert_eq!(volume(), (Some(30), true));

    post(
        &studio,
        "site/volume",
        &json!({ "room": "hall", "percent": 45 }),
    );
    // A volume does not wait for the disk, but a later setting does.
    post(&studio, "site/name", &json!({ "name": "Nord" }));
    hall.kill();
    let hall = main_room(&studio, "--resident");
    hall.wait_nth_event("stats", 4);
    assert_eq!(volume(), (Some(45), false));

    end_soon(&studio, &id, rule);
    assert_eq!(hall.wait_event("scheduled")["edge"], "end");
    assert_eq!(volume(), (Some(45), false));
    post(&studio, "schedule/try", &json!({ "rule": id }));
    wait_until("the rule's volume", || volume() == (Some(30), false));
}

#[test]
#[ignore = "slow"]
fn commands_skip_a_host_and_a_disabled_rule_ends_its_music() {
    let studio = studio();
    let _hall = main_room(&studio, "--library music");
    wait_until("the scan", || {
        json(&studio, "/api/v1/library")["songs"] == 3
    });
    let id = add_open_span(&studio, json!({ "play": "Jazz", "station": "bar" }));
    wait_until("the host", || {
        json(&studio, "/api/v1/site")["stations"][1]["on_air"] == true
    });
    for _ in 0..20 {
        studio.run("alarm --clear").exits(0);
    }
    let line = format!("schedule disable {}", id.as_str().unwrap());
    studio.run(&line).exits(0);
    wait_until("the pause", || {
        let queue = studio.run("queue --station bar --json");
        queue.code() == Some(0)
            && serde_json::from_slice::<Value>(&queue.stdout).unwrap()["paused"] == true
    });
}

#[test]
#[ignore = "slow"]
fn tune_with_temporary_returns_at_the_end_of_the_span_and_lasts_without_one() {
    let studio = studio();
    let hall = main_room(&studio, "--resident --library music");
    let rooms = || String::from_utf8(studio.run("rooms").stdout).unwrap();
    let rule = json!({ "play": "jazz" });
    let id = add_open_span(&studio, rule.clone());
    wait_track(&hall, "alto");
    studio
        .run("tune hall news --temporary")
        .exits(0)
        .says_not(&["stays there"]);
    assert!(rooms().contains("news (temporary)"), "{}", rooms());
    end_soon(&studio, &id, rule);
    wait_until("the return", || {
        let room = &json(&studio, "/api/v1/site")["rooms"][0];
        room["station"].is_null() && room["temporary"] == false
    });

    studio.run("tune hall bar").exits(0);
    studio
        .run("tune hall news --temporary")
        .exits(0)
        .says(&["hall stays there"]);
    assert!(!rooms().contains("(temporary)"), "{}", rooms());
}

#[test]
#[ignore = "slow"]
fn kind_of_music_is_shown_and_exported_and_can_be_chosen() {
    let studio = studio();
    let _hall = main_room(&studio, "--library music");
    wait_until("the scan", || {
        let library = json(&studio, "/api/v1/library");
        library["songs"] == 3 && library["scanning"] == false
    });
    let add = |music: &str| {
        studio.run(&format!(
            "schedule add 2090-01-01 08:00-09:00 --play {music}"
        ))
    };
    let kinds = || {
        let rules = json(&studio, "/api/v1/schedule")["rules"].take();
        let rules = rules.as_array().unwrap().iter();
        Vec::from_iter(rules.map(|rule| rule["play_kind"].clone()))
    };
    add("album:Jazz").exits(1).says(&["the album"]);
    add("Jazz").exits(0);
    post(
        &studio,
        "playlists/save",
        &json!({ "name": "Jazz", "folder": "Rock" }),
    );
    add("Jazz").exits(0);
    assert_eq!(kinds(), ["folder"]);
    let listing = String::from_utf8(studio.run("schedule").stdout).unwrap();
    assert!(listing.contains("play Jazz (folder)"), "{listing}");

    let export = String::from_utf8(studio.run("schedule export").stdout).unwrap();
    assert!(export.contains(",Jazz,"), "{export}");
    studio.run("schedule export hours.csv").exits(0);
    studio.run("schedule import hours.csv").exits(0);
    assert_eq!(kinds(), ["folder"]);
    add("playlist:Jazz").exits(0);
    assert_eq!(kinds(), ["playlist"]);
}
