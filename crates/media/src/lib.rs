//! How does a file become packets, and packets sound? CPU work only: no sockets, no threads, no clock.
//!
//! [`source`] decodes a file or pipe to 48 kHz stereo: `readers` take it apart into packets, `decoder` makes samples of them, and [`tags`]
//! says what it is called and how it looks ([`picture`]). [`track_encoder`] turns that into Opus packets, [`library`] keeps them, with those
//! that were copied from others ([`track`], [`copied_track`]) and with `covers`, [`opus`] holds the encoder and the decoder with the settings every node shares. Files are read
//! only through `Source::open` or a reader that the caller hands in. [`apart`] measures in a recording how far two players are from
//! each other. `loudness` levels tracks, `live` paces sound that is only being made, and `mixer` lays a `voice` over either.

pub mod apart;
pub mod copied_track;
pub mod device_rate;
pub mod downmix;
pub mod library;
#[doc(hidden)]
pub mod live;
#[doc(hidden)]
pub mod loudness;
#[doc(hidden)]
pub mod mixer;
pub mod ogg_export;
pub mod opus;
pub mod picture;
pub mod resample;
pub mod source;
pub mod source_error;
pub mod tags;
pub mod track;
pub mod track_encoder;

mod aac;
mod atoms;
mod container;
mod covers;
mod decoder;
mod edits;
mod format_hints;
mod guard;
mod matroska;
mod mpeg_decoder;
mod passed_over;
mod readers;
mod silent;
#[doc(hidden)]
pub mod text;
#[doc(hidden)]
pub mod voice;
mod vorbis;

/// The sample rate of everything behind a `Source`, in Hz.
pub const SAMPLE_RATE: u32 = 48_000;
