//! Tracks of a cue sheet: the parts of a file are, sample for sample, the whole file.

use std::path::Path;
use std::time::Duration;

use lanradio::media::source::Source;
use testkit::Studio;

use crate::{ffmpeg, music};

fn samples(path: &Path, part: Option<(u64, Option<u64>)>) -> Vec<f32> {
    let mut source = Source::open(path).unwrap();
    if let Some((start_ms, end_ms)) = part {
        let time = Duration::from_millis;
        source.limit_to(time(start_ms), end_ms.map(time));
    }
    let mut samples = Vec::new();
    while source.read(&mut samples).unwrap() > 0 {}
    samples
}

#[test]
fn parts_join_to_the_whole_file() {
    let folder = Studio::new();
    for (name, options) in [
        ("a.flac", &[][..]),
        ("a.wav", &[]),
        ("24.wav", &["-c:a", "pcm_s24le"]),
        ("alac.m4a", &["-c:a", "alac"]),
        ("flac.mka", &["-c:a", "flac"]),
        ("a.mp3", &[]),
        ("aac.m4a", &[]),
    ] {
        let path = folder.path(name);
        ffmpeg::encode(&path, 48_000, music::STEREO, 3.0, options).unwrap();
        let parts = [(0, Some(1_013)), (1_013, Some(2_240)), (2_240, None)];
        let parts = parts.map(|part| samples(&path, Some(part)));
        assert_eq!(parts[1].len(), 2 * 48 * 1_227, "{name}");
        assert!(parts.concat() == samples(&path, None), "{name}");
        assert!(samples(&path, Some((60_000, None))).is_empty(), "{name}");
    }
}
