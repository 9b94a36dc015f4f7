//! The queue: the songs in play order, and the cursor that says which is scheduled next.
//!
//! [`Queue::apply`] is the only way to change it. The leader applies each [`Op`] first, and the followers then apply the same operations
//! in the same order. An operation takes logarithmic time, unless it concerns the whole list, like a shuffle or a `clear`.
//!
//! The fallback is a second list with a cursor of its own, and always loops. A song that plays once within a loop is called a *one-off*.

mod album;
mod apply;
mod edits;
mod entry;
mod history;
mod id_map;
mod intent;
mod list;
mod log;
mod mastering;
mod merge;
mod op;
mod order;
mod proposal;
mod shuffle;
mod snapshot;
mod state;
#[cfg(test)]
mod tests;
mod tombstones;
mod undo;

pub use entry::{
    Entry, EntryId, Finished, Label, ListId, Loss, MAX_FRAMES, Packets, SharedEntry, SourceId, Turn,
};
pub use history::{Edit, EditKind, History, Playback, Removed};
pub(crate) use id_map::IdSet;
pub use intent::{Intent, RequestSeeds};
use lanradio_wire::command::{Outcome, Repeat};
use lanradio_wire::{NodeId, TrackId};
use list::EntryList;
use log::Log;
pub use log::Stamp;
pub use mastering::{AlbumPlace, Gains};
pub use op::{Op, Place, Presence, Replacement, RequestId, Undo};
pub use order::{Unavailable, UnavailableCounts};
pub use proposal::{MAX_PROPOSED, Proposal, ProposalError};
pub use shuffle::{Credit, close_loop, shuffle};
pub use snapshot::{Item, Snapshot};
pub use state::{Cursor, Laps, Pause, State, Sweep, Undone};
use tombstones::Tombstones;
pub use tombstones::{Cause, Tombstone};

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
    history: History,
    state: State,
    log: Log,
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

    /// The edits that can be undone.
    pub fn history(&self) -> &History {
        &self.history
    }

    /// Gives the queue of a new station the history of an earlier one.
    pub fn inherit(&mut self, history: History) {
        self.history = history;
    }

    /// The number of entries, including the fallback.
    pub fn len(&self) -> usize {
        self.main.len() + self.fallback.len()
    }

    /// Whether there is no entry at all.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Whether it takes no more entries.
    pub fn is_full(&self) -> bool {
        self.len() >= MAX_ENTRIES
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
        self.get(id).is_some() || self.tombstones.cause(id).is_some()
    }

    /// Whether this entry is remembered as gone.
    pub fn has_dropped(&self, id: EntryId) -> bool {
        self.tombstones.cause(id).is_some()
    }

    /// Why this entry has left the queue, if it has.
    pub fn cause(&self, id: EntryId) -> Option<Cause> {
        self.tombstones.cause(id)
    }

    /// Whether users have cleared or replaced songs of this list, and have not undone that. It may look through all tombstones.
    pub fn has_swept_list(&self, list: ListId) -> bool {
        self.tombstones().rev().any(|gone| {
            gone.list == Some(list) && gone.cause == Cause::Swept && !self.knows(gone.id.restored())
        })
    }

    /// Whether a song was added in a random order, or has been shuffled since.
    pub fn is_shuffled(&self, entry: &Entry) -> bool {
        entry.intent.is_shuffled
            || entry.added < self.state.shuffled_at && entry.turn != Turn::Fallback
    }

    /// Whether the music is paused.
    pub fn is_paused(&self) -> bool {
        self.state.pause.is_some()
    }

    /// Whether a user has paused the music, as opposed to a pause for want of listeners.
    pub fn is_paused_by_user(&self) -> bool {
        self.state.pause == Some(Pause::User)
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
