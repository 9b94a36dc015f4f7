//! Interruptions of the plan.
//!
//! Live sound interrupts the queue, and the queue interrupts the fallback. The interrupted track fades out, and its position is
//! kept as in a pause.

use super::{Entry, Programme};
use crate::station::mix::{LIVE, Overlay, Recipe, SILENCE, is_interlude};
use crate::station::playlist::ListedTrack;
use lanradio_wire::frames::Frames;
use lanradio_wire::{FrameIndex, TrackId};

/// The length of live sound that has not ended: 248 days. A node of the first release cuts an entry that nobody holds, unless it is open.
const ENDLESS: u64 = 1 << 30;
/// So many frames of the queue have to be there before the fallback gives way to it: 2 s.
const ENOUGH: u64 = 100;

impl Programme {
    /// Voices and fades.
    pub fn overlay(&self) -> &Overlay {
        &self.list.wishes.overlay
    }

    /// Changes them; `change` says whether it did.
    pub(in crate::station) fn change_overlay(
        &mut self,
        change: impl FnOnce(&mut Overlay) -> bool,
    ) -> bool {
        let changed = change(self.list.edit_overlay());
        if changed {
            self.changed();
        }
        changed
    }

    /// What frame `index` is made of; of silence, if it is not planned.
    pub fn recipe(&self, index: FrameIndex) -> Recipe {
        Recipe {
            music: self.place(index).unwrap_or((SILENCE, 0)),
            gain: self.overlay().gain(index),
            voice: self.overlay().spoken_at(index),
        }
    }

    /// Whether it ends in live sound that goes on.
    pub fn is_live(&self) -> bool {
        self.entries
            .back()
            .is_some_and(|last| last.track == LIVE && last.frames == Some(ENDLESS))
    }

    /// Whether frame `index` is live sound.
    pub fn is_live_at(&self, index: FrameIndex) -> bool {
        self.track_at(index)
            .is_some_and(|entry| entry.track == LIVE)
    }

    /// The song that plays at `index`, or the first one after an interlude there; and how many of its frames are over.
    pub fn music_at(&self, index: FrameIndex) -> Option<(TrackId, u64)> {
        self.track_at(index)?;
        let music = self
            .tracks_from(index)
            .find(|entry| !is_interlude(entry.track))?;
        self.song_at(index.max(music.first))
    }

    /// Ends the plan after a fade of at most `fade` frames that begins at `from`. What plays there goes on from there, later.
    pub(in crate::station) fn interrupt(&mut self, from: FrameIndex, fade: u64) {
        let Some(entry) = self.track_at(from) else {
            return;
        };
        let end = from.plus(if entry.first < from { fade } else { 0 });
        let end = entry.end().unwrap_or(end).min(end);
        let goes_on = self
            .music_at(from)
            .filter(|_| self.list.wishes.next.is_none() || self.is_fallback(entry));
        self.unplan(end);
        self.cut(end);
        if let Some((song, frame)) = goes_on {
            self.list.edit().want(song, frame);
        }
        if end > from {
            self.list.edit_overlay().fade(from..end, false);
        }
    }

    /// Appends live sound without an end.
    pub(in crate::station) fn append_live(&mut self, title: &str, artist: &str) {
        self.append(LIVE, 0, Some(ENDLESS), title, artist);
    }

    /// Ends live sound that goes on before `index`, or before it has begun.
    pub(in crate::station) fn end_live(&mut self, index: FrameIndex) {
        if let Some(live) = self.entries.back().filter(|_| self.is_live()) {
            self.cut(index.max(live.first));
        }
    }

    /// Appends silence up to `end`, if the plan ends before.
    pub(in crate::station) fn append_silence(&mut self, end: FrameIndex) {
        let frames = self.planned_end().map_or(0, |planned| end.since(planned));
        match self.entries.back_mut() {
            _ if frames == 0 => {}
            Some(last) if last.track == SILENCE => {
                (last.frames, self.end) = (Some(end.since(last.first)), end);
                self.changed();
            }
            _ => self.append(SILENCE, 0, Some(frames), "Announcement", ""),
        }
    }

    /// Appends the next song of the fallback. `false` if there is none, or nothing of it yet.
    pub(in crate::station) fn append_fallback(&mut self, frames: &dyn Frames) -> bool {
        let Some((track, from)) = self
            .list
            .next_fallback()
            .filter(|(track, from)| frames.end(track.id) > *from)
        else {
            return false;
        };
        let track = track.clone();
        self.list.edit().pass_fallback(track.id);
        self.append_from(&track, from, frames);
        true
    }

    /// Whether an entry is of the fallback.
    pub fn is_fallback(&self, entry: &Entry) -> bool {
        self.listed_entry(entry.track)
            .is_some_and(ListedTrack::is_fallback)
    }

    /// Whether the last one is.
    pub fn ends_in_fallback(&self) -> bool {
        self.entries
            .back()
            .is_some_and(|last| self.is_fallback(last))
    }

    /// Whether enough of the queue's next song is there to go on with it.
    pub(in crate::station) fn can_queue_play(&self, frames: &dyn Frames) -> bool {
        let from = self.list.wishes.next.map_or(0, |(_, from)| from);
        self.list.waiting().next().is_some_and(|song| {
            let rest = song.frames.unwrap_or(u64::MAX).saturating_sub(from);
            frames.held_from(song.id, from) >= rest.min(ENOUGH)
        })
    }
}
