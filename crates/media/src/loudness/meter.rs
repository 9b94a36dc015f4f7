//! Loudness meters for interleaved stereo, after ITU-R BS.1770.

use super::level::{Level, peak_of};
use super::weighting::Weighting;
use crate::SAMPLE_RATE;

/// The length of a block of running sound. Measuring every sample would add an eighth to the cost of encoding.
const BLOCK_MS: u32 = 20;
/// The time from one block to the next. It is prime, so that the usual tempos do not put every beat into a gap.
const INTERVAL_MS: u32 = 97;
/// Quieter blocks are dead air, during which the gain does not change.
const SILENCE_LUFS: f64 = -60.0;
/// Parts that are this far below the mean, in LU, do not count towards the loudness.
const GATE_LU: f64 = 10.0;
/// Quieter blocks never count.
const ABSOLUTE_GATE_LUFS: f64 = -70.0;
/// A gating block begins at each step, and lasts this many steps.
const STEP_MS: u32 = 100;
const STEPS_PER_BLOCK: usize = 4;
/// The gain of the weighting at 1 kHz, in dB, which a loudness leaves out.
const REFERENCE_DB: f64 = 0.691;

/// Measures the integrated loudness and the peak of a limited amount of sound.
pub(crate) struct Meter {
    meter: BlockMeter,
    /// The loudness of each step so far.
    steps: Vec<f64>,
    peak: f32,
}

impl Meter {
    /// A meter for samples at `rate` Hz.
    pub(crate) fn new(rate: u32) -> Meter {
        Meter {
            meter: BlockMeter::at_rate(rate, STEP_MS, STEP_MS),
            steps: Vec::new(),
            peak: 0.0,
        }
    }

    /// Adds samples to the measurement.
    pub(crate) fn add(&mut self, samples: &[f32]) {
        self.peak = self.peak.max(peak_of(samples));
        self.steps.extend(self.meter.add(samples));
    }

    /// The level of all samples so far.
    pub(crate) fn level(&self) -> Level {
        let blocks = self.steps.windows(STEPS_PER_BLOCK);
        let blocks = blocks.filter_map(|steps| mean_loudness(steps.iter().copied()));
        let audible = blocks.filter(|lufs| *lufs > ABSOLUTE_GATE_LUFS);
        Level {
            lufs: gated_loudness(audible.map(|lufs| (lufs, 1.0))),
            peak: Some(self.peak),
        }
    }
}

/// Measures the loudness of short blocks at regular intervals.
pub(super) struct BlockMeter {
    weighting: Weighting,
    block_pairs: usize,
    interval_pairs: usize,
    /// The pairs of samples in the current interval so far, and the energy of those in its block.
    position: usize,
    energy: f64,
}

impl BlockMeter {
    /// A meter for the first `block_ms` of every `interval_ms`, at 48 kHz.
    pub(super) fn new(block_ms: u32, interval_ms: u32) -> BlockMeter {
        BlockMeter::at_rate(SAMPLE_RATE, block_ms, interval_ms)
    }

    fn at_rate(rate: u32, block_ms: u32, interval_ms: u32) -> BlockMeter {
        let pairs = |ms: u32| (u64::from(rate) * u64::from(ms) / 1_000).max(1) as usize;
        BlockMeter {
            weighting: Weighting::new(rate),
            block_pairs: pairs(block_ms),
            interval_pairs: pairs(interval_ms),
            position: 0,
            energy: 0.0,
        }
    }

    /// Adds samples, and returns the loudness in LUFS of each block that they complete. Silence is minus infinity.
    pub(super) fn add(&mut self, samples: &[f32]) -> Vec<f64> {
        let (block, interval) = (self.block_pairs, self.interval_pairs);
        let mut pairs = samples.as_chunks().0;
        let mut blocks = Vec::new();
        while !pairs.is_empty() {
            let is_measured = self.position < block;
            let left = if is_measured { block } else { interval } - self.position;
            let (part, rest) = pairs.split_at(pairs.len().min(left));
            if is_measured {
                self.energy += self.weighting.energy_of(part);
                if part.len() == left {
                    let power = std::mem::take(&mut self.energy) / block as f64;
                    blocks.push(loudness(power) - REFERENCE_DB);
                }
            }
            pairs = rest;
            self.position = (self.position + part.len()) % interval;
        }
        blocks
    }
}

/// Measures about ten blocks a second of running sound, and leaves out dead air.
pub(super) struct SoundMeter(BlockMeter);

impl SoundMeter {
    pub(super) fn new() -> SoundMeter {
        SoundMeter(BlockMeter::new(BLOCK_MS, INTERVAL_MS))
    }

    /// Adds samples, and returns the loudness in LUFS of each block of sound that they complete.
    pub(super) fn add(&mut self, samples: &[f32]) -> Vec<f64> {
        let mut blocks = self.0.add(samples);
        blocks.retain(|lufs| *lufs > SILENCE_LUFS);
        blocks
    }
}

/// Converts a loudness to a power, which can be averaged.
pub(super) fn power(lufs: f64) -> f64 {
    10f64.powf(lufs / 10.0)
}

/// Converts a power back to a loudness.
pub(super) fn loudness(power: f64) -> f64 {
    10.0 * power.log10()
}

/// The loudness of parts with these loudnesses and lengths, without the parts that are much quieter than the rest.
pub(crate) fn gated_loudness(parts: impl Iterator<Item = (f64, f64)> + Clone) -> Option<f64> {
    let mean_above = |gate: f64| {
        let add = |(sum, total), (lufs, length)| (sum + power(lufs) * length, total + length);
        let counted = parts.clone().filter(|(lufs, _)| *lufs > gate);
        let (sum, total) = counted.fold((0.0, 0.0), add);
        (total > 0.0).then(|| loudness(sum / total))
    };
    mean_above(mean_above(f64::NEG_INFINITY)? - GATE_LU)
}

/// The loudness of these blocks together, if there are any.
pub(super) fn mean_loudness(blocks: impl IntoIterator<Item = f64>) -> Option<f64> {
    let add = |(sum, count), lufs| (sum + power(lufs), count + 1.0);
    let (sum, count) = blocks.into_iter().fold((0.0, 0.0), add);
    (count > 0.0).then(|| loudness(sum / count))
}

#[cfg(test)]
mod tests {
    use ebur128::{EbuR128, Mode};

    use super::super::tests::{noise, silence, tone};
    use super::*;

    #[test]
    fn loudness_is_that_of_a_reference_meter_at_every_rate() {
        let one_sided = |samples: Vec<f32>| {
            let pairs = samples.as_chunks::<2>().0.iter();
            Vec::from_iter(pairs.flat_map(|[left, _]| [*left, 0.0]))
        };
        let hum = Vec::from_iter((0..200_000).map(|n| 0.3 * ((n / 2) as f32 / 200.0).sin()));
        let sounds = [
            tone(2.0, -23.0),
            hum,
            one_sided(noise(2.0, -6.0)),
            [noise(2.0, -12.0), tone(2.0, -50.0), silence(1.0)].concat(),
            [tone(2.0, -65.0), tone(2.0, -73.0)].concat(),
        ];
        for rate in [8_000, 44_100, 48_000, 192_000] {
            for (kind, sound) in sounds.iter().enumerate() {
                let mut reference = EbuR128::new(2, rate, Mode::I).unwrap();
                reference.add_frames_f32(sound).unwrap();
                let mut meter = Meter::new(rate);
                for packet in sound.chunks(2_304) {
                    meter.add(packet);
                }
                let error = meter.level().lufs.unwrap() - reference.loudness_global().unwrap();
                assert!(error.abs() < 0.001, "sound {kind} at {rate} Hz: {error}");
            }
        }
    }

    #[test]
    fn silence_and_less_than_a_block_have_no_loudness() {
        for sound in [silence(1.0), tone(1.0, -75.0), tone(0.39, -10.0)] {
            let mut meter = Meter::new(SAMPLE_RATE);
            meter.add(&sound);
            assert_eq!(meter.level().lufs, None);
        }
    }
}
