//! The leader's side of `station::planner`: it supplies the state of the transmission, and carries out the planner's notices.

use super::Leader;
use crate::station::flaws::Flaw;
use crate::station::node::{Event, Frames, HORIZON_FRAMES, NodeContext, SupplyContext};
use crate::station::planner::{Air, Notice, Planning};
use crate::station::queue::{MAX_PROPOSED, Op};
use crate::station::replication::Peers;
use crate::station::supplier::Supplier;
use lanradio_wire::{FRAME_MICROS, FrameIndex, Slot};

impl Leader {
    /// Runs one step of the planner. Returns `None` if the plan is frozen for a handover.
    pub(in crate::station::node) fn with_planner<T>(
        &mut self,
        ctx: &mut NodeContext,
        frames: &dyn Frames,
        step: impl FnOnce(&mut Planning<'_>) -> T,
    ) -> Option<T> {
        if self.is_handing_over() {
            return None;
        }
        let air = self.air(ctx);
        let session = &mut ctx.session;
        let peers = Peers {
            me: ctx.config.node,
            roster: &session.roster,
            leader_api: None,
            now: ctx.now,
        };
        let mut planning =
            self.planner
                .work(&mut session.plan, (&session.copier, peers), frames, air);
        let result = step(&mut planning);
        if ctx.flaws.has(Flaw::DropsUnavailableSongs) {
            let author = self.planner.author();
            let gone = session.plan.queue().state().gone.clone();
            for owner in gone {
                session.plan.apply(author, Op::Evict(owner));
            }
        }
        while let Some(notice) = self.planner.poll_notice() {
            self.handle_planner_notice(ctx, notice);
        }
        Some(result)
    }

    pub(in crate::station::node) fn extend(
        &mut self,
        ctx: &mut NodeContext,
        next: FrameIndex,
        frames: &dyn Frames,
    ) {
        self.with_planner(ctx, frames, |planning| planning.extend(next));
    }

    /// Passes this leader's own proposal to its planner.
    pub(super) fn propose_to_self(&mut self, ctx: &mut NodeContext) {
        let context = SupplyContext {
            position: self.next(),
            leader: Some(ctx.config.node),
            leader_api: None,
            leads: true,
        };
        if !self.is_handing_over()
            && let Some(proposal) = ctx.with_supplier(context, Supplier::poll_proposal)
        {
            let weight: usize = proposal.ops.iter().map(Op::weight).sum();
            ctx.timers.is_due |= weight >= MAX_PROPOSED; // more may be waiting
            // The supplier repeats a proposal that is refused.
            let _ = self.planner.handle_proposal(proposal);
        }
    }

    /// The number of slots since the last frame was due.
    pub(super) fn silent_slots(&self, ctx: &NodeContext) -> u64 {
        let next = self.next();
        let last_slot = ctx.session.plan.timeline.slot(next.minus(1));
        let last_slot = last_slot.unwrap_or(Slot(next.0));
        self.clock.slot(ctx.now).0.saturating_sub(last_slot.0)
    }

    fn air(&self, ctx: &NodeContext) -> Air {
        let next = self.next();
        let sent = ctx.session.history.top();
        let unsent = sent.map_or(next, |top| next.max(top.plus(1)));
        Air {
            next,
            unsent,
            changeable: self.changeable(ctx, unsent),
            heard: ctx.heard(next, ctx.session.buffer),
            hushed: ctx.session.hushed.clone(),
            is_idle: self.is_idle(),
            are_rooms_awake: self.are_rooms_awake(ctx),
            silent_slots: self.silent_slots(ctx),
            is_announced: !self.is_idle() && self.number > 0,
            leaves: self.leaves(),
            stays: ctx.expects_sound,
            has_live: ctx.live.is_some(),
            timetable: ctx.timetable,
            crossfade_frames: ctx.crossfade.as_micros() as u64 / FRAME_MICROS,
        }
    }

    fn handle_planner_notice(&self, ctx: &mut NodeContext, notice: Notice) {
        match notice {
            Notice::Hush(frames) => self.send_hush(ctx, frames),
            Notice::Started(start) => ctx.emit(Event::Started(start)),
            Notice::LiveSkipped => {
                ctx.live = None;
                ctx.emit(Event::LiveSkipped);
            }
            Notice::Retitled(song) => {
                let next = self.next();
                let current = ctx.session.plan.current(next, next.plus(HORIZON_FRAMES));
                if current.is_some_and(|(current, _)| current.song() == Some(song)) {
                    ctx.session.reported_track = None;
                }
            }
            Notice::Warning(text) => ctx.emit(Event::Warning(text)),
        }
    }
}

impl NodeContext {
    /// Gives a leader's plan a new digest if it has changed.
    pub(in crate::station::node) fn publish(&mut self) {
        self.session.plan.publish();
        #[cfg(debug_assertions)]
        if self.has(Flaw::VersionNotDigest) {
            self.session.plan.name_by_version();
        }
    }
}
