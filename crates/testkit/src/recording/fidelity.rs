//! Sample-exact comparison of a device's recording with the decoded stream.
//!
//! Each window is fitted separately, so the device's own pace is not a fault, but one missing sample is.

use crate::recording::RATE;
use crate::recording::follow::interpolated;

/// 50 ms.
const WINDOW: usize = RATE / 20;

/// Lists the faults: windows that match `decoded` to less than `least_db`, a missing end, and a pace that no real device has.
pub fn faults(recording: &[Vec<f32>; 2], decoded: &[i16], least_db: f64) -> Vec<String> {
    let mut faults = Vec::new();
    for (side, heard) in recording.iter().enumerate() {
        let sent = decoded.iter().skip(side).step_by(2);
        let sent: Vec<f32> = sent.map(|x| f32::from(*x) / 32_768.0).collect();
        let windows = follow(&sent, heard);
        let missing = sent.len() / WINDOW - windows.len().min(sent.len() / WINDOW);
        if missing >= 3 {
            faults.push(format!(
                "side {side}: the last {missing} windows are missing"
            ));
        }
        // In the first second the servo is still placing the stream.
        let judged = &windows[RATE / WINDOW..];
        let is_good = |window: &Followed| window.snr_db >= least_db;
        let runs = judged.chunk_by(|a, b| is_good(a) == is_good(b));
        faults.extend(
            runs.filter(|run| !is_good(&run[0]))
                .map(|run| format!("side {side}: {} windows from {:?} on", run.len(), run[0])),
        );
        let pace =
            (judged[judged.len() - 1].delay - judged[0].delay) / (judged.len() * WINDOW) as f64;
        if pace.abs() >= 500e-6 {
            faults.push(format!(
                "side {side}: the pace is off by {:.0} ppm",
                pace * 1e6
            ));
        }
    }
    faults
}

/// The result of comparing one window of a recording with what was sent.
#[derive(Clone, Copy, Debug)]
struct Followed {
    /// Energy of what was sent over the energy of the difference, in dB.
    snr_db: f64,
    /// How far the recording is behind, in samples.
    delay: f64,
}

/// Follows `reference` through `recording` window by window, from the first sound in each. The only difference allowed for is that a device
/// plays slightly faster or slower.
fn follow(reference: &[f32], recording: &[f32]) -> Vec<Followed> {
    let onset = |sound: &[f32]| sound.iter().position(|x| x.abs() > 0.05).expect("sound");
    let (from, to) = (onset(recording), onset(reference));
    let (mut delay, mut rate) = (from as f64 - to as f64, 0.0);
    let mut windows = Vec::new();
    for start in (from..recording.len() - WINDOW).step_by(WINDOW) {
        let last = (start + WINDOW) as f64 - delay;
        if last + 64.0 > reference.len() as f64 {
            break;
        }
        let window = &recording[start..start + WINDOW];
        for _ in 0..4 {
            let (delay_step, rate_step) = correction(reference, window, start, delay, rate);
            delay += delay_step.clamp(-8.0, 8.0);
            rate += rate_step.clamp(-1e-4, 1e-4);
        }
        let (mut noise, mut signal) = (1e-12, 0.0);
        for (k, x) in window.iter().enumerate() {
            let expected = expected(reference, start, k, delay, rate);
            noise += (f64::from(*x) - expected).powi(2);
            signal += expected * expected;
        }
        let snr_db = 10.0 * (signal / noise).log10();
        windows.push(Followed { snr_db, delay });
        delay -= rate * WINDOW as f64;
    }
    windows
}

/// The expected value of sample `k` of the window at `start`. `delay` applies to the window's middle, and changes by `rate` per sample.
fn expected(reference: &[f32], start: usize, k: usize, delay: f64, rate: f64) -> f64 {
    let from_middle = k as f64 - WINDOW as f64 / 2.0;
    interpolated(reference, (start + k) as f64 - delay + rate * from_middle)
}

/// One step of Newton's method: returns the changes of delay and rate that best explain the error.
fn correction(
    reference: &[f32],
    window: &[f32],
    start: usize,
    delay: f64,
    rate: f64,
) -> (f64, f64) {
    let (mut dd, mut dr, mut rr, mut xd, mut xr) = (1e-12, 0.0, 1e-12, 0.0, 0.0);
    for (k, x) in window.iter().enumerate().step_by(4) {
        let at = |delay| expected(reference, start, k, delay, rate);
        let by_delay = (at(delay + 0.01) - at(delay - 0.01)) / 0.02;
        let by_rate = -by_delay * (k as f64 - WINDOW as f64 / 2.0);
        let error = f64::from(*x) - at(delay);
        (dd, dr, rr) = (
            dd + by_delay * by_delay,
            dr + by_delay * by_rate,
            rr + by_rate * by_rate,
        );
        (xd, xr) = (xd + error * by_delay, xr + error * by_rate);
    }
    let determinant = dd * rr - dr * dr;
    (
        (xd * rr - xr * dr) / determinant,
        (xr * dd - xd * dr) / determinant,
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn follower_sees_drift_as_delay_and_a_lost_sample_as_noise() {
        let tone = |step: f64, count: usize| -> Vec<f32> {
            let sample = |k: usize| 0.4 * (0.13 * step * (k as f64 - 300.0)).sin();
            (0..count)
                .map(|k| if k < 300 { 0.0 } else { sample(k) as f32 })
                .collect()
        };
        let reference = tone(1.0, 60_000);
        let mut recording = vec![0.0; 777];
        recording.extend(tone(1.000_3, 50_000));
        let clean = follow(&reference, &recording);
        assert!(clean[1..].iter().all(|w| w.snr_db > 70.0), "{clean:?}");
        let drift = (clean[15].delay - clean[5].delay) / (10 * WINDOW) as f64;
        assert!((drift + 300e-6).abs() < 3e-6, "{drift}");
        recording.remove(20_000);
        let cut = follow(&reference, &recording);
        assert!(
            cut.iter().filter(|w| w.snr_db < 50.0).count() == 1,
            "{cut:?}"
        );
    }
}
