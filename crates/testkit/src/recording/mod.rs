//! Analysis of recordings of a sound device.
//!
//! [`song`] checks that most of a recording is right, which holds on a busy machine too. [`fidelity`] finds every click. [`follow`]
//! measures the delay of a recording of the [`programme`] to a few microseconds.

pub mod fidelity;
pub mod follow;
pub mod programme;
pub mod song;

/// The sample rate of every signal in this module, in Hz.
const RATE: usize = 48_000;
