//! Tests of the resampler's noise, frequency response and timing.

use super::*;

/// Converts a 1 kHz sine on the left and its inverse on the right. `ppm` gives the drift for each block.
fn converted(rate: u32, blocks: usize, ppm: impl Fn(usize) -> f64) -> Vec<f32> {
    let mut converter = DeviceRate::new(rate).unwrap();
    let mut out = vec![];
    for n in 0..blocks {
        let mut block = [0.0; FRAME_VALUES];
        for (k, pair) in block.as_chunks_mut::<2>().0.iter_mut().enumerate() {
            let t = (n * FRAME_SAMPLES + k) as f64 / 48_000.0;
            let value = (0.5 * (std::f64::consts::TAU * 1_000.0 * t).sin()) as f32;
            pair[0] = value;
            pair[1] = -value;
        }
        out.extend_from_slice(converter.process(&block, ppm(n)));
    }
    out
}

/// Signal to noise in dB of the left channel against the sine of `hertz` that fits it best.
fn snr(samples: &[f32], rate: f64, hertz: f64) -> f64 {
    let left: Vec<f64> = samples.iter().step_by(2).map(|x| f64::from(*x)).collect();
    let angle = |k: usize| std::f64::consts::TAU * hertz * k as f64 / rate;
    let project = |wave: fn(f64) -> f64| {
        let sum: f64 = left
            .iter()
            .enumerate()
            .map(|(k, x)| x * wave(angle(k)))
            .sum();
        2.0 * sum / left.len() as f64
    };
    let (sine, cosine) = (project(f64::sin), project(f64::cos));
    let fit = |k: usize| sine * angle(k).sin() + cosine * angle(k).cos();
    let noise: f64 = left
        .iter()
        .enumerate()
        .map(|(k, x)| (x - fit(k)).powi(2))
        .sum();
    let signal = left.len() as f64 * (sine * sine + cosine * cosine) / 2.0;
    10.0 * (signal / noise).log10()
}

#[test]
fn sine_stays_a_sine_at_every_device_rate() {
    for rate in [44_100, 48_000, 88_200, 96_000, 192_000] {
        let out = converted(rate, 60, |_| 0.0);
        let frames = out.len() / 2;
        assert!(
            frames.abs_diff(rate as usize * 6 / 5) < 16,
            "{rate} Hz: {frames}"
        );
        // Whole periods, after the filter has filled.
        let second = &out[2 * rate as usize / 10..2 * (rate as usize / 10 + rate as usize)];
        let snr = snr(second, f64::from(rate), 1_000.0);
        assert!(snr > 90.0, "{rate} Hz: {snr:.1} dB");
        assert!(
            second
                .as_chunks::<2>()
                .0
                .iter()
                .all(|pair| pair[0] == -pair[1])
        );
    }
}

#[test]
fn drift_changes_the_pitch_and_nothing_else() {
    for ppm in [-500.0, 350.0] {
        let out = converted(48_000, 60, |_| ppm);
        let second = &out[9_600..9_600 + 96_000];
        let snr = snr(second, 48_000.0, 1_000.0 * (1.0 + ppm * 1e-6));
        assert!(snr > 60.0, "{ppm} ppm: {snr:.1} dB");
    }
}

#[test]
fn slowly_changing_drift_is_inaudible() {
    let out = converted(48_000, 60, |n| n as f64 * 0.2);
    let part = &out[9_600..9_600 + 9_600];
    let snr = snr(part, 48_000.0, 1_000.0 * (1.0 + 1.5e-6));
    assert!(snr > 70.0, "{snr:.1} dB");
}

/// A sine of `hertz` through a converter to `rate`: its gain, and the level of everything else in the output, both in dB.
fn response(rate: u32, ppm: f64, hertz: f64) -> (f64, f64) {
    const AMPLITUDE: f64 = 0.5;
    let wave = |seconds: f64| AMPLITUDE * (std::f64::consts::TAU * hertz * seconds).sin();
    let mut converter = DeviceRate::new(rate).unwrap();
    let mut out = vec![];
    for n in 0..10 {
        let block =
            std::array::from_fn(|k| wave((n * FRAME_SAMPLES + k / 2) as f64 / 48_000.0) as f32);
        out.extend(
            converter
                .process(&block, ppm)
                .iter()
                .step_by(2)
                .map(|x| f64::from(*x)),
        );
    }
    // Only the gain is fitted, so a wrong delay or pitch counts as noise.
    let ideal = |k: usize| {
        wave(k as f64 * (1.0 + ppm * 1e-6) / f64::from(rate) - (SPAN / 2) as f64 / 48_000.0)
    };
    let settled = rate as usize / 50..out.len();
    let sum = |term: &dyn Fn(usize) -> f64| settled.clone().map(term).sum::<f64>();
    let gain = sum(&|k| out[k] * ideal(k)) / sum(&|k| ideal(k).powi(2));
    let rest = sum(&|k| (out[k] - gain * ideal(k)).powi(2)) / sum(&|k| ideal(k).powi(2));
    (20.0 * gain.abs().log10(), 10.0 * rest.log10())
}

#[test]
fn response_is_flat_and_clean_up_to_20_khz() {
    for rate in [44_100, 48_000, 96_000] {
        for ppm in [-300.0, 17.0] {
            for hertz in [
                20.0, 1_000.0, 5_000.0, 10_000.0, 15_000.0, 18_000.0, 19_000.0, 20_000.0,
            ] {
                let (gain, noise) = response(rate, ppm, hertz);
                assert!(
                    gain.abs() < 0.01 && noise < -95.0,
                    "{hertz} Hz at {rate} Hz, {ppm} ppm: {gain} and {noise} dB"
                );
            }
        }
    }
}

#[test]
fn low_rate_device_gets_its_passband_without_aliasing() {
    for (rate, passed, stopped) in [
        (8_000, 2_000.0, 5_300.0),
        (16_000, 6_000.0, 9_000.0),
        (32_000, 13_000.0, 16_500.0),
    ] {
        let (gain, noise) = response(rate, 100.0, passed);
        assert!(
            gain.abs() < 0.1 && noise < -95.0,
            "{rate} Hz: {gain} and {noise} dB"
        );
        let (gain, noise) = response(rate, 100.0, stopped);
        assert!(gain.max(noise) < -95.0, "{rate} Hz: {gain} and {noise} dB");
    }
}

#[test]
fn absurd_drift_is_limited() {
    for rate in [8_000, 48_000, 384_000] {
        let mut converter = DeviceRate::new(rate).unwrap();
        for ppm in [f64::NEG_INFINITY, -1e9, 1e9, f64::NAN, -1e6, -1e6] {
            let frames = converter.process(&[0.5; FRAME_VALUES], ppm).len() / 2;
            assert!(
                frames.abs_diff(rate as usize / 50) <= rate as usize / 4_900 + 1,
                "{rate} Hz, {ppm} ppm: {frames}"
            );
        }
    }
}

#[test]
fn flush_returns_the_tail_and_clears_the_state() {
    for rate in [44_100, 48_000, 96_000] {
        let mut converter = DeviceRate::new(rate).unwrap();
        assert!(converter.flush().is_empty());
        let mut block = [0.0; FRAME_VALUES];
        block[FRAME_VALUES - 2..].fill(0.5);
        assert!(
            converter
                .process(&block, 0.0)
                .iter()
                .all(|x| x.abs() < 0.01)
        );
        let tail = converter.flush().to_vec();
        assert!(tail.iter().any(|x| *x > 0.4), "{rate} Hz: {tail:?}");
        assert!(tail.len() <= 2 * (rate as usize * 3 / 1_000), "{rate} Hz");
        assert!(converter.flush().is_empty());
        let flush = |converter: &mut DeviceRate| {
            converter.flush();
        };
        for forget in [DeviceRate::reset, flush] {
            converter.process(&block, 0.0);
            forget(&mut converter);
            let after = converter.process(&[0.0; FRAME_VALUES], 0.0);
            assert!(after.iter().all(|x| *x == 0.0), "{rate} Hz");
        }
    }
}

#[test]
fn absurd_rates_are_refused() {
    for rate in [0, 7_999, 384_001, u32::MAX] {
        assert!(DeviceRate::new(rate).is_err(), "{rate} Hz");
    }
}
