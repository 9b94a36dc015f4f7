//! Cue sheet tracks: the parts of a file add up to the whole file, sample for sample.

use std::path::Path;
use std::time::Duration;

use lanradio::sources::ffmpeg::{Trust, open_file_for};
use testkit::Studio;

use crate::{ffmpeg, music};

pub(crate) fn samples(path: &Path, part: Option<(u64, Option<u64>)>) -> Vec<f32> {
    let time = Duration::from_millis;
    let start = time(part.map_or(0, |(start_ms, _)| start_ms));
    let mut source = open_file_for(path, Trust::Named, start).unwrap();
    if let Some((start_ms, end_ms)) = part {
        source.limit_to(time(start_ms), end_ms.map(time));
    }
    let mut samples = Vec::new();
    while source.read(&mut samples).unwrap() > 0 {}
    samples
}

#[test]
#[ignore = "slow"]
fn parts_join_to_the_whole_file() {
    let folder = Studio::new();
    for (name, options) in [
        ("a.flac", &[][..]),
        ("a.wav", &[]),
        ("24.wav", &["-c:a", "pcm_s24le"]),
        ("alac.m4a", &["-c:a", "alac"]),
        ("flac.mka", &["-c:a", "flac"]),
        ("a.wv", &[]),
        ("a.tta", &[]),
        ("a.mp3", &[]),
        ("aac.m4a", &[]),
    ] {
        let path = folder.path(name);
        ffmpeg::encode(&path, 48_000, music::STEREO, 3.0, options).unwrap();
        let parts = [(0, Some(1_013)), (1_013, Some(2_240)), (2_240, None)];
        let parts = parts.map(|part| samples(&path, Some(part)));
        assert_eq!(parts[1].len(), 2 * 48 * 1_227, "{name}");
        assert!(parts.concat() == samples(&path, None), "{name}");
    }
}

#[test]
fn length_without_a_header_is_estimated_from_the_whole_file() {
    let folder = Studio::new();
    let path = folder.path("a.mp3");
    // Layer III at 44.1 kHz: 100 frames at 320 kbit/s, and then 20,000 at 32 kbit/s.
    let frames = |bitrate: u8, bytes: usize, count| {
        [&[0xFF, 0xFB, bitrate, 0], &vec![0; bytes - 4][..]]
            .concat()
            .repeat(count)
    };
    std::fs::write(
        &path,
        [frames(0xE0, 1_044, 100), frames(0x10, 104, 20_000)].concat(),
    )
    .unwrap();
    let source = open_file_for(&path, Trust::Named, Duration::ZERO).unwrap();
    let seconds = source.known_samples().unwrap() / 48_000;
    assert!(seconds.abs_diff(525) < 26, "{seconds}");
}

#[test]
#[ignore = "slow"]
fn seek_beyond_the_end_finds_an_intact_file_with_nothing_left() {
    let folder = Studio::new();
    for name in ["a.mp3", "a.aac", "a.ogg", "a.m4a", "a.wav", "a.wma", "a.wv"] {
        let path = folder.path(name);
        ffmpeg::encode(&path, 48_000, music::STEREO, 1.0, &[]).unwrap();
        let mut source = open_file_for(&path, Trust::Named, Duration::from_secs(60)).unwrap();
        assert!(source.has_sound().unwrap(), "{name}");
        assert!(samples(&path, Some((60_000, None))).is_empty(), "{name}");
    }
}

#[test]
fn part_beyond_the_end_of_its_file_is_empty() {
    let folder = Studio::new();
    let path = folder.path("a.flac");
    ffmpeg::encode(&path, 48_000, music::STEREO, 1.0, &[]).unwrap();
    assert!(samples(&path, Some((60_000, None))).is_empty());
}
