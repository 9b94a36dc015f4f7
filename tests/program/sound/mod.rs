//! Does a real sound device play the music: cpal into a PulseAudio null sink, recorded and compared?
//!
//! Each test has a sound server of its own ([`server`]); each program runs with clocks of its own, so that what is in
//! step is so because it was made so. What is recorded is judged in windows of 50 ms ([`judge`]).
//! `LANRADIO_PROOF=1` plays longer and takes the return of the device more often.

mod adapting;
mod desk;
mod devices;
mod foreign;
mod in_a_browser;
mod judge;
mod microphone;
mod monitor;
mod pausing;
mod playing;
mod returning;
pub(crate) mod server;

use std::process::Command;

use crate::cli::support::{Process, Studio, cannot};
use server::Server;

/// Whether there is what these tests need; says so if not, and fails where everything must run.
pub(crate) fn has_sound_server() -> bool {
    let has = |program: &str| Command::new(program).arg("--version").output().is_ok();
    let all = has("pulseaudio") && has("pactl") && has("parec");
    if !all {
        cannot("a sound test", "pulseaudio and pulseaudio-utils");
    }
    all
}

/// `lanradio LINE` on the sound server, with clocks of its own (`offset_s` seconds ahead).
pub(crate) fn start(studio: &Studio, server: &Server, offset_s: u32, line: &str) -> Process {
    Process::spawn(command(studio, server, offset_s, line))
}

/// The same, to be started.
pub(crate) fn command(studio: &Studio, server: &Server, offset_s: u32, line: &str) -> Command {
    let plain = studio.command(line.split_whitespace());
    let mut command = Command::new("unshare");
    let (monotonic, boot) = (offset_s.to_string(), (offset_s + 5_000).to_string());
    command.args(["-T", "--monotonic", &monotonic, "--boottime", &boot, "--"]);
    // What plays goes before the encoders, browsers and judges of other tests: it sets its clock by the server's first answers.
    if line.contains("listen") {
        command.args(["nice", "-n", "-10"]);
    }
    command.arg(plain.get_program()).args(plain.get_args());
    for (key, value) in plain.get_envs() {
        match value {
            Some(value) => command.env(key, value),
            None => command.env_remove(key),
        };
    }
    server.environment(&mut command);
    command
        .current_dir(&studio.dir)
        .stdin(std::process::Stdio::null())
        .stdout(std::process::Stdio::piped())
        .stderr(std::process::Stdio::piped());
    command
}
