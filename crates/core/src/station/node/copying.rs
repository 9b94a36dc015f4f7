//! Replication: what this node copies from other nodes, and from which.
//!
//! A standby keeps every frame that it hears; what it has not heard it fetches: first the plan that the leader named, then the
//! frames from the play position on, then those of the tracks after it, each with its cover. A leader copies likewise what others have
//! added. Who is no standby copies only while it is deaf (`multicast_outage`), and only what it plays soon. One request at a time, so that
//! copies never starve the media; who did not answer is not asked again at once.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::ops::Range;
use std::time::Duration;

use super::membership::ELIGIBLE_FRAMES;
use super::roles::Role;
use super::{Fetch, Frames, Node};
use crate::station::frames::parts;
use crate::station::playlist::ListedTrack;
use crate::station::programme::{PlanError, Programme};
use lanradio_wire::apart::ENDING;
use lanradio_wire::media::{Flags, MediaPacket};
use lanradio_wire::time::Instant;
use lanradio_wire::{NodeId, PlanDigest, TrackId, at_port};

/// How long an answer is waited for.
const FETCH_TIMEOUT: Duration = Duration::from_secs(1);
/// How soon it is asked again when nothing new was there.
const ASK_AGAIN: Duration = Duration::from_millis(100);
/// The pause before a plan is requested again. It is short at first, because a standby cannot cover without the plan.
const PLAN_AGAIN: Duration = Duration::from_millis(200);
/// The number of pauses of that length. Each further one is twice as long as the one before.
const PLAN_QUICK_TRIES: u32 = 3;
/// The longest pause: a plan can have 2 MiB, and a leader of an older release may serve one that never matches its digest.
const PLAN_AGAIN_AT_MOST: Duration = Duration::from_secs(2);
/// Tracks looked at in one wake for something that is missing.
const LOOK_AT: usize = 64;
/// So often a holder is asked for a frame in vain before it counts as one that has not got it: answers can be lost, too.
const IN_VAIN: u8 = 3;
/// So often the node that encoded a track is asked in vain before it counts as one that cannot be reached: 2 s if it refuses.
const OWNER_IN_VAIN: u8 = 20;
/// Holders of one track that are asked, beside its owner and the leader.
const MAX_HOLDERS: usize = 8;

/// What was asked for.
#[derive(Debug, Default)]
pub(super) struct Copying {
    plan: Option<PlanRequests>,
    candidate_plan: Option<(SocketAddr, PlanDigest)>,
    frames: Option<Asked>,
    /// The track that was asked for last.
    last: Option<TrackId>,
    /// Nothing is asked for before this.
    frames_at: Option<Instant>,
    /// Nothing was missing: who is awake does not look again before this.
    whole_until: Option<Instant>,
    /// Who was asked in vain for the first missing frame of a track; of as many tracks as are looked at.
    vain: BTreeMap<TrackId, Vain>,
}

/// The requests to one node for one plan, none of which has succeeded yet.
#[derive(Clone, Copy, Debug)]
struct PlanRequests {
    from: SocketAddr,
    digest: PlanDigest,
    count: u32,
    last_at: Instant,
}

impl PlanRequests {
    /// When the next one is due.
    fn again_at(self) -> Instant {
        let factor = 2_u32.saturating_pow(self.count.saturating_sub(PLAN_QUICK_TRIES));
        self.last_at + PLAN_AGAIN.saturating_mul(factor).min(PLAN_AGAIN_AT_MOST)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Asked {
    from: SocketAddr,
    at: Instant,
    track: TrackId,
    first: u64,
}

/// Who had nothing of what is missing of a track from frame `first` on, and how often that was found.
#[derive(Debug)]
struct Vain {
    first: u64,
    asked: BTreeMap<SocketAddr, u8>,
}

impl Copying {
    pub(super) fn frames_answered(&mut self, came: bool, now: Instant) {
        let Some(asked) = self.frames.take() else {
            return;
        };
        if came {
            self.vain.remove(&asked.track);
            return;
        }
        self.frames_at = Some(now + ASK_AGAIN);
        while self.vain.len() >= LOOK_AT && !self.vain.contains_key(&asked.track) {
            self.vain.pop_first();
        }
        let new = || Vain {
            first: asked.first,
            asked: BTreeMap::new(),
        };
        let vain = self.vain.entry(asked.track).or_insert_with(new);
        if vain.first != asked.first {
            *vain = new();
        }
        let times = vain.asked.entry(asked.from).or_default();
        *times = times.saturating_add(1);
    }

    /// How often `from` was asked in vain for the first missing frame of a track.
    fn times_in_vain(&self, track: TrackId, from: SocketAddr) -> u8 {
        let vain = self.vain.get(&track);
        vain.and_then(|vain| vain.asked.get(&from))
            .map_or(0, |times| *times)
    }

    /// There is something new to copy.
    pub(super) fn look_at_once(&mut self) {
        (self.frames_at, self.whole_until) = (None, None);
    }

    pub(super) fn leader_changed(&mut self) {
        self.plan = None;
    }

    /// A voter holds a newer plan than this candidate.
    pub(super) fn want_candidate_plan(&mut self, from: SocketAddr, digest: PlanDigest) {
        self.candidate_plan = Some((from, digest));
    }
}

impl Node {
    /// The plan that was asked for has come.
    ///
    /// # Errors
    /// Says why these bytes are not that plan.
    pub fn handle_plan(
        &mut self,
        digest: PlanDigest,
        bytes: &[u8],
        now: Instant,
    ) -> Result<(), PlanError> {
        self.latest = self.latest.max(now);
        #[cfg(debug_assertions)]
        let plan = if self.has(super::flaws::Flaw::VersionNotDigest) {
            Programme::from_bytes_by_version(bytes)
        } else {
            Programme::from_bytes(bytes, digest)
        };
        #[cfg(not(debug_assertions))]
        let plan = Programme::from_bytes(bytes, digest);
        let plan = plan.inspect_err(|error| self.count_rejected(error.reason()))?;
        self.session.copying.plan = None;
        self.take_plan(plan);
        Ok(())
    }

    /// Frames that were asked for have come and are held now, or will not come.
    pub fn handle_frames(&mut self, came: bool, now: Instant) {
        self.latest = self.latest.max(now);
        self.session.copying.frames_answered(came, self.latest);
        self.timers.is_due = true;
    }

    /// Asks for what is missing; answers when to look again.
    pub(super) fn copy(&mut self, frames: &dyn Frames) -> Option<Instant> {
        match &self.role {
            Role::Following(_) if self.config.standby || self.fetches => {}
            Role::Following(_) if self.watched || self.config.sends => return self.copy_plan(),
            Role::Leading(_) => {}
            _ => return None,
        }
        if let Some((from, digest)) = self.session.copying.candidate_plan.take() {
            self.outputs
                .push_back(super::Output::Fetch(Fetch::Plan { from, digest }));
        }
        let plan = self.copy_plan();
        let copied = self.copy_frames(frames);
        [plan, copied].into_iter().flatten().min()
    }

    fn copy_plan(&mut self) -> Option<Instant> {
        let now = self.latest;
        let Role::Following(following) = &self.role else {
            return None;
        };
        let digest = following.named_plan()?;
        if digest == self.session.programme.digest() {
            return None;
        }
        let from = following.http?;
        let failed = self
            .session
            .copying
            .plan
            .filter(|asked| (asked.from, asked.digest) == (from, digest));
        if let Some(at) = failed.map(PlanRequests::again_at).filter(|at| now < *at) {
            return Some(at);
        }
        self.session.copying.plan = Some(PlanRequests {
            from,
            digest,
            count: failed.map_or(1, |failed| failed.count.saturating_add(1)),
            last_at: now,
        });
        self.outputs
            .push_back(super::Output::Fetch(Fetch::Plan { from, digest }));
        self.session.copying.plan.map(PlanRequests::again_at)
    }

    fn copy_frames(&mut self, frames: &dyn Frames) -> Option<Instant> {
        let now = self.latest;
        if let Some(asked) = self.session.copying.frames {
            if now < asked.at + FETCH_TIMEOUT {
                return Some(asked.at + FETCH_TIMEOUT);
            }
            self.session.copying.frames_answered(false, now);
        }
        if let Some(at) = self.session.copying.frames_at.filter(|at| now < *at) {
            return Some(at);
        }
        if self.session.copying.whole_until.is_some_and(|at| now < at) {
            return None;
        }
        // What nobody seems to have must not keep what comes after it from being copied.
        let can_be_had = |(track, _, owner): &(TrackId, u64, NodeId)| {
            self.session.roster.is_alive(*owner, now) || self.may_be_had(*track, *owner)
        };
        let wanted = {
            let mut missing = self
                .missing_voices(frames)
                .chain(self.missing(frames))
                .take(LOOK_AT)
                .filter(can_be_had);
            let first = missing.next();
            let gives_way = first.filter(|(track, ..)| self.gives_way(*track, frames));
            let other = gives_way.and_then(|(first, ..)| {
                let is_voice = self.session.programme.overlay().voice(first).is_some();
                missing.find(|(track, ..)| match is_voice {
                    true => self.session.programme.overlay().voice(*track).is_none(),
                    false => !self.grows(*track),
                })
            });
            other.or(first)
        };
        let ahead = wanted.or_else(|| self.first_missing(frames));
        let ahead = self.missing_cover(frames).or(ahead);
        let Some((track, first, owner)) = ahead.or_else(|| self.missing_behind(frames)) else {
            self.session.copying.whole_until = Some(now + ASK_AGAIN * self.list_weight());
            return None;
        };
        let Some(from) = self.holder(track, owner) else {
            return Some(now + ASK_AGAIN);
        };
        self.session.copying.frames = Some(Asked {
            from,
            at: now,
            track,
            first,
        });
        (self.session.copying.frames_at, self.session.copying.last) = (None, Some(track));
        self.outputs
            .push_back(super::Output::Fetch(Fetch::Frames { from, track, first }));
        Some(now + FETCH_TIMEOUT)
    }

    /// Whether a track lets a later one be copied. One that grows always lacks something, so it takes turns once the next seconds are here.
    fn gives_way(&self, track: TrackId, frames: &dyn Frames) -> bool {
        if self.session.programme.overlay().voice(track).is_some() {
            return self.session.copying.last == Some(track);
        }
        let next = self.play_position();
        self.session.copying.last == Some(track)
            && self.grows(track)
            && (self.session.programme.wishes().paused
                || self.ready_end(next, ELIGIBLE_FRAMES, frames) >= next.plus(ELIGIBLE_FRAMES))
    }

    fn grows(&self, track: TrackId) -> bool {
        self.session
            .programme
            .listed_entry(track)
            .is_some_and(|track| track.frames.is_none())
    }

    /// The first frame that is to be played and is not here, and who encodes its track.
    pub(super) fn first_missing(&self, frames: &dyn Frames) -> Option<(TrackId, u64, NodeId)> {
        self.missing(frames).next()
    }

    /// The first frames of tracks that are to be played and are not here, in play order.
    fn missing<'a>(
        &'a self,
        frames: &'a dyn Frames,
    ) -> impl Iterator<Item = (TrackId, u64, NodeId)> + 'a {
        let next = self.copied_from();
        let until = self.copied_to();
        let planned = self
            .session
            .programme
            .tracks_from(next)
            .filter_map(move |entry| {
                let listed = self.session.programme.listed_entry(entry.track)?;
                let from = entry.from + next.max(entry.first).since(entry.first);
                // Frame numbers of the track: those beyond are for others.
                let to = until.map(|until| entry.from + until.since(entry.first));
                let length = match entry.from {
                    ENDING.. => entry.frames.map(|frames| entry.from + frames),
                    _ => listed.frames,
                };
                Some((listed.owner, (entry.track, from, length), to))
            });
        let later = self.session.programme.list().to_come();
        let later = later.filter(move |track| until.is_none() && !track.hints.is_unencoded);
        let whole = later.flat_map(|track| parts(track).map(move |part| (track.owner, part, None)));
        // What was played of a radio may be gone.
        let wanted = self
            .session
            .programme
            .wishes()
            .next
            .filter(|_| until.is_none())
            .and_then(|(id, from)| {
                let listed = self
                    .session
                    .programme
                    .listed(id)
                    .filter(|listed| !listed.hints.is_unencoded)?;
                Some((listed.owner, (id, from, listed.frames), None))
            });
        planned
            .chain(wanted)
            .chain(whole)
            .filter_map(move |(owner, (track, from, length), to)| {
                if owner == self.config.node {
                    return None;
                }
                let first = from + frames.held_from(track, from);
                let whole = length.is_some_and(|length| first >= length);
                let enough = to.is_some_and(|to| first >= to);
                (!whole && !enough).then_some((track, first, owner))
            })
    }

    /// The same of a cover. It is wanted as soon as the next seconds of its song are here, and of those before it: people look at it then,
    /// and it is small.
    fn missing_cover(&self, frames: &dyn Frames) -> Option<(TrackId, u64, NodeId)> {
        let next = self.copied_from();
        if self.copied_to().is_some() {
            return None;
        }
        let planned = self
            .session
            .programme
            .tracks_from(next)
            .filter_map(|entry| {
                let from = entry.from + next.max(entry.first).since(entry.first);
                Some((self.session.programme.listed(entry.track)?, from))
            });
        let later = self
            .session
            .programme
            .list()
            .to_come()
            .map(|song| (song, 0));
        let can_begin = |(song, from): &(&ListedTrack, u64)| {
            let held = frames.held_from(song.id, *from);
            let is_whole = song.frames.is_some_and(|frames| from + held >= frames);
            is_whole || held >= ELIGIBLE_FRAMES
        };
        let mut songs = planned.chain(later).take_while(can_begin);
        songs.find_map(|(song, _)| {
            let cover = song.hints.cover?;
            let Range { start, end } = cover.numbers();
            let first = start + frames.held_from(cover.id, start);
            let is_missing = first < end && song.owner != self.config.node;
            let can_be_had = || frames.has_room_for(cover) && self.may_be_had(cover.id, song.owner);
            (is_missing && can_be_had()).then_some((cover.id, first, song.owner))
        })
    }

    /// The same of what was played of these tracks before this node came: last of all, for those who want the whole file.
    fn missing_behind(&self, frames: &dyn Frames) -> Option<(TrackId, u64, NodeId)> {
        let next = self.play_position();
        if self.copied_to().is_some() {
            return None;
        }
        self.session.programme.tracks_from(next).find_map(|entry| {
            let listed = self.session.programme.listed(entry.track)?;
            let first = frames.held_from(entry.track, 0);
            let missing = first < listed.frames? && listed.owner != self.config.node;
            missing.then_some((entry.track, first, listed.owner))
        })
    }

    /// How much more seldom than a short list a long one is looked through.
    pub(super) fn list_weight(&self) -> u32 {
        1 + self.session.programme.list().tracks().len() as u32 / 256
    }

    /// Whom to ask for a track: who was asked in vain least often, first the leader, then whoever encodes it.
    fn holder(&self, track: TrackId, owner: NodeId) -> Option<SocketAddr> {
        let holders = self.holders(track, owner);
        let times = |holder: &SocketAddr| self.session.copying.times_in_vain(track, *holder);
        holders.into_iter().min_by_key(times) // the first of those that are equal
    }

    /// Whether somebody is here who may have more of a track, though its owner is gone.
    pub(super) fn may_be_had(&self, track: TrackId, owner: NodeId) -> bool {
        let holders = self.holders(track, owner).into_iter();
        holders
            .map(|holder| self.session.copying.times_in_vain(track, holder))
            .any(|times| times < IN_VAIN)
    }

    /// Whether the one who encoded a track is heard, but does not hand it over.
    pub(super) fn is_mute(&self, track: TrackId, owner: NodeId) -> bool {
        self.reach(owner)
            .is_none_or(|owner| self.session.copying.times_in_vain(track, owner) >= OWNER_IN_VAIN)
    }

    /// The node API of a node that is here.
    fn reach(&self, id: NodeId) -> Option<SocketAddr> {
        let peer = self.session.roster.get(id)?;
        let port = Some(peer.standing.http_port).filter(|port| *port != 0)?;
        let alive = self.session.roster.is_alive(id, self.latest) && !peer.fell_silent;
        alive.then(|| at_port(peer.addr, port))
    }

    /// Who may have a track: the leader, whoever encodes it, those that say that they hold it; if its owner is gone, also heirs
    /// that may hold a part of it.
    fn holders(&self, track: TrackId, owner: NodeId) -> Vec<SocketAddr> {
        let leader = match &self.role {
            Role::Following(following) => following.http,
            _ => None,
        };
        let reach = |id| self.reach(id);
        let listed = self.session.programme.listed_entry(track);
        let finished = listed.filter(|track| track.frames.is_some());
        let tracks = self.session.programme.list().tracks();
        let place = |id: TrackId| tracks.iter().rposition(|listed| listed.id == id);
        let at = finished.and_then(|track| place(track.id));
        let has_it = |peer: &crate::station::roster::Peer| {
            at.is_some() && (peer.standing.complete || peer.held_to.and_then(place) >= at)
        };
        let complete = (self.session.roster.peers())
            .filter(|(_, peer)| has_it(peer))
            .filter_map(|(id, _)| reach(id));
        let heirs = self.session.roster.heirs().iter();
        let heirs = heirs.filter(|_| reach(owner).is_none());
        let heirs = heirs.filter_map(|heir| reach(*heir));
        let mut holders: Vec<SocketAddr> = Vec::new();
        let all = leader.into_iter().chain(reach(owner));
        for holder in all.chain(complete.take(MAX_HOLDERS)).chain(heirs) {
            if !holders.contains(&holder) {
                holders.push(holder);
            }
        }
        holders
    }

    /// The plan of this name, for others; none if this node holds another one.
    pub fn plan_bytes(&self, digest: PlanDigest) -> Option<Vec<u8>> {
        (digest == self.session.programme.digest()).then(|| self.session.programme.to_bytes())
    }

    /// Where a packet of this station belongs, if its sender follows the plan that this node holds: such a packet can be kept.
    pub fn place(&self, packet: &MediaPacket<'_>) -> Option<(TrackId, u64)> {
        let element = packet.element;
        let index = self.session.numbering.index(element.index_high, packet.seq);
        let ours = packet.station == self.config.station
            && element.plan == self.session.programme.digest();
        (ours && !element.flags.has(Flags::MIXED)).then(|| self.session.programme.place(index))?
    }
}
