//! Recognition of file headers in a pipe.
//!
//! A header that is played as samples is loud noise, and samples that are given to a decoder are lost. Raw PCM can hold any bytes, so
//! short signatures need further evidence.

use crate::sources::live::sample_format::SampleFormat;

/// The length of the name, size and type with which a WAV or AIFF file begins. It is enough for every other header, too.
pub(super) const CHUNK_HEADER_BYTES: usize = 12;
/// Lengths outside this range are the placeholders of programs that do not know how much they will write.
const REAL_LENGTHS: std::ops::Range<u32> = 128..0x7F00_0000;
/// MP3 or ADTS frames that must follow each other.
const FRAMES: usize = 4;
/// The shortest ADTS frame.
const MIN_FRAME_BYTES: usize = 8;

/// What the first bytes of a stream say about MP3 and ADTS.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Frames {
    Yes,
    No,
    /// The answer needs this many bytes in total.
    Needs(usize),
}

/// Whether `head` begins with the signature of a file format.
pub(super) fn has_magic(head: &[u8]) -> bool {
    const MAGIC: [&[u8]; 8] = [
        b"RIFF",
        b"RF64",
        b"FORM",
        b"caff",
        b".snd",
        b"OggS",
        b"fLaC",
        b"\x1A\x45\xDF\xA3",
    ];
    MAGIC.iter().any(|magic| head.starts_with(magic))
        || matches!(head, [b'I', b'D', b'3', 2..=4, 0, ..])
        || head.get(4..8) == Some(b"ftyp")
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
        (pattern.iter().zip(bytes)).all(|(wanted, byte)| *wanted == b'?' || wanted == byte)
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

/// Whether `head` is MP3 or ADTS rather than samples in `format`. If the stream `has_ended`, two frames are enough.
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
    match is_smooth(&head[..at.min(head.len())], format) {
        true => Frames::No,
        false => Frames::Yes,
    }
}

/// The length of the MP3 or ADTS frame that starts with these bytes. MP1 and MP2 are left out: near silence has their sync words.
fn frame_bytes(header: &[u8]) -> Option<usize> {
    const MPEG_1_KBPS: [usize; 14] = [
        32, 40, 48, 56, 64, 80, 96, 112, 128, 160, 192, 224, 256, 320,
    ];
    const MPEG_2_KBPS: [usize; 14] = [8, 16, 24, 32, 40, 48, 56, 64, 80, 96, 112, 128, 144, 160];
    let &[0xFF, kind, a, b, c, d, ..] = header else {
        return None;
    };
    let [a, b, c, d] = [a, b, c, d].map(usize::from);
    let (kbps, samples, rate_divisor) = match kind & 0xFE {
        0xF0 | 0xF8 => {
            let (rate_index, length) = (a >> 2 & 0x0F, (b & 3) << 11 | c << 3 | d >> 5);
            return (rate_index < 13 && length >= MIN_FRAME_BYTES).then_some(length);
        }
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
    (samples.windows(5)).all(|x| (x[0] - 2.0 * x[2] + x[4]).abs() <= peak / 2.0)
}
