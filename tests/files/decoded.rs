//! The library's decode of each file in the table, compared with ffmpeg's.

use std::fmt::Write as _;
use std::fs::File;
use std::path::Path;
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;

use lanradio::media::source::{Source, SourceError};
use testkit::Studio;

use crate::ffmpeg;
use crate::measure;
use crate::table::{Kind, SECONDS, TABLE};

/// Reads a source to its end. Returns the interleaved samples and the error that ended it, if any.
pub(crate) fn drained(mut source: Source) -> (Vec<f32>, Option<SourceError>) {
    let mut samples = Vec::new();
    loop {
        match source.read(&mut samples) {
            Ok(0) => return (samples, None),
            Ok(_) => {}
            Err(error) => return (samples, Some(error)),
        }
    }
}

/// Runs `job` for each item, with one thread per core. Returns the results in the items' order.
pub(crate) fn each<T: Sync, R: Send>(items: &[T], job: impl Fn(&T) -> R + Sync) -> Vec<R> {
    let next = AtomicUsize::new(0);
    let done = Mutex::new(Vec::new());
    let workers = thread::available_parallelism().map_or(2, usize::from);
    thread::scope(|scope| {
        for _ in 0..workers {
            scope.spawn(|| {
                loop {
                    let index = next.fetch_add(1, Ordering::Relaxed);
                    let Some(item) = items.get(index) else { return };
                    let result = job(item);
                    done.lock().unwrap().push((index, result));
                }
            });
        }
    });
    let mut done = done.into_inner().unwrap();
    done.sort_by_key(|(index, _)| *index);
    done.into_iter().map(|(_, result)| result).collect()
}

/// Checks one file and returns its line of the report, or `Err` if it fails.
fn judge(folder: &Studio, kind: &Kind) -> Result<String, String> {
    let path = folder.path(kind.name);
    let line = compare(&path, kind, kind.samples_at_48k(SECONDS))?;
    check_piped(&path, kind).map_err(|why| format!("through a pipe: {why}"))?;
    Ok(line)
}

/// Checks that the file decodes to the same samples through a pipe, or is refused with the expected reason.
fn check_piped(path: &Path, kind: &Kind) -> Result<(), String> {
    let source = match Source::from_reader(Box::new(File::open(path).unwrap()), "stdin") {
        Err(SourceError::IndexAtEnd) if kind.name.contains(".m") => return Ok(()),
        Err(SourceError::NeedsFile) if kind.name.ends_with(".caf") => return Ok(()),
        opened => opened.map_err(|error| error.to_string())?,
    };
    let (piped, failure) = drained(source);
    let (whole, _) = drained(Source::open(path).unwrap());
    // A pipe cannot be read twice, so an MP4's priming samples are not trimmed.
    let run_up = kind.name.contains("faststart") && piped.len() > whole.len();
    if failure.is_none() && (piped == whole || run_up) {
        Ok(())
    } else {
        Err(format!(
            "{} of {} values, {failure:?}",
            piped.len(),
            whole.len()
        ))
    }
}

/// Compares the library's decode of `path` with ffmpeg's. `samples` is the expected length if the format records its length.
pub(crate) fn compare(path: &Path, kind: &Kind, samples: usize) -> Result<String, String> {
    let source = Source::open(path).map_err(|error| format!("is refused: {error}"))?;
    let known = source.known_samples();
    let (values, failure) = drained(source);
    if let Some(failure) = failure {
        return Err(format!("ends with: {failure}"));
    }
    let heard = measure::sides(&values);
    let reference = ffmpeg::heard(path, kind)?;
    let expected = if kind.knows_its_length {
        samples
    } else {
        reference[0].len()
    };
    let more = heard[0].len() as i64 - expected as i64;
    let (snr_db, _) = measure::snr_db(&reference, &heard, 0);
    let mut line = format!("{snr_db:.1} dB, {more:+} samples");
    if let Some(known) = known.filter(|&known| known != heard[0].len() as u64) {
        write!(
            line,
            ", promised {:+}",
            known as i64 - heard[0].len() as i64
        )
        .unwrap();
    }
    // Two resamplers may round a length differently.
    let rounding = i64::from(kind.rate_hz != 48_000);
    if snr_db < kind.snr_db || more < -rounding || more > kind.padding as i64 + rounding {
        let (late_db, late) = measure::snr_db(&reference, &heard, 3_000);
        let (early_db, early) = measure::snr_db(&heard, &reference, 3_000);
        return Err(format!(
            "{line}; wanted {} dB; {late_db:.1} dB at {late} late, {early_db:.1} dB at {early} early",
            kind.snr_db
        ));
    }
    Ok(line)
}

#[test]
#[ignore = "slow"]
fn every_file_in_the_table_decodes_as_in_ffmpeg_also_from_a_pipe() {
    let folder = Studio::new();
    ffmpeg::make_all(&folder.dir, TABLE, SECONDS);
    let lines = each(TABLE, |kind| judge(&folder, kind));
    let mut wrong = 0;
    for (kind, line) in TABLE.iter().zip(&lines) {
        wrong += usize::from(line.is_err());
        let mark = if line.is_ok() { "  " } else { "! " };
        let text = line.as_ref().unwrap_or_else(|why| why);
        println!(
            "{mark}{:24} {:6} Hz {:6}  {text}",
            kind.name, kind.rate_hz, kind.layout.name
        );
    }
    assert!(TABLE.len() >= 40);
    assert_eq!(wrong, 0, "files that are not heard as they should be");
}
