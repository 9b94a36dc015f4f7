//! Sample formats of WAV and AIFF files, parsed from their different headers.

use symphonia::core::audio::{Channels, Position};
use symphonia::core::codecs::audio::AudioCodecId;
use symphonia::core::codecs::audio::well_known::*;
use symphonia::core::errors::{Result, decode_error, unsupported_error};

use super::super::format_hints::wave_codec;

/// The sample format that a file declares.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Coding {
    pub(super) codec: AudioCodecId,
    /// In Hz.
    pub(super) rate: u32,
    pub(super) channels: Channels,
    pub(super) blocks: Blocks,
}

/// The layout of the samples in the file: singly, or in compressed blocks. Neither number is 0.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Blocks {
    /// The length of a block, all channels together.
    pub(super) bytes: u64,
    /// Samples per channel in a block.
    pub(super) samples: u64,
}

/// A block of one sample of each channel.
fn plain(bytes: u16, channels: u16) -> Blocks {
    Blocks {
        bytes: u64::from(bytes) * u64::from(channels),
        samples: 1,
    }
}

/// Apple's ADPCM.
fn quicktime(channels: u16) -> Blocks {
    Blocks {
        bytes: 34 * u64::from(channels),
        samples: 64,
    }
}

/// The bytes that follow the two-byte format tag in a subformat GUID (ksmedia.h).
const GUID: &[u8] = b"\0\0\0\0\x10\0\x80\0\0\xAA\0\x38\x9B\x71";
/// The bytes that follow the format tag in an ambisonic subformat GUID.
const AMBISONIC_GUID: &[u8] = b"\0\0\x21\x07\xD3\x11\x86\x44\xC8\xC1\xCA\0\0\0";

impl Coding {
    /// Parses the `fmt ` chunk of a WAV file (mmreg.h).
    ///
    /// # Errors
    /// `Unsupported` with the codec's name, or a decode error for an invalid header.
    pub(super) fn of_wave(format: &[u8]) -> Result<Coding> {
        let number = |at: usize| {
            let bytes = format.get(at..at + 2).unwrap_or_default();
            bytes
                .first_chunk()
                .map_or(0, |bytes| u16::from_le_bytes(*bytes))
        };
        let mut tag = number(0);
        let count = number(2);
        let block = number(12);
        let bits = number(14);
        let rate = u32::from(number(4)) | u32::from(number(6)) << 16;
        let mut channels = Channels::Discrete(count);
        if tag == 0xFFFE {
            let mask = u32::from(number(20)) | u32::from(number(22)) << 16;
            let positions = Position::from_wave_channel_mask(mask);
            let positions = positions.filter(|_| mask.count_ones() == u32::from(count));
            channels = positions.map_or(channels, Channels::Positioned);
            tag = match format.get(26..40) {
                Some(GUID) => number(24),
                Some(AMBISONIC_GUID) => {
                    if count == 4 {
                        channels = Channels::Ambisonic(1);
                    }
                    number(24)
                }
                _ => return unsupported_error("a WAV file with an unknown codec"),
            };
        }
        if count == 0 || format.len() < 16 {
            return decode_error("the header specifies no channels");
        }
        let bytes = match bits {
            0 => block / count,
            bits => bits.div_ceil(8),
        };
        // An ADPCM block starts with a header that holds each channel's first samples. The other samples have four bits each.
        let packed = |header: u16, first: u64| {
            let rest = u64::from(block).checked_sub(u64::from(header) * u64::from(count));
            let samples = rest.map(|rest| rest * 2 / u64::from(count) + first);
            samples.map(|samples| Blocks {
                bytes: u64::from(block),
                samples,
            })
        };
        let (codec, blocks) = match (tag, bytes) {
            (1, 1) => (CODEC_ID_PCM_U8, Some(plain(1, count))),
            (1, 2) => (CODEC_ID_PCM_S16LE, Some(plain(2, count))),
            // 24 bits in four bytes are an old editor's own float format.
            (1, 3) if block != count.saturating_mul(4) => {
                (CODEC_ID_PCM_S24LE, Some(plain(3, count)))
            }
            (1, 4) => (CODEC_ID_PCM_S32LE, Some(plain(4, count))),
            (3, 4) => (CODEC_ID_PCM_F32LE, Some(plain(4, count))),
            (3, 8) => (CODEC_ID_PCM_F64LE, Some(plain(8, count))),
            (6, _) => (CODEC_ID_PCM_ALAW, Some(plain(1, count))),
            (7, _) => (CODEC_ID_PCM_MULAW, Some(plain(1, count))),
            (2, _) => (CODEC_ID_ADPCM_MS, packed(7, 2)),
            (0x11, _) => (CODEC_ID_ADPCM_IMA_WAV, packed(4, 1)),
            _ => return unsupported_error(wave_codec(tag).unwrap_or("unsupported sample width")),
        };
        match blocks {
            Some(blocks) => Ok(Coding {
                codec,
                rate,
                channels,
                blocks,
            }),
            None => decode_error("the block size in the header is too small"),
        }
    }

    /// Parses the `COMM` chunk of an AIFF file. In the compressed variant, AIFC, the chunk ends with the codec's name.
    ///
    /// # Errors
    /// `Unsupported` for an unknown codec, or a decode error for an invalid header.
    pub(super) fn of_aiff(common: &[u8], compressed: bool) -> Result<Coding> {
        let Some((&[c0, c1, _, _, _, _, b0, b1], rest)) = common.split_first_chunk() else {
            return decode_error("the header is too short");
        };
        let count = u16::from_be_bytes([c0, c1]);
        let bits = u16::from_be_bytes([b0, b1]);
        let Some(rate) = rest.first_chunk().map(|rate| extended(*rate)) else {
            return decode_error("the header is too short");
        };
        if count == 0 {
            return decode_error("the header specifies no channels");
        }
        let name = rest.get(10..14).filter(|_| compressed).unwrap_or(b"NONE");
        let (codec, blocks) = match (&name.to_ascii_lowercase()[..], bits.div_ceil(8)) {
            (b"none" | b"twos" | b"sowt", 1) => (CODEC_ID_PCM_S8, plain(1, count)),
            (b"none" | b"twos", 2) => (CODEC_ID_PCM_S16BE, plain(2, count)),
            (b"none" | b"twos", 3) | (b"in24", _) => (CODEC_ID_PCM_S24BE, plain(3, count)),
            (b"none" | b"twos", 4) | (b"in32", _) => (CODEC_ID_PCM_S32BE, plain(4, count)),
            (b"sowt", 2) => (CODEC_ID_PCM_S16LE, plain(2, count)),
            (b"sowt", 3) | (b"42ni", _) => (CODEC_ID_PCM_S24LE, plain(3, count)),
            (b"sowt", 4) | (b"23ni", _) => (CODEC_ID_PCM_S32LE, plain(4, count)),
            (b"raw ", _) => (CODEC_ID_PCM_U8, plain(1, count)),
            (b"fl32", _) => (CODEC_ID_PCM_F32BE, plain(4, count)),
            (b"fl64", _) => (CODEC_ID_PCM_F64BE, plain(8, count)),
            (b"alaw", _) => (CODEC_ID_PCM_ALAW, plain(1, count)),
            (b"ulaw", _) => (CODEC_ID_PCM_MULAW, plain(1, count)),
            (b"ima4", _) => (CODEC_ID_ADPCM_IMA_QT, quicktime(count)),
            _ => return unsupported_error("an AIFF file with an unknown codec"),
        };
        let channels = Channels::Discrete(count);
        Ok(Coding {
            codec,
            rate,
            channels,
            blocks,
        })
    }

    /// Parses the `desc` chunk of a CAF file. Returns `None` if other chunks are needed too, as for packets of variable size or the layout
    /// of more than two channels.
    pub(super) fn of_caf(description: &[u8]) -> Option<Coding> {
        let word = |at: usize| Some(u32::from_be_bytes(*description.get(at..)?.first_chunk()?));
        let rate = f64::from_be_bytes(*description.first_chunk()?);
        let count = u16::try_from(word(24)?).ok()?;
        let (is_float, is_little) = (word(12)? & 1 != 0, word(12)? & 2 != 0);
        let (codec, blocks) = match (description.get(8..12)?, word(28)?, is_float, is_little) {
            (b"lpcm", 8, false, _) => (CODEC_ID_PCM_S8, plain(1, count)),
            (b"lpcm", 16, false, true) => (CODEC_ID_PCM_S16LE, plain(2, count)),
            (b"lpcm", 16, false, false) => (CODEC_ID_PCM_S16BE, plain(2, count)),
            (b"lpcm", 24, false, true) => (CODEC_ID_PCM_S24LE, plain(3, count)),
            (b"lpcm", 24, false, false) => (CODEC_ID_PCM_S24BE, plain(3, count)),
            (b"lpcm", 32, false, true) => (CODEC_ID_PCM_S32LE, plain(4, count)),
            (b"lpcm", 32, false, false) => (CODEC_ID_PCM_S32BE, plain(4, count)),
            (b"lpcm", 32, true, true) => (CODEC_ID_PCM_F32LE, plain(4, count)),
            (b"lpcm", 32, true, false) => (CODEC_ID_PCM_F32BE, plain(4, count)),
            (b"lpcm", 64, true, true) => (CODEC_ID_PCM_F64LE, plain(8, count)),
            (b"lpcm", 64, true, false) => (CODEC_ID_PCM_F64BE, plain(8, count)),
            (b"alaw", ..) => (CODEC_ID_PCM_ALAW, plain(1, count)),
            (b"ulaw", ..) => (CODEC_ID_PCM_MULAW, plain(1, count)),
            (b"ima4", ..) => (CODEC_ID_ADPCM_IMA_QT, quicktime(count)),
            _ => return None,
        };
        let is_simple = matches!(count, 1 | 2) && u64::from(word(16)?) == blocks.bytes;
        is_simple.then_some(Coding {
            codec,
            rate: rate as u32,
            channels: Channels::Discrete(count),
            blocks,
        })
    }
}

/// Converts an 80-bit extended float to an integer. Returns 0 if it is out of range for a sample rate.
fn extended(bytes: [u8; 10]) -> u32 {
    let [e0, e1, mantissa @ ..] = bytes;
    let shift = (16_383 + 63u32).checked_sub(u32::from(u16::from_be_bytes([e0, e1])));
    let value = shift.and_then(|shift| u64::from_be_bytes(mantissa).checked_shr(shift));
    value
        .and_then(|value| u32::try_from(value).ok())
        .unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn headers_that_make_no_sense_are_errors() {
        // PCM, 2 channels, 48 kHz, 16 bits.
        let good = b"\x01\0\x02\0\x80\xBB\0\0\0\xEE\x02\0\x04\0\x10\0";
        let coding = Coding::of_wave(good).expect("a usual header");
        assert_eq!((coding.codec, coding.rate), (CODEC_ID_PCM_S16LE, 48_000));
        assert_eq!(
            coding.blocks,
            Blocks {
                bytes: 4,
                samples: 1
            }
        );
        for length in 0..good.len() {
            assert!(Coding::of_wave(&good[..length]).is_err(), "{length} bytes");
        }
        for (at, value) in [(0, 0x99), (2, 0), (14, 200)] {
            let mut bad = good.to_vec();
            bad[at] = value;
            assert!(Coding::of_wave(&bad).is_err(), "{value} at {at}");
        }
        assert!(Coding::of_wave(b"\x01\0\x02\0\x80\xBB\0\0\0\xEE\x02\0\x08\0\x18\0").is_err());
        // An ADPCM block of four bytes has no room for its header.
        assert!(Coding::of_wave(b"\x02\0\x02\0\x80\xBB\0\0\0\xEE\x02\0\x04\0\x04\0").is_err());
        assert!(Coding::of_aiff(&[0; 17], false).is_err());
        assert!(Coding::of_aiff(&[0; 18], false).is_err());
    }

    #[test]
    fn rates_are_read_from_80_bits() {
        let table: &[(&[u8; 10], u32)] = &[
            (b"\x40\x0E\xAC\x44\0\0\0\0\0\0", 44_100),
            (b"\x40\x0E\xBB\x80\0\0\0\0\0\0", 48_000),
            (b"\x40\x0B\xFA\0\0\0\0\0\0\0", 8_000),
            (&[0; 10], 0),
            (&[0xFF; 10], 0),
        ];
        for (bytes, rate) in table {
            assert_eq!(extended(**bytes), *rate, "{bytes:02x?}");
        }
    }
}
