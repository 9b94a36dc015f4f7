//! Test tones as interleaved 16-bit samples, and checks of recordings that may still be growing.

use std::fs;
use std::path::Path;

/// The number of frames that encode `samples` samples at 48 kHz, including the flushed look-ahead of 312 samples.
pub fn frames_of(samples: usize) -> usize {
    if samples < 960 {
        1
    } else {
        (samples + 312).div_ceil(960)
    }
}

/// An interleaved stereo tone at half scale and 48 kHz. The right channel is an octave higher, so that swapped channels are detected.
pub fn tone(ms: usize, hz: f64) -> Vec<i16> {
    (0..ms * 48)
        .flat_map(|i| {
            let phase = i as f64 / 48_000.0 * hz * std::f64::consts::TAU;
            [
                (phase.sin() * 16_000.0) as i16,
                ((2.0 * phase).sin() * 16_000.0) as i16,
            ]
        })
        .collect()
}

/// A stereo 16-bit WAV file with the tags of a LIST INFO chunk.
pub fn wav(rate: u32, samples: &[i16], tags: &[(&[u8; 4], &[u8])]) -> Vec<u8> {
    let mut body = Vec::new();
    body.extend(b"WAVEfmt ");
    body.extend(16u32.to_le_bytes());
    body.extend(1u16.to_le_bytes());
    body.extend(2u16.to_le_bytes());
    body.extend(rate.to_le_bytes());
    body.extend(rate.wrapping_mul(4).to_le_bytes());
    body.extend(4u16.to_le_bytes());
    body.extend(16u16.to_le_bytes());
    if !tags.is_empty() {
        let mut list = b"INFO".to_vec();
        for (id, text) in tags {
            list.extend(*id);
            list.extend((text.len() as u32 + 1).to_le_bytes());
            list.extend(*text);
            list.resize((list.len() + 2) & !1, 0);
        }
        body.extend(b"LIST");
        body.extend((list.len() as u32).to_le_bytes());
        body.extend(list);
    }
    body.extend(b"data");
    body.extend((samples.len() as u32 * 2).to_le_bytes());
    for sample in samples {
        body.extend(sample.to_le_bytes());
    }
    let mut file = b"RIFF".to_vec();
    file.extend((body.len() as u32).to_le_bytes());
    file.extend(body);
    file
}

/// Reads the samples of a recording by lanradio. Panics unless it is 48 kHz 16-bit stereo in whole blocks, and the sizes in the header fit
/// in the file. They may be smaller, because the data are written before the sizes.
#[track_caller]
pub fn read_wav(path: &Path) -> Vec<i16> {
    let bytes = fs::read(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    match parse_wav(&bytes) {
        Ok(samples) => samples,
        Err(fault) => panic!("{} is no valid WAV file: {fault}", path.display()),
    }
}

/// Like [`read_wav`], for a file in memory. Returns what is wrong with it instead of panicking.
pub fn parse_wav(bytes: &[u8]) -> Result<Vec<i16>, String> {
    let u32_at = |at: usize| -> Result<usize, String> {
        let raw = bytes
            .get(at..at + 4)
            .ok_or(format!("ends before byte {at}"))?;
        Ok(u32::from_le_bytes(raw.try_into().unwrap()) as usize)
    };
    if bytes.get(..4) != Some(b"RIFF") || bytes.get(8..12) != Some(b"WAVE") {
        return Err("no RIFF WAVE header".into());
    }
    let riff = u32_at(4)? + 8;
    if riff > bytes.len() {
        return Err(format!("RIFF size {riff} in {} bytes", bytes.len()));
    }
    let mut at = 12;
    let mut format_seen = false;
    loop {
        let (id, size) = (&bytes[at..at + 4], u32_at(at + 4)?);
        at += 8;
        match id {
            b"fmt " => {
                let expected = [1, 0, 2, 0, 0x80, 0xBB, 0, 0, 0, 0xEE, 2, 0, 4, 0, 16, 0];
                if bytes[at..at + 16] != expected {
                    return Err(format!("format {:?}", &bytes[at..at + 16]));
                }
                format_seen = true;
            }
            b"data" => {
                if !format_seen || size % 3840 != 0 || at + size > bytes.len() {
                    return Err(format!("data of {size} bytes at {at} in {}", bytes.len()));
                }
                // The two sizes are written separately, so the RIFF size may lag behind by the block just written.
                let samples = bytes[at..at + size].as_chunks::<2>().0.iter();
                return Ok(samples.map(|bytes| i16::from_le_bytes(*bytes)).collect());
            }
            _ => {}
        }
        at += size + size % 2;
    }
}

/// The samples of raw s16le sound.
pub fn raw_samples(bytes: &[u8]) -> Vec<i16> {
    bytes
        .as_chunks::<2>()
        .0
        .iter()
        .map(|bytes| i16::from_le_bytes(*bytes))
        .collect()
}

/// Counts the 960-sample stereo blocks in interleaved samples. Panics on a partial block.
#[track_caller]
pub fn blocks(samples: &[i16]) -> usize {
    assert_eq!(samples.len() % 1920, 0, "not whole blocks");
    samples.len() / 1920
}

/// The amplitude at `hz` in the left channel of `samples` (Goertzel).
pub fn strength(samples: &[i16], hz: f64) -> f64 {
    let step = hz / 48_000.0 * std::f64::consts::TAU;
    let (mut re, mut im) = (0.0, 0.0);
    for (i, frame) in samples.as_chunks::<2>().0.iter().enumerate() {
        re += f64::from(frame[0]) * (step * i as f64).cos();
        im += f64::from(frame[0]) * (step * i as f64).sin();
    }
    2.0 * f64::hypot(re, im) / (samples.len() / 2).max(1) as f64
}
