//! We play what ffmpeg and GStreamer send, whatever their packets look like, and also when they are started again.

use nix::sys::signal::Signal;

use crate::in_full;
use crate::interop::judge;
use crate::interop::tools::{self, Tool};
use crate::lan::music::{self, Music};
use crate::lan::net::Lan;
use crate::lan::process::Node;
use crate::lan::wav;
use crate::takeover::stalls::again_after_a_stall;

/// So much of a stream is listened to: seconds.
fn listened_s() -> u64 {
    if in_full() { 20 } else { 8 }
}

/// A stream of another program: its name, what sends it, and its channels.
#[derive(Clone)]
struct Stream {
    name: &'static str,
    program: &'static str,
    arguments: String,
    channels: usize,
    /// It is killed in the middle and started again.
    restarts: bool,
}

fn ffmpeg(name: &'static str, options: &str, channels: usize, restarts: bool) -> Stream {
    Stream {
        name,
        program: "ffmpeg",
        arguments: format!(
            "-nostdin -v error -re -i SONG -c:a libopus {options} -f rtp rtp://239.255.77.77:5004?ttl=1"
        ),
        channels,
        restarts,
    }
}

fn gstreamer(name: &'static str, options: &str, restarts: bool) -> Stream {
    Stream {
        name,
        program: "gst-launch-1.0",
        arguments: format!(
            "-q filesrc location=SONG ! wavparse ! audioconvert ! opusenc {options} ! rtpopuspay ! \
             udpsink host=239.255.77.77 port=5004 multicast-iface=lan0 ttl-mc=1"
        ),
        channels: 2,
        restarts,
    }
}

/// A sender on host 0, a listener on host 1.
struct Scene {
    music: Music,
    stream: Stream,
    sender: Option<Tool>,
    listener: Node,
    /// Last: the others show what lies in its folder when they are dropped.
    lan: Lan,
}

impl Scene {
    fn start(stream: Stream) -> Option<Scene> {
        let lan = Lan::new(2)?;
        let music = music::piece(48_000, stream.channels, listened_s() as f64 + 20.0);
        music.save(&lan.dir.join("song.wav"), &[]);
        let listener = lan.listen(1, "heard", &[]);
        let mut scene = Scene {
            music,
            stream,
            sender: None,
            listener,
            lan,
        };
        scene.send();
        Some(scene)
    }

    fn send(&mut self) {
        let arguments = self
            .stream
            .arguments
            .replace("SONG", &self.lan.path("song.wav"));
        self.sender = Some(Tool::start(
            &self.lan,
            0,
            "sender",
            self.stream.program,
            &arguments,
        ));
    }

    /// Kills the sender and starts another one at once.
    fn restart(&mut self) {
        self.sender.take().unwrap().kill();
        self.send();
    }

    fn play(mut self) {
        let file = self.lan.wav("heard");
        tools::await_sound(&file, listened_s());
        if self.stream.restarts {
            self.restart();
            tools::await_sound(&file, 2 * listened_s());
        }
        self.judge();
    }

    /// What the listener wrote, after Ctrl-C.
    fn heard(&mut self) -> Vec<Vec<f32>> {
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

    fn judge(mut self) {
        let name = self.stream.name;
        let heard = self.heard();
        let source = match &self.music.channels[..] {
            [mono] => vec![mono.clone(), mono.clone()],
            both => both.to_vec(),
        };
        if self.stream.restarts {
            return self.judge_restart(&source, &heard);
        }
        judge::assert_whole(&source, &heard, listened_s() as f64 - 1.5, name);
        assert_eq!(self.listener.last_stat("lost"), 0, "{name}");
        assert_eq!(self.listener.events_named("tuned_in").len(), 1, "{name}");
    }

    fn judge_restart(&self, source: &[Vec<f32>], heard: &[Vec<f32>]) {
        let name = self.stream.name;
        let found = judge::stretches(source, heard);
        println!("{name}: {found:?}");
        let [before, after] = found[..] else {
            panic!("{name}: {found:?}")
        };
        let least = listened_s() as f64 - 2.0;
        assert!(
            before.seconds() > least && after.seconds() > least,
            "{name}: {found:?}"
        );
        // The first plays to what came of it before it was killed, the second from its beginning: between them is the fade.
        let gap_s = (after.from as f64 - before.to as f64) / 48_000.0;
        assert!(!in_full() || gap_s < 1.0, "{name}: {gap_s} s: {found:?}");
        let began_s = (after.from as f64 - after.distance as f64) / 48_000.0;
        assert!(
            began_s < 0.6,
            "{name}: the second one is heard from {began_s} s on"
        );
        let [first, second] = &self.listener.events_named("on_air")[..] else {
            panic!("{name}: on_air twice")
        };
        assert_ne!(first["station"], second["station"], "{name}");
        let tuned_in = self.listener.events_named("tuned_in");
        let waited_us = tuned_in[1]["t_us"].as_u64().unwrap() - second["t_us"].as_u64().unwrap();
        assert!(
            !in_full() || waited_us < 1_000_000,
            "{name}: {waited_us} us from the third packet to its sound"
        );
        assert!(self.listener.events_named("off_air").is_empty(), "{name}");
        assert_eq!(self.listener.last_stat("lost"), 0, "{name}");
    }
}

/// Each stream is a test of its own: how many play at a time is for the runner to say.
fn plays(stream: Stream) {
    let Some(()) = tools::require() else { return };
    again_after_a_stall(|| {
        if let Some(scene) = Scene::start(stream.clone()) {
            scene.play();
        }
    });
}

#[test]
fn ffmpegs_frames_of_20_ms_are_played_without_a_hole() {
    plays(ffmpeg("ffmpeg 20 ms", "-b:a 128k", 2, false));
}

#[test]
fn ffmpegs_frames_of_2_5_ms_are_played_without_a_hole() {
    let options = "-b:a 128k -application lowdelay -frame_duration 2.5";
    plays(ffmpeg("ffmpeg 2.5 ms", options, 2, false));
}

#[test]
fn ffmpegs_frames_of_5_and_10_ms_are_played_without_a_hole() {
    for ms in [5, 10] {
        let options = format!("-b:a 128k -frame_duration {ms}");
        plays(ffmpeg("ffmpeg 5 and 10 ms", &options, 2, false));
    }
}

#[test]
fn ffmpegs_frames_of_40_and_60_ms_are_played_without_a_hole() {
    plays(ffmpeg(
        "ffmpeg 40 ms",
        "-b:a 128k -frame_duration 40",
        2,
        false,
    ));
    // ffmpeg ends itself at a packet of more than 1,460 bytes, which 60 ms of 128k sometimes are.
    let options = "-b:a 96k -vbr off -frame_duration 60";
    plays(ffmpeg("ffmpeg 60 ms", options, 2, false));
}

#[test]
fn ffmpegs_mono_is_played_on_both_sides() {
    plays(ffmpeg("ffmpeg mono", "-b:a 64k", 1, false));
}

#[test]
fn gstreamers_frames_of_20_and_60_ms_are_played_without_a_hole() {
    plays(gstreamer("gstreamer 20 ms", "bitrate=128000", false));
    let options = "bitrate=128000 frame-size=60";
    plays(gstreamer("gstreamer 60 ms", options, false));
}

#[test]
fn ffmpeg_that_is_started_again_is_heard_again_from_its_beginning() {
    plays(ffmpeg("ffmpeg restarted", "-b:a 128k", 2, true));
}

#[test]
fn gstreamer_that_is_started_again_is_heard_again_from_its_beginning() {
    plays(gstreamer("gstreamer restarted", "bitrate=128000", true));
}
