//! The leader's work at each wake-up: planning and sending the frames that are due.
//!
//! It plans ahead, starts a run when enough is ready, sends the frames that are due, and says that it is there. Heartbeats
//! stand on every fifth slot of the station clock: while frames are on air they cost no wake-up of their own.
//!
//! No change to a frame, not even the end of its run, is announced less than a cover horizon ahead. So the leader looks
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
    /// One wake of a leader.
    pub(super) fn lead(&mut self, frames: &dyn Frames) {
        if self.is_listening() || !self.keep_lease() {
            return;
        }
        self.keep_contact();
        self.propose_to_self();
        self.with_planner(frames, |planning| planning.take_proposals());
        self.carry_out_commands(frames);
        self.schedule_live(frames);
        self.with_planner(frames, |planning| planning.schedule_voices());
        let Role::Leading(leader) = &self.role else {
            return;
        };
        if let Phase::Idle { next } = leader.phase
            && self.keep_leaving(next)
        {
            self.start_if_ready(next, frames);
        }
        self.look_ahead_first(frames);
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

    /// Whether a run can start at `next`: the cushion is there, or all that will ever come.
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
        // Frames are never ahead of the clock, whatever was heard of them.
        let starts_at = (leader.clock.next_slot(self.latest).max(past)).max(Slot(first.0));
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
        // Before the first packet: it tells how the listeners are to buffer it.
        self.send_heartbeat(None);
    }

    /// A new leader may hold less than a horizon of the run that it goes on with. Heirs cover by the first plan that they hear
    /// of in a term: it has to say where the run ends.
    fn look_ahead_first(&mut self, frames: &dyn Frames) {
        if let Role::Leading(leader) = &self.role
            && let Phase::Playing(pacer) = &leader.phase
            && leader.number == 0
        {
            let next = pacer.next();
            self.extend(next, frames);
            self.foresee(next, frames);
            // Before the first packet: who takes over next is known, should this node die with it.
            self.send_heartbeat(None);
        }
    }

    /// Before frame `next` is sent: is the run's end in sight? It is named one horizon ahead, or not at all.
    fn foresee(&mut self, next: FrameIndex, frames: &dyn Frames) {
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
            (None, _) => _ = self.end_run_if_awaited(next, horizon, frames),
            // Its end is known, but something before it is still to be copied.
            (Some(end), _) if end > horizon && self.end_run_if_awaited(next, horizon, frames) => {}
            (Some(end), known) if end >= horizon && known != Some(end) => {
                // More has come in time: the run goes on.
                if self.session.plan.ready_end(end, 1, frames) > end && self.is_ahead(end) {
                    self.session.plan.timeline.set_run_end(None);
                }
            }
            (Some(_), _) => {}
        }
    }

    /// Ends the run where frames are missing within the horizon that may still come.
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
        (self.role.leader().zip(slot))
            .is_some_and(|(leader, slot)| leader.clock.slot(self.latest) < slot)
    }

    /// Sends what is due; ends the run where its end was named.
    fn send_due(&mut self, frames: &dyn Frames) {
        let Role::Leading(leader) = &self.role else {
            return;
        };
        let Phase::Playing(pacer) = &leader.phase else {
            return;
        };
        let (mut next, due, pacer) = (pacer.next(), pacer.due(self.latest), pacer.clone());
        if due.is_empty() {
            return;
        }
        self.extend(due.end, frames);
        // A source that fell behind, too, plays on from where it is; only what is too old though its successors are there is lost.
        let known_end = self.known_end();
        let resume = match known_end {
            _ if self.session.plan.ready_end(due.start, 1, frames) > due.start => due.start,
            Some(end) => end.min(due.start).max(next),
            None => next,
        };
        self.skip(next, resume);
        // Heirs may have covered what is ready, as part of this run: it must not come again in the next one.
        let is_alone = self.session.roster.heirs().is_empty();
        if known_end == Some(resume) || known_end.is_none() && resume < due.start && is_alone {
            self.session.plan.timeline.set_run_end(Some(resume));
        }
        // No more than a horizon of it can have been covered. The rest of what a source has caught up with is a run of its own: all at
        // once, it would be a flood.
        let covered = (self.session.history.top()).map_or(resume, |top| resume.max(top.plus(1)));
        let stop = covered.plus(CUSHION_FRAMES);
        if resume < due.start && stop < due.end && self.run_end().is_none_or(|end| stop < end) {
            self.session.plan.timeline.set_run_end(Some(stop));
        }
        next = resume;
        while next < due.end && self.run_end().is_none_or(|end| next < end) {
            if !self.keep_leaving(next) {
                return;
            }
            self.foresee(next, frames);
            if self.awaits_live(next, frames) || self.run_end().is_some_and(|end| next >= end) {
                break;
            }
            // What others sent in our place is on air already, but the frame now due always is sent (trace 3).
            let is_newest = next.plus(1) == due.end && !self.has(Flaw::CoveredLeaderIsSilent);
            let again = self.role.leader().and_then(|leader| leader.again_from);
            let is_covered =
                self.session.history.contains(next) && !self.session.plan.timeline.is_live_at(next);
            if is_newest || !is_covered || again.is_some_and(|from| next >= from) {
                self.send_frame(next, &pacer, frames);
            }
            next = next.plus(1);
            if self.session.quorum > 1 {
                break; // the lease is to be looked at before each frame, on the clock as it is then
            }
        }
        if let Role::Leading(leader) = &mut self.role
            && let Phase::Playing(pacer) = &mut leader.phase
        {
            pacer.advance(next);
            leader.again_from = None;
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

    /// The source is too slow: the run is over, and indices stand still until enough is ready.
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
            let (title, artist) = (song.title.to_owned(), song.artist.to_owned());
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
                if self.told.missing.replace(what) != Some(what) {
                    let track = what.id();
                    self.tell(Event::Warning(format!(
                        "part of the music is missing and was not sent: frame {k} of track {track}"
                    )));
                }
            }
        }
    }

    /// Sends a frame as the leader, and a sender report now and then.
    fn send_own(&mut self, index: FrameIndex, pacer: &Pacer, payload: &[u8]) {
        let Role::Leading(leader) = &mut self.role else {
            return;
        };
        let (slot, marker) = (pacer.slot(index), index == pacer.first());
        let report = slot >= leader.report_due;
        if report {
            leader.report_due = Slot(slot.0 + REPORT_SLOTS);
        }
        let term = leader.term.short();
        self.send_payload(index, slot, marker, (term, Flags::default()), payload);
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
        (term, flags): (ShortTerm, Flags),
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

    /// Whether what is not ready at `ready` may still come: a growing song, or a queue that is not exhausted.
    fn is_awaited(&self, ready: FrameIndex) -> bool {
        let plan = &self.session.plan;
        match plan.timeline.span_at(ready) {
            Some(span) => {
                let entry = span.asset().and_then(|asset| plan.entry_of(asset));
                self.session.copier.may_continue(plan, self.peers(), span)
                    || (self.role.leader().zip(entry)).is_some_and(|(leader, entry)| {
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
