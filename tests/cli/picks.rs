//! A sender and its folders: playing from them, undoing, and following the disk.

use std::fs;

use serde_json::{Value, json};
use testkit::{Studio, wait_until};

use crate::scene::{api, json, request, sender, studio_with};

/// A studio whose folder `music` has these songs of a minute.
fn studio_with_folder(songs: &[(&str, u16)]) -> Studio {
    let studio = studio_with(songs);
    fs::create_dir(studio.path("music")).unwrap();
    for (name, _) in songs {
        move_in(&studio, name);
    }
    studio
}

fn move_in(studio: &Studio, name: &str) {
    let (from, to) = (format!("{name}.wav"), format!("music/{name}.wav"));
    fs::rename(studio.path(&from), studio.path(&to)).unwrap();
}

#[track_caller]
fn post(studio: &Studio, command: &str, body: &Value) {
    let path = format!("/api/v1/{command}");
    let body = body.to_string();
    let (status, answer) = request(api(studio), &path, Some(body.as_bytes()));
    assert_eq!(status, 200, "{}", String::from_utf8_lossy(&answer));
}

fn titles(studio: &Studio) -> Value {
    let queue = json(studio, "/api/v1/queue");
    let songs = queue["songs"].as_array().unwrap().iter();
    songs.map(|song| song["title"].clone()).collect()
}

#[track_caller]
fn wait_library(studio: &Studio, songs: u64) {
    wait_until("the scan", || {
        let library = json(studio, "/api/v1/library");
        library["songs"] == songs && library["scanning"] == false
    });
}

#[test]
fn a_loop_follows_its_folder_and_returns_after_a_clear() {
    let studio = studio_with_folder(&[("alto", 300), ("bass", 400), ("cello", 500)]);
    fs::rename(studio.path("music/cello.wav"), studio.path("cello.wav")).unwrap();
    let _sender = sender(&studio, "--loop music");
    wait_library(&studio, 2);
    post(&studio, "pause", &json!({}));
    fs::remove_file(studio.path("music/bass.wav")).unwrap();
    move_in(&studio, "cello");
    post(&studio, "library/rescan", &json!({}));
    wait_until("the new loop", || {
        titles(&studio) == json!(["alto", "cello"])
    });

    post(&studio, "clear", &json!({}));
    assert_eq!(titles(&studio), json!(["alto"]));
    post(&studio, "undo", &json!({}));
    assert_eq!(titles(&studio), json!(["alto", "cello"]));
    assert_eq!(json(&studio, "/api/v1/queue")["repeat"], "all");
}

#[test]
#[ignore = "slow"]
fn a_sender_with_a_library_plays_from_it_after_its_own_music_was_stopped() {
    let studio = studio_with_folder(&[("alto", 300), ("bass", 400)]);
    // Without a room, music from the library pauses, perhaps before its first frame. Without a standby, the sender always leads.
    let room = studio.listener("listen --output null --no-standby --events -");
    let sender = sender(&studio, "music/alto.wav --library music");
    room.wait_event("track");
    wait_library(&studio, 2);
    assert_eq!(request(api(&studio), "/stop", Some(b"")).0, 200);
    sender.wait_event("off_air");
    post(
        &studio,
        "enqueue",
        &json!({ "find": "bass", "when": "now" }),
    );
    for node in [&sender, &room] {
        node.wait_event_that("track", |track| track["title"] == "bass");
    }
}
