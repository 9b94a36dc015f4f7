//! Seeking. An encoder works from the beginning of a song, so a far target takes a while. The music plays on until it is ready.

use super::{Notice, PLANNED_FRAMES, Planning};
use crate::station::plan::Seek;
use crate::station::queue::Entry;
use lanradio_wire::asset::Asset;
use lanradio_wire::command::{Outcome, Refusal};

impl Planning<'_> {
    /// Carries out the pending seek if its target is ready, and forgets it if its song is over.
    pub fn finish_seek(&mut self) {
        let Some(Seek { song, frame }) = self.plan.seek.filter(|_| !self.plan.timeline.is_live())
        else {
            return;
        };
        let entry = self.plan.queue().get(song).cloned();
        let Some(entry) = entry.filter(|_| self.coming_song() == Some(song)) else {
            self.plan.seek = None;
            return;
        };
        if self.is_encoding_towards(&entry, frame) {
            return;
        }
        self.plan.seek = None;
        let horizon = self.horizon();
        let is_lost = !entry.is_whole() && self.frames.held_from(entry.encoding, frame) == 0;
        if is_lost || self.seek_now(&entry, frame).is_err() {
            let text = format!("the seek was cancelled: {}", Refusal::NotHeld);
            self.planner.notices.push_back(Notice::Warning(text));
        }
        self.finish_command(horizon);
    }

    /// Seeks in the song that users hear. `target` maps its position, or the target of a pending seek, to the new one.
    pub(super) fn seek(&mut self, target: impl Fn(u64) -> u64) -> Outcome {
        let (song, played) = self.heard()?;
        let entry = self.plan.queue().get(song).cloned();
        let entry = entry.ok_or(Refusal::NoSuchSong)?;
        let pending = self.plan.seek.filter(|seek| seek.song == song);
        let frame = target(pending.map_or(played, |seek| seek.frame));
        let encoded = self
            .frames
            .end(entry.encoding)
            .saturating_sub(PLANNED_FRAMES);
        let Some(expected) = entry.expected_frames() else {
            return self.jump(&entry, frame.min(encoded)); // a pipe cannot be read ahead
        };
        if entry.frames().is_none() && frame >= expected.max(encoded) {
            self.skip(song);
        } else if !self.is_encoding_towards(&entry, frame) {
            self.seek_now(&entry, frame)?;
        } else if !self.frames.can_hold(entry.encoding, frame + PLANNED_FRAMES) {
            return Err(Refusal::NotReady);
        } else if played == 0 || self.frames.held_from(entry.encoding, played) == 0 {
            self.jump(&entry, frame)?; // the song has only just been chosen, or is waiting already
        } else {
            self.plan.seek = Some(Seek { song, frame });
        }
        Ok(())
    }

    fn seek_now(&mut self, entry: &Entry, frame: u64) -> Outcome {
        if entry.frames().is_some_and(|length| frame >= length) {
            self.skip(entry.id);
            return Ok(());
        }
        self.jump(entry, frame)
    }

    /// Whether the song is still being encoded, and less than a second from `frame` on is here.
    fn is_encoding_towards(&self, entry: &Entry, frame: u64) -> bool {
        let ready = self.frames.end(entry.encoding).saturating_sub(frame);
        entry.frames().is_none()
            && ready < PLANNED_FRAMES
            && self.may_arrive(entry, Asset::Audio(entry.encoding))
    }
}
