//! Music files, folders and playlists on this computer.

pub(crate) mod artwork;
mod cue;
mod embedded_cue;
pub(crate) mod mirror;
pub mod music_files;
pub(crate) mod names;
pub mod origin;
pub mod playlists;
pub(crate) mod summary;
