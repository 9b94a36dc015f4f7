//! Changes to what is already planned.
//!
//! The caller must not change frames that may already be on air.

use super::{Entry, Programme};
use crate::station::mix::LIVE;
use lanradio_wire::apart::{BEGINNING_FRAMES, ENDING};
use lanradio_wire::{FrameIndex, TrackId};

impl Programme {
    /// Cuts the entry that `index` belongs to, and all after it, so that the plan ends before `index`.
    pub fn cut(&mut self, index: FrameIndex) {
        self.list.edit_overlay().cut(index);
        while self
            .entries
            .back()
            .is_some_and(|entry| entry.first >= index)
        {
            self.entries.pop_back();
        }
        if let Some(entry) = self.entries.back_mut() {
            entry.frames = Some(
                entry
                    .frames
                    .unwrap_or(u64::MAX)
                    .min(index.since(entry.first)),
            );
            self.end = entry.end().unwrap_or(index);
        } else {
            self.end = index;
        }
        self.changed();
    }

    /// Takes back the songs that begin at `index` or later: they have their turn again.
    pub fn unplan(&mut self, index: FrameIndex) {
        let begins = |entry: &Entry| {
            let is_resumed =
                (BEGINNING_FRAMES + 1..ENDING).contains(&entry.from) && self.is_fallback(entry);
            entry.first >= index && entry.track != LIVE && (entry.is_beginning() || is_resumed)
        };
        let Some(at) = self.entries.iter().position(begins) else {
            return;
        };
        self.end = self.entries[at].first;
        self.list.edit_overlay().cut(self.end);
        for entry in self.entries.split_off(at).iter().rev() {
            if self.is_fallback(entry) {
                self.list.edit().want(
                    entry.track,
                    if entry.from > BEGINNING_FRAMES {
                        entry.from
                    } else {
                        0
                    },
                );
            }
            self.list.edit().put_back(entry.track); // but for pieces, which it does not know
        }
        self.changed();
    }

    /// Gives a track another title, as a radio does with each song. `false` if it has that already.
    pub fn retitle(&mut self, track: TrackId, title: &str, artist: &str) -> bool {
        let is_new = self.change_list(|list| list.retitle(track, title, artist));
        for entry in self
            .entries
            .iter_mut()
            .filter(|entry| is_new && entry.track == track)
        {
            (entry.title, entry.artist) = (title.to_owned(), artist.to_owned());
        }
        is_new
    }

    /// Ends the closed entry that `index` belongs to before `index`, and moves those after it up. What was said of the indices
    /// from there on was wrong: as every change of plan, it has to be a cover horizon away, or in no run.
    pub fn shorten(&mut self, index: FrameIndex) {
        let Some(at) = self.position(index) else {
            return;
        };
        let entry = &mut self.entries[at];
        debug_assert!(entry.end().is_some_and(|end| index < end));
        let (track, frames) = (entry.track, index.since(entry.first));
        entry.frames = Some(frames);
        let held = entry.from + frames;
        let after = if frames == 0 {
            self.entries.remove(at);
            at
        } else {
            at + 1
        };
        let mut end = index;
        for entry in self.entries.iter_mut().skip(after) {
            entry.first = end;
            end = entry.end().unwrap_or(end);
        }
        self.end = end;
        self.list.edit().shorten_track(track, held);
        self.changed();
    }
}
