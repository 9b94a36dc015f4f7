//! Departure of a node that has added songs. It can leave once they have been played, or other nodes hold them.

use std::time::Duration;

use super::roles::Role;
use super::{Frames, HEARTBEAT, Node};
use crate::station::queue::{EntryId, SharedEntry};
use lanradio_wire::FRAME;
use lanradio_wire::ids::FRAME_MICROS;

/// How long a leaving node waits for a new leader's first heartbeat. That is enough for heavy loss, or for another takeover.
const FIRST_HEARTBEAT_TIMEOUT: Duration = Duration::from_secs(2);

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
        let roster = &self.session.roster;
        match &self.role {
            Role::Following(following) => {
                // A leader that has missed a heartbeat may be dead, and may have been the only holder.
                let doubtful =
                    usize::from(self.latest.since(following.heard_at) > HEARTBEAT + FRAME);
                self.session.plan.has_whole_queue()
                    && !self.supplier.has_unplayed()
                    && !self.has_to_encode()
                    && self
                        .own_encoded()
                        .all(|entry| self.session.holdings.holders(entry) > doubtful)
            }
            Role::Leading(_) => roster
                .heirs()
                .iter()
                .any(|heir| self.could_take_over(*heir)),
            _ => false,
        }
    }

    /// How many other nodes hold all of one of this node's songs.
    pub fn holders_of(&self, song: EntryId) -> usize {
        self.session
            .plan
            .queue()
            .get(song)
            .map_or(0, |entry| self.session.holdings.holders(entry))
    }

    /// The length of this node's encoded songs that no other node holds in full.
    pub fn unsafe_music(&self, frames: &dyn Frames) -> Duration {
        let alone = self
            .own_encoded()
            .filter(|entry| self.session.holdings.holders(entry) == 0);
        let lengths = alone.map(|entry| entry.frames().unwrap_or(frames.end(entry.encoding)));
        Duration::from_micros(lengths.sum::<u64>().saturating_mul(FRAME_MICROS))
    }

    /// Makes this follower leave as soon as its songs are safe. A second call makes it leave at once.
    pub(super) fn depart(&mut self) {
        let is_again = std::mem::replace(&mut self.departs, true);
        if is_again || self.relieved.is_some() || !self.has_unsafe_songs() {
            self.become_gone();
        }
    }

    /// Continues a requested departure: a follower leaves once its songs are safe, and a node that was elected meanwhile hands over.
    pub(super) fn tick_departure(&mut self) {
        match &self.role {
            _ if !self.departs => {}
            Role::Following(_) if !self.has_unsafe_songs() => self.become_gone(),
            Role::Leading(leader) if leader.leaving.is_none() => self.leave(),
            _ => {}
        }
    }

    pub(super) fn has_own_songs_left(&self) -> bool {
        self.stays
            || self
                .supplier
                .has_songs_to_come(&self.session.plan, self.play_position())
    }

    /// Whether this follower has songs that other nodes still need to copy, and are able to.
    fn has_unsafe_songs(&self) -> bool {
        let can_copy = self.config.http_port != 0 && self.leader_may_have_api();
        can_copy
            && (self.supplier.is_adding() || self.supplier.is_active() && !self.is_dispensable())
    }

    /// Whether the leader has a node API, or may have one. Only heartbeats announce it, and a new leader's frames can arrive first.
    fn leader_may_have_api(&self) -> bool {
        match &self.role {
            Role::Following(following) if following.addr.is_none() => {
                self.latest.since(following.started_at) < FIRST_HEARTBEAT_TIMEOUT
            }
            _ => self.leader_api().is_some(),
        }
    }

    fn own_encoded(&self) -> impl Iterator<Item = &SharedEntry> {
        let plan = &self.session.plan;
        let me = self.config.node;
        let position = self.play_position();
        let adopted = plan
            .queue()
            .encoded()
            .filter(move |entry| entry.owner == me && !entry.is_encoded_by(me));
        let own = self.supplier.encodings().chain(adopted);
        own.filter(move |entry| {
            !plan.queue().knows(entry.id) || plan.is_to_come(entry.id, position)
        })
    }
}
