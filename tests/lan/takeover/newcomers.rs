//! After a takeover the station still accepts new listeners and new songs.

use crate::repair::tuning::assert_tuned_in;
use crate::takeover::scene::{Roster, SENDER, Scene};
use crate::takeover::song::Song;

#[test]
fn late_listener_and_songs_from_the_old_sender_and_another_host_are_accepted_after_a_takeover() {
    let other = Song::other(2);
    let mut scene = Scene::start(&Song::of(12), Roster::USUAL.with_spare(2));
    let paths = ["second", "third"].map(|name| other.save(&scene.lan, name));
    scene.wait_copies_and_s(1.0);
    let killed_ns = scene.kill(SENDER);
    scene.nodes[SENDER].wait();
    scene.wait_successor();

    let late = scene.lan.listen(scene.spare(0), "late", &["--once"]);
    let senders = [(SENDER, &paths[0]), (scene.spare(1), &paths[1])];
    let senders = senders.map(|(host, path)| scene.spawn(host, &["send", path]));
    late.wait_event("tuned_in");
    let tuned_in_at = scene.wire().len();
    scene.end();
    for sender in &senders {
        sender.wait_for_code(0);
        let said = sender.stderr();
        assert!(
            said.contains("\"song\""),
            "the song on air is not named: {said}"
        );
    }
    late.wait_for_code(0);

    // Both joined the running station, and their songs follow the first without a gap.
    let wire = scene.wire();
    let mut expected = scene.expected(killed_ns);
    let twice = other.payloads.iter().chain(&other.payloads);
    expected.payloads.extend(twice.map(Vec::as_slice));
    wire.assert(&expected);
    scene.assert_heard(&scene.listeners(), &wire);
    assert_tuned_in(&late, &scene.lan.wav("late"), &wire, tuned_in_at);
}
