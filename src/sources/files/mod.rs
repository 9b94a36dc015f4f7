//! Music files, folders and playlists on this computer.

pub mod music_files;
pub mod origin;
pub(crate) mod playlists;
