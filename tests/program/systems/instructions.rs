//! Can a Pi Zero 2 do it? An emulator's time says nothing of that, but the instructions that it counts do.

use std::fs;
use std::process::Command;
use std::time::Instant;

use super::{await_sound, figure, start};
use crate::lan::music;
use crate::lan::net::{Lan, run};
use crate::lan::process::Node;

/// What one of its four cores of 1 GHz does in a second, in millions, if it takes two cycles for each instruction.
const OF_A_CORE: f64 = 500.0;
const SONG_S: f64 = 15.0;
const PLUGIN: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/program/systems/count.c");

fn counted(lan: &Lan, system: &str, arguments: &[&str]) -> Node {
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
#[ignore = "needs make packages"]
fn one_core_of_a_pi_zero_2_encodes_faster_than_it_plays_and_listens_with_a_tenth() {
    for system in ["amd64", "arm64", "armhf"] {
        let Some(lan) = Lan::alone(2) else { return };
        music::piece(44_100, 2, SONG_S).save(&lan.dir.join("song.wav"), &[]);
        let (wav, mp3) = (lan.path("song.wav"), lan.path("song.mp3"));
        run(Command::new("ffmpeg").args(["-nostdin", "-i", &wav, "-b:a", "192k", &mp3]));
        let _sender = lan.start(1, "sender", &["send", "--loop", &wav]);
        let listener = counted(&lan, system, &["listen", "-o", "heard.wav"]);
        await_sound(&lan.wav("heard"), 4);
        let (before, began) = (millions(&lan), Instant::now());
        await_sound(&lan.wav("heard"), 5);
        let listens = (millions(&lan) - before) / began.elapsed().as_secs_f64();
        drop(listener);
        counted(&lan, system, &["add", &mp3]).wait_for_code(0);
        let encodes = millions(&lan) / SONG_S;
        for (what, value, most) in [
            ("listen as a standby, to a file", listens, OF_A_CORE / 10.0),
            ("encode an MP3 of 44.1 kHz", encodes, OF_A_CORE),
        ] {
            let what = format!("{system}: instructions for a second of music, to {what}");
            let most = (system != "amd64").then_some(most);
            figure(
                &what,
                (value, "million"),
                most,
                "counted by qemu-user, without the kernel’s",
            );
            assert!(value > 1.0 && most.is_none_or(|most| value <= most));
        }
    }
}
