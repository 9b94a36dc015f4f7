//! The K-weighting filter of ITU-R BS.1770, for stereo at any rate.
//!
//! A song that a user has chosen waits for its survey, so the speed of this filter is audible. It filters both channels at once and keeps
//! only a sum, which takes a fraction of the time that the crate `ebur128` needs. The tests compare the two.

use std::array::from_fn;
use std::f64::consts::PI;

/// The analogue prototypes of the standard's two stages, each as its frequency in Hz and its Q. They give its coefficients at 48 kHz.
const SHELF: (f64, f64) = (1_681.974_450_955_533, 0.707_175_236_955_419_6);
const HIGH_PASS: (f64, f64) = (38.135_470_876_024_44, 0.500_327_037_323_877_3);
/// The shelf's gain at high frequencies in dB, and the share of that which it has at its own frequency.
const SHELF_DB: f64 = 3.999_843_853_973_347;
const SHELF_SHARE: f64 = 0.499_666_774_154_541_6;
/// Smaller values of the state become zero. In silence they would otherwise decay into subnormal numbers, which are slow.
const NEGLIGIBLE: f64 = 1e-30;

/// The filter and its state.
pub(super) struct Weighting([Biquad; 2]);

/// A second-order section in transposed direct form II.
#[derive(Clone, Copy)]
struct Biquad {
    feed_forward: [f64; 3],
    feedback: [f64; 2],
    /// Two delays, each with a value for the left and the right channel.
    state: [[f64; 2]; 2],
}

impl Weighting {
    /// The filter for samples at `rate` Hz.
    pub(super) fn new(rate: u32) -> Weighting {
        let high = 10f64.powf(SHELF_DB / 20.0);
        let shelf = |k: f64, scale: f64| {
            let band = high.powf(SHELF_SHARE) * k / SHELF.1;
            let outer = high + k * k;
            [outer + band, 2.0 * (k * k - high), outer - band].map(|term| term / scale)
        };
        Weighting([
            Biquad::new(SHELF, rate, shelf),
            Biquad::new(HIGH_PASS, rate, |_, _| [1.0, -2.0, 1.0]),
        ])
    }

    /// Filters the next pairs of samples, and returns the sum of their squares.
    pub(super) fn energy_of(&mut self, pairs: &[[f32; 2]]) -> f64 {
        // Copies of the stages stay in registers.
        let [mut shelf, mut high_pass] = self.0;
        let mut sums = [0.0; 2];
        for [left, right] in pairs {
            let pair = [f64::from(*left), f64::from(*right)];
            let [left, right] = high_pass.filter(shelf.filter(pair));
            sums = [sums[0] + left * left, sums[1] + right * right];
        }
        self.0 = [shelf.flushed(), high_pass.flushed()];
        sums[0] + sums[1]
    }
}

impl Biquad {
    /// The bilinear transform of a prototype. `feed_forward` gets the warped frequency, and the term by which the feedback is divided.
    fn new((hz, q): (f64, f64), rate: u32, feed_forward: impl Fn(f64, f64) -> [f64; 3]) -> Biquad {
        let k = (PI * hz / f64::from(rate)).tan();
        let scale = 1.0 + k / q + k * k;
        Biquad {
            feed_forward: feed_forward(k, scale),
            feedback: [2.0 * (k * k - 1.0) / scale, (1.0 - k / q + k * k) / scale],
            state: Default::default(),
        }
    }

    #[inline(always)]
    fn filter(&mut self, input: [f64; 2]) -> [f64; 2] {
        let ([b0, b1, b2], [a1, a2]) = (self.feed_forward, self.feedback);
        let [first, second] = self.state;
        let output: [f64; 2] = from_fn(|side| b0 * input[side] + first[side]);
        self.state = [
            from_fn(|side| b1 * input[side] + second[side] - a1 * output[side]),
            from_fn(|side| b2 * input[side] - a2 * output[side]),
        ];
        output
    }

    fn flushed(mut self) -> Biquad {
        for value in self.state.as_flattened_mut() {
            if value.abs() < NEGLIGIBLE {
                *value = 0.0;
            }
        }
        self
    }
}
