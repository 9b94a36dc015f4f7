//! Several rooms on one multichannel sound card, with the manual's configuration. A null sink stands in for the card.

use nix::sys::signal::Signal;
use testkit::sound::{raw_samples, strength};
use testkit::sound_server::{RATE, Server, null_sink};
use testkit::{Process, Studio, wait_until};

use crate::sound::{command, start};

const MANUAL: &str = include_str!("../../../docs/operate/sound.md");
/// The manual's placeholder for the card's sink.
const CARD: &str = "SINK";
/// The manual gives the first pair to the kitchen and the second to the bar. The third is unused.
const CHANNEL_MAP: &str = "front-left,front-right,rear-left,rear-right,front-center,lfe";
const CHANNELS: usize = 6;
/// The left and right pitches of the main station, and then those of the station `jazz`. They are far apart, because Opus adds noise near a tone.
const PITCHES_HZ: [f64; 4] = [400.0, 800.0, 1_300.0, 2_600.0];
/// The amplitude of `testkit::sound::tone`.
const AMPLITUDE: f64 = 16_000.0;
/// A window holds whole periods of every pitch, and is too short for the sink's drift to matter.
const WINDOW: usize = RATE / 10;

#[test]
fn rooms_play_their_own_music_on_their_own_channels_also_after_a_restart() {
    let studio = Studio::new();
    let server = divided_card();
    let recorder = record(&server);
    studio.tone("main.wav", 20_000, PITCHES_HZ[0]);
    studio.tone("jazz.wav", 20_000, PITCHES_HZ[2]);
    let _senders = ["main.wav", "jazz.wav --station jazz"].map(|music| {
        let line = format!("send --loop --buffer 1s {music}");
        start(&studio, &server, 1, &line)
    });

    let rooms = ["kitchen", "bar"].map(|name| room(&studio, &server, name));
    studio.run("tune bar jazz").exits(0);
    await_gains(&recorder, [1.0; 4]);
    studio.run("volume bar 50").exits(0);
    await_gains(&recorder, [1.0, 1.0, 0.5, 0.5]);

    for room in rooms {
        room.signal(Signal::SIGTERM);
        room.finish().exits(0);
    }
    await_gains(&recorder, [0.0; 4]);
    let _rooms = ["bar", "kitchen"].map(|name| room(&studio, &server, name));
    await_gains(&recorder, [1.0, 1.0, 0.5, 0.5]);

    let samples = raw_samples(&recorder.stdout());
    let mut frames = samples.as_chunks::<CHANNELS>().0.iter();
    assert!(
        frames.all(|frame| frame[4..] == [0, 0]),
        "the unused pair has sounded"
    );
}

/// The rest of each line of the manual that begins with `prefix`.
fn manual_lines(prefix: &str) -> impl Iterator<Item = &str> {
    MANUAL
        .lines()
        .filter_map(move |line| line.strip_prefix(prefix))
}

/// Starts a sound server with the card and the manual's modules.
fn divided_card() -> Server {
    let channels = format!("channels={CHANNELS} channel_map={CHANNEL_MAP}");
    let mut modules = vec![null_sink(CARD, &channels)];
    modules.extend(manual_lines("load-module ").map(String::from));
    let mut server = Server::prepare_loading(modules);
    server.run();
    server
}

/// Starts an instance of the manual's unit. All instances share one state directory, as the services of one user do.
fn room(studio: &Studio, server: &Server, name: &str) -> Process {
    let line = manual_lines("ExecStart=/usr/bin/lanradio ").next().unwrap();
    let mut command = command(studio, server, 1_000, &line.replace("%i", name));
    command.env("XDG_STATE_HOME", studio.path("state"));
    let room = Process::spawn(command);
    room.page();
    room
}

/// Records all channels of the card to standard output.
fn record(server: &Server) -> Process {
    let mut parec = server.client("parec");
    parec.args([
        "--raw",
        "--format=s16le",
        "--latency-msec=20",
        &format!("--device={CARD}.monitor"),
        &format!("--rate={RATE}"),
        &format!("--channels={CHANNELS}"),
        &format!("--channel-map={CHANNEL_MAP}"),
    ]);
    Process::spawn_piped(parec)
}

/// Waits for a second in which each of the first four channels has its own pitch at this gain, and none of the other pitches.
#[track_caller]
fn await_gains(recorder: &Process, gains: [f64; 4]) {
    const WINDOW_BYTES: usize = 2 * CHANNELS * WINDOW;
    let is_right = |window: &[u8]| {
        let samples = raw_samples(window);
        (0..gains.len()).all(|channel| {
            let mut expected = [0.0; 4];
            expected[channel] = gains[channel];
            let mut pairs = gains_in(&samples, channel).into_iter().zip(expected);
            pairs.all(|(heard, expected)| (heard - expected).abs() <= 0.01 + 0.05 * expected)
        })
    };
    let mut next = recorder.stdout().len().next_multiple_of(WINDOW_BYTES);
    let mut in_a_row = 0;
    wait_until(&format!("the gains {gains:?}"), || {
        recorder.wait_stdout_bytes(next + WINDOW_BYTES);
        for window in recorder.stdout()[next..]
            .as_chunks::<WINDOW_BYTES>()
            .0
            .iter()
        {
            in_a_row = if is_right(window) { in_a_row + 1 } else { 0 };
            next += WINDOW_BYTES;
        }
        in_a_row >= RATE / WINDOW
    });
}

/// The gain of each pitch in one channel of the card's samples.
fn gains_in(samples: &[i16], channel: usize) -> [f64; 4] {
    let frames = samples.as_chunks::<CHANNELS>().0.iter();
    let as_left = Vec::from_iter(frames.flat_map(|frame| [frame[channel], 0]));
    PITCHES_HZ.map(|hz| strength(&as_left, hz) / AMPLITUDE)
}
