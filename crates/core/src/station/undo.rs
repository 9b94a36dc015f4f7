//! The undo history: the songs that users have recently removed from the queue.
//!
//! It is not replicated. Every node that follows the queue applies the same operations, and so keeps the same history by itself. To undo,
//! a node adds the songs again under their [restored](EntryId::restored) ids, so they are added only once even if several nodes do so.

use std::collections::{BTreeSet, VecDeque};
use std::time::Duration;

use super::queue::{
    EntryId, MAX_ENTRIES, Op, Place, Queue, Removal, RequestId, Run, SharedEntry, Turn,
};
use lanradio_wire::TrackId;
use lanradio_wire::time::Instant;

/// How many edits can be undone in a row.
const MAX_LEVELS: usize = 8;
/// Songs that are removed within this time of each other are restored together.
const SAME_EDIT: Duration = Duration::from_millis(500);
/// How long an edit can be undone.
const UNDOABLE_FOR: Duration = Duration::from_secs(3_600);
/// How long owners keep the data for an undo once it has begun. Even a full queue is restored in less time.
const RESTORED_WITHIN: Duration = Duration::from_secs(60);
/// How many times a song may have been restored, and still mark the place of its former neighbours.
const MAX_RESTORES: usize = MAX_LEVELS + 1;

/// A node's undo history.
#[derive(Debug, Default)]
pub struct History {
    /// The edits, oldest first. Together they have at most [`MAX_ENTRIES`] songs.
    levels: VecDeque<Level>,
    /// How many times the queue has been cleared without an undo.
    clears: usize,
}

/// What one undo restores.
#[derive(Debug)]
struct Level {
    /// The removals, oldest first.
    removals: Vec<Removal>,
    /// The encodings that were whole.
    encodings: Vec<TrackId>,
    removed_at: Instant,
    undone_at: Option<Instant>,
}

/// A song to add again.
#[derive(Clone, Debug)]
pub struct Restoration {
    /// The entry as it was when it was removed.
    pub entry: SharedEntry,
    /// How often it is to play.
    pub turn: Turn,
    /// Where it goes, provided that the songs before it in the list are added first.
    pub place: Place,
}

/// The removals and additions that a plan has applied since its node last collected them.
#[derive(Clone, Debug, Default)]
pub struct Edits {
    /// The latest removal. It can be undone only if a command's receipt follows, since owners also remove songs that they cannot play.
    unconfirmed: Option<Removal>,
    removals: Vec<Removal>,
    /// The first entry of each addition.
    added: Vec<EntryId>,
    /// The queue has been replaced as a whole.
    pub(super) is_replaced: bool,
}

impl Edits {
    /// Records an operation that is about to be applied to `queue`.
    pub(super) fn note(&mut self, queue: &Queue, op: &Op) {
        match op {
            Op::Remove(_) | Op::Clear(_) => self.unconfirmed = queue.removal_by(op),
            Op::Receipt(RequestId::Command(_), _) => self.removals.extend(self.unconfirmed.take()),
            Op::Receipt(RequestId::Proposal(..), _) => self.unconfirmed = None,
            Op::Add(entries, _) => self.added.extend(entries.first().map(|entry| entry.id)),
            _ => {}
        }
    }
}

impl History {
    /// Records the latest edits of `queue`, and forgets old ones.
    pub fn handle_edits(&mut self, edits: Edits, queue: &Queue, now: Instant) {
        if edits.is_replaced {
            let is_back = |entry: &SharedEntry| queue.knows(entry.id.restored());
            self.mark_undone(|removal| removal.entries().any(is_back), now);
        }
        for removal in edits.removals {
            self.push(removal, now);
        }
        for id in edits.added {
            self.mark_undone(|removal| removal.contains(id.before_restore()), now);
        }
        self.levels.retain(|level| match level.undone_at {
            Some(at) => now.since(at) < RESTORED_WITHIN,
            None => now.since(level.removed_at) < UNDOABLE_FOR,
        });
    }

    /// Whether there is an edit to undo.
    pub fn can_undo(&self) -> bool {
        self.levels.iter().any(|level| level.undone_at.is_none())
    }

    /// Whether the queue has been cleared since this node started, and that has not been undone.
    pub fn was_cleared(&self) -> bool {
        self.clears > 0
    }

    /// Whether this entry has been removed, and may yet return.
    pub fn contains(&self, id: EntryId) -> bool {
        let mut removals = self.levels.iter().flat_map(|level| &level.removals);
        removals.any(|removal| removal.contains(id))
    }

    /// The whole encodings of the songs that may return, oldest first.
    pub fn encodings(&self) -> impl Iterator<Item = TrackId> {
        self.levels
            .iter()
            .flat_map(|level| &level.encodings)
            .copied()
    }

    /// The songs of the latest edit that `can_restore` accepts, in the order in which to add them to `queue`, and the number that it
    /// rejects.
    pub fn latest(
        &self,
        queue: &Queue,
        can_restore: impl Fn(&SharedEntry) -> bool,
    ) -> Option<(Vec<Restoration>, usize)> {
        let level = self
            .levels
            .iter()
            .rfind(|level| level.undone_at.is_none())?;
        let mut songs = Vec::new();
        let mut returning = BTreeSet::new();
        // Restore the newest removal first, because each one refers to the neighbours that remained after the earlier ones.
        for run in level
            .removals
            .iter()
            .rev()
            .flat_map(|removal| &removal.runs)
        {
            let mut place = place_of(run, |id| queue.get(id).is_some() || returning.contains(&id));
            for (entry, turn) in run.entries.iter().filter(|(entry, _)| can_restore(entry)) {
                let id = entry.id.restored();
                songs.push(Restoration {
                    entry: entry.clone(),
                    turn: *turn,
                    place,
                });
                returning.insert(id);
                place = Place::After(id);
            }
        }
        let skipped = level.count() - songs.len();
        Some((songs, skipped))
    }

    /// Marks the latest edit as undone by this node.
    pub fn pop(&mut self, now: Instant) {
        if let Some(level) = self
            .levels
            .iter_mut()
            .rfind(|level| level.undone_at.is_none())
        {
            self.clears -= level.mark_undone(now);
        }
    }

    /// Records a removal.
    pub fn push(&mut self, removal: Removal, now: Instant) {
        self.clears += usize::from(removal.is_clear);
        let whole = removal.entries().filter(|entry| entry.is_whole());
        let encodings: Vec<TrackId> = whole.map(|entry| entry.encoding).collect();
        let continues = |level: &&mut Level| {
            !removal.is_clear
                && level.undone_at.is_none()
                && now.since(level.removed_at) < SAME_EDIT
        };
        match self.levels.back_mut().filter(continues) {
            Some(level) => {
                level.removals.push(removal);
                level.encodings.extend(encodings);
                level.removed_at = now;
            }
            None => self.levels.push_back(Level {
                removals: vec![removal],
                encodings,
                removed_at: now,
                undone_at: None,
            }),
        }
        while self.levels.len() > MAX_LEVELS
            || self.levels.iter().map(Level::count).sum::<usize>() > MAX_ENTRIES
        {
            self.levels.pop_front();
        }
    }

    fn mark_undone(&mut self, is_restored: impl Fn(&Removal) -> bool, now: Instant) {
        for level in &mut self.levels {
            if level.undone_at.is_none() && level.removals.iter().any(&is_restored) {
                self.clears -= level.mark_undone(now);
            }
        }
    }
}

impl Level {
    /// Marks the level as undone, and returns the number of `clear` commands in it.
    fn mark_undone(&mut self, now: Instant) -> usize {
        self.undone_at = Some(now);
        self.removals
            .iter()
            .filter(|removal| removal.is_clear)
            .count()
    }

    fn count(&self) -> usize {
        self.removals.iter().map(Removal::count).sum()
    }
}

/// The place to restore a run to: next to a former neighbour, which may itself have been removed and restored since.
fn place_of(run: &Run, is_there: impl Fn(EntryId) -> bool) -> Place {
    let find = |id: Option<EntryId>| {
        let ids = std::iter::successors(id, |id| Some(id.restored()));
        ids.take(MAX_RESTORES).find(|id| is_there(*id))
    };
    match (find(run.previous), find(run.next)) {
        _ if run.was_played => Place::Played,
        (Some(previous), _) => Place::After(previous),
        (None, Some(next)) => Place::Before(next),
        (None, None) => Place::Next,
    }
}
