//! A node with `--resident` stores its queue and resumes it. Other nodes do neither.

use std::fs;

use nix::sys::signal::Signal;
use testkit::{Studio, wait_until};

#[test]
#[ignore = "slow"]
fn only_a_resident_stores_the_queue_and_resumes_it() {
    let studio = Studio::new();
    studio.tone("song.wav", 1_000, 440.0);
    let start = |state: &str, line: &str| {
        let state = studio.path(state);
        studio.start_with(&[("STATE_DIRECTORY", state.to_str().unwrap())], line)
    };
    let listen = |state, flags| start(state, &format!("listen --output null --events - {flags}"));
    let nodes = [
        listen("kept", "--resident"),
        listen("plain", ""),
        start("plain", "send --loop song.wav"),
    ];
    let has_file = |folder: &str| {
        let files = fs::read_dir(studio.path("kept/resident/1").join(folder));
        files
            .into_iter()
            .flatten()
            .flatten()
            .any(|file| file.path().extension().is_none())
    };
    wait_until("the queue and the song on disk", || {
        has_file("queues") && has_file("songs")
    });
    for node in &nodes {
        node.signal(Signal::SIGKILL);
    }
    for node in &nodes {
        _ = node.wait();
    }
    assert!(!studio.path("plain/resident").exists());

    let plain = listen("kept", "");
    let resident = listen("kept", "--resident");
    let restored = resident.wait_event("restored");
    assert!(
        restored["songs"] == 1 && restored["paused"] == false,
        "{restored}"
    );
    assert_eq!(plain.wait_event("track")["title"], "song");
    assert_eq!(plain.events_named("restored").len(), 0);
}
