//! Detection of AAC profiles.
//!
//! symphonia 0.6 decodes only mono and stereo AAC-LC. This module recognises and names the other profiles.
//!
//! HE-AAC needs care. It is AAC-LC at half the sample rate plus side data for the treble (SBR), and a decoder that ignores the side data
//! plays it muffled without reporting an error. The configuration may signal SBR explicitly, in an extension that old decoders do not read,
//! or not at all. In ADTS, which has no configuration, and in MP4 or Matroska files made from ADTS, only the frames reveal it.

use symphonia::core::audio::Channels;
use symphonia::core::codecs::audio::AudioCodecParameters;
use symphonia::core::codecs::audio::well_known::CODEC_ID_AAC;

const OBJECT_MAIN: u32 = 1;
const OBJECT_LC: u32 = 2;
const OBJECT_SSR: u32 = 3;
const OBJECT_LTP: u32 = 4;
const OBJECT_SBR: u32 = 5;
const OBJECT_LD: u32 = 23;
const OBJECT_PS: u32 = 29;
const OBJECT_ALS: u32 = 36;
const OBJECT_ELD: u32 = 39;
const OBJECT_USAC: u32 = 42;

/// The minimum number of frames needed for a verdict, and the maximum that are examined.
const JUDGED_FRAMES: std::ops::RangeInclusive<usize> = 4..=16;

/// The name of the track's AAC profile, if it cannot be decoded.
pub(super) fn unsupported(params: &AudioCodecParameters) -> Option<String> {
    let Some(config) = params.extra_data.as_deref().and_then(Config::read) else {
        let channels = params.channels.as_ref().map_or(0, Channels::count);
        return (channels > 2).then(|| with_channels(channels));
    };
    let name = match config {
        Config { ps: true, .. } => "HE-AAC v2",
        Config { sbr: true, .. } => "HE-AAC",
        Config { object, .. } if object != OBJECT_LC => match object {
            OBJECT_MAIN => "AAC Main",
            OBJECT_SSR => "AAC SSR",
            OBJECT_LTP => "AAC LTP",
            OBJECT_LD => "AAC-LD",
            OBJECT_ELD => "AAC-ELD",
            OBJECT_ALS => "MPEG-4 ALS",
            OBJECT_USAC => "xHE-AAC",
            _ => return None,
        },
        Config { channels: 3.., .. } => return Some(with_channels(config.channels)),
        _ => return None,
    };
    Some(name.to_owned())
}

/// True if a track may be HE-AAC although [`FirstFrames`] finds no SBR data, which padding can hide. Its core then has at most 24 kHz, and
/// its configuration does not rule SBR out.
pub(super) fn may_hide_sbr(params: &AudioCodecParameters) -> bool {
    let config = params.extra_data.as_deref().and_then(Config::read);
    params.codec == CODEC_ID_AAC
        && params.sample_rate.is_some_and(|rate| rate <= 24_000)
        && !config.is_some_and(|config| config.has_extension)
}

/// Reduces the configuration to what an AAC-LC decoder needs. symphonia 0.6 rejects configurations that declare a core coder, as one
/// audiobook shop's files do, and those whose channels are declared elsewhere.
pub(super) fn simplify(params: &mut AudioCodecParameters) {
    let Some(config) = &params.extra_data else {
        return;
    };
    // Object type (5 bits), rate index (4 bits, plus 24 for an explicit rate), channels (4 bits) and three flags.
    let has_explicit_rate = bits_at(config, 5, 4) == Some(15);
    let length = if has_explicit_rate { 5 } else { 2 };
    let Some(mut plain) = config.get(..length).map(<[u8]>::to_vec) else {
        return;
    };
    let last = &mut plain[length - 1];
    // Keep only the first flag, which gives the frame length.
    *last &= 0b1111_1100;
    if *last & 0b0111_1000 == 0 {
        let channels = params.channels.as_ref().map_or(0, Channels::count);
        *last |= (channels.min(2) as u8) << 3;
    }
    params.extra_data = Some(plain.into());
}

fn with_channels(count: usize) -> String {
    format!("AAC with {count} channels")
}

/// An AudioSpecificConfig (ISO 14496-3, 1.6.2.1), as far as it matters here.
#[derive(Clone, Copy, Debug, PartialEq)]
struct Config {
    object: u32,
    /// 0 if the channels are declared in the stream.
    channels: usize,
    sbr: bool,
    ps: bool,
    /// True if an extension states whether there is SBR.
    has_extension: bool,
}

impl Config {
    fn read(bytes: &[u8]) -> Option<Config> {
        let mut bits = Bits { bytes, at: 0 };
        let mut object = bits.object()?;
        bits.rate()?;
        let channels = match bits.take(4)? {
            7 | 12 | 14 => 8,
            11 => 7,
            count => count as usize,
        };
        let ps = object == OBJECT_PS;
        let sbr = ps || object == OBJECT_SBR;
        if sbr {
            bits.rate()?;
            object = bits.object()?;
        }
        let mut config = Config {
            object,
            channels,
            sbr,
            ps,
            has_extension: false,
        };
        if object == OBJECT_LC && !sbr {
            // SBR is not signalled explicitly, but an extension may still declare it.
            let _ = config.read_extension(&mut bits);
        }
        Some(config)
    }

    /// Reads the extension that old decoders ignore (1.6.6.2, backward compatible signalling).
    fn read_extension(&mut self, bits: &mut Bits<'_>) -> Option<()> {
        bits.take(1)?;
        if bits.take(1)? == 1 {
            bits.take(14)?;
        }
        bits.take(1)?;
        if bits.take(11)? == 0x2B7 && bits.object()? == OBJECT_SBR {
            self.sbr = bits.take(1)? == 1;
            self.has_extension = true;
            bits.rate()?;
            self.ps = self.sbr && bits.take(11)? == 0x548 && bits.take(1)? == 1;
        }
        Some(())
    }
}

/// A bit reader, most significant bit first.
struct Bits<'a> {
    bytes: &'a [u8],
    at: usize,
}

impl Bits<'_> {
    fn take(&mut self, count: usize) -> Option<u32> {
        let value = bits_at(self.bytes, self.at, count)?;
        self.at += count;
        Some(value)
    }

    fn object(&mut self) -> Option<u32> {
        match self.take(5)? {
            31 => Some(32 + self.take(6)?),
            object => Some(object),
        }
    }

    fn rate(&mut self) -> Option<()> {
        if self.take(4)? == 15 {
            self.take(24)?;
        }
        Some(())
    }
}

fn bits_at(bytes: &[u8], at: usize, count: usize) -> Option<u32> {
    let mut value = 0;
    for at in at..at + count {
        let byte = u32::from(*bytes.get(at / 8)?);
        value = value << 1 | byte >> (7 - at % 8) & 1;
    }
    Some(value)
}

/// Detects HE-AAC from a track's first frames, which end in SBR data. One plain frame in fifty matches by accident, so three quarters of
/// the frames must match.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct FirstFrames {
    examined: usize,
    with_sbr: usize,
}

impl FirstFrames {
    /// Examines the next frame, and returns true if more are needed. Plain AAC is recognised after a few, so a pipe need not wait.
    pub(super) fn examine(&mut self, payload: &[u8]) -> bool {
        self.examined += 1;
        self.with_sbr += usize::from(ends_in_sbr(payload));
        let most = *JUDGED_FRAMES.end();
        let left = most.saturating_sub(self.examined);
        left > 0 && 4 * (self.with_sbr + left) >= 3 * most
    }

    /// True if the frames examined so far are HE-AAC.
    pub(super) fn are_he_aac(self) -> bool {
        self.examined >= *JUDGED_FRAMES.start() && 4 * self.with_sbr >= 3 * self.examined
    }
}

/// Whether the last element before the end mark is a fill element with SBR data (ISO 14496-3, 4.4.2.7).
fn ends_in_sbr(payload: &[u8]) -> bool {
    const END: u32 = 0b111;
    const FILL: u32 = 0b110;
    let Some(last) = payload.iter().rposition(|byte| *byte != 0) else {
        return false;
    };
    // The end mark's last bit is the last one that is set.
    let bits = 8 * (last + 1) - payload[last].trailing_zeros() as usize;
    let Some(end) = bits.checked_sub(3) else {
        return false;
    };
    if bits_at(payload, end, 3) != Some(END) {
        return false;
    }
    let is_sbr_fill = |count: usize| {
        let escape = if count < 15 { 0 } else { 8 };
        let start = end.checked_sub(8 * count + escape + 7)?;
        let declared = match bits_at(payload, start + 3, 4)? {
            15 => 14 + bits_at(payload, start + 7, 8)? as usize,
            count => count as usize,
        };
        let kind = bits_at(payload, end - 8 * count, 4)?;
        (bits_at(payload, start, 3)? == FILL && declared == count && matches!(kind, 0xD | 0xE))
            .then_some(())
    };
    (1..=269).any(|count| is_sbr_fill(count).is_some())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn named(config: &[u8]) -> Option<String> {
        let mut params = AudioCodecParameters::new();
        params.with_extra_data(config.into());
        unsupported(&params)
    }

    #[test]
    fn configurations_have_names() {
        let table: &[(&[u8], Option<&str>)] = &[
            // AAC-LC at 44.1 kHz: stereo, mono, and with an extension that signals the absence of SBR.
            (&[0x12, 0x10], None),
            (&[0x12, 0x08], None),
            (&[0x12, 0x10, 0x56, 0xE5, 0x00], None),
            (&[0x12, 0x30], Some("AAC with 6 channels")),
            (&[0x12, 0x38], Some("AAC with 8 channels")),
            // SBR from 24 to 48 kHz, signalled hierarchically and in a backward-compatible extension; then with parametric stereo.
            (&[0x2B, 0x11, 0x88, 0x00], Some("HE-AAC")),
            (&[0x13, 0x10, 0x56, 0xE5, 0x98], Some("HE-AAC")),
            (&[0xEB, 0x09, 0x88, 0x00], Some("HE-AAC v2")),
            (
                &[0x13, 0x08, 0x56, 0xE5, 0x9D, 0x48, 0x80],
                Some("HE-AAC v2"),
            ),
            (&[0x0A, 0x10], Some("AAC Main")),
            (&[0x22, 0x10], Some("AAC LTP")),
            (&[0xF8, 0xE8, 0x50, 0x00], Some("AAC-ELD")),
            (&[0xF9, 0x46, 0x40, 0x00], Some("xHE-AAC")),
            (&[], None),
            (&[0x12], None),
        ];
        for (config, name) in table {
            assert_eq!(named(config).as_deref(), *name, "{config:02x?}");
        }
    }

    #[test]
    fn stream_without_configuration_is_judged_by_its_channels() {
        let mut params = AudioCodecParameters::new();
        assert_eq!(unsupported(&params), None);
        params.with_channels(Channels::Discrete(2));
        assert_eq!(unsupported(&params), None);
        params.with_channels(Channels::Discrete(6));
        assert_eq!(unsupported(&params).as_deref(), Some("AAC with 6 channels"));
    }

    /// Frames of random bits, each ending in a fill element of `kind` and `count` bytes.
    fn frames(kind: u32, count: usize) -> impl Iterator<Item = Vec<u8>> {
        let mut seed = 9u32;
        (0..20).map(move |_| {
            let mut bits: Vec<bool> = Vec::new();
            let mut put = |value: u32, count: usize| {
                bits.extend((0..count).rev().map(|bit| value >> bit & 1 == 1));
            };
            for _ in 0..61 {
                seed = seed.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
                put(seed >> 7, 13);
            }
            put(0b110, 3);
            match count {
                0..15 => put(count as u32, 4),
                _ => put(15 << 8 | (count as u32 - 14), 12),
            }
            put(kind, 4);
            put(5, 4);
            for i in 1..count {
                put(i as u32, 8);
            }
            put(0b111, 3);
            let payload = bits.chunks(8).map(|bits| {
                let byte = bits.iter().fold(0, |byte, bit| byte << 1 | u8::from(*bit));
                byte << (8 - bits.len())
            });
            payload.collect()
        })
    }

    /// The number of frames examined, and whether they were judged to be HE-AAC.
    fn judged(frames: impl Iterator<Item = Vec<u8>>) -> (usize, bool) {
        let mut first = FirstFrames::default();
        for frame in frames {
            if !first.examine(&frame) {
                break;
            }
        }
        (first.examined, first.are_he_aac())
    }

    #[test]
    fn sbr_data_is_detected_in_the_frames() {
        for count in [1, 14, 15, 40, 269] {
            for kind in [0xD, 0xE] {
                let he_aac = || frames(kind, count);
                assert_eq!(judged(he_aac()), (16, true), "{kind:x}, {count} bytes");
                assert_eq!(judged(he_aac().take(4)), (4, true), "just enough");
                assert_eq!(judged(he_aac().take(3)), (3, false), "too few to judge");
            }
            let (examined, is_he_aac) = judged(frames(0, count));
            assert!(!is_he_aac && examined <= 8, "{count} bytes of padding");
        }
        assert_eq!(judged(std::iter::repeat_n(vec![], 20)), (5, false));
        assert_eq!(judged(std::iter::repeat_n(vec![0xFF; 99], 20)), (5, false));
    }

    /// Leading silence repeats one frame many times, so a false match in that frame would decide the verdict.
    #[test]
    fn silence_is_not_mistaken_for_sbr() {
        let silences: [&[u8]; 5] = [
            &[0x21, 0x10, 0x04, 0x60, 0x8C, 0x1C],
            &[0x21, 0x00, 0x49, 0x90, 0x02, 0x19, 0x00, 0x23, 0x80],
            &[
                0x21, 0x11, 0x45, 0x00, 0x14, 0x50, 0x01, 0x46, 0xF1, 0x81, 0x0A, 0x5A, 0x5A, 0x5A,
                0x5A, 0x5E,
            ],
            &[0x01, 0x18, 0x20, 0x07],
            &[0x00, 0xC8, 0x00, 0x80, 0x23, 0x80],
        ];
        for silence in silences {
            assert!(!ends_in_sbr(silence), "{silence:02x?}");
        }
    }
}
