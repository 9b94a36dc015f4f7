//! Records of the entries that have left the queue.
//!
//! They distinguish "removed" from "never added", which both a merge after a partition and a restarted sender need to do.

use std::collections::{BTreeSet, VecDeque};

use minicbor::{Decode, Encode};
use serde::{Deserialize, Serialize};

use super::MAX_ENTRIES;
use super::entry::{Entry, EntryId, ListId, SourceId, Turn};

/// An entry that has left the queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Encode, Decode)]
pub struct Tombstone {
    /// Its id.
    #[n(0)]
    pub id: EntryId,
    /// The list that it belonged to.
    #[n(1)]
    pub list: Option<ListId>,
    /// Its file.
    #[n(2)]
    pub source: Option<SourceId>,
    /// How often it was to play.
    #[n(3)]
    pub turn: Turn,
    /// True if it was removed, and false if it was played.
    #[n(4)]
    pub was_removed: bool,
}

impl Tombstone {
    /// The tombstone of `entry`.
    pub fn of(entry: &Entry, was_removed: bool) -> Tombstone {
        Tombstone {
            id: entry.id,
            list: entry.list,
            source: entry.source,
            turn: entry.turn,
            was_removed,
        }
    }

    /// The tombstone of an entry that was removed before this queue had it.
    pub(super) fn of_unknown(id: EntryId) -> Tombstone {
        Tombstone {
            id,
            list: None,
            source: None,
            turn: Turn::Once,
            was_removed: true,
        }
    }
}

/// The latest [`MAX_ENTRIES`] tombstones, so that even clearing a full queue is remembered.
#[derive(Clone, Debug, Default)]
pub(super) struct Tombstones {
    oldest_first: VecDeque<Tombstone>,
    ids: BTreeSet<EntryId>,
}

impl Tombstones {
    pub(super) fn push(&mut self, tombstone: Tombstone) {
        if !self.ids.insert(tombstone.id) {
            return;
        }
        if self.oldest_first.len() == MAX_ENTRIES
            && let Some(oldest) = self.oldest_first.pop_front()
        {
            self.ids.remove(&oldest.id);
        }
        self.oldest_first.push_back(tombstone);
    }

    pub(super) fn contains(&self, id: EntryId) -> bool {
        self.ids.contains(&id)
    }

    pub(super) fn iter(&self) -> impl DoubleEndedIterator<Item = &Tombstone> {
        self.oldest_first.iter()
    }
}
