//! Loudness normalisation, with one gain per track from its tags or an EBU R 128 measurement.
//!
//! The gain is applied before encoding, so it reaches every player. It never lifts a peak above the ceiling: the gain is lowered just
//! before an unexpected peak. A source that cannot be read ahead is measured as it plays, and its gain adapts slowly.

use ebur128::{EbuR128, Mode};

use super::SAMPLE_RATE;
use lanradio_wire::fade::linear_ramp;

/// The level of everything, in LUFS: that of ReplayGain 2.0. Broadcasting's −23 is too little for small loudspeakers.
pub const TARGET_LUFS: f64 = -18.0;
/// What an `R128_TRACK_GAIN` leads to (RFC 7845 section 5.2.1).
const R128_LUFS: f64 = -23.0;
/// The highest sample: −2 dBFS, since a codec overshoots.
const CEILING: f32 = 0.794;
/// The most gain in dB. What is quieter still is meant to be.
const MAX_GAIN_DB: f64 = 20.0;
/// Of a stream, so many pairs are measured at first, and from then on half a second in five.
const AT_FIRST: u64 = 5 * SAMPLE_RATE as u64;
/// The time constant with which its peak is forgotten, in pairs: five minutes.
const PEAK_FADES: f32 = 300.0 * SAMPLE_RATE as f32;
/// How fast its gain moves in that time, and later, in dB a second.
const SLEW_DB: [f32; 2] = [20.0, 0.5];

/// What is known of how loud a track is.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Level {
    /// Integrated loudness; none of silence.
    pub lufs: Option<f64>,
    /// The highest sample; 1 is full scale.
    pub peak: Option<f32>,
}

impl Level {
    /// Takes what a tag says, if it is one of ReplayGain or R 128 and makes sense.
    pub(super) fn read_tag(&mut self, key: &str, value: &str) {
        let number = value
            .trim()
            .trim_end_matches(char::is_alphabetic)
            .trim()
            .replace(',', ".");
        let Ok(number) = number.parse::<f64>() else {
            return;
        };
        let lufs = |lufs: f64| (-70.0..=10.0).contains(&lufs).then_some(lufs);
        match key.to_ascii_uppercase().rsplit([':', '@']).next() {
            Some("REPLAYGAIN_TRACK_GAIN") => self.lufs = self.lufs.or(lufs(TARGET_LUFS - number)),
            Some("R128_TRACK_GAIN") => self.lufs = lufs(R128_LUFS - number / 256.0),
            Some("REPLAYGAIN_TRACK_PEAK") if (0.0..=10.0).contains(&number) => {
                self.peak = Some(number.min(1.0) as f32)
            }
            _ => {}
        }
    }

    /// This, and what it does not say as in `other`.
    #[must_use]
    pub fn or(self, other: Level) -> Level {
        Level {
            lufs: self.lufs.or(other.lufs),
            peak: self.peak.or(other.peak),
        }
    }

    /// The factor that brings it to the target, as far as its peak allows.
    pub fn gain(self) -> f32 {
        let db = self
            .lufs
            .map_or(0.0, |lufs| (TARGET_LUFS - lufs).min(MAX_GAIN_DB));
        10f32
            .powf(db as f32 / 20.0)
            .min(CEILING / self.peak.unwrap_or(0.0))
    }
}

/// Measures stereo pairs, in constant memory.
pub struct Meter {
    loudness: Option<EbuR128>,
    peak: f32,
}

impl Meter {
    /// For samples at `rate` Hz.
    pub fn new(rate: u32) -> Meter {
        Meter {
            loudness: EbuR128::new(2, rate, Mode::I | Mode::HISTOGRAM).ok(),
            peak: 0.0,
        }
    }

    /// Measures these, too.
    pub fn add(&mut self, samples: &[f32]) {
        self.peak = self.peak.max(peak_of(samples));
        self.loudness
            .take_if(|meter| meter.add_frames_f32(samples).is_err());
    }

    /// What it has found so far.
    pub fn level(&self) -> Level {
        let lufs = self
            .loudness
            .as_ref()
            .and_then(|meter| meter.loudness_global().ok());
        Level {
            lufs: lufs.filter(|lufs| lufs.is_finite()),
            peak: Some(self.peak),
        }
    }
}

fn peak_of(samples: &[f32]) -> f32 {
    // Positive floats are ordered like their bits, and the maximum of integers is vectorised.
    f32::from_bits(
        samples
            .iter()
            .map(|value| value.abs().to_bits())
            .fold(0, u32::max),
    )
}

/// Brings one track to the target. See the module.
pub(super) struct Leveller {
    level: Level,
    /// The factor of the last sample.
    pub(super) gain: f32,
    /// Of a stream: its meter, and how many pairs went by.
    running: Option<(Meter, u64)>,
}

impl Leveller {
    /// For a track of this level; it is measured on the way if that does not say how loud it is.
    pub(super) fn new(level: Level) -> Leveller {
        Leveller {
            level,
            gain: level.gain(),
            running: level.lufs.is_none().then(|| (Meter::new(SAMPLE_RATE), 0)),
        }
    }

    /// Levels the next pairs, at 48 kHz.
    pub(super) fn apply(&mut self, samples: &mut [f32]) {
        let (pairs, peak) = (samples.len() as u64 / 2, peak_of(samples));
        self.level.peak = Some(self.level.peak.unwrap_or(0.0).max(peak));
        let mut goal = self.level.gain();
        if let Some((meter, passed)) = &mut self.running {
            if *passed < AT_FIRST || *passed % AT_FIRST < AT_FIRST / 10 {
                meter.add(samples);
                self.level.lufs = meter.level().lufs;
            }
            let step = 10f32.powf(
                SLEW_DB[usize::from(*passed >= AT_FIRST)] / 20.0 * pairs as f32
                    / SAMPLE_RATE as f32,
            );
            goal = goal
                .clamp(self.gain / step, self.gain * step)
                .min(CEILING / peak);
            *passed += pairs;
            // One click is not to keep a radio down for weeks.
            self.level.peak = self
                .level
                .peak
                .map(|peak| peak * (1.0 - pairs as f32 / PEAK_FADES));
        }
        let gain = std::mem::replace(&mut self.gain, goal);
        let is_too_high = |pair: &[f32]| peak_of(pair) * gain > CEILING;
        let moves_for = if gain == goal {
            0
        } else {
            samples
                .chunks(2)
                .position(is_too_high)
                .unwrap_or(pairs as usize)
        };
        let (moving, steady) = samples.split_at_mut(2 * moves_for);
        linear_ramp(moving, [gain, goal]);
        steady.iter_mut().for_each(|value| *value *= goal);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn tone(seconds: usize, amplitude: f32) -> Vec<f32> {
        (0..seconds * 96_000)
            .map(|n| amplitude * ((n / 2 % 48) as f32 / 48.0 * std::f32::consts::TAU).sin())
            .collect()
    }

    #[test]
    fn a_peak_that_a_tag_hides_is_not_clipped_and_the_wave_stays_whole() {
        let mut samples = [tone(1, 0.05), tone(1, 0.9)].concat();
        let mut leveller = Leveller::new(Level {
            lufs: Some(-30.0),
            peak: Some(0.05),
        });
        samples
            .chunks_mut(2_304)
            .for_each(|chunk| leveller.apply(chunk));
        assert!((peak_of(&samples[..90_000]) - 0.199).abs() < 0.001);
        assert!(
            samples[96_100..]
                .iter()
                .zip(&tone(1, CEILING)[100..])
                .all(|(heard, whole)| (heard - whole).abs() < 1e-3)
        );
    }

    #[test]
    fn a_stream_comes_to_the_target_within_two_seconds() {
        for amplitude in [0.02, 0.9] {
            let (mut samples, mut leveller, mut meter) = (
                tone(12, amplitude),
                Leveller::new(Level::default()),
                Meter::new(SAMPLE_RATE),
            );
            samples
                .chunks_mut(2_304)
                .for_each(|chunk| leveller.apply(chunk));
            meter.add(&samples[2 * 96_000..]);
            assert!((meter.level().lufs.unwrap() - TARGET_LUFS).abs() < 0.2);
        }
    }

    #[test]
    fn tags_are_read_as_programs_write_them() {
        for (key, value, lufs) in [
            ("replaygain_track_gain", "-6.50 dB", Some(-11.5)),
            (
                "com.apple.iTunes:REPLAYGAIN_TRACK_GAIN",
                "+2,5dB",
                Some(-20.5),
            ),
            ("R128_TRACK_GAIN", "-1280", Some(-18.0)),
            ("REPLAYGAIN_TRACK_GAIN", "1e9", None),
            ("REPLAYGAIN_TRACK_GAIN", "NaN dB", None),
        ] {
            let mut level = Level::default();
            level.read_tag(key, value);
            assert_eq!(level.lufs, lufs, "{value}");
        }
    }
}
