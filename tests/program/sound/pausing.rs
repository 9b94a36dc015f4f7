//! When nothing follows: the end of a run, the end of listening, and what comes after a pause.

use std::io::Write;
use std::process::Stdio;
use std::thread::sleep;
use std::time::Duration;

use nix::sys::signal::Signal;
use serde_json::Value;

use crate::cli::sound::{tone, wav};
use crate::cli::support::{Process, Studio, named};
use crate::sound::playing::assert_faultless;
use crate::sound::server::{RATE, Server, wait_until};
use crate::sound::{command, has_sound_server, start};
use crate::takeover::stalls::again_after_a_stall;

/// Where sound begins and ends in a recording: parts with less than 0.5 s of silence in them.
fn parts(sound: &[f32]) -> Vec<std::ops::Range<usize>> {
    let mut parts: Vec<std::ops::Range<usize>> = vec![];
    for (k, _) in sound.iter().enumerate().filter(|(_, x)| x.abs() > 0.05) {
        match parts.last_mut() {
            Some(part) if k < part.end + RATE / 2 => part.end = k + 1,
            _ => parts.push(k..k + 1),
        }
    }
    parts
}

#[test]
fn sound_is_complete_after_a_short_and_after_a_long_pause_of_the_sender() {
    again_after_a_stall(pause_twice);
}

fn pause_twice() {
    const PART_MS: usize = 2_000;
    if !has_sound_server() {
        return;
    }
    let (studio, server) = (Studio::new(), Server::start());
    let listener = start(&studio, &server, 1_000, "listen --once --events -");
    listener.wait_stderr("lo");
    let recorder = server.record("lr");
    let mut command = command(&studio, &server, 1, "send -");
    command.stdin(Stdio::piped());
    let mut sender = Process::spawn(command);
    let file = wav(RATE as u32, &tone(3 * PART_MS, 440.0), &[]);
    let part = RATE * 4 * PART_MS / 1_000;
    let header = file.len() - 3 * part;
    let mut pipe = sender.stdin.take().unwrap();
    for n in 0..3_u64 {
        match n {
            0 => {}
            1 => sleep(Duration::from_secs(2)),
            _ => wait_until("the device is let go", || server.streams() == 0),
        }
        let at = header + n as usize * part;
        let from = if n == 0 { 0 } else { at };
        pipe.write_all(&file[from..at + part]).unwrap();
        pipe.flush().unwrap();
        wait_until("the part is heard", || {
            let heard = |line: &Value| line["received"].as_u64() >= Some((n + 1) * 97);
            named(&listener.events(), "stats").last().is_some_and(heard)
        });
    }
    drop(pipe);
    sender.finish().exits(0);
    let events = listener.finish().exits(0).events();
    let [left, _] = recorder.stop();
    let parts = parts(&left);
    let lengths: Vec<usize> = parts.iter().map(|part| part.len() * 1_000 / RATE).collect();
    // The encoder keeps the last samples of a part back until more comes, so the next part has them.
    let total: usize = lengths.iter().sum();
    let is_whole = lengths.iter().all(|ms| *ms + 80 >= PART_MS) && total + 20 >= 3 * PART_MS;
    assert!(lengths.len() == 3 && is_whole, "{lengths:?} ms");
    let states: Vec<_> = named(&events, "device")
        .iter()
        .map(|e| e["state"].clone())
        .collect();
    assert_eq!(states, ["opened", "opened"]);
    let last = named(&events, "stats").pop().unwrap();
    // A stall of the machine leaves a gap, which makes it longer, and is an underrun indeed.
    let has_stalled = total > 3 * PART_MS + 20;
    assert!(has_stalled || last["underruns"] == 0, "{last}");
}

#[test]
fn listener_that_is_stopped_ends_without_a_click() {
    if has_sound_server() {
        assert_faultless(faults_at_the_end);
    }
}

/// Stops a listener in the midst of a tone: the last 50 ms have no step in them.
fn faults_at_the_end() -> Vec<String> {
    let (studio, server) = (Studio::new(), Server::start());
    // So low that the tone itself moves by 0.007 a sample at most.
    studio.tone("tone.wav", 20_000, 50.0);
    let recorder = server.record("lr");
    let listener = start(&studio, &server, 1_000, "listen --events -");
    listener.wait_stderr("lo");
    let sender = start(&studio, &server, 1, "send tone.wav");
    listener.wait_event("tuned_in");
    sleep(Duration::from_secs(2));
    listener.signal(Signal::SIGINT);
    let events = listener.finish().exits(0).events();
    sleep(Duration::from_millis(500));
    let [_, right] = recorder.stop();
    sender.signal(Signal::SIGINT);
    sender.finish().exits(0);
    let end = right.iter().rposition(|x| x.abs() > 1e-3).expect("sound");
    let last = &right[end - RATE / 20..end + 2];
    let steps = last.windows(2).map(|pair| (pair[1] - pair[0]).abs());
    let step = steps.fold(0.0, f32::max);
    let last = named(&events, "stats").pop().unwrap();
    println!("a step of {step}, {} underruns", last["underruns"]);
    let faults = (step >= 0.012).then(|| format!("a step of {step}"));
    faults.into_iter().collect()
}

#[test]
fn a_device_falls_silent_where_a_recording_does() {
    again_after_a_stall(pause_by_command);
}

fn pause_by_command() {
    if !has_sound_server() {
        return;
    }
    let (studio, server) = (Studio::new(), Server::start());
    studio.tone("a.wav", 60_000, 440.0);
    let _room = start(&studio, &server, 1_000, "listen");
    let file = studio.listener("listen --once --output file:out.wav --events -");
    let recorder = server.record("lr");
    let _sender = studio.start("send a.wav");
    file.wait_event("track");
    // What the device has taken cannot be hushed, so a pause that comes just after a callback is heard later. Hence many, and at
    // uneven intervals: even ones can be a whole number of periods.
    let commands = ["pause", "play"].repeat(22).into_iter().chain(["stop"]);
    for (command, ms) in commands.zip((1_200..).step_by(7)) {
        sleep(Duration::from_millis(ms));
        studio.run(command).exits(0);
    }
    file.finish().exits(0);
    let [left, _] = recorder.stop();
    let written = studio.recording("out.wav").into_iter().step_by(2);
    let written: Vec<f32> = written.map(|x| f32::from(x) / 32_768.0).collect();
    let (heard, written) = (parts(&left), parts(&written));
    let apart = |n: usize| heard[n].len().abs_diff(written[n].len()) * 1_000 / RATE;
    let mut apart_ms: Vec<usize> = (1..=21).map(apart).collect();
    apart_ms.sort_unstable();
    println!("the device's sound ends {apart_ms:?} ms beside the file's");
    assert!(apart_ms[10] <= 20, "{heard:?} {written:?}");
}
