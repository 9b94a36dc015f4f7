//! The supplier: the songs that this node brings to a station, and the edits that it must get into the leader's queue.
//!
//! It keeps no second copy of its list. It holds only what the queue does not show yet, and proposes that until its own replica of the
//! queue shows it. A response from the leader would not be enough, because the leader may die before any other node has the change. When
//! this node leads, its proposals take the same path without the network.
//!
//! * `encodings`: the songs that are encoded here, and which one is next
//! * `lending`: the songs that come from this node's disk
//! * `picks`: adopting picks, and restoring removed songs
//! * `proposing`: the next proposal
//! * `rescuing`: the edits that only a displaced or stored queue has
//! * `resuming`: recognising the songs of this sender's previous run

mod encodings;
mod lending;
mod picks;
mod proposing;
mod rescuing;
mod resuming;

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::plan::{Origin, Plan};
use super::queue::{Entry, EntryId, Label, ListId, Place, SharedEntry, SourceId, Stamp, Turn};
use super::random::Random;
pub use encodings::{EncoderEvent, Job};
use lanradio_wire::time::Instant;
use lanradio_wire::{FrameIndex, NodeId};
pub use lending::Recording;
pub use proposing::Situation;
use resuming::Resuming;

/// The number of songs waiting for a place in the queue at which [`Supplier::has_room`] returns false.
const MAX_PENDING: usize = 2_000;

/// A song that a node brings.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NewSong {
    /// The id of its entry, drawn at random.
    pub id: EntryId,
    /// Its file, if a restarted sender or an adopter is to recognise it.
    pub source: Option<SourceId>,
    /// Whether it belongs to the list that this node was started with. `clear` ends that list, but does not affect later uploads.
    pub is_listed: bool,
    /// How often it plays.
    pub turn: Turn,
    /// Where it goes.
    pub place: Place,
    /// What users see.
    pub label: Label,
}

/// What the supplier's node has to report.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Notice {
    /// The song that was added with the first id has the second one in the queue.
    Renamed(EntryId, EntryId),
    /// This sender continues the list of its previous run.
    Resumed,
    /// The leader has not replaced the songs of senders that are gone, so it must be too old to do that.
    NotReplaced,
}

/// Gets this node's songs and edits into the leader's queue, and tracks their encodings.
#[derive(Debug)]
pub struct Supplier {
    me: NodeId,
    random: Random,
    list: ListId,
    /// More songs of the list will come.
    is_listing: bool,
    /// Its list was cleared in a station that has ended, so the rest of it is not wanted anywhere.
    is_cleared: bool,
    is_active: bool,
    /// Some of its songs repeat.
    has_loop: bool,
    /// It encodes no further song, because it is leaving and has no room for one.
    has_stopped: bool,
    /// It begins to encode no further pick, because it is leaving.
    leaves_picks: bool,
    /// The picks to adopt, each with whether it keeps its packets.
    orphans: VecDeque<(EntryId, bool)>,
    /// The songs that may be in the queue already, from a previous run.
    undecided: VecDeque<(SharedEntry, Place)>,
    /// The entries to add: its own, and those rescued from a displaced queue.
    additions: VecDeque<(SharedEntry, Place)>,
    removals: BTreeSet<EntryId>,
    deferred: Option<rescuing::Deferred>,
    /// This node's version of each entry whose packets it has encoded and still holds.
    encodings: BTreeMap<EntryId, SharedEntry>,
    /// This node's version of each entry of another owner whose packets it supplies from its disk.
    loans: BTreeMap<EntryId, SharedEntry>,
    /// It has made a loan in this station.
    has_lent: bool,
    /// The entries to mark as having no packets, each with whether its file is missing.
    resets: BTreeMap<EntryId, bool>,
    /// The entries whose first encoding id may already name some packets.
    used: BTreeSet<EntryId>,
    /// The songs that have been played although the queue shows them as upcoming. A leader of the first release would repeat them in a loop.
    played: BTreeSet<EntryId>,
    resuming: Resuming,
    proposing: proposing::Proposing,
    /// There is nothing to propose until the queue's stamp changes, or until this time.
    settled: Option<(Stamp, Instant)>,
    notices: VecDeque<Notice>,
}

impl Supplier {
    /// The supplier of the node `me`. `is_listing` says that it was started with a list of songs.
    pub fn new(me: NodeId, seed: u64, is_listing: bool, now: Instant) -> Supplier {
        Supplier {
            me,
            random: Random::new(seed),
            list: ListId(me.0),
            is_listing,
            is_cleared: false,
            is_active: false,
            has_loop: false,
            has_stopped: false,
            leaves_picks: false,
            orphans: VecDeque::new(),
            undecided: VecDeque::new(),
            additions: VecDeque::new(),
            removals: BTreeSet::new(),
            deferred: None,
            encodings: BTreeMap::new(),
            loans: BTreeMap::new(),
            has_lent: false,
            resets: BTreeMap::new(),
            used: BTreeSet::new(),
            played: BTreeSet::new(),
            resuming: Resuming::new(now),
            proposing: proposing::Proposing::default(),
            settled: None,
            notices: VecDeque::new(),
        }
    }

    /// Adds a song.
    pub fn add(&mut self, song: &NewSong) {
        if song.is_listed && self.is_cleared {
            return;
        }
        let entry = Entry {
            list: song.is_listed.then_some(self.list),
            source: song.source,
            ..Entry::new(song.id, self.me, song.turn, &song.label)
        };
        self.is_active = true;
        self.has_loop |= song.turn != Turn::Once;
        self.undecided.push_back((entry.into(), song.place));
        self.settled = None;
    }

    /// Whether another song can be added without piling up here.
    pub fn has_room(&self) -> bool {
        self.undecided.len() + self.additions.len() < MAX_PENDING
    }

    /// Sets whether more songs will come, in which case the station does not end. Returns whether the value has changed.
    pub fn set_listing(&mut self, is_listing: bool) -> bool {
        let is_listing = is_listing && !self.is_cleared;
        let is_news = std::mem::replace(&mut self.is_listing, is_listing) != is_listing;
        self.settled.take_if(|_| is_news);
        is_news
    }

    /// Takes one of this node's songs out of the queue, because it cannot be played.
    pub fn withdraw(&mut self, id: EntryId) {
        self.undecided.retain(|(entry, _)| entry.id != id);
        self.additions.retain(|(entry, _)| entry.id != id);
        self.encodings.remove(&id);
        self.removals.insert(id);
        self.settled = None;
    }

    /// Marks a song's file as missing, or as back.
    pub fn set_missing(&mut self, id: EntryId, is_missing: bool) {
        if is_missing {
            self.encodings.remove(&id);
        }
        if !self.encodings.contains_key(&id) {
            self.resets.insert(id, is_missing);
            self.settled = None;
        }
    }

    /// The next thing to report.
    pub fn poll_notice(&mut self) -> Option<Notice> {
        self.notices.pop_front()
    }

    /// Whether more songs will come from here, or some are not in the queue yet.
    pub fn is_adding(&self) -> bool {
        self.is_listing || !self.undecided.is_empty() || self.own_additions().next().is_some()
    }

    /// Whether it has brought songs to this station, and so has to follow the queue.
    pub fn is_active(&self) -> bool {
        self.is_active
    }

    /// Whether it holds rescued edits that the queue does not show yet.
    pub fn has_rescued(&self) -> bool {
        !self.additions.is_empty() || !self.removals.is_empty() || self.deferred.is_some()
    }

    /// Whether it has songs that only a leader can schedule.
    pub fn needs_leader(&self, plan: &Plan) -> bool {
        self.has_unplayed()
            || !self.orphans.is_empty()
            || self.loan_updates(plan).next().is_some()
            || plan
                .queue()
                .playable_of(self.me, false)
                .any(|entry| !plan.queue().repeats(entry))
    }

    /// Whether the leader has skipped one of its songs because it could not copy it.
    pub fn has_uncopied(&self, plan: &Plan) -> bool {
        let mut lost = plan
            .queue()
            .encoded_ahead()
            .filter(|entry| entry.frames() == Some(0));
        lost.any(|entry| entry.is_encoded_by(self.me) && self.encodings.contains_key(&entry.id))
    }

    /// Whether one of its songs is playing at `position` or is still to come.
    pub fn has_songs_to_come(&self, plan: &Plan, position: FrameIndex) -> bool {
        let queue = plan.queue();
        let missing = queue.missing().filter(|entry| queue.is_upcoming(entry.id));
        let mut own = self
            .own_ahead(plan, position)
            .chain(queue.encoded_ahead())
            .chain(missing);
        self.is_adding()
            || !plan.has_whole_queue() && self.is_active
            || own.any(|entry| entry.owner == self.me && !self.played.contains(&entry.id))
            || self
                .resuming
                .claims()
                .any(|song| plan.is_to_come(song.id, position))
    }

    /// Whether this song is waiting here or is in the queue.
    pub fn supplies(&self, plan: &Plan, id: EntryId) -> bool {
        self.song(plan, id).is_some() || *plan.origin() == Origin::Partial
    }

    /// A song of the queue, or one that is waiting here.
    pub fn song<'a>(&'a self, plan: &'a Plan, id: EntryId) -> Option<&'a SharedEntry> {
        let mut pending = self
            .undecided
            .iter()
            .chain(&self.additions)
            .map(|(entry, _)| entry);
        plan.queue()
            .get(id)
            .or_else(|| pending.find(|entry| entry.id == id))
    }

    /// The entry that waits to be added right after this one.
    pub fn added_after(&self, id: EntryId) -> Option<&SharedEntry> {
        let pending = self.additions.iter().chain(&self.undecided);
        let mut pending = pending.map(|(entry, _)| entry);
        pending
            .find(|entry| entry.id == id)
            .and_then(|_| pending.next())
    }

    /// The entries that are waiting to be added. The packets of those that were rescued must be kept.
    pub fn additions(&self) -> impl Iterator<Item = &SharedEntry> {
        self.additions.iter().map(|(entry, _)| entry)
    }

    /// Handles this node's leaving its station. Its songs that have not been heard by `position` are carried over to the next one.
    pub fn handle_station_end(&mut self, plan: &Plan, position: FrameIndex, now: Instant) {
        let queue = plan.queue();
        let is_unheard = |entry: &&SharedEntry| {
            // Picks with missing files are dropped: a station that was founded for them would end at once, again and again.
            plan.is_to_come(entry.id, position)
                && !self.played.contains(&entry.id)
                && !(entry.is_missing && entry.is_pick())
        };
        let queued = queue
            .entries()
            .chain(queue.fallback_entries())
            .filter(|entry| entry.owner == self.me);
        let claimed = self.resuming.claims().filter(|song| {
            queue
                .get(song.id)
                .is_some_and(|entry| entry.owner != self.me)
        });
        let songs = queued
            .chain(claimed)
            .filter(is_unheard)
            .map(|entry| (entry.clone(), Place::End));
        let mut songs: VecDeque<_> = songs.collect();
        let is_unknown = |(entry, place): &(SharedEntry, Place)| {
            entry.owner == self.me && !queue.knows(entry.id) && *place != Place::Played
        };
        songs.extend(self.additions.drain(..).filter(is_unknown));
        songs.append(&mut self.undecided);
        if queue.state().cleared.contains(&self.me) {
            self.is_cleared = true;
            self.is_listing = false;
            songs.retain(|(entry, _)| entry.list.is_none());
        }
        let ids: BTreeSet<EntryId> = songs.iter().map(|(entry, _)| entry.id).collect();
        self.encodings.retain(|id, _| ids.contains(id));
        self.used.retain(|id| ids.contains(id));
        self.is_active = !songs.is_empty();
        self.undecided = songs;
        for (entry, _) in &mut self.undecided {
            if entry.packets.is_some() || entry.is_missing {
                *entry = Entry {
                    packets: None,
                    is_missing: false,
                    loss: None,
                    ..Entry::clone(entry)
                }
                .into();
            }
        }
        self.removals.clear();
        self.resets.clear();
        self.played.clear();
        self.settled = None;
        self.loans.clear();
        self.has_lent = false;
        self.orphans = VecDeque::new();
        self.deferred = None;
        self.resuming.enter_station(now);
        self.proposing.enter_station();
    }

    /// Records that the leader has played its whole queue. This node's copy may not show that, if the node was away.
    pub fn handle_played_out(&mut self, plan: &Plan) {
        let queue = plan.queue();
        let played = queue
            .entries()
            .filter(|entry| queue.unavailable(entry).is_none());
        self.played.extend(played.map(|entry| entry.id));
    }

    /// Stops waiting for missing files. Call this when the node has ended its station for lack of songs.
    pub fn give_up_missing(&mut self, plan: &Plan) {
        self.played
            .extend(plan.queue().missing().map(|entry| entry.id));
    }

    /// Drops this node's songs, because a user has stopped the station and they should not play in another.
    pub fn handle_stop(&mut self) {
        self.undecided = VecDeque::new();
        self.encodings.clear();
        self.used.clear();
        self.is_listing = false;
        self.is_active = false;
    }

    /// Whether songs are waiting here that no queue has.
    pub fn has_unplayed(&self) -> bool {
        !self.undecided.is_empty() || self.own_additions().next().is_some()
    }

    fn own_additions(&self) -> impl Iterator<Item = &SharedEntry> {
        let unplayed = self
            .additions
            .iter()
            .filter(|(_, place)| *place != Place::Played);
        unplayed
            .map(|(entry, _)| entry)
            .filter(|entry| entry.owner == self.me)
    }

    /// This node's songs on the timeline, followed by its playable songs in the queue and in the fallback.
    fn own_ahead<'a>(
        &self,
        plan: &'a Plan,
        position: FrameIndex,
    ) -> impl Iterator<Item = &'a SharedEntry> + use<'a> {
        let me = self.me;
        let queue = plan.queue();
        let scheduled = plan
            .scheduled(position)
            .filter(move |entry| entry.owner == me);
        scheduled
            .chain(queue.playable_of(me, false))
            .chain(queue.playable_of(me, true))
    }
}
