//! Live sound on a bad link, with the buffer that `status` advises and with half of it.

use std::io::Write;
use std::process::{ChildStdin, Stdio};
use std::thread::sleep;
use std::time::{Duration, Instant};

use serde_json::Value;
use testkit::Lan;
use testkit::figure::{Figure, Goal, Topic, record_all};
use testkit::sound::tone;
use testkit::wifi_link::{Fault, WifiLink};

const SENDER: usize = 0;
const ROOM: usize = 1;
const DEFAULT_BUFFER_MS: u64 = 500;
const SETTLING: Duration = Duration::from_secs(4);
/// Long enough for two of the room's reports.
const OBSERVED: Duration = Duration::from_secs(14);
/// How much sound is written at a time.
const PIECE: Duration = Duration::from_millis(10);

struct Outcome {
    concealed_frames: u64,
    advised_ms: u64,
}

#[test]
#[ignore = "measured by make figures"]
fn advised_buffer_has_no_gaps_and_half_of_it_has() {
    let spikes = Fault::Spikes {
        length: Duration::from_millis(150),
        period: Duration::from_secs(2),
    };
    let scenes = [
        ("in delay spikes of 150 ms", spikes),
        ("when a room saves power", Fault::PowerSaving),
    ];
    record_all(scenes.into_iter().flat_map(|(scene, fault)| {
        let advised_ms = play(fault, DEFAULT_BUFFER_MS).advised_ms;
        [
            ("the advised buffer", advised_ms, Goal::AtMost(0.0)),
            ("half of the advised buffer", advised_ms / 2, Goal::AtLeast(1.0)),
        ]
        .map(|(buffer, buffer_ms, goal)| Figure {
            topic: Topic::Wifi,
            what: format!("Frames of live sound lost {scene}, with {buffer}"),
            unit: "",
            values: vec![play(fault, buffer_ms).concealed_frames as f64],
            compared_with: vec![("the buffer in ms".into(), buffer_ms as f64)],
            goal: Some(goal),
            method: format!(
                "A tone is piped into `send --live` in real time, and one room records it to a file. The room's mock Wi-Fi link has the \
                 fault for {} s. A first run at the default buffer gives the advice, and the room's concealed frames are counted in two \
                 more runs.",
                OBSERVED.as_secs()
            ),
        })
    }));
}

fn play(fault: Fault, buffer_ms: u64) -> Outcome {
    let lan = Lan::new(2);
    let links = [SENDER, ROOM].map(|host| WifiLink::insert(&lan.hosts[host]));
    lan.wait_links();
    let room = lan.listen(ROOM, "room", &["--no-standby"]);
    let line = format!("send --live - --live-rate 48000 --buffer {buffer_ms}ms");
    let arguments = Vec::from_iter(line.split(' '));
    let mut sender = lan.start_with(SENDER, "sender", &arguments, |command| {
        command.stdin(Stdio::piped());
    });
    let mut pipe = sender.stdin.take().unwrap();
    let mut write_at = Instant::now();
    write_tone(&mut pipe, &mut write_at, SETTLING);
    let concealed_before = room.last_stat("concealed");
    links[ROOM].impair(fault, OBSERVED);
    write_tone(&mut pipe, &mut write_at, OBSERVED);
    let concealed_frames = room.last_stat("concealed") - concealed_before;

    let status = lan.run(SENDER, "status --json").exits(0).stdout;
    let status: Value = serde_json::from_slice(&status).unwrap();
    let nodes = status["nodes"].as_array().unwrap().iter();
    let needs = nodes.filter_map(|node| node["needed_buffer_ms"].as_u64());
    Outcome {
        concealed_frames,
        advised_ms: needs.max().unwrap(),
    }
}

/// Writes a tone for `span`, at the pace of a sound card.
fn write_tone(pipe: &mut ChildStdin, write_at: &mut Instant, span: Duration) {
    let samples = tone(PIECE.as_millis() as usize, 500.0);
    let piece = Vec::from_iter(samples.into_iter().flat_map(i16::to_le_bytes));
    let until = *write_at + span;
    while *write_at < until {
        pipe.write_all(&piece).unwrap();
        *write_at += PIECE;
        sleep(write_at.saturating_duration_since(Instant::now()));
    }
}
