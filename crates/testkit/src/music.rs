//! Synthetic test music, identical in every run and free of anyone's rights.
//!
//! It consists of plucked notes with many partials and a little noise, with a different melody on each channel. That is broadband
//! enough to give an encoder work, and tonal enough to survive it well.

use std::f64::consts::TAU;
use std::fs;
use std::path::Path;
use std::process::Command;

use crate::seed::Rng;
use crate::{require, wav};

/// Sound in memory: one list of samples around ±1 for each channel.
pub struct Music {
    /// The sample rate.
    pub rate_hz: u32,
    /// The samples of each channel.
    pub channels: Vec<Vec<f32>>,
}

/// A piece of `seconds`; each channel has its own notes.
pub fn piece(rate_hz: u32, channels: usize, seconds: f64) -> Music {
    let channels = (0..channels)
        .map(|channel| melody(rate_hz, seconds, channel as u64 + 1))
        .collect();
    Music { rate_hz, channels }
}

fn melody(rate_hz: u32, seconds: f64, seed: u64) -> Vec<f32> {
    const SCALE: [i32; 8] = [0, 2, 4, 7, 9, 12, 14, 16];
    let rate = f64::from(rate_hz);
    let mut rng = Rng::from_seed(seed);
    let mut samples: Vec<f32> = (0..(seconds * rate) as usize)
        .map(|_| ((rng.next_u64() >> 40) as f32 / (1 << 23) as f32 - 1.0) * 0.001)
        .collect();
    // Each note is synthesised once, which makes even a long piece cheap.
    let lowest_hz = 130.81 * if seed.is_multiple_of(2) { 1.5 } else { 1.0 };
    let notes = SCALE.map(|step| {
        let mut note = vec![0.0; (1.2 * rate) as usize];
        pluck(&mut note, lowest_hz * (f64::from(step) / 12.0).exp2(), rate);
        note
    });
    let mut start_s = 0.0;
    while start_s < seconds {
        let from = (start_s * rate) as usize;
        for (sample, added) in samples[from..].iter_mut().zip(&notes[rng.below(8)]) {
            *sample += added;
        }
        start_s += 0.18 + 0.02 * rng.below(5) as f64;
    }
    samples
}

/// Adds one plucked string: higher partials fade faster.
fn pluck(samples: &mut [f32], pitch_hz: f64, rate: f64) {
    for partial in 1..=14 {
        let frequency_hz = pitch_hz * f64::from(partial);
        if frequency_hz > 0.4 * rate {
            return;
        }
        let (sin, cos) = (TAU * frequency_hz / rate).sin_cos();
        let fade = (-(2.0 + 0.6 * f64::from(partial)) / rate).exp();
        let (mut x, mut y) = (0.16 / f64::from(partial), 0.0);
        for sample in samples.iter_mut() {
            *sample += y as f32;
            (x, y) = (fade * (x * cos - y * sin), fade * (x * sin + y * cos));
        }
    }
}

/// One steady tone per channel.
pub fn tones(rate_hz: u32, frequencies_hz: &[f64], seconds: f64) -> Music {
    let length = (seconds * f64::from(rate_hz)) as usize;
    let tone = |frequency_hz: &f64| {
        let step = TAU * frequency_hz / f64::from(rate_hz);
        (0..length)
            .map(|index| (0.4 * (step * index as f64).sin()) as f32)
            .collect()
    };
    Music {
        rate_hz,
        channels: frequencies_hz.iter().map(tone).collect(),
    }
}

/// The tones of a 0 and a 1 in [`numbered_seconds`], in Hz.
pub const BIT_TONES_HZ: [f64; 2] = [1_300.0, 2_500.0];
/// Where in each second the number begins, in samples at 48 kHz.
pub const BITS_AT: usize = 28_800;
/// How long each of its eight bits lasts, in samples.
pub const BIT_LENGTH: usize = 2_400;

/// Sound in which each second encodes its own number: 0.6 s of a rising chirp, then eight bits as tones. 48 kHz, both sides the same.
pub fn numbered_seconds(seconds: usize) -> Music {
    let mut samples = Vec::with_capacity(seconds * 48_000);
    for second in 0..seconds {
        let mut phase = 0.0_f64;
        for index in 0..48_000 {
            let frequency_hz = if index < BITS_AT {
                200.0 + 40.0 * second as f64 + 5_000.0 * index as f64 / BITS_AT as f64
            } else {
                BIT_TONES_HZ[(second >> ((index - BITS_AT) / BIT_LENGTH)) & 1]
            };
            samples.push((0.5 * phase.sin()) as f32);
            phase += TAU * frequency_hz / 48_000.0;
        }
    }
    Music {
        rate_hz: 48_000,
        channels: vec![samples.clone(), samples],
    }
}

/// A silent MP3 of 0.78 s with an ID3v2.4 tag, whose text frames are named like `TIT2`. It needs no encoder, so a library of
/// them is quick to write.
pub fn tagged_mp3(tags: &[(&str, &str)]) -> Vec<u8> {
    let size = |bytes: usize| [21, 14, 7, 0].map(|shift| (bytes >> shift) as u8 & 0x7F);
    let frames = tags.iter().map(|(name, text)| {
        // No flags, and UTF-8.
        [
            name.as_bytes(),
            &size(1 + text.len()),
            &[0, 0, 3],
            text.as_bytes(),
        ]
        .concat()
    });
    let tag: Vec<u8> = frames.flatten().collect();
    // Layer III at 32 kbit/s and 44.1 kHz.
    let sound = [&[0xFF, 0xFB, 0x10, 0][..], &[0; 100]].concat().repeat(30);
    [b"ID3\x04\0\0", &size(tag.len())[..], &tag, &sound].concat()
}

impl Music {
    /// The music as a WAV file in memory.
    pub fn wav(&self) -> Vec<u8> {
        wav::bytes(self.rate_hz, &self.channels)
    }

    /// How many samples each channel has.
    #[expect(clippy::len_without_is_empty, reason = "test music is never empty")]
    pub fn len(&self) -> usize {
        self.channels[0].len()
    }

    /// Writes the music to `path`. WAV is written directly, and any other format by ffmpeg with these `options`.
    pub fn save(&self, path: &Path, options: &[&str]) {
        if path.extension().is_some_and(|extension| extension == "wav") {
            fs::write(path, self.wav()).unwrap();
            return;
        }
        require("ffmpeg");
        let source = path.with_extension("source.wav");
        fs::write(&source, self.wav()).unwrap();
        let mut command = Command::new("ffmpeg");
        command
            .args(["-nostdin", "-v", "error", "-y", "-i"])
            .arg(&source);
        crate::run(command.args(options).arg(path));
        fs::remove_file(&source).unwrap();
    }
}

/// The channels of any file at 48 kHz, decoded by ffmpeg.
pub fn decoded_by_ffmpeg(path: &Path, channels: usize) -> Vec<Vec<f32>> {
    require("ffmpeg");
    let mut command = Command::new("ffmpeg");
    command.args(["-nostdin", "-v", "error", "-i"]).arg(path);
    let output = crate::run(command.args(["-f", "f32le", "-ar", "48000", "-"]));
    let samples: Vec<f32> = output
        .stdout
        .as_chunks::<4>()
        .0
        .iter()
        .map(|bytes| f32::from_le_bytes(*bytes))
        .collect();
    let channel = |side: usize| samples[side..].iter().step_by(channels).copied().collect();
    (0..channels).map(channel).collect()
}
