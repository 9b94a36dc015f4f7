//! Several signals in a row: logging out, and a second Ctrl-C.

use std::fs;

use nix::sys::signal::Signal::{self, SIGCONT, SIGHUP, SIGINT, SIGSTOP, SIGTERM};
use testkit::sound::{blocks, wav};
use testkit::{Studio, named};

use crate::scene::assert_left_the_lead;

#[test]
fn logging_out_sends_several_signals_at_once_and_the_song_goes_on() {
    std::thread::scope(|scope| {
        for signals in [[SIGHUP, SIGTERM], [SIGTERM, SIGINT], [SIGINT, SIGHUP]] {
            scope.spawn(move || log_out(signals));
        }
    });
}

fn log_out(signals: [Signal; 2]) {
    let studio = Studio::new();
    studio.tone("a.wav", 6_000, 440.0);
    let listener = studio.listener("listen --output file:out.wav --once --events -");
    let sender = studio.start("send a.wav --events -");
    sender.wait_event("safe");
    // Both are pending when it wakes up: no two signals are closer.
    sender.signal(SIGSTOP);
    signals.into_iter().for_each(|signal| sender.signal(signal));
    sender.signal(SIGCONT);
    let sender = sender.finish().exits(0);
    assert_left_the_lead(&sender.events());
    let events = listener.finish().exits(0).events();
    assert_eq!(named(&events, "off_air")[0]["reason"], "ended");
    assert_eq!(blocks(&studio.recording("out.wav")), 301, "{signals:?}");
}

#[test]
fn second_ctrl_c_a_second_later_ends_what_waits_to_be_copied_and_a_hang_up_does_not() {
    let studio = Studio::new();
    // Noise cannot be packed: 30 s of it do not fit into 1 MiB, and the listener never has all of it.
    let mut state = 1_u32;
    let noise = (0..30 * 96_000).map(|_| {
        state = state.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
        (state >> 18) as i16
    });
    let noise: Vec<i16> = noise.collect();
    fs::write(studio.path("noise.wav"), wav(48_000, &noise, &[])).unwrap();
    let listener = studio.listener("listen --output null --cache 1");
    let sender = studio.start("send noise.wav --bitrate 510 --complexity 0 --events -");
    sender.wait_event("stats");
    sender.signal(SIGINT);
    let told = || named(&sender.events(), "stats").len();
    sender.wait_events("stats", told() + 3);
    sender.signal(SIGHUP);
    sender.wait_events("stats", told() + 1);
    assert!(sender.is_running());
    sender.signal(SIGINT);
    sender.finish().exits(130);
    drop(listener);
}
