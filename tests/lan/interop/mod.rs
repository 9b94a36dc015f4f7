//! Interoperation with other RTP software.
//!
//! ffmpeg, ffplay, GStreamer and mpv record our station, and we record streams from ffmpeg and GStreamer. Every one-second window of a
//! recording must match the music that was sent, at one constant offset. A missing or extra sample, a repeated block, a gap or a wrong
//! pitch changes that offset.
//!
//! The tests need root and those programs, with GStreamer's base and good plugins, and VLC.

mod figures;
mod manual;
mod ours;
mod theirs;
pub(crate) mod tools;
