//! Resolution of a rule's music name to a playlist, a radio, a folder or a search.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use crate::api::error::RequestError;
use crate::library::request::Choice;
use crate::library::service::SiteLibrary;
use lanradio_catalog::{Catalog, fold};
use lanradio_core::site::Saved;

/// The most names whose checks are remembered.
const MAX_CHECKS: usize = 256;

/// A cache of which names resolve to music. Every listing of the timetable needs that, and each lookup may search the library.
#[derive(Default)]
pub(super) struct Checks {
    /// The library's revision and the saved music for which the results hold.
    source: (u64, Arc<Saved>),
    results: BTreeMap<String, Result<(), RequestError>>,
}

impl Checks {
    /// Checks that [`find`] would succeed, using a cached result if possible.
    pub(super) fn check(
        &mut self,
        music: &str,
        library: &SiteLibrary,
        saved: Arc<Saved>,
    ) -> Result<(), RequestError> {
        let revision = library.revision();
        if self.source.0 != revision
            || !Arc::ptr_eq(&self.source.1, &saved)
            || self.results.len() >= MAX_CHECKS
        {
            self.source = (revision, saved);
            self.results = BTreeMap::new();
        }
        let search = || find(music, &library.catalog(), &self.source.1).map(drop);
        self.results
            .entry(music.into())
            .or_insert_with(search)
            .clone()
    }
}

/// Resolves a name, trying in order: a saved playlist, a saved radio, a folder of the library, and the library's best match.
///
/// # Errors
/// If there is none of these, or the playlist is empty.
pub(super) fn find(music: &str, catalog: &Catalog, saved: &Saved) -> Result<Choice, RequestError> {
    let choice = match music.to_owned() {
        name if saved.playlist(music).is_some() => Choice::Playlist(name),
        name if saved.radio(music).is_some() => Choice::Radio(name),
        words => folder(music, catalog).map_or(Choice::Find(words), Choice::Folder),
    };
    choice.check(catalog, saved).map(|()| choice)
}

/// Whether the music needs no library.
pub(super) fn is_radio(music: &str, saved: &Saved) -> bool {
    saved.playlist(music).is_none() && saved.radio(music).is_some()
}

/// Checks that at least one song of a choice can be played now.
///
/// # Errors
/// If the computers or disks of all its songs are offline.
pub(super) fn check_available(
    choice: &Choice,
    catalog: &Catalog,
    saved: &Saved,
) -> Result<(), RequestError> {
    let is_available = |song| catalog.song(song).is_some_and(|song| song.is_available());
    let is_playable = matches!(choice, Choice::Radio(_))
        || choice.songs(catalog, saved)?.into_iter().any(is_available);
    if is_playable {
        Ok(())
    } else {
        Err(RequestError::Unavailable)
    }
}

/// Finds a folder by its exact path, or else the shallowest one whose name or path matches when case is ignored. Returns its path.
fn folder(name: &str, catalog: &Catalog) -> Option<String> {
    if let Some(folder) = catalog.folder(name) {
        return Some(folder.path().into());
    }
    let wanted = fold(name.trim_matches('/'));
    let mut folders = VecDeque::from([catalog.folder("")?]);
    while let Some(folder) = folders.pop_front() {
        let candidate = if name.contains('/') {
            folder.path()
        } else {
            folder.name()
        };
        if fold(candidate) == wanted {
            return Some(folder.path().into());
        }
        folders.extend(folder.folders());
    }
    None
}
