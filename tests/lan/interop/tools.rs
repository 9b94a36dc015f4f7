//! Third-party players and senders on a virtual network, and their recordings.

use std::fs;
use std::path::Path;
use std::process::Command;

use testkit::{Lan, Process, wait_until};

/// Starts `program` on host number `host`, with the words of `line` as arguments.
pub(crate) fn start(lan: &Lan, host: usize, name: &str, program: &str, line: &str) -> Process {
    let words: Vec<_> = line.split_whitespace().collect();
    lan.start_tool(host, name, program, &words)
}

/// Panics unless GStreamer is installed with the elements that the tests use.
pub(crate) fn require_gstreamer() {
    testkit::require("gst-launch-1.0");
    for element in [
        "udpsrc",
        "rtpjitterbuffer",
        "rtpopuspay",
        "opusdec",
        "wavparse",
    ] {
        let mut inspect = Command::new("gst-inspect-1.0");
        // This also fills the shared registry, so that a player does not have to scan its plugins while the music runs.
        inspect.env(
            "GST_REGISTRY",
            testkit::cache_folder().join("gstreamer.bin"),
        );
        assert!(
            inspect
                .args(["--exists", element])
                .status()
                .unwrap()
                .success(),
            "this test needs GStreamer's `{element}` (on Debian: apt install gstreamer1.0-plugins-base gstreamer1.0-plugins-good)"
        );
    }
}

/// Bytes of a second of raw 16-bit stereo at 48 kHz.
const SECOND: u64 = 48_000 * 4;

/// How many whole seconds of sound the file holds.
pub(crate) fn recorded_s(path: &Path) -> u64 {
    fs::metadata(path).map_or(0, |about| about.len() / SECOND)
}

/// Waits until the file holds `seconds` of sound.
pub(crate) fn await_sound(path: &Path, seconds: u64) {
    wait_until(&format!("{seconds} s in {}", path.display()), || {
        recorded_s(path) >= seconds
    });
}

/// Reads both channels of a raw 16-bit stereo file at 48 kHz.
pub(crate) fn raw_stereo(path: &Path) -> Vec<Vec<f32>> {
    let bytes = fs::read(path).unwrap();
    let side = |side: usize| {
        let frames = bytes.as_chunks::<4>().0.iter();
        let sample =
            |frame: &[u8]| f32::from(i16::from_le_bytes([frame[2 * side], frame[2 * side + 1]]));
        frames.map(|frame| sample(frame) / 32_768.0).collect()
    };
    vec![side(0), side(1)]
}
