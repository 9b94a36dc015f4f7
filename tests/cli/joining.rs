//! A sender that joins a running station: what it reports, and when it may exit.

use std::io::Write as _;
use std::process::Stdio;

use nix::sys::signal::Signal;
use testkit::sound::{blocks, strength, tone, wav};
use testkit::{Process, Studio, named};

/// The length of the station's first song in frames. It is long enough for another sender to join meanwhile.
const FRAMES: usize = 301;

/// Starts a leader that plays a 6 s tone, and a listener that records it.
fn station(studio: &Studio) -> (Process, Process) {
    studio.tone("a.wav", 6_000, 440.0);
    let listener = studio.listener("listen --output file:out.wav --once --events -");
    let leader = studio.start("send a.wav --buffer 1s --name kitchen --events -");
    listener.wait_event("tuned_in");
    (leader, listener)
}

/// Starts a sender that reads from a pipe. The pipe delivers the first half of a 4 s tone and stays open.
fn joiner(studio: &Studio) -> Process {
    let mut command = studio.command(["send", "-", "--events", "-"]);
    command.stdin(Stdio::piped());
    let mut joiner = Process::spawn(command);
    let mut bytes = wav(48_000, &tone(4_000, 880.0), &[]);
    bytes.truncate(bytes.len() / 2);
    let stdin = joiner.stdin.as_mut().unwrap();
    stdin.write_all(&bytes).unwrap();
    joiner.wait_stderr("kitchen is on air with \"a\": your music joins the queue");
    joiner
}

#[test]
#[ignore = "slow"]
fn joined_sender_closes_its_pipe_at_the_first_signal_and_stays_until_the_stream_is_copied() {
    let studio = Studio::new();
    let (leader, listener) = station(&studio);
    let joiner = joiner(&studio);
    joiner.signal(Signal::SIGTERM);
    let joiner = joiner.finish().exits(0);
    // The stream's length was unknown until the signal, so no node could have had a complete copy earlier.
    let safe = named(&joiner.events(), "safe");
    assert!(safe[0]["nodes"].as_u64().is_some_and(|nodes| nodes >= 1));
    joiner.says(&[
        "to exit now, press Ctrl-C",
        "stream: copied to ",
        "keeps playing",
    ]);
    leader.finish().exits(0);
    let events = listener.finish().exits(0).events();
    assert_eq!(named(&events, "off_air")[0]["reason"], "ended");
    let sound = studio.recording("out.wav");
    let more = blocks(&sound) - FRAMES;
    assert!((50..=101).contains(&more), "{more} of 100 frames");
    assert!(strength(&sound[FRAMES * 1_920..], 880.0) > 9_000.0);
}
