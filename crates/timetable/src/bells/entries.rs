//! The entries of a room's record, and the changes that are made to them.

use std::collections::VecDeque;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use super::entry::{Bell, Entry, Outcome};
use lanradio_wire::time::Instant;

/// The maximum number of entries that a room keeps. Beyond it, the oldest is dropped.
pub const MAX_ENTRIES: usize = 2_000;

/// The entries of a record, at most one for each bell.
#[derive(Clone, Debug, Default)]
pub(super) struct Entries(VecDeque<Kept>);

/// An entry, with what the room knows about the clock that it followed.
#[derive(Clone, Debug)]
pub(super) struct Kept {
    pub(super) entry: Entry,
    /// True if the bell was played under a time that staff had set.
    pub(super) is_hand_set: bool,
    /// When this process played the bell. The file does not store it.
    pub(super) played: Option<Instant>,
}

/// A change of the record. The file stores a variant's position, so new ones go last.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Change {
    /// Adds an entry, in place of any for the same bell.
    Put(Entry),
    /// Removes the claim on a bell that has not rung after all.
    Withdraw(Bell),
    /// Removes the bells after this time that cannot have rung. They were logged while the clock was ahead.
    Rewind(Timestamp),
    /// Like `Put`, for a bell that was played under a time that staff had set.
    PutHandSet(Entry),
    /// Removes a bell that was only a trial.
    Forget(Bell),
}

impl Entries {
    /// The entries, in the order in which they were added.
    pub(super) fn iter(&self) -> impl DoubleEndedIterator<Item = &Entry> {
        self.0.iter().map(|kept| &kept.entry)
    }

    /// The bells that are due after `time`, and may have rung already.
    pub(super) fn rung_after(&self, time: Timestamp) -> impl Iterator<Item = &Kept> {
        let all = self.0.iter();
        all.filter(move |kept| kept.entry.bell.at > time && kept.entry.outcome.may_have_rung())
    }

    /// The changes that build these entries from nothing.
    pub(super) fn to_changes(&self) -> Vec<Change> {
        let put = |kept: &Kept| Change::put(kept.entry.clone(), kept.is_hand_set);
        self.0.iter().map(put).collect()
    }

    /// Adds the entries of a later process.
    pub(super) fn append(&mut self, later: Entries) {
        for kept in later.0 {
            self.put(kept);
        }
    }

    /// Notes when this process played a bell that has an entry.
    pub(super) fn set_played(&mut self, bell: &Bell, played: Instant) {
        if let Some(kept) = self.0.iter_mut().rfind(|kept| kept.entry.bell == *bell) {
            kept.played = Some(played);
        }
    }

    pub(super) fn has(&self, bell: &Bell) -> bool {
        self.iter().rev().any(|entry| entry.bell.is_same(bell))
    }

    /// True if the bell must not ring, because it may have rung already or was not due.
    pub(super) fn is_settled(&self, bell: &Bell) -> bool {
        let is_final = |outcome: Outcome| outcome.may_have_rung() || outcome == Outcome::NotDue;
        self.iter()
            .rev()
            .any(|entry| is_final(entry.outcome) && entry.bell.is_same(bell))
    }

    /// Entries for bells before this time may have been dropped.
    pub(super) fn forgotten_before(&self) -> Option<Timestamp> {
        let oldest = self.iter().take(MAX_ENTRIES / 2).map(|entry| entry.bell.at);
        oldest
            .max()
            .filter(|_| self.0.len() >= MAX_ENTRIES / 10 * 9)
    }

    pub(super) fn apply(&mut self, change: &Change) {
        match change {
            Change::Put(entry) | Change::PutHandSet(entry) => self.put(Kept {
                entry: entry.clone(),
                is_hand_set: matches!(change, Change::PutHandSet(_)),
                played: None,
            }),
            Change::Withdraw(bell) => {
                self.retain(|entry| entry.outcome != Outcome::Claimed || entry.bell != *bell);
            }
            Change::Rewind(time) => {
                self.retain(|entry| entry.bell.at <= *time || entry.outcome.may_have_rung());
            }
            Change::Forget(bell) => self.retain(|entry| entry.bell != *bell),
        }
    }

    fn retain(&mut self, keep: impl Fn(&Entry) -> bool) {
        self.0.retain(|kept| keep(&kept.entry));
    }

    fn put(&mut self, kept: Kept) {
        let entry = &kept.entry;
        if !entry.outcome.may_have_rung() && self.is_settled(&entry.bell) {
            return;
        }
        self.retain(|other| !other.bell.is_same(&entry.bell));
        if self.0.len() == MAX_ENTRIES {
            // A flood of missed bells must not evict the entries that keep a bell from ringing twice.
            let is_unheard = |other: &Entry| !other.outcome.may_have_rung();
            let is_flood = self.iter().filter(|other| is_unheard(other)).count() > MAX_ENTRIES / 2;
            let oldest = self.iter().position(|other| !is_flood || is_unheard(other));
            self.0.remove(oldest.unwrap_or(0));
        }
        self.0.push_back(kept);
    }
}

impl Change {
    /// Adds an entry.
    pub(super) fn put(entry: Entry, is_hand_set: bool) -> Change {
        if is_hand_set {
            Change::PutHandSet(entry)
        } else {
            Change::Put(entry)
        }
    }
}
