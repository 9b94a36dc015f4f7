//! Encoding of speech as an announcement track: as loud as the music, faded in and out, with an optional chime first.

use std::f32::consts::TAU;

use super::SAMPLE_RATE;
use super::loudness::limiter::Limiter;
use super::loudness::{Leveller, speech};
use super::opus::{Encoder, EncoderConfig, FRAME_VALUES, MAX_PACKET_BYTES, OpusError};
use super::source::Source;
use lanradio_wire::fade::linear_ramp;

/// The longest recording, in seconds.
const MAX_SECONDS: usize = 60;
/// Values in a second.
const SECOND: usize = 2 * SAMPLE_RATE as usize;
/// Values that fade at either end: 5 ms, which avoids a click and leaves a short word whole.
const EDGE: usize = SECOND / 200;
/// The highest sample of a normalised voice: −6 dBFS. That leaves room for the ducked music and for two passes through Opus.
const CEILING: f32 = 0.5;

/// Reads a whole recording. With `levels`, its speech is brought to the music's loudness, and its peaks are limited.
///
/// # Errors
/// If the recording is damaged or too long.
pub fn read(mut source: Source, levels: bool) -> Result<Vec<f32>, String> {
    if levels {
        source.keep_peaks();
    }
    let mut samples = Vec::new();
    while source
        .read(&mut samples)
        .map_err(|error| error.to_string())?
        > 0
    {
        // The extra half second allows for a codec's padding.
        if samples.len() > MAX_SECONDS * SECOND + SECOND / 2 {
            return Err(format!(
                "is too long, since an announcement can last at most {MAX_SECONDS} s: shorten it, or add it to the queue as the next song"
            ));
        }
    }
    if levels {
        normalise(&mut samples);
    }
    Ok(samples)
}

fn normalise(samples: &mut [f32]) {
    let gain = speech::gain(samples);
    Limiter::new(CEILING, gain).apply(samples, gain);
}

/// A leveller for a microphone, which cannot be measured in advance.
pub fn microphone_leveller() -> Leveller {
    Leveller::microphone(CEILING)
}

/// Two strokes, a major third down, which have died away after 1.5 s.
fn chime() -> Vec<f32> {
    let stroke = |t: f32, hz: f32| {
        (t / 0.005).clamp(0.0, 1.0)
            * (-4.0 * t).exp()
            * ((TAU * hz * t).sin() + 0.2 * (2.0 * TAU * hz * t).sin())
    };
    let times = (0..SECOND * 3 / 2).map(|n| (n / 2) as f32 / SAMPLE_RATE as f32);
    times
        .map(|t| 0.25 * (stroke(t, 659.26) + stroke(t - 0.45, 523.25)) * (5.0 * (1.5 - t)).min(1.0))
        .collect()
}

/// Encodes a voice incrementally.
pub struct VoiceEncoder {
    encoder: Encoder,
    samples: Vec<f32>,
    /// The number of voice values pushed so far.
    spoken: usize,
}

impl VoiceEncoder {
    /// An encoder at the start of an announcement, which begins with a chime if `chimes` is set.
    ///
    /// # Errors
    /// If libopus fails. The other methods fail for the same reason.
    pub fn new(config: EncoderConfig, chimes: bool) -> Result<VoiceEncoder, OpusError> {
        Ok(VoiceEncoder {
            encoder: Encoder::new(config)?,
            samples: if chimes { chime() } else { Vec::new() },
            spoken: 0,
        })
    }

    /// Adds interleaved stereo at 48 kHz, and returns the completed packets. The last samples are held back for the fade-out.
    pub fn push(&mut self, samples: &[f32]) -> Result<Vec<Vec<u8>>, OpusError> {
        let faded_in = samples
            .iter()
            .zip(self.spoken..)
            .map(|(value, n)| value * (n as f32 / EDGE as f32).min(1.0));
        self.samples.extend(faded_in);
        self.spoken += samples.len();
        self.encode(self.samples.len().saturating_sub(EDGE))
    }

    /// Fades out, and returns the last packets.
    pub fn finish(mut self) -> Result<Vec<Vec<u8>>, OpusError> {
        let length = self.samples.len();
        linear_ramp(&mut self.samples[length.saturating_sub(EDGE)..], [1.0, 0.0]);
        self.samples.resize(length + 2 * FRAME_VALUES, 0.0);
        self.encode(self.samples.len())
    }

    fn encode(&mut self, values: usize) -> Result<Vec<Vec<u8>>, OpusError> {
        let mut packet = [0; MAX_PACKET_BYTES];
        let frames = self.samples[..values].as_chunks::<FRAME_VALUES>().0.iter();
        let packets = frames
            .map(|frame| {
                self.encoder
                    .encode(frame, &mut packet)
                    .map(|length| packet[..length].to_vec())
            })
            .collect();
        self.samples.drain(..values - values % FRAME_VALUES);
        packets
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::loudness::tests::{click, decoded, noise, peak_db, silence, tone};

    /// What a listener hears of a recording.
    fn announced(mut samples: Vec<f32>) -> Vec<f32> {
        normalise(&mut samples);
        let mut encoder = VoiceEncoder::new(EncoderConfig::default(), false).unwrap();
        let packets = encoder.push(&samples).unwrap();
        decoded([packets, encoder.finish().unwrap()].concat())
    }

    #[test]
    fn speech_reaches_the_target_whatever_surrounds_it() {
        let gap = || silence(0.1);
        let knocks = [noise(0.03, 0.0), gap(), gap()].concat().repeat(8);
        // What comes before the speech, the speech's length and level, and what comes after it.
        for (name, before, seconds, db, after) in [
            ("plain", vec![], 1.0, -34.0, vec![]),
            ("loud", vec![], 1.0, -1.0, vec![]),
            ("faint", vec![], 1.0, -55.0, vec![]),
            ("clicks", [click(), gap()].concat(), 1.0, -34.0, click()),
            (
                "faint with a click",
                [click(), gap()].concat(),
                1.0,
                -55.0,
                vec![],
            ),
            ("knocks", knocks, 1.0, -36.0, vec![]),
            (
                "slammed door",
                [noise(0.3, 0.0), gap()].concat(),
                1.0,
                -36.0,
                vec![],
            ),
            ("word", vec![], 0.2, -36.0, vec![]),
            (
                "word with soft edges",
                tone(0.2, -38.0),
                0.3,
                -18.0,
                tone(0.2, -38.0),
            ),
            ("syllable", vec![], 0.06, -36.0, vec![]),
            (
                "word and click",
                [click(), gap()].concat(),
                0.1,
                -36.0,
                gap(),
            ),
            ("word in silence", silence(2.0), 0.15, -36.0, silence(2.0)),
            (
                "word in hiss",
                noise(2.0, -54.0),
                0.15,
                -28.0,
                noise(2.0, -54.0),
            ),
        ] {
            let start = before.len() as f64 / SECOND as f64;
            let heard = announced([before, tone(seconds, db), after].concat());
            let middle = start + seconds / 2.0;
            let db = peak_db(&heard, middle, middle + 0.02);
            assert!((db + 18.0).abs() < 1.5, "{name}: {db}");
            let peak = peak_db(&heard, 0.0, start + seconds);
            assert!(peak < -2.0, "{name}: peak of {peak}");
        }
    }

    #[test]
    fn recording_without_sound_is_left_alone() {
        for quiet in [vec![], vec![0.1; 2], silence(1.0), noise(1.0, -90.0)] {
            let mut samples = quiet.clone();
            normalise(&mut samples);
            assert_eq!(samples, quiet);
        }
    }

    #[test]
    fn quiet_microphone_reaches_the_target() {
        let mut samples = [tone(1.0, -34.0), click(), tone(2.0, -34.0)].concat();
        let mut leveller = microphone_leveller();
        for block in samples.chunks_mut(960) {
            leveller.apply(block);
        }
        assert!((peak_db(&samples, 2.5, 3.0) + 18.0).abs() < 1.5);
        assert!(peak_db(&samples, 0.0, 3.0) < -6.0);
    }
}
