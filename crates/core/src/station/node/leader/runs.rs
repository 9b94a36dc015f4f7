//! When a run begins and ends: it needs enough ready frames, and its end must be announced a cover horizon ahead.

use std::ops::ControlFlow::{Break, Continue};
use std::time::Duration;

use super::{Leader, Phase};
use crate::station::flaws::Flaw;
use crate::station::node::flow::{Flow, Transition};
use crate::station::node::{CUSHION_FRAMES, Common, Event, Frames, PLANNED_FRAMES};
use crate::station::pacing::Pacer;
use crate::station::planner;
use crate::station::queue::Presence;
use lanradio_wire::control::{EndReason, RunInfo};
use lanradio_wire::{FrameIndex, Slot};

/// A resumed station waits for this many songs: the leader schedules the song after the current one at once, and would skip it.
const AWAITED_SONGS: usize = 3;
/// A resumed station without any song stays on air for this long, because a slow disk or a sender that boots later may bring them.
const AWAITS_ANY_SONG_FOR: Duration = Duration::from_secs(300);

impl Leader {
    pub(super) fn start_if_ready(
        &mut self,
        node: &mut Common,
        next: FrameIndex,
        frames: &dyn Frames,
    ) -> Flow {
        if self.awaits_first_songs(node) {
            return Continue(());
        }
        self.extend(node, next, frames);
        // Live sound and announcements play during a pause.
        let plan = &node.session.plan;
        if plan.queue().is_paused()
            && plan
                .timeline
                .span_at(next)
                .is_none_or(|span| span.entry().is_some())
        {
            return Continue(());
        }
        if self.is_ready(node, next, frames) {
            self.start_run(node, next);
        } else if node.is_ended(next) && !self.awaits_any_song(node) {
            return Break(self.end(node));
        }
        Continue(())
    }

    /// Whether a run can start at `next`: enough frames are ready, or all that will ever come.
    fn is_ready(&self, node: &Common, next: FrameIndex, frames: &dyn Frames) -> bool {
        let ready = node.session.plan.ready_end(next, PLANNED_FRAMES, frames);
        let all = node.known_end().is_some_and(|end| ready >= end) || !self.is_awaited(node, ready);
        let between_tracks = node.session.plan.timeline.span_at(ready).is_none();
        match ready.since(next) {
            0 => self.is_hole(node, next, frames),
            PLANNED_FRAMES.. => true,
            CUSHION_FRAMES.. if between_tracks => true,
            _ => all,
        }
    }

    fn start_run(&mut self, node: &mut Common, first: FrameIndex) {
        let last_run = node.session.plan.timeline.last_run();
        let past = last_run.map_or(Slot(first.0), |run| {
            Slot(run.starts_at.0 + run.end.unwrap_or(first).since(run.first))
        });
        // The run starts in a future slot and after the last run. No frame's slot is lower than its index.
        let earliest = self.clock.next_slot(node.latest);
        let starts_at = earliest.max(past).max(Slot(first.0));
        self.report_due = starts_at;
        let run = RunInfo {
            first,
            starts_at,
            end: None,
        };
        self.phase = Phase::Playing(Pacer::new(self.clock, run, node.session.buffer));
        node.session.plan.timeline.start_run(first, starts_at);
        node.session.plan.timeline.prune(first);
        if let Some(end) = node.known_end() {
            node.session.plan.timeline.set_run_end(Some(end));
        }
        // The heartbeat precedes the first packet, because it tells listeners how long to buffer it.
        self.send_heartbeat(node, None);
    }

    /// Sets or clears the end of the run before frame `next` is sent. The end must be announced one horizon ahead.
    pub(super) fn update_run_end(&self, node: &mut Common, next: FrameIndex, frames: &dyn Frames) {
        let notice = if node.has(Flaw::ChangeFromNow) {
            0
        } else {
            CUSHION_FRAMES
        };
        let horizon = next.plus(notice);
        let run_end = node
            .session
            .plan
            .timeline
            .last_run()
            .and_then(|run| run.end);
        let known_end = node.known_end();
        match (run_end, known_end) {
            (None, Some(end))
                if node
                    .session
                    .plan
                    .ready_end(next, CUSHION_FRAMES + 1, frames)
                    >= end.min(horizon) =>
            {
                node.session.plan.timeline.set_run_end(Some(end));
            }
            (None, _) => {
                self.end_run_if_awaited(node, next, horizon, frames);
            }
            // The run's end is known, but an earlier frame has yet to be copied.
            (Some(end), _)
                if end > horizon && self.end_run_if_awaited(node, next, horizon, frames) => {}
            (Some(end), known) if end >= horizon && known != Some(end) => {
                // If more frames have become ready in time, the run continues.
                if node.session.plan.ready_end(end, 1, frames) > end && self.is_ahead(node, end) {
                    node.session.plan.timeline.set_run_end(None);
                }
            }
            (Some(_), _) => {}
        }
    }

    /// Ends the run at the first missing frame within the horizon, if that frame may still come. Returns true if it did.
    fn end_run_if_awaited(
        &self,
        node: &mut Common,
        next: FrameIndex,
        horizon: FrameIndex,
        frames: &dyn Frames,
    ) -> bool {
        let ready = node
            .session
            .plan
            .ready_end(next, CUSHION_FRAMES + 1, frames);
        let ends = ready <= horizon && self.is_awaited(node, ready);
        if ends {
            node.session
                .plan
                .timeline
                .set_run_end(Some(ready.max(next)));
        }
        ends
    }

    /// Whether a frame of the last run is still to come.
    fn is_ahead(&self, node: &Common, index: FrameIndex) -> bool {
        let run = node.session.plan.timeline.last_run();
        let slot = run.map(|run| Slot(run.starts_at.0 + index.since(run.first)));
        slot.is_some_and(|slot| self.clock.slot(node.latest) < slot)
    }

    /// Goes idle because the source is too slow. The run ends, and frame indices do not advance until enough frames are ready.
    pub(super) fn starve(
        &mut self,
        node: &mut Common,
        next: FrameIndex,
        frames: &dyn Frames,
    ) -> Flow {
        self.phase = Phase::Idle { next };
        self.start_if_ready(node, next, frames)?;
        if self.is_idle() {
            tracing::debug!(%next, "idle");
            if !node.session.plan.queue().is_paused() {
                node.tell(Event::Idle); // the source has nothing to play
            }
            self.send_heartbeat(node, None);
        }
        Continue(())
    }

    /// Whether the first frame that is not ready, `ready`, may still come: its song is growing, or the queue is not exhausted.
    fn is_awaited(&self, node: &Common, ready: FrameIndex) -> bool {
        let plan = &node.session.plan;
        match plan.timeline.span_at(ready) {
            Some(span) => {
                let entry = span.asset().and_then(|asset| plan.entry_of(asset));
                node.session
                    .copier
                    .may_continue(plan, node.peers(None), span)
                    || entry.is_some_and(|entry| self.planner.awaits_adoption(entry, node.latest))
            }
            None => node.stays || !plan.is_exhausted(),
        }
    }

    /// Whether nobody has frame `next`, although later ones of its song are here. It is then left out, as it would be within a run.
    fn is_hole(&self, node: &Common, next: FrameIndex, frames: &dyn Frames) -> bool {
        let packet = node.session.plan.timeline.packet_at(next);
        packet
            .is_some_and(|(asset, k)| asset.held_from(k, frames) == 0 && asset.held_end(frames) > k)
            && !self.is_awaited(node, next)
    }

    /// Whether this leader has just resumed, and the residents have yet to supply the first songs. It waits only while it is young.
    fn awaits_first_songs(&self, node: &Common) -> bool {
        let plan = &node.session.plan;
        let queue = plan.queue();
        node.session.is_resumed
            && self.is_young(node.latest)
            && plan.timeline.spans().is_empty()
            && queue
                .upcoming()
                .take(AWAITED_SONGS)
                .any(|entry| queue.unavailable(entry).is_some())
    }

    /// Whether this leader has resumed in the middle of a song, has played nothing yet, and still waits instead of ending the station.
    fn awaits_any_song(&self, node: &Common) -> bool {
        let plan = &node.session.plan;
        let queue = plan.queue();
        let cued = queue.cued().and_then(|(id, _)| queue.get(id));
        node.session.is_resumed
            && self.has_founded_within(AWAITS_ANY_SONG_FOR, node.latest)
            && plan.timeline.spans().is_empty()
            && cued.is_some_and(|entry| queue.presence(entry.owner) == Presence::Gone)
    }

    /// The end of a station that has nothing left to play.
    pub(in crate::station::node) fn end(&self, node: &Common) -> Transition {
        if self.planner.has_lost_music(node.session.plan.queue()) {
            Transition::End(EndReason::SourceLost)
        } else {
            Transition::End(EndReason::Ended)
        }
    }
}

impl Common {
    /// Where the station ends, if that is known.
    pub(super) fn known_end(&self) -> Option<FrameIndex> {
        planner::known_end(&self.session.plan, self.stays)
    }

    /// Whether nothing is left from `next` on.
    pub(super) fn is_ended(&self, next: FrameIndex) -> bool {
        self.known_end().is_some_and(|end| next >= end)
    }

    pub(super) fn run_end(&self) -> Option<FrameIndex> {
        self.session
            .plan
            .timeline
            .last_run()
            .and_then(|run| run.end)
    }
}
