//! Resampler from 48 kHz to a sound device's rate, with drift correction.
//!
//! One polyphase filter both converts the rate and follows the device's clock. It processes one block at a time and returns all of the
//! output, so it adds only its own [`DELAY`]. A change of ratio is ramped over the block, because a step would be audible.
//!
//! This runs for as long as a room plays, so it does not use rubato, as the decoders do. The `filter` relies on Opus having nothing above
//! 20 kHz, and both channels share its interpolated coefficients.

mod filter;

use std::time::Duration;

use fearless_simd::{Level, Simd, dispatch};

use super::SAMPLE_RATE;
use super::opus::{FRAME_SAMPLES, FRAME_VALUES};
use filter::{Filter, SPAN};

/// The resampler's delay: half of the longest filter.
pub const DELAY: Duration =
    Duration::from_nanos(SPAN as u64 / 2 * 1_000_000_000 / SAMPLE_RATE as u64);

/// The supported device rates, in Hz.
pub const DEVICE_RATES: std::ops::RangeInclusive<u32> = 8_000..=384_000;

/// The maximum deviation from the nominal rate: 1 %.
const MAX_PPM: f64 = 10_000.0;
/// Positions in the input are fixed-point numbers of samples, with this many fractional bits.
const FRACTION_BITS: u32 = 40;
const BLOCK_END: i64 = (FRAME_SAMPLES as i64) << FRACTION_BITS;

/// One channel's input: the end of the previous block, and then the current one.
type Channel = [f32; SPAN + FRAME_SAMPLES];

/// Converts blocks of one stereo stream from 48 kHz to a device's rate.
pub struct DeviceRate {
    filter: Filter,
    /// The best vector instructions that this processor has.
    level: Level,
    input: Box<[Channel; 2]>,
    out: Vec<f32>,
    rate: u32,
    /// The position of the first output sample within the next block.
    position: i64,
    /// The distance between output samples at the end of the last block. `None` while the filter is empty.
    step: Option<i64>,
}

impl DeviceRate {
    /// A converter to `rate` Hz.
    ///
    /// # Errors
    /// Returns the rate as text if it is outside [`DEVICE_RATES`].
    pub fn new(rate: u32) -> Result<DeviceRate, String> {
        if !DEVICE_RATES.contains(&rate) {
            return Err(format!("{rate} Hz"));
        }
        let most_frames = BLOCK_END / step(rate, -MAX_PPM) + 1;
        Ok(DeviceRate {
            filter: Filter::new(rate),
            level: Level::new(),
            input: Box::new([[0.0; SPAN + FRAME_SAMPLES]; 2]),
            out: vec![0.0; 2 * most_frames as usize],
            rate,
            position: 0,
            step: None,
        })
    }

    /// Converts one block of interleaved stereo samples, consuming it `ppm` faster than nominal.
    pub fn process(&mut self, block: &[f32; FRAME_VALUES], ppm: f64) -> &[f32] {
        let [left, right] = &mut *self.input;
        left.copy_within(FRAME_SAMPLES.., 0);
        right.copy_within(FRAME_SAMPLES.., 0);
        let channels = left[SPAN..].iter_mut().zip(&mut right[SPAN..]);
        for ((left, right), pair) in channels.zip(block.as_chunks().0) {
            [*left, *right] = *pair;
        }

        let last_step = step(self.rate, ppm);
        let first_step = self.step.replace(last_step).unwrap_or(last_step);
        let frames = dispatch!(self.level, simd => self.resample(simd, first_step, last_step));
        &self.out[..2 * frames]
    }

    /// Drains the filter as if silence followed, and resets it. Returns no samples if the filter is empty.
    pub fn flush(&mut self) -> &[f32] {
        if self.step.is_none() {
            return &[];
        }
        let made = self.process(&[0.0; FRAME_VALUES], 0.0).len();
        self.reset();
        let tail = (SPAN * self.rate as usize).div_ceil(SAMPLE_RATE as usize);
        &self.out[..made.min(2 * tail)]
    }

    /// Multiplies the input that is still in the filter by `gain`.
    pub fn scale(&mut self, gain: f32) {
        for sample in self.input.as_flattened_mut() {
            *sample *= gain;
        }
    }

    /// Discards the filter's contents.
    pub fn reset(&mut self) {
        self.input.as_flattened_mut().fill(0.0);
        self.position = 0;
        self.step = None;
    }

    /// Fills `out` from the current block, and returns the number of frames.
    #[inline(always)]
    fn resample<S: Simd>(&mut self, simd: S, mut step: i64, last_step: i64) -> usize {
        let ramp = (last_step - step) / (BLOCK_END / step.min(last_step) + 1);
        let [left, right] = &*self.input;
        let mut position = self.position;
        let mut frames = 0;
        let pairs = self.out.as_chunks_mut().0;
        while position < BLOCK_END {
            let first = (position >> FRACTION_BITS) as usize + 1;
            let fraction = (position >> (FRACTION_BITS - u32::BITS)) as u32;
            pairs[frames] = self
                .filter
                .apply(simd, [&left[first..], &right[first..]], fraction);
            step += ramp;
            position += step;
            frames += 1;
        }
        self.position = position - BLOCK_END;
        frames
    }
}

/// The distance between two output samples, as a position.
fn step(rate: u32, ppm: f64) -> i64 {
    let ppm = if ppm.is_nan() { 0.0 } else { ppm };
    let relative = 1.0 + ppm.clamp(-MAX_PPM, MAX_PPM) * 1e-6;
    let samples = f64::from(SAMPLE_RATE) / f64::from(rate) * relative;
    (samples * (1_u64 << FRACTION_BITS) as f64).round() as i64
}

#[cfg(test)]
mod tests;
