//! Navigation in the box tree of MP4 and QuickTime files.
//!
//! Each box begins with its length and name. Nothing here returns an error: a box that cannot be read is treated as absent.

use std::io::{Read, Seek, SeekFrom};

/// The maximum number of boxes read on one level. A video with chapters has about ten.
const MAX_BOXES: usize = 256;
/// The maximum number of boxes skipped to find the end of a recording: two a second for ten hours.
const MAX_RECORDED_BOXES: usize = 72_000;
/// The maximum number of bytes read from one box. The boxes that matter here have fewer than a hundred.
const MAX_BOX_BYTES: u64 = 4096;

/// A box: its name, and where its content begins and ends.
#[derive(Clone, Copy, Debug)]
pub(super) struct Atom {
    pub(super) name: [u8; 4],
    pub(super) from: u64,
    pub(super) to: u64,
}

/// The top-level boxes of a file. Moves the file position.
pub(super) fn top(file: &mut (impl Read + Seek)) -> Vec<Atom> {
    let Ok(end) = file.seek(SeekFrom::End(0)) else {
        return Vec::new();
    };
    let all = Atom {
        name: *b"file",
        from: 0,
        to: end,
    };
    atoms(file, all)
}

pub(super) fn find(level: &[Atom], name: &[u8; 4]) -> Option<Atom> {
    level.iter().find(|atom| &atom.name == name).copied()
}

/// The name of the box in which the file is truncated, if any.
pub(super) fn truncated_box(file: &mut (impl Read + Seek)) -> Option<[u8; 4]> {
    let end = file.seek(SeekFrom::End(0)).ok()?;
    let mut at = 0;
    for _ in 0..MAX_RECORDED_BOXES {
        let Some(atom) = atom_at(file, at, end) else {
            break;
        };
        at = atom.to;
    }
    let mut header = [0; 8];
    file.seek(SeekFrom::Start(at)).ok()?;
    file.read_exact(&mut header).ok()?;
    let is_longer = at + u64::from(u32_at(&header, 0)?) > end;
    is_longer.then_some([header[4], header[5], header[6], header[7]])
}

/// The children of `parent`.
pub(super) fn atoms(file: &mut (impl Read + Seek), parent: Atom) -> Vec<Atom> {
    let mut found = Vec::new();
    let mut at = parent.from;
    while found.len() < MAX_BOXES {
        let Some(atom) = atom_at(file, at, parent.to) else {
            break;
        };
        at = atom.to;
        found.push(atom);
    }
    found
}

fn atom_at(file: &mut (impl Read + Seek), at: u64, end: u64) -> Option<Atom> {
    let mut header = [0; 16];
    file.seek(SeekFrom::Start(at)).ok()?;
    file.read_exact(&mut header[..8]).ok()?;
    let (from, length) = match u32_at(&header, 0)? {
        // The box extends to the end of its parent.
        0 => (at + 8, end.checked_sub(at)?),
        1 => {
            file.read_exact(&mut header[8..]).ok()?;
            (at + 16, u64_at(&header, 8)?)
        }
        length => (at + 8, u64::from(length)),
    };
    let to = at.checked_add(length)?;
    (from <= to && to <= end).then_some(Atom {
        name: [header[4], header[5], header[6], header[7]],
        from,
        to,
    })
}

pub(super) fn content(file: &mut (impl Read + Seek), atom: Atom) -> Option<Vec<u8>> {
    let length = atom.to - atom.from;
    let mut bytes = vec![0; usize::try_from(length.min(MAX_BOX_BYTES)).ok()?];
    file.seek(SeekFrom::Start(atom.from)).ok()?;
    file.read_exact(&mut bytes).ok()?;
    Some(bytes)
}

pub(super) fn u32_at(bytes: &[u8], at: usize) -> Option<u32> {
    let (word, _) = bytes.get(at..)?.split_first_chunk()?;
    Some(u32::from_be_bytes(*word))
}

pub(super) fn u64_at(bytes: &[u8], at: usize) -> Option<u64> {
    let (word, _) = bytes.get(at..)?.split_first_chunk()?;
    Some(u64::from_be_bytes(*word))
}
