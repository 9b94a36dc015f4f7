//! The entries of a room's record, and the changes that are made to them.

use std::collections::VecDeque;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use super::entry::{Bell, Entry, Outcome};

/// The entries that a room keeps. Beyond that, the one that was added first is dropped.
pub const MAX_ENTRIES: usize = 2_000;

/// One entry for each bell.
#[derive(Clone, Debug, Default)]
pub(super) struct Entries(VecDeque<Entry>);

/// A change of the record.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Change {
    /// Adds an entry, in place of any for the same bell.
    Put(Entry),
    /// Removes the claim on a bell that has not rung after all.
    Withdraw(Bell),
    /// Removes the bells after this time that nobody has heard. They were logged while the clock was ahead.
    Rewind(Timestamp),
}

impl Entries {
    /// In the order in which they were added.
    pub(super) fn iter(&self) -> impl DoubleEndedIterator<Item = &Entry> {
        self.0.iter()
    }

    pub(super) fn has(&self, bell: &Bell) -> bool {
        self.iter().rev().any(|entry| entry.bell.is_same(bell))
    }

    /// Whether the bell must not ring any more.
    pub(super) fn is_settled(&self, bell: &Bell) -> bool {
        let is_final = |outcome: Outcome| outcome.may_have_rung() || outcome == Outcome::NotDue;
        (self.iter().rev()).any(|entry| is_final(entry.outcome) && entry.bell.is_same(bell))
    }

    /// Entries for bells before this time may have been dropped.
    pub(super) fn forgotten_before(&self) -> Option<Timestamp> {
        let oldest = self.iter().take(MAX_ENTRIES / 2).map(|one| one.bell.at);
        oldest
            .max()
            .filter(|_| self.0.len() >= MAX_ENTRIES / 10 * 9)
    }

    pub(super) fn apply(&mut self, change: &Change) {
        match change {
            Change::Put(entry) => self.put(entry),
            Change::Withdraw(bell) => {
                self.0
                    .retain(|one| one.outcome != Outcome::Claimed || one.bell != *bell);
            }
            Change::Rewind(time) => {
                self.0
                    .retain(|one| one.bell.at <= *time || one.outcome.may_have_rung());
            }
        }
    }

    fn put(&mut self, entry: &Entry) {
        if !entry.outcome.may_have_rung() && self.is_settled(&entry.bell) {
            return;
        }
        self.0.retain(|one| !one.bell.is_same(&entry.bell));
        if self.0.len() == MAX_ENTRIES {
            // A flood of missed bells must not push out those that keep a bell from ringing twice.
            let is_unheard = |one: &Entry| !one.outcome.may_have_rung();
            let is_flood = self.iter().filter(|one| is_unheard(one)).count() > MAX_ENTRIES / 2;
            let oldest = self.iter().position(|one| !is_flood || is_unheard(one));
            self.0.remove(oldest.unwrap_or(0));
        }
        self.0.push_back(entry.clone());
    }
}
