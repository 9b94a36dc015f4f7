//! The node's side of `station::replication`: it decides what this node needs, and sends the requests and watermarks.

use std::collections::BTreeSet;
use std::net::SocketAddr;

use super::follower::Follower;
use super::roles::Role;
use super::session::Session;
use super::{Event, Fetch, Frames, Node, NodeContext, NodeOutput};
use crate::station::flaws::Flaw;
use crate::station::plan::{Origin, Plan};
use crate::station::plan_error::PlanError;
use crate::station::queue::SharedEntry;
use crate::station::replication;
use crate::station::replication::{
    Copier, FramesRequest, Holdings, Peers, PlanRequest, PlanSync, Response, SafeSong, Transfer,
    Wanted,
};
use lanradio_wire::artwork::ArtworkRef;
use lanradio_wire::asset::Asset;
use lanradio_wire::control::{Held, Message};
use lanradio_wire::media::{Flags, MediaPacket};
use lanradio_wire::time::Instant;
use lanradio_wire::{PlanDigest, TrackId};

/// The reasons for which a node copies from others, apart from being a standby.
#[derive(Debug, Default)]
pub(super) struct CopyNeeds {
    /// A user is viewing the queue here.
    pub(super) needs_queue: bool,
    /// The node copies the frames that it is about to play.
    pub(super) needs_frames: bool,
    /// The stream arrives by neither multicast nor subscription.
    pub(super) is_polling: bool,
}

impl Node {
    /// Sets whether a user is viewing the queue here. A node that is not a standby needs the queue only then.
    pub fn set_watched(&mut self, watched: bool) {
        self.ctx.timers.is_due |=
            std::mem::replace(&mut self.ctx.copying.needs_queue, watched) != watched;
    }

    /// The response to another node's request for a plan; none if this node holds a different one.
    pub fn plan_bytes(&mut self, request: PlanRequest, now: Instant) -> Option<Vec<u8>> {
        self.ctx.now = self.ctx.now.max(now);
        let session = &mut self.ctx.session;
        session.server.respond(&session.plan, request, self.ctx.now)
    }

    /// Handles the response to this node's request for the plan `digest`.
    ///
    /// # Errors
    /// Returns the reason why these bytes are not that plan.
    pub fn handle_plan(
        &mut self,
        digest: PlanDigest,
        bytes: &[u8],
        now: Instant,
    ) -> Result<(), PlanError> {
        self.ctx.now = self.ctx.now.max(now);
        let result = Response::from_bytes(bytes, digest).map(|response| self.take_plan(response));
        result.inspect_err(|error| self.count_rejected(error.reason()))
    }

    /// Reports that a request for packets has completed or failed. `has_new` says whether it brought any new packet, and
    /// `transfer` is `None` if it has failed. Every request must be reported, because the node makes no other until then.
    pub fn handle_frames(&mut self, has_new: bool, transfer: Option<Transfer>, now: Instant) {
        self.ctx.now = self.ctx.now.max(now);
        self.ctx
            .session
            .copier
            .handle_response(has_new, transfer, self.ctx.now);
        self.ctx.timers.is_due = true;
    }

    /// The asset and the number under which to store a packet of this station, if its sender follows the plan that this node holds.
    pub(crate) fn place(&self, packet: &MediaPacket<'_>) -> Option<(Asset, u64)> {
        let element = packet.element;
        let plan = &self.ctx.session.plan;
        let index = self
            .ctx
            .session
            .numbering
            .index(element.index_high, packet.seq);
        let is_ours = packet.station == self.ctx.config.station && element.plan == plan.digest();
        plan.timeline
            .packet_at(index)
            .filter(|_| is_ours && !element.flags.has(Flags::MIXED))
    }

    /// The encodings and announcements whose packets this node needs. `None` while it does not know the whole queue.
    pub fn needed_encodings(&self) -> Option<BTreeSet<TrackId>> {
        let plan = &self.ctx.session.plan;
        let scheduled = plan
            .timeline
            .spans()
            .iter()
            .filter_map(|span| span.asset())
            .map(Asset::id);
        let voices = plan.timeline.overlay().voices.iter().map(|voice| voice.id);
        let songs = self.songs_with_packets().map(|entry| entry.encoding);
        (!self.ctx.session.sync.is_loading())
            .then(|| scheduled.chain(voices).chain(songs).collect())
    }

    /// The artwork of the songs that have packets, each with its song.
    pub fn artwork(&self) -> impl Iterator<Item = (&SharedEntry, ArtworkRef)> {
        self.songs_with_packets()
            .filter_map(|entry| Some((entry, entry.label.artwork?)))
    }

    /// The copied encodings that play after the first missing one, latest first. They are evicted to make room for it when memory is short.
    pub fn copied_too_early(&self, frames: &dyn Frames) -> Vec<TrackId> {
        let plan = &self.ctx.session.plan;
        let me = self.ctx.config.node;
        let Some(missing) =
            replication::first_missing(plan, me, self.wanted(), frames).map(Asset::id)
        else {
            return Vec::new();
        };
        let later = plan
            .queue()
            .encoded_ahead()
            .skip_while(|entry| entry.encoding != missing)
            .skip(1);
        // The scheduled songs of a loop are also the last of its next lap.
        let is_scheduled = |id| {
            plan.scheduled(self.play_position())
                .any(|song| song.id == id)
        };
        let mut later: Vec<_> = later
            .filter(|entry| !entry.is_encoded_by(me) && !is_scheduled(entry.id))
            .map(|entry| entry.encoding)
            .collect();
        later.reverse();
        later
    }

    pub(super) fn peers(&self) -> Peers<'_> {
        self.ctx.peers(self.leader_api())
    }

    pub(super) fn leader_api(&self) -> Option<SocketAddr> {
        self.role.follower()?.http
    }

    /// Requests what is missing. Returns the next deadline.
    pub(super) fn tick_replication(&mut self, frames: &dyn Frames) -> Option<Instant> {
        self.ctx.session.server.handle_timeout(self.ctx.now);
        let copies = match &self.role {
            Role::Following(_) => self.ctx.config.standby || self.ctx.copying.needs_frames,
            Role::Leading(_) => true,
            _ => return None,
        };
        let plan = self.sync_plan(copies);
        self.ctx.handle_queue_change();
        let packets = copies.then(|| self.copy_packets(frames)).flatten();
        self.count_holders(frames);
        [plan, packets].into_iter().flatten().min()
    }

    fn take_plan(&mut self, response: Response) {
        let position = self.play_position();
        let Role::Following(follower) = &mut self.role else {
            return;
        };
        let session = &mut self.ctx.session;
        if response
            .name()
            .is_none_or(|(_, digest)| Some(digest) == follower.named_plan())
        {
            session
                .sync
                .handle_response(&mut session.plan, response, follower.term, position);
            if follower.named_plan() == Some(session.plan.digest()) {
                follower.base = follower.newest;
            }
            session.copier.handle_change();
            self.ctx.timers.is_due = true;
            self.ctx.confirm_plan(follower.term);
            self.ctx.review_edits();
            self.ctx.rescue_edits();
            self.ctx.handle_queue_change();
        } else if follower.election.has_begun() {
            session.sync.set_candidate(Some(response));
        }
    }

    /// Requests as much of the leader's plan as this follower needs. One that copies nothing needs the queue only to show it or add to it,
    /// and the timeline only to tell a pause from a stall.
    fn sync_plan(&mut self, copies: bool) -> Option<Instant> {
        let Role::Following(follower) = &mut self.role else {
            return None;
        };
        let session = &mut self.ctx.session;
        let wants_queue = copies
            || self.ctx.copying.needs_queue
            || self.ctx.config.sends
            || self.ctx.supplier.is_active()
            || self.ctx.supplier.has_rescued();
        let wants_timeline = wants_queue || follower.is_idle;
        let origin = session.plan.origin();
        if !wants_queue && *origin == Origin::Complete
            || !wants_timeline && *origin != Origin::Empty
        {
            session.plan = Plan::default();
            session.sync = PlanSync::default();
            session.copier = Copier::default();
            follower.base = None;
        }
        let leader = replication::Leader {
            term: follower.term,
            api: follower.http.filter(|_| wants_timeline)?,
            digest: follower.named_plan()?,
            edition: follower.edition,
        };
        if let Some(request) =
            session
                .sync
                .poll_request(&session.plan, leader, wants_queue, self.ctx.now)
        {
            self.ctx.outputs.push_back(NodeOutput::Fetch(Fetch::Plan {
                from: leader.api,
                request,
            }));
        }
        session.sync.poll_timeout()
    }

    fn copy_packets(&mut self, frames: &dyn Frames) -> Option<Instant> {
        let wanted = self.wanted();
        let leader_api = self.leader_api();
        let session = &mut self.ctx.session;
        let peers = Peers {
            me: self.ctx.config.node,
            roster: &session.roster,
            leader_api,
            now: self.ctx.now,
        };
        if let Some(FramesRequest {
            from,
            asset,
            first,
            bytes,
        }) = session
            .copier
            .poll_request(&session.plan, peers, wanted, frames)
        {
            self.ctx.outputs.push_back(NodeOutput::Fetch(Fetch::Frames {
                from,
                asset,
                first,
                bytes,
            }));
        }
        session.copier.poll_timeout()
    }

    fn wanted(&self) -> Wanted {
        Wanted {
            position: self.play_position(),
            from: self.copied_from(),
            until: self.copied_to(),
        }
    }

    fn songs_with_packets(&self) -> impl Iterator<Item = &SharedEntry> {
        let rescued = self
            .ctx
            .supplier
            .additions()
            .filter(|entry| entry.packets.is_some());
        self.ctx
            .session
            .plan
            .queue()
            .encoded()
            .chain(self.ctx.supplier.encodings())
            .chain(self.ctx.supplier.loans())
            .chain(rescued)
    }

    /// Reports to the songs' owners what this node holds, and counts the holders of its own songs.
    fn count_holders(&mut self, frames: &dyn Frames) {
        if !self.ctx.session.holdings.poll_due(self.ctx.now) {
            return;
        }
        let me = self.ctx.config.node;
        let station = self.ctx.config.station;
        let position = self.play_position();
        if let Role::Leading(leader) = &mut self.role
            && leader
                .with_planner(&mut self.ctx, frames, |planning| planning.review_losses())
                .is_some()
        {
            self.ctx.publish();
            // Every node knows that a leader holds its own songs, so it needs a watermark only for those of others.
            let plan = &self.ctx.session.plan;
            let has_foreign_songs = plan.queue().encoded().any(|entry| entry.owner != me);
            self.ctx.session.held_to = has_foreign_songs
                .then(|| Holdings::watermark(plan, me, position, frames).0)
                .flatten();
        }
        let leader_api = self.leader_api();
        let session = &mut self.ctx.session;
        let peers = Peers {
            me,
            roster: &session.roster,
            leader_api,
            now: self.ctx.now,
        };
        if self.ctx.config.standby && session.plan.has_whole_queue() {
            for (owner, to) in
                session
                    .holdings
                    .poll_owner_watermarks(&session.plan, peers, position, frames)
            {
                let message = Message::Held(Held {
                    station,
                    node: me,
                    to,
                });
                let to = session.roster.get(owner).map(|owner| owner.addr);
                self.ctx.outputs.extend(to.map(|to| NodeOutput::Control {
                    to: Some(to),
                    message,
                }));
            }
        }
        if matches!(&self.role, Role::Following(follower) if !can_read_watermarks(session, follower))
        {
            return self.tick_departure();
        }
        for SafeSong { entry, holders } in session.holdings.count(&session.plan, peers, position) {
            self.ctx.outputs.push_back(NodeOutput::Event(Event::Safe {
                song: entry.id,
                title: entry.label.title.to_string(),
                artist: entry.label.artist.to_string(),
                nodes: holders.len(),
                addrs: holders.into_iter().collect(),
            }));
        }
        self.tick_departure();
    }
}

impl NodeContext {
    pub(super) fn peers(&self, leader_api: Option<SocketAddr>) -> Peers<'_> {
        Peers {
            me: self.config.node,
            roster: &self.session.roster,
            leader_api,
            now: self.now,
        }
    }

    /// Proposes again the edits that a replaced queue had and the new one lacks.
    pub(super) fn rescue_edits(&mut self) {
        let session = &mut self.session;
        if let Some(displaced) = session
            .sync
            .poll_displaced(&session.plan)
            .filter(|_| !self.flaws.has(Flaw::DropsLosingEdits))
        {
            self.supplier.rescue(&displaced, &session.plan);
        }
        if session.plan.has_whole_queue() && !session.removed.is_empty() {
            let removed = std::mem::take(&mut session.removed);
            self.supplier.rescue_removals(removed, &session.plan);
        }
    }

    /// Reacts to a change of the queue. If the order has changed, every node must report its watermark again.
    pub(super) fn handle_queue_change(&mut self) {
        let session = &mut self.session;
        let Some(is_reordered) = session.holdings.handle_queue(&session.plan) else {
            return;
        };
        session.copier.handle_change();
        if is_reordered {
            let at = session.roster.forget_watermarks(self.now);
            session.assessed_at = None;
            // The delay is random, because all nodes see the change at the same time.
            self.timers.hello_at = self.timers.hello_at.min(at + self.random.wait_ms(0..=100));
        }
    }
}

/// Whether a follower's queue is at least as new as those from which the other nodes have taken their watermarks. A watermark passes a song
/// that the leader has given up, so against an older queue it would make that song count as safe.
fn can_read_watermarks(session: &Session, follower: &Follower) -> bool {
    let Session {
        plan, roster, sync, ..
    } = session;
    sync.has_edition(plan, follower.term, follower.edition) && !roster.has_unconfirmed_watermark()
}
