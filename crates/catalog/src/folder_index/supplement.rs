//! The part of a folder index that was added after its table's layout was fixed.
//!
//! The supplement is text at the end of the locators. A stored folder index thus keeps its form and its digest, whether or not it has one.
//!
//! The supplement is a map of numbered sections. To add a fact, add a section: a folder index without it reads as the default, and a node
//! keeps the sections that it does not know.

use std::collections::BTreeMap;
use std::ops::Range;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::limits::{MAX_NAME_BYTES, MAX_PATH_BYTES, MAX_PLAYLISTS, MAX_VALUES};
use super::playlist_file::PlaylistFile;
use crate::text::cut;
use crate::texts::Texts;

/// Separates a locator from the piece of the supplement that follows it. It is a noncharacter, and the builder refuses a locator that has
/// it.
pub(super) const MARK: char = '\u{FDD0}';
/// A byte that is not printable ASCII is written as the character at this offset.
const ESCAPES: u32 = 0x100;

// The numbers of the sections.
const SIZES: u16 = 1;
const STAMPS: u16 = 2;
const COMPILATIONS: u16 = 3;
const VALUES: u16 = 4;
const PLAYLISTS: u16 = 5;

type Sections = BTreeMap<u16, Vec<u8>>;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Supplement {
    pub(crate) sizes: Column<u64>,
    pub(crate) stamps: Column<u32>,
    pub(crate) compilations: Column<bool>,
    pub(crate) values: Values,
    /// Sorted by path.
    pub(crate) playlists: Vec<PlaylistFile>,
    /// The sections of later releases.
    unknown: Sections,
}

/// One fact about each row. The rows beyond its end have the default.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Column<T>(Vec<T>);

/// The single values of the tags that have several, such as the two artists of a duet.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Values {
    pub(crate) texts: Texts,
    /// For each text, the index of the whole tag among the table's names. It is sorted.
    tags: Vec<u32>,
}

impl Supplement {
    /// Separates the supplement from the locators that carry it. `None` unless they are just as [`Supplement::attach`] writes them.
    pub(super) fn detach(carriers: &Texts) -> Option<(Supplement, Texts)> {
        let mut locators = Texts::default();
        let mut bytes = Vec::new();
        for carrier in carriers.iter() {
            let (locator, piece) = carrier.split_once(MARK).unwrap_or((carrier, ""));
            locators.push(locator);
            bytes.extend(piece.chars().map(|c| (u32::from(c) % ESCAPES) as u8));
        }
        let supplement = Supplement::from_bytes(&bytes)?;
        (supplement.attach(&locators) == *carriers).then_some((supplement, locators))
    }

    /// The locators with the supplement appended. Each is filled up before the next one is used.
    pub(super) fn attach(&self, locators: &Texts) -> Texts {
        let text = text_of(&self.to_bytes());
        let mut rest = text.as_str();
        let carrier = |locator: &str| {
            let piece = cut(rest, room_after(locator));
            rest = &rest[piece.len()..];
            match piece {
                "" => locator.to_owned(),
                _ => format!("{locator}{MARK}{piece}"),
            }
        };
        locators.iter().map(carrier).collect()
    }

    /// The bytes that it takes as text.
    pub(super) fn text_bytes(&self) -> usize {
        text_of(&self.to_bytes()).len()
    }

    /// Checks everything that the rest of the crate relies on, for a table with this many rows and names.
    pub(super) fn is_valid(&self, rows: usize, names: u32) -> bool {
        let columns = [
            self.sizes.0.len(),
            self.stamps.0.len(),
            self.compilations.0.len(),
        ];
        columns.iter().all(|length| *length <= rows)
            && self.values.is_valid(names)
            && self.playlists.len() <= MAX_PLAYLISTS
            && self.playlists.is_sorted_by(|a, b| a.path < b.path)
            && self.playlists.iter().all(PlaylistFile::is_valid)
    }

    pub(super) fn shrink_to_fit(&mut self) {
        self.sizes.0.shrink_to_fit();
        self.stamps.0.shrink_to_fit();
        self.compilations.0.shrink_to_fit();
        self.values.texts.shrink_to_fit();
        self.values.tags.shrink_to_fit();
        self.playlists.shrink_to_fit();
    }

    fn from_bytes(bytes: &[u8]) -> Option<Supplement> {
        let mut sections: Sections = match bytes {
            [] => Sections::new(),
            _ => postcard::from_bytes(bytes).ok()?,
        };
        Some(Supplement {
            sizes: take(&mut sections, SIZES)?,
            stamps: take(&mut sections, STAMPS)?,
            compilations: take(&mut sections, COMPILATIONS)?,
            values: take(&mut sections, VALUES)?,
            playlists: take(&mut sections, PLAYLISTS)?,
            unknown: sections,
        })
    }

    fn to_bytes(&self) -> Vec<u8> {
        let mut sections = self.unknown.clone();
        put(&mut sections, SIZES, &self.sizes);
        put(&mut sections, STAMPS, &self.stamps);
        put(&mut sections, COMPILATIONS, &self.compilations);
        put(&mut sections, VALUES, &self.values);
        put(&mut sections, PLAYLISTS, &self.playlists);
        if sections.is_empty() {
            Vec::new()
        } else {
            bytes_of(&sections)
        }
    }
}

impl<T: Copy + Default + PartialEq> Column<T> {
    pub(crate) fn get(&self, row: u32) -> T {
        self.0.get(row as usize).copied().unwrap_or_default()
    }

    /// Sets the value of a row that comes after all those set so far.
    pub(super) fn push(&mut self, row: u32, value: T) {
        if value != T::default() {
            self.0.resize(row as usize, T::default());
            self.0.push(value);
        }
    }
}

impl Values {
    /// The indexes of a tag's values among `texts`. There are none unless it has several.
    pub(crate) fn of(&self, tag: u32) -> Range<u32> {
        let start = self.tags.partition_point(|other| *other < tag);
        let count = self.tags[start..].iter().take_while(|other| **other == tag);
        start as u32..(start + count.count()) as u32
    }

    /// Adds a value to the latest tag, or to a later one.
    pub(super) fn push(&mut self, tag: u32, text: &str) {
        self.tags.push(tag);
        self.texts.push(text);
    }

    fn is_valid(&self, names: u32) -> bool {
        let mut runs = self.tags.chunk_by(|a, b| a == b);
        self.texts.is_valid()
            && self.texts.len() as usize == self.tags.len()
            && self.tags.is_sorted()
            && runs.all(|run| run[0] < names && run.len() <= MAX_VALUES)
            && (self.texts.iter()).all(|text| (1..=MAX_NAME_BYTES).contains(&text.len()))
    }
}

/// The bytes of supplement that these locators can certainly carry. A piece may end a byte early, since an escape has two.
pub(super) fn room_in(locators: &Texts) -> usize {
    let rooms = locators.iter().map(room_after);
    rooms.fold(0, |sum, room| sum.saturating_add(room.saturating_sub(1)))
}

/// The bytes that a part of a section takes as text.
pub(super) fn text_bytes_of(part: &impl Serialize) -> usize {
    text_of(&bytes_of(part)).len()
}

fn room_after(locator: &str) -> usize {
    MAX_PATH_BYTES.saturating_sub(locator.len() + MARK.len_utf8())
}

/// Removes a section and reads it. `None` if it is damaged.
fn take<T: DeserializeOwned + Default>(sections: &mut Sections, number: u16) -> Option<T> {
    match sections.remove(&number) {
        Some(bytes) => postcard::from_bytes(&bytes).ok(),
        None => Some(T::default()),
    }
}

/// Writes a section, unless it is empty.
fn put<T: Serialize + Default + PartialEq>(sections: &mut Sections, number: u16, section: &T) {
    if *section != T::default() {
        sections.insert(number, bytes_of(section));
    }
}

fn bytes_of(value: &impl Serialize) -> Vec<u8> {
    // Writing numbers and strings to a vector cannot fail.
    postcard::to_vec(value).unwrap_or_default()
}

/// Bytes as text without control characters.
fn text_of(bytes: &[u8]) -> String {
    let letter = |byte: &u8| match byte {
        b' '..=b'~' => Some(char::from(*byte)),
        _ => char::from_u32(ESCAPES + u32::from(*byte)),
    };
    bytes.iter().filter_map(letter).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn section_of_a_later_release_is_passed_on_unchanged() {
        let mut later = Supplement::default();
        later.sizes.push(1, 5_000_000);
        let every_byte = (0..=u8::MAX).cycle().take(MAX_PATH_BYTES);
        later.unknown.insert(900, every_byte.collect());
        let locators: Texts = ["a%FF", "", "/upload"]
            .map(String::from)
            .into_iter()
            .collect();
        let carriers = later.attach(&locators);
        let lengths: Vec<usize> = carriers.iter().map(str::len).collect();
        assert!(
            lengths[0] <= MAX_PATH_BYTES && lengths[1] > 0,
            "{lengths:?}"
        );
        assert!(carriers.is_valid() && carriers.get(2) == "/upload");
        assert_eq!(Supplement::detach(&carriers), Some((later, locators)));
    }
}
