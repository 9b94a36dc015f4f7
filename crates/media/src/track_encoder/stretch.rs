//! Slight stretching of a sound, so that it ends exactly where another one continues.
//!
//! The speed changes too little to be heard: the read position drifts slowly from its normal place, with no jump at either end. Values
//! between samples come from windowed-sinc interpolation.

use std::f64::consts::PI;

/// The interpolation filter's reach on each side, in samples. 32 preserve everything below 20 kHz.
pub(super) const REACH: usize = 32;

/// Produces `length` stereo pairs from `sound`, starting at pair `from`. The read position drifts until it is `shift` pairs ahead at the
/// end, or behind if `shift` is negative. Positions outside `sound` are silent.
pub(super) fn stretch(sound: &[f32], from: usize, length: usize, shift: f64) -> Vec<f32> {
    let mut out = Vec::with_capacity(2 * length);
    for at in 0..length {
        let moved = shift * progress(at as f64 / length as f64);
        out.extend(interpolate(sound, (from + at) as f64 + moved));
    }
    out
}

/// The fraction of the shift that is applied at `time`, from 0 to 1. Its rate is constant, except for ramps in the first and last tenth.
fn progress(time: f64) -> f64 {
    const RAMP: f64 = 0.1;
    let distance_at = |time: f64| time.min(RAMP).powi(2) / (2.0 * RAMP) + (time - RAMP).max(0.0);
    let distance = match time {
        ..0.5 => distance_at(time),
        _ => 1.0 - RAMP - distance_at(1.0 - time),
    };
    distance / (1.0 - RAMP)
}

/// Interpolates left and right at a fractional position.
fn interpolate(sound: &[f32], position: f64) -> [f32; 2] {
    let first = position.floor();
    let fraction = position - first;
    let at = |pair: f64, side: usize| {
        let is_inside = pair >= 0.0 && 2 * (pair as usize) + 1 < sound.len();
        if is_inside {
            f64::from(sound[2 * pair as usize + side])
        } else {
            0.0
        }
    };
    if fraction < 1e-9 {
        return [0, 1].map(|side| at(first, side) as f32);
    }
    let sine = (PI * fraction).sin() / PI;
    let mut sums = [0.0; 2];
    for step in 0..2 * REACH {
        let offset = step as f64 - (REACH - 1) as f64;
        let distance = fraction - offset;
        let sign = if step % 2 == (REACH - 1) % 2 {
            1.0
        } else {
            -1.0
        };
        // Hann window.
        let window = 0.5 + 0.5 * (PI * distance / REACH as f64).cos();
        let weight = sign * sine / distance * window;
        for (side, sum) in sums.iter_mut().enumerate() {
            *sum += weight * at(first + offset, side);
        }
    }
    sums.map(|sum| sum as f32)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_tone_is_shifted_without_a_jump_and_hardly_changes_its_pitch() {
        const PITCH_HZ: f64 = 1_000.0;
        const LENGTH: usize = 190 * 960;
        let tone = |position: f64| 0.5 * (2.0 * PI * PITCH_HZ * position / 48_000.0).sin();
        let sound: Vec<f32> = (0..LENGTH + 2_000)
            .flat_map(|at| [tone(at as f64) as f32; 2])
            .collect();
        for shift in [-480.0, 0.0, 479.0] {
            let out = stretch(&sound, 1_000, LENGTH, shift);
            assert_eq!(out.len(), 2 * LENGTH);
            let (mut worst, mut pace) = (0.0_f64, 0.0_f64);
            for at in 0..LENGTH {
                let moved = |at: usize| shift * progress(at as f64 / LENGTH as f64);
                let ideal = tone((1_000 + at) as f64 + moved(at));
                worst = worst.max((f64::from(out[2 * at]) - ideal).abs());
                pace = pace.max((moved(at + 1) - moved(at)).abs());
            }
            assert!(worst < 1e-4, "{shift}: {worst}");
            assert!(pace < 0.003, "{shift}: {pace}");
            // The stretched part ends exactly where the rest of the sound continues.
            let next = tone(1_000.0 + LENGTH as f64 + shift - 1.0);
            assert!(
                (f64::from(out[2 * LENGTH - 2]) - next).abs() < 1e-3,
                "{shift}"
            );
        }
    }
}
