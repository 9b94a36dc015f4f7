//! The supplier: the songs that this node brings to a station, and the edits that it must get into the leader's queue.
//!
//! It keeps no second copy of its list. It holds only what the queue does not show yet, and proposes that until its own replica of the
//! queue shows it. A response from the leader would not be enough, because the leader may die before any other node has the change. When
//! this node leads, its proposals take the same path without the network.
//!
//! Its state is divided by lifetime:
//!
//! * `own_encodings`, `own_list`: what lasts as long as the process
//! * `station_state`: what ends with a station
//!
//! Its methods are divided by topic:
//!
//! * `albums`: a song's neighbours, and the encodings that do not meet theirs
//! * `encodings`: the songs that are encoded here, and which one is next
//! * `lending`: the songs that come from this node's disk
//! * `partial`: encodings that begin in the middle of a song
//! * `picks`: adopting picks
//! * `proposing`: the next proposal
//! * `rescuing`: the edits that only a displaced or stored queue has
//! * `resuming`: recognising the songs of this sender's previous run

mod albums;
mod encodings;
mod lending;
mod own_encodings;
mod own_list;
mod partial;
mod picks;
mod proposing;
mod rescuing;
mod resuming;
mod station_state;

use std::collections::{BTreeSet, VecDeque};

use super::plan::{Origin, Plan};
use super::queue::{Entry, EntryId, Intent, Label, ListId, Place, SharedEntry, SourceId, Turn};
use super::random::Random;
pub use encodings::{EncoderEvent, Job};
use lanradio_wire::time::Instant;
use lanradio_wire::{FrameIndex, NodeId};
pub use lending::Recording;
use own_encodings::OwnEncodings;
use own_list::OwnList;
pub use partial::first_frame_to_encode;
pub use proposing::Situation;
use station_state::StationState;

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
    /// What it is added for.
    pub intent: Intent,
}

/// What the supplier's node has to report.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Notice {
    /// The song that was added with the first id has the second one in the queue.
    Renamed(EntryId, EntryId),
    /// This sender continues the list of its previous run.
    Resumed,
}

/// Gets this node's songs and edits into the leader's queue, and tracks their encodings.
#[derive(Debug)]
pub struct Supplier {
    me: NodeId,
    random: Random,
    list: OwnList,
    /// The songs that may be in the queue already, from a previous run.
    undecided: VecDeque<(SharedEntry, Place)>,
    encodings: OwnEncodings,
    /// The number of its last proposal, counted across stations.
    proposal_number: u64,
    notices: VecDeque<Notice>,
    station: StationState,
}

impl Supplier {
    /// The supplier of the node `me`. `is_listing` says that it was started with a list of songs.
    pub fn new(me: NodeId, seed: u64, is_listing: bool, now: Instant) -> Supplier {
        Supplier {
            me,
            random: Random::new(seed),
            list: OwnList::new(ListId(me.0), is_listing),
            undecided: VecDeque::new(),
            encodings: OwnEncodings::default(),
            proposal_number: 0,
            notices: VecDeque::new(),
            station: StationState::new(now),
        }
    }

    /// Adds a song.
    pub fn add(&mut self, song: &NewSong) {
        if song.is_listed && self.list.is_cleared() {
            return;
        }
        let entry = Entry {
            list: song.is_listed.then_some(self.list.id()),
            source: song.source,
            intent: song.intent,
            ..Entry::new(song.id, self.me, song.turn, &song.label)
        };
        self.station.is_active = true;
        self.undecided.push_back((entry.into(), song.place));
        self.station.settled = None;
    }

    /// Whether another song can be added without piling up here.
    pub fn has_room(&self) -> bool {
        self.undecided.len() + self.station.additions.len() < MAX_PENDING
    }

    /// Sets whether more songs will come, in which case the station does not end. Returns whether the value has changed.
    pub fn set_listing(&mut self, is_listing: bool) -> bool {
        let is_news = self.list.set_growing(is_listing);
        self.station.settled.take_if(|_| is_news);
        is_news
    }

    /// Takes one of this node's songs out of the queue, because it cannot be played.
    pub fn withdraw(&mut self, id: EntryId) {
        // The next song of its request takes its place, or a replacement would turn into an addition.
        let waiting = self.station.additions.iter_mut().chain(&mut self.undecided);
        let mut waiting = waiting.skip_while(|(entry, _)| entry.id != id);
        if let (Some((_, place)), Some((_, next))) = (waiting.next(), waiting.next())
            && *next == Place::Continuing(id)
        {
            *next = *place;
        }
        self.retain_waiting(|entry| entry.id != id);
        self.encodings.remove(id);
        self.station.removals.insert(id);
        self.station.settled = None;
    }

    fn retain_waiting(&mut self, is_kept: impl Fn(&Entry) -> bool) {
        self.undecided.retain(|(entry, _)| is_kept(entry));
        self.station.additions.retain(|(entry, _)| is_kept(entry));
    }

    /// Marks a song's file as missing, or as back.
    pub fn set_missing(&mut self, id: EntryId, is_missing: bool) {
        if is_missing {
            self.encodings.remove(id);
        }
        if !self.encodings.contains(id) {
            self.station.resets.insert(id, is_missing);
            self.station.settled = None;
        }
    }

    /// The next thing to report.
    pub fn poll_notice(&mut self) -> Option<Notice> {
        self.notices.pop_front()
    }

    /// Whether more songs will come from here, or some are not in the queue yet.
    pub fn is_adding(&self) -> bool {
        self.list.is_growing()
            || !self.undecided.is_empty()
            || self.own_additions().next().is_some()
    }

    /// Whether it has brought songs to this station, and so has to follow the queue.
    pub fn is_active(&self) -> bool {
        self.station.is_active
    }

    /// Whether users have cleared or replaced the list that this node was started with, and have not undone that.
    pub fn is_list_swept(&self, plan: &Plan) -> bool {
        let (queue, list) = (plan.queue(), self.list.id());
        let has_returned = || queue.entries().any(|song| song.list == Some(list));
        queue.has_swept_list(list) || self.list.was_swept() && !has_returned()
    }

    /// Whether it holds rescued edits that the queue does not show yet.
    pub fn has_rescued(&self) -> bool {
        !self.station.additions.is_empty()
            || !self.station.removals.is_empty()
            || self.station.deferred.is_some()
    }

    /// Whether it has songs that only a leader can schedule.
    pub fn needs_leader(&self, plan: &Plan) -> bool {
        self.has_unplayed()
            || !self.station.orphans.is_empty()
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
        lost.any(|entry| entry.is_encoded_by(self.me) && self.encodings.contains(entry.id))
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
            || !plan.has_whole_queue() && self.station.is_active
            || own.any(|entry| entry.owner == self.me && !self.station.played.contains(&entry.id))
            || self
                .station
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
            .chain(&self.station.additions)
            .map(|(entry, _)| entry);
        plan.queue()
            .get(id)
            .or_else(|| pending.find(|entry| entry.id == id))
    }

    /// The entries that are waiting to be added. The packets of those that were rescued must be kept.
    pub fn additions(&self) -> impl Iterator<Item = &SharedEntry> {
        self.station.additions.iter().map(|(entry, _)| entry)
    }

    /// Handles this node's leaving its station. Its songs that have not been heard by `position` are carried over to the next one.
    pub fn handle_station_end(&mut self, plan: &Plan, position: FrameIndex, now: Instant) {
        let ended = std::mem::replace(&mut self.station, StationState::new(now));
        let mut songs = ended.into_unheard(self.me, plan, position);
        songs.append(&mut self.undecided);
        self.list.set_swept(self.is_list_swept(plan));
        if plan.queue().state().cleared.contains(&self.me) {
            self.list.clear();
            songs.retain(|(entry, _)| entry.list.is_none());
        }
        let ids: BTreeSet<EntryId> = songs.iter().map(|(entry, _)| entry.id).collect();
        self.encodings.retain(&ids);
        self.station.is_active = !songs.is_empty();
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
    }

    /// Records that the leader has played its whole queue. This node's copy may not show that, if the node was away.
    pub fn handle_played_out(&mut self, plan: &Plan) {
        let queue = plan.queue();
        let played = queue
            .entries()
            .filter(|entry| queue.unavailable(entry).is_none());
        self.station.played.extend(played.map(|entry| entry.id));
    }

    /// Stops waiting for missing files. Call this when the node has ended its station for lack of songs.
    pub fn give_up_missing(&mut self, plan: &Plan) {
        self.station
            .played
            .extend(plan.queue().missing().map(|entry| entry.id));
    }

    /// Drops this node's songs, because a user has stopped the station and they should not play in another.
    pub fn handle_stop(&mut self) {
        self.undecided = VecDeque::new();
        self.encodings.clear();
        self.list.set_growing(false);
        self.station.is_active = false;
    }

    /// Whether songs are waiting here that no queue has.
    pub fn has_unplayed(&self) -> bool {
        !self.undecided.is_empty() || self.own_additions().next().is_some()
    }

    fn own_additions(&self) -> impl Iterator<Item = &SharedEntry> {
        let unplayed = self
            .station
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
