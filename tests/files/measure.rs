//! Signal-to-noise ratio between two sounds, in dB.

/// Samples ignored at each end, because resamplers differ in what they assume before and after a sound.
const EDGE: usize = 1_000;

/// Returns the signal-to-noise ratio of the worse channel in dB, and the delay at which it was measured. That is the delay, from 0 to
/// `max_delay` samples, at which `heard` best matches `reference`.
pub(crate) fn snr_db(
    reference: &[Vec<f32>; 2],
    heard: &[Vec<f32>; 2],
    max_delay: usize,
) -> (f64, usize) {
    let at = |delay: usize| {
        let sides = [0, 1].map(|side| snr_of_side(&reference[side], &heard[side], delay));
        sides[0].min(sides[1])
    };
    let best = (0..=max_delay).map(|delay| (at(delay), delay));
    best.max_by(|a, b| a.0.total_cmp(&b.0)).unwrap()
}

fn snr_of_side(reference: &[f32], heard: &[f32], delay: usize) -> f64 {
    let heard = heard.get(delay..).unwrap_or_default();
    let both = reference.len().min(heard.len());
    if both < 4 * EDGE {
        return f64::MIN;
    }
    let (mut signal, mut noise) = (0.0, 1e-20);
    for index in EDGE..both - EDGE {
        let (ideal, got) = (f64::from(reference[index]), f64::from(heard[index]));
        signal += ideal * ideal;
        noise += (got - ideal) * (got - ideal);
    }
    10.0 * (signal.max(1e-20) / noise).log10()
}

/// Splits interleaved samples into left and right.
pub(crate) fn sides(interleaved: &[f32]) -> [Vec<f32>; 2] {
    [0, 1].map(|side| interleaved.iter().skip(side).step_by(2).copied().collect())
}

#[test]
fn snr_detects_delay_swapped_channels_and_wrong_gain() {
    let [left, right] = <[Vec<f32>; 2]>::try_from(crate::music::piece(48_000, 2, 0.5)).unwrap();
    let reference = [left.clone(), right.clone()];
    assert!(snr_db(&reference, &reference, 0).0 > 150.0);
    let late = [&left, &right].map(|side| [&[0.0; 7], &side[..]].concat());
    assert!(snr_db(&reference, &late, 0).0 < 25.0);
    assert_eq!(snr_db(&reference, &late, 10).1, 7);
    assert!(snr_db(&reference, &[right.clone(), left.clone()], 100).0 < 3.0);
    let quiet = [&left, &right].map(|side| side.iter().map(|x| 0.9 * x).collect());
    assert!(snr_db(&reference, &quiet, 0).0 < 21.0);
    let mono = [left.clone(), left];
    assert!(snr_db(&reference, &mono, 0).0 < 3.0);
}
