//! The checksummed sections that make up the stored files.
//!
//! A section is its length (u32, big-endian), the first 16 bytes of the BLAKE3 hash of its content, and the content.

use serde::Serialize;
use serde::de::DeserializeOwned;

const HASH_BYTES: usize = 16;
/// How far the search for an intact section goes, and the longest section that it finds. Together they bound its work.
const SEARCHED_BYTES: usize = 64 << 10;
const FOUND_BYTES: usize = 4 << 10;

/// Appends a section.
pub(super) fn push(file: &mut Vec<u8>, content: &[u8]) {
    file.extend_from_slice(&(content.len() as u32).to_be_bytes());
    file.extend_from_slice(&blake3::hash(content).as_bytes()[..HASH_BYTES]);
    file.extend_from_slice(content);
}

/// Appends a section that holds a value in postcard.
pub(super) fn push_value(file: &mut Vec<u8>, value: &impl Serialize) {
    push(file, &postcard::to_vec(value).unwrap_or_default());
}

/// Takes the next section off `file`. None if it is incomplete or damaged.
pub(super) fn take<'a>(file: &mut &'a [u8]) -> Option<&'a [u8]> {
    let (length, rest) = file.split_first_chunk::<4>()?;
    let (hash, rest) = rest.split_at_checked(HASH_BYTES)?;
    let (content, rest) = rest.split_at_checked(u32::from_be_bytes(*length) as usize)?;
    *file = rest;
    (blake3::hash(content).as_bytes()[..HASH_BYTES] == *hash).then_some(content)
}

/// Takes a section that holds a value.
pub(super) fn take_value<T: DeserializeOwned>(file: &mut &[u8]) -> Option<T> {
    postcard::from_bytes(take(file)?).ok()
}

/// Whether an intact section follows the first one in `file`, whose length may be wrong.
pub(super) fn has_later(file: &[u8]) -> bool {
    let begins_at = |at: usize| take(&mut &file[at..file.len().min(at + FOUND_BYTES)]).is_some();
    (1..file.len().min(SEARCHED_BYTES)).any(begins_at)
}
