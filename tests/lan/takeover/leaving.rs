//! Leaving on purpose: a leader hands over at an agreed frame, or ends the music if no node can continue.

use nix::sys::signal::Signal;
use testkit::now_ns;

use crate::takeover::scene::{Roster, SENDER, Scene};
use crate::takeover::song::Song;
use crate::takeover::wire::Wire;

#[test]
fn listener_that_leads_and_is_asked_to_leave_hands_over() {
    let mut scene = Scene::start(&Song::of(12), Roster::USUAL);
    scene.wait_copies_and_s(2.0);
    scene.kill(SENDER);
    scene.wait_successor();
    assert_leader_hands_over(&mut scene, Signal::SIGTERM);
    scene.assert_plays_to_the_end(now_ns());
}

#[test]
fn last_standby_that_is_asked_to_leave_ends_the_music() {
    let mut scene = Scene::start(&Song::of(20), Roster::of(1, 1));
    scene.wait_copies_and_s(2.0);
    scene.kill(SENDER);
    let leader = scene.wait_successor();
    scene.nodes[leader].wait_event("took_over");
    scene.nodes[leader].signal(Signal::SIGTERM);
    scene.end();
    for host in scene.listeners() {
        assert_eq!(scene.off_air(host), "left", "host {host}");
    }
}

/// Sends `signal` to the leader, checks the handover, and returns the host that leads afterwards.
pub(crate) fn assert_leader_hands_over(scene: &mut Scene, signal: Signal) -> usize {
    let count = |scene: &Scene, host: usize| scene.nodes[host].events_named("stepped_down").len();
    let leader = scene.leader();
    let stepped_down = count(scene, leader);
    scene.dismiss(leader, signal);
    let successor = scene.wait_successor();
    match &scene.nodes[leader].events_named("handed_over")[..] {
        [handover] => {
            assert_turn(scene, leader, handover);
            let said = scene.nodes[leader].stderr();
            assert!(said.contains("lanradio stop"), "no hint at `stop`: {said}");
        }
        // A leader that is voted out at this very moment has nothing left to hand over.
        [] => assert!(count(scene, leader) > stepped_down, "no handover"),
        several => panic!("{several:?}"),
    }
    successor
}

/// Asserts that the old leader led only up to the frame that the event names, and that the named successor led afterwards.
fn assert_turn(scene: &Scene, old: usize, handover: &serde_json::Value) {
    let turn = handover["frame"].as_i64().expect("a frame");
    let to = handover["to"].as_str().expect("a node id");
    assert_eq!(to.len(), 16, "{handover}");
    let wire = scene.wire();
    let all = wire.frames.iter().zip(&wire.indexes);
    let after = all.filter(|(frame, index)| **index >= turn && !Wire::is_cover(frame));
    let mut after = after.map(|(frame, _)| frame);
    let by_old = after
        .clone()
        .find(|frame| frame.from.ip() == scene.ip_of(old));
    assert_eq!(by_old, None, "{handover}");
    // Packets carry the upper half of the leader's id.
    assert!(
        after.any(|frame| to.starts_with(&format!("{:08x}", frame.leader))),
        "the successor never led: {handover}"
    );
}
