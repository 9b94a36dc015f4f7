//! Figures of a bell's start: against the wall clock, and between rooms.

use jiff::Timestamp;
use testkit::figure::{Figure, Goal, Topic, record_all};
use testkit::measure::find;
use testkit::recording::programme::noise;
use testkit::sound_server::RATE;
use testkit::{Lan, Process, now_ns, sleep_until, wav};

use crate::clips::devices::room;
use crate::insync::bus::{Bus, PLAYERS, Recording};

/// The station of each room. Nothing is on air on the last one.
const STATIONS: [&str; PLAYERS] = ["hall", "hall", "bar", "quiet"];
const SECOND_NS: i64 = 1_000_000_000;
/// The manual promises sync within a millisecond from 20 s after the start.
const FIRST_AFTER_S: i64 = 22;
const EVERY_S: i64 = 10;
/// The number of bells that ring undisturbed. As many again ring after a crash.
const BELLS: usize = 3;
const BELL_S: usize = 2;
/// The search looks for 50 ms of the bell, starting a quarter of a second in, within 250 ms of the expected time.
const WINDOW_AT: usize = RATE / 4;
const WINDOW: usize = 2_400;
const REACH: isize = 12_000;

#[test]
#[ignore = "measured by make figures"]
fn start_of_a_bell() {
    let lan = Lan::new(PLAYERS + 2 * (BELLS + 1));
    let bus = Bus::start();
    let bell = noise(BELL_S * RATE);
    // The music is silence, so that the recording holds only the bells.
    for (name, sound) in [("music.wav", &vec![0.0; 20 * RATE]), ("bell.wav", &bell)] {
        let file = wav::bytes(RATE as u32, &[sound.clone(), sound.clone()]);
        std::fs::write(lan.dir.join(name), file).unwrap();
    }
    let recorder = bus.record();
    let mut senders = Vec::from_iter(
        ["hall", "bar"]
            .into_iter()
            .enumerate()
            .map(|(n, station)| senders(&lan, n, station)),
    );
    let rooms = Vec::from_iter((0..PLAYERS).map(|n| {
        room(
            &lan,
            &bus,
            n,
            &["--station", STATIONS[n], "--clock", "untrusted"],
        )
    }));
    for room in &rooms[..3] {
        room.wait_event("tuned_in");
    }
    let first_s = now_ns() / SECOND_NS + FIRST_AFTER_S;
    let times_s = Vec::from_iter((0..2 * BELLS as i64).map(|n| first_s + n * EVERY_S));
    lan.run(0, "schedule zone UTC").exits(0);
    for at_s in &times_s {
        let time = Timestamp::from_second(*at_s).unwrap().strftime("%T");
        lan.run(
            0,
            &format!("schedule add {time} --announce {}", lan.path("bell.wav")),
        )
        .exits(0);
    }
    for at_s in &times_s[BELLS..] {
        sleep_until((at_s - 2) * SECOND_NS);
        let leaders = Vec::from_iter(senders.iter_mut().map(take_leader));
        sleep_until((at_s - 1) * SECOND_NS);
        leaders.iter().for_each(Process::kill);
    }
    sleep_until((first_s + (2 * BELLS as i64 - 1) * EVERY_S + 3) * SECOND_NS);
    let recording = recorder.stop();

    let late_us = Vec::from_iter(
        times_s
            .iter()
            .map(|at_s| late_us(&recording, &bell, at_s * SECOND_NS)),
    );
    eprintln!("how late each room has started each bell, in µs: {late_us:.0?}");
    let (calm, crashed) = late_us.split_at(BELLS);
    let method = "Four listeners with their own networks and clocks play on one PulseAudio null sink: two on one station, one on another, \
                  and one with nothing on air. They trust no clock of their own, and get the time from the senders. Each bell is found in \
                  the sink's recording. In a crash, the leaders of both stations, which also supply the time, are killed a second before the bell.";
    record_all(
        [
            figures(calm, "", method),
            figures(crashed, ", after a crash", method),
        ]
        .concat(),
    );
}

/// The senders of a station: one to lead it before each crash, and one to remain.
fn senders(lan: &Lan, number: usize, station: &str) -> Vec<Process> {
    let (music, first_host) = (lan.path("music.wav"), PLAYERS + number * (BELLS + 1));
    let start = |host| {
        let arguments = [
            "send",
            "--loop",
            &music,
            "--station",
            station,
            "--complexity",
            "0",
            "--clock",
            "trusted",
        ];
        let sender = lan.start(host, &format!("S{host}"), &arguments);
        sender.wait_event("leader");
        sender
    };
    (first_host..=first_host + BELLS).map(start).collect()
}

/// Removes the leader from `senders` and returns it. The rooms are not standbys, so one of the senders leads.
fn take_leader(senders: &mut Vec<Process>) -> Process {
    let leads = |sender: &Process| {
        let last = sender.events_named("leader").pop().unwrap();
        ["founded", "elected", "handed over"]
            .iter()
            .any(|reason| last["reason"] == *reason)
    };
    senders.remove(senders.iter().position(leads).expect("a sender leads"))
}

/// How long after `due_ns` each room has started the bell. Panics if a room has played something else.
fn late_us(recording: &Recording, bell: &[f32], due_ns: i64) -> [f64; PLAYERS] {
    let window = &bell[WINDOW_AT..][..WINDOW];
    let expected = recording.position(due_ns) as isize + WINDOW_AT as isize;
    let product = |a: &[f32], b: &[f32]| a.iter().zip(b).map(|(a, b)| a * b).sum::<f32>();
    std::array::from_fn(|n| {
        let side = recording.side(n, 0);
        let found = find(side, window, expected - REACH, expected + REACH).unwrap() as usize;
        let heard = &side[found..][..WINDOW];
        let likeness =
            product(window, heard) / (product(window, window) * product(heard, heard)).sqrt();
        assert!(
            likeness > 0.5,
            "room {n} at sample {found}: a correlation of {likeness}"
        );
        (recording.heard_ns((found - WINDOW_AT) as f64) - due_ns) as f64 / 1e3
    })
}

fn figures(late_us: &[[f64; PLAYERS]], when: &str, method: &str) -> [Figure; 3] {
    let spread = |rooms: &[f64]| {
        let rooms = || rooms.iter().copied();
        rooms().fold(f64::MIN, f64::max) - rooms().fold(f64::MAX, f64::min)
    };
    let offset = |what: &str, rooms: usize, most_us| Figure {
        topic: Topic::Sync,
        what: format!("Largest offset between rooms in a bell, {what}{when}"),
        unit: "µs",
        values: late_us.iter().map(|bell| spread(&bell[..rooms])).collect(),
        compared_with: Vec::new(),
        goal: Some(Goal::AtMost(most_us)),
        method: method.into(),
    };
    let furthest_ms =
        |bell: &[f64; PLAYERS]| bell.iter().fold(0.0, |most, us| (us.abs() / 1e3).max(most));
    let start = Figure {
        topic: Topic::Sync,
        what: format!("Distance of a bell's start from its time, in the worst room{when}"),
        unit: "ms",
        values: late_us.iter().map(furthest_ms).collect(),
        compared_with: Vec::new(),
        goal: Some(Goal::AtMost(100.0)),
        method: method.into(),
    };
    [
        start,
        offset("on one station", 2, 1_000.0),
        offset("across stations", PLAYERS, 10_000.0),
    ]
}
