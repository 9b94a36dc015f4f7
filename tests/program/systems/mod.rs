//! Do the programs for other systems take part in a station as ours does? They run under wine and qemu-user, on the hosts of the LAN tests.
//!
//! `make packages` builds them; then `cargo test --test program -- --ignored systems::` runs these, as `make proof` does.

mod instructions;
mod mixed;
mod windows;

use std::path::{Path, PathBuf};
use std::process::Command;

use crate::lan::net::Lan;
use crate::lan::process::{Node, wait_until};
use crate::report::{Figure, Goal};

const EMULATE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/scripts/emulate.sh");

/// The program that was packed for `amd64`, `arm64`, `armhf` or `windows`.
fn program(system: &str) -> PathBuf {
    let packages = Path::new(env!("CARGO_TARGET_TMPDIR")).with_file_name("packages");
    packages.join(system).join(match system {
        "windows" => "lanradio.exe",
        _ => "usr/bin/lanradio",
    })
}

/// Starts it, emulated, on host number `host`; its files are called `SYSTEM-HOST`. Only one host at a time can have wine.
fn start(
    lan: &Lan,
    (system, host): (&str, usize),
    arguments: &[&str],
    adjust: impl FnOnce(&mut Command),
) -> Node {
    let program = program(system);
    let arguments = [&[system, program.to_str().unwrap()], arguments].concat();
    lan.start_program(
        EMULATE,
        host,
        &format!("{system}-{host}"),
        &arguments,
        |command| {
            command.current_dir(&lan.dir);
            adjust(command);
        },
    )
}

/// Waits until the sound of a listener has grown by so many seconds.
fn await_sound(wav: &Path, seconds: u64) {
    let size = || wav.metadata().map_or(0, |file| file.len());
    let before = size();
    wait_until("sound", || size() >= before + seconds * 192_000);
}

fn figure(what: &str, (value, unit): (f64, &'static str), most: Option<f64>, note: &str) {
    let figure = Figure {
        what: what.into(),
        unit,
        values: vec![value],
        goal: most.map(Goal::AtMost),
        note: note.into(),
        made_by: "cargo test --test program -- --ignored --nocapture systems::".into(),
    };
    figure.write().unwrap();
}
