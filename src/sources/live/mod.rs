//! Live sound from a sound card, the sound server or a pipe.

pub mod capture;
pub mod format_guard;
pub(crate) mod live_source;
pub mod sample_format;
