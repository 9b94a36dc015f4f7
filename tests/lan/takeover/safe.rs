//! A song that `send` has reported as safe is played, whichever node dies next.

use nix::sys::signal::Signal;
use testkit::wait_until;

use crate::takeover::scene::{Roster, SENDER, Scene};
use crate::takeover::song::Song;

#[test]
fn safe_song_survives_its_sender_and_the_leader() {
    let other = Song::other(3);
    let mut scene = Scene::start(&Song::of(10), Roster::USUAL.with_spare(1));
    scene.wait_copies_and_s(1.0);
    let path = other.save(&scene.lan, "other");
    let guest = scene.spawn(scene.spare(0), &["send", &path]);
    let safe = guest.wait_event("safe");
    for text in [" is on air with \"song\": your music", "other: copied to "] {
        wait_until(text, || guest.stderr().contains(text));
    }
    guest.signal(Signal::SIGKILL);
    if safe["nodes"] == 1 {
        // That one node may be the leader, which is about to die too.
        let has_both = |host: usize| scene.nodes[host].copied() == 2;
        wait_until("a standby with both songs", || {
            scene.standbys().any(has_both)
        });
    }
    wait_until("the sender's own report", || {
        scene.nodes[SENDER].stderr().contains("song: copied to ")
    });
    let killed_ns = scene.kill(SENDER);
    scene.end();
    let wire = scene.wire();
    let mut expected = scene.expected(killed_ns);
    expected
        .payloads
        .extend(other.payloads.iter().map(Vec::as_slice));
    wire.assert(&expected);
    scene.assert_heard(&scene.listeners(), &wire);
    for host in scene.listeners() {
        assert_eq!(scene.off_air(host), "ended", "host {host}");
    }
}
