//! Snapshots: a whole queue at one stamp, for followers that the log cannot bring up to date.
//!
//! The items start just before the cursor, so that a follower can play and even lead with only the first few of them.

use std::collections::BTreeSet;

use minicbor::{Decode, Encode};

use super::history::{Edit, History, MAX_EDITS, Removed};
use super::list::EntryList;
use super::log::Log;
use super::order::cursor_key;
use super::{
    Entry, EntryId, MAX_ENTRIES, MAX_PLAYED, Op, Pause, Presence, Queue, SharedEntry, Stamp, State,
    Tombstone, Turn,
};

/// One element of a snapshot.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(flat)]
pub enum Item {
    /// The next entry of the queue or of the fallback.
    #[n(0)]
    Entry(#[n(0)] SharedEntry),
    /// The next of the played entries that precede the first `Entry`. They are sent late because they are needed least.
    #[n(1)]
    Front(#[n(0)] SharedEntry),
    /// The next tombstone.
    #[n(2)]
    Gone(#[n(0)] Tombstone),
    /// The next edit of the history.
    #[n(3)]
    Edit(#[n(0)] Box<Edit>),
    /// The next song of that edit.
    #[n(4)]
    Removed(#[n(0)] Box<Removed>),
}

/// A queue as a flat list. It shares its entries with the queue.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Snapshot {
    /// The stamp of the queue when the snapshot was taken.
    pub stamp: Stamp,
    /// Everything but the items.
    pub state: State,
    /// The entries, the tombstones and the history.
    pub items: Vec<Item>,
}

impl Snapshot {
    /// The maximum number of items: a full queue, as many tombstones, and a full history.
    pub const MAX_ITEMS: usize = 3 * MAX_ENTRIES + MAX_EDITS;
}

impl Queue {
    /// Takes a snapshot.
    pub fn snapshot(&self) -> Snapshot {
        let behind = self.main.range(..cursor_key(&self.main, self.state.cursor));
        let first = behind
            .rev()
            .nth(MAX_PLAYED)
            .and_then(|entry| self.main.key(entry.id));
        let first = first.unwrap_or(0);
        let entries = self.main.range(first..).chain(self.fallback_entries());
        let history = self.history.iter().flat_map(|(edit, songs)| {
            let songs = songs.iter().map(|song| Item::Removed(song.clone().into()));
            [Item::Edit(Box::new(*edit))].into_iter().chain(songs)
        });
        let items = entries
            .cloned()
            .map(Item::Entry)
            .chain(self.main.range(..first).cloned().map(Item::Front))
            .chain(self.tombstones().copied().map(Item::Gone))
            .chain(history);
        Snapshot {
            stamp: self.stamp(),
            state: self.state.clone(),
            items: items.collect(),
        }
    }

    /// Rebuilds a queue from a snapshot. References to entries that the snapshot lacks are dropped.
    pub fn restore(snapshot: Snapshot) -> Queue {
        let mut queue = Queue {
            state: snapshot.state,
            log: Log::starting_at(snapshot.stamp),
            ..Queue::default()
        };
        let mut front = Vec::new();
        let mut main = Vec::new();
        let mut fallback = Vec::new();
        for item in snapshot.items {
            match item {
                Item::Gone(tombstone) => queue.tombstones.push(tombstone),
                Item::Edit(edit) => queue.history.push(*edit),
                Item::Removed(song) => queue.history.extend([*song]),
                _ if front.len() + main.len() + fallback.len() >= MAX_ENTRIES => {}
                Item::Entry(entry) | Item::Front(entry) if entry.turn == Turn::Fallback => {
                    fallback.push(entry);
                }
                Item::Entry(entry) => main.push(entry),
                Item::Front(entry) => front.push(entry),
            }
        }
        front.append(&mut main);
        queue.main = EntryList::of(front);
        queue.fallback = EntryList::of(fallback);
        let state = &mut queue.state;
        state.spent.retain(|id| queue.main.key(*id).is_some());
        for (list, cursor) in [
            (&queue.main, &mut state.cursor),
            (&queue.fallback, &mut state.fallback_cursor),
        ] {
            if cursor_key(list, *cursor) == 0 {
                *cursor = Default::default();
            }
        }
        queue
    }

    /// Prepares a stored queue for a new station, in which none of its nodes and packets exist. `cues` are the songs that were scheduled,
    /// in play order, each with the frame from which it was still to be heard.
    pub fn strand(&mut self, cues: &[(EntryId, u64)], is_paused: bool) {
        let number = self.stamp().number;
        for (id, frame) in cues.iter().rev() {
            self.apply(0, Op::Cue(*id, *frame));
        }
        self.apply(0, Op::Dismiss);
        for entry in self.encoded().cloned().collect::<Vec<_>>() {
            let entry = Entry {
                packets: None,
                ..Entry::clone(&entry)
            };
            self.apply(0, Op::Update(entry.into()));
        }
        let owners = self.entries_after(None).map(|entry| entry.owner);
        let owners: BTreeSet<_> = owners.chain(self.state.adding.iter().copied()).collect();
        for owner in owners {
            self.apply(0, Op::Owner(owner, Presence::Gone));
        }
        self.state.pause = is_paused.then(|| self.state.pause.unwrap_or(Pause::User));
        self.state.commands.clear();
        self.state.proposals.clear();
        self.state.undone.clear();
        self.state.partial_at = 0;
        // Nobody knows how old its edits are.
        self.history = History::default();
        self.log = Log::starting_at(Stamp { author: 0, number });
    }

    /// Records that a leader takes over although it has loaded only this part of the queue. Call it before [`Queue::claim`].
    pub fn mark_partial(&mut self) {
        self.state.partial_at = self.stamp().number;
    }

    /// Gives a queue that no leader has numbered a history of its own, so that followers can ask for the operations after it.
    pub fn claim(&mut self, author: u64) {
        let Stamp {
            author: known,
            number,
        } = self.stamp();
        if known == 0 {
            self.log = Log::starting_at(Stamp { author, number });
        }
    }
}
