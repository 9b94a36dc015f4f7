//! The leader's work at each wake-up: planning and sending the frames that are due.
//!
//! In a full turn, the leader plans ahead, starts a run when enough frames are ready, and sends the due frames and a heartbeat. Heartbeats
//! fall on slots of the station clock, usually on every fifth, so they need no wake-up of their own while frames are on air. Between them,
//! a short turn only sends the due frames.
//!
//! `station::pacing` says which frames are due, and `decide` what is skipped, what is sent and where a run ends.

use std::ops::ControlFlow::Continue;
use std::ops::Range;

use super::decide::{self, Action, Run};
use super::{Leader, Phase};
use crate::station::node::flow::Flow;
use crate::station::node::payloads::Use;
use crate::station::node::{Event, Frames, NodeContext};
use crate::station::pacing::Pacer;
use lanradio_wire::ids::FRAME_MICROS;
use lanradio_wire::media::{Flags, MAX_PAYLOAD_BYTES};
use lanradio_wire::{FrameIndex, Slot};

/// Slots from one sender report to the next: 5 s (RFC 3550 section 6.2).
const REPORT_SLOTS: u64 = 5_000_000 / FRAME_MICROS;

impl Leader {
    /// Runs a full turn.
    pub(in crate::station::node) fn handle_timeout(
        &mut self,
        ctx: &mut NodeContext,
        frames: &dyn Frames,
    ) -> Flow {
        self.check_lease(ctx)?;
        self.update_contest(ctx);
        self.propose_to_self(ctx);
        self.with_planner(ctx, frames, |planning| planning.take_proposals());
        self.carry_out_commands(ctx, frames);
        self.schedule_live(ctx, frames);
        self.with_planner(ctx, frames, |planning| planning.schedule_voices());
        if let Phase::Idle { next } = self.phase {
            self.tick_handover(ctx, next)?;
            self.start_if_ready(ctx, next, frames)?;
        }
        self.prepare_first_heartbeat(ctx, frames);
        self.send_due(ctx, frames)?;
        if self.clock.slot(ctx.now) >= self.beat_due {
            self.order_heirs(ctx);
            self.send_heartbeat(ctx, None);
        }
        ctx.publish();
        Continue(())
    }

    /// True between two heartbeats of a leader that plays songs. Live sound and a lease need attention with every frame.
    pub(in crate::station::node) fn has_only_frames_to_send(&self, ctx: &NodeContext) -> bool {
        let is_between_beats =
            !self.is_idle() && self.number > 0 && self.clock.slot(ctx.now) < self.beat_due;
        let is_live = ctx.live.is_some() || ctx.session.plan.timeline.is_live();
        is_between_beats && !is_live && ctx.session.quorum <= 1
    }

    /// Runs a short turn: sends the frames that are due, and leaves all other work to the next heartbeat.
    pub(in crate::station::node) fn send_planned(
        &mut self,
        ctx: &mut NodeContext,
        frames: &dyn Frames,
    ) -> Flow {
        self.send_due(ctx, frames)?;
        ctx.publish();
        Continue(())
    }

    /// Plans ahead before a new leader's first heartbeat. Heirs cover from the first plan that they hear in a term. If this leader is about
    /// to run out of frames, that plan must already say where the run ends.
    fn prepare_first_heartbeat(&mut self, ctx: &mut NodeContext, frames: &dyn Frames) {
        if let Phase::Playing(pacer) = &self.phase
            && self.number == 0
        {
            let pacer = pacer.clone();
            self.extend(ctx, pacer.next(), frames);
            let run = ctx.run(&pacer);
            let end = decide::end_to_announce(&run, run.next, run.end, &self.supply(ctx, frames));
            ctx.session.plan.timeline.set_run_end(end);
            // The heartbeat precedes the first packet, so that the heirs are known even if this node dies right after it.
            self.send_heartbeat(ctx, None);
        }
    }

    /// Carries out the [decision](decide::decide) on the frames that are due, and ends the run at its announced end.
    fn send_due(&mut self, ctx: &mut NodeContext, frames: &dyn Frames) -> Flow {
        let Phase::Playing(pacer) = &self.phase else {
            return Continue(());
        };
        let mut pacer = pacer.clone();
        let due = pacer.due(ctx.now);
        if due.is_empty() {
            return Continue(());
        }
        self.extend(ctx, due.end, frames);
        let decision = decide::decide(&ctx.run(&pacer), &self.supply(ctx, frames));

        let mut next = decision.skip.end;
        self.report_skip(ctx, decision.skip);
        ctx.session.plan.timeline.set_run_end(decision.run_end);
        for step in decision.steps {
            self.tick_handover(ctx, next)?;
            ctx.session.plan.timeline.set_run_end(step.run_end);
            if self.awaits_live(ctx, next, frames) {
                break;
            }
            match step.action {
                Action::Send => self.send_frame(ctx, next, &pacer, frames),
                Action::Omit => {}
                Action::Stop => break,
            }
            next = next.plus(1);
            if ctx.session.quorum > 1 {
                break; // the lease must be checked against the current time before each frame
            }
        }
        pacer.advance(next);
        self.phase = Phase::Playing(pacer);
        self.resend_from = None;

        if ctx.run_end().is_some_and(|end| next >= end) {
            self.end_run(ctx, next, frames)?;
        }
        Continue(())
    }

    /// Counts the frames that were too late to be sent, and warns of them.
    fn report_skip(&self, ctx: &mut NodeContext, skipped: Range<FrameIndex>) {
        let frames = skipped.end.since(skipped.start);
        if frames > 0 {
            ctx.counters.frames_skipped += frames;
            let buffer_ms = ctx.session.buffer.as_millis();
            let lost_ms = frames * FRAME_MICROS / 1_000;
            let is_new = skipped.start == self.first && !self.is_founder;
            let cause = if is_new {
                "no computer was sending"
            } else {
                "this computer stalled"
            };
            ctx.emit(Event::Warning(format!(
                "{cause} for longer than the buffer of {buffer_ms} ms: {lost_ms} ms of music was not sent"
            )));
        }
    }

    fn send_frame(
        &mut self,
        ctx: &mut NodeContext,
        index: FrameIndex,
        pacer: &Pacer,
        frames: &dyn Frames,
    ) {
        let plan = &ctx.session.plan;
        let (Some(song), Some((what, k))) = (plan.songs_from(index).next(), plan.on_air_at(index))
        else {
            debug_assert!(false, "frame {index} is due and not scheduled");
            return;
        };
        if ctx.session.reported_track.replace(song.first) != Some(song.first) {
            let title = song.title.to_owned();
            let artist = song.artist.to_owned();
            ctx.emit(Event::Track {
                title,
                artist,
                first_frame: song.first,
            });
        }
        let purpose = Use::Lead(pacer.due_at(index));
        let payload = ctx.payload_by(&ctx.session.plan.timeline, index, purpose, frames);
        let payload = payload.filter(|payload| (1..=MAX_PAYLOAD_BYTES).contains(&payload.len()));
        match payload {
            Some(payload) => self.send_own(ctx, index, pacer, &payload),
            None => {
                ctx.counters.frames_skipped += 1;
                if ctx.warned.missing.replace(what) != Some(what) {
                    let track = what.id();
                    ctx.emit(Event::Warning(format!(
                        "part of the music is missing and was not sent: frame {k} of track {track}"
                    )));
                }
            }
        }
    }

    /// Sends a frame as the leader, and a sender report if one is due.
    fn send_own(
        &mut self,
        ctx: &mut NodeContext,
        index: FrameIndex,
        pacer: &Pacer,
        payload: &[u8],
    ) {
        let slot = pacer.slot(index);
        let marker = index == pacer.first();
        let report = slot >= self.report_due;
        if report {
            self.report_due = Slot(slot.0 + REPORT_SLOTS);
        }
        let term = self.term.short();
        ctx.publish();
        ctx.send_payload(index, slot, marker, term, Flags::default(), payload);
        ctx.counters.frames_sent += 1;
        if report {
            ctx.report_as_sender(slot);
        }
    }
}

impl NodeContext {
    /// The state of the run that `pacer` paces.
    fn run(&self, pacer: &Pacer) -> Run {
        Run {
            next: pacer.next(),
            due: pacer.due(self.now),
            end: self.run_end(),
            highest_sent: self.session.history.top(),
            has_heirs: !self.session.roster.heirs().is_empty(),
            flaws: self.flaws,
        }
    }

    fn run_end(&self) -> Option<FrameIndex> {
        self.session.plan.timeline.last_run()?.end
    }
}
