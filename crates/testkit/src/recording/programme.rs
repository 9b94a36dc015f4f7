//! Test programme that can be located to a few microseconds: noise on the left, a sine on the right.
//!
//! The noise matches itself at one place only, and has nothing above about 4 kHz, so the peak of its correlation is round enough for a
//! parabola. The sine shows every missing or doubled sample and every jump in phase.

use std::f64::consts::TAU;

use crate::music::Music;
use crate::recording::RATE;

/// The channel with the noise.
pub const NOISE: usize = 0;
/// The channel with the sine.
pub const SINE: usize = 1;

const SINE_HZ: f64 = 997.0;

/// Generates a programme of this length. The samples are the same in every run.
pub fn of(seconds: usize) -> Music {
    let frames = seconds * RATE;
    let sine = |k: usize| (0.25 * (TAU * SINE_HZ * k as f64 / RATE as f64).sin()) as f32;
    Music {
        rate_hz: RATE as u32,
        channels: vec![noise(frames), (0..frames).map(sine).collect()],
    }
}

/// Noise of about −12 dB peak, low-passed four times.
pub fn noise(frames: usize) -> Vec<f32> {
    let mut state = 1_u32;
    let mut smooth = [0.0_f64; 4];
    let mut next = |_| {
        state = state.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
        let mut value = f64::from(state >> 8) / f64::from(1 << 23) - 1.0;
        for stage in &mut smooth {
            *stage += 0.4 * (value - *stage);
            value = *stage;
        }
        (0.45 * value) as f32
    };
    (0..frames).map(&mut next).collect()
}
