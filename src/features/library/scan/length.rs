//! The real length of an uploaded file.
//!
//! The header of a file whose download broke off still states the full length. Decoding the last seconds shows whether that is true, so
//! a scan decodes only a damaged file from its start. A hole in the middle is looked for once, when the file arrives.

use std::path::Path;
use std::time::Duration;

use crate::sources::ffmpeg::{self, Trust};
use lanradio_media::source::{Source, SourceError};

/// How much of a file's end is decoded. A stated length that is wrong by less than this is kept.
const TAIL: Duration = Duration::from_secs(1);
/// A longer upload is not searched for holes, because its uploader would have to wait for too long.
const MAX_SEARCHED: Duration = Duration::from_mins(30);
/// The rate at which sources deliver their samples.
const SAMPLES_PER_SECOND: f64 = 48_000.0;

/// The length of the sound in an upload whose header states this one. It blocks.
pub(super) fn of_upload(file: &Path, stated: Duration) -> Duration {
    let end = end_after(file, stated.saturating_sub(TAIL));
    let end = end.or_else(|| end_after(file, Duration::ZERO));
    end.filter(|end| end.abs_diff(stated) >= TAIL)
        .unwrap_or(stated)
}

/// If an upload that is listed with this `length` is damaged: how much of it plays, and the error with which it ends. It blocks.
pub(crate) fn damage_of(source: Source, length: Duration) -> Option<(Duration, SourceError)> {
    let is_short = duration_of(source.known_samples()?) >= length + TAIL;
    let (played, error) = (is_short || length <= MAX_SEARCHED).then(|| decode(source))?;
    Some((played, error?))
}

/// Where the sound ends; `None` if there is none after `start`.
fn end_after(file: &Path, start: Duration) -> Option<Duration> {
    let mut source = ffmpeg::open_file_for(file, Trust::Uploaded, start).ok()?;
    source.limit_to(start, None);
    let (length, _) = decode(source);
    (!length.is_zero()).then_some(start + length)
}

/// The length of the sound that a source delivers, and the error that ends it.
fn decode(mut source: Source) -> (Duration, Option<SourceError>) {
    let mut block = Vec::new();
    let mut samples = 0;
    loop {
        match source.read(&mut block) {
            Ok(read @ 1..) => samples += read as u64,
            end => return (duration_of(samples), end.err()),
        }
        block.clear();
    }
}

fn duration_of(samples: u64) -> Duration {
    Duration::from_secs_f64(samples as f64 / SAMPLES_PER_SECOND)
}
