//! Gain tags and album positions in each container.
//!
//! The loudness in LUFS of a 1 kHz tone on both channels equals its peak in dBFS (EBU Tech 3341). On one channel it is 3 LU lower.

use std::fs;
use std::path::{Path, PathBuf};

use lanradio::media::source::Source;
use testkit::Studio;

use crate::ffmpeg;

/// Encodes a tone of −20 dBFS in one run of ffmpeg. Each file has a name, a channel layout for the `pan` filter, and its tags.
fn tones(folder: &Studio, files: &[(&str, &str, &str)]) -> Vec<PathBuf> {
    let input = "-f lavfi -i aevalsrc=0.1*sin(2000*PI*t):s=48000:d=1";
    let mut words: Vec<String> = input.split(' ').map(String::from).collect();
    let paths: Vec<PathBuf> = files.iter().map(|(name, ..)| folder.path(name)).collect();
    for ((_, layout, tags), path) in files.iter().zip(&paths) {
        words.extend(["-af".into(), format!("pan={layout}")]);
        words.extend(
            tags.split(';')
                .flat_map(|tag| ["-metadata".into(), tag.into()]),
        );
        words.push(path.display().to_string());
    }
    ffmpeg::try_run(&words).unwrap();
    paths
}

const MONO: &str = "mono|c0=c0";
const STEREO: &str = "stereo|c0=c0|c1=c0";
const SURROUND: &str = "5.1|FL=c0|FR=c0";

/// The level of the normalised tone in dBFS.
fn level(path: &Path, as_album: bool) -> f32 {
    let mut source = Source::open(path).unwrap();
    let again = || Source::open(path).ok();
    if as_album {
        source.even_out_as_album(again);
    } else {
        source.even_out(again);
    }
    let mut samples = Vec::new();
    while source.read(&mut samples).unwrap() > 0 {}
    let middle = &samples[24_000..72_000];
    let power = middle.iter().map(|value| value * value).sum::<f32>() / middle.len() as f32;
    10.0 * (2.0 * power).log10()
}

#[test]
#[ignore = "slow"]
fn gain_tags_set_the_level_of_a_song_alone_and_in_its_album() {
    let both = "REPLAYGAIN_TRACK_GAIN=-1 dB;REPLAYGAIN_ALBUM_GAIN=-6 dB";
    let reference = &format!("{both};REPLAYGAIN_REFERENCE_LOUDNESS=-23.00 LUFS");
    let peak = "REPLAYGAIN_ALBUM_GAIN=+6 dB;REPLAYGAIN_ALBUM_PEAK=1.0";
    let r128 = "R128_TRACK_GAIN=-1536;R128_ALBUM_GAIN=-2816";
    let one_channel = "REPLAYGAIN_TRACK_GAIN=+5 dB;REPLAYGAIN_ALBUM_GAIN=+1 dB";
    let two_channels = "REPLAYGAIN_TRACK_GAIN=+2 dB";
    // A file, and its level alone and in its album.
    let table = [
        (("both.flac", STEREO, both), [-21.0, -26.0]),
        (("both.mp3", STEREO, both), [-21.4, -26.4]),
        (("both.ogg", STEREO, both), [-21.0, -26.0]),
        (("both.mka", STEREO, both), [-21.0, -26.0]),
        (("r128.opus", STEREO, r128), [-21.0, -26.0]),
        (("reference.flac", STEREO, reference), [-16.0, -21.0]),
        (("reference.mp3", STEREO, reference), [-16.4, -21.4]),
        (("peak.flac", STEREO, peak), [-18.0, -23.5]),
        (("untagged.flac", STEREO, "title=x"), [-18.0, -18.0]),
        (("mono.flac", MONO, one_channel), [-18.0, -22.0]),
        (("mono.opus", MONO, "R128_TRACK_GAIN=0"), [-18.0, -18.0]),
        (("dual-mono.flac", MONO, two_channels), [-18.0, -18.0]),
        (("surround.flac", SURROUND, two_channels), [-18.0, -18.0]),
    ];
    let folder = Studio::new();
    let paths = tones(&folder, &table.map(|(file, _)| file));
    for (path, ((name, ..), expected)) in paths.iter().zip(table) {
        for (as_album, expected) in [false, true].into_iter().zip(expected) {
            let db = level(path, as_album);
            assert!(
                (db - expected).abs() < 0.4,
                "{name}, as album: {as_album}: {db}"
            );
        }
    }
}

#[test]
fn album_artist_disc_and_track_are_read_in_every_container() {
    let tags = "album=Live;artist=Ann;album_artist=Various;disc=2/3;track=07/12";
    let names = ["a.flac", "a.mp3", "a.m4a", "a.ogg", "a.opus", "a.mka"];
    let folder = Studio::new();
    for path in tones(&folder, &names.map(|name| (name, STEREO, tags))) {
        let source = Source::open(&path).unwrap();
        let tags = source.all_tags();
        assert_eq!(tags.names.artist.as_deref(), Some("Ann"));
        assert_eq!(
            (tags.album_artist.as_deref(), tags.disc, tags.track),
            (Some("Various"), Some(2), Some(7)),
            "{}",
            path.display()
        );
    }
}

/// An uploaded pipe is spooled to a file before it is read.
#[test]
fn wavs_that_are_joined_in_one_file_are_all_played() {
    let folder = Studio::new();
    let files = [
        ("1.wav", MONO, "title=One"),
        ("2.aiff", STEREO, "title=Two"),
        ("3.wav", STEREO, "title=Three"),
    ];
    let parts = tones(&folder, &files).into_iter();
    let joined: Vec<u8> = parts.flat_map(|path| fs::read(path).unwrap()).collect();
    fs::write(folder.path("joined.wav"), joined).unwrap();
    let mut source = Source::open(&folder.path("joined.wav")).unwrap();
    let mut samples = Vec::new();
    while source.read(&mut samples).unwrap() > 0 {}
    assert_eq!(samples.len(), 3 * 96_000);
    assert!(samples.iter().all(|value| value.abs() < 0.101));
    assert_eq!(source.tags().title.as_deref(), Some("One"));
}
