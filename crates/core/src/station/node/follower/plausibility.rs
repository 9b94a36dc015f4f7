//! A follower's checks of whether a heartbeat or a frame can come from its leader. `station::plausibility` keeps the evidence.

use std::net::SocketAddr;

use super::Follower;
use crate::station::node::{HORIZON_FRAMES, NodeContext};
use crate::station::plausibility::{EARLY, Order};
use lanradio_wire::control::Heartbeat;
use lanradio_wire::time::Instant;
use lanradio_wire::{FrameIndex, Slot};

impl Follower {
    /// Checks a heartbeat of the followed term. Returns true if it is plausible and the newest.
    pub(super) fn check_heartbeat(
        &mut self,
        ctx: &mut NodeContext,
        from: SocketAddr,
        beat: &Heartbeat,
        arrived: Instant,
    ) -> bool {
        // Bridges take over from each other, and repairing the gap cannot wait for a second heartbeat.
        let may_move = self.is_bridged && beat.succession.is_bridged;
        let has_moved = self.addr != Some(from) && !may_move;
        let arrivals = &self.heartbeat_arrivals;
        let order = self
            .plausibility
            .handle_heartbeat((from, beat), has_moved, arrivals, arrived);
        match order {
            Ok(Order::Confirming) => ctx.counters.rejections.handle_confirmed_heartbeat(),
            Ok(Order::Newest | Order::Late) => {}
            Err(doubt) => ctx.refuse(doubt, Some(from)),
        }
        matches!(order, Ok(Order::Newest | Order::Confirming))
    }

    /// True if a frame can be on air: it is at most `horizons` cover horizons, plus the leader's silence, ahead of the newest one.
    pub(super) fn is_plausible_index(
        &self,
        ctx: &NodeContext,
        index: FrameIndex,
        horizons: u64,
        arrived: Instant,
    ) -> bool {
        let known = ctx.session.history.top().max(self.highest());
        let silent = arrived.since(self.heard_at).as_millis() as u64 / 20;
        index.0 < FrameIndex::LIMIT / 2
            && known.is_none_or(|top| index <= top.plus(HORIZON_FRAMES * horizons + silent))
    }

    /// True if a frame from the leader is rejected because it arrives long before it is due.
    pub(super) fn is_early(&mut self, index: FrameIndex, slot: Slot, arrived: Instant) -> bool {
        let due = self.frame_arrivals.clock().map(|clock| clock.local(slot));
        self.plausibility.handle_frame(index, due, arrived).is_err()
    }

    /// Advances the arrival grid if the leader is silent, and two solo frames in a row arrive long before they are due.
    ///
    /// Most likely this node's clock has stood still, as in a paused virtual machine. If it led with that clock, the solo room would jump
    /// back. Covers must not advance the grid, because an heir whose clock is ahead would then make the other heirs cover too.
    pub(super) fn recover_lost_time(&mut self, index: FrameIndex, slot: Slot, arrived: Instant) {
        if self.is_leader_silent(arrived)
            && self.frame_arrivals.is_ahead(slot.due_us(), arrived, EARLY)
            && !self.is_early(index, slot, arrived)
        {
            self.frame_arrivals.handle_arrival(slot, arrived);
        }
    }

    /// True if a cover is known to arrive long before it is due.
    pub(super) fn is_cover_early(
        &self,
        ctx: &NodeContext,
        index: FrameIndex,
        arrived: Instant,
    ) -> bool {
        let due = ctx
            .session
            .plan
            .timeline
            .slot(index)
            .zip(self.frame_arrivals.clock())
            .map(|(slot, clock)| clock.local(slot));
        due.is_some_and(|due| due > arrived + EARLY)
    }
}
