//! Covering: a standby sends the frames that a silent leader has failed to send.
//!
//! When two consecutive frames are missing, the first heir sends them. It then sends each further frame as it falls due, until it hears the
//! leader again. This needs no vote and no change of role. Each heir waits a little longer than the one before it, so that usually only one
//! sends.
//!
//! The heir follows the plan that the leader last announced, but only up to the *horizon*: `CUSHION_FRAMES` past the last frame that the
//! leader itself sent under that plan. The leader may have changed later frames.
//!
//! A cover is sent one frame late, when the leader's next frame is due. This matters if the leader is alive and the heir has merely lost
//! two packets. The heir then sends a duplicate and stops, and the delay puts that duplicate behind the leader's next frame. ffmpeg drops
//! such a duplicate as too old, whereas it would play a duplicate of the newest frame.
//!
//! A lone survivor covers without a horizon (*solo*). There is no other node that it could contradict, and listeners play solo frames only
//! if they hear no leader.

use std::time::Duration;

use super::follower::{CoverRun, CoverState};
use super::live::COVERED_AFTER;
use super::payloads::Use;
use super::roles::Role;
use super::{CUSHION_FRAMES, Event, Frames, Node};
use crate::station::election::RANK_STEP;
use crate::station::flaws::Flaw;
use lanradio_wire::media::Flags;
use lanradio_wire::time::Instant;
use lanradio_wire::{FRAME, FrameIndex};

/// The number of heirs that cover. The others only stand for election.
pub(super) const COVERERS: usize = 3;
/// A frame counts as missing once it is this late by the leader's schedule.
pub(super) const GUARD: Duration = Duration::from_millis(4);
/// A node sends no covers for this long after it grants a vote, because they would collide with the winner's first frames.
pub(super) const COVER_HOLD_OFF: Duration = Duration::from_millis(20);

impl Node {
    /// Runs a follower's timers. Returns the next deadline.
    pub(super) fn tick_follower(&mut self, frames: &dyn Frames) -> Option<Instant> {
        if !matches!(self.role, Role::Following(_)) {
            return None;
        }
        if self.latest < self.timers.listen_until {
            return Some(self.timers.listen_until);
        }
        self.assess(frames);
        let election_at = self.tick_election(frames);
        let cover_at = self.cover(frames);
        let succession_at = self.succeed_by_offer();
        [election_at, cover_at, succession_at]
            .into_iter()
            .flatten()
            .min()
    }

    /// When this node should cover a frame; `None` if the frame is not planned.
    fn missing_at(&self, index: FrameIndex) -> Option<Instant> {
        let Role::Following(following) = &self.role else {
            return None;
        };
        let delay = match following.cover_state {
            // A solo node has no leader to duplicate, and must leave no gap if the leader returns, so it does not wait an extra frame.
            CoverState::Solo(_) => GUARD,
            CoverState::Listening if self.session.plan.timeline.is_live_at(index) => {
                COVERED_AFTER + GUARD
            }
            _ => FRAME + GUARD,
        };
        let due = following
            .clock()?
            .local(self.session.plan.timeline.slot(index)?);
        let mut at = due + delay;
        if !self.has(Flaw::CoversBesideWinner) {
            at = at.max(following.covers_from);
        }
        Some(at + RANK_STEP * self.rank() as u32)
    }

    /// Sends the missing frames, if this node is responsible for them. Returns the next deadline.
    fn cover(&mut self, frames: &dyn Frames) -> Option<Instant> {
        let Role::Following(following) = &self.role else {
            return None;
        };
        if !self.config.standby || self.is_polling {
            return None;
        }
        match &following.cover_state {
            CoverState::Listening => {
                let (base, plan) = following.base?;
                if self.rank() >= COVERERS || plan != self.session.plan.digest() {
                    return None;
                }
                let first = self.first_missing_pair(base)?;
                let at = self.missing_at(first)?;
                if self.latest < at {
                    return Some(at);
                }
                let after_live = self.timeline_after_live(frames);
                if self
                    .payload_by(
                        after_live.as_ref().unwrap_or(&self.session.plan.timeline),
                        first,
                        Use::Cover,
                        frames,
                    )
                    .is_none()
                {
                    return Some(self.latest + FRAME); // This node does not hold the frame.
                }
                self.begin_covering(first);
                self.send_missing(self.horizon(base), Flags::COVER, frames)
            }
            CoverState::Covering(_) => {
                let (base, _) = following.base?;
                self.send_missing(self.horizon(base), Flags::COVER, frames)
            }
            CoverState::Solo(_) => self.send_missing(None, Flags::SOLO, frames),
        }
    }

    /// The last frame that may be covered. `base` is the leader's newest frame under a plan that this node holds.
    fn horizon(&self, base: FrameIndex) -> Option<FrameIndex> {
        (!self.has(Flaw::NoHorizon)).then(|| base.plus(CUSHION_FRAMES))
    }

    /// The first of two frames in a row that nobody has sent, within the horizon.
    fn first_missing_pair(&self, base: FrameIndex) -> Option<FrameIndex> {
        (base.0 + 1..base.0 + CUSHION_FRAMES)
            .map(FrameIndex)
            .find(|index| {
                !self.session.history.contains(*index)
                    && !self.session.history.contains(index.plus(1))
            })
    }

    fn begin_covering(&mut self, first: FrameIndex) {
        tracing::debug!(%first, "covering");
        self.set_cover_state(CoverState::Covering(CoverRun::beginning_at(first)));
        self.tell(Event::Covering { frame: first });
    }

    /// Starts to play solo, because no other node has answered.
    pub(super) fn begin_solo(&mut self) {
        let Role::Following(following) = &self.role else {
            return;
        };
        if matches!(following.cover_state, CoverState::Solo(_)) || !self.config.standby {
            return;
        }
        let heard = following
            .base
            .map(|(index, _)| index)
            .max(self.session.history.top());
        let first = heard.map_or(FrameIndex(0), |index| index.plus(1));
        self.stop_covering();
        tracing::debug!(%first, "solo");
        self.set_cover_state(CoverState::Solo(CoverRun::beginning_at(first)));
        self.tell(Event::Solo { frame: first });
    }

    fn set_cover_state(&mut self, cover_state: CoverState) {
        if let Role::Following(following) = &mut self.role {
            following.cover_state = cover_state;
        }
    }

    /// Stops covering or playing solo, because the leader is back or there is a new one.
    pub(super) fn stop_covering(&mut self) {
        let Role::Following(following) = &mut self.role else {
            return;
        };
        let (CoverState::Covering(cover_run) | CoverState::Solo(cover_run)) =
            std::mem::take(&mut following.cover_state)
        else {
            return;
        };
        self.tell(Event::CoverEnd {
            frame: cover_run.last,
            sent: cover_run.sent,
        });
    }

    /// Sends the overdue frames that nobody has sent, up to and including `until`. Returns when the next one is overdue.
    fn send_missing(
        &mut self,
        until: Option<FrameIndex>,
        flag: Flags,
        frames: &dyn Frames,
    ) -> Option<Instant> {
        let after_live = self.timeline_after_live(frames);
        loop {
            let Role::Following(following) = &mut self.role else {
                return None;
            };
            let term = following.term.short();
            let buffer = following.buffer;
            let (CoverState::Covering(cover_run) | CoverState::Solo(cover_run)) =
                &mut following.cover_state
            else {
                return None;
            };
            let index = cover_run.next;
            if until.is_some_and(|until| index > until) {
                return None;
            }
            let at = self.missing_at(index)?;
            if self.latest < at {
                return Some(at);
            }
            let in_time = self.latest < at + buffer;
            let plan = after_live.as_ref().unwrap_or(&self.session.plan.timeline);
            let should_send = in_time && !self.session.history.contains(index);
            if should_send
                && let Some(run) = plan.run_at(index)
                && let Some(payload) = self.payload_by(plan, index, Use::Cover, frames)
            {
                let slot = lanradio_wire::Slot(run.starts_at.0 + index.since(run.first));
                let marker = index == run.first;
                self.send_payload(index, slot, marker, term, flag, &payload);
                self.count_sent(index);
            }
            let Role::Following(following) = &mut self.role else {
                return None;
            };
            if let CoverState::Covering(cover_run) | CoverState::Solo(cover_run) =
                &mut following.cover_state
            {
                cover_run.next = index.plus(1);
            }
        }
    }

    fn count_sent(&mut self, index: FrameIndex) {
        if let Role::Following(following) = &mut self.role
            && let CoverState::Covering(cover_run) | CoverState::Solo(cover_run) =
                &mut following.cover_state
        {
            cover_run.last = index;
            cover_run.sent += 1;
        }
    }
}
