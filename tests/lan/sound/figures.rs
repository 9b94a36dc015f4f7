//! Figures of the sound device: dropouts, pause, microphone and browser.

use std::ops::Range;
use std::thread::sleep;
use std::time::Duration;

use testkit::figure::{Figure, Goal, Topic};
use testkit::measure::percentile;
use testkit::recording::{fidelity, song};
use testkit::{Studio, named};

use super::{foreign, in_a_browser, microphone, start};
use testkit::sound_server::{RATE, Server};

#[test]
#[ignore = "measured by make figures"]
fn clicks_and_dropouts() {
    // From 10 s on, an adaptive buffer shrinks.
    let station = faults("listen --once --buffer auto", 60.0, |studio, server| {
        song::write(studio, 24);
        start(studio, server, 90_000, "send song.wav")
            .finish()
            .exits(0);
    });
    let other_program = faults("listen --once", 40.0, |studio, _| foreign::send(studio, 8));
    let own_device = faults("send song.wav --listen", 60.0, |_, _| {});
    let faults = [station, other_program, own_device].concat();
    println!("{faults:#?}");
    Figure {
        topic: Topic::Sync,
        what: "Clicks and dropouts in undisturbed playback".into(),
        unit: "",
        values: vec![faults.len() as f64],
        compared_with: Vec::new(),
        goal: Some(Goal::AtMost(0.0)),
        method: "A PulseAudio null sink is recorded for 42 s while it plays a station with `--buffer auto`, another program's RTP stream, \
                 and `send --listen`. Counted are underruns, concealed frames, and places where the recording differs from the decoded \
                 stream by more than -60 dB (-40 dB for the other program) over 50 ms, after the first second."
            .into(),
    }
    .record();
}

/// Runs `lanradio LINE` on a device while `send` runs. Returns the differences between its sound and the file that another listener writes.
fn faults(line: &str, least_db: f64, send: impl FnOnce(&Studio, &Server)) -> Vec<String> {
    let studio = Studio::new();
    let server = Server::start();
    song::write(&studio, 10);
    let writer = start(&studio, &server, 7, "listen --once --output file:sent.wav");
    writer.wait_stderr("lo");
    let recorder = server.record("lr");
    let player = start(&studio, &server, 1_000, &format!("{line} --events -"));
    player.wait_stderr("lo");
    send(&studio, &server);
    let events = player.finish().exits(0).events();
    writer.finish().exits(0);
    let mut faults = fidelity::faults(&recorder.stop(), &studio.recording("sent.wav"), least_db);
    let last = named(&events, "stats").pop().unwrap();
    for counter in ["underruns", "concealed"] {
        faults.extend((0..last[counter].as_u64().unwrap()).map(|_| counter.to_owned()));
    }
    let name = |fault: &String| format!("{line}: {fault}");
    faults.iter().map(name).collect()
}

#[test]
#[ignore = "measured by make figures"]
fn pause_to_silence() {
    const PAUSES: usize = 21;
    let studio = Studio::new();
    let server = Server::start();
    studio.tone("a.wav", 60_000, 440.0);
    let _room = start(&studio, &server, 1_000, "listen");
    let file = studio.listener("listen --once --output file:out.wav --events -");
    let recorder = server.record("lr");
    let _sender = studio.start("send a.wav");
    file.wait_event("track");
    // Samples that the device has taken cannot be silenced, so the result depends on the phase of its callback. Even intervals could be
    // a whole number of periods and always hit the same phase.
    let commands = ["pause", "play"].repeat(PAUSES + 1);
    for (command, ms) in commands
        .into_iter()
        .chain(["stop"])
        .zip((1_000..).step_by(7))
    {
        sleep(Duration::from_millis(ms));
        studio.run(command).exits(0);
    }
    file.finish().exits(0);
    let [left, _] = recorder.stop();
    let written = studio.recording("out.wav").into_iter().step_by(2);
    let written: Vec<f32> = written.map(|x| f32::from(x) / 32_768.0).collect();
    let (heard, written) = (parts(&left), parts(&written));
    assert_eq!(heard.len(), written.len(), "{heard:?} {written:?}");
    let apart = |n: usize| heard[n].len().abs_diff(written[n].len()) as f64 * 1e3 / RATE as f64;
    let apart_ms: Vec<f64> = (1..=PAUSES).map(apart).collect();
    Figure {
        topic: Topic::Latency,
        what: "Pause: from the station's last sample to silence on a sound device".into(),
        unit: "ms",
        values: apart_ms,
        compared_with: Vec::new(),
        goal: Some(Goal::AtMost(20.0)),
        method: "A tone is paused 21 times at uneven intervals. Each stretch of sound on a PulseAudio null sink is compared in length \
                 with the same stretch in the file that another listener writes."
            .into(),
    }
    .record();
}

/// The stretches of sound, separated by at least 0.5 s of silence.
fn parts(sound: &[f32]) -> Vec<Range<usize>> {
    let mut parts: Vec<Range<usize>> = vec![];
    for (k, _) in sound.iter().enumerate().filter(|(_, x)| x.abs() > 0.05) {
        match parts.last_mut() {
            Some(part) if k < part.end + RATE / 2 => part.end = k + 1,
            _ => parts.push(k..k + 1),
        }
    }
    parts
}

#[test]
#[ignore = "measured by make figures"]
fn microphone_to_loudspeaker_with_a_buffer_of_80_ms() {
    microphone_to_loudspeaker("aux0.monitor", 80);
}

#[test]
#[ignore = "measured by make figures"]
fn microphone_to_loudspeaker_with_a_buffer_of_500_ms() {
    microphone_to_loudspeaker("default", 500);
}

fn microphone_to_loudspeaker(input: &str, buffer_ms: usize) {
    let measured = microphone::measure(input, buffer_ms, 20, 10);
    let [before, after] = measured.apart_ms.map(|values| percentile(&values, 50.0));
    Figure {
        topic: Topic::Latency,
        what: format!("Microphone to loudspeaker with `--buffer {buffer_ms}ms`"),
        unit: "ms",
        values: comparable(measured.delays_ms),
        compared_with: Vec::new(),
        goal: Some(Goal::AtMost(buffer_ms as f64 + 40.0)),
        method: "Noise is played into `send --input`, and recorded together with two listeners on one PulseAudio null sink. The delay \
                 is found by correlation twice a second for 10 s, from 20 s after the start."
            .into(),
    }
    .record();
    assert!(
        before.max(after) <= 1.0,
        "the rooms are {before} ms apart, and {after} ms after the sender was killed"
    );
}

#[test]
#[ignore = "measured by make figures"]
fn chromium_beside_listen() {
    let pair = in_a_browser::Pair::in_chromium();
    pair.set_slider(0);
    let apart_ms = pair.distances_ms(0, 25);
    pair.set_slider(200);
    let ahead_ms = pair.distances_ms(200, 5);
    record_browser("Chromium", apart_ms);
    let ahead = percentile(&ahead_ms, 50.0);
    assert!(
        (ahead - 200.0).abs() <= 10.0,
        "the slider moved the browser by {ahead} ms"
    );
}

#[test]
#[ignore = "measured by make figures"]
fn firefox_beside_listen() {
    let pair = in_a_browser::Pair::in_firefox();
    record_browser("Firefox", pair.distances_ms(0, 25));
}

fn record_browser(name: &str, apart_ms: Vec<f64>) {
    Figure {
        topic: Topic::Sync,
        what: format!("Offset between {name} (\"Listen here\") and `listen`"),
        unit: "ms",
        values: comparable(apart_ms),
        compared_with: Vec::new(),
        goal: Some(Goal::AtMost(10.0)),
        method: "The headless browser and `listen` play noise on two channels of one PulseAudio null sink. The offset is found by \
                 correlation twice a second for 25 s."
            .into(),
    }
    .record();
}

/// Leaves out the windows in which two recordings did not match, after checking that they are few.
fn comparable(distances_ms: Vec<f64>) -> Vec<f64> {
    let finite: Vec<f64> = distances_ms
        .iter()
        .copied()
        .filter(|ms| ms.is_finite())
        .collect();
    assert!(
        10 * finite.len() >= 8 * distances_ms.len(),
        "{distances_ms:.1?}"
    );
    finite
}
