//! Resolution of a rule's music name to a playlist, a radio, a folder or a search.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use crate::api::error::RequestError;
use crate::library::request::{Choice, Enqueue, EnqueueAt, When};
use crate::library::service::SiteLibrary;
use lanradio_catalog::{Catalog, fold};
use lanradio_core::site::Saved;
use lanradio_timetable::{Action, Rule};

/// The most distinct names that are checked.
const MAX_CHECKS: usize = 256;
/// The most distinct music names that one request looks up, because each may search the library.
pub(super) const MAX_MUSIC_CHECKS: usize = 8;

/// The music that rules can name.
pub(super) struct Music {
    library: SiteLibrary,
    /// Which names resolve. Every listing of the timetable needs that, and each lookup may search the library.
    checked: BTreeMap<String, Check>,
    /// The library's revision when the names were last checked.
    revision: u64,
    /// The saved music at that time.
    saved: Arc<Saved>,
}

/// The result of looking up a name.
struct Check {
    result: Result<(), RequestError>,
    /// The library or the saved music has changed since.
    is_stale: bool,
}

impl Music {
    pub(super) fn new(library: SiteLibrary) -> Music {
        Music {
            library,
            checked: BTreeMap::new(),
            revision: 0,
            saved: Arc::default(),
        }
    }

    /// Whether music may still appear, because the library is being scanned.
    pub(super) fn is_scanning(&self) -> bool {
        self.library.is_scanning()
    }

    /// The names of the music that these rules name and the site lacks, each with its error. At most `max_lookups` names are looked up, and
    /// the others keep their last result until a later call.
    pub(super) fn missing<'a>(
        &mut self,
        rules: impl Iterator<Item = &'a Rule>,
        max_lookups: usize,
        saved: &Arc<Saved>,
    ) -> Vec<(&'a str, RequestError)> {
        let names = Vec::from_iter(names_in(rules));
        self.expire(saved);
        let is_due = |name: &&&str| self.is_unchecked(name);
        for name in Vec::from_iter(names.iter().filter(is_due).take(max_lookups)) {
            let result = find(name, &self.library.catalog(), saved).map(drop);
            let is_stale = false;
            self.checked
                .insert((*name).into(), Check { result, is_stale });
        }
        let error = |name: &'a str| Some((name, self.checked.get(name)?.result.clone().err()?));
        names.into_iter().filter_map(error).collect()
    }

    /// Whether [`Music::missing`] has left some names of these rules for a later call.
    pub(super) fn has_unchecked<'a>(&self, rules: impl Iterator<Item = &'a Rule>) -> bool {
        names_in(rules).any(|name| self.is_unchecked(name))
    }

    /// The request that replaces a station's queue with a loop of this music.
    ///
    /// # Errors
    /// If the site has no such music, or none of it can be played now.
    pub(super) fn replacement(
        &self,
        station: &str,
        music: &str,
        shuffle: bool,
        number: u64,
        saved: &Saved,
    ) -> Result<EnqueueAt, RequestError> {
        let catalog = self.library.catalog();
        let choice = find(music, &catalog, saved)?;
        check_available(&choice, &catalog, saved)?;
        let enqueue = Enqueue {
            when: When::Replace,
            shuffle,
            repeat: true,
            ..Enqueue::new(number, choice)
        };
        Ok(EnqueueAt {
            station: station.into(),
            enqueue,
        })
    }

    fn is_unchecked(&self, name: &str) -> bool {
        self.checked.get(name).is_none_or(|check| check.is_stale)
    }

    /// Marks all checks as stale if the music has changed, and drops them if there are too many.
    fn expire(&mut self, saved: &Arc<Saved>) {
        let revision = self.library.revision();
        if self.revision != revision || !Arc::ptr_eq(&self.saved, saved) {
            self.revision = revision;
            self.saved = Arc::clone(saved);
            for check in self.checked.values_mut() {
                check.is_stale = true;
            }
        }
        if self.checked.len() > 2 * MAX_CHECKS {
            self.checked.clear();
        }
    }
}

/// The distinct names of these rules' music, as far as they are checked.
fn names_in<'a>(rules: impl Iterator<Item = &'a Rule>) -> impl Iterator<Item = &'a str> {
    let names = rules.filter_map(|rule| match &rule.action {
        Action::Play { music, .. } => Some(music.as_str()),
        Action::Announce(_) | Action::Volume(_) => None,
    });
    BTreeSet::from_iter(names).into_iter().take(MAX_CHECKS)
}

/// Resolves a name, trying in order: a saved playlist, a saved radio, a folder of the library, and the library's best match.
///
/// # Errors
/// If there is none of these, or the playlist is empty.
fn find(music: &str, catalog: &Catalog, saved: &Saved) -> Result<Choice, RequestError> {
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
fn check_available(choice: &Choice, catalog: &Catalog, saved: &Saved) -> Result<(), RequestError> {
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
