//! The part of the supplier that ends with a station. It is replaced as a whole, so that nothing leaks into the next station.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::rescuing::Deferred;
use super::resuming::Resuming;
use crate::station::plan::Plan;
use crate::station::queue::{EntryId, Label, Place, SharedEntry, SourceId, Stamp};
use lanradio_wire::time::Instant;
use lanradio_wire::{FrameIndex, NodeId};

/// What the supplier has to get into one station's queue, and what it knows of that queue.
#[derive(Debug)]
pub(super) struct StationState {
    /// This node has brought songs to the station.
    pub(super) is_active: bool,
    /// The entries to add: this node's own, and those rescued from a displaced queue.
    pub(super) additions: VecDeque<(SharedEntry, Place)>,
    pub(super) removals: BTreeSet<EntryId>,
    pub(super) deferred: Option<Deferred>,
    /// The picks to adopt, each with whether it keeps its packets.
    pub(super) orphans: VecDeque<(EntryId, bool)>,
    /// The entries to mark as having no packets, each with whether its file is missing.
    pub(super) resets: BTreeMap<EntryId, bool>,
    /// The entries whose files have changed, each with its new source and label, until the queue shows those.
    pub(super) renewals: BTreeMap<EntryId, (SourceId, Label)>,
    /// This node's version of each entry of another owner whose packets it supplies from its disk.
    pub(super) loans: BTreeMap<EntryId, SharedEntry>,
    /// This node has made a loan in the station.
    pub(super) has_lent: bool,
    /// The songs that have been played although the queue shows them as upcoming.
    pub(super) played: BTreeSet<EntryId>,
    pub(super) resuming: Resuming,
    /// When to repeat the last proposal, unless the queue has its receipt by then.
    pub(super) repeat_at: Option<Instant>,
    /// There is nothing to propose until the queue's stamp changes, or until this time.
    pub(super) settled: Option<(Stamp, Instant)>,
}

impl StationState {
    pub(super) fn new(now: Instant) -> StationState {
        StationState {
            is_active: false,
            additions: VecDeque::new(),
            removals: BTreeSet::new(),
            deferred: None,
            orphans: VecDeque::new(),
            resets: BTreeMap::new(),
            renewals: BTreeMap::new(),
            loans: BTreeMap::new(),
            has_lent: false,
            played: BTreeSet::new(),
            resuming: Resuming::new(now),
            repeat_at: None,
            settled: None,
        }
    }

    /// The songs of the node `me` that have not been heard by `position`: those of the queue, and then those that never reached it.
    pub(super) fn into_unheard(
        self,
        me: NodeId,
        plan: &Plan,
        position: FrameIndex,
    ) -> VecDeque<(SharedEntry, Place)> {
        let queue = plan.queue();
        let is_unheard = |entry: &&SharedEntry| {
            // Picks with missing files are dropped: a station that was founded for them would end at once, again and again.
            plan.is_to_come(entry.id, position)
                && !self.played.contains(&entry.id)
                && !(entry.is_missing && entry.is_pick())
        };
        let queued = queue
            .entries()
            .chain(queue.fallback_entries())
            .filter(|entry| entry.owner == me);
        let claimed = self
            .resuming
            .claims()
            .filter(|song| queue.get(song.id).is_some_and(|entry| entry.owner != me));
        let songs = queued
            .chain(claimed)
            .filter(is_unheard)
            .map(|entry| (entry.clone(), Place::End));
        let is_unknown = |(entry, place): &(SharedEntry, Place)| {
            entry.owner == me && !queue.knows(entry.id) && *place != Place::Played
        };
        let unqueued = self.additions.into_iter().filter(is_unknown);
        songs.chain(unqueued).collect()
    }
}
