//! Edits that wait until the nodes concerned have applied them, and a resident node has stored them.
//!
//! Edits are not acknowledged individually. A beacon with this node's own digest proves that its sender has every edit made here.
//!
//! A node that has missed an earlier edit may stamp its own too low, so that the earlier one wins. It detects this while it waits for
//! another node to agree, and then repeats the edit with a higher stamp, unless the rival edit is known to be later.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::time::Duration;

use super::document::Document;
use super::neighbours::{Neighbour, Neighbours};
use super::stamps;
use lanradio_wire::NodeId;
use lanradio_wire::site::{Field, Key, Storage};
use lanradio_wire::time::Instant;

/// The most edits that may wait at once.
const MAX_PENDING: usize = 64;
/// How long an edit waits for confirmation. It takes effect either way, and reaches the other nodes when they return.
const CONFIRM_WITHIN: Duration = Duration::from_millis(1_500);
const ASK_EVERY: Duration = Duration::from_millis(40);
/// The number of nodes that are asked whether they have an edit, residents first. One confirmation is enough.
const ASKED_NODES: usize = 3;
/// How often an edit that has lost is repeated. Two simultaneous edits of one field would otherwise outbid each other for ever.
const MAX_REPEATS: u8 = 2;

/// The progress of an edit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Confirmation {
    /// Every running speaker that it concerns has applied it.
    pub is_applied: bool,
    /// It is on the disk of a resident node.
    pub is_stored: bool,
}

/// The state of this node's own copy of the document.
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
    /// The digest of the document that the edits were last compared with.
    compared: u64,
}

#[derive(Debug)]
struct Waiting {
    ticket: u64,
    /// Its fields, except those that a later edit of this node has replaced.
    fields: Vec<(Key, Field)>,
    repeats: u8,
    /// The neighbours that it concerns.
    targets: BTreeSet<NodeId>,
    /// The targets that have not applied it yet.
    unapplied: BTreeSet<NodeId>,
    /// The targets that have not applied it, or are still writing it.
    unfinished: BTreeSet<NodeId>,
    /// The neighbours that are known to have received it. Their later writes are meant to replace it.
    holders: BTreeSet<NodeId>,
    /// Another node has had the same document as this one, or there is no other node.
    is_shared: bool,
    is_stored: bool,
    until: Instant,
}

impl Pending {
    pub(super) fn is_full(&self) -> bool {
        self.edits.len() >= MAX_PENDING
    }

    pub(super) fn push(
        &mut self,
        ticket: u64,
        fields: Vec<(Key, Field)>,
        targets: BTreeSet<NodeId>,
        now: Instant,
    ) {
        let keys: BTreeSet<&Key> = fields.iter().map(|(key, _)| key).collect();
        for earlier in &mut self.edits {
            earlier.fields.retain(|(key, _)| !keys.contains(key));
        }
        self.ask_at = now;
        self.edits
            .push(Waiting::new(ticket, fields, targets, now + CONFIRM_WITHIN));
    }

    /// Restamps the edits of `process` that have lost to another node's earlier edit, and returns their fields.
    pub(super) fn poll_repeats(
        &mut self,
        document: &Document,
        process: NodeId,
        time_us: Option<u64>,
    ) -> Vec<(Key, Field)> {
        if self.edits.is_empty()
            || std::mem::replace(&mut self.compared, document.digest()) == document.digest()
        {
            return Vec::new();
        }
        let mut repeated = Vec::new();
        for edit in &mut self.edits {
            if edit.repeats == MAX_REPEATS
                || !edit.has_lost_to_earlier_edit(document, process, time_us)
            {
                continue;
            }
            let changes = edit.fields.drain(..).map(|(key, field)| (key, field.value));
            if let Some(fields) = document.stamp(changes.collect(), process, time_us) {
                repeated.extend(fields.iter().cloned());
                *edit = Waiting {
                    repeats: edit.repeats + 1,
                    ..Waiting::new(edit.ticket, fields, edit.targets.clone(), edit.until)
                };
            }
        }
        repeated
    }

    /// Removes and returns the edits that are confirmed or have waited long enough.
    pub(super) fn poll_done(
        &mut self,
        own: Own,
        neighbours: &Neighbours,
        is_settled: bool,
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
        // A node that has just started may not have heard the others yet.
        let is_alone = is_settled && neighbours.iter().next().is_none();
        let is_shared = is_alone || neighbours.iter().any(has_all);
        let done = self.edits.extract_if(.., |edit| {
            let holders = neighbours.iter().filter(|node| has_all(node));
            edit.holders.extend(holders.map(|node| node.process));
            edit.is_shared |= is_shared;
            edit.is_stored |= is_stored;
            edit.unapplied
                .retain(|process| !neighbours.get(*process).is_some_and(has_all));
            edit.unfinished.retain(|process| {
                neighbours
                    .get(*process)
                    .is_some_and(|node| !has_all(node) || node.storage == Storage::Pending)
            });
            let is_safe = (edit.is_stored || !can_store) && own.storage != Storage::Pending;
            edit.unfinished.is_empty() && edit.is_shared && is_safe || now >= edit.until
        });
        done.map(|edit| {
            let confirmation = Confirmation {
                is_applied: edit.unapplied.is_empty(),
                is_stored: edit.is_stored,
            };
            (edit.ticket, confirmation)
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
        let is_safe = |edit: &Waiting| edit.is_shared && edit.is_stored;
        let wanted = if self.edits.iter().all(is_safe) {
            0
        } else {
            ASKED_NODES
        };
        let mut others: Vec<_> = neighbours.iter().collect();
        // Those that were heard last are the most likely to be alive.
        others.sort_by_key(|node| {
            std::cmp::Reverse((node.storage != Storage::None, node.heard_at()))
        });
        let targets = targets.filter_map(|process| neighbours.get(*process));
        targets
            .chain(others.into_iter().take(wanted))
            .map(|node| node.addr)
            .collect()
    }

    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        (!self.edits.is_empty()).then_some(self.ask_at)
    }
}

impl Waiting {
    fn new(
        ticket: u64,
        fields: Vec<(Key, Field)>,
        targets: BTreeSet<NodeId>,
        until: Instant,
    ) -> Waiting {
        Waiting {
            ticket,
            fields,
            repeats: 0,
            unapplied: targets.clone(),
            unfinished: targets.clone(),
            targets,
            holders: BTreeSet::new(),
            is_shared: false,
            is_stored: false,
            until,
        }
    }

    fn has_lost_to_earlier_edit(
        &self,
        document: &Document,
        process: NodeId,
        time_us: Option<u64>,
    ) -> bool {
        self.fields.iter().any(|(key, own)| {
            // A field is missing if this node has just joined another site.
            document.field(key).is_none_or(|rival| {
                let is_later = rival.stamp.author == process
                    || self.holders.contains(&rival.stamp.author)
                    || stamps::is_later(rival.stamp.counter, own.stamp.counter, time_us);
                rival.value != own.value && !is_later
            })
        })
    }
}
