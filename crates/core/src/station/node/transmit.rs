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
use crate::station::mix::is_interlude;
use crate::station::pacing::Pacer;
use lanradio_wire::control::{EndReason, RunInfo};
use lanradio_wire::ids::{FRAME_MICROS, ShortTerm};
use lanradio_wire::media::{Flags, MAX_PAYLOAD_BYTES, MediaPacket};
use lanradio_wire::{FrameIndex, Slot, TrackId};

/// Slots from one sender report to the next: 5 s (RFC 3550 section 6.2).
const REPORT_SLOTS: u64 = 5_000_000 / FRAME_MICROS;

impl Node {
    /// One wake of a leader.
    pub(super) fn lead(&mut self, frames: &dyn Frames) {
        if self.is_listening() || !self.keep_lease() {
            return;
        }
        self.keep_contact();
        self.add_own();
        self.replace(frames);
        self.obey(frames);
        if matches!(self.role, Role::Leading(_)) && !self.is_handing_over() {
            self.plan_live();
            self.plan_voices(frames);
        }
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
    }

    fn start_if_ready(&mut self, next: FrameIndex, frames: &dyn Frames) {
        // A pause is the queue's.
        let entry = self.session.programme.track_at(next);
        let is_queue = entry.is_none_or(|entry| !is_interlude(entry.track));
        if self.session.programme.wishes().paused && is_queue {
            return;
        }
        self.plan(next, frames);
        if self.is_ready(next, frames) {
            self.start_run(next);
        } else if self.is_ended(next) {
            self.become_over(self.end_reason());
        }
    }

    /// Learns the length of the last track, and plans further tracks until enough lies before frame `next`.
    pub(super) fn plan(&mut self, next: FrameIndex, frames: &dyn Frames) {
        // Frozen until the successor leads, or somebody resumes.
        if self.offer().is_some() || self.session.programme.wishes().paused {
            return;
        }
        self.give_up_lost_owners(frames);
        self.cut_lost(next, frames);
        self.plan_fallback(frames);
        let mut appended = false;
        let mut passed = 0;
        loop {
            let last = self.session.programme.last_track();
            if let Some(open) = last.filter(|last| last.frames.is_none()) {
                let (track, from, first) = (open.track, open.from, open.first);
                let played = from + next.since(first);
                let sent = from + self.next().since(first);
                match self.length(track, played, sent, frames) {
                    Some(length) if length <= from => self.session.programme.cut(first),
                    Some(length) => self.session.programme.close(length - from),
                    None => break,
                }
            }
            let far_enough =
                self.session.programme.planned_end() >= Some(next.plus(PLANNED_FRAMES));
            if far_enough && self.session.programme.track_after(next).is_some()
                || self.session.programme.is_live()
            {
                break;
            }
            // A loop of which nobody has anything is passed over once, not for ever.
            if passed < self.session.programme.list().tracks().len() && self.pass_over_lost(frames)
            {
                passed += 1;
                continue;
            }
            let is_there = |track| frames.end(track) > 0;
            let waits = far_enough && self.session.programme.list().awaits_guest(is_there);
            if waits || !self.session.programme.append_next(frames) {
                break;
            }
            // Pruning here, not at the end: a loop of tiny tracks slept through may append millions. What an incomplete
            // source still has to play must not be forgotten, though: it may not catch up with `next`.
            let needed = if self.session.programme.list().is_complete() {
                next
            } else {
                self.next()
            };
            self.session.programme.prune(needed);
            appended = true;
        }
        if appended {
            self.retire_remains(frames);
            self.note_planned();
            tracing::trace!(version = self.session.programme.version(), "planned");
        }
    }

    /// How long a track is, if that is known.
    /// Whoever says that it is shorter than what was sent of it is wrong: what was on air stays where it was.
    fn length(
        &mut self,
        track: TrackId,
        played: u64,
        sent: u64,
        frames: &dyn Frames,
    ) -> Option<u64> {
        let listed = self.session.programme.listed(track)?;
        if let Some(frames) = listed.frames {
            return Some(frames.max(sent));
        }
        self.length_of_lost(track, played, frames)
    }

    /// One past the last frame that can be sent without a hole, looking at most `limit` frames ahead of `next`.
    ///
    /// The newest frame of a growing track is held back: only the next one, or the end, tells whether it is the last of its
    /// track, and the packet has to say so.
    pub(super) fn ready_end(
        &self,
        next: FrameIndex,
        limit: u64,
        frames: &dyn Frames,
    ) -> FrameIndex {
        let stop = next.plus(limit);
        let mut at = next;
        while at < stop
            && let Some(entry) = self.session.programme.track_at(at)
        {
            let held = match is_interlude(entry.track) {
                true => u64::MAX,
                false => frames.held_from(entry.track, entry.from + at.since(entry.first)),
            };
            let reached = match entry.end() {
                Some(end) => at.plus(held).min(end),
                None => at.plus(held.saturating_sub(1)),
            };
            at = reached;
            if entry.end() != Some(reached) {
                break;
            }
        }
        at
    }

    /// Where the programme ends, if that is known.
    pub(super) fn known_end(&mut self) -> Option<FrameIndex> {
        let end = self.session.programme.planned_end();
        end.filter(|_| !self.stays && self.session.programme.is_exhausted())
    }

    /// Whether nothing is left from `next` on.
    fn is_ended(&mut self, next: FrameIndex) -> bool {
        self.known_end().is_some_and(|end| next >= end)
    }

    /// Whether a run can start at `next`: the cushion is there, or all that will ever come.
    fn is_ready(&mut self, next: FrameIndex, frames: &dyn Frames) -> bool {
        let ready = self.ready_end(next, PLANNED_FRAMES, frames);
        let all = self.known_end().is_some_and(|end| ready >= end) || !self.is_awaited(ready);
        let between_tracks = self.session.programme.track_at(ready).is_none();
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
        let last_run = self.session.programme.last_run();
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
        self.session.programme.start_run(first, starts_at);
        self.session.programme.prune(first);
        if let Some(end) = self.known_end() {
            self.session.programme.end_run(end);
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
            self.plan(next, frames);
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
        let run_end = self.session.programme.last_run().and_then(|run| run.end);
        let known_end = self.known_end();
        match (run_end, known_end) {
            (None, Some(end))
                if self.ready_end(next, CUSHION_FRAMES + 1, frames) >= end.min(horizon) =>
            {
                self.session.programme.end_run(end);
            }
            (None, _) => _ = self.end_run_if_awaited(next, horizon, frames),
            // Its end is known, but something before it is still to be copied.
            (Some(end), _) if end > horizon && self.end_run_if_awaited(next, horizon, frames) => {}
            (Some(end), known) if end >= horizon && known != Some(end) => {
                // More has come in time: the run goes on.
                if self.ready_end(end, 1, frames) > end && self.is_ahead(end) {
                    self.session.programme.reopen_run();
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
        let ready = self.ready_end(next, CUSHION_FRAMES + 1, frames);
        let ends = ready <= horizon && self.is_awaited(ready);
        if ends {
            self.session.programme.end_run(ready.max(next));
        }
        ends
    }

    /// Whether a frame of the last run is still to come.
    fn is_ahead(&self, index: FrameIndex) -> bool {
        let run = self.session.programme.last_run();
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
        self.plan(due.end, frames);
        // A source that fell behind, too, plays on from where it is; only what is too old though its successors are there is lost.
        let known_end = self.known_end();
        let resume = match known_end {
            _ if self.ready_end(due.start, 1, frames) > due.start => due.start,
            Some(end) => end.min(due.start).max(next),
            None => next,
        };
        self.skip(next, resume);
        // Heirs may have covered what is ready, as part of this run: it must not come again in the next one.
        let is_alone = self.session.roster.heirs().is_empty();
        if known_end == Some(resume) || known_end.is_none() && resume < due.start && is_alone {
            self.session.programme.end_run(resume);
        }
        // No more than a horizon of it can have been covered. The rest of what a source has caught up with is a run of its own: all at
        // once, it would be a flood.
        let covered = (self.session.history.top()).map_or(resume, |top| resume.max(top.plus(1)));
        let stop = covered.plus(CUSHION_FRAMES);
        if resume < due.start && stop < due.end && self.run_end().is_none_or(|end| stop < end) {
            self.session.programme.end_run(stop);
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
                self.session.history.contains(next) && !self.session.programme.is_live_at(next);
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
        self.session.programme.last_run().and_then(|run| run.end)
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
            if !self.session.programme.wishes().paused {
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
        let (Some(song), Some((track, k))) = (
            self.session.programme.songs_from(index).next(),
            self.session.programme.place(index),
        ) else {
            debug_assert!(false, "frame {index} is due and not planned");
            return;
        };
        if self.session.reported_track != Some(song.first) {
            self.session.reported_track = Some(song.first);
            let event = Event::Track {
                title: song.title,
                artist: song.artist,
                first_frame: song.first,
            };
            self.tell(event);
        }
        let payload = self
            .payload_by(
                &self.session.programme,
                index,
                Use::Lead(pacer.due_at(index)),
                frames,
            )
            .filter(|payload| (1..=MAX_PAYLOAD_BYTES).contains(&payload.len()));
        match payload {
            Some(payload) => self.send_own(index, pacer, &payload),
            None => {
                self.skipped += 1;
                if self.told.missing.replace(track) != Some(track) {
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
        let flags = flags.with(flags_of(&self.session.programme, index));
        let identity = (term, self.session.programme.digest(), flags);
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

    /// Whether what is not ready at `ready` may still come: a growing track, or a list to which more will be added.
    fn is_awaited(&self, ready: FrameIndex) -> bool {
        match self.session.programme.track_at(ready) {
            Some(entry) => self.may_grow(entry.track),
            // Either it has not been said yet, or nothing of it has come here.
            None => self.stays || !self.session.programme.is_exhausted(),
        }
    }

    pub(super) fn end_reason(&self) -> EndReason {
        match &self.role {
            Role::Leading(leader) if leader.lost => EndReason::SourceLost,
            _ => EndReason::Ended,
        }
    }
}
