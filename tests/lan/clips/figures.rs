//! Figures of the offset between rooms that mix the same announcement.

use testkit::figure::{Figure, Goal, Topic, record_all};
use testkit::measure::find;
use testkit::recording::programme;
use testkit::sound_server::RATE;
use testkit::{Lan, Process, wav};

use super::devices::room;
use crate::insync::bus::{Bus, PLAYERS};

/// The station of each room. Nothing is on air on the last one.
const STATIONS: [&str; PLAYERS] = ["hall", "hall", "bar", "quiet"];
const CLIP_S: usize = 12;
/// The length of each compared window in samples, and the largest offset that is searched: 12.5 ms.
const WINDOW: usize = 2_400;
const REACH: isize = 600;

#[test]
#[ignore = "measured by make figures"]
fn offset_between_addressed_rooms() {
    let lan = Lan::new(PLAYERS + 3);
    // The music is silence, so that the recording holds only the announcement.
    let silence = vec![0.0; 59 * RATE];
    std::fs::write(
        lan.dir.join("music.wav"),
        wav::bytes(RATE as u32, &[silence.clone(), silence]),
    )
    .unwrap();
    programme::of(CLIP_S).save(&lan.dir.join("clip.wav"), &[]);
    let bus = Bus::start();
    let recorder = bus.record();
    let rooms: Vec<Process> = (0..PLAYERS)
        .map(|n| room(&lan, &bus, n, &["--station", STATIONS[n]]))
        .collect();
    let music = lan.path("music.wav");
    let senders = [1, 2].map(|n| {
        let arguments = ["send", &music, "--station", STATIONS[n]];
        lan.start(PLAYERS + n, &format!("S{n}"), &arguments)
    });
    for room in &rooms[..3] {
        room.wait_event("tuned_in");
    }
    // The manual promises an offset below a millisecond from 20 s after the start.
    std::thread::sleep(std::time::Duration::from_secs(20));
    let arguments = ["announce", &lan.path("clip.wav"), "--everywhere"];
    let announcer = lan.start(PLAYERS, "A", &arguments);
    rooms[2].wait_event("clip");
    senders[1].kill();
    announcer.wait_for_code(0);
    let recording = recorder.stop();

    let sides: Vec<&[f32]> = (0..PLAYERS).map(|n| recording.side(n, 0)).collect();
    let start = sides[0]
        .iter()
        .position(|value| value.abs() > 0.01)
        .unwrap();
    let windows = (1..4 * CLIP_S - 2).map(|n| start + n * RATE / 4);
    let offsets: Vec<Vec<f64>> = windows.map(|at| offsets_us(&sides, at)).collect();
    let figure = |what: &str, rooms: usize, most_us| {
        let spread = |row: &Vec<f64>| {
            let row = || row[..rooms].iter().copied();
            row().fold(0.0, f64::max) - row().fold(0.0, f64::min)
        };
        Figure {
            topic: Topic::Sync,
            what: format!("Largest offset between rooms in an addressed announcement, {what}"),
            unit: "µs",
            values: vec![offsets.iter().map(spread).fold(0.0, f64::max)],
            compared_with: Vec::new(),
            goal: Some(Goal::AtMost(most_us)),
            method: format!(
                "Four listeners with their own networks and clocks play on one PulseAudio null sink: two on one station, one on \
                 another whose leader is killed, and one with nothing on air. They are compared four times a second during an \
                 announcement of {CLIP_S} s."
            ),
        }
    };
    record_all([
        figure("on one station", 2, 1_000.0),
        figure("across stations", PLAYERS, 10_000.0),
    ]);
}

/// How much later each room plays what the first one plays at sample `at`. Panics if a room plays something else.
fn offsets_us(sides: &[&[f32]], at: usize) -> Vec<f64> {
    let window = &sides[0][at..at + WINDOW];
    let product = |a: &[f32], b: &[f32]| a.iter().zip(b).map(|(a, b)| a * b).sum::<f32>();
    let offset = |(n, side): (usize, &&[f32])| {
        let found = find(side, window, at as isize - REACH, at as isize + REACH).unwrap();
        let other = &side[found as usize..][..WINDOW];
        let likeness =
            product(window, other) / (product(window, window) * product(other, other)).sqrt();
        assert!(
            likeness > 0.7,
            "room {n} at sample {at}: a correlation of {likeness}"
        );
        (found - at as isize) as f64 * 1e6 / RATE as f64
    };
    sides.iter().enumerate().map(offset).collect()
}
