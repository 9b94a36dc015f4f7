//! Tracking of what this node holds, and of which other nodes hold its own songs.
//!
//! Each node reports a *watermark*, which works like a cumulative acknowledgement. It names an encoded entry, and means that the node holds
//! everything that is still to be played up to and including that entry. The owner of a song counts the nodes whose watermarks have reached
//! it. A song with such a holder is *safe*: it keeps playing if its owner dies.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::time::Duration;

use super::copier::ELIGIBLE_FRAMES;
use super::peers::Peers;
use crate::station::plan::Plan;
use crate::station::queue::{Entry, EntryId, Loss, SharedEntry, Stamp};
use crate::station::roster::Peer;
use lanradio_wire::asset::Asset;
use lanradio_wire::frames::Frames;
use lanradio_wire::time::Instant;
use lanradio_wire::{FrameIndex, NodeId, TrackId};

/// The base interval between counts of the holders of this node's songs. [`Holdings::weight`] stretches it for long queues.
const COUNT_EVERY: Duration = Duration::from_millis(200);
/// The shortest interval between two reports about one song.
const REPORT_EVERY: Duration = Duration::from_secs(3);

/// A report that one of this node's songs has gained holders.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SafeSong {
    /// The song.
    pub entry: SharedEntry,
    /// The address of each other node that holds all of it.
    pub holders: Vec<IpAddr>,
}

/// Tracks which nodes hold this node's songs.
#[derive(Debug, Default)]
pub struct Holdings {
    /// The encodings, in the order that the known watermarks refer to.
    order: Vec<TrackId>,
    /// The encodings in `order` with lost packets. A watermark passes these even though its node does not hold them.
    lost: BTreeSet<TrackId>,
    /// The stamp of the queue from which `order` was taken, and the number of its last command.
    seen: (Stamp, Option<u64>),
    /// The holder counts of this node's songs that are still to be played, by encoding.
    safety: BTreeMap<TrackId, Safety>,
    /// When the holders are counted next; `None` means at once.
    count_at: Option<Instant>,
    /// The watermarks have gone stale since the last count.
    is_count_overdue: bool,
    /// When the owner watermarks are sent next; `None` means at once.
    notify_at: Option<Instant>,
}

/// The holder count of one song, and the state of its rate-limited reports.
#[derive(Clone, Copy, Debug, Default)]
struct Safety {
    holders: usize,
    /// The count in the last report. It is reset when the song has no holders.
    reported: usize,
    reported_at: Option<Instant>,
}

impl Holdings {
    /// Handles a possible change of the queue. Returns `None` if the queue is unchanged, and otherwise whether the known watermarks are
    /// stale.
    ///
    /// They are stale if the encoded entries were reordered, if a lost song is whole again, or after any command, since a command may bring
    /// back songs that counted as played.
    pub fn handle_queue(&mut self, plan: &Plan) -> Option<bool> {
        let queue = plan.queue();
        let seen = (
            queue.stamp(),
            queue.state().commands.back().map(|(number, _)| *number),
        );
        if self.seen == seen {
            return None;
        }
        let has_new_command = self.seen.1 != seen.1;
        self.seen = seen;
        let old_places: BTreeMap<TrackId, usize> = self.order.iter().copied().zip(0..).collect();
        self.order = plan
            .holdings_order()
            .iter()
            .map(|entry| entry.encoding)
            .collect();
        let has_recovered_song = queue
            .encoded()
            .any(|entry| entry.is_whole() && self.lost.contains(&entry.encoding));
        let lost = queue
            .encoded()
            .filter(|entry| matches!(entry.loss, Some(Loss::From(_))));
        self.lost = lost.map(|entry| entry.encoding).collect();
        let is_reordered = !self
            .order
            .is_sorted_by_key(|id| old_places.get(id).copied().unwrap_or(usize::MAX));
        let is_stale = has_new_command || has_recovered_song || is_reordered;
        if is_stale {
            self.count_at = None;
            self.is_count_overdue = true;
        }
        Some(is_stale)
    }

    /// The factor by which to stretch the intervals of periodic work, whose cost grows with the number of encoded entries.
    pub fn weight(&self) -> u32 {
        1 + self.order.len() as u32 / 256
    }

    /// Returns true if it is time to count the holders again. The caller polls this; there is no timeout for it.
    pub fn poll_due(&mut self, now: Instant) -> bool {
        let is_due = self.count_at.is_none_or(|at| now >= at);
        if is_due {
            // No count is possible for a second after a command. A stretched interval would often reach into the next such second.
            let weight = if self.is_count_overdue {
                1
            } else {
                self.weight()
            };
            self.count_at = Some(now + COUNT_EVERY * weight);
        }
        is_due
    }

    /// This node's watermark, and whether it holds everything that will ever be played.
    pub fn watermark(
        plan: &Plan,
        me: NodeId,
        position: FrameIndex,
        frames: &dyn Frames,
    ) -> (Option<TrackId>, bool) {
        let mut watermark = None;
        for (entry, is_held) in holdings(plan, me, position, frames) {
            if !is_held {
                return (watermark, false);
            }
            watermark = Some(entry.encoding);
        }
        let is_known = plan.has_whole_queue()
            && (!plan.queue().is_empty() || !plan.timeline.spans().is_empty());
        (watermark, is_known && plan.queue().is_complete())
    }

    /// Returns the *owner watermarks* that are due, by owner. An owner watermark covers only the songs of one owner.
    ///
    /// It reports two things that the general watermark cannot. The first is songs beyond the first missing one. The second is *one-offs*,
    /// the entries that play once within a loop: a node with an older queue does not know a one-off, so its general watermark could pass
    /// the one-off although the node does not hold it.
    pub fn poll_owner_watermarks(
        &mut self,
        plan: &Plan,
        peers: Peers<'_>,
        position: FrameIndex,
        frames: &dyn Frames,
    ) -> BTreeMap<NodeId, TrackId> {
        let mut incomplete_owners = BTreeSet::new();
        let mut watermarks = BTreeMap::new();
        if self.notify_at.is_some_and(|at| peers.now < at) {
            return watermarks;
        }
        self.notify_at = Some(peers.now + peers.roster.hello_every());
        for (entry, is_held) in holdings(plan, peers.me, position, frames) {
            let is_needed = !incomplete_owners.is_empty() || plan.queue().is_one_off(entry);
            if !is_held {
                incomplete_owners.insert(entry.owner);
            } else if is_needed && !incomplete_owners.contains(&entry.owner) {
                watermarks.insert(entry.owner, entry.encoding);
            }
        }
        watermarks
    }

    /// Counts the holders of this node's songs, and returns those that are worth reporting.
    pub fn count(&mut self, plan: &Plan, peers: Peers<'_>, position: FrameIndex) -> Vec<SafeSong> {
        let order = plan.holdings_order();
        let now = peers.now;
        let is_own = |entry: &Entry| entry.owner == peers.me;
        if peers.roster.is_learning(now) {
            return Vec::new();
        }
        self.is_count_overdue = false;
        if self.safety.is_empty() && !order.iter().any(|entry| is_own(entry)) {
            return Vec::new();
        }
        let places: BTreeMap<TrackId, usize> =
            order.iter().map(|entry| entry.encoding).zip(0..).collect();
        let has_one_offs = order
            .iter()
            .any(|entry| is_own(entry) && plan.queue().is_one_off(entry));
        // The furthest place in `order` that a peer's watermarks reach. If this node owns a one-off, only a watermark that names one of
        // this node's entries counts, because any other may have skipped the one-off.
        let progress_of = |(node, peer): (NodeId, &Peer)| {
            let watermarks = peer
                .held_to
                .into_iter()
                .chain(self.owner_watermark(peer, peers));
            let place = watermarks
                .filter_map(|id| places.get(&id).copied())
                .filter(|place| !has_one_offs || is_own(order[*place]))
                .max()?;
            (peers.is_present(node) && !peer.fell_silent).then_some((place, peer.addr.ip()))
        };
        let mut reached: Vec<(usize, IpAddr)> =
            peers.roster.peers().filter_map(progress_of).collect();
        reached.sort_unstable();
        let before = std::mem::take(&mut self.safety);
        let own = order
            .iter()
            .enumerate()
            .filter(|(_, entry)| is_own(entry) && plan.is_to_come(entry.id, position));
        let mut reports = Vec::new();
        for (place, entry) in own {
            // The peers from `first` on hold this song. A song that is not whole has no holders.
            let first =
                reached.partition_point(|(reached, _)| *reached < place || !entry.is_whole());
            let mut safety = before.get(&entry.encoding).copied().unwrap_or_default();
            if safety.update(reached.len() - first, now) {
                let holders = reached[first..].iter().map(|(_, addr)| *addr).collect();
                reports.push(SafeSong {
                    entry: (*entry).clone(),
                    holders,
                });
            }
            self.safety.insert(entry.encoding, safety);
        }
        reports
    }

    /// The number of other nodes that hold all of one of this node's songs.
    pub fn holders(&self, entry: &Entry) -> usize {
        let safety = self
            .safety
            .get(&entry.encoding)
            .filter(|_| entry.packets.is_some());
        safety.map_or(0, |safety| safety.holders)
    }

    /// Subtracts a leader that has fallen silent from every count. Until the next count, it is assumed to have held every song.
    pub fn handle_silent_leader(&mut self) {
        for safety in self.safety.values_mut() {
            safety.holders = safety.holders.saturating_sub(1);
        }
    }

    /// Whether `heir` holds every encoded song that is worth waiting for. False if no song is encoded.
    ///
    /// A node with a long list is always encoding some song, and no watermark can pass a song that is still growing. The heir must hold
    /// everything before the first such song. From there on, it need not hold the songs of other nodes that are still encoding, because
    /// those nodes will supply the next leader too.
    pub fn holds_enough(&self, heir: NodeId, plan: &Plan, peers: Peers<'_>) -> bool {
        let Some(peer) = peers.roster.get(heir) else {
            return false;
        };
        let order = plan.holdings_order();
        let is_growing = |entry: &Entry| entry.frames().is_none();
        let still_encoding: BTreeSet<NodeId> = order
            .iter()
            .filter(|entry| is_growing(entry))
            .map(|entry| entry.supplier())
            .filter(|node| *node != peers.me && !peers.has_dropped_out(*node))
            .collect();
        let finished = order.iter().take_while(|entry| !is_growing(entry)).count();
        let count_up_to = |watermark: Option<TrackId>| {
            let place = order
                .iter()
                .position(|entry| Some(entry.encoding) == watermark);
            place.map_or(0, |place| place + 1)
        };
        let held = count_up_to(peer.held_to);
        let own_held = count_up_to(self.owner_watermark(peer, peers));
        !order.is_empty()
            && held >= finished
            && order.iter().enumerate().skip(held).all(|(place, entry)| {
                let is_own_and_held = entry.owner == peers.me && place < own_held;
                entry.is_encoded_by(heir)
                    || is_own_and_held
                    || still_encoding.contains(&entry.supplier())
            })
    }

    /// The owner watermark that `peer` has sent to this node, unless it has expired.
    fn owner_watermark(&self, peer: &Peer, peers: Peers<'_>) -> Option<TrackId> {
        let (watermark, heard_at) = peer.own_held_to?;
        let fresh_for = 3 * peers.roster.hello_every().max(COUNT_EVERY * self.weight());
        (peers.now.since(heard_at) <= fresh_for).then_some(watermark)
    }
}

impl Safety {
    /// Stores the number of holders, and returns whether it should be reported.
    fn update(&mut self, holders: usize, now: Instant) -> bool {
        self.holders = holders;
        if holders == 0 {
            self.reported = 0;
        }
        let is_news = holders > self.reported
            && self
                .reported_at
                .is_none_or(|at| now.since(at) >= REPORT_EVERY);
        if is_news {
            self.reported = holders;
            self.reported_at = Some(now);
        }
        is_news
    }
}

/// Whether this node holds the next [`ELIGIBLE_FRAMES`] frames, or all remaining frames if there are fewer.
pub fn holds_next(plan: &Plan, position: FrameIndex, frames: &dyn Frames) -> bool {
    let ready = plan.ready_end(position, ELIGIBLE_FRAMES, frames);
    let mut held = ready.since(position);
    if held >= ELIGIBLE_FRAMES || plan.timeline.closed_end().is_none_or(|end| ready < end) {
        return held >= ELIGIBLE_FRAMES;
    }
    // This node holds the timeline to its end, so continue with the entries that will be scheduled next.
    let queue = plan.queue();
    let start_frame = |id: EntryId| {
        queue
            .cued()
            .filter(|(cued, _)| *cued == id)
            .map_or(0, |(_, frame)| frame)
    };
    for entry in queue.playable().chain(queue.playable_fallback()) {
        // Do not wait for a pick that is not encoded yet. Its owner may be waiting to leave, and any successor can look the song up and
        // adopt it.
        if entry.is_pick() && entry.packets.is_none() {
            return true;
        }
        let from = start_frame(entry.id);
        let more = frames.held_from(entry.encoding, from);
        held += more;
        if held >= ELIGIBLE_FRAMES || entry.frames().is_none_or(|frames| from + more < frames) {
            return held >= ELIGIBLE_FRAMES;
        }
    }
    queue.state().adding.is_empty()
}

/// The encoded entries in watermark order. The flag is true if this node holds all of the entry that is still to be played.
fn holdings<'a>(
    plan: &'a Plan,
    me: NodeId,
    position: FrameIndex,
    frames: &'a dyn Frames,
) -> impl Iterator<Item = (&'a SharedEntry, bool)> {
    // The first packet that the timeline still needs of each asset.
    let mut first_needed: BTreeMap<Asset, u64> = BTreeMap::new();
    for (asset, packet) in plan
        .timeline
        .spans_from(position)
        .filter_map(|span| span.packet_at(position))
    {
        first_needed.entry(asset).or_insert(packet);
    }
    plan.holdings_order().into_iter().map(move |entry| {
        let is_held = |(asset, length): (Asset, Option<u64>), first: u64| {
            length.is_some_and(|length| {
                entry.is_encoded_by(me) || first + asset.held_from(first, frames) >= length
            })
        };
        let audio = Asset::Audio(entry.encoding);
        let holds_rest = match first_needed.get(&audio) {
            _ if plan.queue().is_upcoming(entry.id) => entry
                .assets()
                .all(|asset| is_held(asset, entry.first_packet(asset.0))),
            Some(first) => is_held((audio, entry.frames()), *first),
            None => true,
        };
        (entry, holds_rest)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn new_holders_are_reported_at_once_then_rarely_and_again_after_there_were_none() {
        let mut safety = Safety::default();
        for (ms, holders, is_reported) in [
            (0, 0, false),
            (200, 1, true),
            (400, 3, false),
            (3_199, 2, false),
            (3_200, 2, true),
            (9_000, 1, false),
            (9_200, 2, false),
            (9_400, 0, false),
            (9_600, 1, true),
        ] {
            let now = Instant::from_micros(1_000_000 + ms * 1_000);
            assert_eq!(safety.update(holders, now), is_reported, "{ms}");
        }
    }
}
