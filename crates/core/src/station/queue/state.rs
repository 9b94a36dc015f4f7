//! The part of a queue that is not a list: its cursors, modes and receipts.

use std::collections::{BTreeSet, VecDeque};

use minicbor::{Decode, Encode};
use serde::Deserialize;

use super::EntryId;
use lanradio_wire::NodeId;
use lanradio_wire::command::Outcome;

/// The next position to be scheduled in a list.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Encode, Decode)]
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

/// Everything in a queue other than its entries, tombstones and history.
#[derive(Clone, Debug, Default, PartialEq, Eq, Encode, Decode)]
pub struct State {
    /// The cursor of the queue proper.
    #[n(0)]
    pub cursor: Cursor,
    /// The cursor of the fallback.
    #[n(1)]
    pub fallback_cursor: Cursor,
    /// Set while no music plays.
    #[n(2)]
    pub pause: Option<Pause>,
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
    /// The song that a replacement has interrupted. It plays on until the first new song is ready.
    #[n(12)]
    pub outgoing: Option<EntryId>,
    /// No song has been added since the latest `clear`.
    #[n(13)]
    pub is_cleared: bool,
    /// The song that a `clear` has left in the present loop. It does not repeat on its own.
    #[n(14)]
    pub left_in_loop: Option<EntryId>,
    /// The request of the interlude that the queue holds.
    #[n(15)]
    pub interlude: Option<u64>,
    /// The number of the operation by which a user last shuffled the main list; 0 if there is none.
    #[n(16)]
    pub shuffled_at: u64,
    /// The latest sweeps, oldest first.
    #[n(17)]
    pub sweeps: VecDeque<Sweep>,
    /// The results of the latest undos, oldest first.
    #[n(18)]
    pub undone: VecDeque<Undone>,
    /// The number of the operation after which a leader last took over with only a part of the queue; 0 if none has.
    #[n(19)]
    #[cbor(default)]
    pub partial_at: u64,
}

/// Defines which entries a loop repeats, by the numbers of the operations that added them. Switching repeat on thus changes no entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Encode, Decode)]
pub struct Laps {
    /// The operation that started the loop. [Looped](super::Turn::Looped) entries repeat if they were added by it or later.
    #[n(0)]
    pub since: u64,
    /// Whether entries that were added before `since` repeat too, whatever their turn.
    #[n(1)]
    pub includes_earlier: bool,
}

/// Why the music is paused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(index_only)]
pub enum Pause {
    /// A user has paused it.
    #[n(0)]
    User,
    /// The station has no listeners, and the next one ends the pause.
    #[n(1)]
    Idle,
}

/// An operation that has removed many songs at once. A merge after a partition does not carry it over to the winning side.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Sweep {
    /// A random number. That of a replacement is the [request](super::Intent::request) of its songs.
    #[n(0)]
    pub id: u64,
    /// The number of the operation.
    #[n(1)]
    pub operation: u64,
}

/// The result of an undo.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Undone {
    /// The number of its command.
    #[n(0)]
    pub command: u64,
    /// The number of the command that it took back.
    #[n(1)]
    pub edit: u64,
    /// The number of the operation, which the restored entries have as `added`.
    #[n(2)]
    pub operation: u64,
    /// The song that plays again, if it took back a replacement.
    #[n(3)]
    pub cued: Option<EntryId>,
    /// How many songs could not return.
    #[n(4)]
    pub skipped: usize,
}
