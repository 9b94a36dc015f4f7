//! The node's side of `station::supplier`: the interface for sources and encoders, and the delivery of proposals.

use std::time::Duration;

use super::founder::Hold;
use super::roles::Role;
use super::waiting::WhenOffAir;
use super::{Event, Frames, Node, NodeContext, NodeOutput, SupplyContext};
use crate::station::flaws::Flaw;
use crate::station::plan::Plan;
use crate::station::queue::{EntryId, Label, SourceId};
use crate::station::replication::Peers;
use crate::station::supplier::{
    EncoderEvent, Job, NewSong, Notice, Situation, Supplier, first_frame_to_encode,
};
use lanradio_wire::time::Instant;
use lanradio_wire::{FrameIndex, TrackId};

/// The user is warned when this node's songs have not reached the leader for this long.
const WARN_AFTER: Duration = Duration::from_secs(2);

/// The state of the warning that this node's songs cannot get into the queue.
#[derive(Clone, Copy, Debug, Default)]
pub(super) enum ProposalWarning {
    #[default]
    NotNeeded,
    PendingSince(Instant),
    Reported,
}

impl Node {
    /// Adds a song to the queue. If no station is on air, this node founds one.
    pub fn add_song(&mut self, song: &NewSong) {
        self.ctx.supplier.add(&NewSong {
            source: song
                .source
                .filter(|_| !self.ctx.has(Flaw::RestartAddsAgain)),
            is_listed: song.is_listed && !self.ctx.has(Flaw::ClearKeepsListing),
            ..song.clone()
        });
        self.decide_songs();
        self.ctx.timers.is_due = true;
    }

    /// Whether another song can be added now. A long list is added as the leader takes it, and as the queue has room.
    pub fn has_room_for_songs(&self) -> bool {
        self.ctx.supplier.has_room()
    }

    /// Sets whether more songs will come from here. The station does not end while they may. A sender starts with `true`.
    pub fn set_listing(&mut self, is_listing: bool) {
        self.ctx.timers.is_due |= self.ctx.supplier.set_listing(is_listing);
    }

    /// Makes this node's songs replace those of senders that are gone.
    pub fn replace_lists(&mut self) {
        self.ctx.supplier.replace_lists();
    }

    /// Takes one of this node's songs out of the queue, because it cannot be played.
    pub fn withdraw_song(&mut self, song: EntryId) {
        self.ctx.supplier.withdraw(song);
        self.ctx.timers.is_due = true;
    }

    /// Marks a song's file as missing, which ends its encoding, or as present again.
    pub fn set_song_missing(&mut self, song: EntryId, is_missing: bool) {
        self.ctx.supplier.set_missing(song, is_missing);
        self.ctx.timers.is_due = true;
    }

    /// Gives a song the source and the label of its changed file; see [`Supplier::renew`].
    pub fn renew_song(&mut self, song: EntryId, source: SourceId, label: &Label) {
        self.ctx.supplier.renew(song, source, label);
        self.ctx.timers.is_due = true;
    }

    /// Whether a song that was added here is in the queue, or on its way there.
    pub fn supplies(&self, song: EntryId) -> bool {
        self.ctx.supplier.supplies(&self.ctx.session.plan, song)
    }

    /// Whether users have cleared or replaced the list that this node was started with, and have not undone that.
    pub fn is_list_swept(&self) -> bool {
        self.ctx.supplier.is_list_swept(&self.ctx.session.plan)
    }

    /// The next song of the queue, or of the `fallback`, to encode; see [`Supplier::next_job`].
    pub fn next_to_encode(
        &self,
        frames: &dyn Frames,
        fallback: bool,
        is_read: impl Fn(TrackId) -> bool,
    ) -> Option<Job> {
        self.ctx
            .supplier
            .next_job(self.supply_view(frames), fallback, is_read)
    }

    /// The frame at which to begin an encoding of this song now. It is 0 unless the station needs a frame far into the song.
    pub fn first_frame_to_encode(&self, song: EntryId, frames: &dyn Frames) -> u64 {
        self.song(song).map_or(0, |entry| {
            first_frame_to_encode(self.supply_view(frames), entry)
        })
    }

    /// The songs whose encodings cannot deliver the frame that is needed next; see [`Supplier::unsuitable`].
    pub fn unsuitable_encodings(&self, frames: &dyn Frames) -> Vec<(EntryId, TrackId)> {
        let view = self.supply_view(frames);
        self.ctx.supplier.unsuitable(view)
    }

    /// Starts an encoding of one of this node's songs, and returns the id under which to store its packets.
    pub fn begin_encoding(&mut self, song: EntryId) -> Option<TrackId> {
        self.begin_encoding_at(song, 0)
    }

    /// Like [`Node::begin_encoding`], for an encoding that begins at [`Node::first_frame_to_encode`].
    pub fn begin_encoding_at(&mut self, song: EntryId, first: u64) -> Option<TrackId> {
        self.ctx.timers.is_due = true;
        self.ctx.supplier.begin(
            &self.ctx.session.plan,
            song,
            first,
            self.ctx.flaws.has(Flaw::ReusesEncodingId),
        )
    }

    /// Records the progress of an encoding.
    pub fn handle_encoder(&mut self, encoding: TrackId, event: EncoderEvent) {
        self.ctx
            .supplier
            .handle_encoder(&self.ctx.session.plan, encoding, event);
        self.ctx.timers.is_due = true;
    }

    /// Reports that an encoding has more packets.
    pub fn handle_packets(&mut self) {
        self.ctx.timers.is_due = true;
    }

    /// The number of frames that are ready up to the end of this encoding; see [`Supplier::ready_to`].
    pub fn ready_to(&self, encoding: TrackId, frames: &dyn Frames) -> Option<u64> {
        self.ctx
            .supplier
            .ready_to(self.supply_view(frames), encoding)
    }

    /// The number of this node's frames that are ready without a gap; see [`Supplier::ready_ahead`].
    pub fn ready_ahead(&self, frames: &dyn Frames) -> u64 {
        self.ctx.supplier.ready_ahead(self.supply_view(frames))
    }

    /// The song and encoding with which a loop starts again after `last`; see [`Supplier::lap_after`].
    pub fn lap_after(&self, last: TrackId) -> Option<(EntryId, TrackId)> {
        self.ctx.supplier.lap_after(&self.ctx.session.plan, last)
    }

    /// Whether one of this node's songs is still to be encoded, or is being encoded.
    pub fn has_to_encode(&self) -> bool {
        self.ctx
            .supplier
            .has_to_encode(&self.ctx.session.plan, self.play_position())
    }

    /// Keeps all of this node's upcoming songs in memory; see [`Supplier::keep_upcoming`].
    pub(crate) fn keep_upcoming(&mut self, keeps: bool) {
        self.ctx.supplier.keep_upcoming(keeps);
    }

    /// Whether this node has left songs unencoded for lack of room.
    pub fn has_stopped_encoding(&self) -> bool {
        self.ctx.supplier.has_stopped_encoding()
    }

    /// Stops the encoding of further songs, because this node is leaving and has no room for them.
    pub(crate) fn stop_encoding(&mut self) {
        self.ctx.supplier.stop_encoding();
    }

    /// The encodings that can be dropped; see [`Supplier::dispensable`]. Report each dropped one with [`EncoderEvent::Dropped`].
    pub fn dispensable(&self, can_encode: impl Fn(EntryId) -> bool) -> Vec<TrackId> {
        self.ctx
            .supplier
            .dispensable(&self.ctx.session.plan, self.play_position(), can_encode)
    }

    /// Sends this follower's proposal, or founds a station for a listener's songs. Returns the next deadline.
    pub(super) fn tick_supplier(&mut self) -> Option<Instant> {
        // An undo can give songs back to a node that has brought none to this station.
        let me = self.ctx.config.node;
        if self
            .ctx
            .session
            .plan
            .queue()
            .pick_owners()
            .any(|owner| owner == me)
        {
            self.ctx.supplier.follow_queue();
        }
        let follower = match &self.role {
            Role::Waiting(_)
                if self.ctx.when_off_air != WhenOffAir::Leaves
                    && (self.ctx.expects_sound
                        || self.ctx.supplier.has_unplayed()
                        || self.ctx.awaits_undo()) =>
            {
                return self.found_when_due();
            }
            Role::Following(follower)
                if self.ctx.config.sends
                    || self.ctx.supplier.is_active()
                    || self.ctx.supplier.has_lent()
                    || self.ctx.supplier.has_rescued() =>
            {
                follower
            }
            _ => return None,
        };
        let is_in_step = self
            .ctx
            .session
            .sync
            .is_in_step(&self.ctx.session.plan, follower.term);
        let Some(to) = follower.http.filter(|_| is_in_step) else {
            let has_plan = follower.follows_itself(&self.ctx);
            self.decide_songs();
            return self.warn_if_stuck(has_plan);
        };
        if let Some(proposal) = self
            .ctx
            .with_supplier(self.supply_context(), Supplier::poll_proposal)
        {
            let bytes = proposal.to_bytes();
            self.ctx
                .outputs
                .push_back(NodeOutput::Propose { to, bytes });
        }
        [self.warn_if_stuck(true), self.ctx.supplier.poll_timeout()]
            .into_iter()
            .flatten()
            .min()
    }

    /// Lets a founder start to encode at once, since there is no queue in which to look for its songs from an earlier run.
    pub(super) fn decide_songs(&mut self) {
        if self.is_founding() && self.ctx.founding_hold == Hold::Free || self.is_candidate_founder()
        {
            self.ctx
                .with_supplier(self.supply_context(), Supplier::decide);
        }
    }

    fn supply_view<'a>(&'a self, frames: &'a dyn Frames) -> (&'a Plan, FrameIndex, &'a dyn Frames) {
        (&self.ctx.session.plan, self.play_position(), frames)
    }

    /// Warns once if the leader cannot be reached, or cannot copy this node's songs. Returns when that warning is due.
    fn warn_if_stuck(&mut self, has_plan: bool) -> Option<Instant> {
        let is_uncopied = self.ctx.supplier.has_uncopied(&self.ctx.session.plan);
        let is_stuck = is_uncopied
            || !has_plan
                && (self.ctx.expects_sound || self.ctx.supplier.is_adding())
                && !self.ctx.session.sync.is_loading();
        let since = match self.ctx.warned.proposal {
            ProposalWarning::Reported => return None,
            _ if !is_stuck => {
                self.ctx.warned.proposal = ProposalWarning::NotNeeded;
                return None;
            }
            ProposalWarning::NotNeeded => self.ctx.now,
            ProposalWarning::PendingSince(since) => since,
        };
        if self.ctx.now < since + WARN_AFTER {
            self.ctx.warned.proposal = ProposalWarning::PendingSince(since);
            return Some(since + WARN_AFTER);
        }
        self.ctx.warned.proposal = ProposalWarning::Reported;
        let leader = self.leader_name();
        let port = self.ctx.config.http_port;
        let why = match self.leader_api() {
            _ if is_uncopied => format!("{leader} cannot copy it. To play it sooner, open TCP port {port} in this computer's firewall and send it again"),
            _ if self.is_behind_bridge() => "that station reaches this network through a bridge. To play it sooner, send it on the other network".into(),
            Some(api) => format!(
                "this computer cannot reach {leader} to add it. To play it sooner, open TCP port {} in that computer's firewall",
                api.port()
            ),
            None => format!("this computer cannot reach {leader} to add it. To play it sooner, start {leader} without --http"),
        };
        self.ctx.emit(Event::Warning(format!(
            "your music waits until the music from {leader} ends, because {why}"
        )));
        None
    }

    /// Founds a station for a waiting listener's songs. If it is too early for that, returns the deadline.
    fn found_when_due(&mut self) -> Option<Instant> {
        if self.ctx.now < self.ctx.timers.found_at {
            return Some(self.ctx.timers.found_at);
        }
        self.found_station(self.ctx.now);
        None
    }
}

impl NodeContext {
    pub(super) fn with_supplier<T>(
        &mut self,
        context: SupplyContext,
        step: impl FnOnce(&mut Supplier, Situation<'_>) -> T,
    ) -> T {
        let SupplyContext {
            position,
            leader_api,
            leads,
            ..
        } = context;
        let peers = Peers {
            me: self.config.node,
            roster: &self.session.roster,
            leader_api,
            now: self.now,
        };
        let leaves = self.departure.is_requested && context.leader.is_some() && !leads;
        let result = step(
            &mut self.supplier,
            Situation {
                plan: &self.session.plan,
                position,
                peers,
                leads,
                leaves,
            },
        );
        while let Some(notice) = self.supplier.poll_notice() {
            self.emit(match notice {
                Notice::Renamed(from, to) => Event::Renamed { from, to },
                Notice::Resumed => Event::Found,
            });
        }
        result
    }
}
