//! Records for files that grow by appending.
//!
//! Each record has a checksum and ends with a zero byte, which occurs nowhere else in it (COBS). A torn or damaged record thus costs nothing
//! but itself.

use serde::Serialize;
use serde::de::DeserializeOwned;

const CHECKSUM_BYTES: usize = 8;

/// Encodes a value as one record, including the zero at its end.
pub fn frame(value: &(impl Serialize + ?Sized)) -> Vec<u8> {
    let body = postcard::to_vec(value).unwrap_or_default();
    let record = postcard::to_vec(&(checksum(&body), body)).unwrap_or_default();
    [cobs::encode_vec(&record), vec![0]].concat()
}

/// The records of a file in order, with `None` for each one that is broken.
pub fn records<T: DeserializeOwned>(file: &[u8]) -> impl Iterator<Item = Option<T>> {
    let frames = file.split(|byte| *byte == 0);
    frames.filter(|frame| !frame.is_empty()).map(parse)
}

fn parse<T: DeserializeOwned>(frame: &[u8]) -> Option<T> {
    let (sum, body): ([u8; CHECKSUM_BYTES], Vec<u8>) =
        postcard::from_bytes(&cobs::decode_vec(frame).ok()?).ok()?;
    (sum == checksum(&body)).then(|| postcard::from_bytes(&body).ok())?
}

fn checksum(body: &[u8]) -> [u8; CHECKSUM_BYTES] {
    let hash = blake3::hash(body);
    std::array::from_fn(|at| hash.as_bytes()[at])
}
