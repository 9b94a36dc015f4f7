//! Checksummed sections, of which the stored files consist.
//!
//! A section is its length (u32, big-endian), the first 16 bytes of the BLAKE3 hash of its content, and the content.

use serde::Serialize;
use serde::de::DeserializeOwned;

const HASH_BYTES: usize = 16;

/// Appends a section.
pub(super) fn push(file: &mut Vec<u8>, content: &[u8]) {
    file.extend_from_slice(&(content.len() as u32).to_be_bytes());
    file.extend_from_slice(&blake3::hash(content).as_bytes()[..HASH_BYTES]);
    file.extend_from_slice(content);
}

/// Appends a section that holds a value in postcard.
pub(super) fn push_value(file: &mut Vec<u8>, value: &impl Serialize) {
    push(file, &postcard::to_stdvec(value).unwrap_or_default());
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
