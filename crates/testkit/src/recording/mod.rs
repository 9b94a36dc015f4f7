//! Analysis of recordings of a sound device.
//!
//! [`song`] tells whether most of a recording is right, which holds on a busy machine too. [`fidelity`] finds every click. [`follow`]
//! measures the delay of a recording of the [`programme`] to a few microseconds.

pub mod fidelity;
pub mod follow;
pub mod programme;
pub mod song;

/// Frames a second of every signal here.
const RATE: usize = 48_000;
