//! The music library: a compact index of songs, with browsing and search. It has no files, threads or clocks.
//!
//! A node describes the files that it offers as [`Record`]s, and packs them into a [`Volume`], which is sent and stored as bytes. A
//! [`Catalog`] is the union of a site's volumes. It refers to their text instead of copying it, and adds the folders, albums and artists.

mod albums;
mod artists;
mod catalog;
mod groups;
mod ids;
mod record;
mod text;
mod texts;
mod tree;
mod union;
mod volume;

pub use catalog::search::Matches;
pub use catalog::views::{Album, Artist, Folder, Song};
pub use catalog::{Catalog, List};
pub use ids::{AlbumId, IdError, SongId, VolumeId};
pub use record::Record;
pub use text::{disc_number, fold};
pub use volume::builder::VolumeBuilder;
pub use volume::{MAX_VOLUME_BYTES, MAX_VOLUME_SONGS, Volume, VolumeError};
