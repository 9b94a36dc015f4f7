//! The room's volume, applied in the audio callback so that a change need not wait for the sound in the ring.
//!
//! Not all sound in the ring follows the volume in the same way. The writer therefore marks each frame at which its `Scaling` changes.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use ringbuf::traits::{Consumer, Producer, Split};
use ringbuf::{HeapCons, HeapProd, HeapRb};

use lanradio_media::tone::trim;
use lanradio_wire::ids::FRAME;

/// The most marks that wait: one for each block of the longest ring.
const MAX_MARKS: usize = 512;

/// How a block follows the room's volume.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Scaling {
    /// The block was made for the volume `made_for`, with a tone control that has this `boost`.
    Room { made_for: f32, boost: f32 },
    /// The block has a volume of its own, as the alarm does.
    Fixed,
}

impl Scaling {
    /// Sound at full volume, without a tone control.
    pub(crate) const PLAIN: Scaling = Scaling::Room {
        made_for: 1.0,
        boost: 1.0,
    };

    fn gain(self, volume: f32) -> f32 {
        match self {
            Scaling::Room { made_for, boost } => {
                let level = |volume| volume * trim(boost, volume);
                // Only the writer has a limiter, so a rise beyond 100 % waits for the sound that is made for it.
                level(volume.min(made_for)) / level(made_for)
            }
            Scaling::Fixed => 1.0,
        }
    }
}

/// The writer's end of a [`Fader`].
pub struct FaderControl {
    /// The bits of an `f32`.
    volume: Arc<AtomicU32>,
    marks: HeapProd<(u64, Scaling)>,
    /// The last mark; `None` if its frame may have been taken back.
    scaling: Option<Scaling>,
}

impl FaderControl {
    /// Sets the room's volume, as a factor.
    pub fn set_volume(&self, volume: f32) {
        self.volume.store(volume.to_bits(), Ordering::Relaxed);
    }

    /// Sets the scaling from the ring's frame with this number on, in place of any marks for later frames.
    pub(super) fn mark(&mut self, frame: u64, scaling: Scaling) {
        if Some(scaling) != self.scaling && self.marks.try_push((frame, scaling)).is_ok() {
            self.scaling = Some(scaling);
        }
    }

    /// Notes that frames have been taken back. The next mark replaces theirs.
    pub(super) fn handle_rewind(&mut self) {
        self.scaling = None;
    }
}

/// Scales the frames that leave the ring. Each change is a ramp as long as a block, like the writer's own ramps.
pub struct Fader {
    volume: Arc<AtomicU32>,
    marks: HeapCons<(u64, Scaling)>,
    /// The marks that have arrived, in the order of their frames. It never outgrows its first allocation.
    pending: VecDeque<(u64, Scaling)>,
    scaling: Scaling,
    /// The number of the next frame.
    frame: u64,
    ramp_frames: f32,
    /// `None` after silence, when a change needs no ramp.
    gain: Option<f32>,
    target: f32,
    step: f32,
}

impl Fader {
    /// A fader at full volume for a device with this rate, and its control.
    pub fn new(rate_hz: u32) -> (Fader, FaderControl) {
        let volume = Arc::new(AtomicU32::new(1f32.to_bits()));
        let (producer, marks) = HeapRb::new(MAX_MARKS).split();
        let control = FaderControl {
            volume: volume.clone(),
            marks: producer,
            scaling: Some(Scaling::PLAIN),
        };
        let fader = Fader {
            volume,
            marks,
            pending: VecDeque::with_capacity(MAX_MARKS),
            scaling: Scaling::PLAIN,
            frame: 0,
            ramp_frames: rate_hz as f32 * FRAME.as_secs_f32(),
            gain: None,
            target: 1.0,
            step: 0.0,
        };
        (fader, control)
    }

    /// Scales the next stereo pairs of the ring.
    pub(super) fn apply(&mut self, mut pairs: &mut [f32]) {
        self.receive_marks();
        while pairs.len() >= 2 {
            let mut frames = pairs.len() as u64 / 2;
            while let Some(&(from, scaling)) = self.pending.front() {
                if from > self.frame {
                    frames = frames.min(from - self.frame);
                    break;
                }
                self.scaling = scaling;
                self.pending.pop_front();
            }
            let (part, rest) = pairs.split_at_mut(2 * frames as usize);
            self.scale(part);
            self.frame += frames;
            pairs = rest;
        }
    }

    /// Notes that the ring has run empty.
    pub(super) fn handle_silence(&mut self) {
        self.gain = None;
    }

    fn receive_marks(&mut self) {
        while self.pending.len() < MAX_MARKS
            && let Some((frame, scaling)) = self.marks.try_pop()
        {
            let earlier = self.pending.partition_point(|(from, _)| *from < frame);
            self.pending.truncate(earlier);
            self.pending.push_back((frame, scaling));
        }
    }

    fn scale(&mut self, pairs: &mut [f32]) {
        let target = self
            .scaling
            .gain(f32::from_bits(self.volume.load(Ordering::Relaxed)));
        let gain = self.gain.get_or_insert(target);
        if std::mem::replace(&mut self.target, target) != target {
            // A smaller step could be lost in rounding, so that the ramp would never end.
            self.step = ((target - *gain).abs() / self.ramp_frames).max(2.0 * f32::EPSILON);
        }
        if *gain == target {
            // The usual case, as a loop that the compiler vectorises.
            for value in pairs {
                *value *= target;
            }
            return;
        }
        for pair in pairs.as_chunks_mut::<2>().0 {
            *gain = target.max(*gain - self.step).min(*gain + self.step);
            *pair = pair.map(|value| value * *gain);
        }
    }
}

#[cfg(test)]
mod tests {
    use lanradio_media::tone::Tone;

    use super::*;

    /// The gains of the next `frames`.
    fn gains(fader: &mut Fader, frames: usize) -> Vec<f32> {
        let mut pairs = vec![1.0; 2 * frames];
        pairs.chunks_mut(512).for_each(|chunk| fader.apply(chunk));
        pairs.into_iter().step_by(2).collect()
    }

    #[test]
    fn change_takes_20_ms_without_a_step_and_ends_exactly() {
        let (mut fader, control) = Fader::new(48_000);
        let mut all = gains(&mut fader, 100);
        for volume in [0.0, 0.3, 1.0] {
            control.set_volume(volume);
            all.extend(gains(&mut fader, 962));
            assert_eq!(all.last(), Some(&volume));
        }
        assert!(all.windows(2).all(|two| (two[1] - two[0]).abs() < 0.002));
    }

    #[test]
    fn sound_in_the_ring_is_never_amplified_and_so_cannot_clip() {
        let (mut fader, control) = Fader::new(48_000);
        control.set_volume(2.0);
        assert_eq!(gains(&mut fader, 100), [1.0; 100]);
    }

    #[test]
    fn room_that_was_muted_during_silence_plays_no_sample() {
        let (mut fader, control) = Fader::new(48_000);
        gains(&mut fader, 100);
        fader.handle_silence();
        control.set_volume(0.0);
        assert_eq!(gains(&mut fader, 100), [0.0; 100]);
    }

    #[test]
    fn alarm_sounds_in_a_muted_room_and_nothing_around_it_does() {
        let (mut fader, mut control) = Fader::new(48_000);
        control.set_volume(0.0);
        control.mark(1_000, Scaling::Fixed);
        control.mark(3_000, Scaling::PLAIN);
        let gains = gains(&mut fader, 5_000);
        for (frames, expected) in [(0..1_000, 0.0), (1_961..3_000, 1.0), (3_961..5_000, 0.0)] {
            assert!(gains[frames].iter().all(|gain| *gain == expected));
        }
    }

    #[test]
    fn boosted_room_is_as_loud_as_if_the_volume_came_before_the_tone() {
        let level_at = |volume: f32| {
            let mut tone = Tone::default();
            tone.set(10.0, 0.0);
            let mut block = [0.0; 1_920];
            for _ in 0..20 {
                block.fill(0.2 * volume);
                tone.apply(&mut block, volume);
            }
            (block[0], tone.boost())
        };
        let (full, boost) = level_at(1.0);
        for volume in [0.1, 0.5, 0.9] {
            let gain = Scaling::Room {
                made_for: 1.0,
                boost,
            }
            .gain(volume);
            assert!((full * gain - level_at(volume).0).abs() < 1e-4, "{volume}");
        }
    }
}
