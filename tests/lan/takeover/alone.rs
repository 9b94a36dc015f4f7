//! Two computers, of which the sender dies: the listener has nobody to ask for a vote, and continues alone.

use crate::takeover::scene::{Roster, SENDER, Scene};
use crate::takeover::song::Song;

const SURVIVOR: usize = 1;

#[test]
fn last_listener_continues_alone_to_the_end_of_the_song() {
    let mut scene = Scene::start(&Song::of(8), Roster::of(1, 0));
    scene.wait_copies_and_s(2.0);
    let killed_ns = scene.kill(SENDER);
    let wire = scene.assert_plays_to_the_end(killed_ns);
    assert_eq!(scene.off_air(SURVIVOR), "ended");
    // The event names a frame that the survivor sent.
    let solo = scene.nodes[SURVIVOR].events_named("solo").pop();
    let frame = solo.expect("a solo event")["frame"].as_i64().unwrap();
    let mut sent = wire.frames.iter().zip(&wire.indexes);
    let survivor = scene.ip_of(SURVIVOR);
    assert!(sent.any(|(sent, index)| *index == frame && sent.from.ip() == survivor));
}

#[test]
fn last_listener_answers_status_accepts_songs_and_listeners_and_can_be_stopped() {
    let mut scene = Scene::start(&Song::of(30), Roster::of(1, 0).with_spare(1));
    let spare = scene.spare(0);
    scene.wait_copies_and_s(2.0);
    scene.kill(SENDER);
    scene.wait_successor();
    let status = scene.query(spare, "status");
    assert_eq!(status["playing"]["title"], "song", "{status}");
    let took_over = scene.nodes[SURVIVOR].wait_event("took_over");
    assert_eq!(status["term"], took_over["term"], "{status}");

    let restarted = scene.spawn(SENDER, &["send", &scene.lan.path("song.wav")]);
    let late = scene.lan.listen(spare, "late", &["--once"]);
    restarted.wait_event("leader");
    for name in ["on_air", "tuned_in", "track"] {
        late.wait_event(name);
    }
    restarted.wait_event("safe");
    scene.run(spare, &["stop"]);
    for node in [&scene.nodes[SURVIVOR], &late] {
        node.wait_for_code(0);
        let off_air = node.events_named("off_air");
        assert_eq!(off_air.last().unwrap()["reason"], "stopped", "{off_air:?}");
    }
    restarted.wait_for_code(0);
}
