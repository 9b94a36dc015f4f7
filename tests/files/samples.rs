//! Third-party sample files have the same length and title as in ffmpeg.
//!
//! `LANRADIO_SAMPLES` names a folder of them, such as the test data of a tag library:
//! `LANRADIO_SAMPLES=folder cargo test --test files samples -- --ignored --nocapture`.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use lanradio::media::source::{Source, SourceError};
use lanradio::media::tags::clean;

use crate::decoded::{drained, each};
use crate::ffmpeg::try_run;

/// Extensions of the supported formats.
const ENDINGS: &[&str] = &[
    "aac", "aif", "aifc", "aiff", "caf", "flac", "m4a", "m4b", "mka", "mkv", "mov", "mp1", "mp2",
    "mp3", "mp4", "oga", "ogg", "opus", "wav", "webm",
];
/// How much the lengths may differ, in samples at 48 kHz: 40 ms.
const TOLERANCE: usize = 1_920;

/// Collects the files in supported formats below `folder`.
fn files(folder: &Path, found: &mut Vec<PathBuf>) {
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        let ending = path.extension().unwrap_or_default().to_ascii_lowercase();
        if path.is_dir() {
            files(&path, found);
        } else if ENDINGS.iter().any(|known| ending == *known) {
            found.push(path);
        }
    }
}

/// A file's length in samples and its title, according to ffmpeg.
fn by_ffmpeg(path: &Path) -> (usize, Option<String>) {
    let path = path.to_str().unwrap();
    let sound = [
        "-i", path, "-map", "0:a:0", "-ar", "48000", "-ac", "1", "-f", "s16le", "-",
    ];
    let heard = try_run(&sound).map_or(0, |bytes| bytes.len() / 2);
    let wanted = [
        "-v",
        "error",
        "-show_entries",
        "format_tags=title",
        "-of",
        "default=nk=1:nw=1",
    ];
    let said = Command::new("ffprobe")
        .args(wanted)
        .arg(path)
        .output()
        .unwrap();
    (heard, clean(&String::from_utf8_lossy(&said.stdout)))
}

/// Describes how our decode differs from ffmpeg's. Returns `None` if they agree, or if the file is refused with its codec's name.
fn difference(path: &Path) -> Option<String> {
    let (expected, title) = by_ffmpeg(path);
    let source = match Source::open(path) {
        Ok(source) => source,
        Err(SourceError::Codec(_)) => return None,
        Err(_) if expected == 0 => return None,
        Err(error) => return Some(error.to_string()),
    };
    let ours = source.tags().title.clone();
    if title.is_some() && ours != title {
        return Some(format!("is called {ours:?}, by ffmpeg {title:?}"));
    }
    let heard = drained(source).0.len() / 2;
    (heard.abs_diff(expected) > TOLERANCE).then(|| format!("{heard} samples, by ffmpeg {expected}"))
}

mod on_request {
    use super::*;

    #[test]
    #[ignore = "needs a folder of files: LANRADIO_SAMPLES"]
    fn third_party_samples_match_ffmpeg_in_length_and_title() {
        let folder = std::env::var_os("LANRADIO_SAMPLES").expect("LANRADIO_SAMPLES names a folder");
        let mut paths = Vec::new();
        files(folder.as_ref(), &mut paths);
        paths.sort();
        assert!(!paths.is_empty(), "no sound in {}", folder.display());
        let found = each(&paths, |path| difference(path));
        let different = paths.iter().zip(found);
        let different = different.filter_map(|(path, found)| Some((path, found?)));
        let different: Vec<_> = different.collect();
        for (path, found) in &different {
            println!("{}: {found}", path.display());
        }
        println!(
            "{} files, {} heard or called otherwise than by ffmpeg",
            paths.len(),
            different.len()
        );
        assert!(different.is_empty());
    }
}
