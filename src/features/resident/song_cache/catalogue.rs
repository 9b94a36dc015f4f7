//! The entries of the queue whose songs are on disk, and the order in which they play.
//!
//! A queue may have 100,000 entries, of which a few hundred are on disk. It is searched in steps, and only when the station or the set of
//! absent or adding owners has changed.

use std::collections::{BTreeMap, BTreeSet};

use super::index::{Distance, Index};
use crate::features::resident::song_files::SongKey;
use lanradio_core::station::Node;
use lanradio_core::station::queue::{EntryId, Queue, SharedEntry, Turn};
use lanradio_wire::{NodeId, StationId};

/// The entries that one step of a search looks at.
const SEARCH_STEP: usize = 1_000;
/// The most songs in the window, which is the set of upcoming stored songs that are kept in memory.
const WINDOW_SONGS: usize = 64;
/// The longest duration of the window in frames: half an hour, as far as a sender encodes ahead.
const WINDOW_FRAMES: u64 = 30 * 60 * 50;
/// The window always includes this many songs of each list after the scheduled ones, whatever their size.
const MIN_WINDOW_SONGS: usize = 3;

/// The entries that are on disk.
#[derive(Debug, Default)]
pub(super) struct Catalogue {
    entries: BTreeSet<EntryId>,
    /// The state at the last search: the station, the owners that were gone, and those that were adding songs.
    searched: Option<(StationId, BTreeSet<NodeId>, BTreeSet<NodeId>)>,
    search: Search,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Search {
    #[default]
    Done,
    After(Option<EntryId>),
}

impl Catalogue {
    /// Takes the next step of a search, or begins one. Returns whether it has done anything.
    pub(super) fn advance(&mut self, node: &Node, index: &Index) -> bool {
        let station = node.config().station;
        let queue = node.plan().queue();
        let gone = &queue.state().gone;
        let adding = &queue.state().adding;
        let searched = self.searched.as_ref();
        if searched.is_none_or(|searched| {
            (searched.0, &searched.1, &searched.2) != (station, gone, adding)
        }) {
            self.searched = Some((station, gone.clone(), adding.clone()));
            self.search = Search::After(None);
        }
        let Search::After(last) = self.search else {
            return false;
        };
        self.search = Search::Done;
        for (count, entry) in (1..=SEARCH_STEP).zip(queue.entries_after(last)) {
            self.note(entry, index);
            if count == SEARCH_STEP {
                self.search = Search::After(Some(entry.id));
            }
        }
        true
    }

    pub(super) fn is_searching(&self) -> bool {
        self.search != Search::Done
    }

    /// Whether no song of the queue is on disk.
    pub(super) fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    /// Adds an entry if its song is on disk.
    pub(super) fn note(&mut self, entry: &SharedEntry, index: &Index) {
        if index.get(SongKey::of(entry)).is_some() {
            self.entries.insert(entry.id);
        }
    }

    /// Forgets the entries that have left the queue or the disk.
    pub(super) fn prune(&mut self, queue: &Queue, index: &Index) {
        let is_stored = |entry: &SharedEntry| index.get(SongKey::of(entry)).is_some();
        self.entries
            .retain(|id| queue.get(*id).is_some_and(is_stored));
    }

    /// The distance of each stored song that is still to be played.
    pub(super) fn upcoming(&self, node: &Node) -> BTreeMap<SongKey, Distance> {
        let ranked = self.ranked(node).into_iter().rev();
        ranked
            .map(|(distance, entry)| (SongKey::of(entry), distance))
            .collect()
    }

    /// The stored songs that should be in memory, in play order. Beyond the first few, they take at most `limit_bytes`.
    pub(super) fn window(&self, node: &Node, index: &Index, limit_bytes: u64) -> Vec<SharedEntry> {
        let mut window = Vec::new();
        let mut songs = [0; 2];
        let mut frames = 0;
        let mut bytes = 0;
        for (distance, entry) in self.ranked(node) {
            let Some((_, size)) = index.get(SongKey::of(entry)) else {
                continue;
            };
            let songs = &mut songs[usize::from(entry.turn == Turn::Fallback)];
            *songs += usize::from(distance.0 > 0);
            bytes += size;
            if *songs <= MIN_WINDOW_SONGS
                || *songs <= WINDOW_SONGS && frames < WINDOW_FRAMES && bytes <= limit_bytes
            {
                frames += entry.expected_frames().unwrap_or(0);
                window.push(entry.clone());
            }
        }
        window
    }

    fn ranked<'a>(&self, node: &'a Node) -> Vec<(Distance, &'a SharedEntry)> {
        let queue = node.plan().queue();
        let scheduled = scheduled(node);
        let entries = self.entries.iter().filter_map(|id| queue.get(*id));
        let mut ranked: Vec<_> = entries
            .filter_map(|entry| Some((distance(queue, &scheduled, entry)?, entry)))
            .collect();
        ranked.sort_unstable_by_key(|(distance, _)| *distance);
        ranked
    }
}

/// The songs on the timeline that are not over.
pub(super) fn scheduled(node: &Node) -> Vec<EntryId> {
    let scheduled = node.plan().scheduled(node.play_position());
    scheduled.map(|entry| entry.id).collect()
}

/// How soon a song plays, if it does. The fallback counts as later than all of the main list.
pub(super) fn distance(
    queue: &Queue,
    scheduled: &[EntryId],
    entry: &SharedEntry,
) -> Option<Distance> {
    if let Some(at) = scheduled.iter().position(|id| *id == entry.id) {
        return Some((0, at as u64));
    }
    let (lap, key) = queue.rank(entry.id)?;
    Some((lap + if entry.turn == Turn::Fallback { 4 } else { 1 }, key))
}
