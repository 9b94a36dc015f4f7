//! Sources of sound: files, internet radio, live inputs, announcements and uploads.
//!
//! Files and radio share one pipeline: [`song_list`] reads their tags, `music_source` queues them, and [`encoder`] turns them into frames.
//! Formats that the built-in decoders refuse go to [`ffmpeg`].

pub(crate) mod album;
pub mod encoder;
pub mod ffmpeg;
pub mod files;
pub mod item;
pub mod live;
pub mod radio;
pub(crate) mod shuffle;
pub mod song_list;
pub mod upload;
pub(crate) mod voice;
pub(crate) mod workers;
