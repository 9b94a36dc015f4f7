//! The operations that change a queue.
//!
//! An operation names entries rather than positions, and carries everything that it needs, so every node gets the same result from it.

use std::collections::BTreeSet;

use minicbor::{Decode, Encode};
use serde::Deserialize;

use super::entry::{EntryId, Loss, SharedEntry};
use super::state::Pause;
use lanradio_wire::NodeId;
use lanradio_wire::command::{Outcome, Repeat};

/// One change of the queue.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(flat)]
pub enum Op {
    /// Adds entries, in order. An id that the queue knows, or remembers as gone, is skipped.
    #[n(0)]
    Add(#[n(0)] Vec<SharedEntry>, #[n(1)] Place),
    /// Replaces what an owner knows of an entry: its owner, source, label, encoding and whether the file is missing.
    #[n(1)]
    Update(#[n(0)] SharedEntry),
    /// Removes an entry for good, even if the operation that adds it arrives later.
    #[n(2)]
    Remove(#[n(0)] EntryId),
    /// Removes the upcoming entries. Lists that are still being added end here.
    #[n(3)]
    Clear {
        /// The entry that stays.
        #[n(0)]
        kept: Option<EntryId>,
        /// The number of the command, which names the edit.
        #[n(1)]
        command: u64,
    },
    /// Removes all entries of an owner, to make way for another list.
    #[n(4)]
    Evict(#[n(0)] NodeId),
    /// Puts an entry before another one, or at the end.
    #[n(5)]
    Move(#[n(0)] EntryId, #[n(1)] Option<EntryId>),
    /// Shuffles the upcoming entries without regard to their artists. It occurs only in stored queues, which must keep their order.
    #[n(6)]
    PlainShuffle {
        /// The seed of their order.
        #[n(0)]
        seed: u64,
        /// A user has asked for it.
        #[n(1)]
        by_user: bool,
    },
    /// Shuffles the upcoming entries, keeping each artist's songs apart.
    #[n(20)]
    Shuffle {
        /// The seed of their order.
        #[n(0)]
        seed: u64,
        /// A user has asked for it, which makes them background music.
        #[n(1)]
        by_user: bool,
    },
    /// Sets what repeats.
    #[n(7)]
    Repeat(#[n(0)] Repeat),
    /// Pauses, or resumes with `None`.
    #[n(8)]
    Pause(#[n(0)] Option<Pause>),
    /// Makes an entry the next to be scheduled, from this frame on.
    #[n(9)]
    Cue(#[n(0)] EntryId, #[n(1)] u64),
    /// Moves the cursor past an entry that has been scheduled or skipped.
    #[n(10)]
    Pass(#[n(0)] EntryId),
    /// Forgets an entry that has been played.
    #[n(11)]
    Retire(#[n(0)] EntryId),
    /// Records the part of an entry that no node can supply, or with `None` that all of it is available again.
    #[n(12)]
    Lose(#[n(0)] EntryId, #[n(1)] Option<Loss>),
    /// Records the state of a node that adds entries.
    #[n(13)]
    Owner(#[n(0)] NodeId, #[n(1)] Presence),
    /// Records that the operations since the last receipt carried out this request, so that a retry changes nothing.
    #[n(14)]
    Receipt(#[n(0)] RequestId, #[n(1)] Outcome),
    /// Removes an entry for a user, who can undo that.
    #[n(15)]
    Delete {
        /// The entry.
        #[n(0)]
        song: EntryId,
        /// The number of the command, which names the edit.
        #[n(1)]
        command: u64,
        /// It follows another removal so closely that a bare undo takes back both.
        #[n(2)]
        joins: bool,
    },
    /// Puts new entries in place of the upcoming ones, sets the repeat mode that they ask for, and ends a pause.
    #[n(16)]
    Replace(#[n(0)] Box<Replacement>),
    /// Removes the [outgoing](super::State::outgoing) song.
    #[n(17)]
    Dismiss,
    /// Takes back an edit.
    #[n(18)]
    Undo(#[n(0)] Box<Undo>),
    /// Drops the edit of this command from the history, and all earlier ones.
    #[n(19)]
    Expire(#[n(0)] u64),
    /// Records that a user has shuffled or moved songs, which cannot be undone.
    #[n(21)]
    Rearranged,
}

/// The fields of [`Op::Replace`].
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Replacement {
    /// The new songs, or the first of them. Later ones are added as [`Place::Continuing`].
    #[n(0)]
    pub entries: Vec<SharedEntry>,
    /// The number of the request, which names the edit.
    #[n(1)]
    pub command: u64,
    /// The wishes that are waiting play after the first new song.
    #[n(2)]
    pub keeps_wishes: bool,
    /// The song that users hear, and how many of its frames are over.
    #[n(3)]
    pub current: Option<(EntryId, u64)>,
}

/// The fields of [`Op::Undo`]. They include what only the leader knows, so that every node restores the same entries.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Undo {
    /// The number of the command to take back.
    #[n(0)]
    pub edit: u64,
    /// Removals that have joined the same edit are taken back too.
    #[n(1)]
    pub is_whole: bool,
    /// The number of the undo's own command.
    #[n(2)]
    pub command: u64,
    /// The songs whose packets the leader still holds, and which return with them.
    #[n(3)]
    pub held: BTreeSet<EntryId>,
    /// The owners that are staying in the station.
    #[n(4)]
    pub owners: BTreeSet<NodeId>,
    /// The library has songs of the edit, so a node can adopt those of a sender that has left.
    #[n(5)]
    pub in_library: bool,
}

/// Where added entries go.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(flat)]
pub enum Place {
    /// At the end. A loop has no end, so there a song that plays once goes after the scheduled songs and any that already wait.
    #[default]
    #[n(0)]
    End,
    /// After the current song. A wish also goes after the wishes that are waiting.
    #[n(1)]
    Next,
    /// Before this entry, or at the end if it is gone.
    #[n(2)]
    Before(#[n(0)] EntryId),
    /// After this entry, or at the end if it is gone.
    #[n(3)]
    After(#[n(0)] EntryId),
    /// Before all others, as a song that has been played. A merge uses it.
    #[n(4)]
    Played,
    /// After this entry of the same request. If that has been swept away, the request is superseded and the entries are dropped.
    #[n(5)]
    Continuing(#[n(0)] EntryId),
    /// In place of the upcoming entries. The leader turns such a proposal into [`Op::Replace`].
    #[n(6)]
    Instead {
        /// The number of the request.
        #[n(0)]
        command: u64,
        /// The wishes that are waiting stay.
        #[n(1)]
        keeps_wishes: bool,
        /// The current song fades into the first new one.
        #[n(2)]
        fades: bool,
        /// The timetable has asked for it, and no person.
        #[n(3)]
        is_of_rule: bool,
    },
}

/// The state of a node that adds entries.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Encode, Decode)]
#[cbor(index_only)]
pub enum Presence {
    /// It will add more, so the station must not end.
    #[n(0)]
    Adding,
    /// It is present, and can encode its entries.
    #[n(1)]
    Present,
    /// It is gone, so its entries without packets are unavailable.
    #[n(2)]
    Gone,
}

/// Names a request that a node repeats until the leader has carried it out.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Encode, Decode)]
#[cbor(flat)]
pub enum RequestId {
    /// A user's command, by its random number.
    #[n(0)]
    Command(#[n(0)] u64),
    /// A node's proposal, by a number that rises with each one.
    #[n(1)]
    Proposal(#[n(0)] NodeId, #[n(1)] u64),
}

impl Op {
    /// The number of entries that it carries, or 1: a measure of its size.
    pub fn weight(&self) -> usize {
        match self {
            Op::Add(entries, _) => entries.len().max(1),
            Op::Replace(replacement) => replacement.entries.len().max(1),
            _ => 1,
        }
    }
}
