//! The plan: a station's timeline and queue, and the name under which the leader publishes them.
//!
//! A plan is named by a digest, never by its version alone, because two leaders of different terms can both make a "version 4"
//! (trace 1). The digest covers the timeline and its songs, so adding songs far ahead leaves it unchanged.

mod digest;
mod joints;
mod position;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;

use minicbor::{Decode, Encode};

use super::queue::{EntryId, History, MAX_ENTRIES, Op, Queue, SharedEntry};
use super::timeline::{Span, Timeline};

use digest::Content;
pub use joints::{append_ending, append_song, is_last_of_sound};
use lanradio_wire::asset::Asset;
use lanradio_wire::{FrameIndex, NodeId, PlanDigest};
pub use position::{OnAir, Song};

/// The name of a published plan.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Encode, Decode)]
pub struct Name {
    /// Orders the plans of one term.
    #[n(0)]
    pub version: u64,
    /// Identifies the plan.
    #[n(1)]
    pub digest: PlanDigest,
}

/// A jump that waits until the leader holds its target. The old sound plays on meanwhile.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Jump {
    /// The song to jump to.
    #[n(0)]
    pub song: EntryId,
    /// The frame to jump to.
    #[n(1)]
    pub frame: u64,
    /// The song that a seek or a skip leaves. Such a jump lapses when that song is over.
    #[n(2)]
    pub from: Option<EntryId>,
}

impl Jump {
    /// Whether it stays within the song that is playing.
    pub fn is_seek(self) -> bool {
        self.from == Some(self.song)
    }
}

/// Where a plan's queue comes from.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Origin {
    /// Nothing has been received yet.
    #[default]
    Empty,
    /// The queue is this node's own, or a full replica.
    Complete,
    /// The queue has only the entries around the cursor, while the rest is being loaded.
    Partial,
}

/// The leader's state, or a follower's copy of it.
#[derive(Clone, Debug, Default)]
pub struct Plan {
    /// What plays when.
    pub timeline: Timeline,
    /// The pending jump.
    pub jump: Option<Jump>,
    queue: Queue,
    name: Name,
    origin: Origin,
    /// What the name stands for, if this node leads and has checked that.
    published: Option<Content>,
}

impl Plan {
    /// An empty plan whose timeline begins at `first`.
    pub fn new(first: FrameIndex) -> Plan {
        Plan {
            timeline: Timeline::new(first),
            ..Plan::default()
        }
    }

    /// The queue.
    pub fn queue(&self) -> &Queue {
        &self.queue
    }

    /// The name under which it was published last.
    pub fn name(&self) -> Name {
        self.name
    }

    /// The digest of that name.
    pub fn digest(&self) -> PlanDigest {
        self.name.digest
    }

    /// The version of that name.
    pub fn version(&self) -> u64 {
        self.name.version
    }

    /// A counter that rises with every change of the name or the queue. Heartbeats carry it, so followers notice edits that keep the name.
    pub fn edition(&self) -> u64 {
        self.name.version.saturating_add(self.queue.stamp().number)
    }

    /// Where its queue comes from.
    pub fn origin(&self) -> &Origin {
        &self.origin
    }

    /// Whether the queue has everything that the leader's had.
    pub fn has_whole_queue(&self) -> bool {
        self.origin == Origin::Complete
    }

    /// How many more entries the leader accepts.
    pub fn room(&self) -> usize {
        MAX_ENTRIES.saturating_sub(self.queue.len())
    }

    /// Applies an operation to the queue; see [`Queue::apply`].
    pub fn apply(&mut self, author: u64, op: Op) {
        self.queue.apply(author, op);
    }

    /// Whether a user has cleared the queue, and nobody has added a song since.
    pub fn is_cleared(&self) -> bool {
        self.queue.state().is_cleared
    }

    /// Gives the plan of a new station the undo history of an earlier one.
    pub fn inherit(&mut self, history: History) {
        self.queue.inherit(history);
    }

    /// Changes the timeline while reading the queue.
    pub fn edit_timeline<T>(&mut self, edit: impl FnOnce(&mut Timeline, &Queue) -> T) -> T {
        edit(&mut self.timeline, &self.queue)
    }

    /// Installs the timeline that the leader has published under this name.
    pub fn install_timeline(&mut self, name: Name, timeline: Timeline) {
        self.name = name;
        self.timeline = timeline;
        self.published = None;
    }

    /// Replaces the queue, and returns the old one.
    pub fn install_queue(&mut self, queue: Queue, origin: Origin) -> Queue {
        self.origin = origin;

        std::mem::replace(&mut self.queue, queue)
    }

    /// Makes this the plan of a new leader, which numbers its operations as `author`. The name is kept if its digest still matches, so that
    /// the standbys can cover for the new leader from its first frame on.
    pub fn take_over(&mut self, author: u64) {
        if self.origin == Origin::Partial {
            self.queue.mark_partial();
        }
        self.queue.claim(author);
        self.origin = Origin::Complete;
        self.published = self.matches_name().then(|| Content::of(self));
    }

    /// Whether this copy of the timeline and the queue has the digest that the leader has named.
    pub fn matches_name(&self) -> bool {
        Content::of(self).digest(self.name.version) == self.name.digest
    }

    /// Gives the leader's plan a new name if it has changed. This must precede every packet and heartbeat.
    pub fn publish(&mut self) {
        let is_current = |content: Content| content.is_current(self);
        if self.published.is_some_and(is_current) {
            return;
        }
        let content = Content::of(self);
        let before = self.published.replace(content);
        if !before.is_some_and(|before| before.is_same(&content)) {
            self.name.version += 1;
            self.name.digest = content.digest(self.name.version);
        }
    }

    /// Makes [`Plan::publish`] give the plan a new name in any case. An heir that confirms it has the whole queue as it is now, including
    /// the entries that the digest leaves out.
    pub fn expire_name(&mut self) {
        self.published = None;
    }

    /// Injects a bug: names the plan by its version alone. The simulator uses this to show that its invariants catch it.
    #[cfg(debug_assertions)]
    pub fn name_by_version(&mut self) {
        self.name.digest = PlanDigest(self.name.version as u32 & 0x00ff_ffff);
    }

    /// Whether everything has been scheduled, and nothing more will come.
    pub fn is_exhausted(&self) -> bool {
        let timeline = &self.timeline;
        self.queue.is_exhausted()
            && !timeline.is_live()
            && timeline
                .overlay()
                .voices_from(timeline.end())
                .next()
                .is_none()
    }

    /// The entry whose current encoding includes this asset.
    pub fn entry_of(&self, asset: Asset) -> Option<&SharedEntry> {
        self.queue
            .by_encoding(asset.id())
            .filter(|entry| entry.packets.is_some())
    }

    /// The songs that are scheduled and not over at `index`. One may appear more than once.
    pub fn scheduled(&self, index: FrameIndex) -> impl Iterator<Item = &SharedEntry> {
        let ids = self.timeline.spans_from(index).filter_map(Span::entry);
        ids.filter_map(|id| self.queue.get(id))
    }

    /// The song that a pending jump will start, and the frame in it. Commands and listings treat it as the current song already.
    pub fn chosen(&self) -> Option<(EntryId, u64)> {
        let jump = self.jump.filter(|jump| !jump.is_seek())?;
        Some((jump.song, jump.frame))
    }

    /// The songs that cut the old sound short as soon as the leader holds them: the target of a jump, and the start of a replacement.
    pub fn awaited_songs(&self) -> impl Iterator<Item = EntryId> + use<> {
        let incoming = self.queue.incoming().map(|song| song.id);
        self.jump.map(|jump| jump.song).into_iter().chain(incoming)
    }

    /// Whether a song is playing at `index` or is still to come.
    pub fn is_to_come(&self, id: EntryId, index: FrameIndex) -> bool {
        self.queue.is_upcoming(id) && !self.queue.has_had_last_lap(id)
            || self.jump.is_some_and(|jump| jump.song == id)
            || self.scheduled(index).any(|entry| entry.id == id)
    }

    /// The owners of the songs that are playing at `index` or are still to come.
    pub fn owners(&self, index: FrameIndex) -> BTreeSet<NodeId> {
        let encoded = self.scheduled(index).chain(self.queue.encoded_ahead());
        let unencoded = self
            .queue
            .awaited_owners()
            .chain(self.queue.state().gone.iter().copied());
        encoded.map(|entry| entry.owner).chain(unencoded).collect()
    }

    /// The entries with packets, in the order in which nodes report how far they hold them.
    pub fn holdings_order(&self) -> Vec<&SharedEntry> {
        let mut entries: Vec<_> = self.queue.encoded().collect();
        // No node can hold all of a growing song, so watermarks stop there. Move it to the end if it would hide a finished song of the same
        // owner, such as an upload.
        let mut owners = BTreeSet::new();
        let mut hiding = BTreeSet::new();
        for entry in entries.iter().rev() {
            if entry.finished().is_some() {
                owners.insert(entry.owner);
            } else if owners.contains(&entry.owner) {
                hiding.insert(entry.id);
            }
        }
        entries.sort_by_key(|entry| hiding.contains(&entry.id));
        entries
    }
}
