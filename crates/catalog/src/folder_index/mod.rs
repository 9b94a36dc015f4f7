//! The immutable index of one offered folder, and its serialised form.
//!
//! The bytes are a version line followed by a [`Table`] in postcard, whose locators also carry the [`Supplement`]. Songs are sorted by id,
//! so equal contents give equal bytes.

pub(crate) mod builder;
pub(crate) mod limits;
pub(crate) mod playlist_file;
mod supplement;
#[cfg(test)]
mod tests;

use std::fmt;
use std::ops::Range;

use serde::{Deserialize, Serialize};

use crate::ids::{FolderIndexId, LOCATION_BITS, SongId};
use crate::record::{PlaylistRecord, Record};
use crate::text::{join, printable, search_key};
use crate::texts::Texts;
use limits::{MAX_INDEX_BYTES, MAX_INDEX_SONGS, MAX_NAME_BYTES, MAX_PATH_BYTES, MAX_TEXT_BYTES};
use limits::{is_folder, is_name};
use playlist_file::PlaylistFile;
use supplement::Supplement;

const VERSION_LINE: &[u8] = b"lanradio volume 1\n";

/// The songs and playlist files of one offered folder or list of files.
#[derive(PartialEq, Eq)]
pub struct FolderIndex {
    pub(crate) table: Table,
    pub(crate) supplement: Supplement,
    pub(crate) keys: Keys,
    digest: u64,
}

/// An error in parsing a folder index, or in adding a record to one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum FolderIndexError {
    /// The version line is missing or unknown.
    #[error("it is not a library index of this version of lanradio")]
    Version,
    /// A limit is exceeded.
    #[error(
        "a library folder can have at most {MAX_INDEX_SONGS} songs; offer its subfolders separately"
    )]
    TooLarge,
    /// The contents are truncated or inconsistent.
    #[error("the library index is damaged")]
    Damaged,
    /// A path is empty, too long or too deep, or contains `.` or `..`.
    #[error("a path cannot be shown in the library; shorten it")]
    Path,
}

/// The part of a folder index that every release reads. Its layout and its limits must never change.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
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
    has_embedded_artwork: bool,
    has_artwork_file: bool,
}

/// The search keys of a table's texts, with the same indexes. Each node derives them, so they can change between versions.
#[derive(PartialEq, Eq)]
pub(crate) struct Keys {
    pub(crate) folders: Texts,
    /// Indexed like [`FolderIndex::name`].
    pub(crate) names: Texts,
    pub(crate) titles: Texts,
    /// The words of each file name that are not in the song's title.
    pub(crate) file_names: Texts,
}

impl FolderIndex {
    /// Reads what [`FolderIndex::to_bytes`] wrote.
    ///
    /// # Errors
    /// If the bytes are of another version, too large or damaged.
    pub fn from_bytes(bytes: &[u8]) -> Result<FolderIndex, FolderIndexError> {
        let body = bytes.strip_prefix(VERSION_LINE);
        let body = body.ok_or(FolderIndexError::Version)?;
        if bytes.len() > MAX_INDEX_BYTES {
            return Err(FolderIndexError::TooLarge);
        }
        let Ok((mut table, [])) = postcard::take_from_bytes::<Table>(body) else {
            return Err(FolderIndexError::Damaged);
        };
        table.check()?;
        let (supplement, locators) =
            Supplement::detach(&table.locators).ok_or(FolderIndexError::Damaged)?;
        if !supplement.is_valid(table.rows.len(), table.names.len()) {
            return Err(FolderIndexError::Damaged);
        }
        table.locators = locators;
        Ok(FolderIndex::of(table, supplement))
    }

    /// Serialises the folder index for sending or storing.
    pub fn to_bytes(&self) -> Vec<u8> {
        self.table.to_bytes(&self.supplement)
    }

    /// The folder index's id, which identifies the folder and does not depend on its contents.
    pub fn id(&self) -> FolderIndexId {
        FolderIndexId(self.table.id)
    }

    /// A hash of [`FolderIndex::to_bytes`].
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
        self.row_of(song).map(|row| self.record_in(row))
    }

    /// Copies of all its records, by id.
    pub fn records(&self) -> impl ExactSizeIterator<Item = Record> {
        (0..self.len() as u32).map(|row| self.record_in(row))
    }

    /// A copy of the record of the playlist file with this path.
    pub fn playlist(&self, path: &str) -> Option<PlaylistRecord> {
        let playlists = &self.supplement.playlists;
        let path = printable(path);
        let found = playlists.binary_search_by(|playlist| playlist.path.as_str().cmp(&path));
        found.ok().map(|at| playlists[at].record())
    }

    /// Copies of the records of all its playlist files, by path.
    pub fn playlists(&self) -> impl ExactSizeIterator<Item = PlaylistRecord> {
        self.supplement.playlists.iter().map(PlaylistFile::record)
    }

    /// A tag of the table, or with a higher index one of the [values](Volume::values) of such a tag.
    pub(crate) fn name(&self, index: u32) -> &str {
        match index.checked_sub(self.table.names.len()) {
            None => self.table.names.get(index),
            Some(value) => self.supplement.values.texts.get(value),
        }
    }

    /// The indexes of the names that a tag consists of. There are none unless it has several values.
    pub(crate) fn values(&self, tag: u32) -> Range<u32> {
        let values = self.supplement.values.of(tag);
        let first = self.table.names.len();
        first + values.start..first + values.end
    }

    fn record_in(&self, index: u32) -> Record {
        let (table, supplement) = (&self.table, &self.supplement);
        let row = &table.rows[index as usize];
        let name = |name| self.name(name).to_owned();
        let values = |tag| self.values(tag).map(name).collect();
        Record {
            id: SongId(row.id),
            source: row.source(),
            path: join(table.folders.get(row.folder), table.file_names.get(index)),
            locator: table.locators.get(index).to_owned(),
            title: table.titles.get(index).to_owned(),
            artist: name(row.artist),
            artists: values(row.artist),
            album: name(row.album),
            album_artist: name(row.album_artist),
            album_artists: values(row.album_artist),
            is_compilation: supplement.compilations.get(index),
            genre: name(row.genre),
            genres: values(row.genre),
            date: name(row.date),
            disc: (row.disc > 0).then_some(row.disc),
            track: (row.track > 0).then_some(row.track),
            frames: row.frames.into(),
            modified_s: row.modified_s,
            bytes: supplement.sizes.get(index),
            stamp: supplement.stamps.get(index),
            has_embedded_artwork: row.has_embedded_artwork,
            has_artwork_file: row.has_artwork_file,
        }
    }

    pub(crate) fn row_of(&self, song: SongId) -> Option<u32> {
        let found = self.table.rows.binary_search_by_key(&song.0, |row| row.id);
        found.ok().map(|row| row as u32)
    }

    fn of(mut table: Table, mut supplement: Supplement) -> FolderIndex {
        table.shrink_to_fit();
        supplement.shrink_to_fit();
        let digest = crate::ids::hash(&table.to_bytes(&supplement));
        let keys = Keys::of(&table, &supplement);
        FolderIndex {
            table,
            supplement,
            keys,
            digest,
        }
    }
}

impl fmt::Debug for FolderIndex {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            formatter,
            "FolderIndex({}, {} songs)",
            self.id(),
            self.len()
        )
    }
}

impl Row {
    pub(crate) fn source(&self) -> u64 {
        u64::from(self.state) << LOCATION_BITS | SongId(self.id).location()
    }

    pub(crate) fn has_artwork(&self) -> bool {
        self.has_embedded_artwork || self.has_artwork_file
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
    fn to_bytes(&self, supplement: &Supplement) -> Vec<u8> {
        let carriers = supplement.attach(&self.locators);
        let capacity = self.text_bytes() + carriers.bytes() + 64 * (self.rows.len() + 1);
        let mut bytes = Vec::with_capacity(capacity);
        bytes.extend(VERSION_LINE);
        let fields = (
            self.id,
            &self.folders,
            &self.names,
            &self.file_names,
            &self.titles,
            &carriers,
            &self.rows,
        );
        // Writing numbers and strings to a vector cannot fail.
        _ = postcard::to_extend(&fields, &mut bytes);
        bytes
    }

    /// Checks everything that the rest of the crate relies on.
    fn check(&self) -> Result<(), FolderIndexError> {
        let songs = self.rows.len();
        if songs > MAX_INDEX_SONGS || self.text_bytes() > MAX_TEXT_BYTES {
            return Err(FolderIndexError::TooLarge);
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
            return Err(FolderIndexError::Damaged);
        }
        let has_paths = self.folders.iter().all(is_folder) && self.file_names.iter().all(is_name);
        has_paths.then_some(()).ok_or(FolderIndexError::Path)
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
    fn of(table: &Table, supplement: &Supplement) -> Keys {
        let titles: Texts = table.titles.iter().map(search_key).collect();
        let further_words = |(name, title): (&str, &str)| {
            let key = search_key(&name.replace('.', " "));
            let words = key.split(' ').filter(|word| !title.contains(word));
            words.collect::<Vec<_>>().join(" ")
        };
        let file_names = table.file_names.iter().zip(titles.iter());
        let folders = table.folders.iter().map(|path| path.replace('/', " "));
        let names = table.names.iter().chain(supplement.values.texts.iter());
        Keys {
            folders: folders.map(|words| search_key(&words)).collect(),
            names: names.map(search_key).collect(),
            file_names: file_names.map(further_words).collect(),
            titles,
        }
    }
}
