//! The site's playlists: those that it has saved, and the read-only files in its library. They share one set of names.

use crate::api::code::ErrorCode;
use crate::api::error::RequestError;
use lanradio_catalog::{self as catalog, Catalog, SongId};
use lanradio_core::site::{self, Saved};

/// A playlist of either kind.
#[derive(Clone, Copy)]
pub(crate) enum Playlist<'a> {
    Saved(&'a site::Playlist),
    File(catalog::Playlist<'a>),
}

impl<'a> Playlist<'a> {
    /// The saved playlists, and then the files.
    pub(crate) fn all(
        catalog: &'a Catalog,
        saved: &'a Saved,
    ) -> impl Iterator<Item = Playlist<'a>> {
        let files = catalog.playlists().map(Playlist::File);
        saved.playlists.iter().map(Playlist::Saved).chain(files)
    }

    /// The saved playlist with this name, or else the file with this name or path.
    pub(crate) fn find(name: &str, catalog: &'a Catalog, saved: &'a Saved) -> Option<Playlist<'a>> {
        let file = || catalog.playlist(name).map(Playlist::File);
        saved.playlist(name).map(Playlist::Saved).or_else(file)
    }

    /// Checks that a name is that of a saved playlist, or free.
    ///
    /// # Errors
    /// If it is that of a file.
    pub(crate) fn check_editable(
        name: &str,
        catalog: &'a Catalog,
        saved: &'a Saved,
    ) -> Result<(), RequestError> {
        let Some(file) = Playlist::find(name, catalog, saved).and_then(Playlist::file) else {
            return Ok(());
        };
        let why = format!(
            "the playlist {name:?} is a file in the library, and read-only; edit {} itself, or use another name",
            file.path()
        );
        Err(RequestError::new(ErrorCode::Conflict, why))
    }

    /// The name under which it is listed. A file whose name a saved playlist has is listed by its path.
    pub(crate) fn name(self, saved: &Saved) -> &'a str {
        match self {
            Playlist::File(file) if saved.playlist(file.name()).is_none() => file.name(),
            _ => self.own_name(),
        }
    }

    /// A name that finds it whatever other playlists appear: for a file, its path.
    pub(crate) fn own_name(self) -> &'a str {
        match self {
            Playlist::Saved(playlist) => &playlist.name,
            Playlist::File(file) => file.path(),
        }
    }

    pub(crate) fn file(self) -> Option<catalog::Playlist<'a>> {
        match self {
            Playlist::Saved(_) => None,
            Playlist::File(file) => Some(file),
        }
    }

    /// The length of [`Playlist::songs`].
    pub(crate) fn song_count(self) -> usize {
        match self {
            Playlist::Saved(playlist) => playlist.songs.len(),
            Playlist::File(file) => file.entry_count(),
        }
    }

    /// The ids of its songs, including those that are not in the library.
    pub(crate) fn songs(self) -> Vec<SongId> {
        match self {
            Playlist::Saved(playlist) => playlist.songs.iter().copied().map(SongId).collect(),
            Playlist::File(file) => file.entries().map(|entry| entry.id()).collect(),
        }
    }
}
