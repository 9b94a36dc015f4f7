//! The undo history: the songs that users have recently removed from the queue.
//!
//! It is not replicated. Every node that follows the queue applies the same operations, and so keeps the same history by itself. To undo,
//! a node adds the songs again under their [restored](EntryId::restored) ids, so they are added only once even if several nodes do so.
//!
//! A [`Replacement`] begins with a `clear`. When its mark follows, the edit of that `clear` gives way to one that has the whole former queue.

use std::collections::{BTreeSet, VecDeque};
use std::time::Duration;

use super::queue::{
    EntryId, FormerQueue, MAX_ENTRIES, Op, Place, Queue, Removal, Replacement, RequestId, Run,
    SharedEntry, Turn,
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
/// How long after its `clear` a replacement may be marked. The request itself times out sooner.
const REPLACED_WITHIN: Duration = Duration::from_secs(60);
/// How many times a song may have been restored, and still mark the place of its former neighbours.
const MAX_RESTORES: usize = MAX_LEVELS + 1;

/// A node's undo history.
#[derive(Debug, Default)]
pub struct History {
    /// The edits, oldest first. Together they have at most [`MAX_ENTRIES`] songs.
    levels: VecDeque<Level>,
    /// How many times the queue has been cleared without an undo.
    clears: usize,
    /// The latest `clear`, while it may turn out to be part of a replacement.
    clear: Option<Clear>,
}

#[derive(Debug)]
struct Clear {
    /// The number of its command.
    number: u64,
    former: FormerQueue,
    at: Instant,
}

/// What one undo restores.
#[derive(Debug)]
struct Level {
    /// The removals, oldest first. A replacement has none.
    removals: Vec<Removal>,
    /// The number of the command, if the edit began with a `clear`.
    clear: Option<u64>,
    /// The replacement that the edit was, and the queue before it.
    replaced: Option<(Replacement, FormerQueue)>,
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
    /// The queue before a `clear` whose receipt is still to come.
    former: Option<FormerQueue>,
    confirmed: Vec<Edit>,
    /// The first entry of each addition.
    added: Vec<EntryId>,
    /// The queue has been replaced as a whole.
    pub(super) is_replaced: bool,
}

#[derive(Clone, Debug)]
enum Edit {
    Remove(Removal),
    /// The number of the command, the songs that it has removed, and the queue before it.
    Clear(u64, Option<Removal>, FormerQueue),
    Replace(Replacement),
}

impl Edits {
    /// Records an operation that is about to be applied to `queue`.
    pub(super) fn note(&mut self, queue: &Queue, op: &Op) {
        match op {
            Op::Remove(id) => {
                self.unconfirmed = queue.removal_by(op);
                self.confirmed
                    .extend(Replacement::of_mark(*id).map(Edit::Replace));
            }
            Op::Clear(kept) => {
                self.unconfirmed = queue.removal_by(op);
                self.former = Some(queue.before_clear(*kept));
            }
            Op::Receipt(RequestId::Command(number), _) => {
                let removal = self.unconfirmed.take();
                self.confirmed.extend(match self.former.take() {
                    Some(former) => Some(Edit::Clear(*number, removal, former)),
                    None => removal.map(Edit::Remove),
                });
            }
            Op::Receipt(RequestId::Proposal(..), _) => self.unconfirmed = None,
            Op::Add(entries, _) => self.added.extend(entries.first().map(|entry| entry.id)),
            _ => {}
        }
    }
}

impl History {
    /// Records the latest edits of `queue`, and forgets old ones. `heard` is the song that users hear, and how many of its frames are over.
    pub fn handle_edits(
        &mut self,
        edits: Edits,
        queue: &Queue,
        heard: Option<(EntryId, u64)>,
        now: Instant,
    ) {
        if edits.is_replaced {
            let is_back = |entry: &SharedEntry| queue.knows(entry.id.restored());
            let has_returned = |removal: &Removal| removal.entries().any(is_back);
            self.mark_undone(|level| level.removals.iter().any(has_returned), now);
        }
        for edit in edits.confirmed {
            match edit {
                Edit::Remove(removal) => self.push(removal, now),
                Edit::Clear(number, removal, mut former) => {
                    if let Some((_, frame)) =
                        heard.filter(|(song, _)| Some(*song) == former.current && former.frame == 0)
                    {
                        former.frame = frame;
                    }
                    self.push_clear(
                        removal,
                        Clear {
                            number,
                            former,
                            at: now,
                        },
                    );
                }
                Edit::Replace(replacement) => self.push_replacement(replacement, queue, now),
            }
        }
        for id in edits.added {
            let has_returned = |removal: &Removal| removal.contains(id.before_restore());
            self.mark_undone(|level| level.removals.iter().any(has_returned), now);
        }
        // Kept wishes return with the replacement itself, so only a mark shows that it has been undone.
        let is_marked = |replacement: Replacement| queue.knows(replacement.undo_mark());
        self.mark_undone(|level| level.replacement().is_some_and(is_marked), now);
        self.clear
            .take_if(|clear| now.since(clear.at) >= REPLACED_WITHIN);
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
        let mut removals = self.levels.iter().flat_map(Level::all_removals);
        removals.any(|removal| removal.contains(id))
    }

    /// The whole encodings of the songs that may return, oldest first.
    pub fn encodings(&self) -> impl Iterator<Item = TrackId> {
        self.levels
            .iter()
            .flat_map(|level| &level.encodings)
            .copied()
    }

    /// The queue before the latest `clear`, if that was the command with this number.
    pub fn before_clear(&self, number: u64) -> Option<&FormerQueue> {
        let clear = self.clear.as_ref().filter(|clear| clear.number == number)?;
        Some(&clear.former)
    }

    /// The latest edit, if that is a replacement, and the queue before it.
    pub fn latest_replacement(&self) -> Option<&(Replacement, FormerQueue)> {
        self.latest_level()?.replaced.as_ref()
    }

    /// The songs of the latest edit that `can_restore` accepts, in the order in which to add them to `queue`, and the number that it
    /// rejects. `None` if there is no edit, or it is a replacement.
    pub fn latest(
        &self,
        queue: &Queue,
        can_restore: impl Fn(&SharedEntry) -> bool,
    ) -> Option<(Vec<Restoration>, usize)> {
        let level = self
            .latest_level()
            .filter(|level| level.replaced.is_none())?;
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
        let encodings = whole_encodings(&removal);
        let continues = |level: &&mut Level| {
            !removal.is_clear
                && level.replaced.is_none()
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
                clear: None,
                replaced: None,
                encodings,
                removed_at: now,
                undone_at: None,
            }),
        }
        self.trim();
    }

    fn push_clear(&mut self, removal: Option<Removal>, clear: Clear) {
        if let Some(removal) = removal {
            self.push(removal, clear.at);
            if let Some(level) = self.levels.back_mut() {
                level.clear = Some(clear.number);
            }
        }
        self.clear = Some(clear);
    }

    /// Records a replacement, in place of its `clear`. One that has started the station had no `clear`, and its former queue is empty.
    fn push_replacement(&mut self, replacement: Replacement, queue: &Queue, now: Instant) {
        // A new leader that lacks the mark is sent it again.
        let mut known = self.levels.iter().filter_map(Level::replacement);
        if known.any(|other| other.seed == replacement.seed) {
            return;
        }
        let is_of_this_station =
            |clear: &Clear| queue.receipt(RequestId::Command(clear.number)).is_some();
        let mut former = FormerQueue::default();
        if let Some(clear) = self.clear.take().filter(is_of_this_station) {
            let is_clear = |level: &Level| level.clear == Some(clear.number);
            self.mark_undone(is_clear, now);
            self.levels.retain(|level| !is_clear(level));
            former = clear.former;
        } else if queue.removed().any(EntryId::is_sweep_mark) {
            // This node has missed the `clear`, so its undo would remove the new songs and restore nothing.
            return;
        }
        self.clears += usize::from(former.songs.is_clear);
        self.levels.push_back(Level {
            removals: Vec::new(),
            clear: None,
            encodings: whole_encodings(&former.songs),
            replaced: Some((replacement, former)),
            removed_at: now,
            undone_at: None,
        });
        self.trim();
    }

    fn latest_level(&self) -> Option<&Level> {
        self.levels.iter().rfind(|level| level.undone_at.is_none())
    }

    /// Drops the oldest edits that exceed the limits.
    fn trim(&mut self) {
        while self.levels.len() > MAX_LEVELS
            || self.levels.iter().map(Level::count).sum::<usize>() > MAX_ENTRIES
        {
            self.levels.pop_front();
        }
    }

    fn mark_undone(&mut self, is_undone: impl Fn(&Level) -> bool, now: Instant) {
        for level in &mut self.levels {
            if level.undone_at.is_none() && is_undone(level) {
                self.clears -= level.mark_undone(now);
            }
        }
    }
}

impl Level {
    /// Marks the level as undone, and returns the number of `clear` commands in it.
    fn mark_undone(&mut self, now: Instant) -> usize {
        self.undone_at = Some(now);
        self.all_removals()
            .filter(|removal| removal.is_clear)
            .count()
    }

    fn count(&self) -> usize {
        self.all_removals().map(Removal::count).sum()
    }

    fn replacement(&self) -> Option<Replacement> {
        self.replaced.as_ref().map(|(replacement, _)| *replacement)
    }

    /// The removals, or the songs that were replaced.
    fn all_removals(&self) -> impl Iterator<Item = &Removal> {
        let replaced = self.replaced.iter().map(|(_, former)| &former.songs);
        self.removals.iter().chain(replaced)
    }
}

fn whole_encodings(removal: &Removal) -> Vec<TrackId> {
    let whole = removal.entries().filter(|entry| entry.is_whole());
    whole.map(|entry| entry.encoding).collect()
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
