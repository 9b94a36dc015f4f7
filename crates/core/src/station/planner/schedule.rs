//! Scheduling: appending the next songs to the timeline, and taking them back when something else is to play.
//!
//! Live sound comes before the queue, and the queue before the fallback. What is interrupted fades out, and resumes where it was.

use super::{HORIZON_FRAMES, PLANNED_FRAMES, Planning};
use crate::station::mix::FADE;
use crate::station::plan::{Plan, append_ending, append_song};
use crate::station::queue::{Entry, EntryId, MAX_PLAYED, Op, SharedEntry, Turn};
use crate::station::timeline::{Span, Timeline};
use lanradio_wire::FrameIndex;
use lanradio_wire::asset::Joint;
use lanradio_wire::frames::Frames;

/// A queue that has kept the station silent for this many slots has stalled: 2 s.
const STALLED: u64 = 100;
/// The maximum number of played entries to retire per scheduled song. After a long jump they go gradually, so that no step takes long.
const RETIRED_AT_ONCE: usize = 32;

impl Planning<'_> {
    /// Closes the last span if its length is known, and schedules songs until enough lies ahead of frame `next`.
    pub fn extend(&mut self, next: FrameIndex) {
        self.plan
            .timeline
            .prolong_live(next.plus(2 * PLANNED_FRAMES));
        self.review_owners();
        if self.planner.lead_in.holds_back(self.plan, &self.air) {
            return;
        }
        if self.plan.queue().is_paused() {
            self.review_cued();
            return;
        }
        self.repeat_lent();
        self.cut_lost(next);
        self.switch_fallback();
        self.shuffle_laps();
        self.shape_joint();
        while self.close_last_span(next) && !self.plan.timeline.is_live() {
            let timeline = &self.plan.timeline;
            let is_far_enough = timeline.end() >= next.plus(PLANNED_FRAMES);
            if is_far_enough && timeline.spans_from(next).nth(1).is_some() {
                break;
            }
            if self.skip_lost(self.next_song()) {
                continue;
            }
            if !self.append_next(is_far_enough) {
                break;
            }
            // Pruning inside the loop keeps the timeline bounded when the node catches up on many tiny songs after a sleep. A source that
            // is still growing may not catch up with `next`, so its unplayed spans must stay.
            let needed = if self.plan.queue().is_complete() {
                next
            } else {
                self.air.next
            };
            self.plan.timeline.prune(needed);
            self.retire_played();
        }
    }

    /// Begins or ends live sound on the timeline. `live` is its title and artist, while there is any.
    pub fn switch_live(&mut self, live: Option<(&str, &str)>) {
        let horizon = self.horizon();
        match (live, self.plan.timeline.is_live()) {
            (Some((title, artist)), false) => {
                self.report_start();
                self.interrupt(horizon, FADE);
                self.plan.timeline.append_live(title, artist);
                self.update_run_end(horizon);
            }
            (None, true) => self.plan.timeline.end_live(horizon),
            _ => {}
        }
    }

    /// Ends the timeline after a fade of up to `fade` frames from `from`. The song that plays there resumes from that frame later.
    pub(super) fn interrupt(&mut self, from: FrameIndex, fade: u64) {
        let timeline = &self.plan.timeline;
        let Some(span) = timeline.span_at(from) else {
            return;
        };
        let in_run =
            (0..fade).take_while(|k| span.first < from && timeline.run_at(from.plus(*k)).is_some());
        let end = from.plus(in_run.count() as u64);
        let end = span.end().map_or(end, |span_end| span_end.min(end));
        let is_superseded = self.plan.queue().cued().is_some() && !self.plan.is_fallback(span);
        let resumed = self.plan.music_at(from).filter(|_| !is_superseded);
        self.fade_out(from..end);
        if let Some((song, frame)) = resumed {
            self.apply(Op::Cue(song, frame));
        }
    }

    /// Ends the timeline before `index`. The songs that were to begin there or later get their turn again.
    pub(super) fn cut(&mut self, index: FrameIndex) {
        let removed = self.plan.timeline.cut(index);
        self.rewind(removed.iter());
    }

    /// Moves the cursors back to the first of these spans.
    pub(super) fn rewind<'a>(&mut self, spans: impl DoubleEndedIterator<Item = &'a Span>) {
        let songs = spans
            .rev()
            .filter(|span| span.joint() != Some(Joint::Ending));
        for (song, frame) in songs.filter_map(|span| span.position_at(span.first)) {
            self.apply(Op::Cue(song, frame));
        }
    }

    /// Takes back what is scheduled after the song at the horizon, because the order of the queue is about to change.
    pub(super) fn unschedule(&mut self) {
        let horizon = self.horizon();
        let timeline = &self.plan.timeline;
        let Some((current, _)) = self.plan.music_at(horizon).filter(|_| !timeline.is_live()) else {
            return;
        };
        let songs = timeline
            .spans_from(horizon)
            .filter(|span| span.entry().is_some());
        let Some(next) = songs
            .skip(1)
            .find(|span| span.is_beginning() || span.entry() != Some(current))
        else {
            return;
        };
        let follows_in_order =
            next.is_beginning() || next.position_at(next.first) == self.planner.late_start;
        let joint = next.first;
        let crossfade = timeline.overlay().crossfade_at(joint);
        let first = timeline.span_at(joint.minus(1)).map(|span| span.first);
        self.cut(joint);
        self.planner.trimmed = None;
        // The song gets back the frames that were to fade into the next one.
        if let Some((crossfade, first)) = crossfade.zip(first)
            && crossfade.start == joint
        {
            self.plan.timeline.close(crossfade.end.since(first));
        }
        if follows_in_order {
            self.apply(Op::Pass(current));
        }
    }

    pub(super) fn next_song(&self) -> Option<(SharedEntry, u64)> {
        self.plan
            .queue()
            .next()
            .map(|(entry, from)| (entry.clone(), from))
    }

    pub(super) fn next_fallback(&self) -> Option<(SharedEntry, u64)> {
        self.plan
            .queue()
            .next_fallback()
            .map(|(entry, from)| (entry.clone(), from))
    }

    /// Appends the next song of the queue or the fallback. Returns false if there is nothing to append yet.
    fn append_next(&mut self, can_wait: bool) -> bool {
        if self.plan.ends_in_fallback() && !self.plan.can_queue_play(self.frames) {
            return self.append_if_held(self.next_fallback());
        }
        let Some((entry, from)) = self.next_song() else {
            return self.append_if_held(self.next_fallback())
                || self.plan.queue().is_exhausted()
                    && self.plan.edit_timeline(|timeline, queue| {
                        append_ending(timeline, queue, self.frames)
                    });
        };
        let queue = self.plan.queue();
        if is_held(&entry, from, self.frames)
            || can_wait
            || queue.cued().is_some()
            || !queue.is_one_off(&entry)
        {
            return self.append_if_held(Some((entry, from)));
        }
        // A one-off whose packets have not arrived yet must not hold up the loop, so the loop's next song goes first.
        let next = queue
            .playable()
            .take(MAX_PLAYED)
            .find(|next| queue.repeats(next));
        let Some(next) = next.filter(|next| is_held(next, 0, self.frames)).cloned() else {
            return false;
        };
        self.apply(Op::Move(next.id, Some(entry.id)));
        self.append_if_held(Some((next, 0)))
    }

    fn append_if_held(&mut self, song: Option<(SharedEntry, u64)>) -> bool {
        let Some((entry, from)) = song.filter(|(entry, from)| is_held(entry, *from, self.frames))
        else {
            return false;
        };
        let frames = self.frames;
        self.plan
            .edit_timeline(|timeline, queue| append_song(timeline, queue, (&entry, from), frames));
        self.apply(Op::Pass(entry.id));
        true
    }

    /// Forgets the played entries beyond the last [`MAX_PLAYED`], and in a loop the one-offs that have had their turn.
    fn retire_played(&mut self) {
        let queue = self.plan.queue();
        let played = queue
            .passed()
            .skip(MAX_PLAYED)
            .take_while(|_| !queue.is_looped())
            .map(|entry| entry.id);
        let spent = queue
            .state()
            .spent
            .iter()
            .copied()
            .filter(|id| queue.is_spent(*id));
        let is_on_timeline = |id: &EntryId| {
            self.plan
                .timeline
                .spans()
                .iter()
                .any(|span| span.entry() == Some(*id))
        };
        let retired = played
            .chain(spent)
            .take(RETIRED_AT_ONCE)
            .filter(|id| !is_on_timeline(id));
        for id in retired.collect::<Vec<_>>() {
            self.apply(Op::Retire(id));
        }
    }

    /// Switches from the fallback to the queue when that can play, and to the fallback when the queue has stalled.
    fn switch_fallback(&mut self) {
        while self.skip_lost(self.next_fallback()) {}
        while self.plan.ends_in_fallback() && self.skip_lost(self.next_song()) {}
        let horizon = self.horizon();
        if self.plan.ends_in_fallback() && self.plan.can_queue_play(self.frames) {
            let first = self
                .plan
                .timeline
                .spans_from(horizon)
                .find(|span| self.plan.is_fallback(span));
            if let Some(from) = first.map(|span| span.first.max(horizon)) {
                let crossfade = self.plan.timeline.overlay().crossfade_at(from);
                if from > horizon && crossfade.is_some_and(|crossfade| crossfade.start == from) {
                    self.unschedule(); // the song before it gets its end back
                } else {
                    self.interrupt(from, FADE);
                }
                self.update_run_end(from);
            }
        } else if self
            .next_fallback()
            .is_some_and(|(entry, from)| is_held(&entry, from, self.frames))
            && self.has_stalled()
        {
            self.interrupt(horizon, 0);
            self.append_if_held(self.next_fallback());
        }
    }

    fn has_stalled(&self) -> bool {
        let plan = &*self.plan;
        let next = self.air.next;
        let can_play = || match plan.timeline.span_at(next) {
            Some(span) => {
                plan.is_fallback(span)
                    || plan.ready_end(next, PLANNED_FRAMES, self.frames)
                        >= next.plus(PLANNED_FRAMES)
            }
            None => plan.can_queue_play(self.frames),
        };
        self.air.is_idle && self.air.silent_slots >= STALLED && !can_play()
    }
}

/// The timeline that a standby uses to cover after live sound ends at `end`: the music that it would schedule if it were leading.
pub fn after_live(plan: &Plan, end: FrameIndex, frames: &dyn Frames) -> Timeline {
    let mut timeline = plan.timeline.clone();
    let queue = plan.queue();
    timeline.end_live(end);
    let (first, rest): (_, Box<dyn Iterator<Item = _>>) = match queue.next() {
        Some(first) => (Some(first), Box::new(queue.playable())),
        None => (queue.next_fallback(), Box::new(queue.playable_fallback())),
    };
    for (entry, from) in first
        .into_iter()
        .chain(rest.skip(1).map(|entry| (entry, 0)))
    {
        let is_short = timeline
            .closed_end()
            .is_some_and(|closed| closed <= end.plus(HORIZON_FRAMES));
        if !is_short
            || queue.is_paused()
            || !is_held(entry, from, frames)
            || entry.frames().is_some_and(|frames| from >= frames)
        {
            break;
        }
        append_song(&mut timeline, queue, (entry, from), frames);
    }
    if timeline.overlay().voices_from(end).next().is_some() {
        timeline.append_silence(end.plus(PLANNED_FRAMES));
    }
    timeline
}

/// Whether this node has any frame of a song from `from` on.
pub(super) fn is_held(entry: &Entry, from: u64, frames: &dyn Frames) -> bool {
    entry.packets.is_some() && (entry.first_frame()..frames.end(entry.encoding)).contains(&from)
}

/// Whether an entry is a song of the queue proper, which commands can name.
pub(super) fn is_queued(entry: &&SharedEntry) -> bool {
    entry.turn != Turn::Fallback
}
