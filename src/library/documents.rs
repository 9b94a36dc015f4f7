//! The documents of the library's API, which the routes and the commands share. `docs/reference/library-api.md` describes their fields.
//!
//! Every field has a default, because another release may send fewer.

use serde::{Deserialize, Serialize};

use super::omissions::Omission;
use crate::api::fields::ms_of;
use lanradio_catalog::{self as catalog, AlbumId, SongId};

/// The size of the library, and the folders that make it up.
#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema), schemars(rename = "Library"))]
#[serde(default)]
pub(crate) struct Summary {
    pub(crate) albums: usize,
    pub(crate) artists: usize,
    pub(crate) genres: usize,
    pub(crate) scanning: bool,
    pub(crate) songs: usize,
    pub(crate) sources: Vec<Source>,
    pub(crate) unavailable: usize,
    pub(crate) years: usize,
}

/// A folder that a computer offers.
#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema), schemars(rename = "LibrarySource"))]
#[serde(default)]
pub(crate) struct Source {
    pub(crate) available: bool,
    pub(crate) computer: String,
    pub(crate) folder: String,
    /// Only staff see the paths.
    pub(crate) left_out: Vec<Omission>,
    pub(crate) scanning: bool,
    pub(crate) songs: usize,
}

/// One page of the songs that match a search. Only the first page lists albums, artists and genres.
#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub(crate) struct Found {
    pub(crate) albums: Vec<Album>,
    pub(crate) artists: Vec<Artist>,
    pub(crate) genres: Vec<Genre>,
    pub(crate) offset: usize,
    pub(crate) songs: Vec<Song>,
    pub(crate) total: usize,
}

/// One page of a list of songs.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct SongPage {
    pub(crate) offset: usize,
    pub(crate) songs: Vec<Song>,
    pub(crate) total: usize,
}

/// One page of a list of albums.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct AlbumPage {
    pub(crate) albums: Vec<Album>,
    pub(crate) offset: usize,
    pub(crate) total: usize,
}

/// An album, and one page of its songs.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct AlbumContents {
    pub(crate) album: Album,
    pub(crate) offset: usize,
    pub(crate) songs: Vec<Song>,
    pub(crate) total: usize,
}

/// One page of the artists.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct ArtistPage {
    pub(crate) artists: Vec<Artist>,
    pub(crate) offset: usize,
    pub(crate) total: usize,
}

/// One page of the genres.
#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub(crate) struct GenrePage {
    pub(crate) genres: Vec<Genre>,
    pub(crate) offset: usize,
    pub(crate) total: usize,
}

/// One page of the years.
#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub(crate) struct YearPage {
    pub(crate) offset: usize,
    pub(crate) total: usize,
    pub(crate) years: Vec<Year>,
}

/// One page of a folder's contents. The subfolders and the songs are paged as one list.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct FolderContents {
    pub(crate) folders: Vec<Folder>,
    pub(crate) offset: usize,
    pub(crate) songs: Vec<Song>,
    pub(crate) total: usize,
}

/// A song, as every route shows it.
#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub(crate) struct Song {
    pub(crate) album: String,
    pub(crate) album_artist: String,
    #[cfg_attr(test, schemars(with = "Option<crate::api::schema::ShortId>"))]
    pub(crate) album_id: Option<AlbumId>,
    pub(crate) artist: String,
    pub(crate) artists: Vec<String>,
    pub(crate) available: bool,
    pub(crate) cover: Option<String>,
    pub(crate) date: String,
    pub(crate) disc: Option<u16>,
    pub(crate) duration_ms: Option<u64>,
    pub(crate) genre: String,
    pub(crate) genres: Vec<String>,
    #[cfg_attr(test, schemars(with = "crate::api::schema::ShortId"))]
    pub(crate) id: Option<SongId>,
    pub(crate) path: String,
    pub(crate) title: String,
    pub(crate) track: Option<u16>,
    pub(crate) uploaded: bool,
    pub(crate) year: Option<u16>,
}

/// An album, with the number of its songs.
#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub(crate) struct Album {
    pub(crate) artist: String,
    pub(crate) available: bool,
    pub(crate) cover: Option<String>,
    pub(crate) date: String,
    #[cfg_attr(test, schemars(with = "crate::api::schema::ShortId"))]
    pub(crate) id: Option<AlbumId>,
    pub(crate) songs: usize,
    pub(crate) title: String,
}

/// An artist, with the numbers of their albums and songs.
#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub(crate) struct Artist {
    pub(crate) albums: usize,
    pub(crate) name: String,
    pub(crate) songs: usize,
}

/// A genre, with the numbers of its albums and songs.
#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub(crate) struct Genre {
    pub(crate) albums: usize,
    pub(crate) name: String,
    pub(crate) songs: usize,
}

/// A year, with the number of its songs.
#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub(crate) struct Year {
    pub(crate) songs: usize,
    pub(crate) year: u16,
}

/// A folder, with the number of songs in and below it.
#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub(crate) struct Folder {
    pub(crate) name: String,
    pub(crate) path: String,
    pub(crate) songs: usize,
}

impl From<catalog::Song<'_>> for Song {
    fn from(song: catalog::Song<'_>) -> Song {
        Song {
            album: song.album().into(),
            album_artist: song.album_artist().into(),
            album_id: song.album_id(),
            artist: song.artist().into(),
            artists: song.artists().map(String::from).collect(),
            available: song.is_available(),
            cover: song.has_cover().then(|| cover_path(song.id())),
            date: song.date().into(),
            disc: song.disc(),
            duration_ms: (song.frames() > 0).then(|| ms_of(song.frames())),
            genre: song.genre().into(),
            genres: song.genres().map(String::from).collect(),
            id: Some(song.id()),
            path: song.path(),
            title: song.title().into(),
            track: song.track(),
            uploaded: song.is_uploaded(),
            year: song.year(),
        }
    }
}

impl From<catalog::Album<'_>> for Album {
    fn from(album: catalog::Album<'_>) -> Album {
        Album {
            artist: album.artist().into(),
            available: album.is_available(),
            cover: album.cover().map(cover_path),
            date: album.date().into(),
            id: Some(album.id()),
            songs: album.songs().len(),
            title: album.title().into(),
        }
    }
}

impl From<catalog::Artist<'_>> for Artist {
    fn from(artist: catalog::Artist<'_>) -> Artist {
        Artist {
            albums: artist.albums().len(),
            name: artist.name().into(),
            songs: artist.songs().len(),
        }
    }
}

impl From<catalog::Genre<'_>> for Genre {
    fn from(genre: catalog::Genre<'_>) -> Genre {
        Genre {
            albums: genre.albums().len(),
            name: genre.name().into(),
            songs: genre.songs().len(),
        }
    }
}

impl From<catalog::Folder<'_>> for Folder {
    fn from(folder: catalog::Folder<'_>) -> Folder {
        Folder {
            name: folder.name().into(),
            path: folder.path().into(),
            songs: folder.all_songs().len(),
        }
    }
}

fn cover_path(song: SongId) -> String {
    format!("/api/v1/library/songs/{song}/cover")
}
