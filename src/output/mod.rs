//! Playback: decodes what the jitter buffer releases and writes it to a sound device, a WAV file or a pipe.
//!
//! `amplifier` switches the room's amplifier on and off.

pub(crate) mod amplifier;
pub(crate) mod clip_mixer;
pub mod device;
pub(crate) mod external_rtp;
pub(crate) mod fades;
pub(crate) mod frame_decoder;
pub(crate) mod gain;
pub(crate) mod local_playback;
pub mod pcm_stdout;
pub(crate) mod room;
pub mod room_memory;
pub(crate) mod speaker;
pub mod wav;
pub mod writer;

/// Samples in one block of sound: 20 ms at 48 kHz, two channels interleaved.
pub const BLOCK_SAMPLES: usize = 1920;
