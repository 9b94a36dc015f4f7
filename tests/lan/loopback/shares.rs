//! Network shares that hang: at the start, between two songs, in the middle of one, and on another computer.

use std::fs;

use nix::sys::signal::Signal;
use serde_json::{Value, json};
use testkit::sound::{tone, wav};
use testkit::{Process, Studio, wait_until};

use super::fuse::Share;

/// Writes `count` songs of about a second into a folder. Their titles are their numbers.
fn album(studio: &Studio, folder: &str, count: usize) {
    fs::create_dir_all(studio.path(folder)).unwrap();
    let path = |number: usize| studio.path(&format!("{folder}/{number}.wav"));
    // With equal lengths, the files of different folders would be the same songs.
    let ms = 1_000 + folder.bytes().map(usize::from).sum::<usize>() % 200;
    fs::write(path(1), wav(48_000, &tone(ms, 440.0), &[])).unwrap();
    for number in 2..=count {
        fs::hard_link(path(1), path(number)).unwrap();
    }
}

/// Requests a document from a node's API, by POST if there is a body.
fn api(node: &Process, path: &str, body: Option<Value>) -> Value {
    let agent: ureq::Agent = ureq::Agent::config_builder().proxy(None).build().into();
    let url = format!("{}/api/v1/{path}", node.page().trim_end_matches('/'));
    let response = match body {
        Some(body) => agent.post(&url).send(body.to_string()),
        None => agent.get(&url).call(),
    };
    serde_json::from_slice(&response.unwrap().body_mut().read_to_vec().unwrap()).unwrap()
}

#[track_caller]
fn wait_library(node: &Process, songs: usize, unavailable: usize) {
    wait_until(&format!("{songs} songs, {unavailable} unavailable"), || {
        let library = api(node, "library", None);
        library["songs"] == songs
            && library["unavailable"] == unavailable
            && library["scanning"] == false
    });
}

#[track_caller]
fn wait_listed(node: &Process, is_listed: bool) {
    wait_until("the list of problems", || {
        let problems = api(node, "problems", None).to_string();
        problems.contains("folder nas of attic does not respond") == is_listed
    });
}

#[track_caller]
fn wait_title(node: &Process, title: &str) {
    node.wait_event_that("track", |track| track["title"] == title);
}

fn start(studio: &Studio, name: &str, line: &str) -> Process {
    studio.start(&format!(
        "{line} --name {name} --page 127.0.0.1:0 --events -"
    ))
}

#[test]
fn room_plays_while_its_library_hangs_and_offers_it_once_it_is_mounted_again() {
    let studio = Studio::new();
    album(&studio, "nas/far", 2);
    album(&studio, "local/near", 1);
    std::os::unix::fs::symlink("nas", studio.path("link")).unwrap();
    let share = Share::dead(&studio.path("nas"));
    let attic = start(
        &studio,
        "attic",
        "listen --output null --resident --library link --library local",
    );
    wait_listed(&attic, true);
    wait_library(&attic, 1, 0);
    api(&attic, "enqueue", Some(json!({ "folder": "near" })));
    wait_title(&attic, "1");

    share.detach();
    wait_library(&attic, 3, 0);
    wait_listed(&attic, false);
    attic.signal(Signal::SIGTERM);
    attic.wait_for_code(0);
}

#[test]
fn share_inside_a_library_folder_hides_only_its_own_songs() {
    let studio = Studio::new();
    for folder in ["music/jazz", "music/nas", "music/pop"] {
        album(&studio, folder, 1);
    }
    let share = Share::dead(&studio.path("music/nas"));
    let attic = start(&studio, "attic", "listen --output null --library music");
    wait_library(&attic, 2, 0);
    wait_listed(&attic, true);
    drop(share);
    wait_library(&attic, 3, 0);
}

#[test]
fn thousand_songs_on_a_share_that_hangs_cost_one_timeout_and_few_threads() {
    let studio = Studio::new();
    album(&studio, "nas", 1_000);
    studio.tone("local.wav", 1_000, 440.0);
    let far = (1..=1_000).map(|number| format!("nas/{number}.wav\n"));
    fs::write(
        studio.path("list.m3u"),
        String::from_iter(far) + "local.wav\n",
    )
    .unwrap();
    let share = Share::dead(&studio.path("nas"));
    let attic = start(&studio, "attic", "send --loop list.m3u");
    wait_title(&attic, "local");
    wait_listed(&attic, true);
    let threads = fs::read_dir(format!("/proc/{}/task", attic.pid())).unwrap();
    assert!(threads.count() < 50);
    drop(share);
    attic.wait_event_that("track", |track| track["title"] != "local");
}

#[test]
fn loop_waits_for_its_only_folder_and_can_be_stopped_meanwhile() {
    let studio = Studio::new();
    album(&studio, "nas", 2);
    let share = Share::dead(&studio.path("nas"));
    let once = studio.start("send nas");
    let stopped = start(&studio, "cellar", "send --loop nas");
    let attic = start(&studio, "attic", "send --loop nas");
    once.finish().exits(1).says(&["nas", "does not respond"]);
    wait_listed(&stopped, true);
    stopped.signal(Signal::SIGINT);
    stopped.wait_for_code(0);
    drop(share);
    wait_title(&attic, "2");
    assert_eq!(
        api(&attic, "queue", None)["songs"]
            .as_array()
            .unwrap()
            .len(),
        2
    );
}

#[test]
fn song_that_hangs_in_its_middle_gives_way_and_is_whole_when_it_returns() {
    let studio = Studio::new();
    studio.tone("a.wav", 10_000, 440.0);
    studio.tone("b.wav", 1_000, 440.0);
    let share = Share::failing_after(&studio.path("a.wav"), 400_000);
    let attic = start(&studio, "attic", "send --loop --no-loudness a.wav b.wav");
    // The sender cannot die while its read waits, so if the test fails, the share has to be dropped first.
    let (attic, share) = (attic, share);
    attic.wait_stderr("does not respond");
    wait_title(&attic, "b");
    drop(share);
    let tracks = attic.events_named("track").len();
    wait_until("the song to return", || {
        let mut later = attic.events_named("track").into_iter().skip(tracks);
        later.any(|track| track["title"] == "a")
    });
    let queue = api(&attic, "queue", None);
    assert!(
        queue["songs"][0]["duration_ms"].as_u64() >= Some(10_000),
        "{queue}"
    );
}

#[test]
fn share_that_hangs_on_another_computer_does_not_hold_up_the_songs_behind_its_own() {
    let studio = Studio::new();
    album(&studio, "nas/far", 200);
    fs::create_dir_all(studio.path("local/near")).unwrap();
    studio.tone("local/near/local.wav", 1_000, 440.0);
    let _attic = start(&studio, "attic", "send --library nas");
    let bar = start(&studio, "bar", "listen --output null --library local");
    wait_library(&bar, 201, 0);
    let share = Share::dead(&studio.path("nas"));
    for folder in ["far", "near"] {
        api(&bar, "enqueue", Some(json!({ "folder": folder })));
    }
    wait_title(&bar, "local");
    wait_listed(&bar, true);
    wait_library(&bar, 201, 200);
    drop(share);
    wait_library(&bar, 201, 0);
    api(&bar, "enqueue", Some(json!({ "folder": "far" })));
    bar.wait_event_that("track", |track| track["title"] != "local");
}
