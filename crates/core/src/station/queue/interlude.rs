//! The mark of an *interlude*: music after whose natural end the timetable's music returns.
//!
//! Like the other marks, it is the tombstone of an id that no song has. So it is copied, stored and taken over with the queue, by nodes of
//! any release. A later `clear` or replacement cancels it, because those leave a sweep mark.

use super::{EntryId, Queue};

/// Bytes 8 to 15 of the mark.
const INTERLUDE: [u8; 8] = *b"intl\0\0\0\0";

impl EntryId {
    /// The id to remove once the songs with this seed are in the queue.
    pub fn interlude_mark(seed: u64) -> EntryId {
        let mut id = (u128::from(seed) << 64).to_be_bytes();
        id[8..].copy_from_slice(&INTERLUDE);
        EntryId(id)
    }
}

impl Queue {
    /// The mark of the interlude that the queue holds, if any. It may look through all tombstones.
    pub fn interlude(&self) -> Option<EntryId> {
        self.marks().next().filter(|mark| !mark.is_sweep_mark())
    }

    /// Whether the latest `clear` has cancelled an interlude.
    pub fn had_interlude(&self) -> bool {
        self.marks()
            .take(2)
            .map(EntryId::is_sweep_mark)
            .eq([true, false])
    }

    /// The marks of interludes and sweeps, the latest first.
    fn marks(&self) -> impl Iterator<Item = EntryId> {
        let ids = self.tombstones().rev().map(|tombstone| tombstone.id);
        ids.filter(|id| id.is_sweep_mark() || id.0[8..] == INTERLUDE)
    }
}
