//! Edits that wait until the nodes concerned have applied them, and a resident node has stored them.
//!
//! No edit is acknowledged by itself. A beacon with this node's own digest proves that its sender has every edit made here.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::time::Duration;

use super::neighbours::{Neighbour, Neighbours};
use lanradio_wire::NodeId;
use lanradio_wire::site::Storage;
use lanradio_wire::time::Instant;

/// Edits that may wait at a time.
const MAX_PENDING: usize = 64;
/// How long an edit waits. It holds in any case, and reaches the other nodes when they return.
const CONFIRM_WITHIN: Duration = Duration::from_millis(1_500);
const ASK_EVERY: Duration = Duration::from_millis(40);
/// Resident nodes that are asked whether they have stored an edit. One yes is enough.
const ASKED_RESIDENTS: usize = 3;

/// How far an edit has got.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Confirmation {
    /// Every running speaker that it concerns has applied it.
    pub is_applied: bool,
    /// It is on the disk of a resident node.
    pub is_stored: bool,
}

/// This node's own copy of the document.
#[derive(Clone, Copy, Debug)]
pub(super) struct Own {
    pub(super) digest: u64,
    pub(super) storage: Storage,
}

/// The waiting edits.
#[derive(Debug, Default)]
pub(super) struct Pending {
    edits: Vec<Waiting>,
    ask_at: Instant,
}

#[derive(Debug)]
struct Waiting {
    ticket: u64,
    /// The neighbours that have not applied it yet.
    unapplied: BTreeSet<NodeId>,
    /// The neighbours that have not applied it, or are still writing it.
    unfinished: BTreeSet<NodeId>,
    is_stored: bool,
    until: Instant,
}

impl Pending {
    pub(super) fn is_full(&self) -> bool {
        self.edits.len() >= MAX_PENDING
    }

    pub(super) fn push(&mut self, ticket: u64, targets: BTreeSet<NodeId>, now: Instant) {
        self.ask_at = now;
        self.edits.push(Waiting {
            ticket,
            unapplied: targets.clone(),
            unfinished: targets,
            is_stored: false,
            until: now + CONFIRM_WITHIN,
        });
    }

    /// Removes and returns the edits that are confirmed or have waited long enough.
    pub(super) fn poll_done(
        &mut self,
        own: Own,
        neighbours: &Neighbours,
        now: Instant,
    ) -> Vec<(u64, Confirmation)> {
        if self.edits.is_empty() {
            return Vec::new();
        }
        let has_all = |node: &Neighbour| node.digest == own.digest;
        let is_stored = own.storage == Storage::Stored
            || neighbours
                .iter()
                .any(|node| has_all(node) && node.storage == Storage::Stored);
        let can_store = own.storage != Storage::None
            || neighbours.iter().any(|node| node.storage != Storage::None);
        let done = self.edits.extract_if(.., |edit| {
            edit.is_stored |= is_stored;
            edit.unapplied
                .retain(|process| !neighbours.get(*process).is_some_and(has_all));
            edit.unfinished.retain(|process| {
                (neighbours.get(*process))
                    .is_some_and(|node| !has_all(node) || node.storage == Storage::Pending)
            });
            let is_safe = (edit.is_stored || !can_store) && own.storage != Storage::Pending;
            edit.unfinished.is_empty() && is_safe || now >= edit.until
        });
        done.map(|edit| {
            let (is_applied, is_stored) = (edit.unapplied.is_empty(), edit.is_stored);
            (
                edit.ticket,
                Confirmation {
                    is_applied,
                    is_stored,
                },
            )
        })
        .collect()
    }

    /// The nodes to ask for a beacon now.
    pub(super) fn poll_asks(
        &mut self,
        neighbours: &Neighbours,
        now: Instant,
    ) -> BTreeSet<SocketAddr> {
        if self.poll_timeout().is_none_or(|at| at > now) {
            return BTreeSet::new();
        }
        self.ask_at = now + ASK_EVERY;
        let targets = self.edits.iter().flat_map(|edit| &edit.unfinished);
        let wanted = if self.edits.iter().all(|edit| edit.is_stored) {
            0
        } else {
            ASKED_RESIDENTS
        };
        let mut residents: Vec<_> = neighbours
            .iter()
            .filter(|node| node.storage != Storage::None)
            .collect();
        // Those that were heard last are the most likely to be alive.
        residents.sort_by_key(|node| std::cmp::Reverse(node.heard_at()));
        let targets = targets.filter_map(|process| neighbours.get(*process));
        (targets.chain(residents.into_iter().take(wanted)))
            .map(|node| node.addr)
            .collect()
    }

    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        (!self.edits.is_empty()).then_some(self.ask_at)
    }
}
