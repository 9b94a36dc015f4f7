//! Fetching of the packets that a node has not heard on air.
//!
//! Packets are fetched in play order, one request at a time, so that copying never starves the stream. The copier also remembers which
//! nodes have failed to deliver, from which the leader concludes that packets are lost.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use super::peers::Peers;
use crate::station::plan::Plan;
use crate::station::queue::{Entry, Loss};
use crate::station::released;
use crate::station::timeline::Span;
use lanradio_wire::asset::Asset;
use lanradio_wire::frames::Frames;
use lanradio_wire::time::Instant;
use lanradio_wire::{FrameIndex, NodeId};

/// The frames that a standby must hold in order to be eligible: 5 s.
pub const ELIGIBLE_FRAMES: u64 = 250;
/// How long to wait for a response.
const FETCH_TIMEOUT: Duration = Duration::from_secs(1);
/// The pause after a response without new packets.
const RETRY_DELAY: Duration = Duration::from_millis(100);
/// The pause between attempts to recover a song that the leader has given up on.
const RECOVER_EVERY: Duration = Duration::from_secs(5);
/// The maximum number of missing assets that are considered for one request.
const MAX_CANDIDATES: usize = 64;
/// After this many failed requests a holder counts as not having the packets. Responses can be lost, too.
const MAX_FAILURES: u8 = 3;
/// After this many failed requests the encoder counts as unreachable: 2 s if it refuses connections.
const MAX_OWNER_FAILURES: u8 = 20;

/// The part of the station's music that a node wants to hold.
#[derive(Clone, Copy, Debug)]
pub struct Wanted {
    /// The frame that goes on air next.
    pub position: FrameIndex,
    /// The first frame to copy.
    pub from: FrameIndex,
    /// One past the last frame to copy; `None` for everything that is encoded.
    pub until: Option<FrameIndex>,
}

/// A request for packets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FramesRequest {
    /// The node API to ask.
    pub from: SocketAddr,
    /// What to fetch.
    pub asset: Asset,
    /// The first packet that is missing.
    pub first: u64,
}

/// The first packet that this node lacks of an asset.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Missing {
    asset: Asset,
    first: u64,
    encoder: NodeId,
    is_growing: bool,
}

/// The failed requests for one missing packet, by node.
#[derive(Debug)]
struct Failures {
    missing: Missing,
    counts: BTreeMap<SocketAddr, u8>,
}

/// Fetches packets.
#[derive(Debug, Default)]
pub struct Copier {
    /// The request that is under way, with its deadline.
    pending: Option<(Missing, SocketAddr, Instant)>,
    last: Option<Asset>,
    retry_at: Option<Instant>,
    /// Nothing was missing at the last check, so the next one waits until this time. It sets no timer of its own.
    idle_until: Option<Instant>,
    recover_at: Option<Instant>,
    failures: BTreeMap<Asset, Failures>,
}

impl Copier {
    /// Completes the pending request. `has_new` says whether it brought new packets.
    pub fn handle_response(&mut self, has_new: bool, now: Instant) {
        let Some((missing, from, _)) = self.pending.take() else {
            return;
        };
        if has_new {
            self.failures.remove(&missing.asset);
            self.recover_at = None;
            return;
        }
        self.retry_at = Some(now + RETRY_DELAY);
        // Failures count only for the same missing packet: an encoder that had nothing yet has not failed to deliver the finished song.
        self.failures
            .retain(|asset, known| *asset != missing.asset || known.missing == missing);
        while self.failures.len() >= MAX_CANDIDATES && !self.failures.contains_key(&missing.asset) {
            self.failures.pop_first();
        }
        let new = Failures {
            missing,
            counts: BTreeMap::new(),
        };
        let count = self
            .failures
            .entry(missing.asset)
            .or_insert(new)
            .counts
            .entry(from)
            .or_default();
        *count = count.saturating_add(1);
    }

    /// Signals that there may be something new to copy.
    pub fn handle_change(&mut self) {
        self.idle_until = None;
    }

    /// The request to send now, if any.
    pub fn poll_request(
        &mut self,
        plan: &Plan,
        peers: Peers<'_>,
        wanted: Wanted,
        frames: &dyn Frames,
    ) -> Option<FramesRequest> {
        let now = peers.now;
        if let Some((.., deadline)) = self.pending {
            if now < deadline {
                return None;
            }
            self.handle_response(false, now);
        }
        self.retry_at.take_if(|at| now >= *at);
        if self.retry_at.is_some() || self.idle_until.is_some_and(|until| now < until) {
            return None;
        }
        let Some(missing) = self.choose(plan, peers, wanted, frames) else {
            let weight = 1 + plan.queue().encoded().count() as u32 / 256;
            self.idle_until = Some(now + RETRY_DELAY * weight);
            return None;
        };
        let holders = peers
            .holders(plan, missing.asset, missing.encoder)
            .into_iter();
        let Some(from) = holders.min_by_key(|holder| self.failures(missing.asset, *holder)) else {
            self.retry_at = Some(now + RETRY_DELAY);
            return None;
        };
        self.pending = Some((missing, from, now + FETCH_TIMEOUT));
        self.last = Some(missing.asset);
        Some(FramesRequest {
            from,
            asset: missing.asset,
            first: missing.first,
        })
    }

    /// When to call [`Copier::poll_request`] again at the latest.
    pub fn poll_timeout(&self) -> Option<Instant> {
        self.pending
            .map(|(.., deadline)| deadline)
            .or(self.retry_at)
    }

    /// Whether more of an entry's asset may still arrive here: it is being encoded, or some node may deliver it.
    pub fn may_arrive(&self, plan: &Plan, peers: Peers<'_>, entry: &Entry, asset: Asset) -> bool {
        let Some(packets) = &entry.packets else {
            return peers.is_present(entry.owner) && !entry.is_missing;
        };
        let encoder = packets.encoder;
        let is_growing = packets.finished.is_none();
        if encoder == peers.me || entry.loss.is_some_and(|loss| loss != Loss::Joints) {
            return encoder == peers.me && entry.frames().is_none();
        }
        let was_growing = self
            .failures
            .get(&asset)
            .is_some_and(|known| known.missing.is_growing);
        let delivers = is_growing || was_growing || !self.is_unreachable(peers, asset, encoder);
        peers.is_present(encoder) && delivers
            || self.has_untried_holder(plan, peers, asset, encoder)
    }

    /// Whether more of a span's packets may still arrive here.
    pub fn may_continue(&self, plan: &Plan, peers: Peers<'_>, span: &Span) -> bool {
        let entry = span
            .asset()
            .and_then(|asset| Some((plan.entry_of(asset)?, asset)));
        entry.is_some_and(|(entry, asset)| self.may_arrive(plan, peers, entry, asset))
    }

    /// Whether an announcement may still arrive here.
    pub fn may_voice_arrive(
        &self,
        plan: &Plan,
        peers: Peers<'_>,
        asset: Asset,
        owner: NodeId,
    ) -> bool {
        !self.is_unreachable(peers, asset, owner)
            || self.has_untried_holder(plan, peers, asset, owner)
    }

    fn is_unreachable(&self, peers: Peers<'_>, asset: Asset, encoder: NodeId) -> bool {
        peers
            .api(encoder)
            .is_none_or(|api| self.failures(asset, api) >= MAX_OWNER_FAILURES)
    }

    fn has_untried_holder(
        &self,
        plan: &Plan,
        peers: Peers<'_>,
        asset: Asset,
        encoder: NodeId,
    ) -> bool {
        let mut holders = peers.holders(plan, asset, encoder).into_iter();
        holders.any(|holder| self.failures(asset, holder) < MAX_FAILURES)
    }

    fn failures(&self, asset: Asset, from: SocketAddr) -> u8 {
        let known = self
            .failures
            .get(&asset)
            .and_then(|known| known.counts.get(&from));
        known.copied().unwrap_or(0)
    }

    fn choose(
        &mut self,
        plan: &Plan,
        peers: Peers<'_>,
        wanted: Wanted,
        frames: &dyn Frames,
    ) -> Option<Missing> {
        let music = || missing_music(plan, peers.me, wanted, frames);
        if wanted.until.is_none()
            && let Some(artwork) = self.missing_artwork(plan, peers, wanted.from, frames)
        {
            return Some(artwork);
        }
        // Assets that no node seems to have must not hold up the rest.
        let is_obtainable = |missing: &Missing| {
            peers.is_present(missing.encoder)
                || self.has_untried_holder(plan, peers, missing.asset, missing.encoder)
        };
        let is_voice =
            |missing: &Missing| plan.timeline.overlay().voice(missing.asset.id()).is_some();
        let all = missing_voices(plan, peers.me, wanted.from, frames).chain(music());
        let mut all = all.take(MAX_CANDIDATES).filter(is_obtainable);
        let first = all.next();
        // A growing asset always lacks packets, so it alternates with the others once its next seconds are held.
        let has_enough = || {
            let enough = wanted.position.plus(ELIGIBLE_FRAMES);
            plan.queue().is_paused()
                || plan.ready_end(wanted.position, ELIGIBLE_FRAMES, frames) >= enough
        };
        let behind = || {
            let mut behind = missing_behind(plan, peers.me, wanted.position, frames);
            behind.find(|missing| wanted.until.is_none() && is_obtainable(missing))
        };
        let other = match first.filter(|first| self.last == Some(first.asset)) {
            Some(first) if is_voice(&first) => all.find(|other| !is_voice(other)),
            Some(first) if first.is_growing && has_enough() => {
                all.find(|other| !other.is_growing).or_else(behind)
            }
            _ => None,
        };
        drop(all);
        let next = other.or(first).or_else(|| music().next().or_else(behind));
        if next.is_some() || wanted.until.is_some() {
            return next;
        }
        self.missing_lost(plan, peers, frames)
    }

    /// The first missing artwork. Artwork is fetched once the next seconds of its song, and of all earlier songs, are held.
    fn missing_artwork(
        &self,
        plan: &Plan,
        peers: Peers<'_>,
        from: FrameIndex,
        frames: &dyn Frames,
    ) -> Option<Missing> {
        let scheduled = plan
            .timeline
            .spans_from(from)
            .filter(|span| span.joint().is_none());
        let scheduled = scheduled.filter_map(|span| {
            let (asset, k) = span.packet_at(from)?;
            Some((plan.entry_of(asset)?, k))
        });
        let later = plan.queue().encoded_ahead().map(|entry| (entry, 0));
        let mut songs = scheduled.chain(later).take_while(|(entry, k)| {
            let held = frames.held_from(entry.encoding, *k);
            held >= ELIGIBLE_FRAMES || entry.frames().is_some_and(|frames| k + held >= frames)
        });
        songs.find_map(|(entry, _)| {
            let cover = entry
                .label
                .cover
                .filter(|cover| frames.has_room_for(*cover))?;
            let length = cover.numbers().count() as u64;
            let missing = lacking(
                entry,
                (Asset::Artwork(cover.id), Some(length)),
                0,
                peers.me,
                frames,
            )?;
            self.has_untried_holder(plan, peers, missing.asset, missing.encoder)
                .then_some(missing)
        })
    }

    /// The next lost song to retry, in turn. A node that was cut off may have returned with a song that the leader has given up on.
    fn missing_lost(
        &mut self,
        plan: &Plan,
        peers: Peers<'_>,
        frames: &dyn Frames,
    ) -> Option<Missing> {
        if peers.leader_api.is_some() || self.recover_at.is_some_and(|at| peers.now < at) {
            return None;
        }
        self.recover_at = Some(peers.now + RECOVER_EVERY);
        let lost = plan
            .queue()
            .encoded_ahead()
            .filter(|entry| !entry.is_whole())
            .filter_map(|entry| {
                let whole = (Asset::Audio(entry.encoding), Some(entry.finished()?.frames));
                lacking(entry, whole, 0, peers.me, frames)
            });
        lost.min_by_key(|missing| {
            let known = self.failures.get(&missing.asset);
            known.map(|known| {
                known
                    .counts
                    .values()
                    .map(|count| u32::from(*count))
                    .sum::<u32>()
            })
        })
    }
}

/// The first asset in play order that this node lacks.
pub fn first_missing(
    plan: &Plan,
    me: NodeId,
    wanted: Wanted,
    frames: &dyn Frames,
) -> Option<Asset> {
    missing_music(plan, me, wanted, frames)
        .next()
        .map(|missing| missing.asset)
}

fn missing_music<'a>(
    plan: &'a Plan,
    me: NodeId,
    wanted: Wanted,
    frames: &'a dyn Frames,
) -> impl Iterator<Item = Missing> + 'a {
    let scheduled = plan
        .timeline
        .spans_from(wanted.from)
        .filter_map(move |span| {
            let (asset, from) = span.packet_at(wanted.from)?;
            let Some(entry) = plan.entry_of(asset) else {
                return missing_superseded(plan, span, (asset, from), frames);
            };
            let length = if span.joint().is_some() {
                span.frames
            } else {
                entry.frames()
            };
            let missing = lacking(entry, (asset, length), from, me, frames)?;
            let until = wanted.until.and_then(|until| span.packet_at(until));
            until
                .is_none_or(|(_, until)| missing.first < until)
                .then_some(missing)
        });
    let queue = plan.queue();
    // The beginning of a radio may be gone, so the cued frame is fetched directly.
    let cued = queue
        .cued()
        .and_then(|(id, from)| Some((queue.get(id)?, from)));
    let cued = cued.and_then(|(entry, from)| {
        lacking(
            entry,
            (Asset::Audio(entry.encoding), entry.frames()),
            from,
            me,
            frames,
        )
    });
    let later = queue.encoded_ahead().flat_map(move |entry| {
        entry
            .assets()
            .filter_map(move |asset| lacking(entry, asset, 0, me, frames))
    });
    scheduled.chain(
        cued.into_iter()
            .chain(later)
            .take_while(move |_| wanted.until.is_none()),
    )
}

/// The missing packets of a superseded encoding. A scheduled song that is re-encoded plays its old packets, which only the timeline names.
fn missing_superseded(
    plan: &Plan,
    span: &Span,
    (asset, from): (Asset, u64),
    frames: &dyn Frames,
) -> Option<Missing> {
    let entry = plan
        .queue()
        .get(span.entry()?)
        .filter(|_| !released::reuses_encoding_ids(plan))?;
    let end = span.packet_at(span.first)?.1 + span.frames?;
    let first = from + asset.held_from(from, frames);
    (first < end).then_some(Missing {
        asset,
        first,
        encoder: entry.owner,
        is_growing: false,
    })
}

fn missing_voices<'a>(
    plan: &'a Plan,
    me: NodeId,
    from: FrameIndex,
    frames: &'a dyn Frames,
) -> impl Iterator<Item = Missing> + 'a {
    plan.timeline
        .overlay()
        .voices_from(from)
        .filter_map(move |voice| {
            let first = frames.held_from(voice.id, 0);
            let is_missing = voice.owner != me && voice.frames.is_none_or(|all| first < all);
            is_missing.then_some(Missing {
                asset: Asset::Audio(voice.id),
                first,
                encoder: voice.owner,
                is_growing: voice.frames.is_none(),
            })
        })
}

/// The missing parts of scheduled songs that the timeline does not play: their other joints, and the part before this node joined. They are
/// fetched last, for residents and for users who want the whole file.
fn missing_behind<'a>(
    plan: &'a Plan,
    me: NodeId,
    position: FrameIndex,
    frames: &'a dyn Frames,
) -> impl Iterator<Item = Missing> + 'a {
    let finished = plan
        .scheduled(position)
        .filter(|entry| entry.frames().is_some());
    finished.flat_map(move |entry| {
        entry
            .assets()
            .filter_map(move |asset| lacking(entry, asset, 0, me, frames))
    })
}

/// The first packet from `from` on that this node lacks of an entry's asset, unless it has encoded the entry itself.
fn lacking(
    entry: &Entry,
    (asset, length): (Asset, Option<u64>),
    from: u64,
    me: NodeId,
    frames: &dyn Frames,
) -> Option<Missing> {
    let encoder = entry.packets.as_ref()?.encoder;
    let first = from + asset.held_from(from, frames);
    let is_missing = encoder != me && length.is_none_or(|length| first < length);
    is_missing.then_some(Missing {
        asset,
        first,
        encoder,
        is_growing: length.is_none(),
    })
}
