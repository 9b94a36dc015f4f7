//! The distinct files of several volumes, and a common order for their names.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;

use crate::fingerprint::Fingerprint;
use crate::ids::SongId;
use crate::text::sort_key;
use crate::volume::{Row, Volume};

#[derive(Debug, Default)]
pub(crate) struct Union {
    /// The volumes in order of preference, each with its availability.
    pub(crate) volumes: Vec<(Arc<Volume>, bool)>,
    pub(crate) entries: Vec<Entry>,
}

/// A song, in the volume that describes it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Entry {
    pub(crate) volume: u32,
    pub(crate) row: u32,
    pub(crate) is_available: bool,
    /// True if another entry is the main file of the same song.
    pub(crate) is_duplicate: bool,
}

/// A tag or one of its values, as an index into the names of one volume.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Name {
    pub(crate) volume: u32,
    pub(crate) index: u32,
}

/// The position of each name in alphabetical order. Names that are equal after folding share a rank, and the empty name has rank 0.
pub(crate) struct Ranks {
    of_volumes: Vec<Vec<u32>>,
    /// One more than the highest rank.
    pub(crate) count: usize,
}

/// Selects a tag of a song.
pub(crate) type Field = fn(&Row) -> u32;

impl Union {
    /// Merges the volumes. A song that is in several is taken from an available one, since that is up to date. Among those the largest
    /// wins, so that sending an album does not move it out of its place in the collection.
    pub(crate) fn new(mut volumes: Vec<(Arc<Volume>, bool)>, copies: &BTreeSet<u64>) -> Union {
        volumes.sort_by_key(|(volume, is_available)| {
            (
                !is_available,
                Reverse(volume.len()),
                volume.id(),
                volume.digest(),
            )
        });
        let mut songs = Vec::with_capacity(volumes.iter().map(|(volume, _)| volume.len()).sum());
        for (index, (volume, _)) in (0u32..).zip(&volumes) {
            songs.extend((0u32..).zip(volume.ids()).map(|(row, id)| (id, index, row)));
        }
        songs.sort_unstable();
        songs.dedup_by_key(|(id, ..)| *id);
        let entries = songs
            .iter()
            .map(|&(id, volume, row): &(SongId, u32, u32)| Entry {
                volume,
                row,
                is_available: volumes[volume as usize].1 || copies.contains(&id.location()),
                is_duplicate: false,
            });
        let entries = entries.collect();
        Union { volumes, entries }
    }

    /// The indexes of all entries.
    pub(crate) fn indexes(&self) -> Range<u32> {
        0..self.entries.len() as u32
    }

    /// The indexes of the entries that are no duplicates.
    pub(crate) fn songs(&self) -> impl Iterator<Item = u32> {
        self.indexes()
            .filter(|song| !self.entry(*song).is_duplicate)
    }

    pub(crate) fn fingerprint(&self, song: u32) -> Fingerprint {
        let entry = self.entry(song);
        Fingerprint::of(self.volume(entry.volume), entry.row)
    }

    pub(crate) fn volume(&self, index: u32) -> &Volume {
        &self.volumes[index as usize].0
    }

    pub(crate) fn entry(&self, song: u32) -> Entry {
        self.entries[song as usize]
    }

    pub(crate) fn row(&self, song: u32) -> &Row {
        let entry = self.entry(song);
        &self.volume(entry.volume).table.rows[entry.row as usize]
    }

    pub(crate) fn folder(&self, song: u32) -> &str {
        let table = &self.volume(self.entry(song).volume).table;
        table.folders.get(self.row(song).folder)
    }

    pub(crate) fn file_name(&self, entry: Entry) -> &str {
        self.volume(entry.volume).table.file_names.get(entry.row)
    }

    /// The name in one field of a song.
    pub(crate) fn name(&self, song: u32, field: Field) -> Name {
        Name {
            volume: self.entry(song).volume,
            index: field(self.row(song)),
        }
    }

    pub(crate) fn text(&self, name: Name) -> &str {
        self.volume(name.volume).name(name.index)
    }

    /// The values of a tag. There are none unless it has several.
    pub(crate) fn values(&self, tag: Name) -> impl ExactSizeIterator<Item = Name> + use<> {
        let values = self.volume(tag.volume).values(tag.index);
        values.map(move |index| Name { index, ..tag })
    }

    pub(crate) fn is_compilation(&self, song: u32) -> bool {
        let entry = self.entry(song);
        let supplement = &self.volume(entry.volume).supplement;
        supplement.compilations.get(entry.row)
    }

    /// The search key of a name.
    pub(crate) fn key(&self, name: Name) -> &str {
        self.volume(name.volume).keys.names.get(name.index)
    }
}

impl Ranks {
    pub(crate) fn new(union: &Union) -> Ranks {
        let mut ranks = Vec::new();
        let mut keys = Vec::new();
        for (volume, (contents, _)) in union.volumes.iter().enumerate() {
            let count = contents.keys.names.len();
            ranks.push(vec![0; count as usize]);
            let names = (0..count).map(|index| contents.name(index));
            let names = names.enumerate().filter(|(_, name)| !name.is_empty());
            keys.extend(names.map(|(index, name)| (sort_key(name), volume, index)));
        }
        keys.sort_unstable();
        let mut count = 1;
        for alike in keys.chunk_by(|a, b| a.0 == b.0) {
            for (_, volume, index) in alike {
                ranks[*volume][*index] = count;
            }
            count += 1;
        }
        Ranks {
            of_volumes: ranks,
            count: count as usize,
        }
    }

    pub(crate) fn of(&self, name: Name) -> u32 {
        self.of_volumes[name.volume as usize][name.index as usize]
    }
}
