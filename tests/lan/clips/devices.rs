//! Rooms that play on a sound server: announcements, and settings that change while the device plays.
//!
//! A device underruns on a busy machine, so these tests judge medians. The tests in `figures` measure the precise offsets.

use std::process::Command;

use nix::sys::signal::Signal;
use testkit::measure::percentile;
use testkit::recording::follow::{Heard, WINDOW, follow};
use testkit::recording::programme::noise;
use testkit::sound_server::{RATE, Server};
use testkit::{Lan, Process, Studio, wav};

use crate::insync::bus::{Bus, PLAYERS};
use crate::sound::start;
use crate::sources::signal::Room;

const LEFT: usize = 0;
const RIGHT: usize = 1;

/// Starts the room `N{n}` on host `n`, as player `n` of the bus.
pub(crate) fn room(lan: &Lan, bus: &Bus, n: usize, flags: &[&str]) -> Process {
    let name = format!("N{n}");
    let listen = ["-n", "-10", testkit::binary(), "listen", "--no-standby"];
    let arguments = [&listen[..], &["--name", &name], flags].concat();
    let on_bus = |command: &mut Command| bus.play_as(n, command);
    let room = lan.start_program("nice", n, &name, &arguments, on_bus);
    room.wait_event("stats");
    room
}

/// Writes noise on one side and silence on the other, and returns the path.
fn noise_on(side: usize, lan: &Lan, name: &str, seconds: usize) -> String {
    let mut channels = vec![vec![0.0; seconds * RATE]; 2];
    channels[side] = noise(seconds * RATE);
    std::fs::write(lan.dir.join(name), wav::bytes(RATE as u32, &channels)).unwrap();
    lan.path(name)
}

/// The median delay of `heard` after `reference`. Asserts that it follows the reference for at least 60 % of `seconds`.
#[track_caller]
fn behind_ms(reference: &[f32], heard: &[f32], seconds: usize) -> f64 {
    let windows = follow(reference, heard, 0.0);
    let delays = windows.iter().filter_map(|window| match window {
        Heard::At(samples) => Some(samples * 1e3 / RATE as f64),
        Heard::Silence | Heard::Unknown => None,
    });
    let delays: Vec<f64> = delays.collect();
    assert!(
        10 * delays.len() * WINDOW >= 6 * seconds * RATE,
        "{windows:?}"
    );
    percentile(&delays, 50.0)
}

fn peak(samples: &[f32]) -> f32 {
    samples.iter().fold(0.0, |peak, one| one.abs().max(peak))
}

#[test]
fn playing_paused_and_switched_off_rooms_play_a_clip_together() {
    const CLIP_S: usize = 5;
    let (lan, bus) = (Lan::new(PLAYERS + 2), Bus::start());
    let music = noise_on(LEFT, &lan, "music.wav", 59);
    let clip = noise_on(RIGHT, &lan, "clip.wav", CLIP_S);
    let flags: [&[&str]; PLAYERS] = [&[], &["--station", "bar"], &[], &[]];
    let rooms: Vec<Process> = (0..PLAYERS)
        .map(|n| room(&lan, &bus, n, flags[n]))
        .collect();
    lan.run(PLAYERS, "tune N2 off").exits(0);
    let _unnamed = lan.start(PLAYERS, "S", &["send", &music]);
    let _bar = lan.start(PLAYERS + 1, "B", &["send", &music, "--station", "bar"]);
    for n in [0, 1, 3] {
        rooms[n].wait_event("tuned_in");
    }
    lan.run(PLAYERS, "pause --station bar").exits(0);

    let recorder = bus.record();
    let line = format!("announce {clip} --room N0 --room N1 --room N2");
    lan.run(PLAYERS, &line).exits(0);
    let recording = recorder.stop();

    let first = recording.side(0, RIGHT);
    let start = first.iter().position(|value| value.abs() > 0.02).unwrap();
    for n in 0..3 {
        let heard = &recording.side(n, RIGHT)[start..];
        let late_ms = behind_ms(&noise(CLIP_S * RATE), heard, CLIP_S);
        assert!(late_ms.abs() < 50.0, "room {n}: {late_ms} ms");
    }
    let during = start + RATE..start + 3 * RATE;
    let music = [0, 1, 2, 3].map(|n| peak(&recording.side(n, LEFT)[during.clone()]));
    assert!(music[0] < music[3] / 3.0, "{music:?}");
    assert!(music[1].max(music[2]) < music[0] / 3.0, "{music:?}");
    assert!(peak(recording.side(3, RIGHT)) < 0.02);
}

#[test]
fn delay_channel_and_station_change_at_once_on_a_device_that_stays_open() {
    let (lan, bus) = (Lan::new(4), Bus::start());
    let left = noise_on(LEFT, &lan, "left.wav", 90);
    let right = noise_on(RIGHT, &lan, "right.wav", 90);
    let rooms = [0, 1].map(|n| room(&lan, &bus, n, &[]));
    let _unnamed = lan.start(2, "S", &["send", &left, "--buffer", "1s"]);
    for room in &rooms {
        room.wait_event("tuned_in");
    }
    let _bar = lan.start(3, "B", &["send", &right, "--station", "bar"]);
    let after = |line: &str| {
        lan.run(2, line).exits(0);
        // A change must be heard within the first two seconds that the server plays.
        bus.record_for(2);
        bus.record_for(2)
    };

    // The servo alone would take a minute for the first of these steps.
    for delay_ms in [25.0, 300.0, -100.0] {
        let recording = after(&format!("rooms delay N1 {delay_ms}ms"));
        let late_ms = behind_ms(recording.side(0, LEFT), recording.side(1, LEFT), 2);
        assert!((late_ms - delay_ms).abs() < 12.0, "{late_ms} ms");
    }
    let recording = after("rooms channel N1 left");
    assert!(behind_ms(recording.side(1, LEFT), recording.side(1, RIGHT), 2).abs() < 0.01);

    let recording = after("tune N0 bar");
    let [old, new] = [LEFT, RIGHT].map(|side| peak(recording.side(0, side)));
    assert!(old < 0.02 && new > 0.1, "{old} and {new}");
    assert_eq!(rooms[0].events_named("device").len(), 1);
}

#[test]
fn a_microphone_is_heard_in_its_room_until_ctrl_c() {
    let (studio, server) = (Studio::new(), Server::start());
    studio.tone("voice.wav", 60_000, 1_500.0);
    let mut paplay = server.client("paplay");
    paplay.arg(studio.path("voice.wav"));
    let _speaker = Process::spawn(paplay);
    let hall = Room(studio.listener("listen --name hall --output -"));
    let laptop = start(&studio, &server, 1, "announce --input --room hall");
    laptop.wait_stderr("speak now");
    hall.await_tone(1_500.0, true);
    laptop.signal(Signal::SIGINT);
    laptop.finish().exits(0);
}
