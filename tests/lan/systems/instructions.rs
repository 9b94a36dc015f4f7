//! Instruction counts that show whether a Pi Zero 2 is fast enough. An emulator's running time would say nothing about that.

use std::fs;
use std::process::Command;
use std::time::Instant;

use testkit::figure::{Figure, Goal, Topic, record_all};
use testkit::{Lan, Process, music, run};

use super::{start, wait_sound};

/// Millions of instructions a second on one of the Pi's four 1 GHz cores, at two cycles per instruction.
const CORE_MIPS: f64 = 500.0;
const SONG_S: f64 = 15.0;
const PLUGIN: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/lan/systems/count.c");

fn counted(lan: &Lan, system: &str, arguments: &[&str]) -> Process {
    let (plugin, counts) = (lan.path("count.so"), lan.path("counts"));
    run(Command::new("cc").args(["-shared", "-fPIC", "-O2", PLUGIN, "-o", &plugin]));
    fs::write(&counts, [0; 4_096]).unwrap();
    start(lan, (system, 0), arguments, |command| {
        command.env("QEMU_PLUGIN", plugin).env("COUNTS", counts);
    })
}

fn millions(lan: &Lan) -> f64 {
    let counts = fs::read(lan.dir.join("counts")).unwrap();
    let counts = counts.as_chunks().0.iter().copied().map(u64::from_ne_bytes);
    counts.sum::<u64>() as f64 / 1e6
}

#[test]
#[ignore = "run by make release-check"]
fn one_core_of_a_pi_zero_2_encodes_faster_than_it_plays_and_listens_with_a_tenth() {
    let mut figures = Vec::new();
    for system in ["amd64", "arm64", "armhf"] {
        let lan = Lan::new(2);
        music::piece(44_100, 2, SONG_S).save(&lan.dir.join("song.wav"), &[]);
        let (wav, mp3) = (lan.path("song.wav"), lan.path("song.mp3"));
        run(Command::new("ffmpeg").args(["-nostdin", "-i", &wav, "-b:a", "192k", &mp3]));
        let _sender = lan.start(1, "sender", &["send", "--loop", &wav]);
        let listener = counted(&lan, system, &["listen", "-o", "heard.wav"]);
        wait_sound(&lan.wav("heard"), 4);
        let (before, began) = (millions(&lan), Instant::now());
        wait_sound(&lan.wav("heard"), 5);
        let listens = (millions(&lan) - before) / began.elapsed().as_secs_f64();
        drop(listener);
        let _room = lan.start(1, "room", &["listen", "--no-standby", "-o", "null"]);
        counted(&lan, system, &["add", &mp3]).wait_for_code(0);
        let encodes = millions(&lan) / SONG_S;
        for (what, value, most) in [
            ("listen as a standby, to a file", listens, CORE_MIPS / 10.0),
            ("encode an MP3 of 44.1 kHz", encodes, CORE_MIPS),
        ] {
            assert!(value > 1.0, "qemu counted nothing");
            figures.push(Figure {
                topic: Topic::Cost,
                what: format!("Instructions for a second of music on {system}, to {what}"),
                unit: "million",
                values: vec![value],
                compared_with: Vec::new(),
                goal: (system != "amd64").then_some(Goal::AtMost(most)),
                method: "qemu-user counts the instructions of the packaged program, without those of the kernel.".into(),
            });
        }
    }
    record_all(figures);
}
