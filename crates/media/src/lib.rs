//! Audio decoding, tags, Opus coding and track storage, without sockets, threads or clocks.
//!
//! [`source`] decodes a file or pipe to 48 kHz stereo: `readers` split it into packets, `decoder` turns those into samples, and [`tags`]
//! reads the titles and the artwork ([`picture`]), which [`thumbnail`] scales. Files are read only through `Source::open` or a reader that the caller supplies.
//!
//! [`track_encoder`] encodes a source as Opus packets, with the settings in [`opus`] that every node shares. [`frame_store`] stores them
//! ([`track`]), along with tracks copied from other nodes ([`copied_track`]) and their `artwork`.
//!
//! `loudness` normalises tracks, `live` paces live input, and `mixer` lays a `voice` over either. `tone` gives a room its bass and treble.
//! [`apart`] measures the delay between two players in a recording.

pub mod apart;
pub mod copied_track;
pub mod device_rate;
pub mod downmix;
pub mod frame_store;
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
#[doc(hidden)]
pub mod summary;
pub mod tags;
pub mod thumbnail;
#[doc(hidden)]
pub mod tone;
pub mod track;
pub mod track_encoder;

mod aac;
mod artwork;
mod atoms;
mod container;
mod decoder;
mod diagnosis;
mod edits;
#[doc(hidden)]
pub mod format_hints;
mod genres;
mod guard;
#[doc(hidden)]
pub mod head;
mod matroska;
#[doc(hidden)]
pub mod outer_tags;
mod quicktime_tags;
mod readers;
mod shelf;
#[doc(hidden)]
pub mod text;
#[doc(hidden)]
pub mod voice;

/// The sample rate of a `Source`'s output and of all later stages, in Hz.
pub const SAMPLE_RATE: u32 = 48_000;
