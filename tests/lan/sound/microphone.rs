//! Sound inputs: `send --input` and `announce --input`.
//!
//! The microphone is the monitor of a sink that plays a known signal.

use nix::sys::signal::Signal;
use testkit::measure::percentile;
use testkit::{Process, Studio, wait_until};

use super::desk::{Desk, behind_ms, noise};
use super::start;
use crate::sources::signal::Room;
use testkit::sound_server::Server;

fn play(server: &Server, studio: &Studio, sink: &str) -> Process {
    let mut paplay = server.client("paplay");
    paplay.args(["-d", sink]).arg(studio.path("voice.wav"));
    Process::spawn(paplay)
}

/// Distances in ms, two for each second.
#[derive(Debug)]
pub(super) struct Measured {
    /// From the microphone to either room.
    pub(super) delays_ms: Vec<f64>,
    /// Between the rooms: during live sound, and in the fallback music after the sender was killed.
    pub(super) apart_ms: [Vec<f64>; 2],
}

/// Sends a microphone to two rooms. Measures for `seconds`, then kills the sender and measures for five more.
pub(super) fn measure(input: &str, buffer_ms: usize, settle_s: usize, seconds: usize) -> Measured {
    let studio = Studio::new();
    let desk = Desk::start();
    noise(&studio, "voice.wav", 120);
    noise(&studio, "music.wav", 20);
    let rooms = [1, 2].map(|sink| desk.node(&studio, sink, "listen --events -"));
    let _speaker = play(&desk.0, &studio, "aux0");
    let sender = desk.node(
        &studio,
        0,
        &format!("send --input {input} --fallback music.wav --buffer {buffer_ms}ms"),
    );
    for room in &rooms {
        room.wait_event_that("track", |track| track["title"] == "Live");
        room.wait_event_that("replica", |copy| copy["complete"] == true);
    }
    desk.record(settle_s);
    let [microphone, one, other] = desk.record(seconds + 1);
    sender.signal(Signal::SIGKILL);
    desk.record(1);
    let [_, one_after, other_after] = desk.record(5);
    Measured {
        delays_ms: [&one, &other]
            .map(|room| behind_ms(&microphone, room, buffer_ms + 90))
            .concat(),
        apart_ms: [
            behind_ms(&one, &other, 0),
            behind_ms(&one_after, &other_after, 0),
        ],
    }
}

#[test]
fn two_rooms_play_the_microphone_a_buffer_later_and_stay_together_after_a_kill() {
    let measured = measure("default", 500, 3, 5);
    let delay = percentile(&measured.delays_ms, 50.0);
    let [before, after] = measured
        .apart_ms
        .each_ref()
        .map(|values| percentile(values, 50.0));
    assert!(
        (500.0..680.0).contains(&delay) && before.max(after) < 50.0,
        "{measured:.1?}"
    );
}

#[test]
fn short_buffer_shortens_the_period_of_the_device_and_so_the_delay() {
    let studio = Studio::new();
    let desk = Desk::start();
    noise(&studio, "voice.wav", 60);
    let room = desk.node(&studio, 1, "listen --events -");
    let _adapting = desk.node(&studio, 2, "listen --buffer auto");
    let _speaker = play(&desk.0, &studio, "aux0");
    let _sender = desk.node(&studio, 0, "send --input aux0.monitor --buffer 60ms");
    room.wait_event_that("track", |track| track["title"] == "Live");
    desk.record(2);
    let [microphone, fixed, adapting] = desk.record(5);
    // A device with its usual period would take 280 ms, and a buffer of 80 ms takes 115 ms. A busy machine lengthens the adaptive buffer, and spoils some windows.
    for (heard, most_ms) in [(fixed, 110.0), (adapting, 240.0)] {
        let delays_ms = behind_ms(&microphone, &heard, 140);
        assert!(percentile(&delays_ms, 25.0) < most_ms, "{delays_ms:.0?}");
    }
}

#[test]
fn system_audio_is_sent_without_the_stations_own_output() {
    let studio = Studio::new();
    let server = Server::start_with(&["hdmi", "lr"]);
    server.control("set-default-sink lr");
    studio.tone("voice.wav", 60_000, 400.0);
    start(&studio, &server, 1, "send --input lr.monitor --listen")
        .finish()
        .exits(1)
        .says(&["own output"]);
    let room = Room::new(&studio);
    let sender = start(&studio, &server, 1, "send --input lanradio");
    sender.wait_stderr("sound settings");
    let player = play(&server, &studio, "lanradio");
    room.await_tone(400.0, true);
    server.control("set-default-sink lanradio");
    let _here = start(&studio, &server, 2, "listen");
    wait_until("both play", || server.streams() == 2);
    room.hear(1.0);
    drop(player);
    // An echo would keep the tone going round.
    room.await_levels("the tone has died away", |level| level(400.0) < 100.0);
    room.hear(2.0);
    assert!(room.level(400.0) < 100.0, "an echo");
    let streams = server.control("list short sink-inputs");
    assert_eq!(
        streams.split('\t').nth(1),
        Some("1"),
        "the second sink was the default"
    );
    sender.signal(Signal::SIGINT);
    sender.finish().exits(0);
    assert!(!server.control("list short sinks").contains("lanradio"));
}

#[test]
fn ducked_music_recovers_when_the_announcer_dies() {
    let studio = Studio::new();
    let server = Server::start();
    studio.tone("music.wav", 60_000, 400.0);
    studio.tone("voice.wav", 60_000, 1_500.0);
    let room = Room::new(&studio);
    let _music = studio.start("send music.wav --buffer 1s");
    let _speaker = play(&server, &studio, "lr");
    room.hear(0.2);
    let laptop = start(&studio, &server, 1, "announce --input");
    // The voice has this tone on the left only, so the mono mix has half of it.
    room.await_levels("the voice is over ducked music", |level| {
        (7_000.0..9_000.0).contains(&level(1_500.0)) && (2_500.0..3_200.0).contains(&level(400.0))
    });
    laptop.signal(Signal::SIGKILL);
    room.await_levels("the music is back alone", |level| {
        level(1_500.0) < 100.0 && level(400.0) > 15_000.0
    });
}
