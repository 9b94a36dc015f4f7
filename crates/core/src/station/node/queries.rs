//! Read-only queries of a node's state.

use std::time::Duration;

use super::follower::Follower;
use super::leader::Leader;
use super::plausibility::compare;
use super::roles::Role;
use super::{Config, HORIZON_FRAMES, Node, NodeContext, Playing, SupplyContext, Verdict};
use crate::station::plan::{OnAir, Plan};
use crate::station::roster::Roster;
use lanradio_wire::control::State;
use lanradio_wire::ids::{FRAME_MICROS, Numbering, ShortTerm};
use lanradio_wire::media::MediaPacket;
use lanradio_wire::report::Report;
use lanradio_wire::time::Instant;
use lanradio_wire::{FRAME, FrameIndex, PlanDigest, Term};

impl Node {
    /// The configuration. Its `station` is the one that this node takes part in.
    pub fn config(&self) -> &Config {
        &self.ctx.config
    }

    /// Whether this node has the whole queue, with every change that its leader has announced.
    pub fn has_latest_queue(&self) -> bool {
        let session = &self.ctx.session;
        match &self.role {
            Role::Following(follower) => {
                session
                    .sync
                    .has_edition(&session.plan, follower.term, follower.edition)
            }
            _ => session.plan.has_whole_queue(),
        }
    }

    /// The other nodes of the station.
    pub fn roster(&self) -> &Roster {
        &self.ctx.session.roster
    }

    /// This node's health report, as last set by its owner.
    pub fn report(&self) -> Report {
        self.ctx.reporter.report()
    }

    /// The term that is followed, or in which this node leads.
    pub fn followed_term(&self) -> Option<Term> {
        match &self.role {
            Role::Following(follower) => Some(follower.term),
            role => role.leader().map(|leader| leader.term),
        }
    }

    /// Whether the current leader replaced one that was still on air, as happens when a partition heals.
    pub(crate) fn has_deposed(&self) -> bool {
        match &self.role {
            Role::Following(follower) => follower.has_deposed,
            role => role
                .leader()
                .is_some_and(|leader| leader.raised_at.is_some()),
        }
    }

    /// Whether this node is about to found a station.
    pub fn is_founding(&self) -> bool {
        matches!(self.role, Role::Founding(_))
    }

    /// The quorum of the station that this node follows or leads. `None` without a station, or before its leader's first heartbeat.
    pub fn station_quorum(&self) -> Option<u16> {
        match &self.role {
            Role::Following(follower) => follower.addr.map(|_| follower.quorum),
            role => role.leader().map(|_| self.ctx.session.quorum),
        }
    }

    /// The buffer of the station that this node follows or leads. `None` without a station, or before its leader's first heartbeat.
    pub fn station_buffer(&self) -> Option<Duration> {
        match &self.role {
            Role::Following(follower) => follower.addr.map(|_| follower.buffer),
            role => role.leader().map(|_| self.ctx.session.buffer),
        }
    }

    /// The leader's name; empty if it is unknown.
    pub fn leader_name(&self) -> &str {
        self.ctx.leader_name(self.supply_context())
    }

    /// Whether the leader is beyond a bridge, where requests cannot reach it.
    pub fn is_behind_bridge(&self) -> bool {
        matches!(&self.role, Role::Following(follower) if follower.is_bridged)
    }

    /// The frame that goes on air next.
    pub fn play_position(&self) -> FrameIndex {
        match &self.role {
            Role::Following(follower) => follower.first_to_lead(&self.ctx),
            _ => self.next(),
        }
    }

    /// The song that is on air, or that plays next after a stall, a pause or a pending jump, with the number of its frames already sent.
    pub fn current_song(&self) -> Option<(OnAir, u64)> {
        let plan = &self.ctx.session.plan;
        let position = self.play_position();
        match plan.chosen() {
            Some((song, frame)) => Some((OnAir::Song(song), frame)),
            None => plan.current(position, position.plus(HORIZON_FRAMES)),
        }
    }

    /// The frame of the current song to which the station jumps as soon as it is encoded.
    pub fn seek_target(&self) -> Option<u64> {
        let seek = self.ctx.session.plan.jump.filter(|jump| jump.is_seek())?;
        (self.current_song()?.0 == OnAir::Song(seek.song)).then_some(seek.frame)
    }

    /// What the station is doing; `None` before it is founded and after it is gone.
    pub fn state(&self) -> Option<State> {
        match &self.role {
            Role::Leading(leader) => Some(leader.state()),
            Role::Over(ending) => Some(State::Over(ending.reason)),
            Role::Founding(_) | Role::Waiting(_) | Role::Following(_) | Role::Gone => None,
        }
    }

    /// The term in which this node leads.
    pub fn term(&self) -> Option<Term> {
        self.role.leader().map(|leader| leader.term)
    }

    /// The next frame to send.
    pub fn next(&self) -> FrameIndex {
        self.role
            .leader()
            .map_or(self.ctx.config.first_frame, Leader::next)
    }

    /// The plan: the timeline and the queue.
    pub fn plan(&self) -> &Plan {
        &self.ctx.session.plan
    }

    /// The track that the frame last on air belongs to.
    pub fn playing(&self) -> Option<Playing> {
        let next = match &self.role {
            Role::Following(follower) => follower.first_to_lead(&self.ctx),
            role => role
                .leader()
                .filter(|_| self.ctx.counters.frames_sent > 0)?
                .next(),
        };
        let plan = &self.ctx.session.plan;
        let last = next.minus(1);
        let song = plan.songs_from(last).next()?;
        let played = plan
            .on_air_at(last)
            .map_or(next.since(song.first), |(_, frames)| frames + 1);
        let expected = || plan.queue().get(song.what.song()?)?.expected_frames();
        let duration = |frames: u64| Duration::from_micros(frames.saturating_mul(FRAME_MICROS));
        Some(Playing {
            title: song.title.to_owned(),
            artist: song.artist.to_owned(),
            position: duration(played),
            // A pause or a skip cuts the span short, but not the song.
            duration: expected().or(song.frames).map(duration),
        })
    }

    /// The title of the song after the one on air, if it is known.
    pub fn next_title(&self) -> Option<&str> {
        let plan = &self.ctx.session.plan;
        let scheduled = plan.songs_from(self.play_position().minus(1)).nth(1);
        // During a pause, the queue's next entry is the paused song itself.
        let queue = Some(plan.queue()).filter(|queue| !queue.is_paused());
        let queued = || queue.and_then(|queue| queue.next().or_else(|| queue.next_fallback()));
        scheduled
            .map(|song| song.title)
            .or_else(|| queued().map(|(entry, _)| &*entry.label.title))
    }

    /// Whether a frame must not be played, because a command has replaced it.
    pub fn is_hushed(&self, index: FrameIndex) -> bool {
        self.ctx.session.hushed.contains(&index)
    }

    /// This node's place in the order of takeover, where the leader has 0. `None` if it is not a standby, is polling, or has no station.
    pub fn standby_rank(&self) -> Option<usize> {
        self.followed_term()
            .filter(|_| self.ctx.config.standby && !self.ctx.copying.is_polling)?;
        Some(if self.term().is_some() {
            0
        } else {
            1 + self.ctx.rank()
        })
    }

    /// Frames sent since the founding.
    pub fn frames_sent(&self) -> u64 {
        self.ctx.counters.frames_sent
    }

    /// The number of due frames that were not sent, because this machine stalled for longer than the buffer or the frame was missing.
    pub fn skipped(&self) -> u64 {
        self.ctx.counters.frames_skipped
    }

    /// When this leader's lease expires; `None` if this node does not lead, or the station has no quorum.
    pub fn lease_until(&self) -> Option<Instant> {
        match &self.role {
            Role::Leading(leader) => leader.lease_until(&self.ctx),
            _ => None,
        }
    }

    /// Whether this leader has named a successor.
    pub fn is_handing_over(&self) -> bool {
        self.role.leader().is_some_and(Leader::is_handing_over)
    }

    /// Whether this node founds a station with a quorum, and is not elected yet.
    pub(super) fn is_candidate_founder(&self) -> bool {
        self.role
            .follower()
            .is_some_and(|follower| follower.is_candidate_founder(&self.ctx))
    }

    /// The frame index of a packet. For this node's own station the numbering is cached, which saves a hash.
    pub(crate) fn index_of(&self, packet: &MediaPacket<'_>) -> FrameIndex {
        let numbering = match self.ctx.session.numbering {
            own if own.station() == packet.station => own,
            _ => Numbering::of(packet.station),
        };
        numbering.index(packet.element.index_high, packet.seq)
    }

    /// Whether a frame is what the leader plays: it has the leader's term, or a higher term and the same plan. True without a leader.
    pub(crate) fn is_of_leader(&self, term: ShortTerm, plan: PlanDigest) -> bool {
        let own = Some(self.ctx.session.plan.digest());
        let named = self.role.follower().map_or(own, Follower::named_plan);
        self.followed_term()
            .is_none_or(|followed| compare((followed, named), term, plan) == Verdict::Unknown)
    }

    /// The frame that users are hearing.
    pub(super) fn heard(&self) -> FrameIndex {
        let buffer = self.station_buffer().unwrap_or(self.ctx.session.buffer);
        self.ctx.heard(self.play_position(), buffer)
    }

    pub(super) fn supply_context(&self) -> SupplyContext {
        SupplyContext {
            position: self.play_position(),
            leader: self.followed_term().map(|term| term.leader),
            leader_api: self.leader_api(),
            leads: self.term().is_some(),
        }
    }
}

impl NodeContext {
    /// The frame that users are hearing while frame `next` is sent.
    pub(super) fn heard(&self, next: FrameIndex, buffer: Duration) -> FrameIndex {
        let frames = buffer.as_micros() / FRAME.as_micros();
        let first = self
            .session
            .plan
            .timeline
            .spans()
            .front()
            .map(|span| span.first);
        next.minus(frames as u64 + 1).max(first.unwrap_or_default())
    }

    pub(super) fn leader_name(&self, context: SupplyContext) -> &str {
        match context
            .leader
            .and_then(|leader| self.session.roster.get(leader))
        {
            Some(peer) => &peer.name,
            None if context.leads => &self.config.name,
            None => "",
        }
    }
}
