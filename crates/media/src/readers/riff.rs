//! Reader for WAV and AIFF files, which consist of chunks for the sample format, the samples and the tags.
//!
//! The declared sizes are unreliable. A program that writes to a pipe does not know them, a recorder that lost power never wrote them, and
//! many are off by a few bytes. The size of the whole file is therefore ignored, and the size of the audio is used only if it is plausible.
//! symphonia rejects such files.

use std::io;

use symphonia::core::codecs::audio::AudioCodecParameters;
use symphonia::core::errors::{Result, decode_error, unsupported_error};
use symphonia::core::formats::probe::{ProbeDataMatchSpec, ProbeFormatData};
use symphonia::core::formats::well_known::{FORMAT_ID_AIFF, FORMAT_ID_WAVE};
use symphonia::core::formats::{FormatInfo, Track};
use symphonia::core::io::{MediaSourceStream, ReadBytes, ScopedStream};
use symphonia::core::meta::well_known::METADATA_ID_WAVE;
use symphonia::core::meta::{MetadataInfo, MetadataRevision};
use symphonia::core::packet::Packet;
use symphonia::core::units::{Duration, Timestamp};

use super::super::tags::{Field, revision};
use super::super::text::{code_page, decode};
use super::coding::{Blocks, Coding};
use super::mpeg::Mpeg;
use super::{Container, Input, Opened, id3, track};

/// Bytes of sound from which on a length is the placeholder of a program that wrote into a pipe, unless the file is that long. SoX
/// has this one for AIFF, others are longer.
const PLACEHOLDER_BYTES: u64 = 0x7F00_0000;
/// Chunks looked at before giving up; there are rarely more than ten.
const MAX_CHUNKS: usize = 1_000;
/// The longest chunk of texts that is read, in bytes: with room for a picture.
const MAX_TEXT_BYTES: u64 = 16 << 20;
/// Samples of each channel in a packet, about.
const PACKET_SAMPLES: u64 = 1_152;

const WAVE: FormatInfo = FormatInfo {
    format: FORMAT_ID_WAVE,
    short_name: "wave",
    long_name: "Waveform Audio File Format",
};
const AIFF: FormatInfo = FormatInfo {
    format: FORMAT_ID_AIFF,
    short_name: "aiff",
    long_name: "Audio Interchange File Format",
};
const INFO: MetadataInfo = MetadataInfo {
    metadata: METADATA_ID_WAVE,
    short_name: "riff",
    long_name: "Texts in chunks",
};

/// The sound of a WAV or an AIFF.
pub(super) enum Riff {
    /// Samples, or blocks of compressed ones, all alike.
    Blocks {
        blocks: Blocks,
        /// Bytes that are left, as far as that is known.
        left: Option<u64>,
        /// Samples that were read.
        samples: u64,
    },
    /// An MP3 that was put into a WAV.
    Mpeg(Mpeg),
}

/// Which of both it is; they differ in the order of a number's bytes.
#[derive(Clone, Copy, PartialEq)]
enum Form {
    Wave,
    Aiff,
    AiffCompressed,
}

impl Form {
    fn of(begin: &[u8]) -> Option<Form> {
        match (begin.get(..4)?, begin.get(8..12)?) {
            (b"RIFF" | b"RF64" | b"BW64", b"WAVE") => Some(Form::Wave),
            (b"FORM", b"AIFF") => Some(Form::Aiff),
            (b"FORM", b"AIFC") => Some(Form::AiffCompressed),
            _ => None,
        }
    }

    fn size(self, bytes: [u8; 4]) -> u64 {
        u64::from(match self {
            Form::Wave => u32::from_le_bytes(bytes),
            Form::Aiff | Form::AiffCompressed => u32::from_be_bytes(bytes),
        })
    }
}

impl Container for Riff {
    const KINDS: &'static [ProbeFormatData] = &[
        ProbeFormatData {
            spec: ProbeDataMatchSpec {
                extensions: &["wav", "wave"],
                mime_types: &["audio/wav"],
                markers: &[b"RIFF", b"RF64", b"BW64"],
            },
            info: WAVE,
        },
        ProbeFormatData {
            spec: ProbeDataMatchSpec {
                extensions: &["aiff", "aif", "aifc"],
                mime_types: &["audio/aiff"],
                markers: &[b"FORM"],
            },
            info: AIFF,
        },
    ];

    fn recognise(input: &mut ScopedStream<&mut MediaSourceStream<'_>>) -> bool {
        let mut begin = [0; 12];
        input.read_buf_exact(&mut begin).is_ok() && Form::of(&begin).is_some()
    }

    fn open(input: &mut Input<'_>) -> Result<Opened<Riff>> {
        let Some(form) = Form::of(&input.take(12)?) else {
            return unsupported_error("neither WAVE nor AIFF");
        };
        let mut chunks = Chunks::read(form, input)?;
        let tags = chunks.tags();
        let Some((position, size)) = chunks.sound else {
            return decode_error("the file has a header but no audio");
        };
        if input.position() != position {
            input.seek(position)?;
        }
        if chunks.is_mpeg {
            let opened = Mpeg::open(input)?;
            return Ok(Opened {
                container: Riff::Mpeg(opened.container),
                info: opened.info,
                track: opened.track,
                tags,
            });
        }
        let Some(coding) = chunks.coding else {
            return decode_error("the header does not specify the sample format");
        };
        let info = if form == Form::Wave { WAVE } else { AIFF };
        let opened = Riff::of_samples(coding, size, info, input);
        Ok(Opened { tags, ..opened })
    }

    fn next_packet(&mut self, input: &mut Input<'_>, track: &mut Track) -> Result<Option<Packet>> {
        let (blocks, left, samples) = match self {
            Riff::Blocks {
                blocks,
                left,
                samples,
            } => (*blocks, left, samples),
            Riff::Mpeg(mpeg) => return mpeg.next_packet(input, track),
        };
        let wanted = blocks.bytes * per_packet(blocks);
        let mut bytes = input.take(left.unwrap_or(wanted).min(wanted) as usize)?;
        let whole = bytes.len() as u64 / blocks.bytes;
        // What a cut-off file has of its last block is dropped.
        bytes.truncate((whole * blocks.bytes) as usize);
        if bytes.is_empty() {
            return Ok(None);
        }
        *left = left.map(|left| left - bytes.len() as u64);
        let start = Timestamp::new(i64::try_from(*samples).unwrap_or(i64::MAX));
        let length = whole * blocks.samples;
        *samples += length;
        Ok(Some(Packet::new(0, start, Duration::new(length), bytes)))
    }
}

impl Riff {
    /// The samples that begin here and claim to have `size` bytes.
    pub(super) fn of_samples(
        coding: Coding,
        size: u64,
        info: FormatInfo,
        input: &Input<'_>,
    ) -> Opened<Riff> {
        let possible = input.length().is_some_and(|length| size <= length);
        let left = (size > 0 && (size < PLACEHOLDER_BYTES || possible)).then_some(size);
        let blocks = coding.blocks;
        let mut params = AudioCodecParameters::new();
        params
            .for_codec(coding.codec)
            .with_sample_rate(coding.rate)
            .with_channels(coding.channels)
            .with_frames_per_block(blocks.samples)
            .with_max_frames_per_packet(per_packet(blocks) * blocks.samples);
        let mut track = track(params);
        if let Some(bytes) = left {
            track.with_num_frames(bytes / blocks.bytes * blocks.samples);
        }
        Opened {
            container: Riff::Blocks {
                blocks,
                left,
                samples: 0,
            },
            info,
            track,
            tags: Vec::new(),
        }
    }
}

/// Blocks that are read at a time.
fn per_packet(blocks: Blocks) -> u64 {
    (PACKET_SAMPLES / blocks.samples).max(1)
}

/// What is in the chunks before the sound, and after it where one can look there.
#[derive(Default)]
struct Chunks {
    coding: Option<Coding>,
    /// Whether the sound is no samples, but frames of MPEG audio.
    is_mpeg: bool,
    /// Where the sound begins, and how long it claims to be, in bytes.
    sound: Option<(u64, u64)>,
    /// The length of the sound in a file whose sizes have 64 bits, for more than 4 GiB.
    long_size: Option<u64>,
    texts: Vec<(Field, Vec<u8>)>,
    id3: Option<MetadataRevision>,
}

impl Chunks {
    fn read(form: Form, input: &mut Input<'_>) -> Result<Chunks> {
        let mut chunks = Chunks::default();
        for _ in 0..MAX_CHUNKS {
            let header = input.take(8)?;
            let Some((&name, size)) = header.split_first_chunk::<4>() else {
                break;
            };
            let Some(size) = size.first_chunk().map(|size| form.size(*size)) else {
                break;
            };
            let size = match (&name, chunks.long_size) {
                (b"data", Some(long)) => long,
                _ => size,
            };
            let end = input.position().saturating_add(size);
            match &name {
                b"data" | b"SSND" => {
                    chunks.find_sound(form, size, input)?;
                    // Titles may come after it, but not in a pipe, and not if nobody knows where it ends.
                    let can_go_on = input.length().is_some_and(|length| end < length) && size > 0;
                    if !can_go_on && (chunks.coding.is_some() || chunks.is_mpeg) {
                        break;
                    }
                }
                _ => chunks.look_into(form, &name, size, input)?,
            }
            input.skip(end.saturating_sub(input.position()))?;
            let padding = padding(size, input.peek(4)?);
            input.skip(padding as u64)?;
        }
        Ok(chunks)
    }

    /// The texts by themselves, and then a whole tag.
    fn tags(&mut self) -> Vec<MetadataRevision> {
        let page = code_page(self.texts.iter().map(|(_, text)| &text[..]));
        let texts = self.texts.iter();
        let texts = texts.map(|(field, text)| (*field, decode(text, page)));
        let texts = revision(INFO, texts);
        [texts].into_iter().chain(self.id3.take()).collect()
    }

    fn find_sound(&mut self, form: Form, mut size: u64, input: &mut Input<'_>) -> io::Result<()> {
        if form != Form::Wave {
            // How far behind this the first sample is, and a block size that nobody uses.
            let numbers = input.take(8)?;
            let offset = numbers.first_chunk().map_or(0, |bytes| form.size(*bytes));
            input.skip(offset)?;
            size = size.saturating_sub(8 + offset);
        }
        self.sound = self.sound.or(Some((input.position(), size)));
        Ok(())
    }

    fn look_into(
        &mut self,
        form: Form,
        name: &[u8; 4],
        size: u64,
        input: &mut Input<'_>,
    ) -> Result<()> {
        let mut content = |limit: u64| input.take(size.min(limit) as usize);
        match name {
            b"fmt " => {
                let format = content(64)?;
                self.is_mpeg = matches!(format.first_chunk(), Some([0x50 | 0x55, 0]));
                if !self.is_mpeg {
                    self.coding = Some(Coding::of_wave(&format)?);
                }
            }
            b"COMM" => {
                self.coding = Some(Coding::of_aiff(
                    &content(64)?,
                    form == Form::AiffCompressed,
                )?)
            }
            // The size of the whole, and then that of the sound.
            b"ds64" => {
                let sizes = content(16)?;
                self.long_size = sizes.last_chunk().map(|size| u64::from_le_bytes(*size));
            }
            b"LIST" => {
                let list = content(MAX_TEXT_BYTES)?;
                self.texts.extend(
                    list.strip_prefix(b"INFO")
                        .map(info_texts)
                        .unwrap_or_default(),
                );
            }
            b"NAME" => self.texts.push((Field::Title, content(MAX_TEXT_BYTES)?)),
            b"AUTH" => self.texts.push((Field::Artist, content(MAX_TEXT_BYTES)?)),
            b"id3 " | b"ID3 " => {
                self.id3 = self
                    .id3
                    .take()
                    .or(Some(id3::read(&content(MAX_TEXT_BYTES)?)))
            }
            _ => {}
        }
        Ok(())
    }
}

/// Bytes between a chunk and what comes `next`: one after an odd length, mostly a zero. Some programs forget it, and the next chunk's
/// name is there.
fn padding(size: u64, next: &[u8]) -> usize {
    let is_name = next.first_chunk::<4>().is_some_and(|name| {
        let is_letter = |byte: &u8| byte.is_ascii_alphanumeric() || *byte == b' ';
        name[0] != b' ' && name.iter().all(is_letter)
    });
    usize::from(size % 2 == 1 && !next.is_empty() && !is_name)
}

/// What names the song in a LIST chunk of the kind INFO.
fn info_texts(mut list: &[u8]) -> Vec<(Field, Vec<u8>)> {
    let mut texts = Vec::new();
    while let Some((header, rest)) = list.split_first_chunk::<8>() {
        let length = u32::from_le_bytes([header[4], header[5], header[6], header[7]]) as usize;
        let Some((bytes, next)) = rest.split_at_checked(length) else {
            break;
        };
        let field = match &header[..4] {
            b"INAM" => Some(Field::Title),
            b"IART" => Some(Field::Artist),
            b"IPRD" => Some(Field::Album),
            _ => None,
        };
        let text = bytes.split(|byte| *byte == 0).next().unwrap_or(bytes);
        texts.extend(field.map(|field| (field, text.to_vec())));
        list = &next[padding(length as u64, next)..];
    }
    texts
}

#[cfg(test)]
mod tests {
    use std::io::Cursor;

    use super::*;

    /// Three bytes of sound, the title behind them, and zeros after odd lengths or not.
    fn titled(whole: &[u8], sound: &[u8], zero: &[u8]) -> Vec<u8> {
        let size = |length: usize| (length as u32).to_le_bytes();
        let texts = [b"INFOISFT\x03\0\0\0abc", zero, b"INAM\x04\0\0\0Air\0"].concat();
        let format = b"fmt \x10\0\0\0\x01\0\x01\0\x80\xBB\0\0\x80\x32\x02\0\x03\0\x18\0";
        let list = [b"LIST", &size(texts.len())[..], &texts].concat();
        [whole, format, b"data", sound, b"\x01\x02\x03", zero, &list].concat()
    }

    #[test]
    fn title_behind_the_sound_is_found_with_and_without_padding_and_with_long_sizes() {
        let long = b"RF64\xFF\xFF\xFF\xFFWAVEds64\x10\0\0\0\x63\0\0\0\0\0\0\0\x03\0\0\0\0\0\0\0";
        for file in [
            titled(b"RIFF\x63\0\0\0WAVE", b"\x03\0\0\0", b"\0"),
            titled(b"RIFF\x63\0\0\0WAVE", b"\x03\0\0\0", b""),
            titled(b"RIFF\x63\0\0\0WAVE", b"\x03\0\0\0", b"\xCC"),
            titled(long, b"\xFF\xFF\xFF\xFF", b"\0"),
        ] {
            let stream = MediaSourceStream::new(Box::new(Cursor::new(file)), Default::default());
            let opened = Riff::open(&mut Input::new(stream)).expect("a WAV");
            let tags = &opened.tags[0].media.tags;
            assert_eq!(tags[0].raw.value.to_string(), "Air");
            assert_eq!(opened.track.num_frames, Some(1));
        }
    }
}
