//! `status` and `stop` on a network, before and after a takeover.

use std::net::SocketAddr;
use std::time::{Duration, Instant};

use serde_json::Value;
use testkit::{Lan, wait_until};

use crate::takeover::scene::{Roster, SENDER, Scene};
use crate::takeover::song::Song;

#[test]
fn status_and_stop_give_up_after_a_second_without_a_station() {
    let lan = Lan::new(1);
    for command in ["status", "stop"] {
        let began = Instant::now();
        let node = lan.start(0, command, &[command]);
        node.wait_for_code(3);
        // A busy machine can only make it longer.
        let took = began.elapsed();
        assert!(took >= Duration::from_millis(950), "{command}: {took:?}");
        assert!(node.stdout().is_empty(), "{command} printed data");
    }
}

#[test]
fn status_names_the_leader_before_and_after_a_takeover_and_stop_ends_all_nodes() {
    let mut scene = Scene::start(&Song::of(30), Roster::USUAL);
    scene.wait_copies_and_s(1.0);
    assert_fields(&scene, &wait_roles(&scene, &[SENDER, 1, 2, 3, 4]));
    scene.kill(SENDER);
    scene.wait_successor();
    assert_fields(&scene, &wait_roles(&scene, &scene.listeners()));
    scene.run(scene.plain().start, &["stop"]);
    scene.end();
    for host in scene.listeners() {
        assert_eq!(scene.off_air(host), "stopped", "host {host}");
    }
}

#[test]
fn stop_also_ends_the_sender() {
    let scene = Scene::start(&Song::of(30), Roster::USUAL);
    scene.wait_copies_and_s(1.0);
    scene.run(scene.plain().start, &["stop"]);
    scene.end();
    for host in 0..scene.nodes.len() {
        assert_eq!(scene.off_air(host), "stopped", "host {host}");
    }
}

/// Waits for a status in which each of `hosts` has its role, and the leader is the node that is on the air.
fn wait_roles(scene: &Scene, hosts: &[usize]) -> Value {
    let mut status = Value::Null;
    wait_until("a status with every node's role", || {
        status = scene.query(scene.plain().start, "status");
        let leader = scene.leader();
        let role = |host: usize| match host {
            _ if host == leader => "leader",
            _ if scene.plain().contains(&host) => "listener",
            _ => "standby",
        };
        hosts.iter().all(|&host| {
            let mut nodes = nodes(&status).iter();
            nodes.any(|node| host_of(scene, node) == host && node["role"] == role(host))
        })
    });
    status
}

fn nodes(status: &Value) -> &[Value] {
    status["nodes"].as_array().expect("nodes")
}

fn host_of(scene: &Scene, node: &Value) -> usize {
    let address: SocketAddr = node["addr"].as_str().unwrap().parse().unwrap();
    scene.host_of(address.ip())
}

/// Asserts that `status --json` has all its fields, with plausible values.
fn assert_fields(scene: &Scene, status: &Value) {
    assert!(status["station"].is_string(), "{status}");
    assert!(status["name"].is_string(), "{status}");
    assert_eq!(status["leader"].as_str().map(str::len), Some(16));
    assert!(status["term"]["counter"].is_u64(), "{status}");
    assert_eq!(status["term"]["leader"], status["leader"]);
    assert_eq!(status["quorum"], 1);
    assert_eq!(status["buffer_ms"], 2_000);
    assert_eq!(status["queue"], Value::Array(Vec::new()));

    let playing = &status["playing"];
    // The file has no tags, so its name is the title and there is no artist.
    assert_eq!(playing["title"], "song", "{playing}");
    assert!(playing.get("artist").is_some(), "{playing}");
    let [duration_ms, position_ms] =
        ["duration_ms", "position_ms"].map(|field| playing[field].as_u64().expect(field));
    let song_ms = scene.song.payloads.len() as u64 * 20;
    assert!(duration_ms.abs_diff(song_ms) <= 20, "{playing}");
    assert!(position_ms <= song_ms, "{playing}");

    let mut hosts: Vec<_> = nodes(status)
        .iter()
        .map(|node| host_of(scene, node))
        .collect();
    hosts.sort_unstable();
    assert!(hosts.is_sorted_by(|a, b| a < b), "a node twice: {status}");
    for node in nodes(status) {
        let leads = node["id"] == status["leader"];
        assert_eq!(node["role"] == "leader", leads, "{status}");
        assert!(
            node["name"].is_string() && node.get("rank").is_some(),
            "{node}"
        );
        for field in ["received", "lost", "concealed", "buffer_ms"] {
            let is_valid = |value: &Value| value.is_number() || value.is_null();
            assert!(node.get(field).is_some_and(is_valid), "{field} in {node}");
        }
        let percent = node["replica_percent"].as_f64().unwrap_or(0.0);
        assert!((0.0..=100.0).contains(&percent), "{node}");
        assert!(percent == 100.0 || !leads, "{node}");
    }
}
