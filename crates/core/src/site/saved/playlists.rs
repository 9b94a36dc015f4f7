//! The table of playlists: their names, their limits, and the edits of them.

use std::collections::{BTreeMap, BTreeSet};

use super::entries::Entries;
use super::{PLAYLISTS, Playlist, free_row};
use crate::site::document::{Changes, Document, hash};
use crate::site::refusal::Refusal;
use crate::site::renames::Renames;
use crate::site::schema::{NAME, as_text, checked_name, text};
use lanradio_wire::clip;
use lanradio_wire::control::MAX_NAME_BYTES;
use lanradio_wire::directory::is_same_name;
use lanradio_wire::site::{Key, Value};

/// The most songs in one playlist.
pub const MAX_PLAYLIST_SONGS: usize = 5_000;
/// The most songs in all playlists together, so that a backup fits one request.
const MAX_SAVED_SONGS: usize = 40_000;
/// The most playlists.
const MAX_PLAYLISTS: usize = 500;
/// An edit that would write more fields saves the list anew instead, which never takes as many.
const MAX_EDIT_FIELDS: usize = 256;
/// Once single edits have left this many values in the table, a playlist with many of them is saved anew when it is edited.
const CROWDED_AT: usize = 12_000;
/// The name under which songs were last added. It keeps the playlist alive if somebody has deleted that without knowing of the songs.
const KNOWN_AS: &str = "known_as";
/// A playlist's id is this, followed by its row.
const ID_PREFIX: &str = "id-";

/// The playlists of a document.
pub(super) struct Playlists<'a> {
    document: &'a Document,
    /// By their names in lower case.
    named: BTreeMap<String, Stored<'a>>,
}

struct Stored<'a> {
    row: &'a str,
    name: String,
    entries: Entries<'a>,
}

impl<'a> Playlists<'a> {
    pub(super) fn of(document: &'a Document) -> Playlists<'a> {
        let mut rows = Vec::from_iter(document.rows(PLAYLISTS).into_iter().filter_map(|row| {
            let field = |column| document.field(&Key::new(PLAYLISTS, row, column));
            let field = [NAME, KNOWN_AS]
                .into_iter()
                .filter_map(field)
                .find(|one| one.value.is_some())?;
            let name = checked_name(as_text(field.value.as_ref())?).ok()?;
            Some((field.stamp, row, name))
        }));
        rows.sort_unstable();
        let mut named = BTreeMap::new();
        let mut numbers = BTreeMap::new();
        for (_, row, given) in rows {
            // Simultaneous renames can give one name to several playlists.
            let stem = clip(given, MAX_NAME_BYTES - 8);
            let numbers = numbers.entry(stem.to_lowercase()).or_insert(2_u32..);
            let numbered = numbers.map(|number| format!("{stem} ({number})"));
            let mut names = [given.to_owned()].into_iter().chain(numbered);
            let name = names
                .find(|name| !named.contains_key(&name.to_lowercase()))
                .unwrap_or_default();
            let entries = Entries::of(document, row);
            named.insert(name.to_lowercase(), Stored { row, name, entries });
        }
        Playlists { document, named }
    }

    /// The playlists that have arrived, sorted by name.
    pub(super) fn list(&self) -> Vec<Playlist> {
        let playlist = |stored: &Stored<'_>| {
            let songs = stored.entries.songs();
            let entries = stored.entries.ids();
            Playlist {
                id: format!("{ID_PREFIX}{}", stored.row),
                name: stored.name.clone(),
                // JavaScript can hold 48 bits as a number.
                revision: hash(&(&stored.name, &songs, &entries)) >> 16,
                songs,
                entries,
            }
        };
        let complete = self
            .named
            .values()
            .filter(|stored| !stored.entries.is_incomplete);
        complete.map(playlist).collect()
    }

    /// The changes that create or replace these playlists.
    pub(super) fn save(&self, lists: &[(&str, Vec<u64>)], seed: u64) -> Result<Changes, Refusal> {
        let mut by_name = BTreeMap::new();
        for (name, songs) in lists {
            let name = checked_playlist_name(name)?;
            by_name.insert(name.to_lowercase(), (name, songs));
        }
        self.check_limits(by_name.values().map(|(name, songs)| (*name, songs.len())))?;
        let mut changes = Changes::new();
        for (name, songs) in by_name.into_values() {
            match self.get(name) {
                Ok(old) => {
                    if old.entries.songs() != *songs {
                        changes.extend(old.entries.replace(songs, seed));
                    }
                    changes.push(naming(old.row, NAME, name));
                }
                Err(_) => changes.extend(self.create(name, songs, |new| new.replace(songs, seed))),
            }
        }
        Ok(changes)
    }

    /// The changes that insert songs before the position `at`, or append them. The playlist is created if necessary.
    pub(super) fn insert(
        &self,
        name: &str,
        at: Option<usize>,
        added: &[u64],
        seed: u64,
    ) -> Result<Changes, Refusal> {
        let name = checked_playlist_name(name)?;
        let old = self.get(name).ok();
        let mut songs = old.map(|old| old.entries.songs()).unwrap_or_default();
        self.check_limits([(name, songs.len() + added.len())])?;
        let at = at.unwrap_or(songs.len());
        check_position(name, songs.len(), at.checked_sub(1))?;
        let Some(old) = old else {
            // Additions merge, so they meet in one playlist whatever their songs are.
            let fill = |new: &Entries<'_>| new.insert(0, added, seed).unwrap_or_default();
            return Ok(self.create(name, &[], fill));
        };
        songs.splice(at..at, added.iter().copied());
        let mut changes = self.or_anew(old, old.entries.insert(at, added, seed), &songs, seed);
        changes.push(naming(old.row, KNOWN_AS, &old.name));
        Ok(changes)
    }

    pub(super) fn remove(
        &self,
        name: &str,
        positions: &[usize],
        seed: u64,
    ) -> Result<Changes, Refusal> {
        let old = self.get(name)?;
        let removed = BTreeSet::from_iter(positions.iter().copied());
        check_position(&old.name, old.entries.len(), removed.last().copied())?;
        let songs = old.entries.songs().into_iter().enumerate();
        let songs =
            Vec::from_iter(songs.filter_map(|(at, song)| (!removed.contains(&at)).then_some(song)));
        Ok(self.or_anew(old, Some(old.entries.remove(&removed)), &songs, seed))
    }

    pub(super) fn reorder(
        &self,
        name: &str,
        from: usize,
        to: usize,
        seed: u64,
    ) -> Result<Changes, Refusal> {
        let old = self.get(name)?;
        let mut songs = old.entries.songs();
        check_position(&old.name, songs.len(), Some(from.max(to)))?;
        let song = songs.remove(from);
        songs.insert(to, song);
        Ok(self.or_anew(old, old.entries.reorder(from, to, seed), &songs, seed))
    }

    /// The changes that move an entry behind another, or to the top.
    pub(super) fn move_entry(
        &self,
        name: &str,
        entry: u64,
        after: Option<u64>,
        seed: u64,
    ) -> Result<Changes, Refusal> {
        let from = self.position(name, entry)?;
        let gap = match after {
            Some(after) => {
                let gone = |_| Refusal::Stale("removed a song beside that place".into());
                self.position(name, after).map_err(gone)? + 1
            }
            None => 0,
        };
        self.reorder(name, from, gap - usize::from(from < gap), seed)
    }

    /// Where the entry with this id is now.
    pub(super) fn position(&self, name: &str, entry: u64) -> Result<usize, Refusal> {
        let playlist = self.get(name)?;
        let position = playlist.entries.ids().iter().position(|id| *id == entry);
        position.ok_or_else(|| Refusal::NoSuchEntry(playlist.name.clone()))
    }

    pub(super) fn rename(&self, name: &str, new_name: &str) -> Result<Changes, Refusal> {
        let old = self.get(name)?;
        let new_name = checked_playlist_name(new_name)?;
        if self.get(new_name).is_ok() && !is_same_name(&old.name, new_name) {
            return Err(Refusal::PlaylistExists(new_name.into()));
        }
        let rename = Renames::of_playlists(self.document).record(&old.name, new_name);
        Ok(vec![naming(old.row, NAME, new_name), rename])
    }

    pub(super) fn delete(&self, name: &str) -> Result<Changes, Refusal> {
        let mut changes = self.document.clearing(PLAYLISTS, self.get(name)?.row);
        // Only the start of a large edit is broadcast, so the names go first.
        changes.sort_by_key(|(key, _)| key.column.contains('.'));
        Ok(changes)
    }

    fn get(&self, name: &str) -> Result<&Stored<'a>, Refusal> {
        let stored = self.named.get(&name.trim().to_lowercase());
        stored.ok_or_else(|| Refusal::NoSuchPlaylist(name.into()))
    }

    /// The changes that make a playlist, which `fill` gives its entries. Its row follows from `name` and `songs`.
    fn create(
        &self,
        name: &str,
        songs: &[u64],
        fill: impl FnOnce(&Entries<'_>) -> Changes,
    ) -> Changes {
        let row = free_row(name, songs, |row| {
            self.named.values().any(|other| other.row == row)
        });
        let mut changes = BTreeMap::from_iter(self.document.clearing(PLAYLISTS, &row));
        changes.extend(fill(&Entries::of(&Document::default(), &row)));
        changes.extend([naming(&row, NAME, name)]);
        changes.into_iter().collect()
    }

    /// The changes of an edit, or else those that save its result as a whole.
    fn or_anew(
        &self,
        old: &Stored<'_>,
        edit: Option<Changes>,
        songs: &[u64],
        seed: u64,
    ) -> Changes {
        let values = self
            .document
            .keys(PLAYLISTS)
            .filter_map(|key| self.document.value(key));
        let is_crowded = self.document.row(PLAYLISTS, old.row).count() > 2 * MAX_EDIT_FIELDS
            && values.count() >= CROWDED_AT;
        edit.filter(|changes| changes.len() <= MAX_EDIT_FIELDS && !is_crowded)
            .unwrap_or_else(|| old.entries.replace(songs, seed))
    }

    /// Checks that the playlists with these names may have these lengths. Simultaneous edits can exceed the limits, so what does not
    /// grow is always allowed.
    fn check_limits<'b>(
        &self,
        wanted: impl IntoIterator<Item = (&'b str, usize)>,
    ) -> Result<(), Refusal> {
        let before: usize = self.named.values().map(|old| old.entries.len()).sum();
        let mut total = before;
        let mut playlists = self.named.len();
        for (name, songs) in wanted {
            let old = self.get(name).ok().map(|old| old.entries.len());
            if songs > MAX_PLAYLIST_SONGS.max(old.unwrap_or(0)) {
                return Err(Refusal::PlaylistTooLong(MAX_PLAYLIST_SONGS));
            }
            total = total + songs - old.unwrap_or(0);
            playlists += usize::from(old.is_none());
        }
        if total > MAX_SAVED_SONGS.max(before) || playlists > MAX_PLAYLISTS.max(self.named.len()) {
            return Err(Refusal::TooManyPlaylists {
                playlists: MAX_PLAYLISTS,
                songs: MAX_SAVED_SONGS,
            });
        }
        Ok(())
    }
}

/// Whether `text` has the form of a playlist's id, which no name has.
pub fn is_playlist_id(text: &str) -> bool {
    let is_row = |row: &str| row.len() == 16 && row.bytes().all(|digit| digit.is_ascii_hexdigit());
    text.strip_prefix(ID_PREFIX).is_some_and(is_row)
}

/// Checks a name that a playlist is to have. An id gets here only if its playlist is gone, and must not name a new one.
fn checked_playlist_name(name: &str) -> Result<&str, Refusal> {
    if is_playlist_id(name) {
        return Err(Refusal::NoSuchPlaylist(name.into()));
    }
    checked_name(name)
}

fn naming(row: &str, column: &str, name: &str) -> (Key, Option<Value>) {
    (Key::new(PLAYLISTS, row, column), Some(text(name)))
}

fn check_position(name: &str, songs: usize, position: Option<usize>) -> Result<(), Refusal> {
    if position.is_some_and(|position| position >= songs) {
        let name = name.into();
        return Err(Refusal::NoSuchPosition { name, songs });
    }
    Ok(())
}
