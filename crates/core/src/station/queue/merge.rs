//! The edits that a node must propose again when it finds that the leader's queue comes from another history.
//!
//! This happens when a partition heals, and when a new leader lacks the last operations of the old one. Comparing states instead of
//! logs lets any node that holds an edit rescue it, wherever it got the edit from, and makes it harmless for several nodes to do so.

use super::{Cause, Entry, EntryId, Place, Queue, SharedEntry, Sweep, Turn};

impl Queue {
    /// The entries of this queue that `other` has never had, each with its place. `is_on_air` names those that have been scheduled and are
    /// not over. An entry that was played or skipped here counts as played there too.
    pub fn additions_missing_from(
        &self,
        other: &Queue,
        is_on_air: impl Fn(EntryId) -> bool,
    ) -> Vec<(SharedEntry, Place)> {
        let mut additions = Vec::new();
        let mut place = Place::End;
        let mut played = Vec::new();
        let is_known = |entry: &Entry| other.knows(entry.id);
        // Whether a song repeats must not depend on when it is added.
        let turn_of = |entry: &Entry| {
            if !self.repeats(entry) {
                Turn::Once
            } else if other.is_looped() {
                Turn::Looped
            } else {
                entry.turn
            }
        };
        let was_to_be_loaded = |entry: &Entry| {
            (1..=other.state.partial_at).contains(&entry.added) && entry.turn != Turn::Fallback
        };
        for entry in self.entries().rev() {
            if is_known(entry) {
                // Missing entries go before their next known neighbour. One-offs do not (see below), since it may be a whole lap away in
                // `other`.
                place = if other.is_upcoming(entry.id) {
                    Place::Before(entry.id)
                } else {
                    place
                };
            } else if was_to_be_loaded(entry) && self.is_upcoming(entry.id) {
                continue;
            } else if self.is_upcoming(entry.id) || is_on_air(entry.id) {
                let turn = turn_of(entry);
                let is_one_off = other.is_looped() && turn == Turn::Once;
                let place = if is_one_off { Place::End } else { place };
                additions.push((with_turn(entry, turn), place));
            } else {
                // Each goes before all others, so the latest must be added first.
                played.push((with_turn(entry, Turn::Once), Place::Played));
            }
        }
        additions.reverse();
        // What a leader had not loaded when it took over is the rest of its list, so its `clear` or replacement covers that too.
        let mut place = Place::End;
        for entry in self.upcoming().filter(|entry| was_to_be_loaded(entry)) {
            if !is_known(entry) {
                additions.push((with_turn(entry, turn_of(entry)), place));
            }
            place = Place::Continuing(entry.id);
        }
        let fallback = self.fallback_entries().filter(|entry| !is_known(entry));
        additions.extend(fallback.map(|entry| (entry.clone(), Place::End)));
        additions.append(&mut played);
        additions
    }

    /// Takes the songs out of `additions` that belong to sweeps which `other` has not seen: those that were meant to replace this queue,
    /// and those that an undo has brought back although `other` never lost them.
    pub fn drop_replacements(&self, additions: &mut Vec<(SharedEntry, Place)>, other: &Queue) {
        for sweep in self.sweeps_missing_from(other) {
            additions.retain(|(entry, _)| {
                !entry.is_looped_pick()
                    && entry.added != sweep.operation
                    && entry.intent.request != Some(sweep.id)
                    && !self.restores_song_of(entry.id, other)
            });
        }
    }

    /// The latest sweeps, as far back as `other` has not seen them.
    pub fn sweeps_missing_from(&self, other: &Queue) -> impl Iterator<Item = &Sweep> {
        let sweeps = self.state.sweeps.iter().rev();
        sweeps.take_while(|sweep| !other.has_sweep(sweep.id))
    }

    /// The entries that have left this queue for this cause, oldest first.
    pub fn dropped(&self, cause: Cause) -> impl Iterator<Item = EntryId> {
        let dropped = self.tombstones().filter(move |gone| gone.cause == cause);
        dropped.map(|gone| gone.id)
    }

    /// Whether an undo has added this song in place of one that was swept here, but not in `other`.
    fn restores_song_of(&self, id: EntryId, other: &Queue) -> bool {
        let is_swept = |queue: &Queue, id| queue.cause(id) == Some(Cause::Swept);
        std::iter::successors(Some(id.before_restore()), |id| Some(id.before_restore()))
            .take_while(|id| is_swept(self, *id))
            .any(|id| other.knows(id) && !is_swept(other, id))
    }
}

fn with_turn(entry: &SharedEntry, turn: Turn) -> SharedEntry {
    if turn == entry.turn {
        return entry.clone();
    }
    SharedEntry::from(Entry {
        turn,
        ..Entry::clone(entry)
    })
}
