//! What people choose from the library, and its resolution to songs.

use serde::{Deserialize, Serialize};

use super::playlists::Playlist;
use crate::api::error::RequestError;
use lanradio_catalog::{AlbumId, Catalog, Song, SongId, Years, is_alike};
use lanradio_core::site::Saved;

/// What is to be played.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Choice {
    /// These songs, in this order.
    Songs(Vec<SongId>),
    /// An album, by disc and track.
    Album(AlbumId),
    /// All songs of an artist.
    Artist(String),
    /// All songs of a genre.
    Genre(String),
    /// The songs from a year, a decade or a span of years.
    Year(Years),
    /// The songs in and below a folder.
    Folder(String),
    /// The best match for these words.
    Find(String),
    /// A saved playlist, or else a playlist file, which can also be named by its path.
    Playlist(String),
    /// A saved radio.
    Radio(String),
    /// A stream or a file on the internet.
    Address(String),
}

/// The kinds of thing in the library that have a name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// A folder.
    Folder,
    /// An album.
    Album,
    /// An artist.
    Artist,
    /// A genre.
    Genre,
    /// A year, a decade or a span of years.
    Year,
    /// A saved playlist or a playlist file.
    Playlist,
}

impl Choice {
    /// The things of one kind that have exactly this name, apart from case, accents and punctuation, the likeliest first. Nothing is searched for.
    ///
    /// A folder may also be named by its path, a playlist file too, and an album as "title by artist".
    pub fn named(kind: Kind, name: &str, catalog: &Catalog, saved: &Saved) -> Vec<Choice> {
        let only = |choice: Option<Choice>| Vec::from_iter(choice);
        match kind {
            Kind::Folder => {
                let folders = catalog.folders_named(name).into_iter();
                folders
                    .map(|folder| Choice::Folder(folder.path().into()))
                    .collect()
            }
            Kind::Album => {
                let albums = catalog.albums_named(name);
                albums.map(|album| Choice::Album(album.id())).collect()
            }
            Kind::Artist => only(
                catalog
                    .artist(name)
                    .or_else(|| catalog.artists().find(|one| is_alike(one.name(), name)))
                    .map(|one| Choice::Artist(one.name().into())),
            ),
            Kind::Genre => only(
                catalog
                    .genre(name)
                    .or_else(|| catalog.genres().find(|one| is_alike(one.name(), name)))
                    .map(|one| Choice::Genre(one.name().into())),
            ),
            Kind::Year => {
                let has_songs = |years: &Years| catalog.songs_from(*years).next().is_some();
                only(name.parse().ok().filter(has_songs).map(Choice::Year))
            }
            Kind::Playlist => {
                let playlist = Playlist::find(name, catalog, saved);
                only(playlist.map(|playlist| Choice::Playlist(playlist.own_name().into())))
            }
        }
    }

    /// Checks that the chosen music exists.
    ///
    /// # Errors
    /// If it does not.
    pub fn check(&self, catalog: &Catalog, saved: &Saved) -> Result<(), RequestError> {
        match self {
            Choice::Radio(name) if saved.radio(name).is_none() => {
                Err(RequestError::NoSuchRadio(name.clone()))
            }
            Choice::Radio(_) | Choice::Address(_) => Ok(()),
            _ => self.songs(catalog, saved).map(drop),
        }
    }

    /// The chosen songs, whether or not they are available. Those of a playlist may have left the library.
    ///
    /// # Errors
    /// If there are none, as for a radio or an address.
    pub fn songs(&self, catalog: &Catalog, saved: &Saved) -> Result<Vec<SongId>, RequestError> {
        let (songs, wanted) = match self {
            Choice::Songs(songs) => {
                let has_any = songs.iter().any(|id| catalog.song(*id).is_some());
                (has_any.then(|| songs.clone()), "this song".into())
            }
            Choice::Album(id) => (
                catalog.album(*id).map(|album| ids(album.songs())),
                "this album".into(),
            ),
            Choice::Artist(name) => (
                catalog.artist(name).map(|artist| ids(artist.songs())),
                format!("the artist {name:?}"),
            ),
            Choice::Genre(name) => (
                catalog.genre(name).map(|genre| ids(genre.songs())),
                format!("the genre {name:?}"),
            ),
            Choice::Year(years) => (
                Some(ids(catalog.songs_from(*years))),
                format!("music from {years}"),
            ),
            Choice::Folder(path) => (
                catalog
                    .folder(path.trim_matches('/'))
                    .map(|folder| ids(folder.distinct_songs())),
                format!("the folder {path:?}"),
            ),
            Choice::Find(words) => (best_match(catalog, words), format!("{words:?}")),
            Choice::Playlist(name) => {
                let playlist = Playlist::find(name, catalog, saved)
                    .ok_or_else(|| RequestError::NoSuchPlaylist(name.clone()))?;
                let songs = playlist.songs();
                if songs.is_empty() {
                    return Err(RequestError::Invalid(
                        "this playlist is empty; add some songs first".into(),
                    ));
                }
                let has_any = playlist
                    .file()
                    .is_none_or(|file| file.missing() < songs.len());
                (
                    has_any.then_some(songs),
                    format!("the music of the playlist {:?}", playlist.name(saved)),
                )
            }
            Choice::Radio(_) | Choice::Address(_) => {
                return Err(RequestError::Invalid(
                    "a radio has no songs; choose something from the library".into(),
                ));
            }
        };
        songs
            .filter(|songs| !songs.is_empty())
            .ok_or(RequestError::NotInLibrary(wanted))
    }
}

/// The song with exactly this title; or else the album, artist, genre or years of exactly this name; or else the best song.
fn best_match(catalog: &Catalog, words: &str) -> Option<Vec<SongId>> {
    let matches = catalog.search(words);
    // A near match must not stand in for a song that is only unavailable.
    let songs = match matches.exact_songs {
        0 => &matches.songs[..],
        exact => &matches.songs[..exact],
    };
    let song = songs
        .iter()
        .find(|song| song.is_available())
        .or(songs.first());
    let group = || {
        let album = matches.albums.iter().find(|album| album.is_named(words));
        let artist = matches
            .artists
            .iter()
            .find(|artist| is_alike(artist.name(), words));
        // The whole credit of a duet is not among the matches.
        let artist = artist.copied().or_else(|| catalog.artist(words.trim()));
        let genre = matches
            .genres
            .iter()
            .find(|genre| is_alike(genre.name(), words));
        let dated = words.parse().ok().map(|years| catalog.songs_from(years));
        let groups = [
            album.map(|album| album.songs()),
            artist.map(|artist| artist.songs()),
            genre.map(|genre| genre.songs()),
            dated,
        ];
        groups
            .into_iter()
            .flatten()
            .find(|songs| songs.len() > 0)
            .map(ids)
    };
    match song {
        Some(song) if song.is_named(words) => Some(vec![song.id()]),
        song => group().or(song.map(|song| vec![song.id()])),
    }
}

fn ids<'a>(songs: impl Iterator<Item = Song<'a>>) -> Vec<SongId> {
    songs.map(|song| song.id()).collect()
}

#[cfg(test)]
pub(crate) mod tests;
