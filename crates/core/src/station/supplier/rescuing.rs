//! Rescue of the edits that this node's queue had, and that the leader's lacks.
//!
//! Single additions and removals are proposed again. A `clear` or a replacement is not, since it was meant only for the rooms on the losing
//! side of the partition.

use std::collections::BTreeSet;

use super::Supplier;
use super::proposing::Situation;
use crate::station::plan::Plan;
use crate::station::queue::{Cause, EntryId, Place, SharedEntry, Turn};
use crate::station::replication::Displaced;

/// How many of the added songs are checked for one that can play.
const WATCHED_SONGS: usize = 16;

/// Removals from a stored queue. They wait until a song that was added with them can play, or the station would end in between.
#[derive(Debug)]
pub(super) struct Deferred {
    removals: Vec<EntryId>,
    successors: Vec<EntryId>,
}

impl Supplier {
    /// Proposes again the edits that a displaced queue had and its replacement lacks.
    pub fn rescue(&mut self, displaced: &Displaced, plan: &Plan) {
        let (old, new) = (&displaced.queue, plan.queue());
        let mut additions = old.additions_missing_from(new, |id| displaced.on_air.contains(&id));
        old.drop_replacements(&mut additions, new);
        // The rest of a long replacement may still be waiting here.
        for sweep in old.sweeps_missing_from(new) {
            self.retain_waiting(|entry| entry.intent.request != Some(sweep.id));
        }
        self.rescue_additions(additions);
        self.rescue_removals(old.dropped(Cause::Removed), plan);
        let own = old
            .entries()
            .chain(old.fallback_entries())
            .filter(|entry| entry.owner == self.me && !entry.is_pick());
        for entry in own {
            if let Some(other) = new.get(entry.id).filter(|other| other.owner != self.me) {
                self.station.resuming.claim(other.owner, entry.clone());
            }
        }
        self.station.settled = None;
    }

    /// Proposes the edits of a stored queue.
    pub fn rescue_stored(&mut self, additions: Vec<(SharedEntry, Place)>, removals: Vec<EntryId>) {
        let coming = additions
            .iter()
            .filter(|(entry, place)| *place != Place::Played && entry.turn != Turn::Fallback);
        let successors = coming.map(|(entry, _)| entry.id).take(WATCHED_SONGS);
        self.station.deferred = Some(Deferred {
            removals,
            successors: successors.collect(),
        });
        self.rescue_additions(additions);
    }

    /// Proposes the removals that the queue lacks, even of entries that it does not know: a node that missed a removal may yet add them.
    pub fn rescue_removals(&mut self, removed: impl IntoIterator<Item = EntryId>, plan: &Plan) {
        let is_missing = |id: &EntryId| !plan.queue().has_dropped(*id);
        let missing = removed.into_iter().filter(is_missing);
        self.station.removals.extend(missing);
        self.station.settled = None;
    }

    /// Drops the looped picks from this node's previous station, so that they do not replace the music in the one that it joins.
    pub fn drop_former_loop(&mut self) {
        self.undecided
            .retain(|(entry, _)| !(entry.is_looped_pick() && entry.added != 0));
    }

    /// Proposes the deferred removals once one of their successors can play, or all of those are gone.
    pub(super) fn review_deferred(&mut self, Situation { plan, peers, .. }: Situation<'_>) {
        let queue = plan.queue();
        let can_play = |id: &EntryId| {
            queue.get(*id).is_some_and(|entry| {
                entry.packets.is_some() || peers.is_present(entry.owner) && !entry.is_missing
            })
        };
        let is_due = |deferred: &mut Deferred| {
            deferred.successors.iter().any(can_play)
                || deferred.successors.iter().all(|id| queue.has_dropped(*id))
        };
        if let Some(deferred) = self.station.deferred.take_if(is_due) {
            self.rescue_removals(deferred.removals, plan);
        }
    }

    /// Proposes entries that the queue lacks, before this node's own new ones.
    fn rescue_additions(&mut self, mut additions: Vec<(SharedEntry, Place)>) {
        let waiting: BTreeSet<EntryId> = self.additions().map(|entry| entry.id).collect();
        additions.retain(|(entry, _)| !waiting.contains(&entry.id));
        for addition in additions.into_iter().rev() {
            self.station.additions.push_front(addition);
        }
        self.station.settled = None;
    }
}
