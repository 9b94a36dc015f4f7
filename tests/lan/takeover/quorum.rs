//! Takeover with `--quorum 3`: at most one side of a partitioned network plays.

use std::time::Duration;

use nix::sys::signal::Signal;
use testkit::seed;

use crate::takeover::leaving::assert_leader_hands_over;
use crate::takeover::scene::{Roster, SENDER, Scene};
use crate::takeover::song::Song;

const QUORUM: [&str; 2] = ["--quorum", "3"];

#[test]
fn minority_with_the_sender_falls_silent_and_the_majority_continues() {
    const CUT_OFF: usize = 3;
    const MAJORITY: [usize; 3] = [1, 2, 4];
    let scene = Scene::with(&Song::of(12), Roster::USUAL, &QUORUM);
    scene.wait_copies_and_s(2.0);
    let sender_led = scene.leader() == SENDER;
    // Longer than the buffer, and shorter than the 5 s after which a listener gives up its station.
    let apart = scene.partition(&[SENDER, CUT_OFF], Duration::from_millis(3_500));
    scene.end();
    let wire = scene.wire();
    wire.assert(&scene.expected(apart.end));
    scene.assert_heard(&MAJORITY, &wire);

    let sole_senders = wire.sole_senders(apart);
    let is_majority = |ip| MAJORITY.contains(&scene.host_of(ip));
    assert!(!sole_senders.is_empty(), "both sides kept sending");
    assert!(sole_senders.into_iter().all(is_majority));
    let stepped_down = scene.nodes[SENDER].events_named("stepped_down");
    let mut reasons = stepped_down.iter().map(|event| event["reason"].to_string());
    assert!(
        !sender_led || reasons.any(|reason| reason.contains("quorum")),
        "{stepped_down:?}"
    );
    // The listener that was cut off had a gap, and then rejoined.
    assert!(scene.nodes[CUT_OFF].last_stat("concealed") > 0);
    assert!(scene.heard(CUT_OFF).last() == wire.blocks().last());
}

#[test]
fn handover_and_kill_are_not_heard_with_a_quorum() {
    let mut scene = Scene::with(&Song::of(12), Roster::of(2, 3), &QUORUM);
    scene.wait_copies_and_s(2.0);
    let successor = assert_leader_hands_over(&mut scene, Signal::SIGINT);
    scene.sleep_until_s(seed::between(5.0, 6.0));
    let killed_ns = scene.kill(successor);
    scene.assert_plays_to_the_end(killed_ns);
}
