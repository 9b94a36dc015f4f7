//! RTP streams of other programs: when `listen` starts and stops playing them, and a station's priority over them.

use std::thread;
use std::time::{Duration, Instant};

use testkit::network::heckle;
use testkit::sound::{blocks, frames_of};
use testkit::{Studio, named};

/// Sends `count` packets of source 9, 20 ms of silence each, in real time.
fn send_rtp(studio: &Studio, count: u16) {
    let began = Instant::now();
    for number in 0..count {
        let mut packet = vec![0x80, 0xe1]; // Marker bit and payload type 97, as ffmpeg sends.
        packet.extend(number.to_be_bytes());
        packet.extend((u32::from(number) * 960).to_be_bytes());
        packet.extend([0, 0, 0, 9, 0xfc, 0xff, 0xfe]);
        heckle(studio, studio.port, &packet);
        let next = Duration::from_millis(20) * (u32::from(number) + 1);
        thread::sleep(next.saturating_sub(began.elapsed()));
    }
}

#[test]
#[ignore = "slow"]
fn foreign_stream_is_reported_and_once_exits_at_its_rtcp_bye() {
    let studio = Studio::new();
    let listener = studio.listener("listen --output file:out.wav --buffer 2s --once --events -");
    send_rtp(&studio, 50);
    heckle(&studio, studio.port + 1, &[0x81, 203, 0, 1, 0, 0, 0, 9]);
    let listener = listener
        .finish()
        .exits(0)
        .says(&["now playing: stream from 127.0.0.1", "the music is over"]);
    let events = listener.events();
    let on_air = &named(&events, "on_air")[0];
    assert!(
        on_air["station"] == "00000009" && on_air["term"].is_null(),
        "{on_air}"
    );
    assert_eq!(named(&events, "tuned_in")[0]["frame"], 0);
    assert_eq!(named(&events, "off_air")[0]["reason"], "ended");
    let last = named(&events, "stats").pop().unwrap();
    assert_eq!(
        (&last["lost"], &last["rejected"]),
        (&0.into(), &0.into()),
        "{last}"
    );
    assert_eq!(blocks(&studio.recording("out.wav")), 50, "{last}");
}

#[test]
#[ignore = "slow"]
fn once_exits_after_a_foreign_stream_is_silent_for_5_s() {
    let studio = Studio::new();
    let listener = studio.listener("listen --output null --once --events -");
    send_rtp(&studio, 10);
    let events = listener.finish().exits(0).events();
    let off_air = &named(&events, "off_air")[0];
    assert_eq!(off_air["reason"], "source_lost");
    let at = |event: &serde_json::Value| event["t_us"].as_u64().unwrap();
    let waited_us = at(off_air) - at(&named(&events, "on_air")[0]);
    assert!(waited_us >= 5_000_000, "{waited_us}");
}

#[test]
#[ignore = "slow"]
fn other_programs_are_ignored_and_counted_while_a_station_is_on_air() {
    let studio = Studio::new();
    let samples = studio.tone("a.wav", 4_000, 440.0);
    let listener = studio.listener("listen --output file:out.wav --once --events -");
    let sender = studio.start("send a.wav");
    listener.wait_event("tuned_in");
    send_rtp(&studio, 20);
    sender.finish().exits(0);
    let events = listener.finish().exits(0).events();
    let last = named(&events, "stats").pop().unwrap();
    assert_eq!(last["rejected_by"]["foreign"], 20, "{last}");
    assert_eq!(named(&events, "on_air").len(), 1);
    assert_eq!(blocks(&studio.recording("out.wav")), frames_of(samples));
}
