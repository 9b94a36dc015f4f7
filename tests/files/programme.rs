//! One file of each container through the real binary: `send`, the loopback interface, `listen`.

use std::path::Path;

use testkit::{Process, Studio};

use crate::ffmpeg;
use crate::measure;
use crate::table::{Kind, SECONDS, TABLE};

/// The delay of the Opus codec, in samples.
const LOOKAHEAD: usize = 312;

/// One of each container.
const NAMES: [&str; 14] = [
    "s16-44k.wav",
    "s24-44k.aiff",
    "alac-44k.caf",
    "5.1.flac",
    "flac.oga",
    "cbr-44k.mp3",
    "free.mp2",
    "adts-44k.aac",
    "aac-44k-faststart.m4a",
    "s16.mov",
    "vorbis-44k.ogg",
    "stereo.opus",
    "opus.webm",
    "aac-44k.mkv",
];

/// Sends `files` to one listener, and returns the left and right side of its recording.
#[track_caller]
pub(crate) fn heard_by_a_listener(studio: &Studio, files: &[&Path]) -> [Vec<f32>; 2] {
    let listener = studio.listener("listen --once --no-standby --output file:heard.wav");
    // The buffer outlasts any stall of a busy machine.
    let mut command = studio.command(["send", "--buffer", "2s"]);
    command.args(files);
    Process::spawn(command).finish().exits(0);
    listener.finish().exits(0);
    let values = studio.recording("heard.wav").into_iter();
    measure::sides(
        &values
            .map(|value| f32::from(value) / 32_768.0)
            .collect::<Vec<_>>(),
    )
}

/// Sends one file to one listener. Returns the measurements, as `Err` if they are out of bounds.
fn play(name: &str) -> Result<String, String> {
    let folder = Studio::new();
    let kind: &Kind = TABLE.iter().find(|kind| kind.name == name).unwrap();
    let path = folder.path(name);
    ffmpeg::make(&path, kind, SECONDS)?;
    let reference = ffmpeg::heard(&path, kind)?;
    let heard = heard_by_a_listener(&folder, &[&path]);
    let frames = heard[0].len() / 960;
    let samples = if kind.knows_its_length {
        kind.samples_at_48k(SECONDS)
    } else {
        reference[0].len()
    };
    let expected = (samples + LOOKAHEAD).div_ceil(960);
    // The sound must fit best within two samples of the look-ahead.
    let heard = heard.map(|side| side[LOOKAHEAD - 3..].to_vec());
    let (snr_db, delay) = measure::snr_db(&reference, &heard, 6);
    let delay = delay + LOOKAHEAD - 3;
    let line = format!("{frames} frames of {expected}, {snr_db:.1} dB, {delay} samples late");
    if frames.abs_diff(expected) > 1 || snr_db < 15.0 || delay.abs_diff(LOOKAHEAD) > 2 {
        return Err(line);
    }
    Ok(line)
}

#[test]
#[ignore = "slow"]
fn a_file_of_each_container_arrives_whole() {
    // The runs mostly wait, so start more at once than there are cores.
    let batches: Vec<&[&str]> = NAMES.chunks(NAMES.len().div_ceil(2)).collect();
    let mut wrong = 0;
    for names in batches {
        let lines: Vec<_> = std::thread::scope(|scope| {
            let threads: Vec<_> = names
                .iter()
                .map(|name| scope.spawn(|| play(name)))
                .collect();
            threads.into_iter().map(|t| t.join().unwrap()).collect()
        });
        for (name, line) in names.iter().zip(lines) {
            wrong += usize::from(line.is_err());
            println!("{name:24} {line:?}");
        }
    }
    assert_eq!(wrong, 0, "files that did not arrive whole");
}
