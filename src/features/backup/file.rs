//! The format of a backup: JSON, with one object for each table and each row.
//!
//! The songs and sounds have the same shape as the document's tables, with values that fit a field. So a script can read every
//! table in the same way.

use std::collections::BTreeMap;

use base64::prelude::{BASE64_STANDARD, Engine};
use serde::{Deserialize, Serialize, Serializer};

use super::contents::Contents;
use super::values;
use crate::base::file_kind::FileKind;
use lanradio_catalog::{FormerSong, MAX_FORMER_SONGS};
use lanradio_core::site::{MAX_FIELDS, Saved, TIMETABLE_TABLES};
use lanradio_media::text::as_text;
use lanradio_timetable::Timetable;
use lanradio_timetable::sounds::{MAX_COPIES, Recording};
use lanradio_wire::clip;
use lanradio_wire::site::{Key, MAX_KEY_BYTES, MAX_VALUE_BYTES, Value};

/// The largest backup: full playlists and a full timetable, and the sounds in base64.
pub(super) const MAX_BACKUP_BYTES: usize = 64 << 20;

/// Every backup begins with its version, but a shell may have saved it in any encoding.
pub(super) const KIND: FileKind = FileKind {
    name: "a backup of a site",
    matches: |head| {
        let text = as_text(head);
        text.trim_start().starts_with('{') && text.contains("\"lanradio_site\"")
    },
};

const FORMAT: u32 = 3;
const LEFT_OUT: &str = "left_out";
const SONGS: &str = "songs";
const SOUND_FILES: &str = "sound_files";
/// The bytes of a sound that fill one value in base64.
const PIECE_BYTES: usize = MAX_VALUE_BYTES / 4 * 3;
/// The longest playlist or address that is read. The site's own limits are lower.
const MAX_SAVED_BYTES: usize = 1 << 20;

type Table = BTreeMap<String, BTreeMap<String, Scalar>>;

/// The version of the format, and the tables of the site.
#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(super) struct Backup {
    /// The version of the format.
    lanradio_site: u32,
    #[serde(flatten)]
    tables: BTreeMap<String, Table>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[cfg_attr(test, schemars(skip))]
    songs: BTreeMap<String, SongRow>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[cfg_attr(test, schemars(skip))]
    sound_files: BTreeMap<String, SoundRow>,
}

/// Only the version of a backup, so that it can be read whatever else the file holds.
#[derive(Deserialize)]
struct Version {
    lanradio_site: u32,
}

#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema), schemars(rename = "BackupValue"))]
#[serde(untagged)]
enum Scalar {
    Flag(bool),
    Number(i64),
    Text(String),
}

#[derive(Default, Serialize)]
struct SongRow {
    title: String,
    artist: String,
    fingerprint: String,
}

/// A sound, whose columns `p0000`, `p0001`, … are the pieces of its file.
struct SoundRow(Recording);

/// A backup that is being read.
#[derive(Default)]
struct Reading {
    contents: Contents,
    songs: BTreeMap<String, SongRow>,
    /// The pieces of each sound, by their numbers.
    sounds: BTreeMap<String, BTreeMap<u16, Vec<u8>>>,
}

/// Why a backup cannot be restored.
#[derive(Debug, thiserror::Error)]
pub(super) enum BackupError {
    #[error("this is not a backup of a site: {0}; use a file that lanradio has exported")]
    Malformed(#[from] serde_json::Error),
    #[error("this file is empty; choose the backup again, or make a new one")]
    Empty,
    #[error("this backup comes from a newer lanradio; update this computer")]
    Newer,
    #[error("this is larger than any backup; use a file that lanradio has exported")]
    TooLarge,
    #[error("a name or value in the table {0} is too long; compare it with a new backup")]
    TooLong(String),
    #[error("the row {row} of the table {table} is invalid; compare it with a new backup")]
    Invalid { table: String, row: String },
}

/// The text of a backup.
pub(super) fn write(contents: Contents) -> String {
    let notes = contents.left_out.iter().map(|(topic, note)| {
        (
            Key::new(LEFT_OUT, topic, "note"),
            Value::Text(clip(note, MAX_VALUE_BYTES).into()),
        )
    });
    let mut tables: BTreeMap<String, Table> = BTreeMap::new();
    for (key, value) in contents.values.into_iter().chain(notes) {
        let scalar = match value {
            Value::Flag(flag) => Scalar::Flag(flag),
            Value::Number(number) => Scalar::Number(number),
            Value::Text(text) => Scalar::Text(text),
        };
        let row = tables.entry(key.table).or_default().entry(key.row);
        row.or_default().insert(key.column, scalar);
    }
    let songs = contents.songs.iter().map(|(id, song)| {
        let row = SongRow {
            title: song.title.to_string(),
            artist: song.artist.to_string(),
            fingerprint: song.fingerprint(),
        };
        (id.to_string(), row)
    });
    let sounds = contents.sounds.into_iter();
    let backup = Backup {
        lanradio_site: FORMAT,
        tables,
        songs: songs.collect(),
        sound_files: sounds
            .map(|sound| (sound.id().to_string(), SoundRow(sound)))
            .collect(),
    };
    serde_json::to_string_pretty(&backup).unwrap_or_default() + "\n"
}

/// Reads a backup of this release or an earlier one.
pub(super) fn parse(text: &[u8]) -> Result<Contents, BackupError> {
    if text.trim_ascii().is_empty() {
        return Err(BackupError::Empty);
    }
    if text.len() > MAX_BACKUP_BYTES {
        return Err(BackupError::TooLarge);
    }
    if serde_json::from_slice::<Version>(text)?.lanradio_site > FORMAT {
        return Err(BackupError::Newer);
    }
    let mut reading = Reading::default();
    values::read(text, |key, value| reading.take(key, value))?;
    reading.finish()
}

impl Serialize for SoundRow {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let file = self.0.to_file();
        let pieces = file.chunks(PIECE_BYTES).enumerate();
        serializer.collect_map(
            pieces.map(|(at, piece)| (format!("p{at:04}"), BASE64_STANDARD.encode(piece))),
        )
    }
}

impl Reading {
    /// Takes one value. As in the document's tables, an unknown column is no error.
    fn take(&mut self, key: Key, value: Value) -> Result<(), BackupError> {
        check_length(&key, &value)?;
        match (key.table.as_str(), value) {
            (SONGS, Value::Text(text)) => {
                let song = self.songs.entry(key.row).or_default();
                match key.column.as_str() {
                    "title" => song.title = text,
                    "artist" => song.artist = text,
                    "fingerprint" => song.fingerprint = text,
                    _ => {}
                }
            }
            (SOUND_FILES, Value::Text(text)) => {
                if let Some(at) = key.column.strip_prefix('p').and_then(|at| at.parse().ok()) {
                    let piece = BASE64_STANDARD
                        .decode(text)
                        .map_err(|_| invalid(SOUND_FILES, &key.row))?;
                    self.sounds.entry(key.row).or_default().insert(at, piece);
                }
            }
            (LEFT_OUT, Value::Text(note)) => drop(self.contents.left_out.insert(key.row, note)),
            (table, value) => {
                if TIMETABLE_TABLES.contains(&table) && !Timetable::is_valid(&key, &value) {
                    return Err(invalid(table, &key.row));
                }
                self.contents.values.push((key, value));
            }
        }
        let fits = self.contents.values.len() + self.contents.left_out.len() <= MAX_FIELDS
            && self.songs.len() <= MAX_FORMER_SONGS
            && self.sounds.len() <= MAX_COPIES;
        fits.then_some(()).ok_or(BackupError::TooLarge)
    }

    fn finish(self) -> Result<Contents, BackupError> {
        let songs = self.songs.into_iter().map(|(id, row)| {
            let song = FormerSong::parse(&row.title, &row.artist, &row.fingerprint);
            id.parse().ok().zip(song).ok_or_else(|| invalid(SONGS, &id))
        });
        let sounds = self.sounds.into_iter().map(|(id, pieces)| {
            let sound = Recording::parse(&Vec::from_iter(pieces.into_values()).concat());
            sound
                .filter(|sound| sound.id().to_string() == id)
                .ok_or_else(|| invalid(SOUND_FILES, &id))
        });
        Ok(Contents {
            songs: songs.collect::<Result<_, _>>()?,
            sounds: sounds.collect::<Result<_, _>>()?,
            ..self.contents
        })
    }
}

fn check_length(key: &Key, value: &Value) -> Result<(), BackupError> {
    // Playlists and radios take several fields.
    let max_bytes = if Saved::has_key(key) {
        MAX_SAVED_BYTES
    } else {
        MAX_VALUE_BYTES
    };
    let is_too_long = matches!(value, Value::Text(text) if text.len() > max_bytes);
    if is_too_long || key.table.len() + key.row.len() + key.column.len() > MAX_KEY_BYTES {
        return Err(BackupError::TooLong(clip(&key.table, MAX_KEY_BYTES).into()));
    }
    Ok(())
}

fn invalid(table: &str, row: &str) -> BackupError {
    BackupError::Invalid {
        table: table.into(),
        row: row.into(),
    }
}
