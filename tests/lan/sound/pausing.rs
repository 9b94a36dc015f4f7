//! Pauses and endings on a sound device: a starved sender, the `pause` command, and Ctrl-C.

use std::io::Write;
use std::process::Stdio;

use nix::sys::signal::Signal;
use testkit::recording::song::{self, Playback};
use testkit::sound::wav;
use testkit::{Process, Studio, wait_until};

use crate::sound::{SEND_SONG, await_song, command, device_states, start};
use testkit::sound_server::{RATE, Recorder, Server};

/// Waits for `count` consecutive tenths of a second, from now on, whose peak on the right channel satisfies `is_right`.
#[track_caller]
fn await_peaks(recorder: &Recorder, count: usize, is_right: impl Fn(f32) -> bool) {
    let (mut at, mut in_a_row) = (recorder.frames(), 0);
    wait_until("the device reaches its level", || {
        while in_a_row < count && recorder.frames() >= at + RATE / 10 {
            let [_, right] = recorder.part(at..at + RATE / 10);
            let peak = right.iter().fold(0.0, |peak, x| x.abs().max(peak));
            in_a_row = if is_right(peak) { in_a_row + 1 } else { 0 };
            at += RATE / 10;
        }
        in_a_row == count
    });
}

#[track_caller]
fn await_silence(recorder: &Recorder, seconds: usize) {
    await_peaks(recorder, 10 * seconds, |peak| peak < 1e-3);
}

#[test]
fn every_part_is_played_after_a_short_and_after_a_long_pause_of_the_sender() {
    const PART_S: usize = 4;
    let studio = Studio::new();
    let server = Server::start();
    let listener = start(&studio, &server, 1_000, "listen --once --events -");
    listener.wait_stderr("lo");
    let mut command = command(&studio, &server, 1, "send - --buffer 1s");
    command.stdin(Stdio::piped());
    let mut sender = Process::spawn(command);
    let mut pipe = sender.stdin.take().unwrap();
    let file = wav(RATE as u32, &song::samples(3 * PART_S), &[]);
    let (header, sound) = file.split_at(file.len() - 3 * PART_S * RATE * 4);
    pipe.write_all(header).unwrap();
    for (number, part) in sound.chunks(PART_S * RATE * 4).enumerate() {
        if number == 2 {
            wait_until("the device is released", || server.streams() == 0);
        }
        let recorder = server.record("lr");
        pipe.write_all(part).unwrap();
        await_song(&recorder, 1.0);
        await_silence(&recorder, 1);
        let playback = Playback::of(&recorder.stop());
        playback.assert_plays(PART_S as f64);
        let (first_s, last_s) = playback.span_s();
        let start_s = (number * PART_S) as f64;
        assert!(
            first_s > start_s - 0.2 && last_s < start_s + PART_S as f64 + 0.2,
            "part {number}: {playback}"
        );
    }
    drop(pipe);
    sender.finish().exits(0);
    let events = listener.finish().exits(0).events();
    assert_eq!(device_states(&events), ["opened", "opened"]);
}

#[test]
fn pause_silences_the_device_and_play_resumes_at_the_same_position() {
    let studio = Studio::new();
    let server = Server::start();
    song::write(&studio, 60);
    let _room = start(&studio, &server, 1_000, "listen");
    let recorder = server.record("lr");
    let _sender = studio.start(SEND_SONG);
    await_song(&recorder, 2.0);
    studio.run("pause").exits(0);
    // Long enough to tell a pause from a song that continues unheard.
    await_silence(&recorder, 3);
    let (_, paused_s) = Playback::of(&recorder.stop()).span_s();

    let recorder = server.record("lr");
    studio.run("play").exits(0);
    await_song(&recorder, 3.0);
    let playback = Playback::of(&recorder.stop());
    let (resumed_s, last_s) = playback.span_s();
    playback.assert_plays(last_s - resumed_s);
    assert!(
        (resumed_s - paused_s).abs() < 1.0,
        "paused at {paused_s:.2} s; {playback}"
    );
}

/// An underrun in the last 50 ms is a click too, so the median of five listeners is judged. Without a fade, 98 % of all endings click.
#[test]
fn ctrl_c_ends_the_sound_without_a_click() {
    let studio = Studio::new();
    let server = Server::start();
    // So low that the tone itself moves by at most 0.007 from one sample to the next.
    studio.tone("tone.wav", 10_000, 50.0);
    let _sender = start(&studio, &server, 1, "send tone.wav --loop --buffer 1s");
    let mut steps = [0; 5].map(|_| {
        let recorder = server.record("lr");
        let listener = start(&studio, &server, 1_000, "listen --no-standby");
        await_peaks(&recorder, 7, |peak| peak > 0.1);
        listener.signal(Signal::SIGINT);
        listener.finish().exits(0);
        await_peaks(&recorder, 3, |peak| peak < 1e-3);
        let [_, right] = recorder.stop();
        let end = right.iter().rposition(|x| x.abs() > 1e-3).unwrap();
        let last = right[end - RATE / 20..].windows(2);
        last.map(|pair| (pair[1] - pair[0]).abs())
            .fold(0.0, f32::max)
    });
    steps.sort_by(f32::total_cmp);
    assert!(steps[2] < 0.012, "largest steps: {steps:?}");
}
