//! The music library: a compact index of songs, with browsing and search. It has no files, threads or clocks.
//!
//! A node describes the files that it offers as [`Record`]s, and packs them into a [`Volume`], which is sent and stored as bytes. A
//! [`Catalog`] is the union of a site's volumes. It refers to their text instead of copying it, and adds the folders, albums,
//! artists, genres, years and playlists.

mod albums;
mod catalog;
mod credits;
mod discs;
mod duplicates;
mod files;
mod fingerprint;
mod former;
mod groups;
mod ids;
mod playlists;
mod record;
mod renamed;
mod text;
mod texts;
mod tree;
mod union;
mod volume;
mod years;

pub use catalog::playlist::{Playlist, PlaylistEntry};
pub use catalog::search::Matches;
pub use catalog::views::{Album, Artist, Folder, Genre, Song};
pub use catalog::{Catalog, List};
pub use discs::disc_number;
pub use former::{FormerSong, FormerSongs, MAX_FORMER_BYTES, MAX_FORMER_SONGS};
pub use ids::{AlbumId, IdError, SongId, VolumeId};
pub use record::{PlaylistRecord, Record};
pub use renamed::Renamed;
pub use text::{fold, is_alike};
pub use volume::builder::VolumeBuilder;
pub use volume::limits::{MAX_PLAYLIST_ENTRIES, MAX_VOLUME_BYTES, MAX_VOLUME_SONGS};
pub use volume::{Volume, VolumeError};
pub use years::{Years, YearsError};
