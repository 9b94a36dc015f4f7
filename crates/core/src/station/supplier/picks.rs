//! Adoption of the picks of owners that are gone, and renewal of songs whose files have changed.
//!
//! A pick names its file only by its source, which any node can look up in the site's library. Its owner is therefore replaceable.

use super::Supplier;
use super::proposing::Situation;
use super::resuming::adopted;
use crate::station::queue::{Entry, EntryId, Label, MAX_PROPOSED, Queue, SharedEntry, SourceId};

impl Supplier {
    /// Offers to take over a pick whose owner is gone. The offer is made once. Unless the pick `keeps_packets`, it is encoded afresh.
    pub fn adopt(&mut self, id: EntryId, keeps_packets: bool) {
        self.station.orphans.push_back((id, keeps_packets));
        self.encodings.mark_used(id);
        self.station.is_active = true;
        self.station.settled = None;
    }

    /// Gives one of this node's songs the source and the label of its changed file. It keeps its id and its place, and is encoded afresh.
    pub fn renew(&mut self, id: EntryId, source: SourceId, label: &Label) {
        self.encodings.mark_used(id);
        // An encoding that began before the queue shows the new source would carry the old one.
        self.set_missing(id, true);
        self.station.renewals.insert(id, (source, label.clipped()));
    }

    /// Whether another pick can be adopted, renewed or marked as missing without piling up here.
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

    /// Up to `room` of the renewed songs that the queue does not show yet.
    pub(super) fn renewed_songs(&mut self, queue: &Queue, room: usize) -> Vec<SharedEntry> {
        let mut songs = Vec::new();
        self.station.renewals.retain(|id, (source, label)| {
            let is_due =
                |known: &&SharedEntry| known.owner == self.me && known.source != Some(*source);
            let Some(known) = queue.get(*id).filter(is_due) else {
                self.station.resets.remove(id);
                return false;
            };
            let song = Entry {
                source: Some(*source),
                label: label.clone(),
                ..Entry::clone(known)
            };
            songs.push(adopted(known, &song, false));
            true
        });
        songs.truncate(room);
        songs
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
