//! Somebody pauses, seeks and skips while the leader is killed: do all hear the same?

use std::time::Duration;

use serde_json::Value;

use crate::lan::reference;
use crate::takeover::scene::{LISTENERS, PLAIN, SENDER, SPARE, Scene};
use crate::takeover::song::Song;
use crate::takeover::stalls::again_after_a_stall;

#[test]
fn all_hear_the_same_whatever_is_asked_for_while_the_leader_dies() {
    again_after_a_stall(ask_and_kill);
}

fn ask_and_kill() {
    let Some(mut scene) = Scene::start(&Song::of(60)) else {
        return;
    };
    scene.sleep_until_s(3.0);
    let mut asked = 0;
    let mut ask = |scene: &Scene, host: usize, command: &[&str]| {
        asked += 1;
        scene.lan.start(host, &format!("asks-{asked}"), command)
    };
    let pause = |ms| std::thread::sleep(Duration::from_millis(ms));
    ask(&scene, PLAIN[0], &["pause"]).wait_for_code(0);
    pause(1_500);
    let mut status = ask(&scene, LISTENERS[0], &["status", "--json"]);
    status.wait_for_code(0);
    let status: Value = serde_json::from_slice(&status.stdout()).unwrap();
    assert_eq!(
        (&status["paused"], &status["queue"]),
        (&true.into(), &Value::Array(vec![]))
    );
    ask(&scene, LISTENERS[1], &["play"]).wait_for_code(0);
    pause(1_500);
    // Whoever leads by then does it, and does it once.
    let mut seek = ask(&scene, PLAIN[1], &["seek", "+20"]);
    pause(30);
    let killed_ns = scene.kill(SENDER);
    seek.wait_for_code(0);
    scene.await_successor(killed_ns);
    let mut status = ask(&scene, LISTENERS[0], &["status", "--json"]);
    status.wait_for_code(0);
    let status: Value = serde_json::from_slice(&status.stdout()).unwrap();
    let position = status["playing"]["position_ms"].as_u64().unwrap();
    assert!((23_000..32_000).contains(&position), "{position}");
    ask(&scene, PLAIN[1], &["seek", "0:10"]).wait_for_code(0);
    pause(2_000);
    ask(&scene, PLAIN[0], &["stop"]).wait_for_code(0);
    scene.end(&[SENDER]);
    assert_all_heard_the_same(&scene);
}

fn assert_all_heard_the_same(scene: &Scene) {
    let heard = LISTENERS.map(|host| scene.heard(host));
    assert!(heard[0].len() > 300, "{} blocks", heard[0].len());
    for (host, blocks) in LISTENERS.iter().zip(&heard).skip(1) {
        reference::assert_same(blocks, &heard[0], &format!("host {host}"));
    }
}

#[test]
fn guests_look_and_do_not_command() {
    let Some(scene) = Scene::with(&Song::of(60), &["--control", "guests"], &LISTENERS, 1) else {
        return;
    };
    scene.sleep_until_s(2.0);
    let table = [
        (SPARE, "queue", 0),
        (SPARE, "next", 1),
        (SPARE, "stop", 1),
        (PLAIN[0], "pause", 0),
    ];
    for (host, command, code) in table {
        scene
            .lan
            .start(host, command, &[command])
            .wait_for_code(code);
    }
}

#[test]
fn two_edit_at_once_and_a_long_pause_outlasts_the_leader() {
    again_after_a_stall(edit_and_kill);
}

fn edit_and_kill() {
    let song = Song::of(60);
    let Some(mut scene) = Scene::with(&song, &[], &LISTENERS, 1) else {
        return;
    };
    let mut asked = 0;
    let mut ask = |host: usize, command: &[&str]| {
        asked += 1;
        scene.lan.start(host, &format!("asks-{asked}"), command)
    };
    let [b, c, d] = ["b", "c", "d"].map(|name| Song::of(30).save(&scene.lan, name));
    ask(SPARE, &["add", &b, &c, &d]).wait_for_code(0);
    ask(PLAIN[0], &["pause"]).wait_for_code(0);
    std::thread::sleep(Duration::from_secs(2));
    let edits = [ask(PLAIN[0], &["next"]), ask(PLAIN[1], &["remove", "3"])];
    std::thread::sleep(Duration::from_millis(30));
    scene.kill(SENDER);
    for mut edit in edits {
        edit.wait_for_code(0);
    }
    std::thread::sleep(Duration::from_secs(crate::times(3, 60) as u64));
    let mut queue = ask(SPARE, &["queue", "--json"]);
    queue.wait_for_code(0);
    let queue: Value = serde_json::from_slice(&queue.stdout()).unwrap();
    let songs = queue["songs"].as_array().unwrap();
    let titles: Vec<&Value> = songs.iter().map(|song| &song["title"]).collect();
    assert_eq!(titles, ["song", "b", "d"]);
    assert!(
        queue["paused"] == true && songs[1]["state"] == "playing",
        "{queue}"
    );
    for command in ["play", "next"] {
        ask(PLAIN[0], &[command]).wait_for_code(0);
        std::thread::sleep(Duration::from_secs(3));
    }
    ask(PLAIN[1], &["stop"]).wait_for_code(0);
    scene.end(&[SENDER]);
    assert_all_heard_the_same(&scene);
}
