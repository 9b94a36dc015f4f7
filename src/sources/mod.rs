//! Sources of sound: files, internet radio, live inputs, announcements and uploads.
//!
//! Files and radio share one pipeline: [`song_list`] reads their tags, `music_source` queues them, and [`encoder`] turns them into frames.
//! Formats that the built-in decoders refuse go to [`ffmpeg`].

mod album;
pub(crate) mod announcement;
pub mod encoder;
pub mod ffmpeg;
pub mod files;
pub mod item;
pub mod live;
pub(crate) mod music_source;
pub mod radio;
pub mod song_list;
pub(crate) mod station_bitrate;
pub mod upload;
pub(crate) mod voice;
pub(crate) mod workers;
