//! The node's interface for picks, and its behaviour between stations, which it must outlast to accept picks.

use super::Node;
use super::roles::Role;
use super::waiting::WhenOffAir;
use crate::station::queue::{EntryId, Presence, SharedEntry};
use lanradio_wire::NodeId;
use lanradio_wire::TrackId;

impl Node {
    /// Makes this node wait when it has no station, and join the next one by itself.
    pub(crate) fn join_any_station(&mut self) {
        self.ctx.when_off_air = WhenOffAir::Joins;
    }

    /// The owners of picks that are gone. None while this node cannot adopt them.
    pub fn absent_pick_owners(&self) -> impl Iterator<Item = NodeId> {
        let plan = &self.ctx.session.plan;
        let roster = &self.ctx.session.roster;
        let is_absent = move |owner: &NodeId| {
            let is_known = plan.queue().presence(*owner) == Presence::Gone
                || roster.get(*owner).is_some()
                || !roster.is_incomplete(self.ctx.now);
            is_known && self.peers().has_dropped_out(*owner)
        };
        let can_adopt = plan.has_whole_queue()
            && matches!(self.role, Role::Leading(_) | Role::Following(_))
            && !self.ctx.departure.is_requested
            && !self.is_leaving();
        plan.queue()
            .pick_owners()
            .take_while(move |_| can_adopt)
            .filter(is_absent)
    }

    /// Whether a node is this one, or takes part in its station.
    pub fn is_present(&self, node: NodeId) -> bool {
        !self.peers().has_dropped_out(node)
    }

    /// Offers to take over a pick whose owner is gone; see [`Supplier::adopt`](crate::station::supplier::Supplier::adopt).
    pub(crate) fn adopt_pick(&mut self, pick: EntryId, keeps_packets: bool) {
        self.ctx.supplier.adopt(pick, keeps_packets);
        self.ctx.timers.is_due = true;
    }

    /// Whether another pick can be adopted or marked as missing now.
    pub fn has_room_for_updates(&self) -> bool {
        self.ctx.supplier.has_room_for_updates()
    }

    /// Leaves this node's picks to other nodes; see [`Supplier::leave_picks`](crate::station::supplier::Supplier::leave_picks).
    pub(crate) fn leave_picks(&mut self) {
        self.ctx.supplier.leave_picks();
    }

    /// The songs before and after this one; see [`Supplier::neighbours`](crate::station::supplier::Supplier::neighbours).
    pub fn neighbours(&self, song: &SharedEntry) -> [Option<&SharedEntry>; 2] {
        self.ctx.supplier.neighbours(&self.ctx.session.plan, song)
    }

    /// The songs whose encodings do not meet the preceding track of their album; see
    /// [`Supplier::stepped`](crate::station::supplier::Supplier::stepped).
    pub fn stepped_encodings(&self) -> Vec<(EntryId, TrackId)> {
        let plan = &self.ctx.session.plan;
        self.ctx.supplier.stepped(plan, self.play_position())
    }

    /// Makes this node keep a copy of its station's queue, even if it is not a standby.
    pub(crate) fn follow_queue(&mut self) {
        self.ctx.timers.is_due |= self.ctx.supplier.follow_queue();
    }
}
