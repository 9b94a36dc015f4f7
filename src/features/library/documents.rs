//! The documents of the library's API, which the routes and the commands share. `docs/openapi.json` lists their fields.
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
    /// The number of albums.
    pub(crate) albums: usize,
    /// The number of artists.
    pub(crate) artists: usize,
    /// The number of genres.
    pub(crate) genres: usize,
    /// Whether any computer is scanning its folders.
    pub(crate) scanning: bool,
    /// The number of songs.
    pub(crate) songs: usize,
    /// The offered folders.
    pub(crate) sources: Vec<Source>,
    /// The number of songs that are unavailable.
    pub(crate) unavailable: usize,
    /// The number of years that have songs.
    pub(crate) years: usize,
}

/// A folder that a computer offers.
#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema), schemars(rename = "LibrarySource"))]
#[serde(default)]
pub(crate) struct Source {
    /// Whether its computer and its disk are there.
    pub(crate) available: bool,
    /// The computer's name.
    pub(crate) computer: String,
    /// Its path on that computer; empty unless the client is staff.
    pub(crate) folder: String,
    /// Only staff see the paths.
    pub(crate) left_out: Vec<Omission>,
    /// Whether it is being scanned.
    pub(crate) scanning: bool,
    /// The number of its songs.
    pub(crate) songs: usize,
}

/// One page of the songs that match a search. Only the first page lists matches of other kinds.
#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub(crate) struct Found {
    /// Up to 12 matching albums.
    pub(crate) albums: Vec<Album>,
    /// Up to 12 matching artists.
    pub(crate) artists: Vec<Artist>,
    /// Up to 12 folders whose own names match.
    pub(crate) folders: Vec<Folder>,
    /// Up to 12 matching genres.
    pub(crate) genres: Vec<Genre>,
    /// The number of items that were skipped.
    pub(crate) offset: usize,
    /// Up to 12 matching playlists, whether saved or files.
    pub(crate) playlists: Vec<FoundPlaylist>,
    /// Up to 12 matching radios.
    pub(crate) radios: Vec<FoundRadio>,
    /// The matching songs, the best first.
    pub(crate) songs: Vec<Song>,
    /// The length of the whole list.
    pub(crate) total: usize,
    /// Up to 12 years with songs, if the query is a year, a decade or a span of years.
    pub(crate) years: Vec<Year>,
}

/// A playlist that matches a search.
#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub(crate) struct FoundPlaylist {
    /// The playlist's name.
    pub(crate) name: String,
    /// The number of its songs.
    pub(crate) songs: usize,
}

/// A saved radio that matches a search.
#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub(crate) struct FoundRadio {
    /// The radio's name.
    pub(crate) name: String,
}

/// One page of a list of songs.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct SongPage {
    /// The number of items that were skipped.
    pub(crate) offset: usize,
    /// The songs, by path.
    pub(crate) songs: Vec<Song>,
    /// The length of the whole list.
    pub(crate) total: usize,
}

/// One page of a list of albums.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct AlbumPage {
    /// The albums, by artist and title.
    pub(crate) albums: Vec<Album>,
    /// The number of items that were skipped.
    pub(crate) offset: usize,
    /// The length of the whole list.
    pub(crate) total: usize,
}

/// An album, and one page of its songs.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct AlbumContents {
    /// The album.
    pub(crate) album: Album,
    /// The number of items that were skipped.
    pub(crate) offset: usize,
    /// Its songs, by disc and track.
    pub(crate) songs: Vec<Song>,
    /// The length of the whole list.
    pub(crate) total: usize,
}

/// One page of the artists.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct ArtistPage {
    /// The artists, by name.
    pub(crate) artists: Vec<Artist>,
    /// The number of items that were skipped.
    pub(crate) offset: usize,
    /// The length of the whole list.
    pub(crate) total: usize,
}

/// One page of the genres.
#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub(crate) struct GenrePage {
    /// The genres, by name.
    pub(crate) genres: Vec<Genre>,
    /// The number of items that were skipped.
    pub(crate) offset: usize,
    /// The length of the whole list.
    pub(crate) total: usize,
}

/// One page of the years.
#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub(crate) struct YearPage {
    /// The number of items that were skipped.
    pub(crate) offset: usize,
    /// The length of the whole list.
    pub(crate) total: usize,
    /// The years, in ascending order.
    pub(crate) years: Vec<Year>,
}

/// One page of a folder's contents. The subfolders and the songs are paged as one list.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct FolderContents {
    /// The subfolders, which come first.
    pub(crate) folders: Vec<Folder>,
    /// The number of items that were skipped.
    pub(crate) offset: usize,
    /// The songs in the folder itself.
    pub(crate) songs: Vec<Song>,
    /// The length of the whole list.
    pub(crate) total: usize,
}

/// A song, as every route shows it.
#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub(crate) struct Song {
    /// The album from the tags; may be empty.
    pub(crate) album: String,
    /// The album's artist from the tags; may be empty.
    pub(crate) album_artist: String,
    /// The id of its album; null if it has no album tag.
    #[cfg_attr(test, schemars(with = "Option<crate::api::schema::ShortId>"))]
    pub(crate) album_id: Option<AlbumId>,
    /// The artist from the tags; may be empty.
    pub(crate) artist: String,
    /// Each value of `artist`.
    pub(crate) artists: Vec<String>,
    /// False while its computer or disk is unavailable, unless some computer has a copy.
    pub(crate) available: bool,
    /// The URL path of its artwork, which has at most 16 MiB; null if it has none.
    pub(crate) cover: Option<String>,
    /// The date from the tags; may be empty.
    pub(crate) date: String,
    /// Its disc's number, from its tags or its path; null if neither has one.
    pub(crate) disc: Option<u16>,
    /// The length that the file states; null if it states none.
    pub(crate) duration_ms: Option<u64>,
    /// The genre from the tags; may be empty.
    pub(crate) genre: String,
    /// Each value of `genre`.
    pub(crate) genres: Vec<String>,
    /// Its id, which stays the same for as long as the file keeps its path.
    #[cfg_attr(test, schemars(with = "crate::api::schema::ShortId"))]
    pub(crate) id: Option<SongId>,
    /// Its path in the library.
    pub(crate) path: String,
    /// Its title, which is never empty.
    pub(crate) title: String,
    /// Its track number, from its tags or its path; null if neither has one.
    pub(crate) track: Option<u16>,
    /// Whether it is a lasting upload, which staff can delete.
    pub(crate) uploaded: bool,
    /// The year in its `date`; null if there is none.
    pub(crate) year: Option<u16>,
}

/// An album, with the number of its songs.
#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub(crate) struct Album {
    /// Its artist; may be empty.
    pub(crate) artist: String,
    /// Whether it is available.
    pub(crate) available: bool,
    /// The URL path of its artwork; null if it has none.
    pub(crate) cover: Option<String>,
    /// Its date; may be empty.
    pub(crate) date: String,
    /// Its id.
    #[cfg_attr(test, schemars(with = "crate::api::schema::ShortId"))]
    pub(crate) id: Option<AlbumId>,
    /// The number of its songs.
    pub(crate) songs: usize,
    /// Its title.
    pub(crate) title: String,
}

/// An artist, with the numbers of their albums and songs.
#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub(crate) struct Artist {
    /// The number of their albums.
    pub(crate) albums: usize,
    /// The artist's name.
    pub(crate) name: String,
    /// The number of their songs.
    pub(crate) songs: usize,
}

/// A genre, with the numbers of its albums and songs.
#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub(crate) struct Genre {
    /// The number of its albums.
    pub(crate) albums: usize,
    /// The genre's name.
    pub(crate) name: String,
    /// The number of its songs.
    pub(crate) songs: usize,
}

/// A year, with the number of its songs.
#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub(crate) struct Year {
    /// The number of its songs.
    pub(crate) songs: usize,
    /// The year.
    pub(crate) year: u16,
}

/// A folder, with the number of songs in and below it.
#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub(crate) struct Folder {
    /// The last part of its path.
    pub(crate) name: String,
    /// Its path in the library.
    pub(crate) path: String,
    /// The number of songs in and below it.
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
            cover: song.has_artwork().then(|| artwork_path(song.id())),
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
            cover: album.artwork().map(artwork_path),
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

fn artwork_path(song: SongId) -> String {
    format!("/api/v1/library/songs/{song}/cover")
}
