//! The encoding of messages between nodes: CBOR (RFC 8949), with a struct's fields in an array.
//!
//! A field's number is its position in that array. A reader skips the fields that it does not know, at any depth, so a message grows by
//! appending a field that is an `Option` or has `#[cbor(default)]`. A number is never given to another field. A reader cannot skip an
//! unknown variant of an enum, not even in an `Option`, so a new variant that is not a message raises the protocol's number.

use minicbor::{Decode, Decoder, Encode};

use crate::control_error::ControlError;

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

/// The message at the start of `bytes`, which is a `#[cbor(flat)]` enum. Padding may follow it.
///
/// # Errors
/// If it is malformed, or if it or a message inside it has an unknown number.
pub fn decode_message<'a, T: Decode<'a, ()>>(bytes: &'a [u8]) -> Result<T, ControlError> {
    minicbor::decode(bytes).map_err(|error| match message_number(bytes) {
        Some(number) if error.is_unknown_variant() => ControlError::Unknown(number),
        _ => ControlError::Malformed(bytes.len()),
    })
}

/// The number of a `#[cbor(flat)]` enum's variant, which precedes its fields. It distinguishes an unknown message from a malformed one.
pub fn message_number(bytes: &[u8]) -> Option<u32> {
    let mut decoder = Decoder::new(bytes);
    decoder.array().ok()?;
    decoder.u32().ok()
}

/// The encoding of a `Vec<Vec<u8>>` as an array of byte strings. By default, each byte would be a number of up to two bytes.
pub(crate) mod byte_strings {
    use minicbor::bytes::ByteVec;
    use minicbor::decode::Error as DecodeError;
    use minicbor::encode::{Error as EncodeError, Write};
    use minicbor::{Decoder, Encoder};

    pub(crate) fn encode<C, W: Write>(
        strings: &[Vec<u8>],
        encoder: &mut Encoder<W>,
        _: &mut C,
    ) -> Result<(), EncodeError<W::Error>> {
        encoder.array(strings.len() as u64)?;
        for string in strings {
            encoder.bytes(string)?;
        }
        Ok(())
    }

    pub(crate) fn decode<C>(
        decoder: &mut Decoder<'_>,
        _: &mut C,
    ) -> Result<Vec<Vec<u8>>, DecodeError> {
        let strings = decoder.array_iter::<ByteVec>()?;
        strings.map(|string| string.map(Vec::from)).collect()
    }
}
