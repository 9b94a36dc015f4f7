//! Seeking. A target that is not here yet becomes the plan's pending seek, and the music plays on until it is ready.
//!
//! The song's owner sees that target, and encodes from there if that is quicker; see `supplier::partial`.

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
        if self.is_on_its_way(&entry, frame) {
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
        let is_skipped_to = self.can_restart(&entry);
        // The timeline may be playing an earlier encoding of the song.
        let is_flowing = self.plan.ready_end(self.air.next, 1, self.frames) > self.air.next;
        let is_silent =
            played == 0 || !is_flowing && self.frames.held_from(entry.encoding, played) == 0;
        if entry.frames().is_none() && frame >= expected.max(encoded) {
            self.skip(song);
        } else if !self.is_on_its_way(&entry, frame) {
            self.seek_now(&entry, frame)?;
        } else if !is_skipped_to && !self.frames.can_hold(entry.encoding, frame + PLANNED_FRAMES) {
            return Err(Refusal::NotReady);
        } else if is_silent && !self.is_evicted(&entry, frame) {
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

    /// Whether a song's owner would encode it again, if its packets lack the frame that is needed.
    pub(super) fn can_restart(&self, entry: &Entry) -> bool {
        entry.is_seekable() && !entry.is_missing && !self.peers.has_dropped_out(entry.owner)
    }

    /// Whether less than a second of the song from `frame` on is here, and the rest of that second is being encoded or copied.
    fn is_on_its_way(&self, entry: &Entry, frame: u64) -> bool {
        let rest = entry.frames().unwrap_or(u64::MAX).saturating_sub(frame);
        let held = self.frames.held_from(entry.encoding, frame);
        if rest == 0 || entry.packets.is_some() && held >= rest.min(PLANNED_FRAMES) {
            false
        } else if frame < entry.first_frame() || self.is_evicted(entry, frame) {
            self.can_restart(entry)
        } else {
            entry.frames().is_none() && self.may_arrive(entry, Asset::Audio(entry.encoding))
        }
    }

    /// Whether this node has evicted a frame that the song's owner can encode again. That excludes uploads, whose files may be gone.
    fn is_evicted(&self, entry: &Entry, frame: u64) -> bool {
        let has_file = entry.list.is_some() || entry.source.is_some();
        has_file
            && entry.is_encoded_by(entry.owner)
            && entry.loss.is_none()
            && (entry.first_frame()..self.frames.end(entry.encoding)).contains(&frame)
            && self.frames.held_from(entry.encoding, frame) == 0
    }
}
