//! Diagnosis of a file in which the reader finds no audio track although it has one.
//!
//! The codec may be identified only by a number, or an MP4 may be protected by DRM, in which case its sample entry is called `drms`,
//! `enca` (ISO/IEC 14496-12, 8.12) or, in Audible's books, `aavd`.

use std::io::{Read, Seek};

use super::atoms::{Atom, atoms, content, find, top};
use super::format_hints::describe_windows_codec;
use super::source_error::SourceError;

/// Explains why a file has no playable track. `head` holds its first bytes.
pub(super) fn diagnose(file: Option<impl Read + Seek>, head: &[u8]) -> SourceError {
    let names = file.map_or(Vec::new(), |mut file| entry_names(&mut file));
    let is_protected = |name: &[u8; 4]| matches!(name, b"drms" | b"enca" | b"aavd");
    let codec = names.iter().find_map(|name| match name {
        b"samr" | b"sawb" => Some("AMR"),
        b"sqcp" | b"Qclp" => Some("QCELP"),
        _ => None,
    });
    match codec.or_else(|| describe_windows_codec(head)) {
        _ if names.iter().any(is_protected) => SourceError::Protected,
        Some(codec) => SourceError::Codec(codec.to_owned()),
        None => SourceError::NoAudioTrack,
    }
}

/// The names of the sample entries of an MP4, one for each track.
fn entry_names(file: &mut (impl Read + Seek)) -> Vec<[u8; 4]> {
    let Some(movie) = find(&top(file), b"moov") else {
        return Vec::new();
    };
    let tracks = atoms(file, movie);
    let tracks = tracks.into_iter().filter(|atom| &atom.name == b"trak");
    tracks.filter_map(|track| entry_name(file, track)).collect()
}

/// The name of a track's first sample entry.
fn entry_name(file: &mut (impl Read + Seek), track: Atom) -> Option<[u8; 4]> {
    let path_to_entries = [b"mdia", b"minf", b"stbl", b"stsd"];
    let descriptions = path_to_entries.iter().try_fold(track, |parent, name| {
        let level = atoms(file, parent);
        find(&level, name)
    })?;
    // The name follows the version and flags, the number of entries, and the first entry's length.
    let list = content(file, descriptions)?;
    Some(*list.get(12..)?.first_chunk()?)
}
