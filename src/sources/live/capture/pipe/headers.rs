//! Recognition of file headers in a pipe.
//!
//! A header that is played as samples is loud noise, and samples that are given to a decoder are lost. Raw PCM can hold any bytes, so
//! short signatures need further evidence.

use crate::sources::live::sample_format::SampleFormat;

/// The length of the name, size and type with which a WAV or AIFF file begins. It is enough for every other header, too.
pub(super) const CHUNK_HEADER_BYTES: usize = 12;
/// Lengths outside this range are the placeholders of programs that do not know how much they will write.
const REAL_LENGTHS: std::ops::Range<u32> = 128..0x7F00_0000;
/// The number of consecutive compressed frames that identify a stream.
const FRAMES: usize = 4;
/// No frame is longer, so a stream that begins inside one has a header within this distance.
pub(super) const MAX_FRAME_BYTES: usize = 4_096;
/// The shortest ADTS frame.
const MIN_FRAME_BYTES: usize = 8;

/// What the first bytes of a stream say about compressed frames.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Frames {
    Yes,
    No,
    /// The answer needs this many bytes in total.
    Needs(usize),
}

/// Whether `bytes` match the beginning of a WAV or AIFF file, as far as they go.
pub(super) fn may_begin_file(bytes: &[u8]) -> bool {
    const PATTERNS: [&[u8; CHUNK_HEADER_BYTES]; 4] = [
        b"RIFF????WAVE",
        b"RF64????WAVE",
        b"FORM????AIFF",
        b"FORM????AIFC",
    ];
    let matches = |pattern: &&[u8; CHUNK_HEADER_BYTES]| {
        pattern
            .iter()
            .zip(bytes)
            .all(|(wanted, byte)| *wanted == b'?' || wanted == byte)
    };
    matches!(bytes, [b'R' | b'F', ..]) && PATTERNS.iter().any(matches)
}

/// The length in bytes of the WAV or AIFF file that begins with `head`, if it declares one.
pub(super) fn declared_length(head: &[u8]) -> Option<usize> {
    let size = match *head {
        [b'R', b'I', b'F', b'F', a, b, c, d, ..] => u32::from_le_bytes([a, b, c, d]),
        [b'F', b'O', b'R', b'M', a, b, c, d, ..] => u32::from_be_bytes([a, b, c, d]),
        _ => return None,
    };
    REAL_LENGTHS.contains(&size).then(|| size as usize + 8)
}

/// Whether `head` is MP2, MP3, ADTS or AC-3 rather than samples in `format`. If the stream `has_ended`, two frames are enough.
///
/// Ordinary sample values can look like a frame header, and a steady tone can repeat them at just the right distance. So several frames
/// must follow each other, and the bytes must not be a smooth waveform.
pub(super) fn has_frames(head: &[u8], format: SampleFormat, has_ended: bool) -> Frames {
    let mut at = 0;
    for frames in 0..FRAMES {
        let Some(header) = head.get(at..at + MIN_FRAME_BYTES) else {
            match (has_ended, frames) {
                (false, _) => return Frames::Needs(at + MIN_FRAME_BYTES),
                (true, 0 | 1) => return Frames::No,
                (true, _) => break,
            }
        };
        match frame_bytes(header).filter(|_| header[1] == head[1]) {
            Some(length) => at += length,
            None => return Frames::No,
        }
    }
    if is_smooth(&head[..at.min(head.len())], format) {
        Frames::No
    } else {
        Frames::Yes
    }
}

/// Whether the bytes, played as 16-bit samples, would be loud noise on both sides, as compressed data is.
pub(super) fn is_loud_noise(bytes: &[u8]) -> bool {
    let samples: Vec<f32> = SampleFormat::S16.decode(bytes).collect();
    [0, 1].into_iter().all(|side| {
        let steps = samples.windows(3).skip(side).step_by(2);
        // The mean step of random samples is 0.67.
        steps.map(|x| (x[0] - x[2]).abs()).sum::<f32>() > 0.3 * (samples.len() / 2) as f32
    })
}

/// The length of the AC-3 or E-AC-3 frame that starts with these bytes (ATSC A/52, 5.4.1 and E.2.3.1).
fn ac3_frame_bytes(header: &[u8]) -> Option<usize> {
    const KBPS: [usize; 19] = [
        32, 40, 48, 56, 64, 80, 96, 112, 128, 160, 192, 224, 256, 320, 384, 448, 512, 576, 640,
    ];
    let &[0x0B, 0x77, a, b, code, version, ..] = header else {
        return None;
    };
    let [a, b, code] = [a, b, code].map(usize::from);
    let words = match version >> 3 {
        ..=10 => {
            let rate = *[48_000, 44_100, 32_000].get(code >> 6)?;
            KBPS.get(code >> 1 & 0x1F)? * 96_000 / rate + (code & usize::from(rate == 44_100))
        }
        11..=16 => ((a & 7) << 8 | b) + 1,
        _ => return None,
    };
    Some(2 * words).filter(|bytes| *bytes >= MIN_FRAME_BYTES)
}

/// The length of the frame that starts with these bytes. MP1 is left out, because nearly silent PCM contains its sync word.
fn frame_bytes(header: &[u8]) -> Option<usize> {
    const MP2_KBPS: [usize; 14] = [
        32, 48, 56, 64, 80, 96, 112, 128, 160, 192, 224, 256, 320, 384,
    ];
    const MPEG_1_KBPS: [usize; 14] = [
        32, 40, 48, 56, 64, 80, 96, 112, 128, 160, 192, 224, 256, 320,
    ];
    const MPEG_2_KBPS: [usize; 14] = [8, 16, 24, 32, 40, 48, 56, 64, 80, 96, 112, 128, 144, 160];
    let &[0xFF, kind, a, b, c, d, ..] = header else {
        return ac3_frame_bytes(header);
    };
    let [a, b, c, d] = [a, b, c, d].map(usize::from);
    let (kbps, samples, rate_divisor) = match kind & 0xFE {
        0xF0 | 0xF8 => {
            let rate_index = a >> 2 & 0x0F;
            let length = (b & 3) << 11 | c << 3 | d >> 5;
            return (rate_index < 13 && length >= MIN_FRAME_BYTES).then_some(length);
        }
        0xFC => (MP2_KBPS, 1_152, 1),
        0xF4 => (MPEG_2_KBPS, 1_152, 2),
        0xFA => (MPEG_1_KBPS, 1_152, 1),
        0xF2 => (MPEG_2_KBPS, 576, 2),
        0xE2 => (MPEG_2_KBPS, 576, 4),
        _ => return None,
    };
    let rate = [44_100, 48_000, 32_000].get(a >> 2 & 3)? / rate_divisor;
    let padding = a >> 1 & 1;
    Some(samples / 8 * 1_000 * kbps.get((a >> 4).checked_sub(1)?)? / rate + padding)
}

/// Whether no second difference within a channel exceeds half the peak, as with tones up to 5 kHz.
///
/// Compressed data is random, and in a silent frame the header stands out from the padding. Both exceed the peak itself.
fn is_smooth(bytes: &[u8], format: SampleFormat) -> bool {
    let samples: Vec<f32> = format.decode(bytes).collect();
    let peak = samples.iter().fold(0.0, |peak, x| x.abs().max(peak));
    samples
        .windows(5)
        .all(|x| (x[0] - 2.0 * x[2] + x[4]).abs() <= peak / 2.0)
}
