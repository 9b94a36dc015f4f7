//! Scheduling of announcements.
//!
//! An announcement starts as soon as the leader holds it and the previous one has ended. One from a microphone starts when its first frame
//! arrives, and plays with a second's delay, which leaves time to copy it. It ends by itself if no more frames arrive.

use std::ops::Range;

use super::{HORIZON_FRAMES, PLANNED_FRAMES, Planning};
use crate::station::mix::{ATTACK, HOLD, MAX_VOICE_FRAMES, MAX_VOICES, Voice};
use crate::station::timeline::KEPT_FRAMES;
use lanradio_wire::asset::Asset;
use lanradio_wire::command::{Outcome, Refusal};
use lanradio_wire::cut::MAX_BACKLOG;
use lanradio_wire::{FrameIndex, NodeId, TrackId};

/// The notice in frames before a voice from a microphone, which has yet to be copied, and before one for which sound devices have to open.
const LEAD_IN: u64 = 50;
/// How many frames a room hands to its sound device earlier than it must. Taking them back would leave a notch in music that continues.
const WRITTEN_AHEAD: u64 = 7;
/// If the music ends within this many frames under a voice, silence is appended before the end of the run would have to be announced.
const CARRIER_LOOKAHEAD: u64 = HORIZON_FRAMES + 5;

impl Planning<'_> {
    /// Schedules the next voice, and makes sure that there are frames to carry it.
    pub fn schedule_voices(&mut self) {
        let next = self.air.next;
        self.plan
            .timeline
            .change_overlay(|overlay| overlay.prune(next.minus(KEPT_FRAMES)));
        let voices = &self.plan.timeline.overlay().voices;
        let free = voices
            .iter()
            .filter_map(Voice::end)
            .max()
            .map(|end| end.plus(HOLD));
        if let Some(Voice {
            id,
            owner,
            frames,
            first,
        }) = voices.iter().find(|voice| voice.end().is_none()).copied()
        {
            if let Some(first) = first {
                if next.since(first) >= (self.frames.end(id) + HORIZON_FRAMES).min(MAX_VOICE_FRAMES)
                {
                    self.end_voice(id, 0);
                }
            } else if self.frames.held_from(id, 0) >= frames.unwrap_or(1) {
                let first = self.soonest_voice(frames.is_some());
                self.start_voice(id, free.map_or(first, |free| first.max(free)));
            } else if !self
                .copier
                .may_voice_arrive(self.plan, self.peers, Asset::Audio(id), owner)
            {
                self.remove_voice(id);
            }
        }
        self.carry_voices();
    }

    /// The first frame at which a voice can begin. One that `is_whole` needs no lead over its own encoder.
    fn soonest_voice(&self, is_whole: bool) -> FrameIndex {
        let next = self.air.next;
        let faded = self.horizon().plus(ATTACK);
        if !is_whole || !self.air.are_rooms_awake || self.plan.timeline.is_live() {
            return faded.max(next.plus(LEAD_IN));
        }
        if self.air.is_idle {
            return self.air.unsent;
        }
        let continues = self.horizon() == self.air.unsent.plus(HORIZON_FRAMES);
        match self.quick_cut().filter(|_| continues) {
            // Only the fade lies in the past, because plain RTP players would miss the words there.
            Some(cut) => cut
                .plus(WRITTEN_AHEAD + ATTACK)
                .max(self.air.unsent)
                .max(self.air.hushed.end),
            None => faded,
        }
    }

    /// Schedules a voice. If the music has to fade for it within the horizon, that is a cut.
    fn start_voice(&mut self, id: TrackId, first: FrameIndex) {
        self.change_voice(id, |voice| voice.first = Some(first));
        let fade = first.minus(ATTACK);
        if !self.air.is_idle && fade < self.horizon() {
            self.number_cut(fade);
        }
    }

    /// Accepts an announcement, or learns its length.
    pub(super) fn announce(&mut self, id: TrackId, owner: NodeId, frames: Option<u64>) -> Outcome {
        let overlay = self.plan.timeline.overlay();
        match (overlay.voice(id), frames) {
            (Some(Voice { frames: None, .. }), Some(frames)) => self.end_voice(id, frames),
            (Some(_), _) => {}
            (None, _) if overlay.voices_from(self.air.next).count() >= MAX_VOICES => {
                return Err(Refusal::TooManyVoices);
            }
            (None, _) => self.plan.timeline.change_overlay(|overlay| {
                let frames = frames.map(|frames| frames.min(MAX_VOICE_FRAMES));
                overlay.voices.push(Voice {
                    id,
                    owner,
                    frames,
                    first: None,
                });
                true
            }),
        }
        Ok(())
    }

    /// Removes an announcement. If the music has begun to fade for it by the horizon, it ends there instead.
    pub(super) fn cancel_voice(&mut self, id: TrackId) {
        let horizon = self.horizon();
        match self
            .plan
            .timeline
            .overlay()
            .voice(id)
            .and_then(|voice| voice.first)
        {
            Some(first) if first < horizon.plus(ATTACK) => self.change_voice(id, |voice| {
                voice.frames = Some(horizon.since(first).min(voice.frames.unwrap_or(u64::MAX)));
            }),
            _ => self.remove_voice(id),
        }
    }

    /// Whether an announcement is mixed into any of these frames.
    pub(super) fn speaks_in(&self, frames: Range<FrameIndex>) -> bool {
        let mut voices = self.plan.timeline.overlay().voices_from(frames.start);
        voices.any(|voice| voice.first.is_some_and(|first| first < frames.end))
    }

    /// Appends silence to carry a voice wherever the music under it ends, pauses or stalls.
    fn carry_voices(&mut self) {
        let next = self.air.next;
        if !self.speaks_from(next) {
            return;
        }
        self.extend(next);
        // A new run may start in the past. In a running one, a hole before the horizon may still be filled.
        let (from, needed) = if self.air.is_idle {
            (next, PLANNED_FRAMES + MAX_BACKLOG)
        } else {
            (self.horizon(), CARRIER_LOOKAHEAD)
        };
        let ready = self.plan.ready_end(from, needed, self.frames);
        if ready < next.plus(needed) && self.speaks_from(ready) {
            self.interrupt(ready, 0);
            self.plan
                .timeline
                .append_silence(ready.plus(PLANNED_FRAMES.max(needed)));
            self.update_run_end(next.plus(HORIZON_FRAMES - 1));
        }
    }

    fn speaks_from(&self, index: FrameIndex) -> bool {
        self.plan
            .timeline
            .overlay()
            .voices_from(index)
            .any(|voice| voice.first.is_some())
    }

    /// Sets a voice's length to `frames`, but to no less than has already been on air.
    fn end_voice(&mut self, id: TrackId, frames: u64) {
        let next = self.horizon().minus(HOLD).max(self.air.next);
        self.change_voice(id, |voice| {
            let spoken = voice.first.map_or(0, |first| next.since(first));
            voice.frames = Some(frames.min(MAX_VOICE_FRAMES).max(spoken));
        });
    }

    fn change_voice(&mut self, id: TrackId, change: impl FnOnce(&mut Voice)) {
        let timeline = &mut self.plan.timeline;
        timeline.change_overlay(|overlay| {
            overlay
                .voices
                .iter_mut()
                .find(|voice| voice.id == id)
                .map(change)
                .is_some()
        });
    }

    fn remove_voice(&mut self, id: TrackId) {
        self.plan.timeline.change_overlay(|overlay| {
            overlay.voices.retain(|voice| voice.id != id);
            true
        });
    }
}
