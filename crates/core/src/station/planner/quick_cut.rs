//! The quick cut: a command whose sound is ready takes effect at the first frame that the rooms can still change, instead of at the horizon.
//!
//! This is the one change within the horizon, and it usually replaces frames that have been sent. Each cut is numbered, which tells rooms
//! and heirs where their older frames and plans stop being valid.

use std::ops::Range;

use super::{HORIZON_FRAMES, Notice, PLANNED_FRAMES, Planning};
use crate::station::queue::{Entry, EntryId};
use crate::station::timeline::Source;
use lanradio_wire::FrameIndex;
use lanradio_wire::cut::MAX_BACKLOG;

/// The latest quick cut, in frames after the last one sent. It replaces no frame in any room, and the heirs fetch the new plan meanwhile.
pub const LATEST_CUT_FRAMES: u64 = 3;

/// How much of a song the leader must hold to cut to it. A radio or a pipe cannot hurry, so the overdue frames must not use up its lead.
pub(super) fn frames_to_start(song: &Entry) -> u64 {
    if song.is_seekable() {
        PLANNED_FRAMES
    } else {
        PLANNED_FRAMES + MAX_BACKLOG
    }
}

impl Planning<'_> {
    /// Moves the cut of a song that has just been stopped forward, if enough of what follows is ready. Returns the new cut.
    pub(super) fn hasten_cut(&mut self) -> Option<FrameIndex> {
        let hushed = self.air.hushed.clone();
        // Listeners fade out in the first hushed frame, so that one stays even with a short buffer.
        let cut = self.quick_cut()?.max(hushed.start.plus(1));
        let end = self.plan.timeline.closed_end()?;
        let (next, from) = self.next_song().or_else(|| self.next_fallback())?;
        if end > hushed.end || cut >= hushed.end || !self.can_cut_to(&next, from) {
            return None;
        }
        let cut = cut.min(end);
        self.plan.timeline.cut(cut);
        self.number_cut(cut);
        self.hush(hushed.start..cut);
        Some(cut)
    }

    /// Whether a quick cut would still shorten `song`, and the next song is ready.
    pub(super) fn can_cut_short(&self, song: EntryId) -> bool {
        let next_song = || {
            let cut = self.quick_cut()?;
            let mut spans = self.plan.timeline.spans_from(cut);
            let is_playing = spans.next()?.entry() == Some(song) && !self.air.hushed.contains(&cut);
            let next = spans.find(|span| is_playing && span.is_beginning())?;
            self.plan.entry_of(next.asset()?)
        };
        next_song().is_some_and(|next| self.can_cut_to(next, 0))
    }

    /// Whether enough of a song is here to cut to its frame `from`. If less is left of it, that must still outlast the frames that it
    /// replaces.
    fn can_cut_to(&self, song: &Entry, from: u64) -> bool {
        let rest = song.frames().unwrap_or(u64::MAX).saturating_sub(from);
        let needed = rest.clamp(MAX_BACKLOG + LATEST_CUT_FRAMES, frames_to_start(song));
        song.packets.is_some() && self.frames.held_from(song.encoding, from) >= needed
    }

    /// Tells the listeners not to play these frames, in place of any others that this step has named.
    pub(super) fn hush(&mut self, frames: Range<FrameIndex>) {
        let notices = &mut self.planner.notices;
        notices.retain(|notice| !matches!(notice, Notice::Hush(_)));
        notices.push_back(Notice::Hush(frames.clone()));
        self.air.hushed = frames;
    }

    /// Records that the frames from `at` on have changed, and announces it.
    pub(super) fn number_cut(&mut self, at: FrameIndex) {
        self.plan.timeline.number_cut(at, self.air.unsent);
        self.hush(self.air.hushed.clone());
    }

    /// The frame of a quick cut; `None` unless plain music plays there.
    pub(super) fn quick_cut(&self) -> Option<FrameIndex> {
        let timeline = &self.plan.timeline;
        let run = timeline.last_run().filter(|_| !self.air.is_idle)?;
        // Cuts never go backwards, so that the latest says which older packets are still valid.
        let cut = self
            .air
            .changeable
            .max(run.first)
            .max(timeline.last_cut().at);
        let is_running = run.end.is_none_or(|end| cut < end) && !self.plan.queue().is_paused();
        let ahead = self.air.heard..self.air.unsent.plus(HORIZON_FRAMES);
        let mut spans = timeline.spans_from(cut);
        let is_plain = !spans.any(|span| span.source == Source::Live) && !self.speaks_in(ahead);
        (is_running && is_plain).then_some(cut)
    }
}
