//! FLAC reader that finds the end of each frame by its checksum.
//!
//! It is therefore unaffected by whatever else the file holds: a tag after the audio (Exact Audio Copy writes one), a header with block
//! sizes of 0 (from an old encoder), or another song. symphonia loses the last frame before a tag and rejects such headers. A frame with a
//! wrong checksum is not decoded, because it would be noise.

use std::io;

use symphonia::core::audio::Channels;
use symphonia::core::checksum::{Crc8Ccitt, Crc16Ansi};
use symphonia::core::codecs::audio::AudioCodecParameters;
use symphonia::core::codecs::audio::well_known::CODEC_ID_FLAC;
use symphonia::core::errors::{Result, decode_error};
use symphonia::core::formats::probe::{ProbeDataMatchSpec, ProbeFormatData};
use symphonia::core::formats::well_known::FORMAT_ID_FLAC;
use symphonia::core::formats::{FormatInfo, Track};
use symphonia::core::io::{MediaSourceStream, Monitor, ScopedStream};
use symphonia::core::meta::well_known::METADATA_ID_FLAC;
use symphonia::core::meta::{MetadataInfo, Visual};
use symphonia::core::packet::Packet;
use symphonia::core::units::{Duration, Timestamp};

use super::super::loudness::gain_tags::GainTags;
use super::super::tags::{Field, revision, visual};
use super::super::text::{code_page, decode};
use super::{Container, Input, Opened, track};

const FLAC: FormatInfo = FormatInfo {
    format: FORMAT_ID_FLAC,
    short_name: "flac",
    long_name: "Free Lossless Audio Codec",
};
const COMMENTS: MetadataInfo = MetadataInfo {
    metadata: METADATA_ID_FLAC,
    short_name: "flac",
    long_name: "Vorbis comments in FLAC",
};

const MARK: &[u8] = b"fLaC";
/// The longest header of a frame, in bytes.
const MAX_HEADER_BYTES: usize = 16;
/// Bytes that are read at a time to look for a frame's end.
const STEP: usize = 1024;
/// What a frame may have besides its samples, in bytes.
const MIN_LIMIT: u64 = 1024;
/// The longest block of samples.
const MAX_BLOCK: u16 = u16::MAX;

/// FLAC without a container.
pub(super) struct Flac {
    /// More bytes than all channels of a sample can have, packed badly.
    sample_bytes: u64,
}

impl Container for Flac {
    const KINDS: &'static [ProbeFormatData] = &[ProbeFormatData {
        spec: ProbeDataMatchSpec {
            extensions: &["flac"],
            mime_types: &["audio/flac"],
            markers: &[MARK],
        },
        info: FLAC,
    }];

    fn recognise(_: &mut ScopedStream<&mut MediaSourceStream<'_>>) -> bool {
        true
    }

    fn open(input: &mut Input<'_>) -> Result<Opened<Flac>> {
        input.skip(MARK.len() as u64)?;
        let (mut stream, mut comments, mut pictures) = (None, Vec::new(), Vec::new());
        loop {
            let header = input.take(4)?;
            let &[kind, a, b, c] = &header[..] else {
                return decode_error("the file ends before the audio begins");
            };
            let length = u32::from_be_bytes([0, a, b, c]) as usize;
            match kind & 0x7F {
                0 => stream = Some(Stream::read(&input.take(length)?)),
                4 => comments.extend(texts(&input.take(length)?)),
                6 => pictures.extend(picture(&input.take(length)?)),
                _ => input.skip(length as u64)?,
            }
            if kind & 0x80 != 0 {
                break;
            }
        }
        let Some(stream) = stream.flatten() else {
            return decode_error("the header does not specify the sample format");
        };
        let mut params = AudioCodecParameters::new();
        params
            .for_codec(CODEC_ID_FLAC)
            .with_sample_rate(stream.rate)
            .with_channels(Channels::Discrete(stream.channels))
            .with_bits_per_sample(stream.bits)
            .with_extra_data(stream.header.into());
        let mut track = track(params);
        if stream.samples > 0 {
            track.with_num_frames(stream.samples);
        }
        let mut tags = revision(COMMENTS, comments);
        tags.media.visuals = pictures;
        Ok(Opened {
            container: Flac {
                sample_bytes: u64::from(stream.channels) * u64::from(stream.bits / 8 + 1),
            },
            info: FLAC,
            track,
            tags: vec![tags],
        })
    }

    fn next_packet(&mut self, input: &mut Input<'_>, _: &mut Track) -> Result<Option<Packet>> {
        let Some(header) = next_header(input)? else {
            return Ok(None);
        };
        let limit = header.samples * self.sample_bytes + MIN_LIMIT;
        // Without bytes it cannot be decoded, and counts as damaged.
        let frame = frame(input, limit as usize)?.unwrap_or_default();
        let samples = Duration::new(header.samples);
        Ok(Some(Packet::new(0, Timestamp::ZERO, samples, frame)))
    }
}

/// Goes to the next frame.
fn next_header(input: &mut Input<'_>) -> io::Result<Option<Header>> {
    loop {
        let bytes = input.peek(MAX_HEADER_BYTES)?;
        if let Some(header) = Header::read(bytes) {
            return Ok(Some(header));
        }
        if bytes.is_empty() {
            return Ok(None);
        }
        let next = bytes[1..].iter().position(|byte| *byte == 0xFF);
        let rubbish = next.map_or(bytes.len(), |next| next + 1);
        input.skip(rubbish as u64)?;
    }
}

/// The frame that begins here and is at most `limit` bytes long, unless it is damaged; goes on behind it.
fn frame(input: &mut Input<'_>, limit: usize) -> io::Result<Option<Vec<u8>>> {
    let mut sum = Crc16Ansi::new(0);
    let (mut summed, mut damaged_end) = (0, None);
    let mut from = 1;
    loop {
        let wanted = from + STEP + MAX_HEADER_BYTES;
        let bytes = input.peek(wanted)?;
        let is_last = bytes.len() < wanted;
        let to = if is_last { bytes.len() } else { from + STEP };
        let has_sync = has_sync_code(&bytes[from.min(to)..bytes.len().min(to + 1)]);
        for at in if has_sync { from..to } else { 0..0 } {
            if bytes[at] != 0xFF || Header::read(&bytes[at..]).is_none() {
                continue;
            }
            sum.process_buf_bytes(&bytes[summed..at]);
            summed = at;
            // The sum over a frame and its own checksum is 0.
            if sum.crc() == 0 {
                return input.take(at).map(Some);
            }
            damaged_end = damaged_end.or(Some(at));
        }
        from = to;
        if is_last || from > limit {
            // Behind the last frame there may be a tag with pictures, and nothing that looks like a frame.
            if damaged_end.is_none()
                && let Some(end) = last_end(sum.crc(), &bytes[summed..])
            {
                return input.take(summed + end).map(Some);
            }
            input.skip(damaged_end.unwrap_or(1) as u64)?;
            return Ok(None);
        }
    }
}

/// Whether a frame may begin in these bytes. Mostly none does, and without an early exit the search is vectorised.
fn has_sync_code(bytes: &[u8]) -> bool {
    let pairs = bytes.iter().zip(bytes.get(1..).unwrap_or_default());
    pairs.fold(false, |found, (first, second)| {
        found | (*first == 0xFF) & (second & 0xFE == 0xF8)
    })
}

/// Where the last frame ends: at the end of the file, or before a tag. (In a damaged one this may be found by accident, and behind a
/// whole one a second time: a decoder does not mind bytes that are too many.)
fn last_end(sum: u16, bytes: &[u8]) -> Option<usize> {
    let mut sum = Crc16Ansi::new(sum);
    let mut is_end = |byte: &u8| {
        sum.process_byte(*byte);
        sum.crc() == 0
    };
    let ends = bytes.iter().enumerate().filter(|(_, byte)| is_end(byte));
    ends.last().map(|(at, _)| at + 1)
}

/// The beginning of a frame (RFC 9639, section 9.1).
struct Header {
    samples: u64,
}

impl Header {
    fn read(bytes: &[u8]) -> Option<Header> {
        let &[0xFF, 0xF8 | 0xF9, sizes, kinds, number, ..] = bytes else {
            return None;
        };
        let (block, rate) = (sizes >> 4, sizes & 0x0F);
        let is_possible = block != 0 && rate != 15 && kinds >> 4 <= 10 && kinds & 1 == 0;
        // As long as in UTF-8.
        let number_bytes = match number.leading_ones() {
            0 => 1,
            length @ 2..=7 => length as usize,
            _ => return None,
        };
        let block_at = 4 + number_bytes;
        let block_bytes = match block {
            6 => 1,
            7 => 2,
            _ => 0,
        };
        let rate_bytes = match rate {
            12 => 1,
            13 | 14 => 2,
            _ => 0,
        };
        let end = block_at + block_bytes + rate_bytes;
        let mut sum = Crc8Ccitt::new(0);
        sum.process_buf_bytes(bytes.get(..end)?);
        if !is_possible || sum.crc() != *bytes.get(end)? {
            return None;
        }
        let samples = match block {
            1 => 192,
            2..=5 => 576 << (block - 2),
            6 => u64::from(bytes[block_at]) + 1,
            7 => u64::from(u16::from_be_bytes([bytes[block_at], bytes[block_at + 1]])) + 1,
            _ => 256 << (block - 8),
        };
        Some(Header { samples })
    }
}

/// What the block STREAMINFO says (RFC 9639, section 8.2).
struct Stream {
    rate: u32,
    channels: u16,
    bits: u32,
    /// 0 if unknown.
    samples: u64,
    /// The block itself, as decoders want it.
    header: Vec<u8>,
}

impl Stream {
    const BYTES: usize = 34;

    fn read(block: &[u8]) -> Option<Stream> {
        let mut header = block.get(..Stream::BYTES)?.to_vec();
        // What old encoders say of their blocks is often wrong, and of no use: each frame says how long it is.
        header[..2].copy_from_slice(&16u16.to_be_bytes());
        header[2..4].copy_from_slice(&MAX_BLOCK.to_be_bytes());
        header[4..10].fill(0);
        let numbers = u64::from_be_bytes(*header[10..].first_chunk()?);
        Some(Stream {
            rate: (numbers >> 44) as u32,
            channels: (numbers >> 41 & 7) as u16 + 1,
            bits: (numbers >> 36 & 31) as u32 + 1,
            samples: numbers & ((1 << 36) - 1),
            header,
        })
    }
}

/// What a block PICTURE holds (RFC 9639, section 8.8): what it shows, media type and description with their lengths, four numbers on its
/// size, and the picture with its length.
fn picture(block: &[u8]) -> Option<Visual> {
    let (shows, mut rest) = block.split_first_chunk()?;
    for _ in 0..2 {
        let (length, text) = rest.split_first_chunk()?;
        rest = text.get(u32::from_be_bytes(*length) as usize..)?;
    }
    let (length, picture) = rest.get(16..)?.split_first_chunk()?;
    let picture = picture.get(..u32::from_be_bytes(*length) as usize)?;
    Some(visual(u32::from_be_bytes(*shows), picture))
}

/// The Vorbis comments that lanradio uses.
fn texts(comments: &[u8]) -> Vec<(Field, String)> {
    let mut rest = comments;
    // The program that wrote them, and their number.
    let _ = word(&mut rest);
    rest = rest.get(4..).unwrap_or_default();
    let mut found = Vec::new();
    while let Some(comment) = word(&mut rest) {
        let Some(is) = comment.iter().position(|byte| *byte == b'=') else {
            continue;
        };
        let field = match &comment[..is].to_ascii_uppercase()[..] {
            b"TITLE" => Field::Title,
            b"ARTIST" => Field::Artist,
            b"ALBUMARTIST" | b"ALBUM ARTIST" | b"ALBUM_ARTIST" => Field::AlbumArtist,
            b"ALBUM" => Field::Album,
            b"GENRE" => Field::Genre,
            b"DATE" | b"YEAR" => Field::Date,
            b"DISCNUMBER" | b"DISC" => Field::DiscNumber,
            b"TRACKNUMBER" | b"TRACK" => Field::TrackNumber,
            name if str::from_utf8(name).is_ok_and(GainTags::is_key) => {
                found.push((Field::Other, comment));
                continue;
            }
            _ => continue,
        };
        found.push((field, &comment[is + 1..]));
    }
    let page = code_page(found.iter().map(|(_, text)| *text));
    let texts = found.into_iter();
    texts
        .map(|(field, text)| (field, decode(text, page)))
        .collect()
}

/// The next of some texts with their lengths before them.
fn word<'a>(rest: &mut &'a [u8]) -> Option<&'a [u8]> {
    let (length, after) = rest.split_first_chunk::<4>()?;
    let (word, after) = after.split_at_checked(u32::from_le_bytes(*length) as usize)?;
    *rest = after;
    Some(word)
}
