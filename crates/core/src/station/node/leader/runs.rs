//! The start and the end of a run, and the leader's view of its frames, on which `decide` bases both.

use std::ops::ControlFlow::{Break, Continue};
use std::time::Duration;

use super::decide::{self, Supply};
use super::{Leader, Phase};
use crate::station::node::flow::{Flow, Transition};
use crate::station::node::{Event, Frames, NodeContext, PLANNED_FRAMES};
use crate::station::pacing::Pacer;
use crate::station::planner;
use crate::station::queue::Presence;
use lanradio_wire::control::{EndReason, RunInfo};
use lanradio_wire::cut::MAX_BACKLOG;
use lanradio_wire::{FrameIndex, Slot};

/// A resumed station waits for this many songs: the leader schedules the song after the current one at once, and would skip it.
const AWAITED_SONGS: usize = 3;
/// A resumed station without any song stays on air for this long, because a slow disk or a sender that boots later may bring them.
const AWAITS_ANY_SONG_FOR: Duration = Duration::from_secs(300);

impl Leader {
    /// Starts a run at frame `next` if enough frames are ready, or ends the station if none will come.
    pub(super) fn start_if_ready(
        &mut self,
        ctx: &mut NodeContext,
        next: FrameIndex,
        frames: &dyn Frames,
    ) -> Flow {
        if self.awaits_first_songs(ctx) {
            return Continue(());
        }
        self.extend(ctx, next, frames);
        // Live sound and announcements play during a pause.
        let plan = &ctx.session.plan;
        if plan.queue().is_paused()
            && plan
                .timeline
                .span_at(next)
                .is_none_or(|span| span.entry().is_some())
        {
            return Continue(());
        }
        if decide::can_start_run(next, &self.supply(ctx, frames)) {
            let head_start = self.head_start(ctx, next, frames);
            self.start_run(ctx, next, head_start);
        } else if ctx.is_music_over(next) && !self.awaits_any_song(ctx) {
            return Break(self.end(ctx));
        }
        Continue(())
    }

    /// By how many slots a run that begins with frame `first` starts in the past, so that it is heard sooner.
    fn head_start(&self, ctx: &NodeContext, first: FrameIndex, frames: &dyn Frames) -> u64 {
        let plan = &ctx.session.plan;
        if !self.are_rooms_awake(ctx) || plan.timeline.is_live() {
            return 0;
        }
        // A slow source needs the usual lead after the overdue frames too.
        let ready = plan.ready_end(first, PLANNED_FRAMES + MAX_BACKLOG, frames);
        ctx.head_start()
            .min(ready.since(first.plus(PLANNED_FRAMES)))
    }

    fn start_run(&mut self, ctx: &mut NodeContext, first: FrameIndex, head_start: u64) {
        let last_run = ctx.session.plan.timeline.last_run();
        let past = last_run.map_or(Slot(first.0), |run| {
            Slot(run.starts_at.0 + run.end.unwrap_or(first).since(run.first))
        });
        // The run starts after the last run. No frame's slot is lower than its index.
        let upcoming = self.clock.next_slot(ctx.now);
        let earliest = Slot(upcoming.0.saturating_sub(head_start));
        let starts_at = earliest.max(past).max(Slot(first.0));
        self.report_due = starts_at;
        let run = RunInfo {
            first,
            starts_at,
            end: None,
        };
        self.phase = Phase::Playing(Pacer::new(self.clock, run, ctx.session.buffer));
        ctx.session.plan.timeline.start_run(first, starts_at);
        if starts_at < upcoming {
            let due = first.plus(upcoming.0 - starts_at.0);
            ctx.session.plan.timeline.number_cut(first, due);
        }
        ctx.session.plan.timeline.prune(first);
        if let Some(end) = ctx.music_end() {
            ctx.session.plan.timeline.set_run_end(Some(end));
        }
        // The heartbeat precedes the first packet, because it tells listeners how long to buffer it.
        self.send_heartbeat(ctx, None);
    }

    /// Ends the run before frame `next`, and with it the station if the music is over. Otherwise the leader is idle, and frame indices do
    /// not advance, until another run can start.
    pub(super) fn end_run(
        &mut self,
        ctx: &mut NodeContext,
        next: FrameIndex,
        frames: &dyn Frames,
    ) -> Flow {
        if ctx.is_music_over(next) {
            return Break(self.end(ctx));
        }
        self.phase = Phase::Idle { next };
        self.start_if_ready(ctx, next, frames)?;
        if self.is_idle() {
            tracing::debug!(%next, "idle");
            if !ctx.session.plan.queue().is_paused() {
                ctx.emit(Event::Idle); // the source has nothing to play
            }
            self.send_heartbeat(ctx, None);
        }
        Continue(())
    }

    /// This leader's view of its frames.
    pub(super) fn supply<'a>(
        &'a self,
        ctx: &'a NodeContext,
        frames: &'a dyn Frames,
    ) -> impl Supply {
        LeaderSupply {
            leader: self,
            ctx,
            frames,
        }
    }

    /// Whether this leader has just resumed, and the residents have yet to supply the first songs. It waits only while it is young.
    fn awaits_first_songs(&self, ctx: &NodeContext) -> bool {
        let plan = &ctx.session.plan;
        let queue = plan.queue();
        ctx.session.is_resumed
            && self.is_young(ctx.now)
            && plan.timeline.spans().is_empty()
            && queue
                .upcoming()
                .take(AWAITED_SONGS)
                .any(|entry| queue.unavailable(entry).is_some())
    }

    /// Whether this leader has resumed in the middle of a song, has played nothing yet, and still waits instead of ending the station.
    fn awaits_any_song(&self, ctx: &NodeContext) -> bool {
        let plan = &ctx.session.plan;
        let queue = plan.queue();
        let cued = queue.cued().and_then(|(id, _)| queue.get(id));
        ctx.session.is_resumed
            && self.has_founded_within(AWAITS_ANY_SONG_FOR, ctx.now)
            && plan.timeline.spans().is_empty()
            && cued.is_some_and(|entry| queue.presence(entry.owner) == Presence::Gone)
    }

    /// The end of a station that has nothing left to play.
    pub(in crate::station::node) fn end(&self, ctx: &NodeContext) -> Transition {
        if self.planner.has_lost_music(ctx.session.plan.queue()) {
            Transition::End(EndReason::SourceLost)
        } else {
            Transition::End(EndReason::Ended)
        }
    }
}

struct LeaderSupply<'a> {
    leader: &'a Leader,
    ctx: &'a NodeContext,
    frames: &'a dyn Frames,
}

impl Supply for LeaderSupply<'_> {
    fn ready_end(&self, from: FrameIndex, limit: u64) -> FrameIndex {
        self.ctx.session.plan.ready_end(from, limit, self.frames)
    }

    fn music_end(&self) -> Option<FrameIndex> {
        self.ctx.music_end()
    }

    fn may_arrive(&self, index: FrameIndex) -> bool {
        let LeaderSupply { leader, ctx, .. } = self;
        let plan = &ctx.session.plan;
        let Some(span) = plan.timeline.span_at(index) else {
            return ctx.expects_sound || !plan.is_exhausted();
        };
        let entry = span.asset().and_then(|asset| plan.entry_of(asset));
        ctx.session.copier.may_continue(plan, ctx.peers(None), span)
            || entry.is_some_and(|entry| leader.planner.awaits_adoption(entry, ctx.now))
    }

    fn is_scheduled(&self, index: FrameIndex) -> bool {
        self.ctx.session.plan.timeline.span_at(index).is_some()
    }

    fn is_hole(&self, index: FrameIndex) -> bool {
        let Some((asset, k)) = self.ctx.session.plan.timeline.packet_at(index) else {
            return false;
        };
        asset.held_from(k, self.frames) == 0 && asset.held_end(self.frames) > k
    }

    fn is_covered(&self, index: FrameIndex) -> bool {
        let session = &self.ctx.session;
        let must_resend = self.leader.resend_from.is_some_and(|from| index >= from);
        // No heir has the live sound, so its cover is no substitute.
        session.history.contains(index) && !must_resend && !session.plan.timeline.is_live_at(index)
    }
}

impl NodeContext {
    /// Where the station's music ends, if that is known.
    fn music_end(&self) -> Option<FrameIndex> {
        planner::known_end(&self.session.plan, self.expects_sound)
    }

    /// Whether nothing is left from `next` on.
    fn is_music_over(&self, next: FrameIndex) -> bool {
        self.music_end().is_some_and(|end| next >= end)
    }
}
