//! Fades: the ways in which the planner ends a song gently. The timetable uses them, whereas what a person does is immediate.
//!
//! A fade is part of the timeline, so an heir finishes it. The queue changes at once, so a power cut loses nothing.

use std::ops::Range;

use super::schedule::is_held;
use super::{HORIZON_FRAMES, Planning};
use crate::station::queue::{Op, Pause};
use lanradio_wire::FrameIndex;
use lanradio_wire::asset::Asset;

/// The number of frames over which the timetable fades music out: 4 s.
const SLOW_FADE: u64 = 200;

impl Planning<'_> {
    /// Pauses after a fade. The song later resumes with the first frame of that fade.
    pub(super) fn pause_slowly(&mut self) {
        let horizon = self.horizon();
        let ready = self.plan.ready_end(horizon, SLOW_FADE, self.frames);
        let is_run_ending = horizon < self.air.unsent.plus(HORIZON_FRAMES);
        if !self.has_sound() || is_run_ending || ready == horizon {
            return self.pause(Pause::User);
        }
        let end = ready.min(horizon.plus(SLOW_FADE));
        let resumed = self.plan.music_at(horizon);
        self.fade_out(horizon..end);
        let timeline = &self.plan.timeline;
        let begun = timeline.spans_from(horizon).skip(1).cloned();
        self.rewind(Vec::from_iter(begun).iter());
        if let Some((song, frame)) = resumed {
            self.apply(Op::Cue(song, frame));
        }
        self.end_run(end);
        self.apply(Op::Pause(Some(Pause::User)));
    }

    /// Stops the music at once if it is still fading into a pause.
    pub(super) fn finish_slow_pause(&mut self) {
        let horizon = self.horizon();
        let queue = self.plan.queue();
        if queue.is_paused() && !self.air.is_idle && self.plan.music_at(horizon).is_some() {
            self.stop_song();
            self.end_run(horizon);
        }
    }

    /// Ends the song at the horizon with a crossfade into the song that is to replace it. Returns false if either lacks the packets.
    pub(super) fn fade_into_replacement(&mut self) -> bool {
        let first = self.horizon();
        let frames = self.tail_frames(first).min(SLOW_FADE);
        let incoming = self.plan.queue().incoming();
        let can_fade = frames > 0 && incoming.is_some_and(|song| is_held(song, 0, self.frames));
        if can_fade {
            self.cut_with_tail(first..first.plus(frames));
        }
        can_fade
    }

    /// Ends the timeline with a fade over these frames.
    pub(super) fn fade_out(&mut self, frames: Range<FrameIndex>) {
        self.cut(frames.end);
        self.plan.timeline.change_overlay(|overlay| {
            let fades = !frames.is_empty();
            if fades {
                overlay.fade(frames, false);
            }
            fades
        });
    }

    /// The most frames that the song at `index` has for a crossfade from there on.
    pub(super) fn tail_frames(&self, index: FrameIndex) -> u64 {
        let timeline = &self.plan.timeline;
        match timeline.packet_at(index) {
            Some((Asset::Audio(track), packet)) if !self.is_crossfading(index) => {
                self.frames.held_from(track, packet)
            }
            _ => 0,
        }
    }

    /// Whether a crossfade is running at `index`, or has only just ended. The mixer has one decoder for an outgoing song.
    pub(super) fn is_crossfading(&self, index: FrameIndex) -> bool {
        let overlay = self.plan.timeline.overlay();
        overlay.outgoing(index.minus(1)).is_some() || overlay.outgoing(index).is_some()
    }

    /// Ends the timeline where these frames begin. The song that played there continues, and fades into whatever is scheduled next.
    pub(super) fn cut_with_tail(&mut self, frames: Range<FrameIndex>) {
        let Some((asset, packet)) = self.plan.timeline.packet_at(frames.start) else {
            return;
        };
        self.cut(frames.start);
        self.plan.timeline.change_overlay(|overlay| {
            overlay.crossfade(frames, asset.id(), packet);
            true
        });
    }
}
