//! A slow reader of events, messages or sound never holds up the music.

use std::fs::File;
use std::io::{Read as _, Write as _};
use std::process::{ChildStdout, Stdio};

use nix::fcntl::{FcntlArg, fcntl};
use nix::pty::OpenptyResult;
use nix::sys::signal::Signal;
use serde_json::Value;
use testkit::pseudo_terminal::terminal;
use testkit::sound::blocks;
use testkit::{Process, Studio, named, parse_events};

const SEND: [&str; 8] = [
    "send",
    "a.wav",
    "--buffer",
    "2s",
    "--complexity",
    "0",
    "--events",
    "-",
];
const SONG_MS: usize = 10_000;
const SONG_BLOCKS: usize = SONG_MS / 20 + 1;

/// Starts a listener that keeps no copy of the song, and so records every gap.
fn witness(studio: &Studio) -> Process {
    studio.tone("a.wav", SONG_MS, 440.0);
    studio.listener("listen --output file:out.wav --once --no-standby --events -")
}

#[track_caller]
fn assert_heard_everything(studio: &Studio, witness: Process) {
    let events = witness.finish().exits(0).events();
    let last = named(&events, "stats").pop().unwrap();
    assert_eq!((&last["concealed"], &last["lost"]), (&0.into(), &0.into()));
    assert_eq!(blocks(&studio.recording("out.wav")), SONG_BLOCKS);
}

/// Shrinks a pipe so that it holds only four seconds of events.
fn narrow(pipe: ChildStdout) -> ChildStdout {
    fcntl(&pipe, FcntlArg::F_SETPIPE_SZ(4_096)).unwrap();
    pipe
}

#[test]
fn paused_event_reader_blocks_nothing_and_gets_every_event_when_it_resumes() {
    let studio = Studio::new();
    let witness = witness(&studio);
    let (sender, pipe) = Process::spawn_unread(studio.command(SEND));
    let mut pipe = narrow(pipe);
    witness.wait_events("stats", 8);
    let mut text = Vec::new();
    pipe.read_to_end(&mut text).unwrap();
    sender.finish().exits(0);
    assert_heard_everything(&studio, witness);
    let events = parse_events(&text);
    let at = |event: &Value| event["t_us"].as_u64().unwrap();
    assert!(events.is_sorted_by_key(at), "in order");
    assert!(named(&events, "stats").len() >= SONG_MS / 1_000);
    assert_eq!(named(&events, "off_air").len(), 1, "to the last one");
    assert_eq!(named(&events, "warning").len(), 0);
}

#[test]
fn stuck_event_reader_does_not_prevent_exit() {
    let studio = Studio::new();
    let witness = witness(&studio);
    let (sender, pipe) = Process::spawn_unread(studio.command(SEND));
    let pipe = narrow(pipe);
    assert_heard_everything(&studio, witness);
    sender.finish().exits(0);
    drop(pipe);
}

#[test]
fn closed_event_pipe_ends_the_sender_like_ctrl_c() {
    let studio = Studio::new();
    studio.tone("a.wav", 60_000, 440.0);
    let heir = studio.listener("listen --output null --events -");
    let (sender, pipe) = Process::spawn_unread(studio.command(SEND));
    heir.wait_event("tuned_in");
    drop(pipe);
    sender.finish().exits(0);
    heir.wait_event_that("replica", |copy| copy["complete"] == true);
    assert_eq!(named(&heir.events(), "off_air").len(), 0);
}

#[test]
fn ctrl_s_does_not_block_a_sender_and_ctrl_q_shows_its_messages() {
    let studio = Studio::new();
    let witness = witness(&studio);
    let OpenptyResult { master, slave } = terminal(80);
    let mut keys = File::from(master);
    keys.write_all(b"\x13").unwrap();
    let mut command = studio.command(SEND);
    command.stderr(Stdio::from(slave));
    let sender = Process::spawn(command);
    // Events for scripts keep flowing, too.
    sender.wait_events("stats", 8);
    keys.write_all(b"\x11").unwrap();
    let mut shown = Vec::new();
    let _ = keys.read_to_end(&mut shown); // a closed terminal returns an error, not EOF
    sender.finish().exits(0);
    assert_heard_everything(&studio, witness);
    let shown = String::from_utf8_lossy(&shown);
    assert!(shown.contains("on air"), "{shown}");
}

#[test]
fn listener_with_unread_output_still_takes_over() {
    let studio = Studio::new();
    let witness = witness(&studio);
    let heir = studio.command(["listen", "--output", "-", "--events", "heir.jsonl"]);
    let (heir, pipe) = Process::spawn_unread(heir);
    let pipe = narrow(pipe);
    heir.wait_stderr("lo");
    let sender = Process::spawn(studio.command(SEND));
    sender.wait_event("safe");
    sender.wait_events("stats", 3);
    sender.signal(Signal::SIGKILL);
    assert_heard_everything(&studio, witness);
    let events = parse_events(&std::fs::read(studio.path("heir.jsonl")).unwrap());
    assert!(!named(&events, "took_over").is_empty());
    drop(pipe);
}
