//! Loudness meters for interleaved stereo, after ITU-R BS.1770.

use ebur128::{EbuR128, Mode};

use super::level::{Level, peak_of};
use crate::SAMPLE_RATE;

/// The length of a block of running sound. Measuring every sample would add an eighth to the cost of encoding.
const BLOCK_MS: u32 = 20;
/// The time from one block to the next. It is prime, so that the usual tempos do not put every beat into a gap.
const INTERVAL_MS: u32 = 97;
/// Quieter blocks are dead air, during which the gain does not change.
const SILENCE_LUFS: f64 = -60.0;
/// Parts that are this far below the mean, in LU, do not count towards the loudness.
const GATE_LU: f64 = 10.0;

/// Measures the integrated loudness and the peak, in constant memory.
pub(crate) struct Meter {
    loudness: Option<EbuR128>,
    peak: f32,
}

impl Meter {
    /// A meter for samples at `rate` Hz.
    pub(crate) fn new(rate: u32) -> Meter {
        Meter {
            loudness: stereo_meter(rate, Mode::I | Mode::HISTOGRAM),
            peak: 0.0,
        }
    }

    /// Adds samples to the measurement.
    pub(crate) fn add(&mut self, samples: &[f32]) {
        self.peak = self.peak.max(peak_of(samples));
        self.loudness
            .take_if(|meter| meter.add_frames_f32(samples).inspect_err(report).is_err());
    }

    /// The level of all samples so far.
    pub(crate) fn level(&self) -> Level {
        let meter = self.loudness.as_ref();
        let lufs = meter.and_then(|meter| meter.loudness_global().ok());
        Level {
            lufs: lufs.filter(|lufs| lufs.is_finite()),
            peak: Some(self.peak),
        }
    }
}

/// Measures the loudness of short blocks at regular intervals, at 48 kHz.
pub(super) struct BlockMeter {
    filter: Option<EbuR128>,
    block_ms: u32,
    interval_ms: u32,
    /// Values of the current interval so far.
    position: usize,
}

impl BlockMeter {
    /// A meter for the first `block_ms` of every `interval_ms`. A block lasts at most 400 ms.
    pub(super) fn new(block_ms: u32, interval_ms: u32) -> BlockMeter {
        BlockMeter {
            filter: stereo_meter(SAMPLE_RATE, Mode::M),
            block_ms,
            interval_ms,
            position: 0,
        }
    }

    /// Adds samples, and returns the loudness in LUFS of each block that they complete. Silence is minus infinity.
    pub(super) fn add(&mut self, mut samples: &[f32]) -> Vec<f64> {
        let values = |ms: u32| (2 * SAMPLE_RATE / 1_000 * ms) as usize;
        let (block, interval) = (values(self.block_ms), values(self.interval_ms));
        let mut blocks = Vec::new();
        while let Some(filter) = &mut self.filter
            && !samples.is_empty()
        {
            let is_measured = self.position < block;
            let left = if is_measured { block } else { interval } - self.position;
            let (part, rest) = samples.split_at(samples.len().min(left));
            if is_measured && filter.add_frames_f32(part).is_ok() && part.len() == left {
                blocks.extend(filter.loudness_window(self.block_ms));
            }
            samples = rest;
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

fn stereo_meter(rate: u32, mode: Mode) -> Option<EbuR128> {
    EbuR128::new(2, rate, mode).inspect_err(report).ok()
}

/// Logs the failure of a meter. The sound still plays, so no command fails.
fn report(error: &ebur128::Error) {
    tracing::warn!("cannot measure the loudness, so this sound is not levelled: {error}");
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
