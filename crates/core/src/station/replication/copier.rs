//! Fetching of the packets that a node has not heard on air.
//!
//! Packets are fetched in play order, one small piece at a time, so that copying never starves the stream. A request has no deadline here:
//! whoever makes it reports a failure when it stalls. The copier also remembers which nodes have failed to deliver, from which the leader
//! concludes that packets are lost.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use super::missing::{
    Missing, Wanted, lacking, missing_awaited, missing_behind, missing_music, missing_voices,
};
use super::peers::Peers;
use super::pieces::{Pieces, Transfer};
use crate::station::plan::Plan;
use crate::station::queue::{Entry, Loss};
use crate::station::timeline::Span;
use lanradio_wire::asset::Asset;
use lanradio_wire::frames::Frames;
use lanradio_wire::time::Instant;
use lanradio_wire::{FrameIndex, NodeId};

/// The frames that a standby must hold in order to be eligible: 5 s.
pub const ELIGIBLE_FRAMES: u64 = 250;
/// The pause after a response without new packets.
const RETRY_DELAY: Duration = Duration::from_millis(100);
/// The same pause while the rooms wait for the song, and its encoder has only just begun.
const AWAITED_RETRY_DELAY: Duration = Duration::from_millis(10);
/// The pause between attempts to recover a song that the leader has given up on.
const RECOVER_EVERY: Duration = Duration::from_secs(5);
/// The maximum number of missing assets that are considered for one request.
const MAX_CANDIDATES: usize = 64;
/// After this many failed requests a holder counts as not having the packets. Responses can be lost, too.
const MAX_FAILURES: u8 = 3;
/// After this many failed requests the encoder counts as unreachable: 2 s if it refuses connections.
const MAX_OWNER_FAILURES: u8 = 20;
/// The encoder also counts as unreachable once its requests have been failing for this long, as they do behind a firewall.
const OWNER_TIMEOUT: Duration = Duration::from_secs(12);

/// A request for packets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FramesRequest {
    /// The node API to ask.
    pub from: SocketAddr,
    /// What to fetch.
    pub asset: Asset,
    /// The first packet that is missing.
    pub first: u64,
    /// The size of the piece.
    pub bytes: usize,
}

/// The failed requests for one missing packet, by node.
#[derive(Debug)]
struct Failures {
    missing: Missing,
    /// When the first request failed.
    since: Instant,
    counts: BTreeMap<SocketAddr, u8>,
}

/// Fetches packets.
#[derive(Debug, Default)]
pub struct Copier {
    /// The request that is under way.
    pending: Option<(Missing, SocketAddr)>,
    pieces: Pieces,
    last: Option<Asset>,
    /// The last request was for a song that is to play as soon as it is here.
    is_awaited: bool,
    retry_at: Option<Instant>,
    /// Nothing was missing at the last check, so the next one waits until this time. It sets no timer of its own.
    idle_until: Option<Instant>,
    recover_at: Option<Instant>,
    failures: BTreeMap<Asset, Failures>,
}

impl Copier {
    /// Completes the pending request. `has_new` says whether it brought new packets. `transfer` is `None` if it has failed.
    pub fn handle_response(&mut self, has_new: bool, transfer: Option<Transfer>, now: Instant) {
        let Some((missing, from)) = self.pending.take() else {
            return;
        };
        self.pieces
            .handle_response(from, missing.is_growing, transfer, now);
        if has_new {
            self.failures.remove(&missing.asset);
            self.recover_at = None;
            return;
        }
        let delay = if self.is_awaited && missing.is_growing {
            AWAITED_RETRY_DELAY
        } else {
            RETRY_DELAY
        };
        self.retry_at = Some(now + delay);
        // Failures count only for the same missing packet: an encoder that had nothing yet has not failed to deliver the finished song.
        self.failures
            .retain(|asset, known| *asset != missing.asset || known.missing == missing);
        while self.failures.len() >= MAX_CANDIDATES && !self.failures.contains_key(&missing.asset) {
            self.failures.pop_first();
        }
        let new = Failures {
            missing,
            since: now,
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
        if self.pending.is_some() {
            return None;
        }
        self.retry_at.take_if(|at| now >= *at);
        // The leader fetches an awaited song first, but in turns with the music on air while that is short.
        let has_turn =
            !self.is_awaited || self.retry_at.is_none() && has_enough(plan, wanted, frames);
        let awaited = missing_awaited(plan, peers.me, frames)
            .filter(|_| peers.leader_api.is_none() && has_turn)
            .filter(|missing| self.choose_holder(plan, peers, *missing).is_some());
        let is_resting =
            self.retry_at.is_some() || self.idle_until.is_some_and(|until| now < until);
        if is_resting && awaited.is_none() {
            return None;
        }
        self.is_awaited = awaited.is_some();
        let Some(missing) = awaited.or_else(|| self.choose(plan, peers, wanted, frames)) else {
            let weight = 1 + plan.queue().encoded().count() as u32 / 256;
            self.idle_until = Some(now + RETRY_DELAY * weight);
            return None;
        };
        let Some(from) = self.choose_holder(plan, peers, missing) else {
            self.retry_at = Some(now + RETRY_DELAY);
            return None;
        };
        self.pending = Some((missing, from));
        self.retry_at = None;
        self.last = Some(missing.asset);
        Some(FramesRequest {
            from,
            asset: missing.asset,
            first: missing.first,
            bytes: self.pieces.next_bytes(from, missing.is_growing, now),
        })
    }

    /// When to call [`Copier::poll_request`] again at the latest.
    pub fn poll_timeout(&self) -> Option<Instant> {
        self.retry_at
    }

    /// For how long the pieces that are being copied may hold up the music on a slow link.
    pub fn queueing_delay(&self, now: Instant) -> Duration {
        self.pieces.slowest(now)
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
        let Some(api) = peers.api(encoder) else {
            return true;
        };
        let failures = self.failures(asset, api);
        let is_overdue = |known: &Failures| peers.now.since(known.since) >= OWNER_TIMEOUT;
        failures >= MAX_OWNER_FAILURES
            || failures >= MAX_FAILURES && self.failures.get(&asset).is_some_and(is_overdue)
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

    /// The holder that has failed least often; among equals, one that has just delivered.
    ///
    /// A leader that answers is asked again although it has nothing yet. It is copying the same packets and needs them first, so its
    /// followers must not compete with it for the encoder's link.
    fn choose_holder(&self, plan: &Plan, peers: Peers<'_>, missing: Missing) -> Option<SocketAddr> {
        let holders = peers.holders(plan, missing.asset, missing.encoder);
        holders.into_iter().min_by_key(|holder| {
            let failures = self.failures(missing.asset, *holder);
            let latest = self.pieces.latest(*holder, peers.now);
            let is_awaited_leader =
                Some(*holder) == peers.leader_api && latest.is_some() && failures < MAX_FAILURES;
            let has_delivered = latest.is_some_and(|transfer| transfer.bytes > 0);
            (!is_awaited_leader, failures, !has_delivered)
        })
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
        let behind = || {
            let mut behind = missing_behind(plan, peers.me, wanted.position, frames);
            behind.find(|missing| wanted.until.is_none() && is_obtainable(missing))
        };
        let other = match first.filter(|first| self.last == Some(first.asset)) {
            Some(first) if is_voice(&first) => all.find(|other| !is_voice(other)),
            // A growing asset always lacks packets, so it alternates with the others once its next seconds are held. A radio may never be
            // that far ahead.
            Some(first)
                if first.is_growing
                    && (has_enough(plan, wanted, frames) || self.has_caught_up(plan, first)) =>
            {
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

    /// Whether this is the next packet of a radio, and a node that was asked for it did not have it yet.
    fn has_caught_up(&self, plan: &Plan, missing: Missing) -> bool {
        let failures = self.failures.get(&missing.asset);
        failures.is_some_and(|known| known.missing == missing)
            && plan
                .entry_of(missing.asset)
                .is_some_and(|song| song.is_radio())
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
            let artwork = entry
                .label
                .artwork
                .filter(|artwork| frames.has_room_for(*artwork))?;
            let length = artwork.packet_count();
            let missing = lacking(
                entry,
                (Asset::Artwork(artwork.id), Some(length)),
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

/// Whether the next seconds of the music on air are held.
fn has_enough(plan: &Plan, wanted: Wanted, frames: &dyn Frames) -> bool {
    let enough = wanted.position.plus(ELIGIBLE_FRAMES);
    plan.queue().is_paused() || plan.ready_end(wanted.position, ELIGIBLE_FRAMES, frames) >= enough
}
