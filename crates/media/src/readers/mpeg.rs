//! MPEG audio reader that continues to the last frame, whatever length the first frame declares.
//!
//! In a joined file, the "Xing" header in the first frame counts only the first part. The count is therefore an estimate, and is treated as
//! exact only if bytes are missing. If the file's size fits the count, much less sound means damage. symphonia stops at that count, and at a
//! change from mono to stereo.
//!
//! Encoder delay and padding are removed if a LAME header specifies them: the delay at the start of a part, and the padding at its end. A
//! part ends where no frame follows, or where the next frame holds the header of another part.

use std::collections::VecDeque;

use symphonia::core::audio::Channels;
use symphonia::core::codecs::audio::well_known::{CODEC_ID_MP1, CODEC_ID_MP2, CODEC_ID_MP3};
use symphonia::core::codecs::audio::{AudioCodecId, AudioCodecParameters};
use symphonia::core::errors::{Result, decode_error};
use symphonia::core::formats::probe::{ProbeDataMatchSpec, ProbeFormatData};
use symphonia::core::formats::well_known::{FORMAT_ID_MP1, FORMAT_ID_MP2, FORMAT_ID_MP3};
use symphonia::core::formats::{FormatInfo, SeekMode, Track};
use symphonia::core::io::{MediaSourceStream, ScopedStream};
use symphonia::core::packet::Packet;
use symphonia::core::units::Duration;

use super::frames::{Frame, Frames, SyncHeader};
use super::{Container, Input, Opened, timestamp, track};

/// The delay of every MP3 decoder, in samples. It adds to the delay that the encoder declares.
const DECODER_DELAY: u64 = 529;
/// The number of places at which a bitrate is checked before it counts as constant.
const BITRATE_CHECKS: u64 = 8;
/// How far padding can move a frame from the place that its bitrate gives it, in bytes.
const PADDING_BYTES: u64 = 4;

const LAYERS: [FormatInfo; 3] = [
    FormatInfo {
        format: FORMAT_ID_MP1,
        short_name: "mp1",
        long_name: "MPEG Audio Layer 1",
    },
    FormatInfo {
        format: FORMAT_ID_MP2,
        short_name: "mp2",
        long_name: "MPEG Audio Layer 2",
    },
    FormatInfo {
        format: FORMAT_ID_MP3,
        short_name: "mp3",
        long_name: "MPEG Audio Layer 3",
    },
];

/// A frame header (ISO 11172-3, 2.4.1.3).
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Header {
    bits: u32,
    pub(crate) layer: usize,
    /// In Hz.
    pub(crate) rate: u32,
    /// The length of the frame, header included.
    pub(crate) bytes: usize,
    pub(crate) samples: u64,
    bits_per_second: u32,
}

impl SyncHeader for Header {
    const BYTES: usize = 4;

    fn read(bytes: &[u8]) -> Option<Header> {
        let bits = u32::from_be_bytes(*bytes.first_chunk()?);
        let field = |low: u32, width: u32| (bits >> low & ((1 << width) - 1)) as usize;
        // The version bits 0 to 3 mean MPEG-2.5, reserved, MPEG-2 and MPEG-1. The layer bits mean reserved, 3, 2 and 1.
        let version = field(19, 2);
        let layer = 4 - field(17, 2);
        if field(21, 11) != 0x7FF || version == 1 || layer == 4 {
            return None;
        }
        let is_version_1 = version == 3;
        let rate = *[44_100, 48_000, 32_000].get(field(10, 2))?
            >> match version {
                3 => 0,
                2 => 1,
                _ => 2,
            };
        let kbits = match (is_version_1, layer) {
            (true, 1) => [
                32, 64, 96, 128, 160, 192, 224, 256, 288, 320, 352, 384, 416, 448,
            ],
            (true, 2) => [
                32, 48, 56, 64, 80, 96, 112, 128, 160, 192, 224, 256, 320, 384,
            ],
            (true, _) => [
                32, 40, 48, 56, 64, 80, 96, 112, 128, 160, 192, 224, 256, 320,
            ],
            (false, 1) => [
                32, 48, 56, 64, 80, 96, 112, 128, 144, 160, 176, 192, 224, 256,
            ],
            (false, _) => [8, 16, 24, 32, 40, 48, 56, 64, 80, 96, 112, 128, 144, 160],
        };
        let bits_per_second = 1_000 * kbits.get(field(12, 4).checked_sub(1)?)?;
        let samples = match layer {
            1 => 384,
            3 if !is_version_1 => 576,
            _ => 1_152,
        };
        // Layer 1 counts in slots of four bytes.
        let slot = if layer == 1 { 4 } else { 1 };
        let slots = samples / 8 / slot * bits_per_second / rate + field(9, 1) as u32;
        Some(Header {
            bits,
            layer,
            rate,
            bytes: (slots * slot) as usize,
            samples: u64::from(samples),
            bits_per_second,
        })
    }

    fn bytes(self) -> usize {
        self.bytes
    }

    fn is_same_stream(self, other: Header) -> bool {
        (self.bits ^ other.bits) & Header::CONSTANT_BITS == 0
    }
}

impl Header {
    /// The header bits that are constant within a stream: sync word, version, layer and rate.
    const CONSTANT_BITS: u32 = 0xFFFE_0C00;

    pub(crate) fn channels(self) -> u16 {
        if self.bits >> 6 & 3 == 3 { 1 } else { 2 }
    }

    /// The length of a frame of this stream at the lowest bitrate, and without padding.
    fn smallest_bytes(self) -> u64 {
        let lowest = (self.bits & !0xF200) | 0x1000;
        Header::read(&lowest.to_be_bytes()).map_or(0, |header| header.bytes as u64)
    }

    pub(crate) fn codec(self) -> AudioCodecId {
        [CODEC_ID_MP1, CODEC_ID_MP2, CODEC_ID_MP3][self.layer - 1]
    }
}

/// The Xing, Info or VBRI header that an encoder writes into the first frame instead of audio.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
struct Summary {
    /// The number of frames after this one.
    frames: Option<u32>,
    /// The total size of the frames, in bytes.
    bytes: Option<u32>,
    /// The encoder delay and padding in samples, as declared by LAME or ffmpeg.
    delay_and_padding: Option<(u64, u64)>,
    /// True for an Info header, which stands for a constant bitrate.
    is_constant: bool,
}

impl Summary {
    fn read(header: Header, frame: &[u8]) -> Option<Summary> {
        let word = |at: usize| Some(u32::from_be_bytes(*frame.get(at..)?.first_chunk()?));
        // The Xing header follows the side information, which has 9, 17 or 32 bytes.
        let is_version_1 = header.bits >> 19 & 3 == 3;
        let at = Header::BYTES
            + match (is_version_1, header.channels()) {
                (true, 2) => 32,
                (true, _) | (false, 2) => 17,
                (false, _) => 9,
            };
        if frame.get(36..40) == Some(b"VBRI") {
            return Some(Summary {
                frames: word(50),
                bytes: word(46),
                delay_and_padding: None,
                is_constant: false,
            });
        }
        if header.layer != 3 || !matches!(frame.get(at..at + 4)?, b"Xing" | b"Info") {
            return None;
        }
        let flags = word(at + 4)?;
        let mut next = at + 8;
        let mut field = |flag: u32, length: usize| {
            let here = next;
            let is_there = flags & flag != 0;
            next += if is_there { length } else { 0 };
            is_there.then_some(here)
        };
        let (frames, bytes) = (field(1, 4), field(2, 4));
        field(4, 100);
        field(8, 4);
        let encoder = frame.get(next..next + 4);
        let packed =
            word(next + 21).filter(|_| matches!(encoder, Some(b"LAME" | b"Lavf" | b"Lavc")));
        Some(Summary {
            frames: frames.and_then(word),
            bytes: bytes.and_then(word),
            // The delay and the padding have twelve bits each.
            delay_and_padding: packed
                .map(|bits| (u64::from(bits >> 20), u64::from(bits >> 8 & 0xFFF))),
            is_constant: frame[at..].starts_with(b"Info"),
        })
    }

    /// The number of frames in a file that has `bytes` from this frame on, and whether that number is exact. It is only an estimate if no
    /// bytes are missing, because the file may have been joined, cut by a program that kept the header, or miscounted.
    fn frames_in(self, bytes: Option<u64>) -> Option<(u64, bool)> {
        let frames = u64::from(self.frames?);
        let counted = self.bytes.map(u64::from).filter(|counted| *counted > 0);
        Some(match bytes.zip(counted) {
            // Allow 5 % for tags after the audio.
            Some((bytes, counted)) if bytes / 21 > counted / 20 => {
                (frames.saturating_mul(bytes) / counted, false)
            }
            Some((bytes, counted)) => (frames, bytes < counted),
            None => (frames, true),
        })
    }
}

/// MPEG audio without a container.
pub(super) struct Mpeg {
    frames: Frames<Header>,
    /// Frames that are held back because they may be the last of their part.
    held: VecDeque<Packet>,
    held_samples: u64,
    /// Samples of encoder delay still to be trimmed from the next frames.
    delay: u64,
    /// Samples of padding to be trimmed from the end of the current part.
    padding: u64,
    /// Samples of the first part that the header declares but that have not been read yet. A truncated file has no padding to trim.
    counted: u64,
    samples: u64,
    /// The file's first header, and its encoder delay in samples.
    first: (Header, u64),
    /// False if the encoder declares a variable bitrate.
    may_be_constant: bool,
}

impl Container for Mpeg {
    const KINDS: &'static [ProbeFormatData] = &[ProbeFormatData {
        spec: ProbeDataMatchSpec {
            extensions: &["mp3", "mp2", "mp1"],
            mime_types: &["audio/mpeg"],
            #[rustfmt::skip]
            markers: &[
                &[0xFF, 0xFF], &[0xFF, 0xFE], &[0xFF, 0xFD], &[0xFF, 0xFC], &[0xFF, 0xFB], &[0xFF, 0xFA],
                &[0xFF, 0xF7], &[0xFF, 0xF6], &[0xFF, 0xF5], &[0xFF, 0xF4], &[0xFF, 0xF3], &[0xFF, 0xF2],
                &[0xFF, 0xE7], &[0xFF, 0xE6], &[0xFF, 0xE5], &[0xFF, 0xE4], &[0xFF, 0xE3], &[0xFF, 0xE2],
            ],
        },
        info: LAYERS[2],
    }];

    fn recognise(input: &mut ScopedStream<&mut MediaSourceStream<'_>>) -> bool {
        Frames::<Header>::recognise(input)
    }

    fn open(input: &mut Input<'_>) -> Result<Opened<Mpeg>> {
        let start = input.position();
        let mut frames = Frames::<Header>::new(input);
        let Some(Frame { header, data, .. }) = frames.next(input)? else {
            return decode_error("no audio frames follow the first bytes");
        };
        let summary = Summary::read(header, &data);
        if summary.is_some() {
            frames.restart(input);
        }
        let (delay, padding) = match summary.and_then(|summary| summary.delay_and_padding) {
            Some((delay, padding)) => {
                (delay + DECODER_DELAY, padding.saturating_sub(DECODER_DELAY))
            }
            None => (0, 0),
        };
        let mut mpeg = Mpeg {
            frames,
            held: VecDeque::new(),
            held_samples: 0,
            delay,
            padding,
            counted: 0,
            samples: 0,
            first: (header, delay),
            may_be_constant: summary.is_none_or(|summary| summary.is_constant),
        };
        let mut params = AudioCodecParameters::new();
        params
            .for_codec(header.codec())
            .with_sample_rate(header.rate)
            .with_channels(Channels::Discrete(header.channels()));
        let mut track = track(params);
        let bytes = input.length().map(|length| length.saturating_sub(start));
        let cut = mpeg.delay + mpeg.padding;
        if let Some((frames, is_exact)) = summary.and_then(|summary| summary.frames_in(bytes)) {
            let samples = frames.saturating_mul(header.samples);
            track.with_num_frames(samples.saturating_sub(cut));
            let counted = summary.and_then(|summary| summary.frames).map(u64::from);
            let can_fit = bytes >= Some(frames.saturating_mul(header.smallest_bytes()));
            if is_exact || counted == Some(frames) && can_fit {
                // This marks a length that the file states itself, even if only roughly.
                track.with_padding(mpeg.padding as u32);
            }
            if is_exact {
                mpeg.counted = samples;
                // The count is exact only if the encoder also declares its delay.
                if cut > 0 {
                    track.with_delay(mpeg.delay as u32);
                }
            }
        } else if let Some(left) = Frames::<Header>::estimate_remaining(input)? {
            track.with_num_frames((1 + left) * header.samples);
        }
        if summary.is_none() {
            mpeg.hold(header, data);
        }
        Ok(Opened {
            container: mpeg,
            info: LAYERS[header.layer - 1],
            track,
            tags: Vec::new(),
        })
    }

    fn next_packet(&mut self, input: &mut Input<'_>, _: &mut Track) -> Result<Option<Packet>> {
        loop {
            // Frames before the possible padding are audio, whatever follows.
            if let Some(first) = self.held.front() {
                let samples = first.block_dur().get();
                if self.held_samples - samples >= self.padding {
                    self.held_samples -= samples;
                    return Ok(self.held.pop_front());
                }
            }
            let Some(Frame {
                header,
                data,
                follows,
            }) = self.frames.next(input)?
            else {
                if self.held.is_empty() {
                    return Ok(None);
                }
                self.cut_padding();
                continue;
            };
            if self.padding > 0 && (!follows || Summary::read(header, &data).is_some()) {
                self.cut_padding();
            }
            self.hold(header, data);
        }
    }

    fn seek(
        &mut self,
        input: &mut Input<'_>,
        track: &Track,
        mode: SeekMode,
        sample: u64,
    ) -> Result<u64> {
        let (Header { samples, .. }, delay) = self.first;
        let index = (sample.saturating_add(delay) / samples).max(delay.div_ceil(samples));
        let before = self.frames.index();
        if let (SeekMode::Coarse, Some(total)) = (mode, track.num_frames) {
            self.frames.seek_near(input, index, total / samples)?;
        } else if let Some(offset) = self.constant_offset(input, index)? {
            self.frames.seek_to(input, index, offset)?;
        } else {
            self.frames.count_to(input, index)?;
        }
        let passed = self.frames.index().saturating_sub(before);
        self.counted = self.counted.saturating_sub(passed * samples);
        self.samples = (self.frames.index() * samples).saturating_sub(delay);
        self.delay = 0;
        self.held.clear();
        self.held_samples = 0;
        // Otherwise the first frame after the seek would end a part, since it follows no other.
        if let Some(frame) = self.frames.next(input)? {
            let reached = self.samples;
            self.hold(frame.header, frame.data);
            return Ok(reached);
        }
        Ok(self.samples)
    }
}

impl Mpeg {
    /// The offset of frame number `index`, if the frames up to it have a constant bitrate. The input keeps its position.
    fn constant_offset(&self, input: &mut Input<'_>, index: u64) -> Result<Option<u64>> {
        if !self.may_be_constant {
            return Ok(None);
        }
        let position = input.position();
        let start = self.frames.start();
        input.seek(start)?;
        let mut found = None;
        if let Some(first) = Header::read(input.peek(Header::BYTES)?) {
            for check in 1..=BITRATE_CHECKS {
                found = find_frame(
                    input,
                    start,
                    first,
                    index.saturating_mul(check) / BITRATE_CHECKS,
                )?;
                if found.is_none() {
                    break;
                }
            }
        }
        input.seek(position)?;
        Ok(found)
    }

    /// Holds a frame back until it is known whether its part continues.
    fn hold(&mut self, header: Header, frame: Vec<u8>) {
        let cut = self.delay.min(header.samples);
        self.delay -= cut;
        let start = timestamp(self.samples);
        let mut packet = Packet::new(0, start, Duration::new(header.samples - cut), frame);
        packet.trim_start = Duration::new(cut);
        self.samples += header.samples - cut;
        self.counted = self.counted.saturating_sub(header.samples);
        self.held_samples += header.samples;
        self.held.push_back(packet);
    }

    /// Trims the padding from the held frames, which end their part.
    fn cut_padding(&mut self) {
        let mut padding = std::mem::take(&mut self.padding);
        if self.counted > 0 {
            return;
        }
        for packet in self.held.iter_mut().rev() {
            let cut = padding.min(packet.dur.get());
            padding -= cut;
            packet.trim_end = Duration::new(cut);
            packet.dur = Duration::new(packet.dur.get() - cut);
        }
    }
}

/// The offset of frame number `index`, if it is where the bitrate of the `first` frame, at `start`, puts it.
fn find_frame(input: &mut Input<'_>, start: u64, first: Header, index: u64) -> Result<Option<u64>> {
    let bits = u128::from(index) * u128::from(first.samples) * u128::from(first.bits_per_second);
    let offset = u64::try_from(bits / u128::from(8 * first.rate)).unwrap_or(u64::MAX);
    let from = start.saturating_add(offset.saturating_sub(PADDING_BYTES));
    if input.length().is_none_or(|length| from >= length) {
        return Ok(None);
    }
    input.seek(from)?;
    let wanted = 2 * PADDING_BYTES as usize + Header::BYTES;
    let is_alike = |other: Header| {
        other.is_same_stream(first) && other.bits_per_second == first.bits_per_second
    };
    let mut places = input.peek(wanted)?.windows(Header::BYTES);
    let at = places.position(|bytes| Header::read(bytes).is_some_and(is_alike));
    Ok(at.map(|at| from + at as u64))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn frames_are_as_long_as_their_headers_say() {
        let table: &[([u8; 4], usize, u64, u32, u16)] = &[
            // Version 1, layer 3, 128 kbit/s, 44.1 kHz: without and with padding, mono.
            ([0xFF, 0xFB, 0x90, 0x00], 417, 1_152, 44_100, 2),
            ([0xFF, 0xFB, 0x92, 0xC0], 418, 1_152, 44_100, 1),
            ([0xFF, 0xF3, 0x48, 0xC4], 144, 576, 16_000, 1),
            ([0xFF, 0xE3, 0x48, 0xC4], 288, 576, 8_000, 1),
            ([0xFF, 0xFD, 0xC4, 0x00], 768, 1_152, 48_000, 2),
            ([0xFF, 0xFF, 0xC4, 0x00], 384, 384, 48_000, 2),
        ];
        for (bytes, length, samples, rate, channels) in table {
            let header = Header::read(bytes).expect("a header");
            let read = (header.bytes, header.samples, header.rate, header.channels());
            assert_eq!(read, (*length, *samples, *rate, *channels), "{bytes:02x?}");
        }
        for bytes in [
            [0xFF, 0xF1, 0x90, 0x00],
            [0xFF, 0xEB, 0x90, 0x00],
            [0xFF, 0xFB, 0xF0, 0x00],
            [0xFF, 0xFB, 0x00, 0x00],
            [0xFF, 0xFB, 0x9C, 0x00],
            [0xFE, 0xFB, 0x90, 0x00],
        ] {
            assert_eq!(Header::read(&bytes), None, "{bytes:02x?}");
        }
    }
}
