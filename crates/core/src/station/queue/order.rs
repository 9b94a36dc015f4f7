//! Play order: what comes after the cursor, and which entries are skipped.

use super::list::{EntryList, Key};
use super::{Cursor, Entry, EntryId, MAX_ENTRIES, MAX_PLAYED, Queue, SharedEntry, Turn};
use lanradio_wire::NodeId;
use lanradio_wire::command::Repeat;

/// Why an entry is skipped. It stays in the queue, and plays again when the cause is gone.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unavailable {
    /// The node that has the file is gone, and had not encoded it.
    SenderGone,
    /// Its sender cannot open the file.
    FileMissing,
    /// It was encoded, but the leader cannot copy it from any node.
    NoCopy,
}

/// The numbers of upcoming entries that are unavailable, by reason.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct UnavailableCounts {
    /// See [`Unavailable::SenderGone`].
    pub sender_gone: usize,
    /// See [`Unavailable::FileMissing`].
    pub file_missing: usize,
    /// See [`Unavailable::NoCopy`].
    pub no_copy: usize,
}

impl UnavailableCounts {
    /// The sum over all reasons.
    pub fn total(self) -> usize {
        self.sender_gone + self.file_missing + self.no_copy
    }
}

/// A half-open range of keys.
type Keys = (Key, Key);

impl Queue {
    /// The entry to schedule next, and its first frame.
    pub fn next(&self) -> Option<(&SharedEntry, u64)> {
        let entry = self.playable().next()?;
        Some((entry, first_frame(self.state.cursor, entry)))
    }

    /// The entry of the fallback to schedule next, and its first frame.
    pub fn next_fallback(&self) -> Option<(&SharedEntry, u64)> {
        let entry = self.playable_fallback().next()?;
        Some((entry, first_frame(self.state.fallback_cursor, entry)))
    }

    /// The entry and frame at the cursor, if that entry was chosen, paused or interrupted.
    pub fn cued(&self) -> Option<(EntryId, u64)> {
        self.state.cursor.cued()
    }

    /// Whether the cursor of either list is in the middle of this song.
    pub fn is_cued_midway(&self, id: EntryId) -> bool {
        let cursors = [self.state.cursor, self.state.fallback_cursor];
        let is_midway = |cursor: &Cursor| matches!(cursor, Cursor::At(cued, 1..) if *cued == id);
        cursors.iter().any(is_midway)
    }

    /// The entries that will be scheduled, in that order. A loop gives one full lap. A song that repeats comes first, followed by those
    /// that would play without it.
    pub fn playable(&self) -> impl Iterator<Item = &SharedEntry> {
        self.available()
            .filter(|entry| !self.has_had_last_lap(entry.id))
    }

    /// Like [`Queue::playable`], but with the song that a `clear` has left.
    pub(super) fn available(&self) -> impl Iterator<Item = &SharedEntry> {
        self.select(&self.main, self.ahead(), |_| true)
    }

    /// One lap of the fallback, from its cursor on.
    pub fn playable_fallback(&self) -> impl Iterator<Item = &SharedEntry> {
        self.select(&self.fallback, self.fallback_ahead(), |_| true)
    }

    /// The entries of one owner among [`Queue::playable`], or among those of the `fallback`.
    pub fn playable_of(&self, owner: NodeId, fallback: bool) -> impl Iterator<Item = &SharedEntry> {
        let (list, ranges) = if fallback {
            (&self.fallback, self.fallback_ahead())
        } else {
            (&self.main, self.ahead())
        };
        let selected = self.select(list, ranges, move |other| other == owner);
        selected.filter(move |entry| entry.owner == owner)
    }

    /// The upcoming entries that have packets, in play order, and the fallback last. This includes those that are lost.
    pub fn encoded_ahead(&self) -> impl Iterator<Item = &SharedEntry> {
        let lists = [
            (&self.main, self.ahead()),
            (&self.fallback, self.fallback_ahead()),
        ];
        let ranges = lists
            .into_iter()
            .flat_map(|(list, ranges)| ranges.map(|keys| (list, keys)));
        let encoded = ranges.flat_map(|(list, (first, end))| list.encoded(first..end));
        encoded.filter(|entry| !self.is_spent(entry.id))
    }

    /// The upcoming entries in play order, whether or not they are available, and the fallback last.
    pub fn upcoming(&self) -> impl Iterator<Item = &SharedEntry> {
        let main = self
            .ahead()
            .into_iter()
            .flat_map(|(first, end)| self.main.range(first..end));
        let fallback = self.fallback_ahead().into_iter();
        main.filter(|entry| !self.is_spent(entry.id))
            .chain(fallback.flat_map(|(first, end)| self.fallback.range(first..end)))
    }

    /// Whether a `clear` has left this song in the present loop.
    pub fn is_left_in_loop(&self, id: EntryId) -> bool {
        self.state.left_in_loop == Some(id)
    }

    /// Whether this is a loop that will end, because it has no song to repeat other than the one that a `clear` has left.
    pub fn is_last_lap(&self) -> bool {
        let is_left = |[first, last]: [&SharedEntry; 2]| {
            first.id == last.id && self.is_left_in_loop(first.id)
        };
        self.repeat() == Repeat::All && self.lap_ends().is_none_or(is_left)
    }

    /// Whether a `clear` has left this song alone in a loop, and it has been scheduled. It repeats again once the loop has other songs.
    pub fn has_had_last_lap(&self, id: EntryId) -> bool {
        self.is_left_in_loop(id)
            && self.main.key(id) < Some(start(&self.main, self.state.cursor))
            && self.is_last_lap()
    }

    /// The entries of both lists that come after `id` in list order, or all of them if `id` is `None` or unknown.
    pub fn entries_after(&self, id: Option<EntryId>) -> impl Iterator<Item = &SharedEntry> {
        let key = |list: &EntryList| id.and_then(|id| list.key(id));
        let (main, fallback) = match key(&self.fallback) {
            Some(key) => (Key::MAX, key + 1),
            None => (key(&self.main).map_or(0, |key| key + 1), 0),
        };
        self.main
            .range(main..)
            .chain(self.fallback.range(fallback..))
    }

    /// The entries from the cursor to the end of the list, whether or not they are available.
    pub fn waiting(&self) -> impl Iterator<Item = &SharedEntry> {
        let rest = self.main.range(start(&self.main, self.state.cursor)..);
        rest.filter(|entry| !self.is_spent(entry.id))
    }

    /// The entries behind the cursor, nearest first.
    pub fn passed(&self) -> impl Iterator<Item = &SharedEntry> {
        self.main
            .range(..start(&self.main, self.state.cursor))
            .rev()
    }

    /// Whether an entry is still to be scheduled, provided that it is available.
    pub fn is_upcoming(&self, id: EntryId) -> bool {
        self.rank(id).is_some()
    }

    /// A sort key for the play order of the upcoming entries within their list. `None` if the entry is not upcoming.
    pub fn rank(&self, id: EntryId) -> Option<(usize, u64)> {
        let (key, ranges) = match self.main.key(id) {
            Some(key) => (key, self.ahead()),
            None => (self.fallback.key(id)?, self.fallback_ahead()),
        };
        // The next lap counts even while the first one is still being listed.
        let next_lap = self.is_looped().then_some(ranges.len());
        let range = ranges
            .iter()
            .position(|(first, end)| (*first..*end).contains(&key));
        (!self.is_spent(id)).then_some((range.or(next_lap)?, key))
    }

    /// The entry before this one in the list. In a loop, the last entry is before the first.
    pub fn before(&self, id: EntryId) -> Option<&SharedEntry> {
        let key = self.main.key(id)?;
        let wrapped = self
            .main
            .range(key + 1..)
            .rev()
            .take_while(|_| self.is_looped());
        // Looking further for one that is available would make the cost depend on the length of the queue.
        let mut earlier = self.main.range(..key).rev().chain(wrapped).take(MAX_PLAYED);
        earlier.find(|entry| self.unavailable(entry).is_none())
    }

    /// The entry after this one in the list.
    pub fn after(&self, id: EntryId) -> Option<&SharedEntry> {
        self.main.range(self.main.key(id)? + 1..).next()
    }

    /// Why an entry is skipped, if it is.
    pub fn unavailable(&self, entry: &Entry) -> Option<Unavailable> {
        match &entry.packets {
            Some(_) => (entry.frames() == Some(0)).then_some(Unavailable::NoCopy),
            None if self.state.gone.contains(&entry.owner) => Some(Unavailable::SenderGone),
            None => entry.is_missing.then_some(Unavailable::FileMissing),
        }
    }

    /// How many upcoming entries are unavailable.
    pub fn count_unavailable(&self) -> UnavailableCounts {
        let first = if self.is_looped() {
            0
        } else {
            start(&self.main, self.state.cursor)
        };
        let unencoded = self
            .main
            .count_unencoded(first)
            .chain(self.fallback.count_unencoded(0));
        let lost = self
            .encoded_ahead()
            .filter(|entry| self.unavailable(entry).is_some());
        let mut counts = UnavailableCounts {
            no_copy: lost.count(),
            ..UnavailableCounts::default()
        };
        for (_, count) in unencoded.filter(|(owner, _)| self.state.gone.contains(owner)) {
            counts.sender_gone += count;
        }
        for (owner, count) in self
            .main
            .count_missing(first)
            .chain(self.fallback.count_missing(0))
        {
            if self.state.gone.contains(&owner) {
                counts.sender_gone += count;
            } else {
                counts.file_missing += count;
            }
        }
        counts
    }

    /// Whether a loop plays this entry on every lap.
    pub fn repeats(&self, entry: &Entry) -> bool {
        self.state.laps.is_some_and(|laps| {
            if entry.added < laps.since {
                laps.includes_earlier && entry.turn != Turn::Fallback
            } else {
                entry.turn == Turn::Looped
            }
        })
    }

    /// Whether this entry plays once within a loop.
    pub fn is_one_off(&self, entry: &Entry) -> bool {
        self.is_looped() && entry.turn != Turn::Fallback && !self.repeats(entry)
    }

    /// Whether this is a one-off that has had its turn, and is not being repeated.
    pub fn is_spent(&self, id: EntryId) -> bool {
        let is_repeated = self.state.repeats_one && self.state.cursor.entry() == Some(id);
        self.state.spent.contains(&id) && !is_repeated
    }

    /// The first and the last entry of a loop.
    pub fn lap_ends(&self) -> Option<[&SharedEntry; 2]> {
        self.state.laps?;
        let first = self.entries().find(|entry| self.repeats(entry))?;
        Some([first, self.entries().rfind(|entry| self.repeats(entry))?])
    }

    /// Whether every entry has been scheduled, and no node will add another.
    pub fn is_exhausted(&self) -> bool {
        let awaits_files = || {
            let missing = self.main.missing().chain(self.fallback.missing());
            missing
                .filter_map(|mut of_owner| of_owner.next())
                .any(|entry| {
                    !self.state.gone.contains(&entry.owner)
                        && (self.repeats(entry) || entry.turn == Turn::Fallback)
                })
        };
        self.state.adding.is_subset(&self.state.cleared)
            && !self.is_paused()
            && self.next().is_none()
            && self.next_fallback().is_none()
            && !awaits_files()
    }

    /// Whether the length of everything that can play is known, so that nothing will be waited for.
    pub fn is_complete(&self) -> bool {
        let mut upcoming = self.playable().chain(self.playable_fallback());
        self.state.adding.is_empty() && upcoming.all(|entry| entry.frames().is_some())
    }

    /// The key after which a new one-off goes: past the scheduled entries and the one-offs that already wait.
    pub(super) fn place_of_one_off(&self) -> Key {
        let cursor = cursor_key(&self.main, self.state.cursor);
        let last = self.state.last_one_off.filter(|id| !self.is_spent(*id));
        let from = last
            .and_then(|id| self.main.key(id))
            .unwrap_or(0)
            .max(cursor);
        let one_offs = self
            .main
            .range(from + 1..)
            .take_while(|entry| self.is_one_off(entry));
        one_offs
            .last()
            .and_then(|last| self.main.key(last.id))
            .unwrap_or(from)
    }

    pub(super) fn select<'a>(
        &'a self,
        list: &'a EntryList,
        ranges: [Keys; 2],
        selected: impl Fn(NodeId) -> bool + Copy,
    ) -> impl Iterator<Item = &'a SharedEntry> {
        let can_encode = move |owner| selected(owner) && !self.state.gone.contains(&owner);
        let entries = ranges
            .into_iter()
            .flat_map(move |keys| list.select(keys, can_encode));
        entries.filter(|entry| !self.is_spent(entry.id) && self.unavailable(entry).is_none())
    }

    /// The keys of the upcoming entries: the rest of the list, and in a loop the next lap.
    fn ahead(&self) -> [Keys; 2] {
        let first = if self.state.repeats_one {
            cursor_key(&self.main, self.state.cursor)
        } else {
            start(&self.main, self.state.cursor)
        };
        let wraps = self.is_looped() && !self.is_first_lap_open();
        [(first, Key::MAX), (0, if wraps { first } else { 0 })]
    }

    fn fallback_ahead(&self) -> [Keys; 2] {
        let first = start(&self.fallback, self.state.fallback_cursor);
        [(first, Key::MAX), (0, first)]
    }

    /// Whether the sender of a loop is still listing it. A node that only adds to another node's loop does not delay the next lap.
    fn is_first_lap_open(&self) -> bool {
        // Looking further for the ends of the loop would make the cost depend on the length of the queue.
        let is_open = |entries: &mut dyn Iterator<Item = &SharedEntry>| {
            let end = entries
                .take(2 * MAX_PLAYED)
                .find(|entry| self.repeats(entry));
            end.is_some_and(|entry| self.state.adding.contains(&entry.owner))
        };
        !self.state.adding.is_empty()
            && self.len() < MAX_ENTRIES
            && is_open(&mut self.entries())
            && is_open(&mut self.entries().rev())
    }
}

/// The key of the entry that a cursor refers to, or 0.
pub(super) fn cursor_key(list: &EntryList, cursor: Cursor) -> Key {
    cursor.entry().and_then(|id| list.key(id)).unwrap_or(0)
}

/// The lowest key that is ahead of a cursor.
pub(super) fn start(list: &EntryList, cursor: Cursor) -> Key {
    cursor_key(list, cursor) + Key::from(matches!(cursor, Cursor::After(_)))
}

fn first_frame(cursor: Cursor, entry: &Entry) -> u64 {
    match cursor {
        Cursor::At(id, frame) if id == entry.id => frame,
        _ => 0,
    }
}
