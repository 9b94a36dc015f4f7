//! Steps that most LAN tests share.

use testkit::capture::Capture;
use testkit::{Lan, Process, music, wait_until};

/// The station's buffer in gating tests. A busy machine may stall any process for several hundred milliseconds, and that must not be heard.
pub(crate) const BUFFER_MS: usize = 1_500;
/// [`BUFFER_MS`] as a command-line argument.
pub(crate) const BUFFER: &str = "--buffer=1500ms";
/// lanradio's default buffer, with which figures are measured.
pub(crate) const DEFAULT_BUFFER_MS: usize = 500;

/// Flags of a listener that keeps no copy, and so can play only what reaches it.
pub(crate) const PLAIN: &[&str] = &["--once", "--no-standby"];
/// Flags of a listener that can take over.
pub(crate) const STANDBY: &[&str] = &["--once"];

/// Writes `seconds` of music to `song.wav`, and returns its path.
pub(crate) fn song(lan: &Lan, seconds: f64) -> String {
    music::piece(48_000, 2, seconds).save(&lan.dir.join("song.wav"), &[]);
    lan.path("song.wav")
}

/// The name of the listener on `host`.
pub(crate) fn listener_name(host: usize) -> String {
    format!("listener-{host}")
}

/// Starts a recording listener on `host`.
pub(crate) fn listen(lan: &Lan, host: usize, flags: &[&str]) -> Process {
    lan.listen(host, &listener_name(host), flags)
}

/// Waits until `count` more frames have been on the wire.
#[track_caller]
pub(crate) fn wait_frames(capture: &Capture, count: usize) {
    let total = capture.media_count() + count;
    wait_until("frames on the wire", || capture.media_count() >= total);
}

/// Waits for a warning that contains `words`, and returns the event.
#[track_caller]
pub(crate) fn wait_warning(node: &Process, words: &str) -> serde_json::Value {
    println!("waiting for the warning {words:?}");
    node.wait_event_that("warning", |event| {
        event["text"].as_str().unwrap().contains(words)
    })
}

/// Waits for a switch between multicast and unicast whose text contains `words`.
pub(crate) fn wait_delivery(node: &Process, words: &str) -> serde_json::Value {
    node.wait_event_that("delivery", |event| {
        event["text"].as_str().unwrap().contains(words)
    })
}
