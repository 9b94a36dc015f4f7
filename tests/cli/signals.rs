//! Several signals in a row: logging out, and a second Ctrl-C.

use std::fs;

use nix::sys::signal::Signal::{self, SIGCONT, SIGHUP, SIGINT, SIGSTOP, SIGTERM};
use testkit::sound::{blocks, wav};
use testkit::{Studio, named};

use crate::scene::assert_left_the_lead;

#[test]
#[ignore = "slow"]
fn song_continues_when_the_sender_gets_two_signals_at_once() {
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
    // Stop the process so that both signals are pending when it resumes. No two signals can arrive closer together.
    sender.signal(SIGSTOP);
    for signal in signals {
        sender.signal(signal);
    }
    sender.signal(SIGCONT);
    let sender = sender.finish().exits(0);
    assert_left_the_lead(&sender.events());
    let events = listener.finish().exits(0).events();
    assert_eq!(named(&events, "off_air")[0]["reason"], "ended");
    assert_eq!(blocks(&studio.recording("out.wav")), 301, "{signals:?}");
}

#[test]
#[ignore = "slow"]
fn sender_waiting_for_a_copy_exits_at_a_second_ctrl_c_but_not_at_a_hang_up() {
    let studio = Studio::new();
    // Noise does not compress, so 30 s of it exceed the 1 MiB cache and the listener never has a complete copy.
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
    let stats_count = || named(&sender.events(), "stats").len();
    sender.wait_events("stats", stats_count() + 3);
    sender.signal(SIGHUP);
    sender.wait_events("stats", stats_count() + 1);
    assert!(sender.is_running());
    sender.signal(SIGINT);
    sender.finish().exits(130);
    drop(listener);
}
