//! The immutable index of one offered folder, and its serialised form.
//!
//! The bytes are a version line followed by a [`Table`] in postcard. Songs are sorted by id, so equal contents give equal bytes.

pub(crate) mod builder;
#[cfg(test)]
mod tests;

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::ids::{LOCATION_BITS, SongId, VolumeId};
use crate::record::Record;
use crate::text::search_key;
use crate::texts::Texts;

/// The maximum number of songs in one volume: twice the capacity of a queue.
pub const MAX_VOLUME_SONGS: usize = 200_000;
/// The maximum size of a serialised volume: its text, plus at most 100 bytes of numbers for each song.
pub const MAX_VOLUME_BYTES: usize = 64 << 20;

const VERSION_LINE: &[u8] = b"lanradio volume 1\n";
/// The maximum total size of a volume's text.
const MAX_TEXT_BYTES: usize = 40 << 20;
/// The maximum length of a tag. The tag reader's own limit is lower.
const MAX_NAME_BYTES: usize = 256;
/// The maximum length of a folder's path, a file name or a locator: Linux's longest path, with every byte escaped.
const MAX_PATH_BYTES: usize = 3 * 4096;
/// The maximum number of components in a folder's path.
const MAX_DEPTH: usize = 32;

/// The songs of one offered folder or list of files.
#[derive(PartialEq, Eq)]
pub struct Volume {
    pub(crate) table: Table,
    pub(crate) keys: Keys,
    digest: u64,
}

/// An error in parsing a volume, or in adding a record to one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum VolumeError {
    /// The version line is missing or unknown.
    #[error("it is not a library index of this version of lanradio")]
    Version,
    /// A limit is exceeded.
    #[error(
        "a library folder can have at most {MAX_VOLUME_SONGS} songs; offer its subfolders separately"
    )]
    TooLarge,
    /// The contents are truncated or inconsistent.
    #[error("the library index is damaged")]
    Damaged,
    /// A path is empty, too long or too deep, or contains `.` or `..`.
    #[error("a path cannot be shown in the library; shorten it")]
    Path,
}

/// The part of a volume that is sent and stored.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Table {
    id: u64,
    /// The distinct paths of folders.
    pub(crate) folders: Texts,
    /// The distinct artists, albums, genres and dates.
    pub(crate) names: Texts,
    /// The file name of each row. `titles` and `locators` are indexed by row too.
    pub(crate) file_names: Texts,
    pub(crate) titles: Texts,
    locators: Texts,
    pub(crate) rows: Vec<Row>,
}

/// The fixed-size fields of one song.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Row {
    pub(crate) id: u64,
    pub(crate) modified_s: i64,
    /// The upper bits of the source.
    state: u32,
    pub(crate) frames: u32,
    /// An index into [`Table::folders`].
    pub(crate) folder: u32,
    /// An index into [`Table::names`], like `album`, `album_artist`, `genre` and `date`.
    pub(crate) artist: u32,
    pub(crate) album: u32,
    pub(crate) album_artist: u32,
    pub(crate) genre: u32,
    pub(crate) date: u32,
    /// The disc number, or 0 if there is none. `track` uses 0 in the same way.
    pub(crate) disc: u16,
    pub(crate) track: u16,
    has_embedded_cover: bool,
    has_cover_file: bool,
}

/// The search keys of a table's texts, with the same indexes. Each node derives them, so they can change between versions.
#[derive(PartialEq, Eq)]
pub(crate) struct Keys {
    pub(crate) folders: Texts,
    pub(crate) names: Texts,
    pub(crate) titles: Texts,
    /// The words of each file name that are not in the song's title.
    pub(crate) file_names: Texts,
}

impl Volume {
    /// Reads what [`Volume::to_bytes`] wrote.
    ///
    /// # Errors
    /// If the bytes are of another version, too large or damaged.
    pub fn from_bytes(bytes: &[u8]) -> Result<Volume, VolumeError> {
        let body = bytes.strip_prefix(VERSION_LINE);
        let body = body.ok_or(VolumeError::Version)?;
        if bytes.len() > MAX_VOLUME_BYTES {
            return Err(VolumeError::TooLarge);
        }
        let Ok((table, [])) = postcard::take_from_bytes::<Table>(body) else {
            return Err(VolumeError::Damaged);
        };
        table.check()?;
        Ok(Volume::of(table))
    }

    /// Serialises the volume for sending or storing.
    pub fn to_bytes(&self) -> Vec<u8> {
        self.table.to_bytes()
    }

    /// The volume's id, which identifies the folder and does not depend on its contents.
    pub fn id(&self) -> VolumeId {
        VolumeId(self.table.id)
    }

    /// A hash of [`Volume::to_bytes`].
    pub fn digest(&self) -> u64 {
        self.digest
    }

    /// The number of songs.
    pub fn len(&self) -> usize {
        self.table.rows.len()
    }

    /// True if it has no songs.
    pub fn is_empty(&self) -> bool {
        self.table.rows.is_empty()
    }

    /// The ids of its songs, in ascending order.
    pub fn ids(&self) -> impl ExactSizeIterator<Item = SongId> {
        self.table.rows.iter().map(|row| SongId(row.id))
    }

    /// True if it has this song.
    pub fn contains(&self, song: SongId) -> bool {
        self.row_of(song).is_some()
    }

    /// True if it has this song as an upload that its computer keeps on disk.
    pub fn is_uploaded(&self, song: SongId) -> bool {
        self.row_of(song)
            .is_some_and(|row| self.table.locators.get(row).starts_with(Record::UPLOADED))
    }

    /// A copy of a song's record.
    pub fn record(&self, song: SongId) -> Option<Record> {
        self.row_of(song).map(|row| self.table.record(row))
    }

    /// Copies of all its records, by id.
    pub fn records(&self) -> impl ExactSizeIterator<Item = Record> {
        (0..self.len() as u32).map(|row| self.table.record(row))
    }

    fn row_of(&self, song: SongId) -> Option<u32> {
        let found = self.table.rows.binary_search_by_key(&song.0, |row| row.id);
        found.ok().map(|row| row as u32)
    }

    fn of(mut table: Table) -> Volume {
        table.shrink_to_fit();
        let digest = crate::ids::hash(&table.to_bytes());
        let keys = Keys::of(&table);
        Volume {
            table,
            keys,
            digest,
        }
    }
}

impl fmt::Debug for Volume {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "Volume({}, {} songs)", self.id(), self.len())
    }
}

impl Row {
    pub(crate) fn source(&self) -> u64 {
        u64::from(self.state) << LOCATION_BITS | SongId(self.id).location()
    }

    pub(crate) fn has_cover(&self) -> bool {
        self.has_embedded_cover || self.has_cover_file
    }

    fn names_mut(&mut self) -> [&mut u32; 5] {
        [
            &mut self.artist,
            &mut self.album,
            &mut self.album_artist,
            &mut self.genre,
            &mut self.date,
        ]
    }
}

impl Table {
    fn to_bytes(&self) -> Vec<u8> {
        let mut bytes = Vec::with_capacity(self.text_bytes() + 64 * (self.rows.len() + 1));
        bytes.extend(VERSION_LINE);
        // Writing numbers and strings to a vector cannot fail.
        postcard::to_io(self, bytes).unwrap_or_default()
    }

    fn record(&self, index: u32) -> Record {
        let row = &self.rows[index as usize];
        let name = |name| self.names.get(name).to_owned();
        Record {
            id: SongId(row.id),
            source: row.source(),
            path: join(self.folders.get(row.folder), self.file_names.get(index)),
            locator: self.locators.get(index).to_owned(),
            title: self.titles.get(index).to_owned(),
            artist: name(row.artist),
            album: name(row.album),
            album_artist: name(row.album_artist),
            genre: name(row.genre),
            date: name(row.date),
            disc: (row.disc > 0).then_some(row.disc),
            track: (row.track > 0).then_some(row.track),
            frames: row.frames.into(),
            modified_s: row.modified_s,
            has_embedded_cover: row.has_embedded_cover,
            has_cover_file: row.has_cover_file,
        }
    }

    /// Checks everything that the rest of the crate relies on.
    fn check(&self) -> Result<(), VolumeError> {
        let songs = self.rows.len();
        if songs > MAX_VOLUME_SONGS || self.text_bytes() > MAX_TEXT_BYTES {
            return Err(VolumeError::TooLarge);
        }
        let is_valid_row = |mut row: Row| {
            row.folder < self.folders.len()
                && row.names_mut().iter().all(|name| **name < self.names.len())
        };
        let per_row = [&self.file_names, &self.titles, &self.locators];
        let is_valid = per_row.iter().all(|texts| texts.len() as usize == songs)
            && self.folders.len() as usize <= songs
            && self.names.len() as usize <= 5 * songs
            && self.texts().into_iter().all(Texts::is_valid)
            && self.rows.is_sorted_by(|a, b| a.id < b.id)
            && self.rows.iter().copied().all(is_valid_row)
            && self
                .names
                .iter()
                .chain(self.titles.iter())
                .all(|name| name.len() <= MAX_NAME_BYTES)
            && self
                .locators
                .iter()
                .all(|locator| locator.len() <= MAX_PATH_BYTES);
        if !is_valid {
            return Err(VolumeError::Damaged);
        }
        let has_paths = self.folders.iter().all(is_folder) && self.file_names.iter().all(is_name);
        has_paths.then_some(()).ok_or(VolumeError::Path)
    }

    fn texts(&self) -> [&Texts; 5] {
        [
            &self.folders,
            &self.names,
            &self.file_names,
            &self.titles,
            &self.locators,
        ]
    }

    fn text_bytes(&self) -> usize {
        self.texts().into_iter().map(Texts::bytes).sum()
    }

    fn shrink_to_fit(&mut self) {
        self.folders.shrink_to_fit();
        self.names.shrink_to_fit();
        self.file_names.shrink_to_fit();
        self.titles.shrink_to_fit();
        self.locators.shrink_to_fit();
        self.rows.shrink_to_fit();
    }
}

impl Keys {
    fn of(table: &Table) -> Keys {
        let titles: Texts = table.titles.iter().map(search_key).collect();
        let further_words = |(name, title): (&str, &str)| {
            let key = search_key(&name.replace('.', " "));
            let words = key.split(' ').filter(|word| !title.contains(word));
            words.collect::<Vec<_>>().join(" ")
        };
        let file_names = table.file_names.iter().zip(titles.iter());
        let folders = table.folders.iter().map(|path| path.replace('/', " "));
        Keys {
            folders: folders.map(|words| search_key(&words)).collect(),
            names: table.names.iter().map(search_key).collect(),
            file_names: file_names.map(further_words).collect(),
            titles,
        }
    }
}

/// The path of `name` within `folder`, which is empty for the root.
pub(crate) fn join(folder: &str, name: &str) -> String {
    match folder {
        "" => name.to_owned(),
        _ => [folder, name].join("/"),
    }
}

/// The folder and the name in a path.
pub(crate) fn split(path: &str) -> (&str, &str) {
    path.rsplit_once('/').unwrap_or(("", path))
}

fn is_folder(path: &str) -> bool {
    let fits = path.len() <= MAX_PATH_BYTES && path.split('/').count() <= MAX_DEPTH;
    path.is_empty() || (fits && path.split('/').all(is_name))
}

fn is_name(name: &str) -> bool {
    !matches!(name, "" | "." | "..") && !name.contains('/') && name.len() <= MAX_PATH_BYTES
}
