//! Jumps to another song or position. A target that is not here yet becomes the plan's pending jump, and the old sound plays on until the
//! leader holds a second of it.
//!
//! The song's owner sees that target and encodes it before anything else, from the needed frame if that is quicker; see `supplier::partial`.

use std::time::Duration;

use super::quick_cut::frames_to_start;
use super::{HORIZON_FRAMES, Notice, PLANNED_FRAMES, Planning};
use crate::station::plan::Jump;
use crate::station::queue::{Entry, EntryId, MAX_FRAMES};
use lanradio_wire::asset::Asset;
use lanradio_wire::command::{Outcome, Refusal};

/// A chosen song is given up when none of it has arrived for this long. A disk spins up sooner, and a radio's server times out sooner.
const CHOSEN_STALL_TIMEOUT: Duration = Duration::from_secs(25);

impl Planning<'_> {
    /// Carries out the pending jump if its target is ready or nothing else sounds, and gives it up if the target has failed.
    pub fn finish_jump(&mut self) {
        let Some(jump) = self.plan.jump else {
            return;
        };
        if jump.is_seek() && self.plan.timeline.is_live() {
            return;
        }
        if jump.from.is_some() && jump.from != self.coming_song() {
            self.plan.jump = None;
            return;
        }
        let horizon = self.horizon();
        let Some(entry) = self.plan.queue().get(jump.song).cloned() else {
            self.abandon(jump);
            return self.finish_command(horizon);
        };
        let is_coming = self.is_on_its_way(&entry, jump.frame);
        let has_stalled = is_coming && !jump.is_seek() && self.has_stalled_on(&entry, jump.frame);
        if is_coming && !has_stalled && (jump.is_seek() || self.has_sound()) {
            return;
        }
        self.plan.jump = None;
        let is_lost = !entry.is_whole() && self.frames.held_from(entry.encoding, jump.frame) == 0;
        if has_stalled || is_lost && !is_coming || self.seek_now(&entry, jump.frame).is_err() {
            self.report_failure(jump, &entry);
            self.abandon(jump);
        }
        self.finish_command(horizon);
    }

    /// Plays a song from its start: at once if it is ready or nothing else sounds, and otherwise when it is ready. A skip names the song
    /// that it comes `from`.
    pub(super) fn choose(&mut self, entry: &Entry, from: Option<EntryId>) -> Outcome {
        let song = entry.id;
        let frame = self.start_of(entry);
        if !self.waits_for(entry, frame) {
            return self.jump(entry, frame);
        }
        self.planner.chosen = None;
        self.plan.jump = Some(Jump { song, frame, from });
        Ok(())
    }

    /// Like [`Planning::skip`], but the song plays on while the one after it is not ready.
    pub(super) fn skip_when_ready(&mut self, song: EntryId) {
        let coming = self.coming_song();
        let is_chosen = self.is_chosen(song);
        let is_awaited =
            |next: &Entry| coming == Some(song) && self.waits_for(next, self.start_of(next));
        let next = self.plan.queue().after(song).cloned();
        let next = next.filter(|next| is_chosen || is_awaited(next));
        // The end of the old song completes one skip, but not one that goes further.
        let from = coming.filter(|_| !is_chosen);
        if next.is_some_and(|next| self.choose(&next, from).is_ok()) {
            return;
        }
        if is_chosen {
            self.start_chosen();
        }
        self.skip(song);
    }

    pub(super) fn is_chosen(&self, song: EntryId) -> bool {
        self.plan.chosen().is_some_and(|(chosen, _)| chosen == song)
    }

    /// Stops the old sound for the chosen song, if there is one, without waiting any longer.
    pub(super) fn start_chosen(&mut self) {
        if let Some((song, frame)) = self.plan.chosen()
            && let Some(entry) = self.plan.queue().get(song).cloned()
        {
            // If no node can supply the song, `finish_jump` reports that.
            let _ = self.jump(&entry, frame);
        }
    }

    /// Seeks in the song that users hear. `target` maps its position, or the target of a pending jump, to the new one.
    pub(super) fn seek(&mut self, target: impl Fn(u64) -> u64) -> Outcome {
        let (song, played) = self.heard()?;
        let entry = self.plan.queue().get(song).cloned();
        let entry = entry.ok_or(Refusal::NoSuchSong)?;
        let pending = self.plan.jump.filter(|jump| jump.song == song);
        let frame = target(pending.map_or(played, |jump| jump.frame)).min(MAX_FRAMES - 1);
        let encoded = self
            .frames
            .end(entry.encoding)
            .saturating_sub(PLANNED_FRAMES);
        // The length may be a guess, so only the encoder can tell whether the target is beyond the end.
        if entry.expected_frames().is_none() {
            return self.jump(&entry, frame.min(encoded)); // a pipe cannot be read ahead
        }
        let is_skipped_to = self.can_restart(&entry);
        // The timeline may be playing an earlier encoding of the song.
        let is_flowing = self.plan.ready_end(self.air.next, 1, self.frames) > self.air.next;
        let is_silent =
            played == 0 || !is_flowing && self.frames.held_from(entry.encoding, played) == 0;
        if !self.is_on_its_way(&entry, frame) {
            self.seek_now(&entry, frame)?;
        } else if !is_skipped_to && !self.frames.can_hold(entry.encoding, frame + PLANNED_FRAMES) {
            return Err(Refusal::NotReady);
        } else if is_silent && self.plan.chosen().is_none() && !self.is_evicted(&entry, frame) {
            self.jump(&entry, frame)?; // the song has only just been chosen, or is waiting already
        } else {
            let from = pending.map_or(Some(song), |jump| jump.from);
            self.plan.jump = Some(Jump { song, frame, from });
        }
        Ok(())
    }

    fn seek_now(&mut self, entry: &Entry, frame: u64) -> Outcome {
        if entry.frames().is_some_and(|length| frame >= length) {
            self.skip_when_ready(entry.id);
            return Ok(());
        }
        self.jump(entry, frame)
    }

    fn report_failure(&mut self, jump: Jump, entry: &Entry) {
        if !jump.is_seek() {
            return self.report_late_start(entry);
        }
        let text = format!("the seek was cancelled: {}", Refusal::NotHeld);
        self.planner.notices.push_back(Notice::Warning(text));
    }

    /// Warns, once in each [`CHOSEN_STALL_TIMEOUT`], while the first song of a replacement makes no progress.
    pub(super) fn watch_incoming(&mut self) {
        if let Some(song) = self.plan.queue().incoming().cloned()
            && self.has_stalled_on(&song, 0)
        {
            self.planner.chosen = None;
            self.report_late_start(&song);
        }
    }

    fn report_late_start(&mut self, entry: &Entry) {
        let title = &entry.label.title;
        let text = format!(
            "\"{title}\" did not start: its file, its radio or its sender does not respond"
        );
        self.planner.notices.push_back(Notice::Warning(text));
    }

    /// Gives up a jump whose target will not come. The old sound continues, unless the user wanted to skip it.
    fn abandon(&mut self, jump: Jump) {
        self.plan.jump = None;
        if let Some(skipped) = jump.from.filter(|_| !jump.is_seek()) {
            self.skip(skipped);
        }
    }

    /// Whether the old sound would play on while this frame of a song is encoded or copied.
    fn waits_for(&self, entry: &Entry, frame: u64) -> bool {
        self.has_sound() && self.is_on_its_way(entry, frame) && self.can_supply(entry, frame)
    }

    /// Whether a song is playing, and the timeline has at least another second of music.
    pub(super) fn has_sound(&self) -> bool {
        let next = self.air.next;
        !self.air.is_idle
            && !self.plan.queue().is_paused()
            && !self.plan.timeline.is_live()
            && self.plan.awaited(next.plus(HORIZON_FRAMES)).is_none()
            && self.plan.music_at(next.plus(PLANNED_FRAMES)).is_some()
    }

    /// Whether the chosen song has made no progress for [`CHOSEN_STALL_TIMEOUT`].
    fn has_stalled_on(&mut self, entry: &Entry, frame: u64) -> bool {
        let now = self.peers.now;
        let progress = (entry.id, self.frames.held_from(entry.encoding, frame));
        self.planner.chosen.take_if(|(known, _)| *known != progress);
        let (_, since) = *self.planner.chosen.get_or_insert((progress, now));
        now.since(since) >= CHOSEN_STALL_TIMEOUT
    }

    /// Whether a song's owner would encode it again, if its packets lack the frame that is needed.
    pub(super) fn can_restart(&self, entry: &Entry) -> bool {
        entry.is_seekable() && !entry.is_missing && !self.peers.has_dropped_out(entry.owner)
    }

    /// Whether less than a second of the song from `frame` on is here, and the rest of that second is being encoded or copied.
    fn is_on_its_way(&self, entry: &Entry, frame: u64) -> bool {
        let rest = entry.frames().unwrap_or(u64::MAX).saturating_sub(frame);
        let held = self.frames.held_from(entry.encoding, frame);
        if rest == 0 || entry.packets.is_some() && held >= rest.min(frames_to_start(entry)) {
            false
        } else if frame < entry.first_frame() || self.is_evicted(entry, frame) {
            self.can_restart(entry)
        } else {
            self.may_arrive(entry, Asset::Audio(entry.encoding))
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
