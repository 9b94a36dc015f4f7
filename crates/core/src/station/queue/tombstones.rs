//! Records of the entries that have left the queue.
//!
//! They distinguish "removed" from "never added", which both a merge after a partition and a restarted sender need to do.

use std::collections::VecDeque;

use minicbor::{Decode, Encode};

use super::MAX_ENTRIES;
use super::entry::{Entry, EntryId, ListId, SourceId, Turn};
use super::id_map::IdMap;

/// An entry that has left the queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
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
    /// Why it has left.
    #[n(4)]
    pub cause: Cause,
}

/// Why an entry has left the queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(index_only)]
pub enum Cause {
    /// It was played.
    #[n(0)]
    Played,
    /// It was removed on its own.
    #[n(1)]
    Removed,
    /// It was removed in a [`Sweep`](super::Sweep).
    #[n(2)]
    Swept,
}

impl Tombstone {
    /// The tombstone of `entry`.
    pub fn of(entry: &Entry, cause: Cause) -> Tombstone {
        Tombstone {
            id: entry.id,
            list: entry.list,
            source: entry.source,
            turn: entry.turn,
            cause,
        }
    }

    /// The tombstone of an entry that was removed before this queue had it.
    pub(super) fn of_unknown(id: EntryId) -> Tombstone {
        Tombstone {
            id,
            list: None,
            source: None,
            turn: Turn::Once,
            cause: Cause::Removed,
        }
    }
}

/// The latest [`MAX_ENTRIES`] tombstones, so that even clearing a full queue is remembered.
#[derive(Clone, Debug, Default)]
pub(super) struct Tombstones {
    oldest_first: VecDeque<Tombstone>,
    causes: IdMap<Cause>,
}

impl Tombstones {
    pub(super) fn push(&mut self, tombstone: Tombstone) {
        if self.causes.contains_key(&tombstone.id) {
            return;
        }
        self.causes.insert(tombstone.id, tombstone.cause);
        if self.oldest_first.len() == MAX_ENTRIES
            && let Some(oldest) = self.oldest_first.pop_front()
        {
            self.causes.remove(&oldest.id);
        }
        self.oldest_first.push_back(tombstone);
    }

    pub(super) fn cause(&self, id: EntryId) -> Option<Cause> {
        self.causes.get(&id).copied()
    }

    pub(super) fn iter(&self) -> impl DoubleEndedIterator<Item = &Tombstone> {
        self.oldest_first.iter()
    }
}
