//! The file in which a resident keeps one station: a snapshot of the queue, followed by records.
//!
//! A record holds the operations since the previous one, and the position. Records are appended, so the cost of a write does not depend on
//! the length of the queue. Reading stops at the first record that is incomplete, so a power cut loses only the write that it interrupts.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::history::Broadcast;
use super::sections;
use crate::station::queue::{EntryId, Op, Place, Queue, SharedEntry, Snapshot, Stamp};
use lanradio_wire::control::BUFFER_MS;
use lanradio_wire::site::resume::{Command, Side, Version};
use lanradio_wire::{FrameIndex, appended};

/// A station's play position, and the settings that its founder chose.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Position {
    /// The broadcast that is on air.
    pub broadcast: Broadcast,
    /// The frame that is on air.
    pub frame: FrameIndex,
    /// The current song and those scheduled after it, each with the frame at which to resume it.
    pub cues: Vec<(EntryId, u64)>,
    /// No music plays.
    pub is_paused: bool,
    /// The station's buffer.
    pub buffer_ms: u32,
    /// The station's quorum.
    pub quorum: u16,
    /// The number of speakers that played it; 0 in files of release 0.1.2, whose records end before this field.
    #[serde(deserialize_with = "appended")]
    pub rooms: u16,
    /// The last command of a user, if its time is known.
    #[serde(deserialize_with = "appended")]
    pub command: Option<Command>,
}

/// One append to the file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Record {
    /// The state of the queue in the file before this record.
    pub from: Stamp,
    /// The operations since then, each with its author.
    pub ops: Vec<(u64, Op)>,
    /// The position after them. This stays the last field, so that it can grow at its end.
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
    sections::push_value(&mut file, &(from, &snapshot.state, &snapshot.items));
    let ops = Vec::new();
    sections::push_value(
        &mut file,
        &Record {
            from,
            ops,
            position,
        },
    );
    file
}

impl Record {
    /// The bytes to append.
    pub fn to_bytes(&self) -> Vec<u8> {
        let mut bytes = Vec::new();
        sections::push_value(&mut bytes, self);
        bytes
    }
}

impl Saved {
    /// Reads a file. None if its snapshot or its first record is damaged. This takes long for a long queue.
    pub fn parse(mut file: &[u8]) -> Option<Saved> {
        let (stamp, state, items) = sections::take_value(&mut file)?;
        let mut queue = Queue::restore(Snapshot {
            stamp,
            state,
            items,
        });
        let mut last = None;
        let mut unread = file;
        while let Some(record) =
            sections::take_value::<Record>(&mut file).filter(|record| record.from == queue.stamp())
        {
            for (author, op) in record.ops {
                queue.apply(author, op);
            }
            last = Some(record.position);
            unread = file;
        }
        let position = last.filter(|position| BUFFER_MS.contains(&position.buffer_ms))?;
        queue.strand(&position.cues, position.is_paused);
        Some(Saved {
            queue,
            position,
            is_damaged: sections::has_later(unread),
        })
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
        let mut edits = Edits {
            additions: self.queue.additions_missing_from(&on_air, |_| false),
            removals: self
                .queue
                .removed()
                .filter(|id| !on_air.has_dropped(*id))
                .collect(),
        };
        if merge == Merge::AfterPowerCut && is_same_queue && stored.restarts < broadcast.restarts {
            edits.removals.retain(|id| !id.is_sweep_mark());
        } else if self.queue.was_swept_without(&on_air) {
            edits.additions.retain(|(entry, _)| !entry.is_looped_pick());
        }
        edits
    }
}

#[cfg(test)]
mod tests {
    use super::super::history::History;
    use super::*;
    use crate::station::queue::{Entry, Label, Turn};
    use lanradio_wire::{NodeId, StationId};

    fn song(number: u8) -> SharedEntry {
        Entry::new(
            EntryId([number; 16]),
            NodeId(1),
            Turn::Looped,
            &Label::new("song", ""),
        )
        .into()
    }

    fn position(number: u8) -> Position {
        Position {
            broadcast: History::default().next_broadcast(StationId(1), 0),
            frame: FrameIndex(number.into()),
            cues: vec![(song(number).id, 7)],
            is_paused: number % 2 == 1,
            buffer_ms: 500,
            quorum: 1,
            rooms: 2,
            command: None,
        }
    }

    /// A file in which record `n` adds song `n` and cues it, and the offset at which each record ends.
    fn file() -> (Vec<u8>, Vec<usize>) {
        let mut queue = Queue::default();
        queue.apply(3, Op::Add(vec![song(0)], Place::End));
        let mut file = file_of(&queue.snapshot(), position(0));
        let mut ends = vec![file.len()];
        for number in 1..4 {
            let from = queue.stamp();
            let op = Op::Add(vec![song(number)], Place::End);
            queue.apply(3, op.clone());
            let ops = vec![(3, op)];
            let position = position(number);
            file.extend(
                Record {
                    from,
                    ops,
                    position,
                }
                .to_bytes(),
            );
            ends.push(file.len());
        }
        (file, ends)
    }

    #[track_caller]
    fn assert_has_records(file: &[u8], count: usize) {
        let state = |saved: Saved| {
            (
                saved.queue.len(),
                saved.queue.cued(),
                saved.queue.is_paused(),
            )
        };
        let expected = count
            .checked_sub(1)
            .map(|last| (count, Some((song(last as u8).id, 7)), last % 2 == 1));
        assert_eq!(Saved::parse(file).map(state), expected);
    }

    #[test]
    fn file_that_is_torn_or_damaged_at_any_byte_yields_the_records_before_it() {
        let (file, ends) = file();
        assert_has_records(&file, ends.len());
        for at in 0..file.len() {
            let whole = ends.iter().filter(|end| **end <= at).count();
            assert_has_records(&file[..at], whole);
            let mut damaged = file.clone();
            damaged[at] ^= 0x10;
            assert_has_records(&damaged, whole);
        }
    }

    #[test]
    fn damage_is_reported_only_if_intact_records_follow() {
        let (file, ends) = file();
        let is_damaged = |file: &[u8]| Saved::parse(file).unwrap().is_damaged;
        for at in ends[0]..file.len() {
            assert!(!is_damaged(&file[..at]));
            let mut damaged = file.clone();
            damaged[at] ^= 0x10;
            assert_eq!(is_damaged(&damaged), at < ends[2], "{at}");
        }
    }

    #[test]
    fn record_that_does_not_continue_the_file_is_ignored() {
        let (file, ends) = file();
        assert_has_records(&[&file[..ends[1]], &file[ends[2]..]].concat(), 2);
    }
}
