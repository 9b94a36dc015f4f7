//! The songs that are on disk, the cache's limit, and the choice of what to evict.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::features::resident::song_files::{SongKey, SongName};
use lanradio_wire::time::Instant;

/// The limit without `--disk-cache`: 37 hours at 128 kbit/s.
const DEFAULT_BYTES: u64 = 2 << 30;
/// The most songs. It bounds the memory, and the work of ranking them.
const MAX_SONGS: usize = 10_000;
/// Files take whole blocks of this size.
const BLOCK_BYTES: u64 = 4_096;
/// The limit ignores changes below this fraction of itself. Otherwise a log that grows and is rotated would keep replacing songs.
const STEADY_WITHIN: u64 = 32;
/// The space of files that have vanished is left free for this long after the last of them.
const YIELDS_FOR: Duration = Duration::from_hours(24);

/// How soon a song plays; lower is sooner.
pub(super) type Distance = (usize, u64);

/// The files of the cache.
#[derive(Debug, Default)]
pub(super) struct Index {
    files: BTreeMap<SongKey, File>,
    used_bytes: u64,
    /// The value of `--disk-cache`.
    asked_bytes: Option<u64>,
    limit_bytes: u64,
    /// The size of the files that have vanished, and until when their space is left free. A full disk deletes songs for the sake of
    /// other files, and would do so again each time that they were stored.
    yielded: Option<(u64, Instant)>,
    /// Counts reads and writes.
    uses: u64,
}

#[derive(Clone, Copy, Debug)]
struct File {
    name: SongName,
    bytes: u64,
    last_use: u64,
}

impl Index {
    pub(super) fn new(asked_bytes: Option<u64>) -> Index {
        Index {
            asked_bytes,
            ..Index::default()
        }
    }

    pub(super) fn limit_bytes(&self) -> u64 {
        self.limit_bytes
    }

    /// The name and size of a song's file.
    pub(super) fn get(&self, key: SongKey) -> Option<(SongName, u64)> {
        self.files.get(&key).map(|file| (file.name, file.bytes))
    }

    /// Like [`Index::get`], for a file that has its song from the beginning.
    pub(super) fn whole(&self, key: SongKey) -> Option<(SongName, u64)> {
        self.get(key).filter(|(name, _)| name.first_frame == 0)
    }

    /// The names of all files.
    pub(super) fn names(&self) -> impl Iterator<Item = SongName> {
        self.files.values().map(|file| file.name)
    }

    /// A value that changes with the set of files.
    pub(super) fn state(&self) -> (usize, u64) {
        (self.files.len(), self.uses)
    }

    /// Records a file as the most recently used. Returns the name of the song's previous file, if that differs.
    pub(super) fn insert(&mut self, name: SongName, bytes: u64) -> Option<SongName> {
        let old = self.remove(name.key);
        let bytes = bytes.next_multiple_of(BLOCK_BYTES);
        self.uses += 1;
        self.used_bytes = self.used_bytes.saturating_add(bytes);
        let last_use = self.uses;
        self.files.insert(
            name.key,
            File {
                name,
                bytes,
                last_use,
            },
        );
        old.filter(|old| *old != name)
    }

    pub(super) fn remove(&mut self, key: SongKey) -> Option<SongName> {
        let file = self.files.remove(&key)?;
        self.used_bytes = self.used_bytes.saturating_sub(file.bytes);
        Some(file.name)
    }

    /// Makes the index agree with a listing of the folder. Returns the files that a newer one of the same song has superseded.
    pub(super) fn handle_listed(
        &mut self,
        files: Vec<(SongName, u64)>,
        now: Instant,
    ) -> Vec<SongName> {
        let listed = BTreeSet::from_iter(files.iter().map(|(name, _)| name.key));
        for name in Vec::from_iter(self.names()) {
            if !listed.contains(&name.key) {
                self.handle_vanished(name.key, now);
            }
        }
        let mut superseded = Vec::new();
        for (name, bytes) in files {
            if self.get(name.key).is_none_or(|(known, _)| known != name) {
                superseded.extend(self.insert(name, bytes));
            }
        }
        superseded
    }

    /// Forgets a file that something else has deleted.
    pub(super) fn handle_vanished(&mut self, key: SongKey, now: Instant) {
        if let Some((_, bytes)) = self.get(key) {
            let earlier = self.yielded.map_or(0, |(bytes, _)| bytes);
            self.yielded = Some((earlier + bytes, now + YIELDS_FOR));
            self.remove(key);
        }
    }

    /// Derives the limit from the free space plus the cache's own size. Even with `--disk-cache`, a tenth of that is left for the queue.
    pub(super) fn set_free(&mut self, free_bytes: Option<u64>, now: Instant) {
        self.yielded.take_if(|(_, until)| now >= *until);
        let space = free_bytes
            .unwrap_or(u64::MAX)
            .saturating_add(self.used_bytes)
            .saturating_sub(self.yielded.map_or(0, |(bytes, _)| bytes));
        let limit_bytes = match self.asked_bytes {
            Some(asked) => asked.min(space / 10 * 9),
            None => DEFAULT_BYTES.min(space / 4),
        };
        if limit_bytes.abs_diff(self.limit_bytes) > self.limit_bytes / STEADY_WITHIN {
            self.limit_bytes = limit_bytes;
        }
    }

    /// Whether the cache holds nothing, although the user has not turned it off.
    pub(super) fn is_unused(&self) -> bool {
        self.files.is_empty() && self.asked_bytes != Some(0)
    }

    /// Whether a song of this size would fit into an empty cache.
    pub(super) fn could_hold(&self, bytes: u64) -> bool {
        bytes.next_multiple_of(BLOCK_BYTES) <= self.limit_bytes
    }

    /// Whether a song of this size fits without an eviction. The size 0 asks whether the cache is within its limits.
    pub(super) fn has_room(&self, bytes: u64) -> bool {
        self.fits(bytes, 0, 0)
    }

    /// The files to evict for a song that plays at `distance`; `None` if a song that plays sooner would have to be evicted.
    ///
    /// Songs that are not `upcoming` are evicted first, least recently used first, and then those that play last. Evicting only by age
    /// would rewrite a slightly oversized loop completely on every lap.
    pub(super) fn victims(
        &self,
        bytes: u64,
        distance: Distance,
        upcoming: &BTreeMap<SongKey, Distance>,
    ) -> Option<Vec<SongName>> {
        let distance_of = |file: &File| {
            upcoming
                .get(&file.name.key)
                .copied()
                .unwrap_or((usize::MAX, 0))
        };
        let mut files: Vec<_> = self
            .files
            .values()
            .filter(|file| distance_of(file) > distance)
            .collect();
        files.sort_by_cached_key(|file| (Reverse(distance_of(file)), file.last_use));
        let mut files = files.into_iter();
        let mut victims = Vec::new();
        let mut freed = 0;
        while !self.fits(bytes, victims.len(), freed) {
            let file = files.next()?;
            victims.push(file.name);
            freed += file.bytes;
        }
        Some(victims)
    }

    /// The files to evict because the limit has shrunk.
    pub(super) fn excess(&self, upcoming: &BTreeMap<SongKey, Distance>) -> Vec<SongName> {
        self.victims(0, (0, 0), upcoming)
            .or_else(|| self.victims(0, (0, 0), &BTreeMap::new()))
            .unwrap_or_default()
    }

    fn fits(&self, bytes: u64, evicted: usize, freed_bytes: u64) -> bool {
        let needed = self
            .used_bytes
            .saturating_sub(freed_bytes)
            .saturating_add(bytes.next_multiple_of(BLOCK_BYTES));
        needed <= self.limit_bytes
            && self.files.len() - evicted + usize::from(bytes > 0) <= MAX_SONGS
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use lanradio_core::station::queue::{Entry, EntryId, Label, Turn};
    use lanradio_wire::NodeId;

    const SONG: u64 = 10 * BLOCK_BYTES;

    fn name(number: u8) -> SongName {
        let entry = Entry::new(
            EntryId([number; 16]),
            NodeId(1),
            Turn::Once,
            &Label::default(),
        );
        SongName {
            key: SongKey::of(&entry),
            hash: 0,
            extras: 0,
            levelling: None,
            first_frame: 0,
        }
    }

    #[test]
    fn limit_is_a_quarter_of_the_space_unless_the_user_sets_one() {
        let limit = |asked, free| {
            let mut index = Index::new(asked);
            index.insert(name(1), SONG);
            index.set_free(Some(free), Instant::default());
            index.limit_bytes
        };
        assert_eq!(limit(None, 1 << 40), 2 << 30);
        assert_eq!(limit(None, 7 * SONG), 2 * SONG);
        assert_eq!(limit(Some(5 * SONG), 9 * SONG), 5 * SONG);
        assert_eq!(limit(Some(1 << 40), 9 * SONG), 9 * SONG);
    }

    #[test]
    fn space_of_a_vanished_song_is_left_free_for_a_day_unless_there_is_plenty() {
        let start = Instant::default();
        let mut index = Index::new(Some(100 * SONG));
        index.insert(name(1), SONG);
        index.handle_vanished(name(1).key, start);
        for (free, now, has_room) in [
            (2 * SONG, start, false),
            (3 * SONG, start, true),
            (2 * SONG, start + YIELDS_FOR, true),
        ] {
            index.set_free(Some(free), now);
            assert_eq!(index.has_room(SONG), has_room, "{free}");
        }
    }

    #[test]
    fn small_change_of_the_free_space_evicts_nothing() {
        let mut index = Index::new(None);
        index.insert(name(1), SONG);
        for (free, fits) in [(3 * SONG, true), (3 * SONG - 999, true), (SONG, false)] {
            index.set_free(Some(free), Instant::default());
            assert_eq!(index.has_room(0), fits, "{free}");
        }
    }

    #[test]
    fn unwanted_songs_go_oldest_first_and_then_those_that_play_last() {
        let mut index = Index::new(Some(4 * SONG));
        for number in [1, 2, 3, 4, 2] {
            index.insert(name(number), SONG);
        }
        index.set_free(None, Instant::default());
        let upcoming = BTreeMap::from([(name(1).key, (1, 10)), (name(3).key, (1, 30))]);
        let victims = |songs, place| index.victims(songs * SONG, (1, place), &upcoming);
        assert_eq!(victims(1, 99), Some(vec![name(4)]));
        assert_eq!(victims(3, 20), Some([4, 2, 3].map(name).into()));
        assert_eq!([victims(3, 40), victims(4, 20)], [None, None]);
    }
}
