//! Live sound from a sound card, the sound server or a pipe.

pub mod capture;
pub(crate) mod live_source;
