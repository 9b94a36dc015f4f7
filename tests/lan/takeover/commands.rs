//! A seek while the leader is killed: it is done once, and all listeners hear the same.

use std::time::{Duration, Instant};

use serde_json::Value;
use testkit::{reference, seed, wait_until};

use crate::takeover::scene::{Roster, SENDER, Scene};
use crate::takeover::song::Song;

/// The two listeners without a copy, from which the commands are given.
const ROOMS: [usize; 2] = [3, 4];

#[test]
fn seek_during_a_takeover_is_done_once_and_all_hear_the_same() {
    let mut scene = Scene::start(&Song::of(70), Roster::USUAL);
    scene.wait_copies_and_s(3.0);
    scene.run(ROOMS[0], &["pause"]);
    wait_pause(&scene);
    let status = scene.query(ROOMS[1], "status");
    assert_eq!(status["paused"], true);
    assert_eq!(status["queue"], Value::Array(Vec::new()));
    scene.run(ROOMS[1], &["play"]);
    wait_more_sound(&scene);

    let (before_s, began) = (position_s(&scene), Instant::now());
    let jump_s = |scene: &Scene| position_s(scene) - before_s - began.elapsed().as_secs_f64();
    let seek = scene.spawn(ROOMS[1], &["seek", "+20"]);
    kill_the_sender_meanwhile(&mut scene);
    seek.wait_for_code(0);
    scene.wait_successor();
    wait_more_sound(&scene);
    let jump_s = jump_s(&scene);
    assert!((10.0..30.0).contains(&jump_s), "jumped by {jump_s} s");

    scene.run(ROOMS[1], &["seek", "0:10"]);
    wait_more_sound(&scene);
    stop_and_assert_all_heard_the_same(&scene);
}

#[test]
fn guests_can_look_but_not_command() {
    // Without standbys the node with `--control` is certain to stay the leader.
    let roster = Roster::of(0, 1).with_spare(1);
    let scene = Scene::with(&Song::of(30), roster, &["--control", "guests"]);
    let (member, guest) = (1, scene.spare(0));
    scene.nodes[member].wait_event("tuned_in");
    for (host, command, code) in [
        (guest, "queue", 0),
        (guest, "next", 1),
        (guest, "stop", 1),
        (member, "pause", 0),
    ] {
        scene.spawn(host, &[command]).wait_for_code(code);
    }
}

/// Kills the sender before, while or after it handles a command that has just been started.
fn kill_the_sender_meanwhile(scene: &mut Scene) {
    let delay_s = seed::between(0.0, 0.06);
    std::thread::sleep(Duration::from_secs_f64(delay_s));
    scene.kill(SENDER);
}

fn position_s(scene: &Scene) -> f64 {
    let status = scene.query(ROOMS[0], "status");
    status["playing"]["position_ms"].as_f64().unwrap() / 1e3
}

/// Waits until both standbys have reported a pause.
fn wait_pause(scene: &Scene) {
    let has_paused = |host: usize| !scene.nodes[host].events_named("paused").is_empty();
    wait_until("the pause", || scene.standbys().all(has_paused));
}

/// Waits for 3.5 s of music: more than the buffer and the notice of a change, so that the last command's effect has been heard.
fn wait_more_sound(scene: &Scene) {
    let before = scene.wire().len();
    wait_until("more music", || scene.wire().len() >= before + 175);
}

fn stop_and_assert_all_heard_the_same(scene: &Scene) {
    scene.run(ROOMS[0], &["stop"]);
    scene.end();
    let first = scene.heard(ROOMS[0]);
    assert!(first.len() > 300, "only {} blocks", first.len());
    for host in scene.listeners() {
        reference::assert_same(&scene.heard(host), &first, &format!("host {host}"));
    }
}
