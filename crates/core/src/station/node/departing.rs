//! Departure of a node that has added songs. It can leave once they have been played, or other nodes hold them.

use std::collections::BTreeSet;
use std::time::Duration;

use super::copy_progress::{CopyProgress, Served};
use super::roles::Role;
use super::{Frames, HEARTBEAT, Node, NodeContext};
use crate::station::queue::{EntryId, SharedEntry};
use lanradio_wire::election::Offer;
use lanradio_wire::ids::FRAME_MICROS;
use lanradio_wire::time::Instant;
use lanradio_wire::{FRAME, NodeId};

/// How long a leaving node waits for a new leader's first heartbeat. That is enough for heavy loss, or for another takeover.
const FIRST_HEARTBEAT_TIMEOUT: Duration = Duration::from_secs(2);

/// The old leader leaves once it has heard this many frames from its successor.
const HEARD_FRAMES: u64 = 10;
/// The old leader leaves after this time in any case.
const STAY: Duration = Duration::from_secs(1);

/// How far a node has got with leaving.
#[derive(Debug, Default)]
pub(super) struct Departure {
    /// The node leaves as soon as its songs are safe or its station has ended. It may still be elected meanwhile.
    pub(super) is_requested: bool,
    /// The node hands over even to an heir that lacks some of the music.
    pub(super) has_stopped_waiting: bool,
    /// Set after this node has handed over in order to leave. It then leaves, whatever its role becomes meanwhile.
    pub(super) relieved: Option<Relieved>,
    pub(super) served: Served,
    /// The nodes that could copy this node's songs when it began to leave, except those that have said goodbye. The roster forgets them
    /// within seconds of an outage.
    copiers: BTreeSet<NodeId>,
    /// The state of the copies when the node left, if they were incomplete.
    left_behind: Option<CopyProgress>,
}

/// A leader that has handed over.
#[derive(Clone, Copy, Debug)]
pub(super) struct Relieved {
    offer: Offer,
    until: Instant,
}

impl Relieved {
    pub(super) fn new(offer: Offer, now: Instant) -> Relieved {
        Relieved {
            offer,
            until: now + STAY,
        }
    }
}

impl Node {
    /// Whether another node leads, and has played all of this node's songs.
    pub fn has_followed_to_own_end(&self) -> bool {
        matches!(self.role, Role::Following(_)) && !self.has_own_songs_left()
    }

    /// Whether this node leads, all of its songs are over, and the station could continue without it.
    pub fn has_led_to_own_end(&self) -> bool {
        matches!(self.role, Role::Leading(_)) && !self.has_own_songs_left() && self.is_dispensable()
    }

    /// Whether all of this node's songs are in the queue, and play on if it leaves now.
    pub fn is_dispensable(&self) -> bool {
        let roster = &self.ctx.session.roster;
        match &self.role {
            Role::Following(follower) => {
                // A leader that has missed a heartbeat may be dead, and may have been the only holder.
                let doubtful =
                    usize::from(self.ctx.now.since(follower.heard_at) > HEARTBEAT + FRAME);
                self.ctx.session.plan.has_whole_queue()
                    && !self.ctx.supplier.has_unplayed()
                    && !self.has_to_encode()
                    && self
                        .own_encoded()
                        .all(|entry| self.ctx.session.holdings.holders(entry) > doubtful)
            }
            Role::Leading(leader) => roster
                .heirs()
                .iter()
                .any(|heir| leader.could_take_over(&self.ctx, *heir)),
            _ => false,
        }
    }

    /// How many other nodes hold all of one of this node's songs.
    pub fn holders_of(&self, song: EntryId) -> usize {
        self.ctx
            .session
            .plan
            .queue()
            .get(song)
            .map_or(0, |entry| self.ctx.session.holdings.holders(entry))
    }

    /// The length of this node's encoded songs that no other node holds in full.
    pub fn uncopied_music(&self, frames: &dyn Frames) -> Duration {
        let alone = self
            .own_encoded()
            .filter(|entry| self.ctx.session.holdings.holders(entry) == 0);
        let lengths = alone.map(|entry| entry.frames().unwrap_or(frames.end(entry.encoding)));
        Duration::from_micros(lengths.sum::<u64>().saturating_mul(FRAME_MICROS))
    }

    /// Makes a leaving node give up on the copies that others still lack. A leader hands over to any eligible heir. If there is none, or
    /// on a second call, it ends the station.
    pub(crate) fn stop_waiting(&mut self) {
        let is_again = std::mem::replace(&mut self.ctx.departure.has_stopped_waiting, true);
        let hands_over = !is_again && self.term().is_some() && self.is_dispensable();
        if !hands_over {
            self.handle_leave(self.ctx.now);
        }
        self.ctx.timers.is_due = true;
    }

    /// The state of the copies, if this node has left a station that continues or could have, before all of its songs were copied.
    pub fn left_behind(&self) -> Option<CopyProgress> {
        self.ctx.departure.left_behind
    }

    /// Handles another node's Goodbye message. That node is no longer worth waiting for.
    pub(crate) fn handle_goodbye(&mut self, node: NodeId) {
        self.ctx.session.roster.handle_goodbye(node);
        self.ctx.departure.copiers.remove(&node);
    }

    /// Remembers the standbys and the leader, if this node is beginning to leave.
    pub(super) fn note_copiers(&mut self) {
        if self.ctx.departure.is_requested || self.is_leaving() {
            return;
        }
        let roster = &self.ctx.session.roster;
        let leader = self.leader_api().and(self.leader()).map(|(id, _)| id);
        let copiers = roster.peers().filter(|(id, peer)| {
            (peer.readiness.standby || leader == Some(*id)) && roster.is_alive(*id, self.ctx.now)
        });
        self.ctx.departure.copiers = copiers.map(|(id, _)| id).collect();
    }

    /// Records the songs that are lost if this node leaves now. Call it before the role ends, because the position ends with it.
    pub(super) fn note_left_behind(&mut self) {
        let progress = self.copy_progress();
        let is_incomplete = progress.copied < progress.songs && !self.is_dispensable();
        self.ctx.departure.left_behind = is_incomplete.then_some(progress);
    }

    /// Makes this follower leave as soon as its songs are safe. A second call makes it leave at once.
    pub(super) fn depart(&mut self) {
        let is_again = std::mem::replace(&mut self.ctx.departure.is_requested, true);
        if self.ctx.departure.relieved.is_some() {
            self.become_gone();
        } else if is_again || !self.has_uncopied_songs() {
            self.note_left_behind();
            self.become_gone();
        }
    }

    /// Continues a requested departure: a follower leaves once its songs are safe, and a node that was elected meanwhile hands over.
    pub(super) fn tick_departure(&mut self) {
        self.review_served();
        match &self.role {
            _ if !self.ctx.departure.is_requested => {}
            Role::Following(_) if !self.has_uncopied_songs() => self.depart(),
            Role::Leading(leader) if leader.leaving.is_none() => self.handle_leave(self.ctx.now),
            _ => {}
        }
    }

    fn has_own_songs_left(&self) -> bool {
        self.ctx.expects_sound
            || self
                .ctx
                .supplier
                .has_songs_to_come(&self.ctx.session.plan, self.play_position())
    }

    /// Whether this follower has songs that other nodes still need to copy, and are able to.
    fn has_uncopied_songs(&self) -> bool {
        let can_copy = self.ctx.config.http_port != 0 && self.leader_may_have_api();
        can_copy
            && (self.ctx.supplier.is_adding()
                || self.ctx.supplier.is_active() && !self.is_dispensable())
    }

    /// Whether the leader has a node API, or may have one. Only heartbeats announce it, and a new leader's frames can arrive first.
    fn leader_may_have_api(&self) -> bool {
        match &self.role {
            Role::Following(follower) if follower.addr.is_none() => {
                self.ctx.awaits_copiers()
                    || self.ctx.now.since(follower.started_at) < FIRST_HEARTBEAT_TIMEOUT
            }
            _ => self.leader_api().is_some(),
        }
    }

    fn own_encoded(&self) -> impl Iterator<Item = &SharedEntry> {
        let plan = &self.ctx.session.plan;
        let me = self.ctx.config.node;
        let position = self.play_position();
        let adopted = plan
            .queue()
            .encoded()
            .filter(move |entry| entry.owner == me && !entry.is_encoded_by(me));
        let own = self.ctx.supplier.encodings().chain(adopted);
        own.filter(move |entry| {
            !plan.queue().knows(entry.id) || plan.is_to_come(entry.id, position)
        })
    }

    /// Whether this node is waiting to leave: as a leader for an heir that can take over, or as a follower until its songs are safe.
    pub fn is_leaving(&self) -> bool {
        let departs = self.ctx.departure.is_requested && matches!(self.role, Role::Following(_));
        departs || self.role.leader().is_some_and(|leader| leader.leaves())
    }

    /// Whether this node has handed over, and is staying briefly to cover for its successor.
    pub fn is_relieved(&self) -> bool {
        self.ctx.departure.relieved.is_some()
    }

    /// Makes a relieved leader leave once its successor is on air. Returns the next deadline.
    pub(super) fn tick_relieved(&mut self) -> Option<Instant> {
        let Relieved { offer, until } = self.ctx.departure.relieved?;
        let is_on_air = self.role.follower().is_none_or(|follower| {
            let leader = follower.term.leader;
            let has_sent_enough = follower.highest() >= Some(offer.first.plus(HEARD_FRAMES - 1));
            leader.short() == offer.successor.short() && has_sent_enough
                || leader == offer.successor && follower.is_idle
        });
        if is_on_air || self.ctx.now >= until {
            self.become_gone();
            return None;
        }
        Some(until)
    }
}

impl NodeContext {
    /// Whether this leaving node has brought songs, and waits for nodes that may only be out of reach. [`Node::stop_waiting`] ends that.
    pub(super) fn awaits_copiers(&self) -> bool {
        let departure = &self.departure;
        self.supplier.is_active() && !departure.copiers.is_empty() && !departure.has_stopped_waiting
    }
}
