//! Announcements and fades that are mixed over the music.
//!
//! The timeline lays *voices*, *fades* and the *tails* of crossfades over its spans, which continue below them. The node that sends such
//! a frame mixes it, whether it leads or covers. A skip, a pause or a takeover in mid-sentence therefore needs no new rendering.

use std::ops::Range;

use minicbor::{Decode, Encode};

use lanradio_wire::frames::Outgoing;
use lanradio_wire::{FrameIndex, NodeId, TrackId};

/// The maximum number of voices that are waiting or playing.
pub const MAX_VOICES: usize = 16;
/// The longest voice in frames: ten minutes.
pub const MAX_VOICE_FRAMES: u64 = 30_000;
/// The number of frames over which the music is ducked before a voice: 0.2 s.
pub const ATTACK: u64 = 10;
/// The number of frames for which the music stays ducked after a voice: 0.5 s. It is at least the cover horizon, so that a voice can be
/// ended at its current position.
pub const HOLD: u64 = 25;
/// The number of frames over which the music returns to full level: 1.5 s.
pub const RELEASE: u64 = 75;
/// The number of frames over which interrupted music fades out, and later in again: 0.2 s.
pub const FADE: u64 = 10;
/// The level of the music under a voice.
const DUCKED_DB: f32 = -15.0;
/// The maximum number of stored fades, and likewise of tails and of voices, including those that are over.
const MAX_KEPT: usize = 4 * MAX_VOICES;

/// An announcement.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Voice {
    /// Its track, which is copied like a song's.
    #[n(0)]
    pub id: TrackId,
    /// The node that encodes it.
    #[n(1)]
    pub owner: NodeId,
    /// Its length; `None` while it is still being spoken into a microphone.
    #[n(2)]
    pub frames: Option<u64>,
    /// The index of its first frame; `None` until it is scheduled.
    #[n(3)]
    pub first: Option<FrameIndex>,
}

impl Voice {
    /// One past its last frame, once that is known.
    pub fn end(&self) -> Option<FrameIndex> {
        Some(self.first?.plus(self.frames?))
    }

    /// Whether all of it comes before `index`.
    pub fn is_over(&self, index: FrameIndex) -> bool {
        self.end().is_some_and(|end| end <= index)
    }

    /// Which of its frames is spoken at `index`.
    pub fn frame_at(&self, index: FrameIndex) -> Option<u64> {
        index
            .0
            .checked_sub(self.first?.0)
            .filter(|_| !self.is_over(index))
    }

    /// The ducking depth at the start of frame `index`, from 0 (full level) to 1 (fully ducked).
    fn depth(&self, index: FrameIndex) -> f32 {
        let Some(first) = self.first else { return 0.0 };
        let before = first.since(index) as f32 / ATTACK as f32;
        let after = self.end().map_or(0, |end| index.since(end.plus(HOLD))) as f32 / RELEASE as f32;
        (1.0 - before - after).max(0.0)
    }
}

/// The frames of a fade or a crossfade.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
struct Ramp {
    /// The frames that it affects.
    #[n(0)]
    frames: Range<FrameIndex>,
    /// The number of frames that it had before any cut, so that a cut does not change the earlier ones.
    #[n(1)]
    length: u64,
}

impl Ramp {
    fn over(frames: Range<FrameIndex>) -> Ramp {
        let length = frames.end.since(frames.start);
        Ramp { frames, length }
    }

    /// How far it has got at the start of frame `index`, from 0 to 1.
    fn progress(&self, index: FrameIndex) -> f32 {
        (index.since(self.frames.start) as f32 / self.length as f32).min(1.0)
    }

    /// Ends it before `index`. Returns false if nothing is left.
    fn cut(&mut self, index: FrameIndex) -> bool {
        self.frames.end = self.frames.end.min(index);
        !self.frames.is_empty()
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
struct Fade {
    #[n(0)]
    ramp: Ramp,
    #[n(1)]
    rises: bool,
}

/// The part of a song that fades out after its span, while the spans that follow fade in.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
struct Tail {
    #[n(0)]
    ramp: Ramp,
    #[n(1)]
    track: TrackId,
    #[n(2)]
    first_packet: u64,
}

/// The voices, fades and tails that are mixed over the spans of a timeline.
#[derive(Clone, Debug, Default, PartialEq, Eq, Encode, Decode)]
pub struct Overlay {
    /// The voices, in play order.
    #[n(0)]
    pub voices: Vec<Voice>,
    #[n(1)]
    fades: Vec<Fade>,
    #[n(2)]
    tails: Vec<Tail>,
}

impl Overlay {
    /// The voice with this track.
    pub fn voice(&self, id: TrackId) -> Option<&Voice> {
        self.voices.iter().find(|voice| voice.id == id)
    }

    /// The voices that speak at `index` or later.
    pub fn voices_from(&self, index: FrameIndex) -> impl Iterator<Item = &Voice> {
        self.voices
            .iter()
            .filter(move |voice| !voice.is_over(index))
    }

    /// The track and frame that are spoken at `index`.
    pub fn spoken_at(&self, index: FrameIndex) -> Option<(TrackId, u64)> {
        self.voices
            .iter()
            .find_map(|voice| Some((voice.id, voice.frame_at(index)?)))
    }

    /// The music's linear gain at the start and at the end of a frame.
    pub fn gain(&self, index: FrameIndex) -> [f32; 2] {
        if self.voices.is_empty() && self.fades.is_empty() {
            return [1.0; 2];
        }
        [index, index.plus(1)].map(|at| {
            let depth = self
                .voices
                .iter()
                .map(|voice| voice.depth(at))
                .fold(0.0, f32::max);
            let fades = self
                .fades
                .iter()
                .filter(|fade| fade.ramp.frames.contains(&index));
            let faded = fades.map(|Fade { ramp, rises }| {
                let done = ramp.progress(at);
                if *rises { done } else { 1.0 - done }
            });
            10f32.powf(depth * DUCKED_DB / 20.0) * faded.product::<f32>()
        })
    }

    /// The frames of the crossfade that `index` belongs to.
    pub fn crossfade_at(&self, index: FrameIndex) -> Option<Range<FrameIndex>> {
        self.tail_at(index).map(|tail| tail.ramp.frames.clone())
    }

    /// The song that fades out at `index`, during a crossfade.
    pub fn outgoing(&self, index: FrameIndex) -> Option<Outgoing> {
        let tail = self.tail_at(index)?;
        let played = index.since(tail.ramp.frames.start);
        Some(Outgoing {
            track: tail.track,
            packet: tail.first_packet.saturating_add(played),
            progress: [index, index.plus(1)].map(|at| tail.ramp.progress(at)),
        })
    }

    fn tail_at(&self, index: FrameIndex) -> Option<&Tail> {
        let mut tails = self.tails.iter();
        tails.find(|tail| tail.ramp.frames.contains(&index))
    }

    pub(super) fn fade(&mut self, frames: Range<FrameIndex>, rises: bool) {
        let ramp = Ramp::over(frames);
        self.fades.push(Fade { ramp, rises });
        self.bound();
    }

    /// Lets a track continue from `first_packet` on, and fade into the spans of these `frames`.
    pub(super) fn crossfade(
        &mut self,
        frames: Range<FrameIndex>,
        track: TrackId,
        first_packet: u64,
    ) {
        self.tails.push(Tail {
            ramp: Ramp::over(frames),
            track,
            first_packet,
        });
        self.bound();
    }

    /// Ends the fades and tails before `index`, because the timeline has been cut there.
    pub(super) fn cut(&mut self, index: FrameIndex) {
        self.fades.retain_mut(|fade| fade.ramp.cut(index));
        self.tails.retain_mut(|tail| tail.ramp.cut(index));
    }

    /// Drops whatever has no effect from `index` on. Returns true if it dropped any.
    pub(super) fn prune(&mut self, index: FrameIndex) -> bool {
        let count = |all: &Overlay| all.voices.len() + all.fades.len() + all.tails.len();
        let before = count(self);
        self.voices
            .retain(|voice| !voice.is_over(index.minus(HOLD + RELEASE)));
        self.fades.retain(|fade| fade.ramp.frames.end > index);
        self.tails.retain(|tail| tail.ramp.frames.end > index);
        count(self) < before
    }

    /// Enforces [`MAX_KEPT`], which an overlay from the network may exceed.
    pub(super) fn bound(&mut self) {
        self.fades
            .drain(..self.fades.len().saturating_sub(MAX_KEPT));
        self.tails
            .drain(..self.tails.len().saturating_sub(MAX_KEPT));
        self.voices.truncate(MAX_KEPT);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn voices(firsts: &[u64]) -> Overlay {
        let voice = |first: &u64| Voice {
            id: TrackId([*first as u8; 16]),
            owner: NodeId(1),
            frames: Some(100),
            first: Some(FrameIndex(*first)),
        };
        Overlay {
            voices: firsts.iter().map(voice).collect(),
            ..Overlay::default()
        }
    }

    fn db(overlay: &Overlay, index: u64) -> i32 {
        (200.0 * overlay.gain(FrameIndex(index))[0].log10()).round() as i32
    }

    #[test]
    fn music_is_down_when_the_voice_begins_and_up_two_seconds_after_it() {
        let one = voices(&[100]);
        assert_eq!(
            [90, 92, 100, 225, 250, 300].map(|index| db(&one, index)),
            [0, -30, -150, -150, -100, 0]
        );
        assert_eq!(
            [99, 100, 199, 200].map(|index| Some(one.spoken_at(FrameIndex(index))?.1)),
            [None, Some(0), Some(99), None]
        );
    }

    #[test]
    fn two_voices_do_not_add_up_and_the_music_stays_down_between_them() {
        let two = voices(&[100, 225]);
        assert!((100..=350).all(|index| db(&two, index) == -150));
    }
}
