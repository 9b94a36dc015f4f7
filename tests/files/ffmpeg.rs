//! Runs ffmpeg to make test files and as the reference decoder.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use crate::decoded::each;
use crate::music::{self, Layout};
use crate::table::Kind;

/// Runs ffmpeg and returns its standard output, or its standard error if it fails.
pub(crate) fn try_run<S: AsRef<std::ffi::OsStr>>(arguments: &[S]) -> Result<Vec<u8>, String> {
    testkit::require("ffmpeg");
    let output = Command::new("ffmpeg")
        .args(["-nostdin", "-hide_banner", "-v", "error", "-y"])
        .args(arguments)
        .stdin(Stdio::null())
        .output()
        .map_err(|error| error.to_string())?;
    if output.status.success() {
        Ok(output.stdout)
    } else {
        Err(String::from_utf8_lossy(&output.stderr).into_owned())
    }
}

/// Makes a file of this kind with `seconds` of music.
pub(crate) fn make(path: &Path, kind: &Kind, seconds: f64) -> Result<(), String> {
    encode(path, kind.rate_hz, kind.layout, seconds, &kind.options())
}

/// Makes a file of each kind in `folder`. Kinds with the same source share one run of ffmpeg, because most of its time is start-up.
pub(crate) fn make_all(folder: &Path, kinds: &[Kind], seconds: f64) {
    let mut batches: BTreeMap<_, Vec<&Kind>> = BTreeMap::new();
    for kind in kinds {
        // A further input would also go into the other outputs.
        let alone = kind.options().contains(&"-i").then_some(kind.name);
        batches
            .entry((kind.rate_hz, kind.layout.mask, alone))
            .or_default()
            .push(kind);
    }
    each(&batches.into_values().collect::<Vec<_>>(), |batch| {
        let paths: Vec<_> = batch.iter().map(|kind| folder.join(kind.name)).collect();
        let outputs = batch.iter().zip(&paths);
        let mut options: Vec<_> = outputs
            .flat_map(|(kind, path)| [kind.options(), vec![path.to_str().unwrap()]].concat())
            .collect();
        let last = Path::new(options.pop().unwrap());
        encode(last, batch[0].rate_hz, batch[0].layout, seconds, &options).unwrap();
    });
}

/// Encodes a piece of music to `path`.
pub(crate) fn encode(
    path: &Path,
    rate_hz: u32,
    layout: Layout,
    seconds: f64,
    options: &[&str],
) -> Result<(), String> {
    let mut source = path.as_os_str().to_owned();
    source.push(".source.wav");
    let source = PathBuf::from(source);
    let music = music::piece(rate_hz, layout.channels(), seconds);
    fs::write(&source, music::wav(rate_hz, layout, &music)).unwrap();
    let mut arguments = vec!["-i", source.to_str().unwrap()];
    arguments.extend(options);
    arguments.push(path.to_str().unwrap());
    let made = try_run(&arguments);
    fs::remove_file(&source).unwrap();
    made.map(|_| ())
}

/// The reference decode of a file: resampled to 48 kHz and mixed to stereo as in BS.775.
pub(crate) fn heard(path: &Path, kind: &Kind) -> Result<[Vec<f32>; 2], String> {
    let layout = kind.layout;
    // The filter is sharper than ffmpeg's default, because the reference should be better than the resampler under test.
    let filter = format!(
        "aformat=sample_fmts=fltp:channel_layouts={},aresample=48000:filter_size=128:cutoff=0.98",
        layout.name
    );
    let path = path.to_str().unwrap();
    let mut arguments = kind.decoder().map_or(vec![], |name| vec!["-c:a", name]);
    arguments.extend([
        "-i", path, "-map", "0:a:0", "-af", &filter, "-f", "f32le", "-",
    ]);
    let bytes = try_run(&arguments)?;
    let count = layout.channels();
    let samples: Vec<f32> = bytes
        .as_chunks::<4>()
        .0
        .iter()
        .map(|bytes| f32::from_le_bytes(*bytes))
        .collect();
    let channel = |index: usize| samples.iter().skip(index).step_by(count).copied().collect();
    let channels: Vec<Vec<f32>> = (0..count).map(channel).collect();
    Ok(layout.to_stereo(&channels))
}
