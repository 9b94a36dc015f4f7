//! The responses of the routes for playlists and radios, which the commands read too.

use serde::{Deserialize, Serialize};

use crate::api::request::Done;
use crate::features::library::documents::Song;
use lanradio_catalog::{self as catalog, PlaylistEntry, SongId};

/// The saved playlists, and then the playlist files.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct Playlists {
    /// The playlists.
    pub(crate) playlists: Vec<Playlist>,
    /// The number of all playlists, if only a page of them was asked for.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) total: Option<usize>,
}

/// A playlist, with the number of its songs.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct Playlist {
    /// Its name.
    pub(crate) name: String,
    /// The number of its songs.
    pub(crate) songs: usize,
    /// Only for a file.
    #[serde(flatten)]
    pub(crate) file: Option<PlaylistFile>,
}

/// What is known about a playlist file in the library.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct PlaylistFile {
    /// For a playlist file: how many of its entries are not in the library.
    pub(crate) missing: usize,
    /// For a playlist file: its path in the library.
    pub(crate) path: String,
    /// For a playlist file: always true.
    pub(crate) read_only: bool,
}

/// One page of a playlist's songs. A command that passes them on unchanged reads them as plain JSON.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct PlaylistPage<S = PlaylistSong> {
    /// The playlist's name.
    pub(crate) name: String,
    /// The number of items that were skipped.
    pub(crate) offset: usize,
    /// The songs, in order.
    pub(crate) songs: Vec<S>,
    /// Unless it is a file: the `entry` of each of those songs, by which an edit names it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) entries: Vec<u64>,
    /// The length of the whole list.
    pub(crate) total: usize,
    /// Only for a file.
    #[serde(flatten)]
    pub(crate) file: Option<PlaylistFile>,
}

/// A song of a playlist.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(untagged)]
pub(crate) enum PlaylistSong {
    Missing(MissingSong),
    InLibrary(Box<Song>),
}

/// A song that has left the library, or an entry of a playlist file that is not in it. It has no other fields.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub(crate) struct MissingSong {
    /// Its artist, if the site remembers the song.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) artist: Option<String>,
    /// Always false.
    pub(crate) available: bool,
    /// Its id.
    #[cfg_attr(test, schemars(with = "crate::api::schema::ShortId"))]
    pub(crate) id: SongId,
    /// Its title, if the site remembers the song; or its name in a playlist file.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) title: Option<String>,
}

/// All radios.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct Radios {
    /// The saved radios.
    pub(crate) radios: Vec<Radio>,
    /// The site's `revision` at which this was read. Send it with an edit of what you have shown.
    #[serde(default)]
    pub(crate) revision: u64,
}

/// A saved radio.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct Radio {
    /// Its id, which a rename does not change.
    pub(crate) id: String,
    /// Its address, without the login. Only staff see it, because its query may contain a token.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) address: Option<String>,
    /// Its name.
    pub(crate) name: String,
}

/// The response to a command for a playlist or a radio.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct Edited {
    #[serde(flatten)]
    pub(crate) done: Done,
    /// Only for commands that add songs.
    #[serde(flatten)]
    pub(crate) songs: Option<SongsAdded>,
}

/// How many songs a command has added to a playlist, and which is the first.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct SongsAdded {
    /// For `save` and `add`: the number of songs that were added.
    pub(crate) added: usize,
    /// The artist of the first of them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) artist: Option<String>,
    /// The number of the queue's songs that are not in the library.
    pub(crate) skipped: usize,
    /// The title of the first of them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) title: Option<String>,
}

impl From<catalog::Playlist<'_>> for PlaylistFile {
    fn from(file: catalog::Playlist<'_>) -> PlaylistFile {
        PlaylistFile {
            missing: file.missing(),
            path: file.path().into(),
            read_only: true,
        }
    }
}

impl From<PlaylistEntry<'_>> for PlaylistSong {
    fn from(entry: PlaylistEntry<'_>) -> PlaylistSong {
        match entry {
            PlaylistEntry::Song(song) => PlaylistSong::InLibrary(Box::new(song.into())),
            PlaylistEntry::Missing(name) => PlaylistSong::Missing(MissingSong {
                artist: None,
                available: false,
                id: entry.id(),
                title: Some(name.into()),
            }),
        }
    }
}
