//! Test song for sound devices, and a check of its recording that tolerates a busy machine.
//!
//! The left channel is a rising tone, so its pitch gives the position in the song. The right channel is a steady tone, which shows
//! pitch, level and noise. A device that underruns spoils a few windows of a recording. Silence, other music, a wrong order, pitch or
//! level, and swapped channels spoil most of them.

use std::f64::consts::TAU;
use std::fmt;

use crate::Studio;
use crate::measure::percentile;
use crate::recording::RATE;
use crate::sound::wav;

const FROM_HZ: f64 = 300.0;
const RISES_HZ_PER_S: f64 = 40.0;
const STEADY_HZ: f64 = 997.0;
const AMPLITUDE: f64 = 16_000.0 / 32_768.0;

const WINDOW_S: f64 = 0.05;
/// Opus alone limits a tone's signal-to-noise ratio to about 40 dB.
const MIN_SNR_DB: f64 = 30.0;
/// The servo changes the pitch by up to 300 ppm, and the null sink's own pace is off by up to 350.
const MAX_PITCH_ERROR_PPM: f64 = 1_000.0;
/// A device that is still synchronising is up to 30 ms off, and a pitch error of 300 ppm reads as another 20 ms.
const IN_PLACE_S: f64 = 0.1;
/// No underrun explains sound that is further from its place than this.
const OUT_OF_ORDER_S: f64 = 0.6;
/// The share of the expected sound that has to be right. A stall of 200 ms costs about half a second.
const MAJORITY: f64 = 0.6;

/// The song as interleaved samples at 48 kHz.
pub fn samples(seconds: usize) -> Vec<i16> {
    let frame = |k: usize| {
        let t = k as f64 / RATE as f64;
        [FROM_HZ + RISES_HZ_PER_S * t / 2.0, STEADY_HZ]
            .map(|hz| ((TAU * hz * t).sin() * AMPLITUDE * 32_768.0) as i16)
    };
    (0..seconds * RATE).flat_map(frame).collect()
}

/// Writes the song as `song.wav`.
pub fn write(studio: &Studio, seconds: usize) {
    let file = wav(RATE as u32, &samples(seconds), &[]);
    std::fs::write(studio.path("song.wav"), file).unwrap();
}

/// A window of a recording that carries the song cleanly, at the right pitch and level.
#[derive(Clone, Copy)]
struct Clean {
    recorded_s: f64,
    position_s: f64,
}

impl Clean {
    fn began_s(&self) -> f64 {
        self.recorded_s - self.position_s
    }
}

/// The parts of the song that a recording holds.
pub struct Playback {
    clean: Vec<Clean>,
}

impl Playback {
    /// Analyses a recording at 48 kHz of a listener at full volume.
    pub fn of(recording: &[Vec<f32>; 2]) -> Playback {
        Playback::at(recording, RATE, 1.0)
    }

    /// Analyses a recording at `rate` Hz of a listener whose volume is the factor `gain`.
    pub fn at([left, right]: &[Vec<f32>; 2], rate: usize, gain: f64) -> Playback {
        let length = (WINDOW_S * rate as f64) as usize;
        let has_level = |window| (amplitude(window) / (AMPLITUDE * gain) - 1.0).abs() < 0.03;
        let windows = left.chunks_exact(length).zip(right.chunks_exact(length));
        let clean = windows.enumerate().filter_map(|(index, (left, right))| {
            let steady = cycles_per_sample(right)?;
            let is_clean = has_level(left)
                && has_level(right)
                && (steady * rate as f64 / STEADY_HZ - 1.0).abs() * 1e6 < MAX_PITCH_ERROR_PPM
                && snr_db(right, steady) > MIN_SNR_DB;
            is_clean.then_some(Clean {
                recorded_s: (index as f64 + 0.5) * WINDOW_S,
                position_s: (cycles_per_sample(left)? * rate as f64 - FROM_HZ) / RISES_HZ_PER_S,
            })
        });
        Playback {
            clean: clean.collect(),
        }
    }

    /// The total duration of clean sound, wherever it is in the recording.
    pub fn seconds(&self) -> f64 {
        self.clean.len() as f64 * WINDOW_S
    }

    /// The time of the recording at which the song began; negative if the recording began later.
    pub fn began_s(&self) -> f64 {
        assert!(!self.clean.is_empty(), "the song was not heard");
        let all: Vec<f64> = self.clean.iter().map(Clean::began_s).collect();
        percentile(&all, 50.0)
    }

    /// The first and the last position that were heard.
    pub fn span_s(&self) -> (f64, f64) {
        let position_s = |clean: Option<&Clean>| clean.expect("the song was not heard").position_s;
        (
            position_s(self.clean.first()),
            position_s(self.clean.last()),
        )
    }

    /// Asserts that most of `seconds` of the song were played in one go, and nothing out of order.
    #[track_caller]
    pub fn assert_plays(&self, seconds: f64) {
        if let Some(fault) = self.fault(seconds) {
            panic!("{fault}; {self}");
        }
    }

    fn fault(&self, seconds: f64) -> Option<String> {
        if self.clean.is_empty() {
            return Some("the song was not heard".into());
        }
        let began_s = self.began_s();
        let mut errors_s = self.clean.iter().map(|one| (one.began_s() - began_s).abs());
        let right_s = errors_s.clone().filter(|s| *s < IN_PLACE_S).count() as f64 * WINDOW_S;
        println!("{right_s:.2} s of {seconds:.2} are right");
        if right_s < MAJORITY * seconds {
            return Some(format!("only {right_s:.2} s of {seconds:.2} are right"));
        }
        let astray_s = errors_s.find(|s| *s > OUT_OF_ORDER_S)?;
        Some(format!("a part is {astray_s:.2} s out of place"))
    }
}

impl fmt::Display for Playback {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "positions heard:")?;
        let follows = |a: &Clean, b: &Clean| (b.position_s - a.position_s - WINDOW_S).abs() < 0.02;
        self.clean.chunk_by(follows).try_for_each(|run| {
            let (first, last) = (run[0], run[run.len() - 1]);
            write!(
                f,
                " {:.2}-{:.2} at {:.2} s;",
                first.position_s, last.position_s, first.recorded_s
            )
        })
    }
}

fn amplitude(window: &[f32]) -> f64 {
    let energy: f64 = window.iter().map(|x| f64::from(*x).powi(2)).sum();
    (2.0 * energy / window.len() as f64).sqrt()
}

/// The mean frequency, from the rising zero crossings, each interpolated between two samples.
fn cycles_per_sample(window: &[f32]) -> Option<f64> {
    let pairs = window.windows(2).enumerate();
    let crossings: Vec<f64> = pairs
        .filter(|(_, pair)| pair[0] < 0.0 && pair[1] >= 0.0)
        .map(|(k, pair)| k as f64 + f64::from(pair[0] / (pair[0] - pair[1])))
        .collect();
    match crossings[..] {
        [first, .., last] => Some((crossings.len() - 1) as f64 / (last - first)),
        _ => None,
    }
}

/// The energy of the best-fitting sine of this frequency over that of the residual, in dB. The fit is by least squares, because a window is
/// not a whole number of periods.
fn snr_db(window: &[f32], cycles_per_sample: f64) -> f64 {
    let (mut ss, mut sc, mut cc, mut xs, mut xc, mut xx) = (0.0, 0.0, 0.0, 0.0, 0.0, 0.0);
    for (k, x) in window.iter().map(|x| f64::from(*x)).enumerate() {
        let (s, c) = (TAU * cycles_per_sample * k as f64).sin_cos();
        (ss, sc, cc) = (ss + s * s, sc + s * c, cc + c * c);
        (xs, xc, xx) = (xs + x * s, xc + x * c, xx + x * x);
    }
    let tone = (xs * xs * cc - 2.0 * xs * xc * sc + xc * xc * ss) / (ss * cc - sc * sc);
    10.0 * (tone / (xx - tone).max(1e-12)).log10()
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECONDS: usize = 6;

    fn fault_after(change: impl Fn(&mut Vec<f32>)) -> Option<String> {
        let mut recording = channels();
        recording.iter_mut().for_each(change);
        Playback::of(&recording).fault(SECONDS as f64)
    }

    fn channels() -> [Vec<f32>; 2] {
        let song = samples(SECONDS);
        [0, 1].map(|side| {
            let values = song.iter().skip(side).step_by(2);
            values.map(|x| f32::from(*x) / 32_768.0).collect()
        })
    }

    #[test]
    fn a_late_start_and_a_few_underruns_pass() {
        let fault = fault_after(|sound| {
            for second in [1, 3, 4] {
                sound[second * RATE..][..RATE / 4].fill(0.0);
            }
            sound.splice(..0, vec![0.0; 12_345]);
        });
        assert_eq!(fault, None);
    }

    #[test]
    fn silence_and_wrong_order_pitch_level_or_channels_fail() {
        type Change = fn(&mut Vec<f32>);
        let changes: [(&str, Change); 7] = [
            ("silence", |sound| sound.fill(0.0)),
            ("half of it", |sound| sound.truncate(3 * RATE)),
            ("the last second first", |sound| sound.rotate_right(RATE)),
            ("backwards", |sound| sound.reverse()),
            ("half a dB too quiet", |sound| {
                sound.iter_mut().for_each(|x| *x *= 0.94);
            }),
            ("a click every 40 ms", |sound| {
                sound.iter_mut().step_by(1_920).for_each(|x| *x = 1.0);
            }),
            ("0.2 % sharp", |sound| {
                let between = |at: f64| {
                    let (k, part) = (at as usize, at.fract() as f32);
                    Some(sound.get(k)? * (1.0 - part) + sound.get(k + 1)? * part)
                };
                *sound = (0..).map_while(|k| between(f64::from(k) * 1.002)).collect();
            }),
        ];
        for (what, change) in changes {
            assert!(fault_after(change).is_some(), "{what}");
        }
        let [left, right] = channels();
        assert!(Playback::of(&[right, left]).fault(1.0).is_some());
    }
}
