//! A resident's cache of encoded songs on disk, as a state machine.
//!
//! Every finished song that passes through the frame store is saved once. It is keyed by its source file, not by its encoding, so a
//! loop that is encoded again on each lap is not written again. A song is read back shortly before its turn, either because it is this
//! node's own and would otherwise be encoded, or because its sender is gone. However long the loop is, the queue and the memory thus hold
//! only the next half hour, as they do with a sender.
//!
//! An own song whose stored level does not suit its place, or is unknown, is encoded again as long as its file can be read.
//!
//! A saved song that passes through again is checked, so that a damaged file is replaced while another node still supplies it.
//!
//! The folder is listed regularly, because the storage layer deletes songs when another file finds the disk full.
//!
//! * `index`: the files and their limit; `wear`: what a full cache may write; `catalogue`: their entries in the queue
//! * `saving`: from memory to disk; `supply`: from disk to the station

mod catalogue;
mod index;
mod saving;
mod supply;
mod wear;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use super::song_files::{Levelling, MAX_SONG_BYTES, SongDone, SongJob, SongKey, SongName};
use crate::base::storage::StorageError;
use catalogue::Catalogue;
use index::Index;
use lanradio_core::engine::Engine;
use lanradio_core::station::Node;
use lanradio_core::station::queue::{EntryId, SharedEntry, SourceId, Stamp};
use lanradio_media::frame_store::FrameStore;
use lanradio_wire::time::Instant;
use lanradio_wire::{FRAME, TrackId};
use saving::Saving;
pub(crate) use saving::{copy_of, whole_songs};
use wear::{Admission, Allowance};

/// How often the frame store is checked while the queue does not change.
const REVIEW_EVERY: Duration = Duration::from_secs(1);
/// The pause between two steps of a long task.
const STEP_EVERY: Duration = Duration::from_millis(5);
/// The interval between listings, which find vanished files and the free space. After a failure, nothing is written for this long.
const LIST_AGAIN: Duration = Duration::from_secs(600);
/// A file is checked at most once in this time.
const CHECK_EVERY: Duration = Duration::from_hours(24);
/// The minimum and maximum time that a sender waits for its disk before it encodes a song instead.
const READ_WAITS: [Duration; 2] = [Duration::from_secs(2), Duration::from_secs(20)];

/// The state of the cache.
#[derive(Debug)]
pub(crate) struct SongCache {
    index: Index,
    catalogue: Catalogue,
    writer: Writer,
    /// When the first listing was requested; `None` once it has arrived.
    listing_since: Option<Instant>,
    /// When to list the folder again.
    lists_at: Instant,
    reading: Option<Reading>,
    /// The songs whose files have a newer format.
    foreign: BTreeSet<SongKey>,
    /// The songs whose files were recently written, read or checked, and when this set is next cleared.
    checked: (BTreeSet<SongKey>, Instant),
    /// The copies in memory that are not stored before the next listing: they do not match their hashes, or are not worth the wear.
    declined: BTreeSet<TrackId>,
    allowance: Allowance,
    /// How this node has levelled the encodings that it has made from files.
    levellings: BTreeMap<TrackId, Levelling>,
    /// The songs that are read whatever their level, because their files could not be.
    tolerated: BTreeSet<SongKey>,
    /// Set once a song has not fitted into the empty cache. The value is true until that has been reported.
    too_small: Option<bool>,
    /// The queue's stamp at the last review, and when to review again even if it is unchanged.
    last_review: Option<(Stamp, Instant)>,
    jobs: VecDeque<SongJob>,
    latest: Instant,
}

#[derive(Debug)]
enum Writer {
    Idle,
    Listing,
    Copying(Saving),
    /// Files are being deleted, and then this song is written, if there is one.
    Writing(Option<(SharedEntry, SongName)>),
    Checking(SongKey),
    /// A job has failed, and nothing is written until the next listing.
    Failed,
}

#[derive(Clone, Copy, Debug)]
struct Reading {
    entry: EntryId,
    name: SongName,
    since: Instant,
}

impl SongCache {
    /// A cache with the limit of `--disk-cache`, or the default one. Its first job lists the folder.
    pub(crate) fn new(limit_bytes: Option<u64>, now: Instant) -> SongCache {
        SongCache {
            index: Index::new(limit_bytes),
            catalogue: Catalogue::default(),
            writer: Writer::Listing,
            listing_since: Some(now),
            lists_at: now + LIST_AGAIN,
            reading: None,
            foreign: BTreeSet::new(),
            checked: (BTreeSet::new(), now + CHECK_EVERY),
            declined: BTreeSet::new(),
            allowance: Allowance::default(),
            levellings: BTreeMap::new(),
            tolerated: BTreeSet::new(),
            too_small: None,
            last_review: None,
            jobs: VecDeque::from([SongJob::List]),
            latest: now,
        }
    }

    /// Saves, loads and drops songs. Call it in every turn of the event loop. Songs that this node supplies for an absent sender (loans)
    /// stay in memory while the frame store holds no more than `kept_bytes`.
    pub(crate) fn advance(
        &mut self,
        engine: &mut Engine,
        store: &mut FrameStore,
        kept_bytes: u64,
        now: Instant,
    ) {
        self.latest = now;
        if matches!(self.writer, Writer::Idle | Writer::Failed) && now >= self.lists_at {
            self.writer = Writer::Listing;
            self.jobs.push_back(SongJob::List);
        }
        self.copy(store);
        if self.listing_since.is_some() || !engine.node().plan().has_whole_queue() {
            self.catalogue = Catalogue::default();
            return;
        }
        let has_searched = self.catalogue.advance(engine.node(), &self.index);
        let stamp = engine.node().plan().queue().stamp();
        let is_due = self
            .last_review
            .is_none_or(|(seen, at)| seen != stamp || now >= at);
        if !is_due && (!has_searched || self.catalogue.is_searching()) {
            return;
        }
        self.last_review = Some((stamp, now + REVIEW_EVERY));
        for entry in engine.node().plan().queue().encoded() {
            self.catalogue.note(entry, &self.index);
        }
        supply::take_back(&self.index, engine, store);
        if supply::is_needed(engine.node()) {
            let mut window =
                self.catalogue
                    .window(engine.node(), &self.index, supply::window_bytes(store));
            if window.is_empty() && !self.catalogue.is_searching() {
                window.extend(supply::substitute(engine.node(), &self.index));
            }
            supply::make_room(&window, kept_bytes, false, &self.index, engine, store);
            if let Some((entry, name)) = supply::lend(&window, &self.index, engine, store) {
                self.read(entry, name);
            }
        }
        if let Writer::Idle = self.writer {
            self.save_next(engine.node(), store);
        }
        if let Writer::Idle = self.writer {
            self.check_next(engine.node(), store);
        }
    }

    /// Requests one of this node's own songs from the disk. `ready` is the number of frames that can play before it is needed. Returns
    /// whether to wait for the disk instead of encoding the song. `wanted` is the levelling that a new encoding would have, if one is possible.
    pub(crate) fn recall(
        &mut self,
        entry: &SharedEntry,
        wanted: Option<Levelling>,
        ready: u64,
        store: &FrameStore,
    ) -> bool {
        let key = SongKey::of(entry);
        let suits = |name: &SongName| {
            wanted.is_none() || name.levelling == wanted || self.tolerated.contains(&key)
        };
        let file = self.index.whole(key).filter(|(name, _)| suits(name));
        match file.filter(|(_, bytes)| *bytes <= store.budget_bytes()) {
            Some(_) if store.is_full() => return true,
            Some((name, _)) => self.read(entry.id, name),
            None if self.listing_since.is_none() => return false,
            None => {}
        }
        let wait = (FRAME * u32::try_from(ready / 2).unwrap_or(u32::MAX))
            .clamp(READ_WAITS[0], READ_WAITS[1]);
        let since = self
            .listing_since
            .or(self.reading.map(|reading| reading.since));
        since.is_some_and(|since| self.latest < since + wait)
    }

    /// Notes how this node levels an encoding that it has begun. `None` if it is not made from the song's file.
    pub(crate) fn handle_encoding(
        &mut self,
        encoding: TrackId,
        levelling: Option<Levelling>,
        store: &FrameStore,
    ) {
        self.levellings
            .retain(|other, _| *other != encoding && store.has(*other));
        self.levellings
            .extend(levelling.map(|levelling| (encoding, levelling)));
    }

    /// Handles a song whose file cannot be read. Returns true if it was refused for its level, and can now be recalled.
    pub(crate) fn tolerate(&mut self, entry: &SharedEntry, wanted: Option<Levelling>) -> bool {
        let key = SongKey::of(entry);
        let is_refused = |(name, _): (SongName, u64)| wanted.is_some() && name.levelling != wanted;
        self.index.whole(key).is_some_and(is_refused) && self.tolerated.insert(key)
    }

    /// Handles the result of a [`SongJob::Read`].
    pub(crate) fn handle_read(
        &mut self,
        result: Result<SongDone, StorageError>,
        engine: &mut Engine,
        store: &mut FrameStore,
    ) {
        let Some(Reading { entry, name, .. }) = self.reading.take() else {
            return;
        };
        self.last_review = None;
        self.tolerated.remove(&name.key);
        let file = self.index.get(name.key).filter(|(known, _)| *known == name);
        let Ok(SongDone::Read(Some(loaded))) = result else {
            if let Err(StorageError::Newer(_)) = result {
                self.foreign.insert(name.key);
            }
            if file.is_some() && result.is_ok() {
                self.handle_vanished(name.key);
            } else if file.is_some() {
                self.index.remove(name.key);
            }
            return;
        };
        if let Some((_, bytes)) = file {
            self.index.insert(name, bytes);
        }
        self.checked.0.insert(name.key);
        let room = store
            .budget_bytes()
            .saturating_sub(loaded.track.bytes_held());
        // A sender drops its own songs by itself.
        if store.bytes_held() > room && supply::is_needed(engine.node()) {
            let window =
                self.catalogue
                    .window(engine.node(), &self.index, supply::window_bytes(store));
            supply::make_room(&window, room, true, &self.index, engine, store);
        }
        supply::keep(entry, name.key, *loaded, engine, store);
        self.levellings.retain(|encoding, _| {
            engine
                .node()
                .song(entry)
                .is_none_or(|song| song.encoding != *encoding)
        });
    }

    /// Handles the result of any other job.
    pub(crate) fn handle_written(
        &mut self,
        result: Result<SongDone, StorageError>,
        node: &Node,
        now: Instant,
    ) {
        self.latest = now;
        match (std::mem::replace(&mut self.writer, Writer::Idle), result) {
            (_, Ok(SongDone::Listed(files, free_bytes))) => {
                self.handle_listed(files, free_bytes, node)
            }
            (Writer::Writing(song), Ok(SongDone::Written(bytes, free_bytes))) => {
                if let Some((entry, name)) = song {
                    if bytes > 0 {
                        self.index.insert(name, bytes);
                        self.checked.0.insert(name.key);
                        self.catalogue.note(&entry, &self.index);
                        // Two encodings of one song with different levels would otherwise replace each other for ever.
                        self.levellings.remove(&entry.encoding);
                    } else {
                        self.declined.insert(entry.encoding);
                    }
                    self.last_review = None;
                }
                self.index.set_free(free_bytes, now);
            }
            (Writer::Checking(key), result) => {
                match result {
                    Ok(SongDone::Checked(true)) | Err(StorageError::Newer(_)) => {}
                    Ok(_) => self.handle_vanished(key),
                    Err(_) => {
                        self.index.remove(key);
                    }
                }
                self.last_review = None;
            }
            _ => {
                self.writer = Writer::Failed;
                self.lists_at = now + LIST_AGAIN;
            }
        }
        self.listing_since = None;
    }

    /// The whole stored songs whose source files are known.
    pub(crate) fn songs(&self) -> impl Iterator<Item = (SourceId, SongName)> {
        let whole = self.index.names().filter(|name| name.first_frame == 0);
        whole.filter_map(|name| Some((name.key.source()?, name)))
    }

    /// A value that changes with [`SongCache::songs`].
    pub(crate) fn state(&self) -> (usize, u64) {
        self.index.state()
    }

    /// The next job. Reads run in order on one thread, and all other jobs on another.
    pub(crate) fn poll_job(&mut self) -> Option<SongJob> {
        self.jobs.pop_front()
    }

    /// Reports once that the cache is too small for a song.
    pub(crate) fn poll_error(&mut self) -> Option<StorageError> {
        std::mem::take(self.too_small.as_mut()?).then_some(StorageError::NoRoomForSongs)
    }

    /// When to call [`SongCache::advance`] next, if that is sooner than in a second.
    pub(crate) fn poll_timeout(&self) -> Option<Instant> {
        let is_busy = self.catalogue.is_searching() || matches!(self.writer, Writer::Copying(_));
        (is_busy || !self.jobs.is_empty()).then_some(self.latest + STEP_EVERY)
    }

    fn handle_listed(&mut self, mut files: Vec<(SongName, u64)>, free: Option<u64>, node: &Node) {
        let before = self.index.state();
        files.retain(|(name, _)| !self.foreign.contains(&name.key));
        let mut victims = self.index.handle_listed(files, self.latest);
        self.index.set_free(free, self.latest);
        victims.extend(self.index.excess(&self.catalogue.upcoming(node)));
        if self.index.state() != before {
            self.catalogue = Catalogue::default();
        }
        if !victims.is_empty() {
            self.write(victims, None);
        }
        self.declined.clear();
        self.lists_at = self.latest + LIST_AGAIN;
        self.last_review = None;
    }

    /// Forgets a file that was not found. Others may have gone with it, because the disk is full.
    fn handle_vanished(&mut self, key: SongKey) {
        self.index.handle_vanished(key, self.latest);
        if !matches!(self.writer, Writer::Failed) {
            self.lists_at = self.latest;
        }
    }

    fn read(&mut self, entry: EntryId, name: SongName) {
        if self.reading.is_none() {
            let since = self.latest;
            self.reading = Some(Reading { entry, name, since });
            self.jobs.push_back(SongJob::Read(name));
        }
    }

    /// Begins to save the song that plays soonest, among those that are in memory but not on disk.
    fn save_next(&mut self, node: &Node, store: &FrameStore) {
        self.declined.retain(|encoding| store.has(*encoding));
        let plan = node.plan();
        let queue = plan.queue();
        let played = queue.encoded().filter(|entry| !queue.is_upcoming(entry.id));
        let mut songs = plan
            .scheduled(node.play_position())
            .chain(queue.encoded_ahead())
            .chain(played)
            .filter(|entry| !self.declined.contains(&entry.encoding));
        let is_new = |name: SongName| {
            let is_better = |(known, _): (SongName, u64)| name.replaces(known);
            self.index.get(name.key).is_none_or(is_better) && !self.foreign.contains(&name.key)
        };
        let mut is_too_small = false;
        let next = songs.find_map(|entry| {
            let (name, bytes) = saving::file_of(entry, queue, store)
                .map(|(name, bytes)| (self.with_levelling(name, entry), bytes))
                .filter(|(name, bytes)| is_new(*name) && *bytes <= MAX_SONG_BYTES)?;
            is_too_small |= !self.index.could_hold(bytes);
            self.index.could_hold(bytes).then_some((entry, name, bytes))
        });
        if is_too_small && next.is_none() && self.index.is_unused() {
            self.too_small.get_or_insert(true);
        }
        drop(songs);
        let Some((entry, name, bytes)) = next else {
            return;
        };
        self.catalogue.prune(queue, &self.index);
        let cache = (&self.index, &self.catalogue);
        let victims = match self.allowance.admit(entry, bytes, cache, node, self.latest) {
            Admission::Replaces(victims) => victims,
            Admission::Waits => return,
            Admission::Declined => {
                self.declined.insert(entry.encoding);
                return;
            }
        };
        if let Some(saving) = Saving::begin(entry.clone(), name, victims, store) {
            self.writer = Writer::Copying(saving);
            self.copy(store);
        }
    }

    /// Adds to the `name` of an entry's encoding how it was levelled, if this node has encoded it now or earlier.
    fn with_levelling(&self, name: SongName, entry: &SharedEntry) -> SongName {
        let stored = self
            .index
            .get(name.key)
            .filter(|(known, _)| known.hash == name.hash);
        let noted = self.levellings.get(&entry.encoding).copied();
        SongName {
            levelling: noted.or(stored.and_then(|(known, _)| known.levelling)),
            ..name
        }
    }

    /// Checks the file of a song that is also in memory, and so can be written again if the file is damaged.
    fn check_next(&mut self, node: &Node, store: &FrameStore) {
        let (checked, until) = &mut self.checked;
        if self.latest >= *until {
            checked.clear();
            *until = self.latest + CHECK_EVERY;
        }
        let queue = node.plan().queue();
        let mut unchecked = queue
            .encoded()
            .filter(|entry| !checked.contains(&SongKey::of(entry)));
        let file = unchecked.find_map(|entry| {
            let (name, _) = self.index.get(SongKey::of(entry))?;
            saving::file_of(entry, queue, store).map(|_| name)
        });
        drop(unchecked);
        if let Some(name) = file {
            checked.insert(name.key);
            self.writer = Writer::Checking(name.key);
            self.jobs.push_back(SongJob::Check(name));
        }
    }

    fn copy(&mut self, store: &FrameStore) {
        let Writer::Copying(saving) = &mut self.writer else {
            return;
        };
        let is_complete = saving.advance(store);
        if is_complete == Some(false) {
            return;
        }
        // The copy is complete, or is abandoned because the song has left the frame store.
        let writer = std::mem::replace(&mut self.writer, Writer::Idle);
        if let Writer::Copying(mut saving) = writer
            && is_complete == Some(true)
        {
            saving
                .victims
                .extend(self.index.get(saving.name.key).map(|(old, _)| old));
            self.write(std::mem::take(&mut saving.victims), Some(saving));
        }
    }

    fn write(&mut self, victims: Vec<SongName>, saving: Option<Saving>) {
        for victim in &victims {
            if self
                .index
                .get(victim.key)
                .is_some_and(|(name, _)| name == *victim)
            {
                self.index.remove(victim.key);
            }
        }
        self.writer = Writer::Writing(
            saving
                .as_ref()
                .map(|saving| (saving.entry.clone(), saving.name)),
        );
        self.jobs.push_back(SongJob::Write(
            victims,
            saving.map(|saving| (saving.name, saving.song)),
        ));
    }
}
