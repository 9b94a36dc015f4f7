//! The sounds that every node can make by itself. They are computed, so the program carries no recordings.

use std::f32::consts::TAU;
use std::sync::{Arc, OnceLock};

use super::Packets;
use lanradio_media::SAMPLE_RATE;
use lanradio_media::opus::{EncoderConfig, OpusError};
use lanradio_media::voice::VoiceEncoder;
use lanradio_sys::thread::{self, ThreadError};
use lanradio_sys::wait::Waker;

/// The name of the sound that rings in place of a missing one.
pub(crate) const BELL: &str = "bell";
/// The name of the alarm's default sound.
pub(crate) const SIREN: &str = "siren";
/// The highest sample, as for an announcement: −6 dBFS.
const PEAK: f32 = 0.5;

/// Each sound's name, its length in seconds, and its signal as a function of time.
const RECIPES: [Recipe; 3] = [
    (BELL, 3.0, bell),
    ("chime", 3.0, chime),
    (SIREN, 3.5, siren),
];

type Recipe = (&'static str, f32, fn(f32) -> f32);

/// The built-in sounds. Each is encoded on a thread when it is first needed.
#[derive(Default)]
pub(crate) struct BuiltIn {
    started: [Option<Arc<OnceLock<Packets>>>; RECIPES.len()],
}

impl BuiltIn {
    /// Starts to encode the sound with this name, if there is one. `waker` fires when it is ready.
    pub(crate) fn prepare(&mut self, name: &str, waker: &Waker) -> Result<(), ThreadError> {
        let Some(index) = index_of(name).filter(|index| self.started[*index].is_none()) else {
            return Ok(());
        };
        let result = Arc::new(OnceLock::new());
        let waker = waker.clone();
        let shared = Arc::clone(&result);
        thread::spawn("voice", move || {
            if let Ok(packets) = encode(RECIPES[index]) {
                shared.get_or_init(|| Arc::new(packets));
                waker.wake();
            }
        })?;
        self.started[index] = Some(result);
        Ok(())
    }

    /// The sound with this name, once it is ready.
    pub(crate) fn get(&self, name: &str) -> Option<Packets> {
        self.started[index_of(name)?].as_ref()?.get().cloned()
    }

    /// Whether a sound has this name, ready or not.
    pub(crate) fn exists(name: &str) -> bool {
        index_of(name).is_some()
    }
}

fn index_of(name: &str) -> Option<usize> {
    RECIPES
        .iter()
        .position(|(own, ..)| own.eq_ignore_ascii_case(name))
}

fn encode((_, seconds, signal): Recipe) -> Result<Vec<Vec<u8>>, OpusError> {
    let times = (0..(seconds * SAMPLE_RATE as f32) as usize).map(|n| n as f32 / SAMPLE_RATE as f32);
    let fade_out = |t: f32| ((seconds - t) / 0.1).min(1.0);
    let mono: Vec<f32> = times.map(|t| signal(t) * fade_out(t)).collect();
    let gain = PEAK / mono.iter().fold(0.0, |peak, value| value.abs().max(peak));
    let stereo: Vec<f32> = mono.iter().flat_map(|value| [value * gain; 2]).collect();
    let mut encoder = VoiceEncoder::new(EncoderConfig::default(), false)?;
    Ok([encoder.push(&stereo)?, encoder.finish()?].concat())
}

/// An electric bell: a hammer strikes a gong 18 times a second for two seconds, and the gong dies away.
fn bell(t: f32) -> f32 {
    let since_stroke = if t < 2.0 { t % (1.0 / 18.0) } else { t - 2.0 };
    // The frequency, level and damping of each of the gong's modes.
    let modes = [
        (880.0, 1.0, 4.0),
        (2_094.0, 0.7, 9.0),
        (3_318.0, 0.4, 20.0),
        (4_761.0, 0.25, 40.0),
    ];
    let mode = |(hz, level, damping): (f32, f32, f32)| {
        level * (-damping * since_stroke).exp() * sine(hz * t)
    };
    modes.into_iter().map(mode).sum()
}

/// Three strokes down a major triad.
fn chime(t: f32) -> f32 {
    let stroke = |(at, hz): (f32, f32)| {
        let t = (t - at).max(0.0);
        (t / 0.005).min(1.0) * (-2.2 * t).exp() * (sine(hz * t) + 0.2 * sine(2.0 * hz * t))
    };
    let strokes = [(0.0, 783.99), (0.5, 659.26), (1.0, 523.25)];
    strokes.into_iter().map(stroke).sum()
}

/// A sweep from 500 to 1,200 Hz, with odd harmonics that carry it through noise.
fn siren(t: f32) -> f32 {
    let cycles = 500.0 * t + 100.0 * t * t;
    sine(cycles) + sine(3.0 * cycles) / 3.0 + sine(5.0 * cycles) / 5.0
}

fn sine(cycles: f32) -> f32 {
    (TAU * cycles.fract()).sin()
}

#[cfg(test)]
mod tests {
    use super::*;
    use lanradio_media::opus::{Decoder, FRAME_VALUES};

    #[test]
    fn every_built_in_sound_begins_at_once_and_leaves_headroom() {
        assert_eq!(
            RECIPES.map(|(name, ..)| name),
            lanradio_timetable::BUILT_IN_SOUNDS
        );
        for recipe in RECIPES {
            let mut decoder = Decoder::new().unwrap();
            let mut frame = [0.0; FRAME_VALUES];
            let peak_of = |packet: Vec<u8>| {
                decoder.decode(&packet, &mut frame).unwrap();
                frame.iter().fold(0.0, |peak, value| value.abs().max(peak))
            };
            let peaks: Vec<f32> = encode(recipe).unwrap().into_iter().map(peak_of).collect();
            assert!(peaks[0] > 0.2, "{}: {}", recipe.0, peaks[0]);
            assert!(peaks.iter().all(|peak| *peak < 0.7), "{}", recipe.0);
            assert!(peaks[peaks.len() - 1] < 0.01, "{}", recipe.0);
        }
    }
}
