//! The encoding of messages between nodes: CBOR (RFC 8949), with a struct's fields in an array.
//!
//! A field's number is its position in that array. A reader skips the fields that it does not know, at any depth, so a message grows by
//! appending a field that is an `Option` or has `#[cbor(default)]`. A number is never given to another field. An unknown variant of an
//! enum is an error, unless the field that holds it is an `Option`.

use minicbor::{Decode, Decoder, Encode};

/// Appends the encoding of `value` to `bytes`.
pub fn encode(value: &impl Encode<()>, mut bytes: Vec<u8>) -> Vec<u8> {
    // Writing to memory cannot fail, and neither can any of our types.
    let _ = minicbor::encode(value, &mut bytes);
    bytes
}

/// The value that takes up all of `bytes`; `None` if they are malformed.
pub fn decode<'a, T: Decode<'a, ()>>(bytes: &'a [u8]) -> Option<T> {
    let mut decoder = Decoder::new(bytes);
    let value = decoder.decode().ok()?;
    (decoder.position() == bytes.len()).then_some(value)
}

/// The number of a `#[cbor(flat)]` enum's variant, which precedes its fields. It distinguishes an unknown message from a malformed one.
pub fn message_number(bytes: &[u8]) -> Option<u32> {
    let mut decoder = Decoder::new(bytes);
    decoder.array().ok()?;
    decoder.u32().ok()
}
