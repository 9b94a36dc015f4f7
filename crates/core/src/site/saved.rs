//! The site's saved playlists and radios, and the edits of them.
//!
//! Each is stored as one of the [`records`](super::records), so when two edits of a playlist conflict, one wins as a whole.

use std::collections::BTreeMap;

use super::document::{Changes, Document};
use super::records::{Record, Records, Table};
use super::refusal::Refusal;
use super::schema::{as_text, checked_name};
use lanradio_wire::directory::is_same_name;
use lanradio_wire::site::{Key, Value};

/// The most songs in one playlist. Every edit sends and stores the whole list.
pub const MAX_PLAYLIST_SONGS: usize = 5_000;
/// The most songs in all playlists together, so that a backup fits one request.
const MAX_SAVED_SONGS: usize = 40_000;
/// The most playlists.
const MAX_PLAYLISTS: usize = 500;
/// The most radios.
const MAX_RADIOS: usize = 300;
/// The longest address of a radio, with room for a signed token.
pub const MAX_ADDRESS_BYTES: usize = 4_096;

/// A song's id in hexadecimal, and a space.
const SONG_BYTES: usize = 17;

static PLAYLISTS: Table = Table {
    name: "playlists",
    max_records: MAX_PLAYLISTS,
    max_bytes: MAX_SAVED_SONGS * SONG_BYTES,
    max_fields: 7_000,
    full: Refusal::TooManyPlaylists {
        playlists: MAX_PLAYLISTS,
        songs: MAX_SAVED_SONGS,
    },
};
static RADIOS: Table = Table {
    name: "radios",
    max_records: MAX_RADIOS,
    max_bytes: 128 << 10,
    max_fields: 3_000,
    full: Refusal::TooManyRadios(MAX_RADIOS),
};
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
    /// Its name.
    pub name: String,
    /// The ids of its songs, in order.
    pub songs: Vec<u64>,
    /// A checksum, which changes with the name and the songs.
    pub revision: u64,
}

/// A saved internet radio station.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Radio {
    /// Its name.
    pub name: String,
    /// Its URL, which begins with `http://` or `https://` and may contain a password.
    pub address: String,
}

/// A change of the playlist or radio that the first field names. Positions count from 0.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SavedEdit {
    /// Creates or replaces a playlist.
    SavePlaylist(String, Vec<u64>),
    /// Appends songs, and creates the playlist if necessary.
    AddToPlaylist(String, Vec<u64>),
    /// Removes the song at a position.
    RemoveFromPlaylist(String, usize),
    /// Moves the song at the first position to the second.
    MoveInPlaylist(String, usize, usize),
    /// Gives a playlist a name that no other one has.
    RenamePlaylist(String, String),
    /// Deletes a playlist.
    DeletePlaylist(String),
    /// Creates a radio, or replaces its address.
    SaveRadio(String, String),
    /// Deletes a radio.
    DeleteRadio(String),
}

impl Saved {
    /// Reads the playlists and radios from a document. [`Site::saved`](super::Site::saved) caches the result.
    pub fn of(document: &Document) -> Saved {
        let playlist = |record: &Record| Playlist {
            name: record.name.clone(),
            songs: songs_of(&record.text).unwrap_or_default(),
            revision: record.version,
        };
        let radio = |record: &Record| {
            let address = checked_address(&record.text).ok()?.into();
            Some(Radio {
                name: record.name.clone(),
                address,
            })
        };
        Saved {
            playlists: Records::of(document, &PLAYLISTS)
                .iter()
                .map(playlist)
                .collect(),
            radios: Records::of(document, &RADIOS)
                .iter()
                .filter_map(radio)
                .collect(),
        }
    }

    /// The playlist with this name, ignoring case.
    pub fn playlist(&self, name: &str) -> Option<&Playlist> {
        self.playlists
            .iter()
            .find(|playlist| is_same_name(&playlist.name, name.trim()))
    }

    /// The radio with this name, ignoring case.
    pub fn radio(&self, name: &str) -> Option<&Radio> {
        self.radios
            .iter()
            .find(|radio| is_same_name(&radio.name, name.trim()))
    }

    /// Whether a key of the document or of a backup belongs to a playlist or a radio.
    pub fn has_key(key: &Key) -> bool {
        [PLAYLISTS.name, RADIOS.name].contains(&key.table.as_str())
    }

    /// The ids of the songs in a value of a backup; `None` unless it is a valid playlist.
    pub fn songs_in_backup(key: &Key, value: &Value) -> Option<Vec<u64>> {
        songs_of(as_text(Some(value)).filter(|_| key.table == PLAYLISTS.name)?)
    }

    /// The value by which a backup lists these songs.
    pub fn songs_for_backup(songs: &[u64]) -> Value {
        Value::Text(text_of(songs).trim_end().into())
    }

    /// The values for a backup. They may be longer than a field.
    pub(super) fn backup(self) -> impl Iterator<Item = (Key, Value)> {
        let playlists = self.playlists.into_iter().map(|playlist| {
            let key = Key::new(PLAYLISTS.name, &playlist.name, SONGS);
            (key, Saved::songs_for_backup(&playlist.songs))
        });
        let radios = self.radios.into_iter().map(|radio| {
            (
                Key::new(RADIOS.name, &radio.name, ADDRESS),
                Value::Text(radio.address),
            )
        });
        playlists.chain(radios)
    }
}

/// Works out what `edit` changes.
pub(super) fn changes(edit: SavedEdit, document: &Document) -> Result<Changes, Refusal> {
    let is_radio = matches!(edit, SavedEdit::SaveRadio(..) | SavedEdit::DeleteRadio(_));
    let mut records = Records::of(document, if is_radio { &RADIOS } else { &PLAYLISTS });
    match edit {
        SavedEdit::SavePlaylist(name, songs) => save_playlist(&mut records, &name, &songs)?,
        SavedEdit::AddToPlaylist(name, added) => {
            let (name, mut songs) = playlist(&records, &name).unwrap_or((name, Vec::new()));
            songs.extend(added);
            save_playlist(&mut records, &name, &songs)?;
        }
        SavedEdit::RemoveFromPlaylist(name, position) => {
            let (name, mut songs) = playlist(&records, &name)?;
            check_position(&name, &songs, position)?;
            songs.remove(position);
            save_playlist(&mut records, &name, &songs)?;
        }
        SavedEdit::MoveInPlaylist(name, from, to) => {
            let (name, mut songs) = playlist(&records, &name)?;
            check_position(&name, &songs, from.max(to))?;
            let song = songs.remove(from);
            songs.insert(to, song);
            save_playlist(&mut records, &name, &songs)?;
        }
        SavedEdit::RenamePlaylist(name, new_name) => {
            let (name, songs) = playlist(&records, &name)?;
            let new_name = checked_name(&new_name)?;
            if records.get(new_name).is_some() && !is_same_name(&name, new_name) {
                return Err(Refusal::PlaylistExists(new_name.into()));
            }
            records.put(&name, new_name, text_of(&songs))?;
        }
        SavedEdit::SaveRadio(name, address) => save_radio(&mut records, &name, &address)?,
        SavedEdit::DeletePlaylist(name) | SavedEdit::DeleteRadio(name) => {
            if !records.delete(name.trim()) {
                return Err(if is_radio {
                    Refusal::NoSuchRadio(name)
                } else {
                    Refusal::NoSuchPlaylist(name)
                });
            }
        }
    }
    Ok(records.into_changes())
}

/// The changes that restore these values of a backup. Other playlists and radios stay.
pub(super) fn import(values: &[(Key, Value)], document: &Document) -> Result<Changes, Refusal> {
    let mut playlists = Records::of(document, &PLAYLISTS);
    let mut radios = Records::of(document, &RADIOS);
    for (key, value) in values {
        let invalid = || Refusal::invalid_backup(key);
        match (key.table == RADIOS.name, key.column.as_str(), value) {
            (true, ADDRESS, Value::Text(address)) => save_radio(&mut radios, &key.row, address)?,
            (false, SONGS, Value::Text(text)) => {
                save_playlist(
                    &mut playlists,
                    &key.row,
                    &songs_of(text).ok_or_else(invalid)?,
                )?;
            }
            _ => return Err(invalid()),
        }
    }
    Ok([playlists.into_changes(), radios.into_changes()].concat())
}

/// The changes that give the songs of all playlists their new ids.
pub(super) fn replace_songs(
    new_ids: &BTreeMap<u64, u64>,
    document: &Document,
) -> Result<Changes, Refusal> {
    let mut records = Records::of(document, &PLAYLISTS);
    for playlist in Saved::of(document).playlists {
        let songs: Vec<u64> = playlist
            .songs
            .iter()
            .map(|id| *new_ids.get(id).unwrap_or(id))
            .collect();
        if songs != playlist.songs {
            save_playlist(&mut records, &playlist.name, &songs)?;
        }
    }
    Ok(records.into_changes())
}

/// A playlist's own spelling of its name, and its songs.
fn playlist(records: &Records<'_>, name: &str) -> Result<(String, Vec<u64>), Refusal> {
    let record = records
        .get(name.trim())
        .ok_or_else(|| Refusal::NoSuchPlaylist(name.into()))?;
    Ok((
        record.name.clone(),
        songs_of(&record.text).unwrap_or_default(),
    ))
}

fn save_playlist(records: &mut Records<'_>, name: &str, songs: &[u64]) -> Result<(), Refusal> {
    let name = checked_name(name)?;
    if songs.len() > MAX_PLAYLIST_SONGS {
        return Err(Refusal::PlaylistTooLong(MAX_PLAYLIST_SONGS));
    }
    records.put(name, name, text_of(songs))
}

fn save_radio(records: &mut Records<'_>, name: &str, address: &str) -> Result<(), Refusal> {
    let name = checked_name(name)?;
    records.put(name, name, checked_address(address)?.into())
}

fn check_position(name: &str, songs: &[u64], position: usize) -> Result<(), Refusal> {
    if position < songs.len() {
        Ok(())
    } else {
        Err(Refusal::NoSuchPosition {
            name: name.into(),
            songs: songs.len(),
        })
    }
}

fn checked_address(address: &str) -> Result<&str, Refusal> {
    let address = address.trim();
    let is_http = address.split_once("://").is_some_and(|(scheme, rest)| {
        !rest.is_empty()
            && ["http", "https"]
                .iter()
                .any(|ours| ours.eq_ignore_ascii_case(scheme))
    });
    if is_http && address.len() <= MAX_ADDRESS_BYTES && !address.contains(char::is_control) {
        Ok(address)
    } else {
        Err(Refusal::Invalid(format!(
            "use an address that begins with http:// or https://, and has at most {MAX_ADDRESS_BYTES} bytes"
        )))
    }
}

fn text_of(songs: &[u64]) -> String {
    songs.iter().map(|song| format!("{song:016x} ")).collect()
}

fn songs_of(text: &str) -> Option<Vec<u64>> {
    text.split_whitespace()
        .map(|id| u64::from_str_radix(id, 16).ok())
        .collect()
}
