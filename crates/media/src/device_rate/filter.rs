//! The resampler's low-pass filter: a Kaiser-windowed sinc, stored as a table of phases.
//!
//! Opus has nothing above 20 kHz, so the first image of the music begins at 28 kHz. A short filter with its cut-off at 24 kHz is therefore
//! enough for every device that can play 20 kHz. Slower devices also need the music cut at their own limit, which takes a longer one.

use std::f64::consts::PI;

use fearless_simd::{f32x8, prelude::*};

use crate::SAMPLE_RATE;

/// The input samples around one output sample that a filter may read. This is also the number of taps for slow devices.
pub(super) const SPAN: usize = 128;
/// The number of taps for all other devices. With [`BETA`], the transition band runs from 20.3 to 27.7 kHz.
const TAPS: usize = 48;
/// The shape of the window, for a stop band at -113 dB.
const BETA: f64 = 11.5;
/// The lowest rate that can play all of the music.
const FULL_BAND_HZ: u32 = 44_100;
/// The cut-off for a slower device, as a share of its rate.
const SLOW_CUTOFF: f64 = 0.455;
/// Phases in the table between two input samples. Linear interpolation between them is exact to 100 dB at 20 kHz.
const PHASES: usize = 256;
/// The distance between two phases, in 2^-32 samples.
const PHASE_STEP: u32 = u32::MAX / PHASES as u32 + 1;
/// Taps in one vector.
const LANES: usize = 8;

/// The coefficients for one device rate.
pub(super) struct Filter {
    /// One row of taps for each phase, and a last one for the next input sample.
    table: Vec<f32>,
    taps: usize,
}

impl Filter {
    pub(super) fn new(rate: u32) -> Filter {
        let (taps, cutoff) = match rate {
            FULL_BAND_HZ.. => (TAPS, 0.5),
            _ => (SPAN, SLOW_CUTOFF * f64::from(rate) / f64::from(SAMPLE_RATE)),
        };
        let half = taps as f64 / 2.0;
        let coefficient = |at: usize| {
            let (phase, tap) = (at / taps, at % taps);
            let x = tap as f64 - (half - 1.0) - phase as f64 / PHASES as f64;
            (2.0 * cutoff * sinc(2.0 * cutoff * x) * kaiser(x / half)) as f32
        };
        let table = (0..(PHASES + 1) * taps).map(coefficient).collect();
        Filter { table, taps }
    }

    /// The stereo sample that lies `fraction / 2^32` after input sample `SPAN / 2 - 1`. Each channel must have [`SPAN`] samples.
    ///
    /// Inlining lets the caller's `dispatch!` choose the instructions.
    #[inline(always)]
    pub(super) fn apply<S: Simd>(&self, simd: S, input: [&[f32]; 2], fraction: u32) -> [f32; 2] {
        // A constant length lets the compiler unroll the loop.
        match self.taps {
            TAPS => self.convolve::<S, TAPS>(simd, input, fraction),
            _ => self.convolve::<S, SPAN>(simd, input, fraction),
        }
    }

    #[inline(always)]
    fn convolve<S: Simd, const N: usize>(
        &self,
        simd: S,
        [left, right]: [&[f32]; 2],
        fraction: u32,
    ) -> [f32; 2] {
        let (phase, between) = (fraction / PHASE_STEP, fraction % PHASE_STEP);
        let weight = between as f32 / PHASE_STEP as f32;
        let (below, above) = self.table[phase as usize * N..][..2 * N].split_at(N);
        let (left, right) = (&left[(SPAN - N) / 2..][..N], &right[(SPAN - N) / 2..][..N]);
        if cfg!(target_arch = "arm") {
            scalar_sums::<N>([below, above], weight, [left, right])
        } else {
            vector_sums::<S, N>(simd, [below, above], weight, [left, right])
        }
    }
}

/// The dot product of each channel with `N` taps, which are interpolated between two phases.
#[inline(always)]
fn vector_sums<S: Simd, const N: usize>(
    simd: S,
    [below, above]: [&[f32]; 2],
    weight: f32,
    [left, right]: [&[f32]; 2],
) -> [f32; 2] {
    let weight = f32x8::splat(simd, weight);
    let (mut left_sum, mut right_sum) = (f32x8::splat(simd, 0.0), f32x8::splat(simd, 0.0));
    for first in (0..N).step_by(LANES) {
        let lanes = first..first + LANES;
        let below = f32x8::from_slice(simd, &below[lanes.clone()]);
        let taps = (f32x8::from_slice(simd, &above[lanes.clone()]) - below).mul_add(weight, below);
        left_sum = taps.mul_add(f32x8::from_slice(simd, &left[lanes.clone()]), left_sum);
        right_sum = taps.mul_add(f32x8::from_slice(simd, &right[lanes]), right_sum);
    }
    let ((a, b), (c, d)) = (left_sum.split(), right_sum.split());
    let (left, right) = (a + b, c + d);
    let pairs = left.zip_low(right) + left.zip_high(right);
    [pairs[0] + pairs[2], pairs[1] + pairs[3]]
}

/// Like [`vector_sums`], for 32-bit ARM. Stable Rust has no NEON there, and emulated vectors do not fit into the registers.
#[inline(always)]
fn scalar_sums<const N: usize>(
    [below, above]: [&[f32]; 2],
    weight: f32,
    [left, right]: [&[f32]; 2],
) -> [f32; 2] {
    // Two sums per channel, so that an addition need not wait for the previous one.
    let (mut even, mut odd) = ([0.0; 2], [0.0; 2]);
    let add = |sums: &mut [f32; 2], at: usize| {
        let tap = below[at] + (above[at] - below[at]) * weight;
        sums[0] += tap * left[at];
        sums[1] += tap * right[at];
    };
    for pair in 0..N / 2 {
        add(&mut even, 2 * pair);
        add(&mut odd, 2 * pair + 1);
    }
    [even[0] + odd[0], even[1] + odd[1]]
}

fn sinc(x: f64) -> f64 {
    if x == 0.0 {
        1.0
    } else {
        (PI * x).sin() / (PI * x)
    }
}

/// The Kaiser window at `x`, from -1 to 1.
fn kaiser(x: f64) -> f64 {
    bessel_i0(BETA * (1.0 - x * x).max(0.0).sqrt()) / bessel_i0(BETA)
}

/// The modified Bessel function of order zero, by its power series. Thirty terms are exact up to [`BETA`].
fn bessel_i0(x: f64) -> f64 {
    let mut term = 1.0;
    let terms = (1..30).map(|k| {
        term *= (x / 2.0 / f64::from(k)).powi(2);
        term
    });
    1.0 + terms.sum::<f64>()
}

#[cfg(test)]
mod tests {
    use fearless_simd::{Level, dispatch};

    use super::*;

    #[test]
    fn scalar_and_vector_sums_agree() {
        let filter = Filter::new(SAMPLE_RATE);
        let tones =
            [0.3, 2.1].map(|step| Vec::from_iter((0..TAPS).map(|at| (at as f32 * step).sin())));
        let input = [&tones[0][..], &tones[1][..]];
        for phase in 0..PHASES {
            let phases = [phase, phase + 1].map(|at| &filter.table[at * TAPS..][..TAPS]);
            let scalar = scalar_sums::<TAPS>(phases, 0.3, input);
            let vector =
                dispatch!(Level::new(), simd => vector_sums::<_, TAPS>(simd, phases, 0.3, input));
            for (scalar, vector) in scalar.into_iter().zip(vector) {
                assert!((scalar - vector).abs() < 1e-6, "{scalar} and {vector}");
            }
        }
    }
}
