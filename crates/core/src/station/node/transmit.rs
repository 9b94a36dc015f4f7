//! The leader's work at each wake-up: planning and sending the frames that are due.
//!
//! The leader plans ahead, starts a run when enough frames are ready, and sends the due frames and heartbeats. Heartbeats fall on every
//! fifth slot of the station clock, so they need no wake-up of their own while frames are on air.
//!
//! Every change to a frame, including the end of its run, is announced at least one cover horizon ahead. The leader therefore looks
//! [`CUSHION_FRAMES`] ahead before each frame, and a frame that is not ready by then is not part of this run.

use super::leader::Phase;
use super::payloads::{Use, flags_of};
use super::roles::Role;
use super::{CUSHION_FRAMES, Event, Frames, Node, Output, PLANNED_FRAMES, StreamPacket};
use crate::station::flaws::Flaw;
use crate::station::pacing::Pacer;
use lanradio_wire::control::{EndReason, RunInfo};
use lanradio_wire::ids::{FRAME_MICROS, ShortTerm};
use lanradio_wire::media::{Flags, MAX_PAYLOAD_BYTES, MediaPacket};
use lanradio_wire::{FrameIndex, Slot};

/// Slots from one sender report to the next: 5 s (RFC 3550 section 6.2).
const REPORT_SLOTS: u64 = 5_000_000 / FRAME_MICROS;

impl Node {
    /// Runs one turn of a leader.
    pub(super) fn lead(&mut self, frames: &dyn Frames) {
        if self.is_listening() || !self.check_lease() {
            return;
        }
        self.expire_contact();
        self.propose_to_self();
        self.with_planner(frames, |planning| planning.take_proposals());
        self.carry_out_commands(frames);
        self.schedule_live(frames);
        self.with_planner(frames, |planning| planning.schedule_voices());
        let Role::Leading(leader) = &self.role else {
            return;
        };
        if let Phase::Idle { next } = leader.phase
            && self.tick_handover(next)
        {
            self.start_if_ready(next, frames);
        }
        self.prepare_first_heartbeat(frames);
        self.send_due(frames);
        if let Role::Leading(leader) = &self.role
            && leader.clock.slot(self.latest) >= leader.beat_due
        {
            self.order_heirs();
            self.send_heartbeat(None);
        }
        self.publish();
    }

    /// True between two heartbeats of a leader that plays songs. Live sound and a lease need attention with every frame.
    pub(super) fn has_only_frames_to_send(&self) -> bool {
        let is_between_beats = self.role.leader().is_some_and(|leader| {
            !leader.is_idle()
                && leader.number > 0
                && leader.clock.slot(self.latest) < leader.beat_due
        });
        let is_live = self.live.is_some() || self.session.plan.timeline.is_live();
        is_between_beats && !is_live && self.session.quorum <= 1
    }

    /// Sends the frames that are due, and leaves all other work to the next heartbeat.
    pub(super) fn send_planned(&mut self, frames: &dyn Frames) {
        self.send_due(frames);
        self.publish();
    }

    fn start_if_ready(&mut self, next: FrameIndex, frames: &dyn Frames) {
        if self.awaits_first_songs() {
            return;
        }
        self.extend(next, frames);
        // Live sound and announcements play during a pause.
        let plan = &self.session.plan;
        if plan.queue().is_paused()
            && plan
                .timeline
                .span_at(next)
                .is_none_or(|span| span.entry().is_some())
        {
            return;
        }
        if self.is_ready(next, frames) {
            self.start_run(next);
        } else if self.is_ended(next) && !self.awaits_any_song() {
            self.become_over(self.end_reason());
        }
    }

    fn extend(&mut self, next: FrameIndex, frames: &dyn Frames) {
        self.with_planner(frames, |planning| planning.extend(next));
    }

    /// Whether nothing is left from `next` on.
    fn is_ended(&self, next: FrameIndex) -> bool {
        self.known_end().is_some_and(|end| next >= end)
    }

    /// Whether a run can start at `next`: enough frames are ready, or all that will ever come.
    fn is_ready(&self, next: FrameIndex, frames: &dyn Frames) -> bool {
        let ready = self.session.plan.ready_end(next, PLANNED_FRAMES, frames);
        let all = self.known_end().is_some_and(|end| ready >= end) || !self.is_awaited(ready);
        let between_tracks = self.session.plan.timeline.span_at(ready).is_none();
        match ready.since(next) {
            0 => self.is_hole(next, frames),
            PLANNED_FRAMES.. => true,
            CUSHION_FRAMES.. if between_tracks => true,
            _ => all,
        }
    }

    fn start_run(&mut self, first: FrameIndex) {
        let Role::Leading(leader) = &mut self.role else {
            return;
        };
        let last_run = self.session.plan.timeline.last_run();
        let past = last_run.map_or(Slot(first.0), |run| {
            Slot(run.starts_at.0 + run.end.unwrap_or(first).since(run.first))
        });
        // The run starts in a future slot and after the last run. No frame's slot is lower than its index.
        let earliest = leader.clock.next_slot(self.latest);
        let starts_at = earliest.max(past).max(Slot(first.0));
        leader.report_due = starts_at;
        let run = RunInfo {
            first,
            starts_at,
            end: None,
        };
        leader.phase = Phase::Playing(Pacer::new(leader.clock, run, self.session.buffer));
        self.session.plan.timeline.start_run(first, starts_at);
        self.session.plan.timeline.prune(first);
        if let Some(end) = self.known_end() {
            self.session.plan.timeline.set_run_end(Some(end));
        }
        // The heartbeat precedes the first packet, because it tells listeners how long to buffer it.
        self.send_heartbeat(None);
    }

    /// Plans ahead before a new leader's first heartbeat. The leader may hold less than a horizon of the run that it continues. Heirs cover
    /// from the first plan that they hear in a term, so that plan must say where the run ends.
    fn prepare_first_heartbeat(&mut self, frames: &dyn Frames) {
        if let Role::Leading(leader) = &self.role
            && let Phase::Playing(pacer) = &leader.phase
            && leader.number == 0
        {
            let next = pacer.next();
            self.extend(next, frames);
            self.update_run_end(next, frames);
            // The heartbeat precedes the first packet, so that the heirs are known even if this node dies right after it.
            self.send_heartbeat(None);
        }
    }

    /// Sets or clears the end of the run before frame `next` is sent. The end must be announced one horizon ahead.
    fn update_run_end(&mut self, next: FrameIndex, frames: &dyn Frames) {
        let notice = if self.has(Flaw::ChangeFromNow) {
            0
        } else {
            CUSHION_FRAMES
        };
        let horizon = next.plus(notice);
        let run_end = self
            .session
            .plan
            .timeline
            .last_run()
            .and_then(|run| run.end);
        let known_end = self.known_end();
        match (run_end, known_end) {
            (None, Some(end))
                if self
                    .session
                    .plan
                    .ready_end(next, CUSHION_FRAMES + 1, frames)
                    >= end.min(horizon) =>
            {
                self.session.plan.timeline.set_run_end(Some(end));
            }
            (None, _) => {
                self.end_run_if_awaited(next, horizon, frames);
            }
            // The run's end is known, but an earlier frame has yet to be copied.
            (Some(end), _) if end > horizon && self.end_run_if_awaited(next, horizon, frames) => {}
            (Some(end), known) if end >= horizon && known != Some(end) => {
                // If more frames have become ready in time, the run continues.
                if self.session.plan.ready_end(end, 1, frames) > end && self.is_ahead(end) {
                    self.session.plan.timeline.set_run_end(None);
                }
            }
            (Some(_), _) => {}
        }
    }

    /// Ends the run at the first missing frame within the horizon, if that frame may still come. Returns true if it did.
    fn end_run_if_awaited(
        &mut self,
        next: FrameIndex,
        horizon: FrameIndex,
        frames: &dyn Frames,
    ) -> bool {
        let ready = self
            .session
            .plan
            .ready_end(next, CUSHION_FRAMES + 1, frames);
        let ends = ready <= horizon && self.is_awaited(ready);
        if ends {
            self.session
                .plan
                .timeline
                .set_run_end(Some(ready.max(next)));
        }
        ends
    }

    /// Whether a frame of the last run is still to come.
    fn is_ahead(&self, index: FrameIndex) -> bool {
        let run = self.session.plan.timeline.last_run();
        let slot = run.map(|run| Slot(run.starts_at.0 + index.since(run.first)));
        self.role
            .leader()
            .zip(slot)
            .is_some_and(|(leader, slot)| leader.clock.slot(self.latest) < slot)
    }

    /// Sends the frames that are due, and ends the run at its announced end.
    fn send_due(&mut self, frames: &dyn Frames) {
        let Role::Leading(leader) = &self.role else {
            return;
        };
        let Phase::Playing(pacer) = &leader.phase else {
            return;
        };
        let mut next = pacer.next();
        let due = pacer.due(self.latest);
        let pacer = pacer.clone();
        if due.is_empty() {
            return;
        }
        self.extend(due.end, frames);
        // If the source has fallen behind too, it continues where it is. Overdue frames are skipped only if later ones are ready.
        let known_end = self.known_end();
        let resume = match known_end {
            _ if self.session.plan.ready_end(due.start, 1, frames) > due.start => due.start,
            Some(end) => end.min(due.start).max(next),
            None => next,
        };
        self.skip(next, resume);
        // A source that is behind ends the run here only if there are no heirs. They may have covered the ready frames as part of this run,
        // and the next run must not repeat them.
        let is_alone = self.session.roster.heirs().is_empty();
        if known_end == Some(resume) || known_end.is_none() && resume < due.start && is_alone {
            self.session.plan.timeline.set_run_end(Some(resume));
        }
        // Heirs can have covered at most one horizon. The rest of a source's backlog gets a new run, because sending it at once would flood
        // the network.
        let covered = self
            .session
            .history
            .top()
            .map_or(resume, |top| resume.max(top.plus(1)));
        let stop = covered.plus(CUSHION_FRAMES);
        if resume < due.start && stop < due.end && self.run_end().is_none_or(|end| stop < end) {
            self.session.plan.timeline.set_run_end(Some(stop));
        }
        next = resume;
        while next < due.end && self.run_end().is_none_or(|end| next < end) {
            if !self.tick_handover(next) {
                return;
            }
            self.update_run_end(next, frames);
            if self.awaits_live(next, frames) || self.run_end().is_some_and(|end| next >= end) {
                break;
            }
            // Frames that others have covered are not sent again, except for the one that is due now (trace 3).
            let is_newest = next.plus(1) == due.end && !self.has(Flaw::CoveredLeaderIsSilent);
            let resend_from = self.role.leader().and_then(|leader| leader.resend_from);
            let is_covered =
                self.session.history.contains(next) && !self.session.plan.timeline.is_live_at(next);
            if is_newest || !is_covered || resend_from.is_some_and(|from| next >= from) {
                self.send_frame(next, &pacer, frames);
            }
            next = next.plus(1);
            if self.session.quorum > 1 {
                break; // the lease must be checked against the current time before each frame
            }
        }
        if let Role::Leading(leader) = &mut self.role
            && let Phase::Playing(pacer) = &mut leader.phase
        {
            pacer.advance(next);
            leader.resend_from = None;
        }
        if self.run_end().is_some_and(|end| next >= end) {
            if self.is_ended(next) {
                self.become_over(self.end_reason());
            } else {
                self.starve(next, frames);
            }
        }
    }

    fn run_end(&self) -> Option<FrameIndex> {
        self.session
            .plan
            .timeline
            .last_run()
            .and_then(|run| run.end)
    }

    /// Goes idle because the source is too slow. The run ends, and frame indices do not advance until enough frames are ready.
    fn starve(&mut self, next: FrameIndex, frames: &dyn Frames) {
        let Role::Leading(leader) = &mut self.role else {
            return;
        };
        leader.phase = Phase::Idle { next };
        self.start_if_ready(next, frames);
        if matches!(&self.role, Role::Leading(leader) if leader.is_idle()) {
            tracing::debug!(%next, "idle");
            if !self.session.plan.queue().is_paused() {
                self.tell(Event::Idle); // the source has nothing to play
            }
            self.send_heartbeat(None);
        }
    }

    fn skip(&mut self, from: FrameIndex, to: FrameIndex) {
        let frames = to.since(from);
        if frames > 0 {
            self.skipped += frames;
            let buffer_ms = self.session.buffer.as_millis();
            let lost_ms = frames * FRAME_MICROS / 1_000;
            let is_new = self
                .role
                .leader()
                .is_some_and(|leader| from == leader.first && !leader.is_founder);
            let cause = if is_new {
                "no computer was sending"
            } else {
                "this computer stalled"
            };
            self.tell(Event::Warning(format!(
                "{cause} for longer than the buffer of {buffer_ms} ms: {lost_ms} ms of music was not sent"
            )));
        }
    }

    fn send_frame(&mut self, index: FrameIndex, pacer: &Pacer, frames: &dyn Frames) {
        let plan = &self.session.plan;
        let (Some(song), Some((what, k))) = (plan.songs_from(index).next(), plan.on_air_at(index))
        else {
            debug_assert!(false, "frame {index} is due and not scheduled");
            return;
        };
        if self.session.reported_track.replace(song.first) != Some(song.first) {
            let title = song.title.to_owned();
            let artist = song.artist.to_owned();
            self.tell(Event::Track {
                title,
                artist,
                first_frame: song.first,
            });
        }
        let purpose = Use::Lead(pacer.due_at(index));
        let payload = self.payload_by(&self.session.plan.timeline, index, purpose, frames);
        let payload = payload.filter(|payload| (1..=MAX_PAYLOAD_BYTES).contains(&payload.len()));
        match payload {
            Some(payload) => self.send_own(index, pacer, &payload),
            None => {
                self.skipped += 1;
                if self.warned.missing.replace(what) != Some(what) {
                    let track = what.id();
                    self.tell(Event::Warning(format!(
                        "part of the music is missing and was not sent: frame {k} of track {track}"
                    )));
                }
            }
        }
    }

    /// Sends a frame as the leader, and a sender report if one is due.
    fn send_own(&mut self, index: FrameIndex, pacer: &Pacer, payload: &[u8]) {
        let Role::Leading(leader) = &mut self.role else {
            return;
        };
        let slot = pacer.slot(index);
        let marker = index == pacer.first();
        let report = slot >= leader.report_due;
        if report {
            leader.report_due = Slot(slot.0 + REPORT_SLOTS);
        }
        let term = leader.term.short();
        self.send_payload(index, slot, marker, term, Flags::default(), payload);
        self.frames_sent += 1;
        if report {
            self.report_as_sender(slot);
        }
    }

    /// Puts one frame on air.
    pub(super) fn send_payload(
        &mut self,
        index: FrameIndex,
        slot: Slot,
        marker: bool,
        term: ShortTerm,
        flags: Flags,
        payload: &[u8],
    ) {
        self.publish();
        let flags = flags.with(flags_of(&self.session.plan, index));
        let identity = (term, self.session.plan.digest(), flags);
        let packet = MediaPacket::place(
            &self.session.numbering,
            index,
            slot,
            marker,
            identity,
            payload,
        );
        self.session.history.count(index, payload.len());
        self.outputs
            .push_back(Output::Media(StreamPacket::of(&packet)));
    }

    /// Whether the first frame that is not ready, `ready`, may still come: its song is growing, or the queue is not exhausted.
    fn is_awaited(&self, ready: FrameIndex) -> bool {
        let plan = &self.session.plan;
        match plan.timeline.span_at(ready) {
            Some(span) => {
                let entry = span.asset().and_then(|asset| plan.entry_of(asset));
                self.session.copier.may_continue(plan, self.peers(), span)
                    || self
                        .role
                        .leader()
                        .zip(entry)
                        .is_some_and(|(leader, entry)| {
                            leader.planner.awaits_adoption(entry, self.latest)
                        })
            }
            None => self.stays || !plan.is_exhausted(),
        }
    }

    /// Whether nobody has frame `next`, although later ones of its song are here. It is then left out, as it would be within a run.
    fn is_hole(&self, next: FrameIndex, frames: &dyn Frames) -> bool {
        let packet = self.session.plan.timeline.packet_at(next);
        packet
            .is_some_and(|(asset, k)| asset.held_from(k, frames) == 0 && asset.held_end(frames) > k)
            && !self.is_awaited(next)
    }

    pub(super) fn end_reason(&self) -> EndReason {
        match &self.role {
            Role::Leading(leader) if leader.planner.has_lost_music(self.session.plan.queue()) => {
                EndReason::SourceLost
            }
            _ => EndReason::Ended,
        }
    }
}
