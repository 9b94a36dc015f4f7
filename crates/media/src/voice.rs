//! Encoding of speech as an announcement track: as loud as the music, faded in and out, with an optional chime first.

use std::f32::consts::TAU;

use super::SAMPLE_RATE;
use super::loudness::Meter;
use super::opus::{Encoder, EncoderConfig, FRAME_VALUES, MAX_PACKET_BYTES, OpusError};
use super::source::Source;
use lanradio_wire::fade::linear_ramp;

/// The longest recording, in seconds.
const MAX_SECONDS: usize = 60;
/// Values in a second.
const SECOND: usize = 2 * SAMPLE_RATE as usize;
/// Values that fade at either end: 40 ms.
const EDGE: usize = 2 * FRAME_VALUES;

/// All samples of a recording; brought to the music's loudness if it `levels`.
///
/// # Errors
/// Says that it is broken, or too long.
pub fn read(mut source: Source, levels: bool) -> Result<Vec<f32>, String> {
    let mut samples = Vec::new();
    while source
        .read(&mut samples)
        .map_err(|error| error.to_string())?
        > 0
    {
        // Codecs pad.
        if samples.len() > MAX_SECONDS * SECOND + SECOND / 2 {
            return Err(format!(
                "a recorded announcement can last at most {MAX_SECONDS} s; shorten it, or play it between two songs with lanradio add --next"
            ));
        }
    }
    if levels {
        let mut meter = Meter::new(SAMPLE_RATE);
        meter.add(&samples);
        linear_ramp(&mut samples, [meter.level().gain(); 2]);
    }
    Ok(samples)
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

/// Encodes a voice as it comes.
pub struct VoiceEncoder {
    encoder: Encoder,
    samples: Vec<f32>,
    /// Values of the voice so far.
    spoken: usize,
}

impl VoiceEncoder {
    /// # Errors
    /// If libopus fails, here and below.
    pub fn new(config: EncoderConfig, chimes: bool) -> Result<VoiceEncoder, OpusError> {
        Ok(VoiceEncoder {
            encoder: Encoder::new(config)?,
            samples: if chimes { chime() } else { Vec::new() },
            spoken: 0,
        })
    }

    /// The packets that these pairs at 48 kHz complete, but for an edge that may have to fade.
    pub fn push(&mut self, samples: &[f32]) -> Result<Vec<Vec<u8>>, OpusError> {
        let risen = samples
            .iter()
            .zip(self.spoken..)
            .map(|(value, n)| value * (n as f32 / EDGE as f32).min(1.0));
        self.samples.extend(risen);
        self.spoken += samples.len();
        self.encode(self.samples.len().saturating_sub(EDGE))
    }

    /// The last packets.
    pub fn finish(mut self) -> Result<Vec<Vec<u8>>, OpusError> {
        let length = self.samples.len();
        linear_ramp(&mut self.samples[length.saturating_sub(EDGE)..], [1.0, 0.0]);
        self.samples.resize(length + 2 * FRAME_VALUES, 0.0);
        self.encode(self.samples.len())
    }

    fn encode(&mut self, values: usize) -> Result<Vec<Vec<u8>>, OpusError> {
        let mut packet = [0; MAX_PACKET_BYTES];
        let frames = self.samples[..values].chunks_exact(FRAME_VALUES);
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
