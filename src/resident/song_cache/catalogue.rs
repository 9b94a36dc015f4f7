//! The entries of the queue whose songs are on disk, and the order in which they play.
//!
//! A queue may have 100,000 entries, of which a few hundred are on disk. It is searched for them a piece at a time, and only when it has
//! changed in a way that matters.

use std::collections::{BTreeMap, BTreeSet};

use super::index::{Distance, Index};
use crate::resident::song_files::SongKey;
use lanradio_core::station::Node;
use lanradio_core::station::queue::{EntryId, Queue, SharedEntry, Turn};
use lanradio_wire::{NodeId, StationId};

/// The entries that one step of a search looks at.
const SEARCH_STEP: usize = 1_000;
/// The most songs of the queue in a window, and its longest duration in frames: half an hour, as far as a sender encodes ahead.
const WINDOW_SONGS: usize = 64;
const WINDOW_FRAMES: u64 = 30 * 60 * 50;
/// The songs of each list that a window has after the scheduled ones, whatever their size.
const LEAST_SONGS: usize = 3;

/// The entries that are on disk.
#[derive(Debug, Default)]
pub(super) struct Catalogue {
    entries: BTreeSet<EntryId>,
    /// What the last search was for: the station, the owners that were gone, and those that were adding.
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
        let (station, queue) = (node.config().station, node.plan().queue());
        let (gone, adding) = (&queue.state().gone, &queue.state().adding);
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

    /// How soon each stored song that is still to come plays.
    pub(super) fn upcoming(&self, node: &Node) -> BTreeMap<SongKey, Distance> {
        let ranked = self.ranked(node).into_iter().rev();
        ranked
            .map(|(distance, entry)| (SongKey::of(entry), distance))
            .collect()
    }

    /// The stored songs that should be in memory, in play order. Beyond the first few, they take at most `limit_bytes`.
    pub(super) fn window(&self, node: &Node, index: &Index, limit_bytes: u64) -> Vec<SharedEntry> {
        let (mut window, mut songs, mut frames, mut bytes) = (Vec::new(), [0; 2], 0, 0);
        for (distance, entry) in self.ranked(node) {
            let Some((_, size)) = index.get(SongKey::of(entry)) else {
                continue;
            };
            let songs = &mut songs[usize::from(entry.turn == Turn::Fallback)];
            *songs += usize::from(distance.0 > 0);
            bytes += size;
            if *songs <= LEAST_SONGS
                || *songs <= WINDOW_SONGS && frames < WINDOW_FRAMES && bytes <= limit_bytes
            {
                frames += entry.expected_frames().unwrap_or(0);
                window.push(entry.clone());
            }
        }
        window
    }

    fn ranked<'a>(&self, node: &'a Node) -> Vec<(Distance, &'a SharedEntry)> {
        let (queue, scheduled) = (node.plan().queue(), scheduled(node));
        let entries = self.entries.iter().filter_map(|id| queue.get(*id));
        let mut ranked: Vec<_> = (entries
            .filter_map(|entry| Some((distance(queue, &scheduled, entry)?, entry))))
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
