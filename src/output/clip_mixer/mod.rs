//! The mixer for clips: Opus packets that this room plays over its music, from a given instant on.
//!
//! It does not know where a clip comes from. The music is ducked exactly as for an announcement in the stream.
//!
//! The output's blocks follow the station's clock, and a clip follows its own. The difference is made up by reading a few samples more
//! or fewer for a block, and stretching them.

mod reader;
#[cfg(test)]
pub(super) mod tests;

use std::time::Duration;

use lanradio_core::playout::adaptive::JUMP;
use lanradio_core::station::mix::{ATTACK, HOLD, MAX_VOICES, Overlay, RELEASE, Voice};
use lanradio_media::mixer::ducking::Ducking;
use lanradio_media::opus::FRAME_VALUES;
use lanradio_wire::fade::{fade_in_5ms, fade_out_at_once, linear_ramp};
use lanradio_wire::ids::FRAME_MICROS;
use lanradio_wire::time::{ClockMap, Instant};
use lanradio_wire::{FRAME, FrameIndex, NodeId, TrackId};
use reader::{FRAME_SAMPLES, Reader};

/// The limit for clips that are waiting, playing or still ducking the music. Beyond it, the clip with the earliest end is dropped.
const MAX_CLIPS: usize = 2 * MAX_VOICES;
/// A clip may be this many samples out of step (42 µs) before it is stretched.
const TOLERANCE: i64 = 2;
/// The most samples that a block gains or loses: 0.6 %, which changes the pitch by a tenth of a semitone.
const MAX_SLIP: i64 = 6;
/// How long the music fades down before a clip.
pub(super) const FADE_DOWN: Duration = FRAME.saturating_mul(ATTACK as u32);

type Block = [f32; FRAME_VALUES];

/// Mixes clips into the blocks of an output.
pub(crate) struct ClipMixer {
    clips: Vec<Clip>,
    /// The music's gain at the end of the last block.
    gain: f32,
    ducking: Ducking,
}

struct Clip {
    id: TrackId,
    reader: Reader,
    /// Maps local time to the position that should be heard; `None` until the clip is scheduled.
    clock: Option<ClockMap>,
    frames: Option<u64>,
    /// The sample that follows the last block; `None` until ducking begins for this clip.
    cursor: Option<i64>,
    /// The next block is placed exactly, even if that makes the clip jump.
    must_realign: bool,
}

impl ClipMixer {
    pub(crate) fn new() -> ClipMixer {
        ClipMixer {
            clips: Vec::new(),
            gain: 1.0,
            ducking: Ducking::default(),
        }
    }

    /// Appends packets to a clip, which is created if it is new.
    pub(crate) fn extend(&mut self, id: TrackId, packets: Vec<Vec<u8>>) {
        self.clip(id).reader.extend(packets);
    }

    /// Creates a clip whose packets begin again after every `period_frames`, until it is stopped.
    pub(crate) fn repeat(&mut self, id: TrackId, packets: Vec<Vec<u8>>, period_frames: u64) {
        self.extend(id, packets);
        self.clip(id).reader.period = std::num::NonZeroU64::new(period_frames);
    }

    /// Plays a clip at the positions that `clock` gives. The music stays ducked until the length is known. Both may be updated at any time.
    pub(crate) fn schedule(&mut self, id: TrackId, clock: ClockMap, frames: Option<u64>) {
        let clip = self.clip(id);
        clip.clock = Some(clock);
        clip.frames = frames;
        if let Some(frames) = frames {
            clip.reader.truncate(frames);
        }
    }

    /// Catches up with a clip whose ducking should have begun in the blocks that are already mixed, which end at `until`. Returns when it
    /// should have begun, and the factor by which the caller must lower the end of those blocks.
    pub(crate) fn catch_up(&mut self, id: TrackId, until: Instant) -> Option<(Instant, f32)> {
        let clip = self.clips.iter_mut().find(|clip| clip.id == id)?;
        let clock = clip.clock?;
        let from = clock.local(0) - FADE_DOWN;
        if clip.cursor.is_some() || from >= until {
            return None;
        }
        clip.cursor = Some(samples(clock.shown_us(until)).min(0));
        let before = self.gain;
        self.gain = before.min(clip.music_gain());
        Some((from, self.gain / before))
    }

    /// Fades a clip out with the next block, and lets the music return.
    pub(crate) fn stop(&mut self, id: TrackId) {
        self.clips.retain_mut(|clip| match clip.cursor {
            _ if clip.id != id => true,
            None => false,
            Some(cursor) => {
                let end = (cursor / FRAME_SAMPLES + 2).max(0) as u64;
                clip.frames = Some(clip.frames.map_or(end, |frames| frames.min(end)));
                clip.reader.truncate(0);
                true
            }
        });
    }

    /// Notes that the next block does not continue the last one, so clips may jump to their exact positions.
    pub(crate) fn realign(&mut self) {
        for clip in &mut self.clips {
            clip.must_realign = true;
        }
    }

    /// The first instant from `from` on at which a clip needs blocks, even if there is no music.
    pub(crate) fn next_sound(&self, from: Instant) -> Option<Instant> {
        let open = self
            .clips
            .iter()
            .filter(|clip| clip.end().is_none_or(|end| end + FRAME > from));
        let start = open.filter_map(|clip| Some(clip.clock?.local(0))).min()?;
        Some(from.max(start - FADE_DOWN))
    }

    /// Forgets the clips after which the music was back at its full level by `at`.
    pub(crate) fn expire(&mut self, at: Instant) {
        self.clips
            .retain(|clip| clip.released_at().is_none_or(|released| released > at));
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.clips.is_empty()
    }

    /// Mixes the clips into a block whose first sample is heard at `at`. A block that no clip affects stays as it is, bit for bit.
    pub(crate) fn mix(&mut self, block: &mut Block, at: Instant) {
        if self.clips.is_empty() {
            self.gain = 1.0;
            return;
        }
        let mut voice = [0.0; FRAME_VALUES];
        let mut gain = [self.gain, 1.0];
        let mut is_speaking = false;
        for clip in &mut self.clips {
            is_speaking |= clip.add_to(&mut voice, at);
            gain[1] = gain[1].min(clip.music_gain());
        }
        self.gain = gain[1];
        self.ducking.add_music(block);
        self.ducking
            .advance(gain, is_speaking.then_some(&voice[..]));
        if gain != [1.0; 2] {
            linear_ramp(block, self.ducking.deepen(gain));
            for (sum, voice) in block.iter_mut().zip(voice) {
                *sum = (*sum + voice).clamp(-1.0, 1.0);
            }
        }
    }

    fn clip(&mut self, id: TrackId) -> &mut Clip {
        let index = self
            .clips
            .iter()
            .position(|clip| clip.id == id)
            .unwrap_or_else(|| {
                if self.clips.len() == MAX_CLIPS {
                    let ends = self
                        .clips
                        .iter()
                        .enumerate()
                        .filter_map(|(n, clip)| Some((clip.end()?, n)));
                    self.clips.remove(ends.min().map_or(0, |(_, n)| n));
                }
                self.clips.push(Clip {
                    id,
                    reader: Reader::default(),
                    clock: None,
                    frames: None,
                    cursor: None,
                    must_realign: false,
                });
                self.clips.len() - 1
            });
        &mut self.clips[index]
    }
}

impl Clip {
    /// Adds the part that is heard from `at` on, and moves the cursor. Returns whether the voice has begun and not ended.
    fn add_to(&mut self, voice: &mut Block, at: Instant) -> bool {
        let must_realign = std::mem::take(&mut self.must_realign);
        let Some(wanted) = self.clock.map(|clock| samples(clock.shown_us(at))) else {
            return false;
        };
        if wanted + FRAME_SAMPLES <= -(ATTACK as i64) * FRAME_SAMPLES {
            self.cursor = None;
            return false;
        }
        let max_error = if must_realign {
            TOLERANCE
        } else {
            samples(JUMP.as_micros() as i64)
        };
        let playing = self.cursor.filter(|cursor| *cursor > 0);
        let continued = playing.filter(|cursor| (wanted - cursor).abs() <= max_error);
        if let (Some(cursor), None) = (playing, continued) {
            // Crossfade at a jump. A device that cuts here also relies on each block continuing the last one.
            let mut rest = self.reader.read(cursor, FRAME_SAMPLES);
            fade_out_at_once(&mut rest);
            add(voice, &rest);
        }
        let first = continued.unwrap_or(wanted);
        let count = FRAME_SAMPLES + slip(wanted - first);
        self.cursor = Some(first + count);
        let has_ended = self
            .frames
            .is_some_and(|frames| first >= frames as i64 * FRAME_SAMPLES);
        if first + count <= 0 || has_ended {
            return false;
        }
        let mut part = self.reader.read(first, count);
        if continued.is_none() && first > 0 {
            fade_in_5ms(&mut part);
        }
        add(voice, &part);
        true
    }

    /// The music's gain at the cursor.
    fn music_gain(&self) -> f32 {
        let Some(cursor) = self.cursor else {
            return 1.0;
        };
        let mut overlay = Overlay::default();
        overlay.voices.push(Voice {
            id: self.id,
            owner: NodeId(0),
            frames: self.frames,
            first: Some(FrameIndex(ATTACK)),
        });
        let frame = (cursor + FRAME_SAMPLES - 1).div_euclid(FRAME_SAMPLES) + ATTACK as i64;
        overlay.gain(FrameIndex(frame.max(0) as u64))[0]
    }

    fn end(&self) -> Option<Instant> {
        Some(self.clock?.local(self.frames? * FRAME_MICROS))
    }

    fn released_at(&self) -> Option<Instant> {
        Some(self.end()? + FRAME * (HOLD + RELEASE) as u32 + JUMP)
    }
}

fn add(sum: &mut Block, part: &Block) {
    for (sum, value) in sum.iter_mut().zip(part) {
        *sum += value;
    }
}

/// The number of samples in `us` microseconds, rounded.
fn samples(us: i64) -> i64 {
    (us as f64 * FRAME_SAMPLES as f64 / FRAME_MICROS as f64).round() as i64
}

/// The extra samples to read for one block, when the clip is `behind` by this many.
fn slip(behind: i64) -> i64 {
    if behind.abs() > TOLERANCE {
        behind.signum() * (1 + behind.abs() / 16).min(MAX_SLIP)
    } else {
        0
    }
}
