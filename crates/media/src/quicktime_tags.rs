//! Reader for the QuickTime and CAF tags that symphonia 0.6 skips.
//!
//! In QuickTime files, and in MP4 files written the same way, a title may be directly in the user data, under a long key, or in a list
//! whose box lacks four bytes. CAF has its own chunk for tags. These are read only from files, because a pipe cannot be read twice.

use std::io::{Read, Seek, SeekFrom};

use encoding_rs::MACINTOSH;

use super::atoms::{Atom, atoms, content, find, top, u32_at, u64_at};
use super::tags::{AllTags, Field};
use super::text::{code_page, decode};

/// The maximum number of CAF chunks examined. There are rarely more than ten.
const MAX_CHUNKS: usize = 256;
/// The maximum number of bytes read from a CAF `info` chunk.
const MAX_CHUNK_BYTES: u64 = 64 * 1024;

/// Reads the title, artists and album that symphonia skips. Moves the file position.
pub(super) fn read(file: &mut (impl Read + Seek)) -> AllTags {
    let fields = match caf_texts(file) {
        Some(fields) => fields,
        None => quicktime_texts(file),
    };
    AllTags::of(fields)
}

fn quicktime_texts(file: &mut (impl Read + Seek)) -> Vec<(Field, String)> {
    let level = top(file);
    let Some(movie) = find(&level, b"moov") else {
        return Vec::new();
    };
    let mut level = atoms(file, movie);
    if let Some(user) = find(&level, b"udta") {
        level.extend(atoms(file, user));
    }
    let mut found = Vec::new();
    for atom in level {
        if &atom.name == b"meta" {
            found.extend(meta_texts(file, atom));
        } else if let Some(field) = field_of(&atom.name) {
            // The box holds a length, a language code and the text. Codes below 0x400 are Macintosh languages, and imply its encoding.
            let text = content(file, atom).unwrap_or_default();
            if let [_, _, l0, l1, text @ ..] = &text[..] {
                let is_mac_language = u16::from_be_bytes([*l0, *l1]) < 0x400;
                let page = if is_mac_language {
                    MACINTOSH
                } else {
                    code_page([text])
                };
                found.push((field, decode(text, page)));
            }
        }
    }
    found
}

/// The texts in a `meta` box. Each is identified by a name, or by its index in a list of keys.
fn meta_texts(file: &mut (impl Read + Seek), mut meta: Atom) -> Vec<(Field, String)> {
    // In MP4 the box starts with four bytes of version and flags, which QuickTime omits.
    let begin = content(file, meta).unwrap_or_default();
    if begin.get(4..8) != Some(b"hdlr") {
        meta.from += 4;
    }
    let level = atoms(file, meta);
    let keys = find(&level, b"keys").and_then(|keys| content(file, keys));
    let keys = keys.map_or(vec![], |keys| fields_of_keys(&keys));
    let list = find(&level, b"ilst").map_or(vec![], |list| atoms(file, list));
    let mut found = Vec::new();
    for entry in list {
        let number = u32::from_be_bytes(entry.name) as usize;
        let by_key = number.checked_sub(1).and_then(|at| *keys.get(at)?);
        let Some(field) = by_key.or_else(|| field_of(&entry.name)) else {
            continue;
        };
        for data in atoms(file, entry) {
            // A type and a language come first.
            let text = content(file, data).and_then(|data| data.get(8..).map(<[u8]>::to_vec));
            found.extend(text.map(|text| (field, decode(&text, code_page([&text[..]])))));
        }
    }
    found
}

fn field_of(name: &[u8; 4]) -> Option<Field> {
    match name {
        b"\xA9nam" => Some(Field::Title),
        b"\xA9ART" => Some(Field::Artist),
        b"aART" => Some(Field::AlbumArtist),
        b"\xA9alb" => Some(Field::Album),
        _ => None,
    }
}

fn fields_of_keys(keys: &[u8]) -> Vec<Option<Field>> {
    let mut rest = keys.get(8..).unwrap_or_default();
    let mut fields = Vec::new();
    while let Some(length) = u32_at(rest, 0) {
        let Some((key, after)) = rest.split_at_checked(length.max(8) as usize) else {
            break;
        };
        let name = key[8..].rsplit(|byte| *byte == b'.').next();
        fields.push(match name.unwrap_or_default() {
            b"title" => Some(Field::Title),
            b"artist" => Some(Field::Artist),
            b"album_artist" => Some(Field::AlbumArtist),
            b"album" => Some(Field::Album),
            _ => None,
        });
        rest = after;
    }
    fields
}

/// The tags of a CAF file. `None` for any other format.
fn caf_texts(file: &mut (impl Read + Seek)) -> Option<Vec<(Field, String)>> {
    let mut begin = [0; 8];
    file.seek(SeekFrom::Start(0)).ok()?;
    file.read_exact(&mut begin).ok()?;
    if !begin.starts_with(b"caff") {
        return None;
    }
    for _ in 0..MAX_CHUNKS {
        let mut header = [0; 12];
        if file.read_exact(&mut header).is_err() {
            break;
        }
        let length = u64_at(&header, 4)?;
        if header.starts_with(b"info") {
            let mut texts = Vec::new();
            file.take(length.min(MAX_CHUNK_BYTES))
                .read_to_end(&mut texts)
                .ok()?;
            return Some(pairs(texts.get(4..).unwrap_or_default()));
        }
        // The last chunk may have a length of -1.
        file.seek(SeekFrom::Current(i64::try_from(length).ok()?))
            .ok()?;
    }
    Some(Vec::new())
}

/// Parses alternating keys and values, each terminated by a zero byte.
fn pairs(texts: &[u8]) -> Vec<(Field, String)> {
    let words: Vec<&[u8]> = texts.split(|byte| *byte == 0).collect();
    let pairs = words.as_chunks::<2>().0.iter().filter_map(|pair| {
        let field = match pair[0] {
            b"title" => Field::Title,
            b"artist" => Field::Artist,
            b"album" => Field::Album,
            _ => return None,
        };
        Some((field, decode(pair[1], code_page([pair[1]]))))
    });
    pairs.collect()
}
