//! The operations that change a queue.
//!
//! An operation names entries rather than positions, and carries everything that it needs, so every node gets the same result from it.

use serde::{Deserialize, Serialize};

use super::entry::{EntryId, Loss, SharedEntry};
use lanradio_wire::NodeId;
use lanradio_wire::command::{Outcome, Repeat};

/// One change of the queue.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Op {
    /// Adds entries, in order. An id that the queue knows, or remembers as gone, is skipped.
    Add(Vec<SharedEntry>, Place),
    /// Replaces what an owner knows of an entry: its owner, source, label, encoding and whether the file is missing.
    Update(SharedEntry),
    /// Removes an entry for good, even if the operation that adds it arrives later.
    Remove(EntryId),
    /// Removes the upcoming entries, except this one. Lists that are still being added end here.
    Clear(Option<EntryId>),
    /// Removes all entries of an owner, to make way for another list.
    Evict(NodeId),
    /// Puts an entry before another one, or at the end.
    Move(EntryId, Option<EntryId>),
    /// Shuffles the upcoming entries with this seed.
    Shuffle(u64),
    /// Sets what repeats.
    Repeat(Repeat),
    /// Pauses or resumes.
    Pause(bool),
    /// Makes an entry the next to be scheduled, from this frame on.
    Cue(EntryId, u64),
    /// Moves the cursor past an entry that has been scheduled or skipped.
    Pass(EntryId),
    /// Forgets an entry that has been played.
    Retire(EntryId),
    /// Records the part of an entry that no node can supply, or with `None` that all of it is available again.
    Lose(EntryId, Option<Loss>),
    /// Records the state of a node that adds entries.
    Owner(NodeId, Presence),
    /// Records that the operations since the last receipt carried out this request, so that a retry changes nothing.
    Receipt(RequestId, Outcome),
}

/// Where added entries go.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Place {
    /// At the end. A loop has no end, so there a song that plays once goes after the scheduled songs and any that already wait.
    #[default]
    End,
    /// After the current song. A wish also goes after the wishes that are waiting.
    Next,
    /// Before this entry, or at the end if it is gone.
    Before(EntryId),
    /// After this entry, or at the end if it is gone.
    After(EntryId),
    /// Before all others, as a song that has been played. A merge uses it.
    Played,
}

/// The state of a node that adds entries.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Presence {
    /// It will add more, so the station must not end.
    Adding,
    /// It is present, and can encode its entries.
    Present,
    /// It is gone, so its entries without packets are unavailable.
    Gone,
}

/// Names a request that a node repeats until the leader has carried it out.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RequestId {
    /// A user's command, by its random number.
    Command(u64),
    /// A node's proposal, by a number that rises with each one.
    Proposal(NodeId, u64),
}

impl Op {
    /// The number of entries that it carries, or 1: a measure of its size.
    pub fn weight(&self) -> usize {
        match self {
            Op::Add(entries, _) => entries.len().max(1),
            _ => 1,
        }
    }
}
