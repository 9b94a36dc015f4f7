//! The leader's part in a quick cut: how far back the rooms can still follow one, and the Hush that announces it.

use std::ops::Range;
use std::time::Duration;

use super::{Leader, Phase};
use crate::station::node::{NodeContext, NodeOutput};
use crate::station::planner::{LATEST_CUT_FRAMES, first_to_hush};
use lanradio_wire::FrameIndex;
use lanradio_wire::command::Hush;
use lanradio_wire::control::Message;
use lanradio_wire::cut::MAX_BACKLOG;
use lanradio_wire::ids::FRAME_MICROS;

/// How many copies of a Hush are sent, since any of them can be lost.
const HUSH_COPIES: u32 = 3;
/// The interval between those copies.
const HUSH_INTERVAL: Duration = Duration::from_millis(10);

impl Leader {
    /// The first frame that every room can still change, if `unsent` is the first that no node has sent.
    pub(super) fn changeable(&self, ctx: &NodeContext, unsent: FrameIndex) -> FrameIndex {
        let latest = unsent.plus(LATEST_CUT_FRAMES);
        let (Phase::Playing(pacer), Some(notice)) = (&self.phase, ctx.longest_notice()) else {
            return latest;
        };
        // A leader that has stalled is behind its rooms.
        let upcoming = pacer.due(ctx.now).end;
        let first = upcoming.plus(notice).minus(ctx.buffer_frames());
        first.clamp(unsent.minus(MAX_BACKLOG), latest)
    }

    /// Whether no room has to open its sound device or switch its amplifier on. In a silence, a room that does states no notice.
    pub(super) fn are_rooms_awake(&self, ctx: &NodeContext) -> bool {
        !self.is_idle()
            || ctx.session.plan.timeline.last_run().is_some()
                && self.planner.are_devices_open(self.silent_slots(ctx))
                && ctx.longest_notice().is_some()
    }

    /// Hushes all that listeners have buffered, because a user has stopped the station.
    pub(in crate::station::node) fn hush_the_rest(&self, ctx: &mut NodeContext) {
        let next = self.next();
        let from = first_to_hush(&ctx.session.hushed, ctx.heard(next, ctx.session.buffer));
        if from < next {
            self.send_hush(ctx, from..next);
        }
    }

    /// Tells the listeners not to play these frames, and names the latest cut.
    pub(super) fn send_hush(&self, ctx: &mut NodeContext, frames: Range<FrameIndex>) {
        let message = Message::Hush(Hush {
            station: ctx.config.station,
            term: self.term,
            from: frames.start,
            until: frames.end,
            cut: ctx.session.plan.timeline.last_cut(),
        });
        ctx.session.hushed = frames;
        ctx.session
            .mixed
            .forget_replaced(ctx.session.plan.timeline.last_cut());
        for n in 1..HUSH_COPIES {
            let copy = NodeOutput::Control {
                to: None,
                message: message.clone(),
            };
            ctx.send_later(HUSH_INTERVAL * n, copy);
        }
        ctx.send_control(None, message);
    }
}

impl NodeContext {
    /// By how many slots a new run may start in the past, so that every room still plays its first frame.
    pub(super) fn head_start(&self) -> u64 {
        let notice = self.longest_notice().unwrap_or(u64::MAX);
        self.buffer_frames().saturating_sub(notice).min(MAX_BACKLOG)
    }

    /// The longest notice in frames that any node of the station needs; `None` unless all of them know theirs.
    fn longest_notice(&self) -> Option<u64> {
        let peers = self.session.roster.peers().map(|(_, peer)| peer);
        let mut notices = peers
            .filter(|peer| !peer.fell_silent)
            .map(|peer| peer.readiness.notice_frames);
        let own = self.notice_frames?;
        let longest = notices.try_fold(own, |longest, notice| Some(longest.max(notice?)))?;
        Some(longest.into())
    }

    fn buffer_frames(&self) -> u64 {
        self.session.buffer.as_micros() as u64 / FRAME_MICROS
    }
}
