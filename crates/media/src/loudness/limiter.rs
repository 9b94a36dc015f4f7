//! Look-ahead peak limiter.
//!
//! The limiter looks ahead to the end of the slice that it is given, so it adds no delay. It computes one gain for each millisecond and
//! interpolates between them. Only a peak in the first milliseconds of a slice gets a steeper attack, which the peak itself masks.

use super::level::{largest, peak_of};
use lanradio_wire::fade::linear_ramp;

/// Values between two computed gains: 1 ms.
const STEP_VALUES: usize = 96;
/// The factor by which the gain may fall in one step before a peak: 3 dB.
const ATTACK: f32 = std::f32::consts::SQRT_2;
/// Steps for which the gain stays down after a peak. This bridges the crests of a 35 Hz wave, which would otherwise be distorted.
const HOLD_STEPS: u32 = 15;
/// The share of the distance to a higher gain that is covered in one step. It restores the level by the first syllable after a click.
const RISE: f32 = 1.0 / 30.0;
/// The share of the distance to a lower gain that is covered in one step, unless a peak forces a faster fall.
const FALL: f32 = 1.0 / 5.0;
/// Gains within this ratio count as equal: 0.01 dB.
const EQUAL_RATIO: f32 = 1.001;
/// A change of the gain by this share needs no glide: 0.04 dB.
const INAUDIBLE_STEP: f32 = 0.005;
/// The share of a swing by which Opus may overshoot, as measured with noise and clicks at 128 kbit/s.
const SWING_WEIGHT: f32 = 0.75;
/// The overshoot for which the ceiling already leaves room, as a share of the peak.
const COVERED_OVERSHOOT: f32 = 0.1;

/// Amplifies interleaved stereo at 48 kHz, and lowers the gain around every sample that would exceed a ceiling.
pub(crate) struct Limiter {
    ceiling: f32,
    /// Measures the peak that must stay below the ceiling.
    peak: fn(&[f32]) -> f32,
    /// The gain after the last sample.
    gain: f32,
    /// Steps until the gain may rise again.
    hold: u32,
}

impl Limiter {
    /// A limiter for sound that is encoded next. Its gain starts at `gain`.
    pub(crate) fn new(ceiling: f32, gain: f32) -> Limiter {
        Limiter {
            ceiling,
            peak: coded_peak,
            gain,
            hold: 0,
        }
    }

    /// A limiter for sound that is played next, and so needs no room for a codec's overshoot.
    pub(crate) fn for_playback(ceiling: f32) -> Limiter {
        Limiter {
            peak: peak_of,
            ..Limiter::new(ceiling, 1.0)
        }
    }

    /// The gain after the last sample.
    pub(crate) fn gain(&self) -> f32 {
        self.gain
    }

    /// Multiplies the samples by a gain that glides to `target`, and that stays below it where a peak requires.
    pub(crate) fn apply(&mut self, samples: &mut [f32], target: f32) {
        // Most slices need no limiting, and their gain hardly changes.
        let is_near = (self.gain - target).abs() <= INAUDIBLE_STEP * target;
        if is_near && (self.peak)(samples) * target <= self.ceiling {
            self.gain = target;
            self.hold = 0;
            for value in samples.iter_mut() {
                *value *= target;
            }
            return;
        }
        // The highest gain for each step, which leaves time to reach the gains of the steps after it.
        let steps = samples.chunks(STEP_VALUES);
        let mut limits: Vec<f32> = steps.map(|step| self.ceiling / (self.peak)(step)).collect();
        let mut later = f32::INFINITY;
        for limit in limits.iter_mut().rev() {
            *limit = limit.min(later * ATTACK);
            later = *limit;
        }
        for (index, step) in samples.chunks_mut(STEP_VALUES).enumerate() {
            let next = limits.get(index + 1).copied().unwrap_or(f32::INFINITY);
            let from = self.gain.min(limits[index]);
            self.gain = self.advance(from, target, limits[index].min(next));
            linear_ramp(step, [from, self.gain]);
        }
    }

    /// The gain one step after `gain`.
    fn advance(&mut self, gain: f32, target: f32, limit: f32) -> f32 {
        self.hold = if limit < gain * EQUAL_RATIO {
            HOLD_STEPS
        } else {
            self.hold.saturating_sub(1)
        };
        let next = if gain > target * EQUAL_RATIO {
            gain + (target - gain) * FALL
        } else if gain * EQUAL_RATIO >= target {
            target
        } else if self.hold == 0 {
            gain + (target - gain) * RISE
        } else {
            gain
        };
        next.min(limit)
    }
}

/// An estimate of the peak after Opus, which keeps the energy of high frequencies but not their waveform. Noise and hard edges overshoot
/// by several dB, so the largest swing between neighbouring samples of a channel adds to the peak.
fn coded_peak(samples: &[f32]) -> f32 {
    let next = samples.get(2..).unwrap_or_default();
    let swing = largest(samples, next, |value, next| (next - value).abs());
    let peak = peak_of(samples);
    peak + (SWING_WEIGHT * swing - COVERED_OVERSHOOT * peak).max(0.0)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::loudness::tests::{noise, tone};

    #[test]
    fn no_sample_exceeds_the_ceiling_however_the_sound_is_sliced() {
        let sound = [tone(0.1, -40.0), noise(0.1, 0.0), tone(0.1, -9.0)].concat();
        for values in [2, 94, 96, 2_304, sound.len()] {
            let mut limited = sound.clone();
            let mut limiter = Limiter::new(0.5, 10.0);
            for slice in limited.chunks_mut(values) {
                limiter.apply(slice, 10.0);
            }
            assert!(peak_of(&limited) < 0.500_01, "slices of {values}");
        }
    }

    #[test]
    fn gain_falls_smoothly_before_a_click_and_recovers_soon_after() {
        let click = 9_600;
        let mut sound = vec![0.01; 48_000];
        sound[click] = 1.0;
        Limiter::new(0.5, 10.0).apply(&mut sound, 10.0);
        assert!((0.25..0.5).contains(&sound[click]));
        let right: Vec<f32> = sound.iter().skip(1).step_by(2).copied().collect();
        assert!(right.windows(2).all(|two| (two[1] - two[0]).abs() < 0.001));
        let after_ms = |ms: isize| sound[click.saturating_add_signed(96 * ms)];
        assert!(after_ms(-12) > 0.099 && after_ms(60) > 0.07 && after_ms(300) > 0.099);
    }

    #[test]
    fn steady_bass_is_scaled_not_distorted() {
        let wave = |n: usize| ((n / 2) as f32 * std::f32::consts::TAU / 1_200.0).sin();
        let mut sound: Vec<f32> = (0..48_000).map(wave).collect();
        Limiter::new(0.5, 1.0).apply(&mut sound, 1.0);
        assert!((2_400..48_000).all(|n| (sound[n] - 0.5 * wave(n)).abs() < 1e-3));
    }
}
