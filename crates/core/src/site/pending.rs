//! Edits that wait until the nodes concerned have applied them, and until a disk has them if they change something saved.
//!
//! Edits are not acknowledged individually. A beacon with this node's own digest proves that its sender has every edit made here.
//! No edit is ever taken back. A register cannot retract a write, so that would be a second write, which may overrule somebody else's.
//!
//! A node that has missed an earlier edit may stamp its own too low, so that the earlier one wins. It detects this while it waits for
//! another node to agree, and then repeats the edit with a higher stamp, unless the rival edit is known to be later.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::time::Duration;

use super::change_id::ChangeId;
use super::document::Document;
use super::journal::Journal;
use super::neighbours::Neighbour;
use super::stamps;
use lanradio_wire::NodeId;
use lanradio_wire::site::{Field, Key, Storage};
use lanradio_wire::time::Instant;

/// The most edits that may wait for a disk at once. As many others may wait beside them, so that a slow disk holds up no volume.
const MAX_PENDING: usize = 64;
/// How long an edit waits for the other nodes. It takes effect either way, and reaches the other nodes when they return.
const CONFIRM_WITHIN: Duration = Duration::from_millis(1_500);
const ASK_EVERY: Duration = Duration::from_millis(40);
/// The interval once the edits wait only for a slow disk.
const ASK_DISKS_EVERY: Duration = Duration::from_millis(250);
/// The number of nodes that are asked whether they have an edit, residents first. One confirmation is enough.
const ASKED_NODES: usize = 3;
/// How often an edit that has lost is repeated. Two simultaneous edits of one field would otherwise outbid each other for ever.
const MAX_REPEATS: u8 = 2;

/// The progress of an edit.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Confirmation {
    /// Every running speaker that it concerns has applied it.
    pub is_applied: bool,
    /// It is on a disk. That is always so if it changes something saved.
    pub is_stored: bool,
    /// Its entry in the history, if it has changed something saved.
    pub change: Option<ChangeId>,
    /// It has replaced or removed something saved.
    pub has_replaced: bool,
}

/// An edit that has been made.
#[derive(Debug)]
pub(super) struct Made {
    pub(super) ticket: u64,
    /// Its fields, except those that a later edit of this node has replaced.
    pub(super) fields: Vec<(Key, Field)>,
    /// The fields that a disk must have for it to count as stored.
    pub(super) keys: Vec<Key>,
    /// The neighbours that it concerns.
    pub(super) targets: BTreeSet<NodeId>,
    /// It is confirmed only once a disk has it.
    pub(super) needs_disk: bool,
    pub(super) confirmation: Confirmation,
}

/// The copies of the document: this node's own, and those of the other nodes of its site.
pub(super) struct Copies<'a> {
    pub(super) digest: u64,
    pub(super) journal: Option<&'a Journal>,
    pub(super) neighbours: Vec<&'a Neighbour>,
    /// The other nodes have had time to answer.
    pub(super) is_settled: bool,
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
    edit: Made,
    made_at: Instant,
    repeats: u8,
    progress: Progress,
}

/// How far the latest version of an edit has spread.
#[derive(Debug, Default)]
struct Progress {
    /// The neighbours that are known to have received it. Their later writes are meant to replace it.
    holders: BTreeSet<NodeId>,
    /// The targets that have applied it and are not writing it, or that have gone.
    finished: BTreeSet<NodeId>,
    /// Another node has had the same document as this one, or there is no other node.
    is_shared: bool,
    is_stored: bool,
}

impl Pending {
    /// Whether no further edit of this kind can wait.
    pub(super) fn is_full(&self, needs_disk: bool) -> bool {
        let edits = self.edits.iter();
        let alike = edits.filter(|waiting| waiting.edit.needs_disk == needs_disk);
        alike.count() >= MAX_PENDING
    }

    pub(super) fn is_empty(&self) -> bool {
        self.edits.is_empty()
    }

    pub(super) fn push(&mut self, edit: Made, now: Instant) {
        let keys: BTreeSet<&Key> = edit.fields.iter().map(|(key, _)| key).collect();
        for earlier in &mut self.edits {
            earlier.edit.fields.retain(|(key, _)| !keys.contains(key));
        }
        self.ask_at = now;
        self.edits.push(Waiting {
            edit,
            made_at: now,
            repeats: 0,
            progress: Progress::default(),
        });
    }

    /// Restamps the edits of `process` that have lost to another node's earlier edit, and returns their fields.
    pub(super) fn poll_repeats(
        &mut self,
        document: &Document,
        process: NodeId,
        time_us: Option<u64>,
    ) -> Vec<(Key, Field)> {
        if std::mem::replace(&mut self.compared, document.digest()) == document.digest() {
            return Vec::new();
        }
        let mut repeated = Vec::new();
        for waiting in &mut self.edits {
            if waiting.repeats == MAX_REPEATS
                || !waiting.has_lost_to_earlier_edit(document, process, time_us)
            {
                continue;
            }
            let changes = waiting
                .edit
                .fields
                .drain(..)
                .map(|(key, field)| (key, field.value));
            if let Some(fields) = document.stamp(changes.collect(), process, time_us) {
                repeated.extend(fields.iter().cloned());
                waiting.edit.fields = fields;
                waiting.repeats += 1;
                waiting.progress = Progress::default();
            }
        }
        repeated
    }

    /// Removes and returns the edits that are confirmed, or have waited long enough for the other nodes.
    pub(super) fn poll_done(
        &mut self,
        copies: &Copies<'_>,
        now: Instant,
    ) -> Vec<(u64, Confirmation)> {
        let done = self
            .edits
            .extract_if(.., |waiting| waiting.advance(copies, now));
        let confirm = |Waiting { edit, progress, .. }| {
            let confirmation = Confirmation {
                is_applied: edit.targets.is_subset(&progress.holders),
                is_stored: progress.is_stored,
                ..edit.confirmation
            };
            (edit.ticket, confirmation)
        };
        done.map(confirm).collect()
    }

    /// Whether an edit still needs a disk.
    pub(super) fn needs_disk(&self) -> bool {
        self.edits.iter().any(Waiting::needs_disk)
    }

    /// Whether an edit needs a disk, and the other nodes have had their time.
    pub(super) fn is_disk_overdue(&self, now: Instant) -> bool {
        let mut edits = self.edits.iter();
        edits.any(|waiting| waiting.needs_disk() && waiting.is_overdue(now))
    }

    /// Stops waiting for a disk, and returns the tickets of the edits that still need one.
    pub(super) fn give_up_on_disks(&mut self) -> Vec<u64> {
        let unstored = self.edits.extract_if(.., |waiting| waiting.needs_disk());
        unstored.map(|waiting| waiting.edit.ticket).collect()
    }

    /// The nodes to ask for a beacon now.
    pub(super) fn poll_asks<'a>(
        &mut self,
        others: impl Iterator<Item = &'a Neighbour>,
        now: Instant,
    ) -> BTreeSet<SocketAddr> {
        if self.poll_timeout().is_none_or(|at| at > now) {
            return BTreeSet::new();
        }
        let recent = || self.edits.iter().filter(|waiting| !waiting.is_overdue(now));
        self.ask_at = now + recent().next().map_or(ASK_DISKS_EVERY, |_| ASK_EVERY);
        let unfinished = BTreeSet::from_iter(recent().flat_map(Waiting::unfinished));
        let is_safe = |waiting: &Waiting| waiting.progress.is_shared && !waiting.needs_disk();
        let wanted = if self.edits.iter().all(is_safe) {
            0
        } else {
            ASKED_NODES
        };
        let mut others = Vec::from_iter(others);
        // Those that were heard last are the most likely to be alive.
        others.sort_by_key(|node| {
            std::cmp::Reverse((node.storage != Storage::None, node.heard_at()))
        });
        let targets = others
            .iter()
            .filter(|node| unfinished.contains(&node.process));
        targets
            .chain(others.iter().take(wanted))
            .map(|node| node.addr)
            .collect()
    }

    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        (!self.edits.is_empty()).then_some(self.ask_at)
    }
}

impl Waiting {
    /// Updates the progress, and returns whether the edit is done.
    fn advance(&mut self, copies: &Copies<'_>, now: Instant) -> bool {
        let Waiting { edit, progress, .. } = self;
        let has_all = |node: &&&Neighbour| node.digest == copies.digest;
        for node in copies.neighbours.iter().filter(has_all) {
            progress.holders.insert(node.process);
            progress.is_stored |= node.storage == Storage::Stored;
            if node.storage != Storage::Pending || !edit.needs_disk {
                progress.finished.insert(node.process);
            }
        }
        let is_gone = |target: &&NodeId| {
            copies
                .neighbours
                .iter()
                .all(|node| node.process != **target)
        };
        progress
            .finished
            .extend(edit.targets.iter().filter(is_gone));
        // A node that has just started may not have heard the others yet.
        progress.is_shared |=
            !progress.holders.is_empty() || copies.is_settled && copies.neighbours.is_empty();
        let has_it = |journal: &Journal| edit.keys.iter().all(|key| journal.has(key));
        progress.is_stored |= copies.journal.is_some_and(has_it);
        let is_writing =
            |journal: &Journal| journal.storage() == Storage::Pending && !has_it(journal);
        let awaits_own_disk = edit.needs_disk && copies.journal.is_some_and(is_writing);
        let has_spread =
            progress.is_shared && !awaits_own_disk && self.unfinished().next().is_none();
        !self.needs_disk() && (has_spread || self.is_overdue(now))
    }

    fn is_overdue(&self, now: Instant) -> bool {
        now >= self.made_at + CONFIRM_WITHIN
    }

    fn needs_disk(&self) -> bool {
        self.edit.needs_disk && !self.progress.is_stored
    }

    fn unfinished(&self) -> impl Iterator<Item = &NodeId> {
        self.edit.targets.difference(&self.progress.finished)
    }

    fn has_lost_to_earlier_edit(
        &self,
        document: &Document,
        process: NodeId,
        time_us: Option<u64>,
    ) -> bool {
        self.edit.fields.iter().any(|(key, own)| {
            // A field is missing if this node has just joined another site.
            document.field(key).is_none_or(|rival| {
                let is_later = rival.stamp.author == process
                    || self.progress.holders.contains(&rival.stamp.author)
                    || stamps::is_later(rival.stamp.counter, own.stamp.counter, time_us);
                rival.value != own.value && !is_later
            })
        })
    }
}
