//! Covering: a standby sends the frames that a silent leader has failed to send.
//!
//! When two consecutive frames are missing, the first heir sends them. It then sends each further frame as it falls due, until it hears the
//! leader again. This needs no vote and no change of role. Each heir waits a little longer than the one before it, so that usually only one
//! sends.
//!
//! The heir follows the plan that the leader last announced, but only up to the *horizon*: `HORIZON_FRAMES` past the last frame that the
//! leader itself sent under that plan. The leader may have changed later frames.
//!
//! A cover is sent one frame late, when the leader's next frame is due. This matters if the leader is alive and the heir has merely lost
//! two packets. The heir then sends a duplicate and stops, and the delay puts that duplicate behind the leader's next frame. ffmpeg drops
//! such a duplicate as too old, whereas it would play a duplicate of the newest frame.
//!
//! A lone survivor covers without a horizon (*solo*). There is no other node that it could contradict, and listeners play solo frames only
//! if they hear no leader.

use std::time::Duration;

use super::{COVERERS, CoverRun, CoverState, Follower};
use crate::station::election::RANK_STEP;
use crate::station::flaws::Flaw;
use crate::station::node::payloads::Use;
use crate::station::node::{Event, Frames, GUARD, HORIZON_FRAMES, NodeContext};
use crate::station::planner::after_live;
use crate::station::timeline::Timeline;
use lanradio_wire::media::Flags;
use lanradio_wire::time::Instant;
use lanradio_wire::{FRAME, FrameIndex, Slot};

/// A node sends no covers for this long after it grants a vote, because they would collide with the winner's first frames.
pub(super) const COVER_HOLD_OFF: Duration = Duration::from_millis(20);
/// Another node counts as still sending for this long after its last frame has arrived.
const STILL_SENDING: Duration = Duration::from_millis(40);
/// How long after its due time a live frame is covered. It exceeds the time for which a leader waits for samples.
const COVERED_AFTER: Duration = Duration::from_millis(60);
/// A cover waits for frames that copying has delayed, but for no more than the buffer divided by this.
const MAX_QUEUEING_DIVISOR: u32 = 5;

impl Follower {
    /// Sends the missing frames, if this node is responsible for them. Returns the next deadline.
    pub(super) fn cover(&mut self, ctx: &mut NodeContext, frames: &dyn Frames) -> Option<Instant> {
        if !ctx.config.standby || ctx.copying.is_polling {
            return None;
        }
        let horizon = self.horizon(ctx).filter(|_| !ctx.has(Flaw::NoHorizon));
        match &self.cover_state {
            CoverState::Listening if self.waits_for_live(ctx) => None,
            CoverState::Listening => {
                let (base, plan) = self.base?;
                if ctx.rank() >= COVERERS || plan != ctx.session.plan.digest() {
                    return None;
                }
                let first = first_missing_pair(ctx, base)
                    .filter(|first| horizon.is_none_or(|last| *first <= last))?;
                let at = self.sends_at(ctx, self.missing_at(ctx, first)?);
                if ctx.now < at {
                    return Some(at);
                }
                let after_live = self.timeline_after_live(ctx, frames);
                if ctx
                    .payload_by(
                        after_live.as_ref().unwrap_or(&ctx.session.plan.timeline),
                        first,
                        Use::Cover,
                        frames,
                    )
                    .is_none()
                {
                    return Some(ctx.now + FRAME); // This node does not hold the frame.
                }
                self.begin_covering(ctx, first);
                self.send_missing(ctx, horizon, Flags::COVER, frames)
            }
            CoverState::Covering(_) => {
                self.base?;
                self.send_missing(ctx, horizon, Flags::COVER, frames)
            }
            CoverState::Solo(_) => self.send_missing(ctx, None, Flags::SOLO, frames),
        }
    }

    /// When a frame counts as missing for this node; `None` if the frame is not planned.
    fn missing_at(&self, ctx: &NodeContext, index: FrameIndex) -> Option<Instant> {
        let delay = match self.cover_state {
            // A solo node has no leader to duplicate, and must leave no gap if the leader returns, so it does not wait an extra frame.
            CoverState::Solo(_) => GUARD,
            CoverState::Listening if ctx.session.plan.timeline.is_live_at(index) => {
                COVERED_AFTER + GUARD
            }
            _ => self.queueing(ctx).unwrap_or(FRAME) + GUARD,
        };
        let due = self.clock()?.local(ctx.session.plan.timeline.slot(index)?);
        Some(due + delay + self.rank_delay(ctx))
    }

    /// When to send a frame that counts as missing from `missing_at` on.
    ///
    /// While another node's frames keep arriving, the missing one is probably in a congested link's queue, which would never drain if every
    /// heir sent it again. All heirs but the first therefore wait, for as long as their own rooms can. So does the first heir just after
    /// a cut, whose overdue frames are on their way.
    fn sends_at(&self, ctx: &NodeContext, missing_at: Instant) -> Instant {
        let at = missing_at.max(self.held_until(ctx));
        let waits_until = match ctx.rank() {
            0 => self.catches_up_at,
            _ => self.catches_up_at.max(missing_at + self.buffer / 2),
        };
        match self.last_frame_at {
            Some(last) => {
                let silent_at = last + STILL_SENDING + self.rank_delay(ctx);
                at.max(silent_at.min(waits_until))
            }
            None => at,
        }
    }

    /// The time before which this node covers nothing, because a new leader is about to send the overdue frames.
    fn held_until(&self, ctx: &NodeContext) -> Instant {
        if ctx.has(Flaw::CoversBesideWinner) {
            return Instant::default();
        }
        self.covers_from + self.rank_delay(ctx)
    }

    /// How much longer this node waits than the first heir.
    fn rank_delay(&self, ctx: &NodeContext) -> Duration {
        self.queueing(ctx).unwrap_or(RANK_STEP) * ctx.rank() as u32
    }

    /// How long packets wait behind the music that this node is copying on a slow link, if that is longer than a frame. Such packets are not
    /// missing, whether they are the leader's or an earlier heir's, and covers would add to the congestion.
    fn queueing(&self, ctx: &NodeContext) -> Option<Duration> {
        let queueing = ctx.session.copier.queueing_delay(ctx.now);
        Some(queueing.min(self.buffer / MAX_QUEUEING_DIVISOR)).filter(|delay| *delay > FRAME)
    }

    fn begin_covering(&mut self, ctx: &mut NodeContext, first: FrameIndex) {
        tracing::debug!(%first, "covering");
        self.cover_state = CoverState::Covering(CoverRun::beginning_at(first));
        ctx.emit(Event::Covering { frame: first });
    }

    /// Starts to play solo, because no other node has answered.
    pub(super) fn begin_solo(&mut self, ctx: &mut NodeContext) {
        if self.is_solo() || !ctx.config.standby {
            return;
        }
        let heard = self
            .base
            .map(|(index, _)| index)
            .max(ctx.session.history.top());
        let first = heard.map_or(FrameIndex(0), |index| index.plus(1));
        self.stop_covering(ctx);
        tracing::debug!(%first, "solo");
        self.cover_state = CoverState::Solo(CoverRun::beginning_at(first));
        ctx.emit(Event::Solo { frame: first });
    }

    /// Stops covering or playing solo, because the leader is back or there is a new one.
    pub(in crate::station::node) fn stop_covering(&mut self, ctx: &mut NodeContext) {
        let (CoverState::Covering(cover_run) | CoverState::Solo(cover_run)) =
            std::mem::take(&mut self.cover_state)
        else {
            return;
        };
        ctx.emit(Event::CoverEnd {
            frame: cover_run.last,
            sent: cover_run.sent,
        });
    }

    /// Sends the overdue frames that nobody has sent, up to and including `until`, but at most a buffer of them. Returns when the
    /// next one is overdue.
    fn send_missing(
        &mut self,
        ctx: &mut NodeContext,
        until: Option<FrameIndex>,
        flag: Flags,
        frames: &dyn Frames,
    ) -> Option<Instant> {
        let after_live = self.timeline_after_live(ctx, frames);
        loop {
            let term = self.term.short();
            let buffer = self.buffer;
            let index = self.cover_state.run_mut()?.next;
            if until.is_some_and(|until| index > until) {
                return None;
            }
            let at = self.missing_at(ctx, index)?;
            let sends_at = self.sends_at(ctx, at);
            if ctx.now < sends_at {
                return Some(sends_at);
            }
            let plan = after_live.as_ref().unwrap_or(&ctx.session.plan.timeline);
            if ctx.now >= at + buffer {
                // The grid can leap by any distance, so the frames that are too late are skipped in one step.
                let too_late = ctx.now.since(at + buffer).as_micros() / FRAME.as_micros();
                let in_time = index.plus((too_late as u64).max(1));
                let run_end = ctx.session.plan.timeline.run_at(index)?.end;
                self.cover_state.run_mut()?.next = run_end.map_or(in_time, |end| end.min(in_time));
                continue;
            }
            if !ctx.session.history.contains(index)
                && let Some(run) = plan.run_at(index)
                && let Some(payload) = ctx.payload_by(plan, index, Use::Cover, frames)
            {
                let slot = Slot(run.starts_at.0 + index.since(run.first));
                let marker = index == run.first;
                ctx.send_payload(index, slot, marker, term, flag, &payload);
                let run = self.cover_state.run_mut()?;
                run.last = index;
                run.sent += 1;
            }
            self.cover_state.run_mut()?.next = index.plus(1);
        }
    }

    /// The timeline with which this follower covers for a leader's live sound; `None` if there is no live sound.
    fn timeline_after_live(&self, ctx: &NodeContext, frames: &dyn Frames) -> Option<Timeline> {
        let plan = &ctx.session.plan;
        let last = self.highest.filter(|_| plan.timeline.is_live())?;
        Some(after_live(plan, last.plus(1), frames))
    }
}

/// The first of two frames in a row that nobody has sent, within the horizon.
fn first_missing_pair(ctx: &NodeContext, base: FrameIndex) -> Option<FrameIndex> {
    (base.0 + 1..base.0 + HORIZON_FRAMES)
        .map(FrameIndex)
        .find(|index| {
            !ctx.session.history.contains(*index) && !ctx.session.history.contains(index.plus(1))
        })
}
