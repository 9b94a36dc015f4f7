//! An ordered list of entries with logarithmic edits and look-ups.
//!
//! Each entry has a sort key that is local to this node. A new entry takes a key between those of its neighbours, and when there is none,
//! the entries after it are spread out (Dietz and Sleator, "Two algorithms for maintaining order in a list", 1987). Indexes by state keep
//! periodic work proportional to the encoded entries, of which only a few hours fit in memory.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeBounds;

use super::entry::{Entry, EntryId, SharedEntry};
use super::id_map::IdMap;
use lanradio_wire::{NodeId, TrackId};

/// An entry's position. Keys start at 1, so 0 is before all entries.
pub(super) type Key = u64;

/// The distance between the keys of appended entries.
const GAP: Key = 1 << 24;

/// The entries of the queue proper, or of the fallback.
#[derive(Clone, Debug, Default)]
pub(super) struct EntryList {
    entries: BTreeMap<Key, SharedEntry>,
    keys: IdMap<Key>,
    /// The entries that have packets.
    encoded: BTreeSet<Key>,
    /// The entries whose encoding id differs from their entry id.
    renamed: BTreeMap<TrackId, Key>,
    /// The entries that their owners have yet to encode.
    unencoded: BTreeMap<NodeId, BTreeSet<Key>>,
    /// The entries without packets whose files are missing, by owner.
    missing: BTreeMap<NodeId, BTreeSet<Key>>,
    wishes: BTreeSet<Key>,
    /// The number of picks of each node that has some.
    picks: BTreeMap<NodeId, usize>,
}

impl EntryList {
    /// A list of these entries, in order. If several share an id, only the first is kept.
    pub(super) fn of(entries: Vec<SharedEntry>) -> EntryList {
        let mut list = EntryList::default();
        list.keys.reserve(entries.len());
        let keyed = (1..).map(|at| at * GAP).zip(entries);
        let unique = keyed.filter(|(key, entry)| list.index(*key, entry));
        list.entries = unique.collect();
        list
    }

    /// Its entries, in order.
    pub(super) fn into_entries(self) -> Vec<SharedEntry> {
        self.entries.into_values().collect()
    }

    pub(super) fn len(&self) -> usize {
        self.entries.len()
    }

    pub(super) fn key(&self, id: EntryId) -> Option<Key> {
        self.keys.get(&id).copied()
    }

    pub(super) fn get(&self, id: EntryId) -> Option<&SharedEntry> {
        self.entries.get(&self.key(id)?)
    }

    pub(super) fn by_encoding(&self, encoding: TrackId) -> Option<&SharedEntry> {
        let key = self.renamed.get(&encoding).copied();
        let entry = self.entries.get(&key.or(self.key(EntryId(encoding.0)))?);
        entry.filter(|entry| entry.encoding == encoding)
    }

    /// The entries within a range of keys, in order.
    pub(super) fn range<R: RangeBounds<Key>>(
        &self,
        keys: R,
    ) -> impl DoubleEndedIterator<Item = &SharedEntry> + use<'_, R> {
        self.entries.range(keys).map(|(_, entry)| entry)
    }

    /// The entries with packets within a range of keys, in order.
    pub(super) fn encoded<R: RangeBounds<Key>>(
        &self,
        keys: R,
    ) -> impl Iterator<Item = &SharedEntry> + use<'_, R> {
        self.encoded
            .range(keys)
            .filter_map(|key| self.entries.get(key))
    }

    /// The wishes within a range of keys, in order.
    pub(super) fn wishes<R: RangeBounds<Key>>(
        &self,
        keys: R,
    ) -> impl DoubleEndedIterator<Item = &SharedEntry> + use<'_, R> {
        self.wishes
            .range(keys)
            .filter_map(|key| self.entries.get(key))
    }

    /// The nodes that own picks.
    pub(super) fn pick_owners(&self) -> impl Iterator<Item = NodeId> {
        self.picks.keys().copied()
    }

    /// The entries whose files are missing: one iterator for each owner.
    pub(super) fn missing(&self) -> impl Iterator<Item = impl Iterator<Item = &SharedEntry>> {
        self.missing
            .values()
            .map(|keys| keys.iter().filter_map(|key| self.entries.get(key)))
    }

    /// The owners that have missing files, each with the number of such entries from key `first` on.
    pub(super) fn count_missing(&self, first: Key) -> impl Iterator<Item = (NodeId, usize)> {
        self.missing
            .iter()
            .map(move |(owner, keys)| (*owner, count_from(keys, first)))
    }

    /// The owners that have entries to encode, each with the number of these from key `first` on.
    pub(super) fn count_unencoded(&self, first: Key) -> impl Iterator<Item = (NodeId, usize)> {
        self.unencoded
            .iter()
            .map(move |(owner, keys)| (*owner, count_from(keys, first)))
    }

    /// The owners of the entries without packets. One may appear twice.
    pub(super) fn encoders_needed(&self) -> impl Iterator<Item = NodeId> {
        self.unencoded.keys().chain(self.missing.keys()).copied()
    }

    /// Whether `owner` has entries without packets.
    pub(super) fn awaits(&self, owner: NodeId) -> bool {
        self.unencoded.contains_key(&owner) || self.missing.contains_key(&owner)
    }

    /// The entries with keys in `first..end` that have packets, or whose owner is `selected` and can encode them. This skips any number of
    /// other entries in logarithmic time.
    pub(super) fn select(
        &self,
        (mut first, end): (Key, Key),
        selected: impl Fn(NodeId) -> bool,
    ) -> impl Iterator<Item = &SharedEntry> {
        std::iter::from_fn(move || {
            let owners = self.unencoded.iter().filter(|(owner, _)| selected(**owner));
            let sets = owners.map(|(_, keys)| keys).chain([&self.encoded]);
            let key = *sets.filter_map(|keys| keys.range(first..).next()).min()?;
            first = key + 1;
            self.entries.get(&key).filter(|_| key < end)
        })
    }

    /// Inserts entries directly after the position `after`.
    pub(super) fn insert_after(
        &mut self,
        after: Key,
        new: impl IntoIterator<Item = SharedEntry, IntoIter: ExactSizeIterator>,
    ) {
        let new = new.into_iter();
        self.keys.reserve(new.len());
        let before = self.entries.range(..=after).next_back();
        let low = before.map_or(0, |(key, _)| *key);
        // The entries after the new ones are spread out too, as few of them as leave enough room between all.
        let mut moved = Vec::new();
        let mut step = GAP;
        let later = self.entries.range(low + 1..).map(|(key, _)| *key);
        for (key, count) in later.zip(new.len() as Key + 1..) {
            if key - low >= count * count {
                step = (key - low) / count;
                break;
            }
            moved.push(key);
        }
        let moved: Vec<_> = moved.into_iter().filter_map(|key| self.take(key)).collect();
        for (entry, at) in new.chain(moved).zip(1..) {
            self.put(low + at * step, entry);
        }
    }

    pub(super) fn remove(&mut self, id: EntryId) -> Option<SharedEntry> {
        self.take(self.key(id)?)
    }

    /// Changes an entry in place. Its id must stay the same.
    pub(super) fn update(&mut self, id: EntryId, change: impl FnOnce(&mut Entry)) {
        if let Some(key) = self.key(id)
            && let Some(mut entry) = self.take(key)
        {
            change(entry.make_mut());
            self.put(key, entry);
        }
    }

    fn put(&mut self, key: Key, entry: SharedEntry) {
        if self.index(key, &entry) {
            self.entries.insert(key, entry);
        }
    }

    /// Adds an entry to the indexes. Returns false if its id is taken.
    fn index(&mut self, key: Key, entry: &Entry) -> bool {
        if *self.keys.entry(entry.id).or_insert(key) != key {
            return false;
        }
        if entry.encoding != entry.id.into() {
            self.renamed.insert(entry.encoding, key);
        }
        if entry.intent.wisher.is_some() {
            self.wishes.insert(key);
        }
        if entry.is_pick() {
            *self.picks.entry(entry.owner).or_default() += 1;
        }
        match (&entry.packets, entry.is_missing) {
            (Some(_), _) => self.encoded.insert(key),
            (None, true) => self.missing.entry(entry.owner).or_default().insert(key),
            (None, false) => self.unencoded.entry(entry.owner).or_default().insert(key),
        };
        true
    }

    fn take(&mut self, key: Key) -> Option<SharedEntry> {
        let entry = self.entries.remove(&key)?;
        self.keys.remove(&entry.id);
        self.renamed.remove(&entry.encoding);
        self.encoded.remove(&key);
        self.wishes.remove(&key);
        if let Some(count) = self.picks.get_mut(&entry.owner).filter(|_| entry.is_pick()) {
            *count -= 1;
            if *count == 0 {
                self.picks.remove(&entry.owner);
            }
        }
        for index in [&mut self.unencoded, &mut self.missing] {
            if let Some(keys) = index.get_mut(&entry.owner)
                && keys.remove(&key)
                && keys.is_empty()
            {
                index.remove(&entry.owner);
            }
        }
        Some(entry)
    }
}

/// The number of keys from `first` on. Only about a hundred entries are kept behind the cursor, so it is cheaper to subtract those.
fn count_from(keys: &BTreeSet<Key>, first: Key) -> usize {
    keys.len() - keys.range(..first).count()
}
