//! `kill -9` of the leader at a random instant, and of the standby that covers for it.

use std::time::{Duration, Instant};

use testkit::{TIMEOUT, seed};

use crate::takeover::scene::{Roster, SENDER, Scene};
use crate::takeover::song::Song;
use crate::takeover::wire::Wire;

#[test]
fn killed_leader_is_replaced_and_nobody_hears_it() {
    let mut scene = Scene::start(&Song::of(10), Roster::USUAL);
    scene.wait_copies_and_s(seed::between(1.0, 4.0));
    let killed_ns = scene.kill(SENDER);
    let wire = scene.assert_plays_to_the_end(killed_ns);
    assert!(wire.frames.iter().any(Wire::is_cover), "nobody covered");
    let took_over = |host: usize| !scene.nodes[host].events_named("took_over").is_empty();
    assert!(scene.standbys().any(took_over), "no took_over event");
    for host in scene.listeners() {
        let leaders = scene.nodes[host].events_named("leader");
        assert!(leaders.len() > 1, "host {host} reported only {leaders:?}");
        assert_eq!(scene.off_air(host), "ended", "host {host}");
    }
}

#[test]
fn standby_killed_while_it_covers_is_replaced_by_the_other() {
    let mut scene = Scene::start(&Song::of(10), Roster::USUAL);
    scene.wait_copies_and_s(seed::between(2.0, 3.0));
    let first_ns = scene.kill(SENDER);
    let coverer = wait_replacement(&scene, first_ns);
    assert!(scene.standbys().contains(&coverer), "host {coverer} covers");
    let second_ns = scene.kill(coverer);
    scene.assert_plays_to_the_end(second_ns);
}

/// The first host to send in the sender's place. Polls fast, because covering lasts only 200 ms.
fn wait_replacement(scene: &Scene, killed_ns: i64) -> usize {
    let deadline = Instant::now() + TIMEOUT;
    loop {
        if let Some(frame) = scene.wire().replacement(killed_ns, scene.ip_of(SENDER)) {
            return scene.host_of(frame.from.ip());
        }
        assert!(Instant::now() < deadline, "nobody replaced the sender");
        std::thread::sleep(Duration::from_millis(2));
    }
}
