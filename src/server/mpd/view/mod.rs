//! The station as MPD clients see it: song ids, outputs and change counters.
//!
//! The station identifies songs by track id. MPD clients need numbers below 2³¹, which each node assigns on its own. A song keeps its
//! number for as long as the program runs, across connections.
//!
//! The station's `clear` keeps the current song and the played ones, because a station ends with its queue. Clients expect an empty
//! queue, and count on from position 0. So the view *hides* those songs until they leave the queue or get another turn.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;

use super::database::in_catalog;
use super::modes::Modes;
use super::protocol::{Changes, Order, Subsystem};
use crate::features::station::news::{News, Queue, Room};
use crate::features::station::songs::{Song, SongState};
use lanradio_catalog::{Catalog, SongId};
use lanradio_core::station::queue::MAX_ENTRIES;
use lanradio_wire::command::Repeat;
use lanradio_wire::{NodeId, TrackId};

/// The node's latest update, with the ids and versions that clients need.
#[derive(Debug)]
pub(super) struct View {
    news: News,
    /// The revision of the library in which the entries were looked up.
    revision: u64,
    /// The entries have to be listed again, even if the queue is the same.
    is_stale: bool,
    /// One for each song of the queue that is not hidden.
    pub(super) entries: Vec<Entry>,
    /// The queue's version, which increases with every change.
    pub(super) version: u32,
    songs: Numbers<TrackId>,
    /// The hidden songs, each with its latest state.
    hidden: BTreeMap<TrackId, SongState>,
    /// The song that was playing when they were hidden, and its position then in milliseconds.
    cleared_at: Option<(TrackId, u64)>,
    /// The addresses that clients have added.
    addresses: BTreeMap<TrackId, Rc<str>>,
    /// The audible rooms in order of arrival, so that a new room does not renumber the others.
    outputs: Vec<NodeId>,
    /// The modes that clients have set.
    chosen: Modes,
    changes: Changes,
}

/// A song of the queue, as clients see it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Entry {
    pub(super) id: u32,
    /// The version in which the entry last moved or changed.
    pub(super) since: u32,
    /// Its index in the station's queue.
    pub(super) index: usize,
    /// Its song in the library.
    pub(super) song: Option<SongId>,
    /// The address from which a client has added it.
    pub(super) address: Option<Rc<str>>,
}

impl View {
    pub(super) fn new() -> View {
        View {
            news: News {
                queue: Arc::default(),
                rooms: Arc::default(),
                site: Arc::default(),
            },
            revision: 0,
            is_stale: false,
            entries: Vec::new(),
            version: 0,
            // MPD's song ids start at 1.
            songs: Numbers::starting_at(1),
            hidden: BTreeMap::new(),
            cleared_at: None,
            addresses: BTreeMap::new(),
            outputs: Vec::new(),
            chosen: Modes::default(),
            changes: Changes::default(),
        }
    }

    pub(super) fn news(&self) -> &News {
        &self.news
    }

    pub(super) fn revision(&self) -> u64 {
        self.revision
    }

    /// The station's queue, including the hidden songs.
    pub(super) fn queue(&self) -> &Queue {
        &self.news.queue
    }

    /// The song at a client's position.
    pub(super) fn song(&self, position: usize) -> &Song {
        &self.queue().songs[self.entries[position].index]
    }

    /// The position of the song that plays or is paused, unless it is hidden.
    pub(super) fn current(&self) -> Option<usize> {
        let mut states = self.queue().songs.states().iter();
        let index = states.position(|state| *state == SongState::Playing)?;
        self.entries
            .binary_search_by_key(&index, |entry| entry.index)
            .ok()
    }

    pub(super) fn hidden(&self) -> impl ExactSizeIterator<Item = TrackId> {
        self.hidden.keys().copied()
    }

    /// The modes that clients see. While the queue has songs, the station says whether they repeat.
    pub(super) fn modes(&self) -> Modes {
        let station = self.queue().repeat;
        let is_empty = self.entries.is_empty();
        Modes {
            repeat: station != Repeat::Off || is_empty && self.chosen.repeat,
            single: station == Repeat::One
                || (is_empty || station == Repeat::Off) && self.chosen.single,
            random: self.chosen.random,
        }
    }

    /// The site's crossfade in whole seconds, rounded up.
    pub(super) fn crossfade_s(&self) -> u64 {
        self.news.site.crossfade_ms.div_ceil(1_000)
    }

    /// Keeps the mode that `order` sets, if it sets one.
    pub(super) fn keep_mode(&mut self, order: &Order) {
        let before = self.modes();
        self.chosen = self.chosen.after(order);
        self.changes[Subsystem::Options as usize] += u32::from(before != self.modes());
    }

    /// A song's id for clients. Assigns one if the queue does not list the song yet.
    pub(super) fn id_of(&mut self, song: TrackId) -> u32 {
        self.songs.number_of(song)
    }

    /// Hides all songs with the next update. On a follower, these may include songs that the leader has already removed.
    pub(super) fn hide_all(&mut self) {
        let queue = self.queue();
        let playing = queue
            .songs
            .iter()
            .find(|song| song.state == SongState::Playing);
        self.cleared_at = playing.map(|song| song.id).zip(queue.position_ms);
        self.hidden = self
            .queue()
            .songs
            .iter()
            .map(|song| (song.id, song.state))
            .collect();
        self.is_stale = true;
    }

    /// Lists a song under its address from the next update on. Guests can read the queue, so an address with a login or a query is never
    /// shown.
    pub(super) fn remember_address(&mut self, song: TrackId, address: &str) {
        if !address.contains(|c: char| c == '@' || c == '?' || c.is_control()) {
            self.addresses.insert(song, address.into());
            self.is_stale = true;
        }
    }

    /// The audible rooms and their output ids. An id is the row number, as in MPD: ncmpcpp sends the row instead of the listed id.
    pub(super) fn outputs(&self) -> impl Iterator<Item = (u32, &Room)> + Clone {
        let room = |id: &NodeId| listening_rooms(&self.news).find(|room| room.id == *id);
        (0..).zip(self.outputs.iter().filter_map(room))
    }

    /// The volume of the loudest room, in per cent, which is the reference for changing all rooms. `None` if no room is listening.
    pub(super) fn volume(&self) -> Option<u16> {
        let percents = self.outputs().filter_map(|(_, room)| room.volume_percent);
        percents.max().map(|percent| percent.min(100))
    }

    /// The change counters, which a connection compares with those that it has reported.
    pub(super) fn changes(&self) -> Changes {
        self.changes
    }

    /// Applies an update from the node, and the library with its revision.
    pub(super) fn update(&mut self, news: News, catalog: &Catalog, revision: u64) {
        let has_other_crossfade = news.site.crossfade_ms != self.news.site.crossfade_ms;
        self.changes[Subsystem::Options as usize] += u32::from(has_other_crossfade);
        let is_same_queue = Arc::ptr_eq(&news.queue, &self.news.queue)
            && revision == self.revision
            && !self.is_stale;
        if is_same_queue && Arc::ptr_eq(&news.rooms, &self.news.rooms) {
            self.news = news;
            return;
        }
        let is_same_library = std::mem::replace(&mut self.revision, revision) == revision;
        self.is_stale = false;
        let volume = self.volume();
        let modes = self.modes();
        self.forget_ended_modes(&news.queue);
        let outputs = self.output_states();
        let playing = self.current().map(|at| self.song(at).clone());
        let has_other_songs =
            !is_same_queue && self.rebuild_entries(&news.queue, catalog, is_same_library);
        self.outputs
            .retain(|id| listening_rooms(&news).any(|room| room.id == *id));
        for room in listening_rooms(&news) {
            if !self.outputs.contains(&room.id) {
                self.outputs.push(room.id);
            }
        }
        let before = std::mem::replace(&mut self.news, news);
        let before = &*before.queue;
        let queue = self.queue();
        let is_uninterrupted = match (&playing, self.current()) {
            (Some(song), Some(at)) => {
                is_same_music(song, self.song(at)) && is_undisturbed(before, queue)
            }
            (song, at) => song.is_none() && at.is_none(),
        };
        let changed = [
            (Subsystem::Player, !is_uninterrupted),
            (Subsystem::Playlist, has_other_songs),
            (Subsystem::Mixer, volume != self.volume()),
            (Subsystem::Options, modes != self.modes()),
            (Subsystem::Output, outputs != self.output_states()),
        ];
        for (subsystem, has_changed) in changed {
            self.changes[subsystem as usize] += u32::from(has_changed);
        }
    }

    /// Forgets the modes that somebody has turned off on the station. They outlast a station that ends.
    fn forget_ended_modes(&mut self, queue: &Queue) {
        let before = self.queue().repeat;
        if before != queue.repeat && !queue.songs.is_empty() {
            self.chosen.repeat &= queue.repeat != Repeat::Off;
            self.chosen.single &= before != Repeat::One;
        }
    }

    /// Rebuilds the entries from a new queue. Returns whether clients see a difference.
    fn rebuild_entries(&mut self, queue: &Queue, catalog: &Catalog, is_same_library: bool) -> bool {
        self.forget_and_reveal(queue);
        let since = self.version + 1;
        let shown = queue.songs.iter().enumerate();
        let shown = Vec::from_iter(shown.filter(|(_, song)| !self.hidden.contains_key(&song.id)));
        let ids = self.songs.of(shown.iter().map(|(_, song)| song.id));
        let mut before = self.entries.iter();
        let to_entry = |((index, song), id): ((usize, &Song), u32)| {
            let known = before.next();
            // An edit leaves most songs in place, and looking them up again would take longer than the edit.
            let unmoved = known.filter(|known| {
                is_same_library && self.queue().songs[known.index].source == song.source
            });
            let look_up = || in_catalog(catalog, song).map(|song| song.id());
            let entry = Entry {
                id,
                since,
                index,
                song: unmoved.map_or_else(look_up, |known| known.song),
                address: self.addresses.get(&song.id).cloned(),
            };
            let is_same = |known: &&Entry| {
                (known.song, &known.address) == (entry.song, &entry.address)
                    && looks_the_same(&self.queue().songs[known.index], song)
            };
            let since = known.filter(is_same).map_or(since, |known| known.since);
            Entry { since, ..entry }
        };
        let entries: Vec<Entry> = shown.into_iter().zip(ids).map(to_entry).collect();
        let has_changed =
            entries.len() != self.entries.len() || entries.iter().any(|entry| entry.since == since);
        self.version += u32::from(has_changed);
        self.entries = entries;
        has_changed
    }

    /// Forgets the songs that have left the queue, and shows the hidden ones that get another turn.
    fn forget_and_reveal(&mut self, queue: &Queue) {
        // A node that has just been woken may not have the queue yet.
        if queue.songs.is_empty() || self.hidden.is_empty() && self.addresses.is_empty() {
            return;
        }
        let positions = self.queue().position_ms_at(queue.at).zip(queue.position_ms);
        let has_restarted = positions
            .is_some_and(|(expected, position)| position + RESTART_THRESHOLD_MS < expected);
        let mut hidden = BTreeMap::new();
        let mut addresses = BTreeMap::new();
        for song in queue.songs.iter() {
            // For a moment after a skip, the queue may show the song again, because its last frames are still being sent.
            let is_ending = self.hidden.get(&song.id) == Some(&SongState::Played)
                && self.cleared_at.is_some_and(|(id, at_ms)| match song.state {
                    SongState::Playing => id == song.id && queue.position_ms >= Some(at_ms),
                    _ => id == song.id && queue.repeat == Repeat::Off,
                });
            if is_ending {
                hidden.insert(song.id, SongState::Played);
                continue;
            }
            let stays_hidden =
                self.hidden
                    .get(&song.id)
                    .is_some_and(|before| match (before, song.state) {
                        (_, SongState::Played) | (SongState::Waiting, _) => true,
                        (SongState::Playing, SongState::Playing) => !has_restarted,
                        _ => false,
                    });
            hidden.extend(stays_hidden.then_some((song.id, song.state)));
            addresses.extend(self.addresses.remove_entry(&song.id));
        }
        self.hidden = hidden;
        self.addresses = addresses;
    }

    /// The id, name and mute state of each output.
    fn output_states(&self) -> Vec<(u32, String, Option<bool>)> {
        let outputs = self.outputs();
        let describe = |(number, room): (u32, &Room)| (number, room.name.clone(), room.muted);
        outputs.map(describe).collect()
    }
}

/// The rooms that are listening.
fn listening_rooms(news: &News) -> impl Iterator<Item = &Room> + Clone {
    let rooms = news.rooms.rooms.iter();
    rooms.filter(|room| room.volume_percent.is_some())
}

/// Whether both songs look the same to clients.
fn looks_the_same(song: &Song, other: &Song) -> bool {
    is_same_music(song, other) && (&song.album, &song.cover) == (&other.album, &other.cover)
}

/// Whether both are the same song. The id is not enough, because a radio keeps its id when its title changes.
fn is_same_music(song: &Song, other: &Song) -> bool {
    (song.id, &song.title, &song.artist, song.duration_ms)
        == (other.id, &other.title, &other.artist, other.duration_ms)
}

/// A song that is this far behind its expected position has restarted. A pause moves it back by less.
const RESTART_THRESHOLD_MS: u64 = 2_000;
/// A position that differs this much from the expected one counts as a seek.
const SEEK_THRESHOLD_MS: u64 = 250;

/// Whether playback has continued without a seek, a pause or a resume.
fn is_undisturbed(before: &Queue, now: &Queue) -> bool {
    let is_on_time = match (before.position_ms_at(now.at), now.position_ms) {
        (Some(expected), Some(position)) => expected.abs_diff(position) < SEEK_THRESHOLD_MS,
        (expected, position) => expected == position,
    };
    is_on_time && before.paused == now.paused
}

/// Assigns stable 31-bit numbers to keys.
#[derive(Debug)]
struct Numbers<K> {
    known: BTreeMap<K, u32>,
    next: u32,
}

/// Unused numbers are forgotten beyond this count: the songs of the longest queue, and as many that have left it.
const MAX_REMEMBERED: usize = 2 * MAX_ENTRIES;

impl<K: Ord + Copy> Numbers<K> {
    fn starting_at(first: u32) -> Numbers<K> {
        let known = BTreeMap::new();
        Numbers { known, next: first }
    }

    /// Returns the number of each key. `keys` must be all current keys, because the others may be forgotten.
    fn of(&mut self, keys: impl Iterator<Item = K>) -> Vec<u32> {
        let keys: Vec<K> = keys.collect();
        if self.known.len() > MAX_REMEMBERED {
            let present: BTreeSet<K> = keys.iter().copied().collect();
            self.known.retain(|key, _| present.contains(key));
        }
        keys.into_iter().map(|key| self.number_of(key)).collect()
    }

    fn number_of(&mut self, key: K) -> u32 {
        *self.known.entry(key).or_insert_with(|| {
            let next = (self.next + 1) & i32::MAX as u32;
            std::mem::replace(&mut self.next, next)
        })
    }
}

#[cfg(test)]
pub(super) mod tests;
