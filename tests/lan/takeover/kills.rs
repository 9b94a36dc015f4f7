//! `kill -9` of the leader at a random instant.

use testkit::seed;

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
