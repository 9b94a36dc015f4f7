//! Records of the entries that an edit removes, and of their places, from which [`undo`](crate::station::undo) restores them.

use super::{Entry, EntryId, Op, Queue, SharedEntry, Turn};

/// The entries that one edit has removed.
#[derive(Clone, Debug, Default)]
pub struct Removal {
    /// The runs of adjacent entries, in list order.
    pub runs: Vec<Run>,
    /// The edit was a `clear`.
    pub is_clear: bool,
    /// The ids of all entries, in ascending order.
    ids: Vec<EntryId>,
}

/// Removed entries that were next to each other.
#[derive(Clone, Debug)]
pub struct Run {
    /// The entries, each with the turn to restore it with, so that an entry that repeated will repeat again.
    pub entries: Vec<(SharedEntry, Turn)>,
    /// The entry that came before them.
    pub previous: Option<EntryId>,
    /// The entry that came after them.
    pub next: Option<EntryId>,
    /// They had already been played.
    pub was_played: bool,
}

/// The queue as a `clear` found it. An undo returns to this if the `clear` was the first step of a replacement.
#[derive(Clone, Debug, Default)]
pub struct FormerQueue {
    /// The current song and the upcoming ones.
    pub songs: Removal,
    /// The current song, unless that belonged to the fallback.
    pub current: Option<EntryId>,
    /// How many frames of the current song had been heard.
    pub frame: u64,
    /// How many of the songs came before the current or next one in the list. Only a loop has such songs.
    pub behind: usize,
    /// The current song was repeating.
    pub repeats_one: bool,
    /// A user had paused the music.
    pub is_paused: bool,
}

impl FormerQueue {
    /// The songs in list order, each with the turn to restore it with.
    pub fn songs(&self) -> impl Iterator<Item = &(SharedEntry, Turn)> {
        self.songs.runs.iter().flat_map(|run| &run.entries)
    }

    /// Whether one of the songs was a wish that had yet to play.
    pub fn is_waiting_wish(&self, (entry, turn): &(SharedEntry, Turn)) -> bool {
        entry.id.wisher().is_some() && *turn == Turn::Once && Some(entry.id) != self.current
    }
}

impl Removal {
    /// Whether it has this entry.
    pub fn contains(&self, id: EntryId) -> bool {
        self.ids.binary_search(&id).is_ok()
    }

    /// The number of entries.
    pub fn count(&self) -> usize {
        self.ids.len()
    }

    /// The entries, in list order.
    pub fn entries(&self) -> impl Iterator<Item = &SharedEntry> {
        let entries = self.runs.iter().flat_map(|run| &run.entries);
        entries.map(|(entry, _)| entry)
    }

    fn of(runs: Vec<Run>, is_clear: bool) -> Option<Removal> {
        let entries = runs.iter().flat_map(|run| &run.entries);
        let mut ids: Vec<EntryId> = entries.map(|(entry, _)| entry.id).collect();
        ids.sort_unstable();
        (!ids.is_empty()).then_some(Removal {
            runs,
            is_clear,
            ids,
        })
    }
}

impl Queue {
    /// What `op` is about to remove from the main list, if it is an operation with which users remove songs.
    pub fn removal_by(&self, op: &Op) -> Option<Removal> {
        match *op {
            Op::Clear(kept) => {
                let is_removed =
                    |entry: &Entry| Some(entry.id) != kept && self.is_upcoming(entry.id);
                Removal::of(self.runs(is_removed), true)
            }
            Op::Remove(id) => {
                let (entry, key) = self.main.get(id).zip(self.main.key(id))?;
                // The leader moves the cursor past the current song before removing it.
                let was_current = self.passed().next().is_some_and(|last| last.id == id);
                let run = Run {
                    entries: vec![(entry.clone(), self.effective_turn(entry))],
                    previous: self.main.range(..key).next_back().map(|entry| entry.id),
                    next: self.after(id).map(|entry| entry.id),
                    was_played: !was_current && !self.is_upcoming(id),
                };
                Removal::of(vec![run], false)
            }
            _ => None,
        }
    }

    /// This queue, before a `clear` that leaves the song `kept`. Only the timeline has the frame of a song that is not cued.
    pub fn before_clear(&self, kept: Option<EntryId>) -> FormerQueue {
        let current = kept.filter(|id| self.main.get(*id).is_some());
        let is_to_come = |entry: &Entry| Some(entry.id) == current || self.is_upcoming(entry.id);
        let songs = Removal::of(self.runs(is_to_come), true).unwrap_or_default();
        let first = current.or_else(|| Some(self.upcoming().next()?.id));
        let behind = songs.entries().position(|entry| Some(entry.id) == first);
        let cued = self.cued().filter(|(id, _)| Some(*id) == current);
        FormerQueue {
            songs,
            current,
            frame: cued.map_or(0, |(_, frame)| frame),
            behind: behind.unwrap_or(0),
            repeats_one: self.state.repeats_one,
            is_paused: self.is_paused() && self.idle_pause().is_none(),
        }
    }

    /// The entries of the main list that have been removed from a `newer` queue before they were over. `is_on_air` names the scheduled ones.
    pub fn removal_in(
        &self,
        newer: &Queue,
        is_on_air: impl Fn(EntryId) -> bool,
    ) -> Option<Removal> {
        let mut removed: Vec<EntryId> = newer.removed().collect();
        removed.sort_unstable();
        let is_removed = |entry: &Entry| {
            removed.binary_search(&entry.id).is_ok()
                && (self.is_upcoming(entry.id) || is_on_air(entry.id))
        };
        Removal::of(self.runs(is_removed), false)
    }

    fn runs(&self, is_removed: impl Fn(&Entry) -> bool) -> Vec<Run> {
        let mut runs: Vec<Run> = Vec::new();
        let mut previous = None;
        for entry in self.entries() {
            let open = runs.last_mut().filter(|run| run.next.is_none());
            let removed = is_removed(entry).then(|| (entry.clone(), self.effective_turn(entry)));
            match (removed, open) {
                (Some(removed), Some(run)) => run.entries.push(removed),
                (Some(removed), None) => runs.push(Run {
                    entries: vec![removed],
                    previous,
                    next: None,
                    was_played: false,
                }),
                (None, Some(run)) => run.next = Some(entry.id),
                (None, None) => {}
            }
            previous = Some(entry.id);
        }
        runs
    }

    fn effective_turn(&self, entry: &Entry) -> Turn {
        if self.repeats(entry) {
            Turn::Looped
        } else {
            Turn::Once
        }
    }
}
