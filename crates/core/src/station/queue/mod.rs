//! The queue: the songs in play order, and the cursor that says which is scheduled next.
//!
//! [`Queue::apply`] is the only way to change it. The leader applies each [`Op`] first, and the followers then apply the same operations
//! in the same order. Apart from shuffling, clearing and evicting, an operation takes logarithmic time.
//!
//! The fallback is a second list with a cursor of its own, and always loops. A song that plays once within a loop is called a *one-off*.

mod apply;
mod entry;
mod idle;
mod interlude;
mod list;
mod log;
mod merge;
mod op;
mod order;
mod proposal;
mod removal;
mod replacement;
mod shuffled;
mod snapshot;
#[cfg(test)]
mod tests;
mod tombstones;

use std::collections::{BTreeSet, VecDeque};

use minicbor::{Decode, Encode};
use serde::{Deserialize, Serialize};

pub use entry::{
    Entry, EntryId, Finished, Label, ListId, Loss, MAX_FRAMES, Packets, SharedEntry, SourceId, Turn,
};
pub use idle::{idle_pause_number, idle_resume_number, is_idle_number};
use lanradio_wire::command::{Outcome, Repeat};
use lanradio_wire::{NodeId, TrackId};
use list::EntryList;
use log::Log;
pub use log::Stamp;
pub use op::{Op, Place, Presence, RequestId};
pub use order::{Unavailable, UnavailableCounts};
pub use proposal::{MAX_PROPOSED, Proposal, ProposalError};
pub use removal::{FormerQueue, Removal, Run};
pub use replacement::{Replacement, RequestSeeds};
pub use shuffled::Shuffled;
pub use snapshot::{Item, Snapshot};
pub use tombstones::Tombstone;
use tombstones::Tombstones;

/// The most entries in a queue, including the fallback.
pub const MAX_ENTRIES: usize = 100_000;
/// How many played entries stay in the queue, so that they can be played again.
pub const MAX_PLAYED: usize = 100;
/// The most nodes that can be adding entries at a time.
pub const MAX_OWNERS: usize = 64;
/// How many receipts of each kind are kept: more than arrive in the seconds for which a request is retried.
const MAX_RECEIPTS: usize = 256;

/// The replicated queue.
#[derive(Clone, Debug, Default)]
pub struct Queue {
    main: EntryList,
    fallback: EntryList,
    tombstones: Tombstones,
    state: State,
    log: Log,
}

/// The next position to be scheduled in a list.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Encode, Decode)]
#[cbor(flat)]
pub enum Cursor {
    /// The first entry.
    #[default]
    #[n(0)]
    Start,
    /// Whatever follows this entry, which was the last to be scheduled.
    #[n(1)]
    After(#[n(0)] EntryId),
    /// This frame of this entry: a user has chosen it, or it was paused or interrupted there.
    #[n(2)]
    At(#[n(0)] EntryId, #[n(1)] u64),
}

impl Cursor {
    /// The entry and frame that it is at, if that entry was chosen, paused or interrupted.
    pub fn cued(self) -> Option<(EntryId, u64)> {
        match self {
            Cursor::At(id, frame) => Some((id, frame)),
            _ => None,
        }
    }

    /// The entry that it refers to.
    pub fn entry(self) -> Option<EntryId> {
        match self {
            Cursor::Start => None,
            Cursor::After(id) | Cursor::At(id, _) => Some(id),
        }
    }
}

/// Everything in a queue other than its entries and tombstones.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Encode, Decode)]
pub struct State {
    /// The cursor of the queue proper.
    #[n(0)]
    pub cursor: Cursor,
    /// The cursor of the fallback.
    #[n(1)]
    pub fallback_cursor: Cursor,
    /// No music plays until somebody resumes.
    #[n(2)]
    pub is_paused: bool,
    /// The entry at the cursor repeats.
    #[n(3)]
    pub repeats_one: bool,
    /// Set while the queue is a loop.
    #[n(4)]
    pub laps: Option<Laps>,
    /// The one-offs that have had their turn.
    #[n(5)]
    pub spent: BTreeSet<EntryId>,
    /// The one-off that was added last, so that the next one need not search for its place.
    #[n(6)]
    pub last_one_off: Option<EntryId>,
    /// The nodes that will add more entries.
    #[n(7)]
    pub adding: BTreeSet<NodeId>,
    /// The nodes whose lists were cleared before they had added everything. One that is gone stays, because it may be restarted.
    #[n(8)]
    pub cleared: BTreeSet<NodeId>,
    /// The owners that are gone and have left entries without packets.
    #[n(9)]
    pub gone: BTreeSet<NodeId>,
    /// The latest commands with their outcomes, oldest first.
    #[n(10)]
    pub commands: VecDeque<(u64, Outcome)>,
    /// The number of the latest proposal of each node that made one recently, oldest first.
    #[n(11)]
    pub proposals: VecDeque<(NodeId, u64)>,
}

/// Defines which entries a loop repeats, by the numbers of the operations that added them. Switching repeat on thus changes no entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Encode, Decode)]
pub struct Laps {
    /// The operation that started the loop. [`Turn::Looped`] entries repeat if they were added by it or later.
    #[n(0)]
    pub since: u64,
    /// Whether entries that were added before `since` repeat too, whatever their turn.
    #[n(1)]
    pub includes_earlier: bool,
}

impl Queue {
    /// Identifies the queue's state, and changes with every operation.
    pub fn stamp(&self) -> Stamp {
        self.log.stamp()
    }

    /// The operations after `stamp` with their authors, or `None` if that state is too old or from another history.
    pub fn ops_since(&self, stamp: Stamp) -> Option<impl Iterator<Item = &(u64, Op)>> {
        self.log.since(stamp)
    }

    /// Everything other than the entries.
    pub fn state(&self) -> &State {
        &self.state
    }

    /// The number of entries, including the fallback.
    pub fn len(&self) -> usize {
        self.main.len() + self.fallback.len()
    }

    /// Whether there is no entry at all.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// The entries in their order, including those that were played, but without the fallback.
    pub fn entries(&self) -> impl DoubleEndedIterator<Item = &SharedEntry> {
        self.main.range(..)
    }

    /// The entries of the fallback, in their order.
    pub fn fallback_entries(&self) -> impl Iterator<Item = &SharedEntry> {
        self.fallback.range(..)
    }

    /// The entries that have packets, in their order, and the fallback last.
    pub fn encoded(&self) -> impl Iterator<Item = &SharedEntry> {
        self.main.encoded(..).chain(self.fallback.encoded(..))
    }

    /// The entries whose files are missing.
    pub fn missing(&self) -> impl Iterator<Item = &SharedEntry> {
        self.main.missing().chain(self.fallback.missing()).flatten()
    }

    /// The entries that are wishes, in their order, including those that were played.
    pub fn wishes(&self) -> impl DoubleEndedIterator<Item = &SharedEntry> {
        self.main.wishes(..)
    }

    /// The nodes that own picks.
    pub fn pick_owners(&self) -> impl Iterator<Item = NodeId> {
        self.main.pick_owners()
    }

    /// The tombstones, oldest first.
    pub fn tombstones(&self) -> impl DoubleEndedIterator<Item = &Tombstone> {
        self.tombstones.iter()
    }

    /// The entry with this id.
    pub fn get(&self, id: EntryId) -> Option<&SharedEntry> {
        self.main.get(id).or_else(|| self.fallback.get(id))
    }

    /// The entry whose current encoding has this id.
    pub fn by_encoding(&self, id: TrackId) -> Option<&SharedEntry> {
        self.main
            .by_encoding(id)
            .or_else(|| self.fallback.by_encoding(id))
    }

    /// Looks up an id from a command or a request for frames, which may be that of an entry or of its encoding.
    pub fn resolve(&self, id: TrackId) -> Option<&SharedEntry> {
        self.get(EntryId(id.0)).or_else(|| self.by_encoding(id))
    }

    /// Whether this entry is in the queue, or is remembered as gone.
    pub fn knows(&self, id: EntryId) -> bool {
        self.get(id).is_some() || self.tombstones.contains(id)
    }

    /// Whether this entry is remembered as gone.
    pub fn has_dropped(&self, id: EntryId) -> bool {
        self.tombstones.contains(id)
    }

    /// Whether the music is paused.
    pub fn is_paused(&self) -> bool {
        self.state.is_paused
    }

    /// Whether the queue starts again after its last entry.
    pub fn is_looped(&self) -> bool {
        self.state.laps.is_some()
    }

    /// The repeat mode that users see.
    pub fn repeat(&self) -> Repeat {
        match (self.state.repeats_one, self.is_looped()) {
            (true, _) => Repeat::One,
            (false, true) => Repeat::All,
            (false, false) => Repeat::Off,
        }
    }

    /// The recorded state of a node.
    pub fn presence(&self, owner: NodeId) -> Presence {
        match (
            self.state.adding.contains(&owner),
            self.state.gone.contains(&owner),
        ) {
            (true, _) => Presence::Adding,
            (false, false) => Presence::Present,
            (false, true) => Presence::Gone,
        }
    }

    /// The nodes that the queue is waiting for: they are adding entries or have entries to encode. A node may appear more than once.
    pub fn awaited_owners(&self) -> impl Iterator<Item = NodeId> {
        let encoders = self
            .main
            .encoders_needed()
            .chain(self.fallback.encoders_needed());
        let encoders = encoders.filter(|owner| !self.state.gone.contains(owner));
        self.state.adding.iter().copied().chain(encoders)
    }

    /// The outcome of a request, if it has been carried out. A proposal also counts as done if a later one from the same node is done.
    pub fn receipt(&self, request: RequestId) -> Option<Outcome> {
        let State {
            commands,
            proposals,
            ..
        } = &self.state;
        match request {
            RequestId::Command(number) => commands
                .iter()
                .find_map(|(done, outcome)| (*done == number).then_some(*outcome)),
            RequestId::Proposal(node, number) => proposals
                .iter()
                .any(|(from, done)| *from == node && *done >= number)
                .then_some(Ok(())),
        }
    }
}
