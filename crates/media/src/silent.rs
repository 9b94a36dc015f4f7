//! Diagnosis of a file in which the reader finds no audio track although it has one.
//!
//! The codec may be identified only by a number, or an MP4 may be protected by DRM, in which case its sample entry is called `drms` or
//! `enca` (ISO/IEC 14496-12, 8.12).

use std::fs::File;
use std::io::{Read, Seek};
use std::path::Path;

use super::atoms::{Atom, atoms, content, find, top};
use super::format_hints::describe_windows_codec;
use super::source_error::SourceError;

/// What is wrong with a file without a track that can be played; `head` is its beginning.
pub(super) fn why_silent(path: &Path, head: &[u8]) -> SourceError {
    let is_locked = File::open(path).is_ok_and(|mut file| is_protected(&mut file));
    match describe_windows_codec(head) {
        _ if is_locked => SourceError::Protected,
        Some(codec) => SourceError::Codec(codec.to_owned()),
        None => SourceError::NoAudioTrack,
    }
}

/// Whether the sound of a track is encrypted.
fn is_protected(file: &mut (impl Read + Seek)) -> bool {
    let Some(film) = find(&top(file), b"moov") else {
        return false;
    };
    let tracks = atoms(file, film);
    let mut tracks = tracks.iter().filter(|atom| &atom.name == b"trak");
    tracks.any(|track| {
        let name = entry_name(file, *track);
        matches!(name.as_ref(), Some(b"drms" | b"enca"))
    })
}

/// What the first entry of a track's sample descriptions is called.
fn entry_name(file: &mut (impl Read + Seek), track: Atom) -> Option<[u8; 4]> {
    let way = [b"mdia", b"minf", b"stbl", b"stsd"];
    let descriptions = way.iter().try_fold(track, |parent, name| {
        let level = atoms(file, parent);
        find(&level, name)
    })?;
    // Version and flags, their number, and the length of the first one.
    let list = content(file, descriptions)?;
    Some(*list.get(12..)?.first_chunk()?)
}
