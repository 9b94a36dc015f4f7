//! The entries of a room's record, and the changes that are made to them.

use std::collections::VecDeque;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use super::entry::{Bell, Entry, Outcome};

/// The maximum number of entries that a room keeps. Beyond it, the oldest is dropped.
pub const MAX_ENTRIES: usize = 2_000;

/// The entries of a record, at most one for each bell.
#[derive(Clone, Debug, Default)]
pub(super) struct Entries(VecDeque<Entry>);

/// A change of the record.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Change {
    /// Adds an entry, in place of any for the same bell.
    Put(Entry),
    /// Removes the claim on a bell that has not rung after all.
    Withdraw(Bell),
    /// Removes the bells after this time that cannot have rung. They were logged while the clock was ahead.
    Rewind(Timestamp),
}

impl Entries {
    /// The entries, in the order in which they were added.
    pub(super) fn iter(&self) -> impl DoubleEndedIterator<Item = &Entry> {
        self.0.iter()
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
            Change::Put(entry) => self.put(entry),
            Change::Withdraw(bell) => {
                self.0
                    .retain(|entry| entry.outcome != Outcome::Claimed || entry.bell != *bell);
            }
            Change::Rewind(time) => {
                self.0
                    .retain(|entry| entry.bell.at <= *time || entry.outcome.may_have_rung());
            }
        }
    }

    fn put(&mut self, entry: &Entry) {
        if !entry.outcome.may_have_rung() && self.is_settled(&entry.bell) {
            return;
        }
        self.0.retain(|other| !other.bell.is_same(&entry.bell));
        if self.0.len() == MAX_ENTRIES {
            // A flood of missed bells must not evict the entries that keep a bell from ringing twice.
            let is_unheard = |other: &Entry| !other.outcome.may_have_rung();
            let is_flood = self.iter().filter(|other| is_unheard(other)).count() > MAX_ENTRIES / 2;
            let oldest = self.iter().position(|other| !is_flood || is_unheard(other));
            self.0.remove(oldest.unwrap_or(0));
        }
        self.0.push_back(entry.clone());
    }
}
