//! MP4 edit lists, which select the part of a track that is meant to be played.
//!
//! symphonia 0.6 parses the list but does not apply it. The part to skip is the encoder's priming: 1,024 or more samples of AAC (128 ms at
//! 8 kHz), which would put a gap into a gapless album. Edit lists are read only from files, because a pipe cannot be read twice. Nothing
//! here returns an error: without a readable list, the track plays as stored.

use std::io::{Read, Seek};

use symphonia::core::meta::{RawValue, Tag};

use super::atoms::{Atom, atoms, content, find, top, u32_at, u64_at};

/// The part of a track that is played, in samples or in the track's timescale.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Edit {
    /// The track that this applies to. `None` means the file's only track.
    pub(super) track_id: Option<u32>,
    /// The length to drop at the start.
    pub(super) skip: u64,
    /// The length to play after that. `None` plays the rest.
    pub(super) keep: Option<u64>,
    /// The timescale of `skip` and `keep`, in units per second. `None` means samples.
    pub(super) per_second: Option<u32>,
}

impl Edit {
    /// Converts the edit to samples at `rate`.
    pub(super) fn at_rate(self, rate: u32) -> Edit {
        let Some(per_second) = self.per_second else {
            return self;
        };
        let convert = |count: u64| {
            let scaled = u128::from(count) * u128::from(rate);
            u64::try_from(scaled / u128::from(per_second.max(1))).unwrap_or(u64::MAX)
        };
        Edit {
            skip: convert(self.skip),
            keep: self.keep.map(convert),
            per_second: None,
            ..self
        }
    }
}

/// The samples that remain to be skipped, and then to be played, while a track is decoded. Both are at the track's rate.
#[derive(Clone, Copy, Debug)]
pub(super) struct Window {
    pub(super) skip: u64,
    pub(super) keep: u64,
}

impl Window {
    /// The whole track.
    pub(super) const ALL: Window = Window {
        skip: 0,
        keep: u64::MAX,
    };

    /// Advances by `samples`, and returns the range of them that is played.
    pub(super) fn cut(&mut self, samples: usize) -> std::ops::Range<usize> {
        let within = |count: u64| usize::try_from(count).unwrap_or(usize::MAX).min(samples);
        let first = within(self.skip);
        let heard = within(self.keep).min(samples - first);
        self.skip -= first as u64;
        if self.keep != u64::MAX {
            self.keep -= heard as u64;
        }
        first..first + heard
    }
}

/// Reads the edit of each track of an MP4 file that has one. Moves the file position.
pub(super) fn read(file: &mut (impl Read + Seek)) -> Vec<Edit> {
    let level = top(file);
    if level.first().is_none_or(|first| &first.name != b"ftyp") {
        return Vec::new();
    }
    let Some(movie) = level.into_iter().find(|atom| &atom.name == b"moov") else {
        return Vec::new();
    };
    let level = atoms(file, movie);
    // The header of a fragmented file does not give its final duration.
    let fragmented = level.iter().any(|atom| &atom.name == b"mvex");
    let per_second = find(&level, b"mvhd").and_then(|header| timescale(file, header));
    let tracks = level.iter().filter(|atom| &atom.name == b"trak");
    tracks
        .filter_map(|&track| edit_of(file, track, per_second.filter(|_| !fragmented)))
        .collect()
}

/// The edit of one track. `movie_per_second` is the movie's timescale, in which the edit's duration is given.
fn edit_of(
    file: &mut (impl Read + Seek),
    track: Atom,
    movie_per_second: Option<u32>,
) -> Option<Edit> {
    let level = atoms(file, track);
    let header = content(file, find(&level, b"tkhd")?)?;
    let id_at = if header.first() == Some(&1) { 20 } else { 12 };
    let track_id = Some(u32_at(&header, id_at)?);
    let media = atoms(file, find(&level, b"mdia")?);
    let per_second = timescale(file, find(&media, b"mdhd")?)?;
    let edits = atoms(file, find(&level, b"edts")?);
    let list = content(file, find(&edits, b"elst")?)?;
    let parts: Vec<(u64, i64)> = parts(&list)
        // An empty edit only delays the audio relative to the video, which is not shown.
        .filter(|&(_, start)| start >= 0)
        .collect();
    let &[(duration, start), ref more @ ..] = parts.as_slice() else {
        return None;
    };
    // With several edits, the track plays as stored from the start of the first one.
    let movie_per_second =
        movie_per_second.filter(|&unit| unit > 0 && more.is_empty() && duration > 0);
    let keep = movie_per_second.map(|unit| {
        // The duration is rounded to the movie's unit, often 1 ms, so add one unit. The packet durations give the exact end.
        let kept = (u128::from(duration) + 1) * u128::from(per_second) / u128::from(unit);
        u64::try_from(kept).unwrap_or(u64::MAX)
    });
    Some(Edit {
        track_id,
        skip: start.unsigned_abs(),
        keep,
        per_second: Some(per_second),
    })
}

/// Duration (0 for unknown) and start of each entry of an edit list.
fn parts(list: &[u8]) -> impl Iterator<Item = (u64, i64)> {
    let wide = list.first() == Some(&1);
    let count = u32_at(list, 4).unwrap_or(0) as usize;
    let entries = list.get(8..).unwrap_or_default();
    let entries = entries.chunks_exact(if wide { 20 } else { 12 }).take(count);
    entries.filter_map(move |entry| {
        if wide {
            Some((known(u64_at(entry, 0)?, u64::MAX), u64_at(entry, 8)? as i64))
        } else {
            Some((
                known(u32_at(entry, 0)?.into(), u32::MAX.into()),
                i64::from(u32_at(entry, 4)? as i32),
            ))
        }
    })
}

/// Maps an unknown duration, which has all bits set (ISO 14496-12, 8.3.2), to 0.
fn known(duration: u64, all_ones: u64) -> u64 {
    if duration == all_ones { 0 } else { duration }
}

/// The timescale in a `mvhd` or `mdhd`.
fn timescale(file: &mut (impl Read + Seek), header: Atom) -> Option<u32> {
    let header = content(file, header)?;
    u32_at(&header, if header.first() == Some(&1) { 20 } else { 12 })
}

/// The edit in iTunes's own tag, which is exact: `00000000 DELAY PADDING SAMPLES …`, in hex.
pub(super) fn of_tag(tag: &Tag) -> Option<Edit> {
    let RawValue::String(text) = &tag.raw.value else {
        return None;
    };
    let named = tag.raw.key.ends_with("iTunSMPB");
    let mut fields = text.split_whitespace().skip(1);
    let mut number = || u64::from_str_radix(fields.next()?, 16).ok();
    let skip = number()?;
    let _padding = number()?;
    let samples = number()?;
    (named && samples > 0).then_some(Edit {
        track_id: None,
        skip,
        keep: Some(samples),
        per_second: None,
    })
}

#[cfg(test)]
mod tests;
