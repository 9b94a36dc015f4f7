//! The plan: a station's timeline and queue, and the name under which the leader publishes them.
//!
//! A plan is named by a digest, never by its version alone, because two leaders of different terms can both make a "version 4"
//! (trace 1). The digest covers the timeline and a [`Window`] of the queue, so adding songs far ahead leaves it unchanged.

mod joints;
mod position;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::queue::{EntryId, MAX_ENTRIES, Op, Queue, SharedEntry, Stamp};
use super::released::{MAX_TRACKS, ReleasedPlan, Window};
use super::timeline::{Span, Timeline};
use super::undo::Edits;
pub use joints::{append_ending, append_song, is_last_of_sound};
use lanradio_wire::asset::Asset;
use lanradio_wire::{FrameIndex, NodeId, PlanDigest};
pub use position::{OnAir, Song};

/// The name of a published plan.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Name {
    /// Orders the plans of one term.
    pub version: u64,
    /// The digest of the plan in the released format.
    pub digest: PlanDigest,
    /// How much of the queue the released format includes.
    pub window: Window,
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
    /// The queue was imported from these bytes of a released leader.
    Released(Vec<u8>),
}

/// The leader's state, or a follower's copy of it.
#[derive(Clone, Debug, Default)]
pub struct Plan {
    /// What plays when.
    pub timeline: Timeline,
    queue: Queue,
    name: Name,
    origin: Origin,
    /// The state in which the leader last published it.
    published: Option<Published>,
    edits: Edits,
}

/// The inputs and the result of the last export, which show whether the plan needs a new name.
#[derive(Clone, Debug)]
struct Published {
    /// The timeline's revision, the queue's stamp and the window.
    state: (u64, Stamp, Window),
    hash: blake3::Hash,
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

    /// A counter that rises with every change of the name or the queue. Heartbeats carry it, so followers notice edits beyond the window.
    pub fn edition(&self) -> u64 {
        self.name.version.saturating_add(self.queue.stamp().number)
    }

    /// Where its queue comes from.
    pub fn origin(&self) -> &Origin {
        &self.origin
    }

    /// Whether it comes from a released leader.
    pub fn is_released(&self) -> bool {
        matches!(self.origin, Origin::Released(_))
    }

    /// Whether the queue has everything that the leader's had.
    pub fn has_whole_queue(&self) -> bool {
        !matches!(self.origin, Origin::Empty | Origin::Partial)
    }

    /// How many more entries the leader accepts. A released leader counts its tombstones too, and refuses a whole submission that exceeds
    /// its limit.
    pub fn room(&self) -> usize {
        if self.is_released() {
            MAX_TRACKS.saturating_sub(self.queue.len() + self.queue.tombstones().count())
        } else {
            MAX_ENTRIES.saturating_sub(self.queue.len())
        }
    }

    /// Applies an operation to the queue; see [`Queue::apply`].
    pub fn apply(&mut self, author: u64, op: Op) {
        self.edits.note(&self.queue, &op);
        self.queue.apply(author, op);
    }

    /// Takes the edits that the undo history needs from the operations since the last call.
    pub fn take_edits(&mut self) -> Edits {
        std::mem::take(&mut self.edits)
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
        self.edits.is_replaced = true;
        std::mem::replace(&mut self.queue, queue)
    }

    /// Makes this the plan of a new leader, which numbers its operations as `author`. The name is kept if its digest still matches, so that
    /// the standbys can cover for the new leader from its first frame on.
    pub fn take_over(&mut self, author: u64) {
        self.queue.claim(author);
        self.origin = Origin::Complete;
        let (mut plan, published) = self.export();
        plan.set_version(self.name.version);
        self.published = (plan.digest() == self.name.digest).then_some(published);
    }

    /// Widens the window to as much of the queue as fits, from the next publication on. Call this when a released node asks for the plan.
    pub fn widen(&mut self) {
        self.name.window = Window::Wide;
    }

    /// Gives the leader's plan a new name if it has changed. This must precede every packet and heartbeat.
    pub fn publish(&mut self) {
        let state = (
            self.timeline.revision(),
            self.queue.stamp(),
            self.name.window,
        );
        if self
            .published
            .as_ref()
            .is_some_and(|published| published.state == state)
        {
            return;
        }
        let (mut plan, published) = self.export();
        let content = |published: &Published| {
            let (revision, _, window) = published.state;
            (revision, window, published.hash)
        };
        if self.published.as_ref().map(content) != Some(content(&published)) {
            self.name.version += 1;
            plan.set_version(self.name.version);
            self.name.digest = plan.digest();
        }
        self.published = Some(published);
    }

    /// The released plan without a version, and what it was made from.
    fn export(&self) -> (ReleasedPlan, Published) {
        let plan = ReleasedPlan::export(&self.timeline, &self.queue, self.name.window, 0);
        let state = (
            self.timeline.revision(),
            self.queue.stamp(),
            self.name.window,
        );
        let hash = blake3::hash(&plan.to_bytes());
        (plan, Published { state, hash })
    }

    /// Injects a bug: names the plan by its version alone. The simulator uses this to show that its invariants catch it.
    #[cfg(debug_assertions)]
    pub fn name_by_version(&mut self) {
        self.name.digest = PlanDigest(self.name.version as u32 & 0x00ff_ffff);
    }

    /// The plan for a released node, or `None` if this copy of the queue cannot reproduce it.
    pub fn released_bytes(&self) -> Option<Vec<u8>> {
        if let Origin::Released(bytes) = &self.origin {
            return Some(bytes.clone());
        }
        let Name {
            version,
            digest,
            window,
        } = self.name;
        let plan = ReleasedPlan::export(&self.timeline, &self.queue, window, version);
        (plan.digest() == digest).then(|| plan.to_bytes())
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

    /// Whether a song is playing at `index` or is still to come.
    pub fn is_to_come(&self, id: EntryId, index: FrameIndex) -> bool {
        self.queue.is_upcoming(id) || self.scheduled(index).any(|entry| entry.id == id)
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
        if self.is_released() {
            entries.sort_by_key(|entry| entry.added); // that leader keeps the fallback among the other songs
            return entries;
        }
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
