//! The alarm, when nodes die, when the power fails, and on a sound server.

use std::fs;
use std::process::Command;

use testkit::measure::percentile;
use testkit::recording::follow::{Heard, follow};
use testkit::recording::programme::noise;
use testkit::sound::{raw_samples, strength};
use testkit::sound_server::RATE;
use testkit::{Lan, Process, music, wait_until, wav};

use crate::insync::bus::{Bus, Recording};

/// Above the siren's fundamental, and below most of its harmonics.
const MESSAGE_HZ: f64 = 1_350.0;

/// Starts a resident on `host`, which records into a file called `name`.
fn boot(lan: &Lan, host: usize, name: &str, flags: &[&str]) -> Process {
    let output = format!("file:{}", lan.wav(name).display());
    let arguments = [&["listen", "--resident", "--output", &output], flags].concat();
    lan.start_with(host, name, &arguments, |command| {
        command.env("STATE_DIRECTORY", lan.dir.join(format!("disk-{host}")));
    })
}

/// The number of blocks that a room has recorded so far in which this frequency is loud.
fn blocks_with(lan: &Lan, name: &str, hz: f64) -> usize {
    let bytes = fs::read(lan.wav(name)).unwrap_or_default();
    let data = bytes.windows(4).position(|word| word == b"data");
    let samples = raw_samples(data.and_then(|at| bytes.get(at + 8..)).unwrap_or_default());
    let blocks = samples.as_chunks::<1_920>().0.iter();
    blocks
        .filter(|block| strength(*block, hz) > 2_000.0)
        .count()
}

/// Waits until a room has played the message twice more.
#[track_caller]
fn wait_repeats(lan: &Lan, name: &str) {
    let before = blocks_with(lan, name, MESSAGE_HZ);
    wait_until("the message", || {
        blocks_with(lan, name, MESSAGE_HZ) >= before + 100
    });
}

#[test]
fn alarm_survives_its_node_and_a_power_cut_and_stays_cleared() {
    let lan = Lan::new(4);
    lan.lock();
    music::tones(48_000, &[MESSAGE_HZ; 2], 1.0).save(&lan.dir.join("leave.wav"), &[]);
    let untrusted = ["--clock", "untrusted"];
    let office = boot(&lan, 0, "office", &untrusted);
    office.wait_event("stats");
    let line = format!("alarm {}", lan.path("leave.wav"));
    lan.run(0, &line).exits(0);
    let hall = boot(&lan, 1, "hall", &untrusted);
    wait_repeats(&lan, "hall");

    office.kill();
    let yard = boot(&lan, 2, "yard", &untrusted);
    wait_repeats(&lan, "yard");
    wait_repeats(&lan, "hall");

    hall.kill();
    yard.kill();
    let alone = boot(&lan, 2, "alone", &untrusted);
    wait_repeats(&lan, "alone");

    fs::remove_dir_all(lan.dir.join("disk-1/resident/1/sounds")).unwrap();
    alone.kill();
    let lacking = boot(&lan, 1, "lacking", &untrusted);
    wait_until("the siren", || blocks_with(&lan, "lacking", 700.0) > 0);
    let back = boot(&lan, 2, "back", &untrusted);
    wait_repeats(&lan, "lacking");

    lan.run(3, "alarm --clear").exits(0);
    for room in [&lacking, &back] {
        room.wait_event_that("alarm", |event| event["on"] == false);
    }
    let stale = boot(&lan, 0, "stale", &untrusted);
    stale.wait_nth_event("stats", 5);
    assert!(stale.events_named("alarm").is_empty());
    assert_eq!(blocks_with(&lan, "stale", MESSAGE_HZ), 0);
}

#[test]
fn devices_play_the_alarm_in_step_after_a_move_and_a_late_start() {
    const SOUND_S: usize = 30;
    let lan = Lan::new(4);
    let bus = Bus::start();
    let sound = wav::bytes(RATE as u32, &[noise(SOUND_S * RATE), noise(SOUND_S * RATE)]);
    fs::write(lan.dir.join("noise.wav"), sound).unwrap();
    music::tones(48_000, &[440.0; 2], 50.0).save(&lan.dir.join("music.wav"), &[]);
    let room = |n: usize| {
        let name = format!("N{n}");
        let arguments = ["-n", "-10", testkit::binary(), "listen", "--name", &name];
        let on_bus = |command: &mut Command| bus.play_as(n, command);
        let room = lan.start_program("nice", n, &name, &arguments, on_bus);
        room.wait_event("stats");
        room
    };
    let rooms = [room(0), room(1)];
    let _music = lan.start(3, "S", &["send", &lan.path("music.wav"), "--loop"]);
    for room in &rooms {
        room.wait_event("tuned_in");
    }
    let line = format!("alarm {}", lan.path("noise.wav"));
    lan.run(3, &line).exits(0);
    lan.run(3, "tune N1 off").exits(0);
    let late = room(2);
    late.wait_event("alarm");
    // The limit is in seconds of recorded sound, so a stall of the sound server does not count.
    let is_sounding = (0..3).any(|_| {
        let recording = bus.record_for(2);
        (1..=2).all(|n| behind_first_room_ms(&recording, n).is_ok())
    });
    assert!(is_sounding, "a device lacks the alarm after 6 s");

    let recording = bus.record_for(4);
    for n in [1, 2] {
        let late_ms = behind_first_room_ms(&recording, n).unwrap();
        println!("room {n} is {late_ms:.3} ms behind room 0");
        assert!(late_ms.abs() < 20.0, "room {n}: {late_ms} ms");
    }
}

/// The median delay of room `n` after room 0. Fails unless the two play the same sound in most of the recording.
fn behind_first_room_ms(recording: &Recording, n: usize) -> Result<f64, String> {
    let windows = follow(recording.side(0, 0), recording.side(n, 0), 0.0);
    let delays = windows.iter().filter_map(|window| match window {
        Heard::At(samples) => Some(samples * 1e3 / RATE as f64),
        Heard::Silence | Heard::Unknown => None,
    });
    let delays: Vec<f64> = delays.collect();
    if 2 * delays.len() <= windows.len() {
        return Err(format!("room {n}: {windows:?}"));
    }
    Ok(percentile(&delays, 50.0))
}
