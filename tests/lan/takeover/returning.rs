//! Leaders that were taken for dead and return: after a pulled cable, a stopped process or a partition.

use std::time::Duration;

use nix::sys::signal::Signal;
use testkit::now_ns;

use crate::takeover::scene::{Roster, Scene};
use crate::takeover::song::Song;
use crate::takeover::wire::Wire;

/// Longer than the buffer, so listeners would hear it if nobody took over.
const ABSENCE: Duration = Duration::from_secs(3);

#[test]
fn leader_whose_cable_is_pulled_is_replaced_and_steps_down_when_it_returns() {
    let scene = Scene::start(&Song::of(10), Roster::USUAL);
    scene.wait_copies_and_s(2.0);
    let leader = scene.leader();
    scene.host(leader).cut_cable();
    std::thread::sleep(ABSENCE);
    scene.host(leader).mend_cable();
    assert_rejoins(&scene, leader, now_ns());
}

#[test]
fn leader_that_was_stopped_sends_no_old_frames_and_steps_down() {
    let scene = Scene::start(&Song::of(10), Roster::USUAL);
    scene.wait_copies_and_s(2.0);
    let leader = scene.leader();
    scene.nodes[leader].signal(Signal::SIGSTOP);
    std::thread::sleep(ABSENCE);
    let (missed, resumed_ns) = (scene.wire().len() as i64, now_ns());
    scene.nodes[leader].signal(Signal::SIGCONT);
    let wire = assert_rejoins(&scene, leader, resumed_ns);
    let all = wire.frames.iter().zip(&wire.indexes);
    let old = all.filter(|(frame, index)| {
        frame.at_ns >= resumed_ns && frame.from.ip() == scene.ip_of(leader) && **index < missed
    });
    // The leader may have been stopped just as it was sending a frame.
    let old: Vec<_> = old.map(|(_, index)| index).collect();
    assert!(old.len() <= 1, "old frames: {old:?}");
}

#[test]
fn both_sides_of_a_partition_play_and_have_one_leader_afterwards() {
    // Each side has a standby and a listener without a copy.
    const SIDE: [usize; 3] = [0, 1, 3];
    let scene = Scene::start(&Song::of(11), Roster::USUAL);
    scene.wait_copies_and_s(2.0);
    let apart = scene.partition(&SIDE, ABSENCE);
    let wire = scene.assert_plays_to_the_end(apart.end);
    let leaders = wire.leaders(apart);
    for here in [true, false] {
        let is_here = |ip: &_| SIDE.contains(&scene.host_of(*ip)) == here;
        assert!(
            leaders.iter().any(is_here),
            "a side had no leader: {leaders:?}"
        );
    }
}

/// Asserts that no other listener heard the absence of `absent`, and that it stepped down and stayed until the end of the song.
fn assert_rejoins(scene: &Scene, absent: usize, returned_ns: i64) -> Wire {
    scene.end();
    let wire = scene.wire();
    wire.assert(&scene.expected(returned_ns));
    let mut others = scene.listeners();
    others.retain(|host| *host != absent);
    scene.assert_heard(&others, &wire);
    let events = scene.nodes[absent].events_named("stepped_down");
    assert!(events.last().expect("stepped_down")["reason"].is_string());
    wire
}
