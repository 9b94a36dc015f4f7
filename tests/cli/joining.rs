//! A sender that joins a running station: what it reports, and when it may exit.

use std::io::Write as _;
use std::process::Stdio;

use lanradio::wire::media::MediaPacket;
use nix::sys::signal::Signal;
use testkit::network::Witness;
use testkit::sound::{blocks, strength, tone, wav};
use testkit::{Process, Studio, named};

use crate::scene::assert_left_the_lead;

/// The frames of what the station plays first: long enough for somebody to join it meanwhile.
const FRAMES: usize = 301;

/// A station that plays 6 s of a tone, and its listener, which records.
fn station(studio: &Studio) -> (Process, Process) {
    studio.tone("a.wav", 6_000, 440.0);
    let listener = studio.listener("listen --output file:out.wav --once --events -");
    let leader = studio.start("send a.wav --buffer 1s --name kitchen --events -");
    listener.wait_event("tuned_in");
    (leader, listener)
}

/// A sender that reads a pipe, with the first half of a tone of 4 s in it, that stays open.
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
fn sender_that_joined_ends_its_pipe_at_the_first_ctrl_c_and_stays_until_that_is_safe() {
    let studio = Studio::new();
    let (leader, listener) = station(&studio);
    let joiner = joiner(&studio);
    joiner.signal(Signal::SIGTERM);
    let joiner = joiner.finish().exits(0);
    // Until the signal its length was not known: nobody could have all of it.
    let safe = named(&joiner.events(), "safe");
    assert!(safe[0]["nodes"].as_u64().is_some_and(|nodes| nodes >= 1));
    joiner.says(&[
        "Ctrl-C again to leave now",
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

#[test]
fn what_is_sent_to_a_leader_without_an_api_is_said_and_plays_when_that_station_is_over() {
    let studio = Studio::new();
    studio.tone("a.wav", 6_000, 440.0);
    studio.tone("b.wav", 2_000, 880.0);
    let witness = Witness::of(&studio);
    let port = studio.port + 3;
    let leader = studio.start(&format!(
        "send a.wav --buffer 1s --events - --http 127.0.0.2:{port}"
    ));
    leader.wait_event("track");
    let joiner = studio.start("send b.wav --buffer 1s --events -");
    let warning = joiner.wait_event("warning");
    let text = warning["text"].as_str().unwrap();
    assert!(text.contains("without --http"), "{text}");
    leader.finish().exits(0);
    let events = joiner.finish().exits(0).events();
    assert_eq!(named(&events, "warning").len(), 1, "{events:?}");
    assert_eq!(named(&events, "off_air").len(), 2, "the other's, its own");
    let mut frames = std::collections::BTreeMap::new();
    for bytes in witness.heard() {
        if let Ok(packet) = MediaPacket::parse(&bytes) {
            *frames.entry(packet.station).or_insert(0) += 1;
        }
    }
    let mut frames: Vec<_> = frames.into_values().collect();
    frames.sort_unstable();
    assert_eq!(frames, [101, FRAMES]);
}

#[test]
fn sender_that_leads_goes_when_its_own_files_are_over_and_what_others_added_plays_on() {
    let studio = Studio::new();
    let (leader, listener) = station(&studio);
    studio.tone("b.wav", 4_000, 880.0);
    let other = studio.start("send b.wav --events -");
    other.wait_event("safe");
    let leader = leader.finish().exits(0);
    assert_left_the_lead(&leader.events());
    assert!(listener.is_running() && other.is_running(), "they go on");
    other.finish().exits(0);
    let events = listener.finish().exits(0).events();
    assert_eq!(named(&events, "off_air")[0]["reason"], "ended");
    let sound = studio.recording("out.wav");
    assert_eq!(blocks(&sound), FRAMES + 201);
    assert!(strength(&sound[FRAMES * 1_920..], 880.0) > 9_000.0);
}
