//! Measurement of the delay between two loudspeakers from one stereo recording.
//!
//! Anyone can check that two rooms are in sync by feeding two microphones or line outputs into one stereo recorder, which has a single
//! clock. [`Apart::of`] compares the channels second by second, and the peak of their cross-correlation gives the delay of the right
//! channel. The search runs over a wide range on decimated audio, then over a narrow range at the full rate, and ends with parabolic
//! interpolation between samples. It correlates the differences of successive samples, because bass is loud but carries little timing
//! information. A second for which several delays fit equally well (a held tone, silence, another room's sound) yields no result.

use super::SAMPLE_RATE;

/// The number of samples compared at a time: one second.
pub const WINDOW: usize = SAMPLE_RATE as usize;
/// The largest delay that can be measured, in samples: 100 ms, which anybody hears as an echo.
pub const REACH: usize = SAMPLE_RATE as usize / 10;

/// The decimation factor of the coarse search. It must divide [`WINDOW`] and [`REACH`].
const DECIMATION: usize = 4;
/// The fine search covers this many samples on each side of the coarse result.
const FINE_RANGE: i64 = 2 * DECIMATION as i64;
/// Below this correlation, the two channels do not carry the same sound.
const MIN_CORRELATION: f64 = 0.5;
/// The result is ambiguous if a second peak reaches this fraction of the highest one.
const AMBIGUITY_RATIO: f64 = 0.9;
/// Delays within this many decimated samples (1 ms) belong to the same peak.
const PEAK_WIDTH: usize = SAMPLE_RATE as usize / 1_000 / DECIMATION;
/// Audio is silent if the mean square of its differences is below this.
const SILENCE_POWER: f64 = 1e-10;

/// The delay between the two channels in one window.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Apart {
    /// How far the right channel lags behind the left one, in microseconds.
    pub behind_us: f64,
    /// The normalised correlation at that delay: 1 is a perfect match.
    pub likeness: f64,
}

impl Apart {
    /// Measures the delay in each complete window of a recording; `None` marks a window without a clear result. The first and last 100 ms
    /// are margins for the search, and belong to no window.
    #[must_use]
    pub fn of(left: &[f32], right: &[f32]) -> Vec<Option<Apart>> {
        let (left, right) = (differences(left), differences(right));
        let (left_decimated, right_decimated) = (decimated(&left), decimated(&right));
        let end = left.len().min(right.len()).saturating_sub(REACH);
        let starts = (REACH..)
            .step_by(WINDOW)
            .take_while(|start| start + WINDOW <= end);
        let measure = |start: usize| {
            let coarse = coarse_delay(&left_decimated, &right_decimated, start / DECIMATION)?;
            fine_delay(&left, &right, start, coarse)
        };
        starts.map(measure).collect()
    }
}

/// The median, 95th percentile and maximum of the absolute delays, in microseconds. `None` if no window has a result.
#[must_use]
pub fn summary(windows: &[Option<Apart>]) -> Option<[f64; 3]> {
    let mut sizes: Vec<f64> = windows
        .iter()
        .flatten()
        .map(|apart| apart.behind_us.abs())
        .collect();
    sizes.sort_by(f64::total_cmp);
    let last = sizes.len().checked_sub(1)?;
    Some(
        [50, 95, 100]
            .map(|percent| sizes[(sizes.len() * percent).div_ceil(100).clamp(1, last + 1) - 1]),
    )
}

fn differences(sound: &[f32]) -> Vec<f32> {
    sound
        .array_windows()
        .map(|[before, after]| after - before)
        .collect()
}

/// Decimates by summing neighbouring samples, a low-pass filter that is good enough for the coarse search.
fn decimated(sound: &[f32]) -> Vec<f32> {
    sound
        .as_chunks::<DECIMATION>()
        .0
        .iter()
        .map(|group| group.iter().sum())
        .collect()
}

/// The right channel's delay, to within a few samples. `None` if there is no clear peak.
fn coarse_delay(left: &[f32], right: &[f32], start: usize) -> Option<i64> {
    let reach = REACH / DECIMATION;
    let window = left.get(start..start + WINDOW / DECIMATION)?;
    let correlations: Vec<f64> = (0..=2 * reach)
        .map(|shift| likeness(window, right, start + shift - reach))
        .collect();
    let best =
        (0..correlations.len()).max_by(|a, b| correlations[*a].total_cmp(&correlations[*b]))?;
    let rival = correlations
        .iter()
        .enumerate()
        .filter(|(place, _)| place.abs_diff(best) > PEAK_WIDTH);
    let rival = rival.map(|(_, likeness)| *likeness).fold(0.0, f64::max);
    let is_clear =
        correlations[best] >= MIN_CORRELATION && rival < AMBIGUITY_RATIO * correlations[best];
    is_clear.then_some((best as i64 - reach as i64) * DECIMATION as i64)
}

/// Refines the delay `coarse` to a fraction of a sample.
fn fine_delay(left: &[f32], right: &[f32], start: usize, coarse: i64) -> Option<Apart> {
    let window = left.get(start..start + WINDOW)?;
    let delays: Vec<i64> = (coarse - FINE_RANGE..=coarse + FINE_RANGE).collect();
    let at = |delay: &i64| match usize::try_from(start as i64 + delay) {
        Ok(place) => likeness(window, right, place),
        Err(_) => 0.0,
    };
    let values: Vec<f64> = delays.iter().map(at).collect();
    let best = (0..values.len()).max_by(|a, b| values[*a].total_cmp(&values[*b]))?;
    if values[best] < MIN_CORRELATION || best == 0 || best + 1 == values.len() {
        return None;
    }
    let (before, after) = (values[best - 1], values[best + 1]);
    let curvature = before - 2.0 * values[best] + after;
    let between = if curvature < 0.0 {
        0.5 * (before - after) / curvature
    } else {
        0.0
    };
    Some(Apart {
        behind_us: (delays[best] as f64 + between) * 1e6 / f64::from(SAMPLE_RATE),
        likeness: values[best],
    })
}

/// The normalised correlation of `window` with `sound` at offset `place`, from −1 to 1.
fn likeness(window: &[f32], sound: &[f32], place: usize) -> f64 {
    let Some(part) = sound.get(place..place + window.len()) else {
        return 0.0;
    };
    let (mut product, mut window_energy, mut part_energy) = (0.0_f64, 0.0_f64, 0.0_f64);
    // To limit rounding errors, sum each block in single precision and add up the blocks in double precision.
    for (a, b) in window.chunks(64).zip(part.chunks(64)) {
        let sum = |terms: &dyn Fn(f32, f32) -> f32| -> f64 {
            f64::from(a.iter().zip(b).map(|(a, b)| terms(*a, *b)).sum::<f32>())
        };
        product += sum(&|a, b| a * b);
        window_energy += sum(&|a, _| a * a);
        part_energy += sum(&|_, b| b * b);
    }
    if window_energy.min(part_energy) < SILENCE_POWER * window.len() as f64 {
        return 0.0;
    }
    product / (window_energy * part_energy).sqrt()
}

#[cfg(test)]
mod tests {
    use std::f64::consts::TAU;

    use super::*;

    /// Two windows of constantly changing plucked chords with some noise, delayed by `late` samples.
    fn music(late: f64, noise: f64, seed: u32) -> Vec<f32> {
        let mut state = seed;
        let mut random = move || {
            state = state.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
            f64::from(state >> 8) / f64::from(1 << 23) - 1.0
        };
        let rate = f64::from(SAMPLE_RATE);
        let value = |k: usize| {
            let at = (k as f64 - late) / rate;
            let beat = (at * 7.0).floor();
            let since = at - beat / 7.0;
            let pitch =
                |voice: f64| 180.0 + 60.0 * ((beat + 31.0) * (voice + 1.7)).rem_euclid(19.0);
            let voices = [0.0, 1.0, 2.0].map(|voice| (TAU * pitch(voice) * at).sin());
            0.1 * voices.iter().sum::<f64>() * (-since * 12.0).exp()
        };
        (0..2 * WINDOW + 2 * REACH + 1)
            .map(|k| (value(k) + noise * random()) as f32)
            .collect()
    }

    #[test]
    #[ignore = "slow"]
    fn delay_of_either_side_is_known_to_a_few_microseconds() {
        for late in [0.0, 13.4, -481.25, 4_321.5] {
            let measured = Apart::of(&music(0.0, 0.0, 1), &music(late, 0.0, 1));
            assert_eq!(measured.len(), 2);
            for apart in measured {
                let off_us = apart.unwrap().behind_us - late / 0.048;
                assert!(off_us.abs() < 5.0, "{off_us} us at {late}");
            }
        }
    }

    #[test]
    #[ignore = "slow"]
    fn quiet_noisy_side_is_measured_and_its_likeness_reported() {
        let quiet: Vec<f32> = music(100.0, 0.003, 5).iter().map(|x| 0.2 * x).collect();
        let [first, _] = Apart::of(&music(0.0, 0.003, 9), &quiet)[..] else {
            panic!("two windows")
        };
        let first = first.unwrap();
        assert!((first.behind_us - 100.0 / 0.048).abs() < 30.0, "{first:?}");
        assert!((0.5..0.99).contains(&first.likeness), "{first:?}");
    }

    #[test]
    #[ignore = "slow"]
    fn silence_steady_tone_and_unrelated_sound_give_no_measurement() {
        let tone: Vec<f32> = (0..2 * WINDOW + 2 * REACH + 1)
            .map(|k| (TAU * 440.0 * k as f64 / f64::from(SAMPLE_RATE)).sin() as f32)
            .collect();
        assert_eq!(Apart::of(&tone, &tone), [None, None]);
        let silence = vec![0.0; tone.len()];
        assert_eq!(Apart::of(&silence, &music(0.0, 0.0, 1)), [None, None]);
        let hiss = |seed| music(1e9, 0.1, seed);
        assert_eq!(Apart::of(&hiss(1), &hiss(2)), [None, None]);
        assert!(Apart::of(&tone[..WINDOW], &tone[..WINDOW]).is_empty());
    }

    #[test]
    fn summary_ignores_windows_without_a_measurement() {
        let apart = |behind_us| {
            Some(Apart {
                behind_us,
                likeness: 1.0,
            })
        };
        let mut windows: Vec<_> = (1..=100).map(|us| apart(-f64::from(us))).collect();
        windows.push(None);
        assert_eq!(summary(&windows), Some([50.0, 95.0, 100.0]));
        assert_eq!(summary(&[None]), None);
    }
}
