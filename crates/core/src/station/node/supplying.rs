//! The node's side of `station::supplier`: the interface for sources and encoders, and the delivery of proposals.

use std::time::Duration;

use super::picks::WhenOffAir;
use super::resuming::Hold;
use super::roles::Role;
use super::{Event, Frames, Node, Output};
use crate::station::flaws::Flaw;
use crate::station::plan::Plan;
use crate::station::queue::{EntryId, MAX_PROPOSED, Op, Proposal};
use crate::station::released;
use crate::station::replication::Peers;
use crate::station::supplier::{EncoderEvent, Job, NewSong, Notice, Situation, Supplier};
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
        self.supplier.add(&NewSong {
            source: song.source.filter(|_| !self.has(Flaw::RestartAddsAgain)),
            is_listed: song.is_listed && !self.has(Flaw::ClearKeepsListing),
            ..song.clone()
        });
        self.decide_songs();
        self.timers.is_due = true;
    }

    /// Whether another song can be added now. A long list is added as the leader takes it, and as the queue has room.
    pub fn has_room_for_songs(&self) -> bool {
        self.supplier.has_room()
    }

    /// Sets whether more songs will come from here. The station does not end while they may. A sender starts with `true`.
    pub fn set_listing(&mut self, is_listing: bool) {
        self.timers.is_due |= self.supplier.set_listing(is_listing);
    }

    /// Makes this node's songs replace those of senders that are gone.
    pub fn replace_lists(&mut self) {
        self.supplier.replace_lists();
    }

    /// Takes one of this node's songs out of the queue, because it cannot be played.
    pub fn withdraw_song(&mut self, song: EntryId) {
        self.supplier.withdraw(song);
        self.timers.is_due = true;
    }

    /// Marks a song's file as missing, which ends its encoding, or as present again.
    pub fn set_song_missing(&mut self, song: EntryId, is_missing: bool) {
        self.supplier.set_missing(song, is_missing);
        self.timers.is_due = true;
    }

    /// Whether a song that was added here is in the queue, or on its way there.
    pub fn supplies(&self, song: EntryId) -> bool {
        self.supplier.supplies(&self.session.plan, song)
    }

    /// The next song of the queue, or of the `fallback`, to encode; see [`Supplier::next_job`].
    pub fn next_to_encode(
        &self,
        frames: &dyn Frames,
        fallback: bool,
        is_read: impl Fn(TrackId) -> bool,
    ) -> Option<Job> {
        self.supplier
            .next_job(self.supply_view(frames), fallback, is_read)
    }

    /// Starts an encoding of one of this node's songs, and returns the id under which to store its packets.
    pub fn begin_encoding(&mut self, song: EntryId) -> Option<TrackId> {
        self.timers.is_due = true;
        self.supplier.begin(
            &self.session.plan,
            song,
            self.flaws.has(Flaw::ReusesEncodingId),
        )
    }

    /// Records the progress of an encoding.
    pub fn handle_encoder(&mut self, encoding: TrackId, event: EncoderEvent) {
        self.supplier
            .handle_encoder(&self.session.plan, encoding, event);
        self.timers.is_due = true;
    }

    /// Reports that an encoding has more packets.
    pub fn handle_packets(&mut self) {
        self.timers.is_due = true;
    }

    /// The number of frames that are ready up to the end of this encoding; see [`Supplier::ready_to`].
    pub fn ready_to(&self, encoding: TrackId, frames: &dyn Frames) -> Option<u64> {
        self.supplier.ready_to(self.supply_view(frames), encoding)
    }

    /// The number of this node's frames that are ready without a gap; see [`Supplier::ready_ahead`].
    pub fn ready_ahead(&self, frames: &dyn Frames) -> u64 {
        self.supplier.ready_ahead(self.supply_view(frames))
    }

    /// The song and encoding with which a loop starts again after `last`; see [`Supplier::lap_after`].
    pub fn lap_after(&self, last: TrackId) -> Option<(EntryId, TrackId)> {
        self.supplier.lap_after(&self.session.plan, last)
    }

    /// Whether one of this node's songs is still to be encoded, or is being encoded.
    pub fn has_to_encode(&self) -> bool {
        self.supplier
            .has_to_encode(&self.session.plan, self.play_position())
    }

    /// Stops the encoding of further songs, because this node is leaving and has no room for them.
    pub(crate) fn stop_encoding(&mut self) {
        self.supplier.stop_encoding();
    }

    /// The encodings that can be dropped; see [`Supplier::dispensable`]. Report each dropped one with [`EncoderEvent::Dropped`].
    pub fn dispensable(&self, can_encode: impl Fn(EntryId) -> bool) -> Vec<TrackId> {
        self.supplier
            .dispensable(&self.session.plan, self.play_position(), can_encode)
    }

    /// Passes this leader's own proposal to its planner.
    pub(super) fn propose_to_self(&mut self) {
        if matches!(self.role, Role::Leading(_))
            && !self.is_handing_over()
            && let Some(proposal) = self.poll_proposal()
            && let Role::Leading(leader) = &mut self.role
        {
            let weight: usize = proposal.ops.iter().map(Op::weight).sum();
            self.timers.is_due |= weight >= MAX_PROPOSED; // more may be waiting
            // The supplier repeats a proposal that is refused.
            let _ = leader.planner.handle_proposal(proposal);
        }
    }

    /// Sends this follower's proposal, or founds a station for a listener's songs. Returns the next deadline.
    pub(super) fn tick_supplier(&mut self) -> Option<Instant> {
        let following = match &self.role {
            Role::Waiting { .. }
                if self.when_off_air != WhenOffAir::Leaves
                    && (self.stays || self.supplier.has_unplayed()) =>
            {
                return self.found_when_due();
            }
            Role::Following(following)
                if self.config.sends
                    || self.supplier.is_active()
                    || self.supplier.has_lent()
                    || self.supplier.has_rescued() =>
            {
                following
            }
            _ => return None,
        };
        let is_in_step = self
            .session
            .sync
            .is_in_step(&self.session.plan, following.term);
        let Some(to) = following.http.filter(|_| is_in_step) else {
            self.decide_songs();
            return self.warn_if_stuck(self.follows_itself());
        };
        if let Some(proposal) = self.poll_proposal() {
            let (format, bytes) = released::encode_proposal(&proposal, &self.session.plan);
            self.outputs
                .push_back(Output::Propose { to, format, bytes });
        }
        let current = self.current_song().and_then(|(current, _)| current.song());
        if !self.is_asking()
            && let Some(change) = self
                .supplier
                .released
                .poll_move(self.session.plan.queue(), current)
        {
            let number = self.random.bits();
            self.handle_command(number, change, self.latest);
        }
        [self.warn_if_stuck(true), self.supplier.poll_timeout()]
            .into_iter()
            .flatten()
            .min()
    }

    /// Lets a founder start to encode at once, since there is no queue in which to look for its songs from an earlier run.
    pub(super) fn decide_songs(&mut self) {
        if self.is_founding() && self.hold == Hold::Free || self.is_candidate_founder() {
            self.with_supplier(Supplier::decide);
        }
    }

    fn poll_proposal(&mut self) -> Option<Proposal> {
        self.with_supplier(Supplier::poll_proposal)
    }

    fn with_supplier<T>(&mut self, step: impl FnOnce(&mut Supplier, Situation<'_>) -> T) -> T {
        let position = self.play_position();
        let leader_api = self.leader_api();
        let leads = self.term().is_some();
        let peers = Peers {
            me: self.config.node,
            roster: &self.session.roster,
            leader_api,
            now: self.latest,
        };
        let leaves = self.is_leaving() && !leads;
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
            self.tell(match notice {
                Notice::Renamed(from, to) => Event::Renamed { from, to },
                Notice::Resumed => Event::Found,
                Notice::NotReplaced => {
                    Event::Warning(released::not_replaced_warning(self.leader_name()))
                }
            });
        }
        result
    }

    fn supply_view<'a>(&'a self, frames: &'a dyn Frames) -> (&'a Plan, FrameIndex, &'a dyn Frames) {
        (&self.session.plan, self.play_position(), frames)
    }

    /// Warns once if the leader cannot be reached, or cannot copy this node's songs. Returns when that warning is due.
    fn warn_if_stuck(&mut self, has_plan: bool) -> Option<Instant> {
        let is_uncopied = self.supplier.has_uncopied(&self.session.plan);
        let is_stuck = is_uncopied
            || !has_plan
                && (self.stays || self.supplier.is_adding())
                && !self.session.sync.is_loading();
        let since = match self.proposal_warning {
            ProposalWarning::Reported => return None,
            _ if !is_stuck => {
                self.proposal_warning = ProposalWarning::NotNeeded;
                return None;
            }
            ProposalWarning::NotNeeded => self.latest,
            ProposalWarning::PendingSince(since) => since,
        };
        if self.latest < since + WARN_AFTER {
            self.proposal_warning = ProposalWarning::PendingSince(since);
            return Some(since + WARN_AFTER);
        }
        self.proposal_warning = ProposalWarning::Reported;
        let leader = self.leader_name();
        let port = self.config.http_port;
        let why = match self.leader_api() {
            _ if is_uncopied => format!("{leader} cannot copy it. To play it sooner, open TCP port {port} in this computer's firewall and send it again"),
            _ if self.is_behind_bridge() => "that station reaches this network through a bridge. To play it sooner, send it on the other network".into(),
            Some(api) => format!(
                "this computer cannot reach {leader} to add it. To play it sooner, open TCP port {} in that computer's firewall",
                api.port()
            ),
            None => format!("this computer cannot reach {leader} to add it. To play it sooner, start {leader} without --http"),
        };
        self.tell(Event::Warning(format!(
            "your music waits until the music from {leader} ends, because {why}"
        )));
        None
    }
}
