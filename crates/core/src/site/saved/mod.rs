//! The site's saved playlists and radios, and the edits of them.
//!
//! * `playlists`, `entries`: lists whose simultaneous edits merge
//! * `radios`: addresses and their logins
//! * `version_3`: the migration of both from an older file

mod entries;
mod playlists;
mod radios;
mod version_3;

use super::document::{Changes, Document, PLAYLISTS, RADIOS, hash};
use super::refusal::Refusal;
use super::schema::{NAME, as_text};
use super::{logins, long_text};
pub(super) use entries::replace_songs;
use lanradio_wire::directory::is_same_name;
use lanradio_wire::keys::Keyring;
use lanradio_wire::site::{Field, Key, Value};
use playlists::Playlists;
pub use playlists::{MAX_PLAYLIST_SONGS, is_playlist_id};
pub use radios::MAX_ADDRESS_BYTES;
use radios::Radios;
pub(super) use version_3::migrate;

// The columns in a backup, whose rows are the names.
const SONGS: &str = "songs";
const ADDRESS: &str = "address";

/// A snapshot of the playlists and radios.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Saved {
    /// The playlists, sorted by name.
    pub playlists: Vec<Playlist>,
    /// The radios, sorted by name.
    pub radios: Vec<Radio>,
}

/// A saved list of library songs.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Playlist {
    /// Its id, which a rename does not change.
    pub id: String,
    /// Its name.
    pub name: String,
    /// The ids of its songs, in order.
    pub songs: Vec<u64>,
    /// The id of each song's entry, which stays the same while others are added, moved and removed.
    pub entries: Vec<u64>,
    /// A checksum, which changes with the name, the songs and their entries.
    pub revision: u64,
}

/// A saved internet radio station.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Radio {
    /// Its id, which a rename does not change. An edit ignores it.
    pub id: String,
    /// Its name.
    pub name: String,
    /// Its URL, which begins with `http://` or `https://` and may contain a password. It is still sealed if this node lacks the key.
    pub address: String,
}

/// A change of the playlist or radio that the first field names. Positions count from 0.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SavedEdit {
    /// Creates or replaces a playlist.
    SavePlaylist(String, Vec<u64>),
    /// Appends songs, and creates the playlist if necessary.
    AddToPlaylist(String, Vec<u64>),
    /// Inserts songs before a position.
    InsertIntoPlaylist(String, usize, Vec<u64>),
    /// Removes the songs at these positions.
    RemoveFromPlaylist(String, Vec<usize>),
    /// Moves the song at the first position to the second.
    MoveInPlaylist(String, usize, usize),
    /// Removes the entry with this id.
    RemoveEntry(String, u64),
    /// Moves the entry with the first id behind that with the second, or to the top.
    MoveEntry(String, u64, Option<u64>),
    /// Gives a playlist a name that no other one has.
    RenamePlaylist(String, String),
    /// Deletes a playlist.
    DeletePlaylist(String),
    /// Creates a radio, or replaces its address.
    SaveRadio(String, String),
    /// Gives a radio a name that no other one has, and an address.
    ChangeRadio(String, Radio),
    /// Deletes a radio.
    DeleteRadio(String),
}

impl Saved {
    /// Reads the playlists and radios from a document. [`Site::saved`](super::Site::saved) caches the result.
    pub fn of(document: &Document, keys: Option<&Keyring>) -> Saved {
        Saved {
            playlists: Playlists::of(document).list(),
            radios: Radios::of(document, keys).list(),
        }
    }

    /// The playlist with this id, or with this name in any case.
    pub fn playlist(&self, name: &str) -> Option<&Playlist> {
        self.playlists
            .iter()
            .find(|playlist| playlist.id == name || is_same_name(&playlist.name, name.trim()))
    }

    /// The radio with this name, ignoring case.
    pub fn radio(&self, name: &str) -> Option<&Radio> {
        self.radios.iter().find(|radio| radio.is_named(name))
    }

    /// Whether a key of the document or of a backup belongs to a playlist or a radio.
    pub fn has_key(key: &Key) -> bool {
        [PLAYLISTS, RADIOS].contains(&key.table.as_str())
    }

    /// The ids of the songs in a value of a backup; `None` unless it is a valid playlist.
    pub fn songs_in_backup(key: &Key, value: &Value) -> Option<Vec<u64>> {
        songs_of(as_text(Some(value)).filter(|_| key.table == PLAYLISTS)?)
    }

    /// The name and the address of each radio among the values of a backup.
    pub fn radios_in_backup(
        values: &mut [(Key, Value)],
    ) -> impl Iterator<Item = (&str, &mut String)> {
        values.iter_mut().filter_map(|(key, value)| match value {
            Value::Text(address) if key.table == RADIOS => Some((key.row.as_str(), address)),
            _ => None,
        })
    }

    /// The value by which a backup lists these songs.
    pub fn songs_for_backup(songs: &[u64]) -> Value {
        Value::Text(text_of(songs).trim_end().into())
    }

    /// The values for a backup. They may be longer than a field.
    pub(super) fn backup(self) -> impl Iterator<Item = (Key, Value)> {
        let playlists = self.playlists.into_iter().map(|playlist| {
            let key = Key::new(PLAYLISTS, &playlist.name, SONGS);
            (key, Saved::songs_for_backup(&playlist.songs))
        });
        let radios = self.radios.into_iter().map(|radio| {
            (
                Key::new(RADIOS, &radio.name, ADDRESS),
                Value::Text(radio.address),
            )
        });
        playlists.chain(radios)
    }
}

impl Radio {
    /// Its address as lists show it: without the login.
    pub fn listed_address(&self) -> String {
        logins::without_login(&self.address)
    }

    fn is_named(&self, name: &str) -> bool {
        is_same_name(&self.name, name.trim())
    }
}

impl SavedEdit {
    /// Replaces a playlist's id with its present name. Call this just before the edit is made. An id that is left makes it fail.
    pub fn resolve_id(&mut self, saved: &Saved) {
        if let SavedEdit::SavePlaylist(name, _)
        | SavedEdit::AddToPlaylist(name, _)
        | SavedEdit::InsertIntoPlaylist(name, ..)
        | SavedEdit::RemoveFromPlaylist(name, _)
        | SavedEdit::MoveInPlaylist(name, ..)
        | SavedEdit::RemoveEntry(name, _)
        | SavedEdit::MoveEntry(name, ..)
        | SavedEdit::RenamePlaylist(name, _)
        | SavedEdit::DeletePlaylist(name) = self
            && let Some(playlist) = saved.playlists.iter().find(|one| one.id == *name)
        {
            name.clone_from(&playlist.name);
        }
    }

    /// What it does, in the past tense.
    pub(super) fn describe(&self) -> String {
        match self {
            SavedEdit::SavePlaylist(name, _) => format!("saved the playlist {name}"),
            SavedEdit::AddToPlaylist(name, _) | SavedEdit::InsertIntoPlaylist(name, ..) => {
                format!("added songs to the playlist {name}")
            }
            SavedEdit::RemoveFromPlaylist(name, _) | SavedEdit::RemoveEntry(name, _) => {
                format!("removed songs from the playlist {name}")
            }
            SavedEdit::MoveInPlaylist(name, ..) | SavedEdit::MoveEntry(name, ..) => {
                format!("moved a song in the playlist {name}")
            }
            SavedEdit::RenamePlaylist(name, new) => format!("renamed the playlist {name} to {new}"),
            SavedEdit::DeletePlaylist(name) => format!("deleted the playlist {name}"),
            SavedEdit::SaveRadio(name, _) => format!("saved the radio {name}"),
            SavedEdit::ChangeRadio(name, new) if new.name == *name => {
                format!("changed the radio {name}")
            }
            SavedEdit::ChangeRadio(name, new) => {
                format!("changed the radio {name} to {}", new.name)
            }
            SavedEdit::DeleteRadio(name) => format!("deleted the radio {name}"),
        }
    }

    /// The sentence that says what a new playlist or radio would replace.
    pub(super) fn side_effect(&self, document: &Document) -> Option<String> {
        let saved = || Saved::of(document, None);
        let (kind, name) = match self {
            SavedEdit::SavePlaylist(name, _) => ("playlist", saved().playlist(name)?.name.clone()),
            SavedEdit::SaveRadio(name, _) => ("radio", saved().radio(name)?.name.clone()),
            _ => return None,
        };
        Some(format!("The existing {kind} “{name}” is replaced."))
    }

    /// Works out what it changes. `seed` makes the ids of new entries.
    pub(super) fn changes(
        self,
        document: &Document,
        keys: Option<&Keyring>,
        seed: u64,
    ) -> Result<Changes, Refusal> {
        let playlists = || Playlists::of(document);
        match self {
            SavedEdit::SavePlaylist(name, songs) => playlists().save(&[(&name, songs)], seed),
            SavedEdit::AddToPlaylist(name, songs) => playlists().insert(&name, None, &songs, seed),
            SavedEdit::InsertIntoPlaylist(name, at, songs) => {
                playlists().insert(&name, Some(at), &songs, seed)
            }
            SavedEdit::RemoveFromPlaylist(name, positions) => {
                playlists().remove(&name, &positions, seed)
            }
            SavedEdit::MoveInPlaylist(name, from, to) => playlists().reorder(&name, from, to, seed),
            SavedEdit::RemoveEntry(name, entry) => {
                let playlists = playlists();
                playlists.remove(&name, &[playlists.position(&name, entry)?], seed)
            }
            SavedEdit::MoveEntry(name, entry, after) => {
                playlists().move_entry(&name, entry, after, seed)
            }
            SavedEdit::RenamePlaylist(name, new_name) => playlists().rename(&name, &new_name),
            SavedEdit::DeletePlaylist(name) => playlists().delete(&name),
            SavedEdit::SaveRadio(name, address) => {
                Radios::of(document, keys).save(&[(&name, &address)])
            }
            SavedEdit::ChangeRadio(name, new) => Radios::of(document, keys).change(&name, &new),
            SavedEdit::DeleteRadio(name) => Radios::of(document, keys).delete(&name),
        }
    }
}

/// The changes that restore these values of a backup. Other playlists and radios stay.
pub(super) fn import(
    values: &[(Key, Value)],
    document: &Document,
    keys: Option<&Keyring>,
    seed: u64,
) -> Result<Changes, Refusal> {
    let mut playlists = Vec::new();
    let mut radios = Vec::new();
    for (key, value) in values {
        let invalid = || Refusal::invalid_backup(key);
        let name = key.row.as_str();
        match (key.table == RADIOS, key.column.as_str(), value) {
            (true, ADDRESS, Value::Text(address)) => radios.push((name, address.as_str())),
            (false, SONGS, Value::Text(text)) => {
                playlists.push((name, songs_of(text).ok_or_else(invalid)?))
            }
            _ => return Err(invalid()),
        }
    }
    let playlists = Playlists::of(document).save(&playlists, seed)?;
    Ok([playlists, Radios::of(document, keys).save(&radios)?].concat())
}

/// The amendments that seal the radios' addresses with the `new` keys, if those or the `old` ones can open them.
pub(super) fn resealed(
    document: &Document,
    old: Option<&Keyring>,
    new: &Keyring,
) -> Vec<(Key, Field)> {
    Radios::of(document, old).converted(|address| logins::reseal(address, Some(new)))
}

/// The amendments that leave no radio with a login that the first of the `new` keys does not protect.
pub(super) fn concealed(
    document: &Document,
    old: Option<&Keyring>,
    new: Option<&Keyring>,
) -> Vec<(Key, Field)> {
    Radios::of(document, old).converted(|address| logins::conceal(address, new))
}

/// Whether the document has a playlist or a radio.
pub(super) fn has_any(document: &Document) -> bool {
    let mut names = document.column(PLAYLISTS, NAME);
    names.next().is_some() || document.column(RADIOS, long_text::HEAD).next().is_some()
}

/// Whether this field changes when a playlist or a radio is saved, renamed or deleted.
pub(super) fn is_head(key: &Key) -> bool {
    Saved::has_key(key) && !key.column.contains('.')
}

/// The row for a new playlist or radio. It follows from the name and the `songs`, so two people who create the same thing at once get the
/// same one, and different lists do not replace each other.
fn free_row(name: &str, songs: &[u64], is_taken: impl Fn(&str) -> bool) -> String {
    let name = name.to_lowercase();
    let mut rows = (0_u32..).map(|attempt| format!("{:016x}", hash(&(&name, songs, attempt))));
    rows.find(|row| !is_taken(row)).unwrap_or_default()
}

fn text_of(songs: &[u64]) -> String {
    songs.iter().map(|song| format!("{song:016x} ")).collect()
}

fn songs_of(text: &str) -> Option<Vec<u64>> {
    text.split_whitespace()
        .map(|id| u64::from_str_radix(id, 16).ok())
        .collect()
}
