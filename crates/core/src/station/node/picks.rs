//! The node's interface for picks and undo, and its behaviour between stations, which it must outlast to accept picks.

use super::Node;
use super::roles::Role;
use crate::station::queue::{Entry, EntryId, Place, Presence, SharedEntry};
use crate::station::released;
use crate::station::undo::History;
use lanradio_wire::NodeId;

/// What a node does when it has no station.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum WhenOffAir {
    /// A sender leaves.
    #[default]
    Leaves,
    /// A listener waits for its player to tune in, or for songs to found a station with.
    Listens,
    /// A node without a player to choose a station waits too, and joins the first that it hears.
    Joins,
}

impl Node {
    /// Makes this node wait when it has no station, and join the next one by itself.
    pub(crate) fn join_any_station(&mut self) {
        self.when_off_air = WhenOffAir::Joins;
    }

    /// The owners of picks that are gone. None while this node cannot adopt them.
    pub fn absent_pick_owners(&self) -> impl Iterator<Item = NodeId> {
        let plan = &self.session.plan;
        let roster = &self.session.roster;
        let is_absent = move |owner: &NodeId| {
            let is_known = plan.queue().presence(*owner) == Presence::Gone
                || roster.get(*owner).is_some()
                || !roster.is_incomplete(self.latest);
            is_known && self.peers().has_dropped_out(*owner)
        };
        let can_adopt = plan.has_whole_queue()
            && !released::bars_other_owners(plan)
            && matches!(self.role, Role::Leading(_) | Role::Following(_))
            && !self.departs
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
        self.supplier.adopt(pick, keeps_packets);
        self.timers.is_due = true;
    }

    /// Whether another pick can be adopted or marked as missing now.
    pub fn has_room_for_updates(&self) -> bool {
        self.supplier.has_room_for_updates()
    }

    /// Leaves this node's picks to other nodes; see [`Supplier::leave_picks`](crate::station::supplier::Supplier::leave_picks).
    pub(crate) fn leave_picks(&mut self) {
        self.supplier.leave_picks();
    }

    /// Whether the leader has yet to move added songs from the end of the queue to their places.
    pub fn is_placing(&self) -> bool {
        self.supplier
            .released
            .is_placing(&self.session.plan, self.is_asking())
    }

    /// The song that this node is about to add right after `song`.
    pub fn added_after(&self, song: EntryId) -> Option<&SharedEntry> {
        self.supplier.added_after(song)
    }

    /// The songs that users have recently removed, in this station or an earlier one.
    pub fn history(&self) -> &History {
        &self.history
    }

    /// Takes the latest edit off the history, because this node restores its songs.
    pub(crate) fn begin_undo(&mut self) {
        self.history.pop(self.latest);
    }

    /// Puts a removed song back; see [`Supplier::restore`](crate::station::supplier::Supplier::restore).
    pub(crate) fn restore_song(&mut self, entry: Entry, place: Place) {
        self.supplier.restore(entry, place);
        self.timers.is_due = true;
    }

    /// Removes entries of any owner; see [`Supplier::remove_songs`](crate::station::supplier::Supplier::remove_songs).
    pub(crate) fn remove_songs(&mut self, ids: impl IntoIterator<Item = EntryId>) {
        self.supplier.remove_songs(ids);
        self.timers.is_due = true;
    }

    /// Makes this node keep a copy of its station's queue, even if it is not a standby.
    pub(crate) fn follow_queue(&mut self) {
        self.timers.is_due |= self.supplier.follow_queue();
    }

    /// Moves the removals that the plan has seen into the history.
    pub(super) fn record_edits(&mut self) {
        let edits = self.session.plan.take_edits();
        let plan = &self.session.plan;
        let heard = plan.music_at(self.heard());
        self.history
            .handle_edits(edits, plan.queue(), heard, self.latest);
    }
}
