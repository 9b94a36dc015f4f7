//! Music for the scenes, made from the demo's song or from the test tones.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use testkit::sound::{tone, wav};

use crate::ear::Pitch;

/// Repeats the song for `length` and writes it to `path`. `format` holds ffmpeg's output options.
pub(crate) fn write(path: &Path, length: Duration, format: &str) {
    testkit::require("ffmpeg");
    testkit::run(
        Command::new("ffmpeg")
            .current_dir(env!("CARGO_MANIFEST_DIR"))
            .args("-nostdin -v error -y -stream_loop -1 -i assets/demo.ogg".split(' '))
            .args(["-t", &length.as_secs().to_string()])
            .args(format.split(' '))
            .arg(path),
    );
}

/// Runs ffmpeg in `folder`, with the words of `line` as arguments.
pub(crate) fn ffmpeg(folder: &Path, line: &str) {
    testkit::require("ffmpeg");
    let words = "-nostdin -v error -y".split(' ').chain(line.split(' '));
    testkit::run(Command::new("ffmpeg").current_dir(folder).args(words));
}

/// Writes a WAV file in which each of `pitches` lasts `seconds`.
pub(crate) fn write_tones(path: &Path, pitches: &[Pitch], seconds: usize) {
    let part = |pitch: &Pitch| tone(1_000, pitch.hz()).repeat(seconds);
    let samples: Vec<i16> = pitches.iter().flat_map(part).collect();
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    fs::write(path, wav(48_000, &samples, &[])).unwrap();
}

/// Writes `long.mp3` in `folder`, with 64 kbit/s. It lasts `minutes`, and is low until a minute before `high_at`, and then high.
pub(crate) fn write_long(folder: &Path, minutes: usize, high_at: usize) -> PathBuf {
    let mut list = String::new();
    for (pitch, count) in [
        (Pitch::Low, high_at - 1),
        (Pitch::High, minutes - high_at + 1),
    ] {
        let input = format!("-f lavfi -i sine={}:d=60:r=48000", pitch.hz());
        ffmpeg(folder, &format!("{input} -ac 2 -b:a 64k {pitch:?}.mp3"));
        list += &format!("file {pitch:?}.mp3\n").repeat(count);
    }
    fs::write(folder.join("parts.txt"), list).unwrap();
    ffmpeg(folder, "-f concat -i parts.txt -c copy long.mp3");
    folder.join("long.mp3")
}
