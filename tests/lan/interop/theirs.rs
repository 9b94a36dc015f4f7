//! lanradio plays streams from ffmpeg and GStreamer, with any frame size and across a restart of the sender.
//!
//! A short, the usual and a long frame size are enough here: `playout::external_rtp` plays all of them in virtual time.

use nix::sys::signal::Signal;
use testkit::music::{self, Music};
use testkit::{Lan, Process, alignment, wav};

use super::tools;
use crate::network::common::BUFFER_MS;

/// How many seconds of a stream are recorded.
const LISTENED_S: u64 = 5;

/// A stream from another program: its name, the command that sends it, and its number of channels.
pub(super) struct Stream {
    name: &'static str,
    program: &'static str,
    arguments: String,
    channels: usize,
}

pub(super) fn ffmpeg(name: &'static str, options: &str, channels: usize) -> Stream {
    Stream {
        name,
        program: "ffmpeg",
        arguments: format!(
            "-nostdin -v error -re -i SONG -c:a libopus {options} -f rtp rtp://239.255.77.77:5004?ttl=1"
        ),
        channels,
    }
}

pub(super) fn gstreamer(name: &'static str, options: &str) -> Stream {
    tools::require_gstreamer();
    Stream {
        name,
        program: "gst-launch-1.0",
        arguments: format!(
            "-q filesrc location=SONG ! wavparse ! audioconvert ! opusenc {options} ! rtpopuspay ! \
             udpsink host=239.255.77.77 port=5004 multicast-iface=lan0 ttl-mc=1"
        ),
        channels: 2,
    }
}

/// A sender on host 0, a listener on host 1.
struct Scene {
    music: Music,
    stream: Stream,
    listener: Process,
    lan: Lan,
}

impl Scene {
    fn new(stream: Stream, buffer_ms: usize) -> Scene {
        let lan = Lan::new(2);
        let music = music::piece(48_000, stream.channels, LISTENED_S as f64 + 15.0);
        music.save(&lan.dir.join("song.wav"), &[]);
        let listener = lan.listen(1, "heard", &[&format!("--buffer={buffer_ms}ms")]);
        Scene {
            music,
            stream,
            listener,
            lan,
        }
    }

    /// Starts the sender for the `number`th time, and returns when [`LISTENED_S`] of it have been recorded.
    fn send(&self, number: usize) -> Process {
        let line = self
            .stream
            .arguments
            .replace("SONG", &self.lan.path("song.wav"));
        let sender = tools::start(&self.lan, 0, "sender", self.stream.program, &line);
        self.listener.wait_nth_event("tuned_in", number);
        let file = self.lan.wav("heard");
        let before_s = if number == 1 {
            0
        } else {
            tools::recorded_s(&file) + 1
        };
        tools::await_sound(&file, before_s + LISTENED_S);
        sender
    }

    /// Both channels of the music that was sent.
    fn source(&self) -> Vec<Vec<f32>> {
        match &self.music.channels[..] {
            [mono] => vec![mono.clone(), mono.clone()],
            both => both.to_vec(),
        }
    }

    /// Stops the listener with Ctrl-C and returns its recording.
    fn heard(&self) -> Vec<Vec<f32>> {
        self.listener.signal(Signal::SIGINT);
        self.listener.wait_for_code(0);
        let blocks = wav::read_blocks(&self.lan.wav("heard"));
        let played = self.listener.last_stat("received") + self.listener.last_stat("concealed");
        assert_eq!(
            blocks.len() as u64,
            played,
            "{}: each block is counted",
            self.stream.name
        );
        vec![wav::channel(&blocks, 0), wav::channel(&blocks, 1)]
    }
}

/// Asserts that `stream` is played without a gap.
fn plays(stream: Stream) {
    let name = stream.name;
    let scene = Scene::new(stream, BUFFER_MS);
    let _sender = scene.send(1);
    alignment::assert_whole(
        &scene.source(),
        &scene.heard(),
        LISTENED_S as f64 - 1.5,
        name,
    );
    assert_eq!(scene.listener.last_stat("lost"), 0, "{name}");
    assert_eq!(scene.listener.events_named("tuned_in").len(), 1, "{name}");
}

/// How long the restart of a sender interrupted the sound.
pub(super) struct Interruption {
    /// Between the two stretches of music in the recording.
    pub(super) gap_s: f64,
    /// From recognising the new stream to playing it.
    pub(super) waited_s: f64,
}

/// Kills the sender and starts it again. All that arrived of the first stream must be played, and the second from its beginning.
pub(super) fn restarts(stream: Stream, buffer_ms: usize) -> Interruption {
    let name = stream.name;
    let scene = Scene::new(stream, buffer_ms);
    scene.send(1).kill();
    let _sender = scene.send(2);
    let found = alignment::stretches(&scene.source(), &scene.heard());
    let [before, after] = found[..] else {
        panic!("{name}: {found:?}")
    };
    let least = LISTENED_S as f64 - 2.0;
    assert!(
        before.seconds() > least && after.seconds() > least,
        "{name}: {found:?}"
    );
    let began_s = (after.from as f64 - after.distance as f64) / 48_000.0;
    assert!(
        began_s < 0.6,
        "{name}: the second stream is heard from {began_s} s on"
    );
    let listener = &scene.listener;
    let [first, second] = &listener.events_named("on_air")[..] else {
        panic!("{name}: on_air twice")
    };
    assert_ne!(first["station"], second["station"], "{name}");
    assert!(listener.events_named("off_air").is_empty(), "{name}");
    assert_eq!(listener.last_stat("lost"), 0, "{name}");
    let time_s = |event: &serde_json::Value| event["t_us"].as_f64().unwrap() / 1e6;
    Interruption {
        gap_s: (after.from as f64 - before.to as f64) / 48_000.0,
        waited_s: time_s(&listener.events_named("tuned_in")[1]) - time_s(second),
    }
}

#[test]
fn ffmpegs_frames_of_20_ms_are_played_without_a_hole() {
    plays(ffmpeg("ffmpeg 20 ms", "-b:a 128k", 2));
}

#[test]
fn ffmpegs_frames_of_2_5_ms_are_played_without_a_hole() {
    let options = "-b:a 128k -application lowdelay -frame_duration 2.5";
    plays(ffmpeg("ffmpeg 2.5 ms", options, 2));
}

#[test]
fn ffmpegs_mono_is_played_on_both_sides() {
    plays(ffmpeg("ffmpeg mono", "-b:a 64k", 1));
}

#[test]
fn gstreamers_frames_of_20_and_60_ms_are_played_without_a_hole() {
    plays(gstreamer("gstreamer 20 ms", "bitrate=128000"));
    let options = "bitrate=128000 frame-size=60";
    plays(gstreamer("gstreamer 60 ms", options));
}

#[test]
fn ffmpeg_that_is_started_again_is_heard_again_from_its_beginning() {
    restarts(ffmpeg("ffmpeg restarted", "-b:a 128k", 2), BUFFER_MS);
}
