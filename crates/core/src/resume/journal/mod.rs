//! The file in which a resident keeps one station: a snapshot of the queue, followed by records.
//!
//! A record holds the operations since the previous one, and the position. Records are appended, so the cost of a write does not depend on
//! the length of the queue. Reading stops at the first record that is incomplete, so a power cut loses only the write that it interrupts.

#[cfg(test)]
mod tests;
mod version_1;

use std::time::Duration;

use minicbor::{Decode, Encode};

use super::history::Broadcast;
use super::sections;
use crate::station::queue::{Cause, EntryId, Op, Place, Queue, SharedEntry, Snapshot, Stamp};
use lanradio_wire::control::BUFFER_MS;
use lanradio_wire::site::resume::{Command, Side, Version};
use lanradio_wire::{FrameIndex, cbor};

/// A station's play position, and the settings that its founder chose.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Position {
    /// The broadcast that is on air.
    #[n(0)]
    pub broadcast: Broadcast,
    /// The frame that is on air.
    #[n(1)]
    pub frame: FrameIndex,
    /// The current song and those scheduled after it, each with the frame at which to resume it.
    #[n(2)]
    pub cues: Vec<(EntryId, u64)>,
    /// No music plays.
    #[n(3)]
    pub is_paused: bool,
    /// The station's buffer.
    #[n(4)]
    pub buffer_ms: u32,
    /// The station's quorum.
    #[n(5)]
    pub quorum: u16,
    /// The number of speakers that played it; 0 if that is unknown.
    #[n(6)]
    pub rooms: u16,
    /// The last command of a user, if its time is known.
    #[n(7)]
    pub command: Option<Command>,
}

/// One append to the file.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Record {
    /// The state of the queue in the file before this record.
    #[n(0)]
    pub from: Stamp,
    /// The operations since then, each with its author.
    #[n(1)]
    pub ops: Vec<(u64, Op)>,
    /// The position after them.
    #[n(2)]
    pub position: Position,
}

/// A station as it was read from a file.
#[derive(Debug)]
pub struct Saved {
    /// The queue, [stranded](Queue::strand) and cued at the position.
    pub queue: Queue,
    /// The last position.
    pub position: Position,
    /// Intact records follow an unreadable one, which a power cut cannot cause.
    pub is_damaged: bool,
}

/// The edits that a stored queue has, and the one on air lacks.
#[derive(Debug, Default)]
pub struct Edits {
    /// The entries to add.
    pub additions: Vec<(SharedEntry, Place)>,
    /// The entries to remove.
    pub removals: Vec<EntryId>,
}

/// How a stored queue is merged into the one on air.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Merge {
    /// The stored queue comes from the losing side of a partition, so only its individual additions and removals count.
    AfterPartition,
    /// The station has just been resumed from another file. If the stored queue predates that resume, all of its edits count.
    AfterPowerCut,
}

/// The contents of a new file.
pub fn file_of(snapshot: &Snapshot, position: Position) -> Vec<u8> {
    let mut file = Vec::new();
    let from = snapshot.stamp;
    let queue = (from, &snapshot.state, &snapshot.items);
    sections::push(&mut file, &cbor::encode(&queue, Vec::new()));
    let ops = Vec::new();
    file.extend(
        Record {
            from,
            ops,
            position,
        }
        .to_bytes(),
    );
    file
}

impl Record {
    /// The bytes to append.
    pub fn to_bytes(&self) -> Vec<u8> {
        let mut bytes = Vec::new();
        sections::push(&mut bytes, &cbor::encode(self, Vec::new()));
        bytes
    }
}

impl Saved {
    /// Reads a file. None if its snapshot or its first record is damaged. This takes long for a long queue.
    pub fn parse(mut file: &[u8]) -> Option<Saved> {
        let (stamp, state, items) = cbor::decode(sections::take(&mut file)?)?;
        let snapshot = Snapshot {
            stamp,
            state,
            items,
        };
        Some(Saved::replay(snapshot, file, |section| cbor::decode(section))?.stranded())
    }

    /// Like [`Saved::parse`], for a file of version 1, which releases 0.1.2 to 0.1.5 wrote.
    pub fn parse_version_1(file: &[u8]) -> Option<Saved> {
        Some(version_1::parse(file)?.stranded())
    }

    /// Applies the records in `file` to a snapshot, as far as they are intact and continue it.
    fn replay(
        snapshot: Snapshot,
        mut file: &[u8],
        decode: impl Fn(&[u8]) -> Option<Record>,
    ) -> Option<Saved> {
        let mut queue = Queue::restore(snapshot);
        let mut last = None;
        let mut unread = file;
        while let Some(record) = sections::take(&mut file)
            .and_then(&decode)
            .filter(|record| record.from == queue.stamp())
        {
            for (author, op) in record.ops {
                queue.apply(author, op);
            }
            last = Some(record.position);
            unread = file;
        }
        let position = last.filter(|position| BUFFER_MS.contains(&position.buffer_ms))?;

        Some(Saved {
            queue,
            position,
            is_damaged: sections::has_later(unread),
        })
    }

    fn stranded(mut self) -> Saved {
        self.queue
            .strand(&self.position.cues, self.position.is_paused);
        self
    }

    /// The version by which stored states are compared.
    pub fn version(&self) -> Version {
        Version {
            lineage: self.position.broadcast.lineage,
            restarts: self.position.broadcast.restarts,
            frame: self.position.frame,
            operations: self.queue.stamp().number,
        }
    }

    /// The side that has stored it.
    pub fn side(&self) -> Side {
        Side {
            rooms: self.position.rooms,
            command: self.position.command,
            version: self.version(),
        }
    }

    /// The station's buffer.
    pub fn buffer(&self) -> Duration {
        Duration::from_millis(self.position.buffer_ms.into())
    }

    /// The edits that the queue `on_air`, which plays in `broadcast`, lacks. This takes long for a long queue.
    pub fn edits_missing_from(
        &self,
        on_air: Snapshot,
        broadcast: Broadcast,
        merge: Merge,
    ) -> Edits {
        let stored = self.position.broadcast;
        let on_air = Queue::restore(on_air);
        let is_same_queue = stored.lineage == broadcast.lineage;
        // Different lineages that share an entry are still one queue, which got a new lineage when it outlived an end elsewhere.
        if !is_same_queue
            && !self
                .queue
                .entries()
                .any(|entry| on_air.get(entry.id).is_some())
        {
            return Edits::default();
        }
        let mut additions = self.queue.additions_missing_from(&on_air, |_| false);
        let mut removals = Vec::from_iter(self.queue.dropped(Cause::Removed));
        if merge == Merge::AfterPowerCut && is_same_queue && stored.restarts < broadcast.restarts {
            removals.extend(self.queue.dropped(Cause::Swept));
        } else {
            self.queue.drop_replacements(&mut additions, &on_air);
        }
        removals.retain(|id| !on_air.has_dropped(*id));
        Edits {
            additions,
            removals,
        }
    }
}
