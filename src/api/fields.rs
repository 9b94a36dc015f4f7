//! Encodings of fields that the documents of several features share.

use std::fmt::Display;

use serde::Serializer;

use lanradio_wire::FRAME_MICROS;

/// Serialises an id as a string.
pub(crate) fn as_text<S: Serializer>(id: &impl Display, to: S) -> Result<S::Ok, S::Error> {
    to.collect_str(id)
}

/// The duration of `frames` in milliseconds, as the API reports it.
pub(crate) fn ms_of(frames: u64) -> u64 {
    frames.saturating_mul(FRAME_MICROS) / 1_000
}
