//! Somebody pauses, seeks and skips while the leader is killed: do all hear the same?

use std::time::Duration;

use serde_json::Value;

use crate::lan::reference;
use crate::takeover::scene::{LISTENERS, PLAIN, SENDER, Scene};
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
    let heard = LISTENERS.map(|host| scene.heard(host));
    assert!(heard[0].len() > 300, "{} blocks", heard[0].len());
    for (host, blocks) in LISTENERS.iter().zip(&heard).skip(1) {
        reference::assert_same(blocks, &heard[0], &format!("host {host}"));
    }
}
