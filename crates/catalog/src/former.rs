//! The songs whose ids have left the library.
//!
//! An id is a hash of a file's path, so it changes when the file is moved, or its disk is mounted elsewhere. Saved playlists and queues
//! still hold the old id. Its fingerprint finds the song again, and its title names the song if that has really gone.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::fingerprint::Fingerprint;
use crate::folder_index::FolderIndex;
use crate::ids::SongId;
use crate::renamed::Renamed;
use crate::text::{cut, printable};
use crate::union::Union;

/// The most songs that are remembered. It exceeds the songs that all saved playlists can hold.
pub const MAX_FORMER_SONGS: usize = 60_000;
/// The limit of [`FormerSongs::to_bytes`].
pub const MAX_FORMER_BYTES: usize = MAX_FORMER_SONGS * (2 * MAX_LABEL_BYTES + 64);
/// The longest title or artist.
const MAX_LABEL_BYTES: usize = 100;

/// The songs that a node remembers, by their old ids.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FormerSongs {
    songs: BTreeMap<SongId, FormerSong>,
}

/// What is known of an id that has left the library.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FormerSong {
    /// Its title.
    pub title: Box<str>,
    /// Its artists, as they were shown.
    pub artist: Box<str>,
    fingerprint: Fingerprint,
    /// Songs that left later have higher numbers.
    generation: u32,
}

impl FormerSong {
    /// A song of a backup; `None` unless `fingerprint` comes from [`FormerSong::fingerprint`].
    pub fn parse(title: &str, artist: &str, fingerprint: &str) -> Option<FormerSong> {
        Some(FormerSong::new(
            title,
            artist,
            Fingerprint::parse(fingerprint)?,
        ))
    }

    /// The text by which any computer recognises the song's file.
    pub fn fingerprint(&self) -> String {
        self.fingerprint.to_string()
    }

    pub(crate) fn of(folder_index: &FolderIndex, row: u32) -> FormerSong {
        let artist = folder_index.name(folder_index.table.rows[row as usize].artist);
        FormerSong::new(
            folder_index.table.titles.get(row),
            artist,
            Fingerprint::of(folder_index, row),
        )
    }

    fn new(title: &str, artist: &str, fingerprint: Fingerprint) -> FormerSong {
        let label = |text| cut(&printable(text), MAX_LABEL_BYTES).into();
        FormerSong {
            title: label(title),
            artist: label(artist),
            fingerprint,
            generation: 0,
        }
    }
}

/// Songs beyond [`MAX_FORMER_SONGS`] are dropped.
impl FromIterator<(SongId, FormerSong)> for FormerSongs {
    fn from_iter<I: IntoIterator<Item = (SongId, FormerSong)>>(songs: I) -> FormerSongs {
        FormerSongs {
            songs: songs.into_iter().take(MAX_FORMER_SONGS).collect(),
        }
    }
}

impl FormerSongs {
    /// Reads what [`FormerSongs::to_bytes`] wrote. `None` if it is damaged or exceeds a limit.
    pub fn from_bytes(bytes: &[u8]) -> Option<FormerSongs> {
        let songs: BTreeMap<SongId, FormerSong> = postcard::from_bytes(bytes).ok()?;
        let is_label = |text: &str| text.len() <= MAX_LABEL_BYTES && printable(text) == text;
        let is_valid = songs.len() <= MAX_FORMER_SONGS
            && songs
                .values()
                .all(|song| is_label(&song.title) && is_label(&song.artist));
        is_valid.then_some(FormerSongs { songs })
    }

    /// Serialises the songs for sending or storing.
    pub fn to_bytes(&self) -> Vec<u8> {
        // Writing numbers and strings to a vector cannot fail.
        postcard::to_vec(&self.songs).unwrap_or_default()
    }

    /// The song that had this id.
    pub fn get(&self, id: SongId) -> Option<&FormerSong> {
        self.songs.get(&id)
    }

    /// The songs, by their ids.
    pub fn iter(&self) -> impl Iterator<Item = (SongId, &FormerSong)> {
        self.songs.iter().map(|(id, song)| (*id, song))
    }

    /// True if no song is remembered.
    pub fn is_empty(&self) -> bool {
        self.songs.is_empty()
    }

    /// The songs of `folder_index` that `has_left` selects.
    pub fn of(folder_index: &FolderIndex, has_left: impl Fn(SongId) -> bool) -> FormerSongs {
        let gone = (0..)
            .zip(folder_index.ids())
            .filter(|(_, id)| has_left(*id));
        let songs = gone.map(|(row, id)| (id, FormerSong::of(folder_index, row)));
        FormerSongs {
            songs: songs.collect(),
        }
    }

    /// The songs that have lost their ids to `renamed` ones, under the ids that now stand for them.
    pub fn displaced(old: &FolderIndex, renamed: &Renamed) -> FormerSongs {
        let song = |id: &SongId| Some((renamed.new_id(*id), FormerSong::of(old, old.row_of(*id)?)));
        renamed.displaced.iter().filter_map(song).collect()
    }

    /// The remembered songs whose tags were edited between two versions of a folder index, with their new fingerprints.
    #[must_use]
    pub fn retagged(&self, old: &FolderIndex, new: &FolderIndex) -> FormerSongs {
        if self.is_empty() {
            return FormerSongs::default();
        }
        // After a renumbering, the file with the same id is another song.
        let renamed = Renamed::between(old, new);
        let edits = (0..).zip(&old.table.rows).filter_map(|(old_row, song)| {
            let new_row = new.row_of(renamed.new_id(SongId(song.id)))?;
            let is_edited = old.supplement.stamps.get(old_row)
                != new.supplement.stamps.get(new_row)
                && new.table.rows[new_row as usize].frames == song.frames;
            is_edited.then(|| (Fingerprint::of(old, old_row), Fingerprint::of(new, new_row)))
        });
        let edits: BTreeMap<_, _> = edits.filter(|(before, after)| before != after).collect();
        let songs = self.songs.iter().filter_map(|(id, song)| {
            let fingerprint = *edits.get(&song.fingerprint)?;
            Some((
                *id,
                FormerSong {
                    fingerprint,
                    ..song.clone()
                },
            ))
        });
        FormerSongs {
            songs: songs.collect(),
        }
    }

    /// A copy of the songs that `keep` selects.
    #[must_use]
    pub fn only(&self, keep: impl Fn(SongId) -> bool) -> FormerSongs {
        let kept = self.songs.iter().filter(|(id, _)| keep(**id));
        FormerSongs {
            songs: kept.map(|(id, song)| (*id, song.clone())).collect(),
        }
    }

    /// Adds songs that have left since. Beyond the limit, the songs that left first are dropped, and those that are `wanted` last of all.
    pub fn extend(&mut self, later: FormerSongs, wanted: &BTreeSet<SongId>) {
        let latest = self.songs.values().map(|song| song.generation).max();
        let generation = latest.unwrap_or(0).saturating_add(1);
        for (id, song) in later.songs {
            self.songs.insert(id, FormerSong { generation, ..song });
        }
        let excess = self.songs.len().saturating_sub(MAX_FORMER_SONGS);
        if excess > 0 {
            let all = self.songs.iter();
            let mut ranked =
                Vec::from_iter(all.map(|(id, song)| (wanted.contains(id), song.generation, *id)));
            ranked.sort_unstable();
            for (.., id) in &ranked[..excess] {
                self.songs.remove(id);
            }
        }
    }

    /// The old ids whose songs the union has, each with its entry. They are sorted by [`SongId::location_first`].
    pub(crate) fn find_in(&self, union: &Union) -> Vec<(SongId, u32)> {
        if self.is_empty() {
            return Vec::new();
        }
        let mut present = Vec::from_iter(union.songs().map(|song| (union.fingerprint(song), song)));
        present.sort_unstable();
        let found = self.songs.iter().filter_map(|(id, song)| {
            let old = song.fingerprint;
            let (new, entry) = present.get(present.partition_point(|(new, _)| *new < old))?;
            old.matches(*new).then_some((*id, *entry))
        });
        let mut found: Vec<(SongId, u32)> = found.collect();
        found.sort_unstable_by_key(|(id, _)| id.location_first());
        found
    }
}
