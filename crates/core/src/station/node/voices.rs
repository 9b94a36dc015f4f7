//! Scheduling of announcements.
//!
//! An announcement starts as soon as the leader holds it and the previous one has ended.
//!
//! It comes as a command, so it is taken once, whoever leads. That of a microphone begins when its first frame is here, and is a second
//! behind from then on: in that time it is copied. If nothing more comes, it ends by itself.

use super::{CUSHION_FRAMES, Frames, Node, PLANNED_FRAMES};
use crate::station::mix::{ATTACK, HOLD, MAX_VOICE_FRAMES, MAX_VOICES, Voice};
use crate::station::programme::KEPT_FRAMES;
use lanradio_wire::command::{Outcome, Refusal};
use lanradio_wire::{NodeId, TrackId};

/// Frames of silence before a voice where nothing played: sound devices are opened, and amplifiers wake up.
const LEAD_IN: u64 = 50;
/// Music that ends within so many frames is followed by silence, before the end of the run would have to be named.
const CARRIES_AHEAD: u64 = CUSHION_FRAMES + 5;

impl Node {
    /// Takes an announcement, or learns how long it is.
    pub(super) fn announce(&mut self, id: TrackId, owner: NodeId, frames: Option<u64>) -> Outcome {
        let overlay = self.session.programme.overlay();
        match (overlay.voice(id), frames) {
            (Some(Voice { frames: None, .. }), Some(frames)) => self.end_voice(id, frames),
            (Some(_), _) => {}
            (None, _) if overlay.voices_from(self.next()).count() >= MAX_VOICES => {
                return Err(Refusal::TooManyVoices);
            }
            (None, _) => {
                let frames = frames.map(|frames| frames.min(MAX_VOICE_FRAMES));
                self.session.programme.change_overlay(|overlay| {
                    overlay.voices.push(Voice {
                        id,
                        owner,
                        frames,
                        first: None,
                    });
                    true
                });
                self.session.copying.look_at_once();
            }
        }
        Ok(())
    }

    /// Gives the next voice its place, and sees to it that there are frames to carry it.
    pub(super) fn plan_voices(&mut self, frames: &dyn Frames) {
        let next = self.next();
        self.session
            .programme
            .change_overlay(|overlay| overlay.prune(next.minus(KEPT_FRAMES)));
        let voices = &self.session.programme.overlay().voices;
        let free = voices
            .iter()
            .filter_map(Voice::end)
            .max()
            .map(|end| end.plus(HOLD));
        if let Some(voice) = voices.iter().find(|voice| voice.end().is_none()).copied() {
            let Voice { id, owner, .. } = voice;
            if let Some(first) = voice.first {
                if next.since(first) >= (frames.end(id) + CUSHION_FRAMES).min(MAX_VOICE_FRAMES) {
                    self.end_voice(id, 0);
                }
            } else if frames.held_from(id, 0) >= voice.frames.unwrap_or(1) {
                let first =
                    Some(self.changes_from().plus(ATTACK).max(next.plus(LEAD_IN))).max(free);
                self.change_voice(id, |voice| voice.first = first);
            } else if self.is_mute(id, owner) && !self.may_be_had(id, owner) {
                self.session.programme.change_overlay(|overlay| {
                    overlay.voices.retain(|voice| voice.id != id);
                    true
                });
            }
        }
        self.carry_voices(frames);
    }

    /// Where the music ends, pauses or stalls under a voice, silence takes its place.
    fn carry_voices(&mut self, frames: &dyn Frames) {
        let next = self.next();
        let speaks = |node: &Node, index| {
            node.session
                .programme
                .overlay()
                .voices_from(index)
                .any(|voice| voice.first.is_some())
        };
        if !speaks(self, next) {
            return;
        }
        self.plan(next, frames);
        let is_idle = self.role.leader().is_some_and(|leader| leader.is_idle());
        let needed = if is_idle {
            PLANNED_FRAMES
        } else {
            CARRIES_AHEAD
        };
        // A hole before that may still be filled.
        let ready = self.ready_end(
            if is_idle { next } else { self.changes_from() },
            needed,
            frames,
        );
        if ready < next.plus(needed) && speaks(self, ready) {
            self.session.programme.interrupt(ready, 0);
            self.session
                .programme
                .append_silence(ready.plus(PLANNED_FRAMES));
            self.mend_run(next.plus(CUSHION_FRAMES - 1));
        }
    }

    /// A voice has so many frames, or as many as were on air.
    fn end_voice(&mut self, id: TrackId, frames: u64) {
        let next = self.changes_from().minus(HOLD).max(self.next());
        self.change_voice(id, |voice| {
            let spoken = voice.first.map_or(0, |first| next.since(first));
            voice.frames = Some(frames.min(MAX_VOICE_FRAMES).max(spoken));
        });
    }

    fn change_voice(&mut self, id: TrackId, change: impl FnOnce(&mut Voice)) {
        self.session.programme.change_overlay(|overlay| {
            overlay
                .voices
                .iter_mut()
                .find(|voice| voice.id == id)
                .map(change)
                .is_some()
        });
    }

    /// Of each voice that is to come, the first frame that is not here, and who encodes it.
    pub(super) fn missing_voices(
        &self,
        frames: &dyn Frames,
    ) -> impl Iterator<Item = (TrackId, u64, NodeId)> {
        self.session
            .programme
            .overlay()
            .voices_from(self.copied_from())
            .filter_map(move |voice| {
                let held = frames.held_from(voice.id, 0);
                (voice.owner != self.config.node && voice.frames.is_none_or(|all| held < all))
                    .then_some((voice.id, held, voice.owner))
            })
    }
}
