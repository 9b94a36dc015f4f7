//! Delay from a microphone to a loudspeaker with short buffers, and with the shortest one beside GStreamer.

use std::thread::sleep;
use std::time::Duration;

use testkit::figure::{Figure, Goal, Topic};
use testkit::measure::percentile;
use testkit::sound_server::{RATE, Server};
use testkit::{Lan, Process, binary, require};

use crate::pairs;

const SETTLING: Duration = Duration::from_secs(8);
const SPAN: Duration = Duration::from_secs(6);
/// The span of the comparison with GStreamer.
const LONG_SPAN: Duration = Duration::from_secs(20);
const LONGEST_MS: usize = 400;
const SHORTEST_BUFFER_MS: f64 = 20.0;
/// The most that live sound may take beyond the buffer.
const BEYOND_BUFFER_MS: f64 = 40.0;
/// The most that a room's gaps may exceed GStreamer's.
const EXTRA_GAPS_MS: f64 = 40.0;
/// Two runs with the same buffer differ by this much.
const TOLERANCE_MS: f64 = 10.0;
/// The sound device's latency is part of a fixed buffer, but is added to an adaptive one. This is its share of 80 ms.
const DEVICE_MS: f64 = 40.0;
/// A gap is a block of this length in which no sample exceeds `SILENCE`.
const BLOCK_MS: usize = 2;
const SILENCE: f32 = 0.001;
const AUTO: &[&str] = &["--buffer", "auto"];

const METHOD: &str = "Noise is played into `send --input`, and recorded together with a listener on one PulseAudio null sink. The delay is \
    found by correlation twice a second, from 8 s after the start. An adaptive buffer may take 10 ms more than what it is compared with, \
    and the device's 40 ms if that is a fixed buffer.";
const GSTREAMER_METHOD: &str = "Noise is played into `send --input` and into a GStreamer pipeline at the same time, and each is recorded \
    together with its listener for 20 s. GStreamer sends the same 20 ms frames of Opus as RTP, with a jitter buffer of 20 ms and a device \
    buffer of 20 ms. Delays are found by correlation twice a second, and gaps are blocks of 2 ms that are silent. Two further rooms are \
    compared with each other.";
const GSTREAMER_SEND: &str = "pulsesrc device=theirs0.monitor latency-time=5000 buffer-time=40000 ! audio/x-raw,rate=48000,channels=2 \
    ! opusenc frame-size=20 bitrate=128000 ! rtpopuspay ! udpsink port=6004 sync=false";
const GSTREAMER_PLAY: &str = "udpsrc port=6004 caps=application/x-rtp,media=audio,encoding-name=OPUS,clock-rate=48000,payload=96 \
    ! rtpjitterbuffer latency=20 ! rtpopusdepay ! opusdec ! pulsesink latency-time=5000 buffer-time=20000 processing-deadline=5000000";

pub(crate) fn scene() -> Vec<Figure> {
    let mut figures = beside_gstreamer();
    for buffer_ms in [40, 60] {
        let values = delays_ms(&format!("{buffer_ms}ms"), &[]);
        let bound_ms = f64::from(buffer_ms) + BEYOND_BUFFER_MS;
        figures.push(delay(
            &format!("`--buffer {buffer_ms}ms`"),
            values,
            bound_ms,
        ));
    }
    let fixed = ("`--buffer 80ms`", median(&delays_ms("80ms", &[])));
    let auto_delays = delays_ms("80ms", AUTO);
    let auto = (
        "`listen --buffer auto` on a station with 80ms",
        median(&auto_delays),
    );
    let compared = |flags: &str, values, (other, other_ms): (&str, f64), added_ms: f64| Figure {
        compared_with: vec![(format!("with {other}"), other_ms)],
        ..delay(flags, values, other_ms + added_ms + TOLERANCE_MS)
    };
    figures.extend([
        compared(auto.0, auto_delays, fixed, DEVICE_MS),
        compared(
            "`listen --buffer auto` on a station with 40ms",
            delays_ms("40ms", AUTO),
            auto,
            0.0,
        ),
    ]);
    figures
}

fn beside_gstreamer() -> Vec<Figure> {
    require("gst-launch-1.0");
    let lan = Lan::new(4);
    let server = pairs::start_server(&["ours", "theirs", "rooms"]);
    let _voices = ["ours0", "theirs0"].map(|sink| speak(&lan, &server, sink));
    let _rooms = [(1, "ours1"), (2, "rooms0"), (3, "rooms1")]
        .map(|(host, sink)| start_room(&lan, host, &server, sink, &[]));
    let gstreamer = |host: usize, sink: &str, pipeline: &str| {
        let words = ["gst-launch-1.0", "-q"].into_iter();
        let words = Vec::from_iter(words.chain(pipeline.split(' ')));
        pairs::play(&lan, host, &server, sink, &words)
    };
    let send = format!("{GSTREAMER_SEND} host={}", lan.hosts[1].ip);
    let _theirs = [
        gstreamer(1, "theirs1", GSTREAMER_PLAY),
        gstreamer(0, "theirs", &send),
    ];
    let _sender = start_sender(&lan, &server, &format!("{SHORTEST_BUFFER_MS}ms"));
    let [ours, theirs, rooms] = record(&server, ["ours", "theirs", "rooms"], LONG_SPAN);

    let their_delay_ms = median(&pairs::offsets_ms(&theirs, LONGEST_MS));
    let bound_ms = their_delay_ms.min(SHORTEST_BUFFER_MS + BEYOND_BUFFER_MS);
    let flags = format!("`--buffer {SHORTEST_BUFFER_MS}ms`");
    let figure = |what: &str, values, theirs: Option<f64>, bound_ms| Figure {
        topic: Topic::Latency,
        what: format!("{what} with {flags}"),
        unit: "ms",
        values,
        compared_with: Vec::from_iter(theirs.map(|ms| ("GStreamer".into(), ms))),
        goal: Some(Goal::AtMost(bound_ms)),
        method: GSTREAMER_METHOD.into(),
    };
    let [our_gaps_ms, their_gaps_ms] = [&ours, &theirs].map(|[_, heard]| gaps_ms(heard));
    let apart_ms = pairs::offsets_ms(&rooms, LONGEST_MS);
    vec![
        figure(
            "Microphone to loudspeaker",
            pairs::offsets_ms(&ours, LONGEST_MS),
            Some(their_delay_ms),
            bound_ms,
        ),
        figure(
            "Gaps in 20 s of live sound",
            vec![our_gaps_ms],
            Some(their_gaps_ms),
            their_gaps_ms + EXTRA_GAPS_MS,
        ),
        figure(
            "Offset between two rooms",
            apart_ms.into_iter().map(f64::abs).collect(),
            None,
            1.0,
        ),
    ]
}

fn delay(flags: &str, values: Vec<f64>, bound_ms: f64) -> Figure {
    Figure {
        topic: Topic::Latency,
        what: format!("Microphone to loudspeaker with {flags}"),
        unit: "ms",
        values,
        compared_with: Vec::new(),
        goal: Some(Goal::AtMost(bound_ms)),
        method: METHOD.into(),
    }
}

fn median(delays_ms: &[f64]) -> f64 {
    assert!(!delays_ms.is_empty(), "the microphone is not heard");
    percentile(delays_ms, 50.0)
}

fn gaps_ms(heard: &[f32]) -> f64 {
    let blocks = heard.as_chunks::<{ BLOCK_MS * RATE / 1_000 }>().0.iter();
    let silent = blocks.filter(|block| block.iter().all(|sample| sample.abs() <= SILENCE));
    (silent.count() * BLOCK_MS) as f64
}

fn delays_ms(buffer: &str, listen_flags: &[&str]) -> Vec<f64> {
    let lan = Lan::new(2);
    let server = pairs::start_server(&["ours"]);
    let _voice = speak(&lan, &server, "ours0");
    let _room = start_room(&lan, 1, &server, "ours1", listen_flags);
    let _sender = start_sender(&lan, &server, buffer);
    let [heard] = record(&server, ["ours"], SPAN);
    pairs::offsets_ms(&heard, LONGEST_MS)
}

/// Plays noise on `sink`, whose monitor is then a microphone.
fn speak(lan: &Lan, server: &Server, sink: &str) -> Process {
    let voice = pairs::noise(lan, &format!("{sink}.wav"), 60, "-ar 48000");
    let words = ["paplay", "--latency-msec=200", &voice];
    pairs::play(lan, 0, server, sink, &words)
}

fn start_room(lan: &Lan, host: usize, server: &Server, sink: &str, flags: &[&str]) -> Process {
    let listen = [&[binary(), "listen"], flags].concat();
    let room = pairs::play(lan, host, server, sink, &listen);
    room.wait_joined();
    room
}

fn start_sender(lan: &Lan, server: &Server, buffer: &str) -> Process {
    let send = ["send", "--input", "default", "--buffer", buffer];
    lan.start_with(0, "sender", &send, |command| {
        server.environment(command);
        command.env("PULSE_SOURCE", "ours0.monitor");
    })
}

/// Waits until the sound has settled, and then records both channels of each of these sinks.
fn record<const N: usize>(server: &Server, sinks: [&str; N], span: Duration) -> [[Vec<f32>; 2]; N] {
    let recorders = sinks.map(|sink| server.record(sink));
    sleep(SETTLING);
    let recorders = recorders.map(|recorder| (recorder.frames(), recorder));
    sleep(span);
    recorders.map(|(settled, recorder)| recorder.part(settled..recorder.frames()))
}
