//! Packing of records into a volume.

use std::borrow::Cow;
use std::collections::BTreeMap;

use super::{MAX_NAME_BYTES, MAX_PATH_BYTES, MAX_TEXT_BYTES, MAX_VOLUME_SONGS};
use super::{Row, Table, Volume, VolumeError, is_folder, is_name, split};
use crate::ids::{LOCATION_BITS, VolumeId};
use crate::record::Record;
use crate::text::cut;
use crate::texts::Texts;

/// Collects records, and stores them almost as compactly as a volume does.
#[derive(Clone, Debug)]
pub struct VolumeBuilder {
    table: Table,
    folders: BTreeMap<Box<str>, u32>,
    names: BTreeMap<Box<str>, u32>,
}

impl VolumeBuilder {
    /// Starts an empty volume.
    pub fn new(id: VolumeId) -> VolumeBuilder {
        VolumeBuilder {
            table: Table {
                id: id.0,
                ..Table::default()
            },
            folders: BTreeMap::new(),
            names: BTreeMap::new(),
        }
    }

    /// Adds a song. Control characters become spaces, long tags are cut, and the file's name stands in for a missing title.
    ///
    /// # Errors
    /// [`VolumeError::TooLarge`] if the volume is full, or [`VolumeError::Path`]. The song is then left out.
    pub fn push(&mut self, record: &Record) -> Result<(), VolumeError> {
        let path = printable(&record.path);
        let locator = printable(&record.locator);
        let (folder, file_name) = split(&path);
        if !is_folder(folder) || !is_name(file_name) || locator.len() > MAX_PATH_BYTES {
            return Err(VolumeError::Path);
        }
        let table = &mut self.table;
        let text_bytes = table.text_bytes() + path.len() + locator.len() + 6 * MAX_NAME_BYTES;
        if table.rows.len() == MAX_VOLUME_SONGS || text_bytes > MAX_TEXT_BYTES {
            return Err(VolumeError::TooLarge);
        }
        let mut name = |text: &str| {
            let text = printable(cut(text, MAX_NAME_BYTES));
            intern(&mut self.names, &mut table.names, &text)
        };
        table.rows.push(Row {
            id: record.id.0,
            modified_s: record.modified_s,
            state: (record.source >> LOCATION_BITS) as u32,
            // More than 32 bits would be years, which only a damaged header claims.
            frames: u32::try_from(record.frames).unwrap_or(0),
            folder: intern(&mut self.folders, &mut table.folders, folder),
            artist: name(&record.artist),
            album: name(&record.album),
            album_artist: name(&record.album_artist),
            genre: name(&record.genre),
            date: name(&record.date),
            disc: record.disc.unwrap_or(0),
            track: record.track.unwrap_or(0),
            has_embedded_cover: record.has_embedded_cover,
            has_cover_file: record.has_cover_file,
        });
        let title = match record.title.as_str() {
            "" => file_name,
            title => title,
        };
        table.titles.push(&printable(cut(title, MAX_NAME_BYTES)));
        table.file_names.push(file_name);
        table.locators.push(&locator);
        Ok(())
    }

    /// The number of records so far.
    pub fn len(&self) -> usize {
        self.table.rows.len()
    }

    /// True if there are no records yet.
    pub fn is_empty(&self) -> bool {
        self.table.rows.is_empty()
    }

    /// Builds a volume from the records so far. Their order does not matter, except that the first record wins if several share an id.
    pub fn build(&self) -> Volume {
        let from = &self.table;
        let mut order: Vec<u32> = (0..from.rows.len() as u32).collect();
        order.sort_by_key(|index| from.rows[*index as usize].id);
        order.dedup_by_key(|index| from.rows[*index as usize].id);
        let mut table = Table {
            id: from.id,
            rows: Vec::with_capacity(order.len()),
            ..Table::default()
        };
        // Shared texts are numbered again in the order of the rows.
        let mut folders = vec![None; from.folders.len() as usize];
        let mut names = vec![None; from.names.len() as usize];
        for index in order {
            let mut row = from.rows[index as usize];
            let copy = || table.folders.push(from.folders.get(row.folder));
            row.folder = *folders[row.folder as usize].get_or_insert_with(copy);
            for name in row.names_mut() {
                let copy = || table.names.push(from.names.get(*name));
                *name = *names[*name as usize].get_or_insert_with(copy);
            }
            table.rows.push(row);
            table.file_names.push(from.file_names.get(index));
            table.titles.push(from.titles.get(index));
            table.locators.push(from.locators.get(index));
        }
        Volume::of(table)
    }
}

/// The index of `text` in `texts`, to which it is added if it is new.
fn intern(known: &mut BTreeMap<Box<str>, u32>, texts: &mut Texts, text: &str) -> u32 {
    if let Some(index) = known.get(text) {
        return *index;
    }
    let index = texts.push(text);
    known.insert(text.into(), index);
    index
}

/// Replaces control characters with spaces. A line break in a file name would end a line of MPD's protocol, and an escape sequence would
/// reach the user's terminal.
fn printable(text: &str) -> Cow<'_, str> {
    if text.contains(char::is_control) {
        text.replace(char::is_control, " ").into()
    } else {
        text.into()
    }
}
