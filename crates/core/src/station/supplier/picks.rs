//! Adoption of the picks of owners that are gone.
//!
//! A pick names its file only by its source, which any node can look up in the site's library. Its owner is therefore replaceable.

use super::Supplier;
use super::proposing::Situation;
use super::resuming::adopted;
use crate::station::queue::{Entry, EntryId, MAX_PROPOSED, SharedEntry};

impl Supplier {
    /// Offers to take over a pick whose owner is gone. The offer is made once. Unless the pick `keeps_packets`, it is encoded afresh.
    pub fn adopt(&mut self, id: EntryId, keeps_packets: bool) {
        self.station.orphans.push_back((id, keeps_packets));
        self.encodings.mark_used(id);
        self.station.is_active = true;
        self.station.settled = None;
    }

    /// Whether another pick can be adopted or marked as missing without piling up here.
    pub fn has_room_for_updates(&self) -> bool {
        self.station.orphans.len() + self.station.resets.len() < MAX_PROPOSED
    }

    /// Makes this node keep a copy of its station's queue, like one that has brought songs. Returns whether that is new.
    pub fn follow_queue(&mut self) -> bool {
        !std::mem::replace(&mut self.station.is_active, true)
    }

    /// Stops encoding further picks, because this node is leaving and another will adopt them.
    pub fn leave_picks(&mut self) {
        self.encodings.leave_picks();
    }

    /// Takes up to `room` of the picks to adopt, and returns them with this node as their owner.
    pub(super) fn adopted_picks(
        &mut self,
        situation: Situation<'_>,
        room: usize,
    ) -> Vec<SharedEntry> {
        let me = self.me;
        let queue = situation.plan.queue();
        let orphans = self
            .station
            .orphans
            .drain(..room.min(self.station.orphans.len()));
        let adopt = |(id, keeps_packets)| {
            let entry = queue.get(id).filter(|entry| entry.owner != me)?;
            let own = Entry {
                owner: me,
                ..Entry::clone(entry)
            };
            Some(adopted(entry, &own, keeps_packets && entry.is_whole()))
        };
        orphans.filter_map(adopt).collect()
    }
}
