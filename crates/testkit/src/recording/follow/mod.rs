//! Delay and fidelity of a recording against the decoded stream, window by window.
//!
//! The delay is measured on the noise channel. It is the peak, interpolated by a parabola, of the correlation with what a listener with
//! `--output file:` wrote. The offset between two nodes is the difference of their delays. The fidelity is measured on the sine channel:
//! each 50 ms piece has to match the decoded stream to a thousandth, at some delay and a slightly different pace. A missing or doubled
//! sample causes a far larger error. (After the encoder a sine is only pure to 45 dB, which is why the reference is the decoded stream.)

use std::f64::consts::PI;
use std::sync::LazyLock;

use crate::recording::RATE;

/// The samples over which one delay is measured: 250 ms.
pub const WINDOW: usize = RATE / 4;
/// The samples over which one fidelity is measured: 50 ms, short enough for the servo to change the delay only linearly.
pub const PIECE: usize = RATE / 20;

/// The reach of the narrow search around the previous window's delay, in samples: 1 ms.
const NARROW_REACH: i64 = 48;
/// The reach of the wide search, in samples: 400 ms.
const WIDE_REACH: i64 = 19_200;
/// The wide search uses only every fourth sample. The noise is low-passed, so the others add no information.
const COARSE_STEP: usize = 4;
/// Two signals with a lower correlation are not the same sound.
const MIN_CORRELATION: f64 = 0.7;
/// A signal with a lower mean square is silent.
const SILENT_POWER: f64 = 1e-7;

/// One window of a recording.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Heard {
    /// The programme, delayed by this many samples.
    At(f64),
    /// At least one 10 ms part of the window is silent.
    Silence,
    /// Sound that matches no part of the programme within reach of the search.
    Unknown,
}

/// Follows `reference` through `recording`, starting at `expected` samples behind.
pub fn follow(reference: &[f32], recording: &[f32], expected: f64) -> Vec<Heard> {
    let mut last = None;
    let mut windows = Vec::new();
    for (index, window) in recording.as_chunks::<WINDOW>().0.iter().enumerate() {
        let from = (index * WINDOW) as i64;
        let heard = if is_silent(window) {
            Heard::Silence
        } else {
            let near = last.and_then(|delay| peak(reference, window, from, delay, NARROW_REACH, 1));
            near.or_else(|| search(reference, window, from, last.unwrap_or(expected)))
                .map_or(Heard::Unknown, Heard::At)
        };
        if let Heard::At(delay) = heard {
            last = Some(delay);
        }
        windows.push(heard);
    }
    windows
}

fn is_silent(window: &[f32]) -> bool {
    let power = |part: &[f32]| energy(part.iter().copied()) / part.len() as f64;
    window
        .chunks(RATE / 100)
        .any(|part| power(part) < SILENT_POWER)
}

fn energy(values: impl Iterator<Item = f32>) -> f64 {
    values.map(|value| f64::from(value).powi(2)).sum()
}

/// Finds the delay by a wide, coarse search, and then refines it.
fn search(reference: &[f32], window: &[f32], from: i64, around: f64) -> Option<f64> {
    let coarse = peak(reference, window, from, around, WIDE_REACH, COARSE_STEP)?;
    peak(reference, window, from, coarse, NARROW_REACH, 1)
}

/// The delay within `reach` samples of `around` with the highest correlation. `None` if the peak is low or at the edge of the range.
fn peak(
    reference: &[f32],
    window: &[f32],
    from: i64,
    around: f64,
    reach: i64,
    step: usize,
) -> Option<f64> {
    let thinned: Vec<f32> = window.iter().copied().step_by(step).collect();
    let norm = energy(thinned.iter().copied()).sqrt();
    let middle = around.round() as i64;
    let likeness = |delay: i64| -> f64 {
        let Ok(start) = usize::try_from(from - delay) else {
            return 0.0;
        };
        let Some(part) = reference.get(start..start + window.len()) else {
            return 0.0;
        };
        let (mut product, mut square) = (0.0_f32, 1e-12_f32);
        for (ours, theirs) in thinned.iter().zip(part.iter().step_by(step)) {
            product += ours * theirs;
            square += theirs * theirs;
        }
        f64::from(product) / (norm * f64::from(square).sqrt())
    };
    let delays: Vec<i64> = (middle - reach..=middle + reach).step_by(step).collect();
    let values: Vec<f64> = delays.iter().map(|delay| likeness(*delay)).collect();
    let best = (0..values.len()).max_by(|a, b| values[*a].total_cmp(&values[*b]))?;
    let inside = best > 0 && best + 1 < values.len();
    if values[best] < MIN_CORRELATION || !inside {
        return None;
    }
    let (left, right) = (values[best - 1], values[best + 1]);
    let bend = left - 2.0 * values[best] + right;
    let fraction = if bend < 0.0 {
        0.5 * (left - right) / bend
    } else {
        0.0
    };
    Some(delays[best] as f64 + fraction * step as f64)
}

/// The signal-to-noise ratio in dB of each piece of window `index`, which is `delay` samples behind the decoded stream.
pub fn fidelity(reference: &[f32], recording: &[f32], index: usize, delay: f64) -> Vec<f64> {
    let from = index * WINDOW;
    let window = &recording[from..from + WINDOW];
    let pieces = window.as_chunks::<PIECE>().0.iter().enumerate();
    let judge = |(number, piece): (usize, &[f32; PIECE])| {
        Fit::new(reference, piece, from + number * PIECE).judge(delay)
    };
    pieces.map(judge).collect()
}

/// A piece of a recording to be fitted to the reference. It starts at sample `from` of the recording.
struct Fit<'a> {
    reference: &'a [f32],
    piece: &'a [f32],
    from: usize,
}

impl<'a> Fit<'a> {
    fn new(reference: &'a [f32], piece: &'a [f32], from: usize) -> Fit<'a> {
        Fit {
            reference,
            piece,
            from,
        }
    }

    fn judge(&self, delay: f64) -> f64 {
        let (mut delay, mut rate) = (delay, 0.0);
        for _ in 0..3 {
            let (delay_step, rate_step) = self.correction(delay, rate);
            delay += delay_step.clamp(-2.0, 2.0);
            rate = (rate + rate_step).clamp(-1e-3, 1e-3);
        }
        let (mut noise, mut signal) = (1e-12, 1e-12);
        for (k, value) in self.piece.iter().enumerate() {
            let expected = self.expected(k, delay, rate);
            noise += (f64::from(*value) - expected).powi(2);
            signal += expected * expected;
        }
        10.0 * (signal / noise).log10()
    }

    /// The expected value of sample `k`. `delay` applies to the piece's middle, and changes by `rate` per sample.
    fn expected(&self, k: usize, delay: f64, rate: f64) -> f64 {
        let from_middle = k as f64 - self.piece.len() as f64 / 2.0;
        interpolated(
            self.reference,
            (self.from + k) as f64 - delay - rate * from_middle,
        )
    }

    /// One step of Newton's method: returns the changes of delay and rate that best explain the error.
    fn correction(&self, delay: f64, rate: f64) -> (f64, f64) {
        let (mut dd, mut dr, mut rr, mut xd, mut xr) = (1e-12, 0.0, 1e-12, 0.0, 0.0);
        for k in (0..self.piece.len()).step_by(5) {
            let at = |delay| self.expected(k, delay, rate);
            let by_delay = (at(delay + 0.05) - at(delay - 0.05)) / 0.1;
            let by_rate = by_delay * (k as f64 - self.piece.len() as f64 / 2.0);
            let error = f64::from(self.piece[k]) - at(delay);
            (dd, dr, rr) = (
                dd + by_delay * by_delay,
                dr + by_delay * by_rate,
                rr + by_rate * by_rate,
            );
            (xd, xr) = (xd + error * by_delay, xr + error * by_rate);
        }
        let determinant = dd * rr - dr * dr;
        if determinant.abs() < 1e-9 {
            return (0.0, 0.0);
        }
        (
            (xd * rr - xr * dr) / determinant,
            (xr * dd - xd * dr) / determinant,
        )
    }
}

const HALF_TAPS: i64 = 12;
const PHASES: usize = 1_024;

/// Interpolates `sound` at a fractional position, with a windowed sinc of 24 taps from a table.
pub(super) fn interpolated(sound: &[f32], at: f64) -> f64 {
    static TABLE: LazyLock<Vec<[f64; 2 * HALF_TAPS as usize]>> = LazyLock::new(|| {
        (0..=PHASES)
            .map(|phase| taps(phase as f64 / PHASES as f64))
            .collect()
    });
    let base = at.floor();
    let phase = (at - base) * PHASES as f64;
    let (whole, rest) = (phase as usize, phase.fract());
    let start = base as i64 + 1 - HALF_TAPS;
    let Some(part) = usize::try_from(start)
        .ok()
        .and_then(|start| sound.get(start..start + 2 * HALF_TAPS as usize))
    else {
        return 0.0;
    };
    let sum = |taps: &[f64]| -> f64 {
        taps.iter()
            .zip(part)
            .map(|(tap, x)| tap * f64::from(*x))
            .sum()
    };
    sum(&TABLE[whole]) * (1.0 - rest) + sum(&TABLE[(whole + 1).min(PHASES)]) * rest
}

fn taps(fraction: f64) -> [f64; 2 * HALF_TAPS as usize] {
    let tap = |index: usize| {
        let x = PI * (index as f64 + (1 - HALF_TAPS) as f64 - fraction);
        let sinc = if x.abs() < 1e-9 { 1.0 } else { x.sin() / x };
        sinc * (x / (2.0 * HALF_TAPS as f64)).cos().powi(2)
    };
    std::array::from_fn(tap)
}

#[cfg(test)]
mod tests;
