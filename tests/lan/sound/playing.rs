//! Playback on a sound device that is present and undisturbed.

use nix::sys::signal::Signal;
use serde_json::Value;
use testkit::recording::song::{self, Playback};
use testkit::{Process, Studio, named, wait_until};

use crate::sound::{SEND_SONG, command, device_states, start};
use testkit::sound_server::Server;

const SECONDS: usize = 6;

#[test]
fn the_device_plays_what_was_sent() {
    let studio = Studio::new();
    let server = Server::start();
    song::write(&studio, SECONDS);
    let listener = start(&studio, &server, 1_000, "listen --once --events -");
    listener.wait_stderr("lo");
    assert_eq!(server.streams(), 0, "nothing is on air: the device is free");
    let recorder = server.record("lr");
    start(&studio, &server, 90_000, SEND_SONG).finish().exits(0);
    let events = listener.finish().exits(0).events();
    assert_eq!(device_states(&events), ["opened"]);
    assert_eq!(named(&events, "device")[0]["name"], "default");
    assert_whole(&Playback::of(&recorder.stop()), &events);
}

/// Asserts that the song was heard from its start to its end, and that the listener had every frame in time.
#[track_caller]
fn assert_whole(playback: &Playback, events: &[Value]) {
    playback.assert_plays(SECONDS as f64);
    let (first_s, last_s) = playback.span_s();
    assert!(first_s < 1.0 && last_s > SECONDS as f64 - 1.0, "{playback}");
    assert_eq!(named(events, "stats").pop().unwrap()["concealed"], 0);
}

#[test]
fn a_device_at_44_1_khz_plays_at_the_right_pitch() {
    const DEVICE_HZ: usize = 44_100;
    let studio = Studio::new();
    let server = Server::start();
    server.control("load-module module-null-sink sink_name=cd norewinds=1 rate=44100 channels=2 format=float32le");
    song::write(&studio, SECONDS);
    let mut listener = command(&studio, &server, 1_000, "listen --once --events -");
    listener
        .env("PULSE_SINK", "cd")
        .env("LANRADIO_DEBUG_DEVICE_HZ", DEVICE_HZ.to_string());
    let listener = Process::spawn(listener);
    listener.wait_stderr("lo");
    let recorder = server.record_at("cd", DEVICE_HZ);
    start(&studio, &server, 1, SEND_SONG).finish().exits(0);
    let events = listener.finish().exits(0).events();
    assert_whole(&Playback::at(&recorder.stop(), DEVICE_HZ, 1.0), &events);
}

#[test]
fn two_listeners_play_on_one_server_each_at_its_own_volume() {
    let studio = Studio::new();
    let server = Server::start_with(&["half", "quarter"]);
    song::write(&studio, SECONDS);
    let start_on = |sink: &str, percent: u32, offset_s| {
        let line = format!("listen --once --volume {percent} --events -");
        let mut command = command(&studio, &server, offset_s, &line);
        command.env("PULSE_SINK", sink);
        let listener = Process::spawn(command);
        listener.wait_stderr("lo");
        (listener, server.record(sink), f64::from(percent) / 100.0)
    };
    let both = [
        start_on("half", 50, 3_000),
        start_on("quarter", 25, 700_000),
    ];
    start(&studio, &server, 1, SEND_SONG).finish().exits(0);
    for (listener, recorder, gain) in both {
        let events = listener.finish().exits(0).events();
        assert_whole(&Playback::at(&recorder.stop(), 48_000, gain), &events);
    }
}

#[test]
fn the_device_is_released_after_10_s_off_air_and_reopened_for_the_next_song() {
    let studio = Studio::new();
    let server = Server::start();
    studio.tone("short.wav", 1_000, 440.0);
    song::write(&studio, SECONDS);
    let listener = start(&studio, &server, 500, "listen --events -");
    listener.wait_stderr("lo");
    start(&studio, &server, 1, "send short.wav")
        .finish()
        .exits(0);
    listener.wait_event("off_air");
    let ended = listener.age();
    assert_eq!(server.streams(), 1);
    wait_until("the device is released", || server.streams() == 0);
    let took_s = (listener.age() - ended).as_secs_f64();
    assert!(took_s >= 7.0, "released after {took_s} s");
    let recorder = server.record("lr");
    start(&studio, &server, 1, SEND_SONG).finish().exits(0);
    listener.wait_events("off_air", 2);
    Playback::of(&recorder.stop()).assert_plays(SECONDS as f64);
    listener.signal(Signal::SIGINT);
    let events = listener.finish().exits(0).events();
    assert_eq!(device_states(&events), ["opened", "opened"]);
}
