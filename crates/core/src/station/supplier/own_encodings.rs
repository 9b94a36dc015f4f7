//! The record of the encodings that this node holds. It outlives a station, so that unheard songs need not be encoded again.

use std::collections::{BTreeMap, BTreeSet};

use crate::station::queue::{Entry, EntryId, Queue, SharedEntry};
use lanradio_wire::TrackId;

/// This node's encodings, and whether it begins further ones.
#[derive(Debug, Default)]
pub(super) struct OwnEncodings {
    /// This node's version of each entry whose packets it has encoded and still holds.
    entries: BTreeMap<EntryId, SharedEntry>,
    /// The entries whose first encoding id may already name some packets.
    used: BTreeSet<EntryId>,
    /// No upcoming song is dropped to be encoded again later, because the node is waiting for others to copy them all.
    keeps_upcoming: bool,
    /// The node encodes no further song, because it is leaving and has no room for one.
    has_stopped: bool,
    /// The node begins to encode no further pick, because it is leaving.
    leaves_picks: bool,
}

impl OwnEncodings {
    pub(super) fn get(&self, id: EntryId) -> Option<&SharedEntry> {
        self.entries.get(&id)
    }

    pub(super) fn contains(&self, id: EntryId) -> bool {
        self.entries.contains_key(&id)
    }

    pub(super) fn by_encoding(&self, encoding: TrackId) -> Option<&SharedEntry> {
        // A first encoding has the id of its entry, which saves the search.
        let same = self.get(EntryId(encoding.0)).into_iter();
        same.chain(self.iter())
            .find(|entry| entry.encoding == encoding)
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &SharedEntry> {
        self.entries.values()
    }

    pub(super) fn insert(&mut self, entry: SharedEntry) {
        self.entries.insert(entry.id, entry);
    }

    /// Drops an entry's encoding. Its first encoding id stays used.
    pub(super) fn remove(&mut self, id: EntryId) {
        self.entries.remove(&id);
    }

    /// Forgets everything about the entries that are not `kept`.
    pub(super) fn retain(&mut self, kept: &BTreeSet<EntryId>) {
        self.entries.retain(|id, _| kept.contains(id));
        self.used.retain(|id| kept.contains(id));
    }

    /// Forgets all entries. A node that has stopped encoding stays stopped.
    pub(super) fn clear(&mut self) {
        self.entries.clear();
        self.used.clear();
    }

    /// Records that an entry's first encoding id is in use. Returns whether it was free.
    pub(super) fn mark_used(&mut self, id: EntryId) -> bool {
        self.used.insert(id)
    }

    /// Forgets the used ids of entries that the queue has dropped, once they have piled up.
    pub(super) fn prune_used(&mut self, queue: &Queue) {
        if self.used.len() > 2 * queue.len() {
            self.used.retain(|id| !queue.has_dropped(*id));
        }
    }

    pub(super) fn keep_upcoming(&mut self, keeps: bool) {
        self.keeps_upcoming = keeps;
    }

    pub(super) fn keeps_upcoming(&self) -> bool {
        self.keeps_upcoming
    }

    pub(super) fn stop(&mut self) {
        self.has_stopped = true;
    }

    pub(super) fn has_stopped(&self) -> bool {
        self.has_stopped
    }

    pub(super) fn leave_picks(&mut self) {
        self.leaves_picks = true;
    }

    /// Whether this node, which is leaving, leaves a song for its adopter to encode.
    pub(super) fn is_left_to_adopter(&self, entry: &Entry) -> bool {
        self.leaves_picks && entry.is_pick() && !self.contains(entry.id)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn first_id_stays_used_until_its_entry_is_forgotten() {
        let [kept, forgotten] = [EntryId([1; 16]), EntryId([2; 16])];
        let mut encodings = OwnEncodings::default();
        assert!(encodings.mark_used(kept));
        assert!(encodings.mark_used(forgotten));
        encodings.remove(kept);
        encodings.retain(&BTreeSet::from([kept]));
        assert!(!encodings.mark_used(kept));
        assert!(encodings.mark_used(forgotten));
    }

    #[test]
    fn stopped_node_stays_stopped_when_its_songs_are_dropped() {
        let mut encodings = OwnEncodings::default();
        encodings.stop();
        encodings.clear();
        assert!(encodings.has_stopped());
    }
}
