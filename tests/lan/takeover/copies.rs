//! Copying: everything that was copied before the sender died is played, and standbys copy from each other.

use std::io::{self, Write};
use std::thread;

use testkit::{reference, wait_until};

use crate::takeover::scene::{GENEROUS_BUFFER, Roster, SENDER, Scene};
use crate::takeover::song::Song;
use crate::takeover::wire::Expected;

/// After the last frame, a listener may conceal this many blocks before it learns that no more will come.
const AFTERMATH_BLOCKS: usize = 10;

#[test]
fn sender_killed_while_it_is_copied_leaves_what_was_copied() {
    let song = Song::of(15);
    // The last third never arrives, so no copy can be complete, however fast the machine is.
    let wav = song.music.wav();
    let (input, mut pipe) = io::pipe().unwrap();
    let writer = thread::spawn(move || pipe.write_all(&wav[..wav.len() * 2 / 3]).map(|()| pipe));
    let mut scene = Scene::sent_by(&song, Roster::USUAL, |lan| {
        let arguments = [&["send", "-"], &GENEROUS_BUFFER[..]].concat();
        lan.start_with(SENDER, "sender", &arguments, |send| _ = send.stdin(input))
    });
    let _open_pipe = writer.join().unwrap().unwrap();
    for host in scene.standbys() {
        scene.nodes[host].wait_event("replica");
    }
    scene.kill(SENDER);
    scene.end();
    let wire = scene.wire();
    wire.assert(&Expected {
        may_end_early: true,
        ..scene.expected(0)
    });
    for host in scene.standbys() {
        let copy = scene.nodes[host].events_named("replica").pop().unwrap();
        let held = copy["held"].as_u64().unwrap();
        assert!(wire.len() as u64 >= held, "sent {}: {copy}", wire.len());
    }
    let sent = wire.blocks();
    for host in scene.listeners() {
        let (heard, name) = (scene.heard(host), format!("host {host}"));
        let (music, extra) = heard.split_at(sent.len().min(heard.len()));
        reference::assert_same(music, &sent, &name);
        let extra = extra.len();
        assert!(extra <= AFTERMATH_BLOCKS, "{name}: {extra} extra");
        assert_eq!(scene.off_air(host), "source_lost", "{name}");
    }
}

#[test]
fn late_standby_copies_from_another_standby_and_takes_over_from_it() {
    const STANDBY: usize = 1;
    const WITNESS: usize = 2;
    let mut scene = Scene::start(&Song::of(16), Roster::of(1, 1).with_spare(1));
    scene.wait_copies_and_s(1.0);
    scene.kill(SENDER);
    scene.wait_successor();
    let late = scene.lan.listen(scene.spare(0), "late", &["--once"]);
    wait_until("a complete copy", || late.has_copy());
    let copy = late.events_named("replica").pop().unwrap();
    assert_eq!(copy["held"], scene.song.payloads.len(), "{copy}");
    let killed_ns = scene.kill(STANDBY);
    late.wait_event("took_over");
    late.wait_for_code(0);
    scene.assert_plays_to_the_end(killed_ns);
    assert_eq!(scene.off_air(WITNESS), "ended");
}
