//! Tolerant reader for ID3 tags of any version: title, artists, album, position in the album, gain and artwork.
//!
//! Tags are found at the start of a file, in its last 128 bytes, and as a chunk in WAV and AIFF. symphonia also reads them, but trusts the
//! declared text encoding; other libraries discard a whole tag for one bad field. This reader skips a bad field and keeps the rest.

use std::borrow::Cow;
use std::io;

use encoding_rs::{Encoding, UTF_16BE, UTF_16LE};
use symphonia::core::errors::{Result, decode_error};
use symphonia::core::formats::probe::{
    Anchors, ProbeDataMatchSpec, ProbeMetadataData, ProbeableMetadata, Score, Scoreable,
};
use symphonia::core::io::{MediaSourceStream, ReadBytes, ScopedStream};
use symphonia::core::meta::well_known::{METADATA_ID_ID3V1, METADATA_ID_ID3V2};
use symphonia::core::meta::{
    MetadataBuffer, MetadataInfo, MetadataOptions, MetadataReader, MetadataRevision, Visual,
};

use super::super::tags::{Field, is_other_key, revision, visual};
use super::super::text::{code_page, decode};

/// The length of an ID3v2 header.
pub(crate) const HEADER_BYTES: usize = 10;
/// The fixed length of an ID3v1 tag.
pub(crate) const VERSION_1_BYTES: usize = 128;
/// The ID3v2.4 frame flag for unsynchronisation, which inserts a zero after each 0xFF.
const UNSYNCHRONISED: u8 = 0x02;
/// The maximum number of bytes read from a tag. It leaves room for the largest picture, and for other frames beside it.
pub(crate) const MAX_TAG_BYTES: u64 = 20 << 20;

const VERSION_1: MetadataInfo = MetadataInfo {
    metadata: METADATA_ID_ID3V1,
    short_name: "id3v1",
    long_name: "ID3v1",
};
const VERSION_2: MetadataInfo = MetadataInfo {
    metadata: METADATA_ID_ID3V2,
    short_name: "id3v2",
    long_name: "ID3v2",
};

/// The length of an ID3v2 tag without its header. `None` if `header` is not an ID3v2 header.
pub(crate) fn body_length(header: &[u8]) -> Option<u64> {
    let &[b'I', b'D', b'3', 2..=4, _, flags, a, b, c, d, ..] = header else {
        return None;
    };
    let size = synchsafe([a, b, c, d])?;
    let footer = if flags & 0x10 != 0 { HEADER_BYTES } else { 0 };
    Some(u64::from(size) + footer as u64)
}

/// Decodes a synchsafe integer. It has seven bits in each of four bytes, so that it cannot resemble an MPEG sync word.
fn synchsafe(bytes: [u8; 4]) -> Option<u32> {
    let is_valid = bytes.iter().all(|byte| byte & 0x80 == 0);
    is_valid.then(|| {
        bytes
            .iter()
            .fold(0, |sum, byte| sum << 7 | u32::from(*byte))
    })
}

/// Parses a complete ID3v2 tag, including its header.
pub(crate) fn read(tag: &[u8]) -> MetadataRevision {
    let fields = tag.split_at_checked(HEADER_BYTES).map(|(header, body)| {
        let version = header[3];
        let flags = header[5];
        let unsynchronised = flags & 0x80 != 0;
        // Version 4 unsynchronises each frame separately, and some programs set the flag only in the tag's header.
        let frame_flags = if unsynchronised { UNSYNCHRONISED } else { 0 };
        let body = if unsynchronised && version < 4 {
            resynchronised(body)
        } else {
            Cow::Borrowed(body)
        };
        let extended = (flags & 0x40 != 0 && version > 2).then(|| extended_header(&body, version));
        let frames = &body[extended.unwrap_or(0).min(body.len())..];
        let frames = || frames_of(frames, version, frame_flags);
        (
            [texts(frames()), frames().filter_map(user_text).collect()].concat(),
            frames().filter_map(picture).collect(),
        )
    });
    let (texts, pictures) = fields.unwrap_or_default();
    let mut tag = revision(VERSION_2, texts);
    tag.media.visuals = pictures;
    tag
}

fn extended_header(body: &[u8], version: u8) -> usize {
    let Some(size) = body.first_chunk::<4>() else {
        return 0;
    };
    match version {
        3 => (u32::from_be_bytes(*size) as usize).saturating_add(4),
        _ => synchsafe(*size).unwrap_or(0) as usize,
    }
}

/// Reverses unsynchronisation by removing the zero after each 0xFF.
fn resynchronised(bytes: &[u8]) -> Cow<'_, [u8]> {
    let mut before = 0;
    let kept = bytes.iter().copied().filter(|&byte| {
        let inserted = before == 0xFF && byte == 0;
        before = byte;
        !inserted
    });
    kept.collect()
}

/// The name and content of each readable frame. `frame_flags` are added to every frame's own flags.
fn frames_of(
    mut body: &[u8],
    version: u8,
    frame_flags: u8,
) -> impl Iterator<Item = (&[u8], Cow<'_, [u8]>)> {
    let next = move || {
        let (name, content, rest) = frame(body, version, frame_flags)?;
        body = rest;
        Some(content.map(|content| (name, content)))
    };
    std::iter::from_fn(next).flatten()
}

/// Parses a picture frame, which holds the text encoding, the media type, the picture type, a description, and the picture.
fn picture((name, content): (&[u8], Cow<'_, [u8]>)) -> Option<Visual> {
    let (encoding, rest) = content.split_first()?;
    let after_type = match name {
        b"APIC" => rest.iter().position(|byte| *byte == 0)? + 1,
        b"PIC" => 3,
        _ => return None,
    };
    let (picture_type, rest) = rest.get(after_type..)?.split_first()?;
    // In UTF-16, each code unit has two bytes, and so has the terminator.
    let unit = if matches!(encoding, 1 | 2) { 2 } else { 1 };
    let end = rest
        .chunks(unit)
        .position(|unit| unit.iter().all(|byte| *byte == 0))?;
    Some(visual(
        u32::from(*picture_type),
        rest.get((end + 1) * unit..)?,
    ))
}

/// A user-defined text, if it is one that is read. Its values are joined by semicolons.
fn user_text((name, content): (&[u8], Cow<'_, [u8]>)) -> Option<(Field, String)> {
    let (kind, text) = content
        .split_first()
        .filter(|_| matches!(name, b"TXXX" | b"TXX"))?;
    let text = read_text(*kind, text, encoding_rs::UTF_8)
        .replacen('\0', "=", 1)
        .replace('\u{FEFF}', "");
    let text = text.trim_end_matches('\0').replace('\0', ";");
    is_other_key(text.split('=').next()?).then_some((Field::Other, text))
}

/// A field and its frame's content, which is an encoding byte followed by the text.
type Text<'a> = (Field, Cow<'a, [u8]>);

fn texts<'a>(frames: impl Iterator<Item = (&'a [u8], Cow<'a, [u8]>)>) -> Vec<(Field, String)> {
    let found = frames.filter_map(|(name, content)| {
        let field = match name {
            b"TIT2" | b"TT2" => Field::Title,
            b"TPE1" | b"TP1" => Field::Artist,
            b"TPE2" | b"TP2" => Field::AlbumArtist,
            b"TALB" | b"TAL" => Field::Album,
            b"TCON" | b"TCO" => Field::Genre,
            b"TDRC" | b"TYER" | b"TYE" => Field::Date,
            b"TCMP" | b"TCP" => Field::Compilation,
            b"TPOS" | b"TPA" => Field::DiscNumber,
            b"TRCK" | b"TRK" => Field::TrackNumber,
            _ => return None,
        };
        Some((field, content))
    });
    let found: Vec<Text<'_>> = found.collect();
    let is_8_bit = |text: &&Text<'_>| !matches!(text.1.first(), Some(1 | 2));
    let page = code_page(found.iter().filter(is_8_bit).map(|(_, text)| &text[..]));
    let values = found.iter().flat_map(|(field, content)| {
        let text = content
            .split_first()
            .map(|(kind, text)| read_text(*kind, text, page));
        let values: Vec<String> = text
            .iter()
            .flat_map(|text| text.split('\0'))
            .map(str::to_owned)
            .collect();
        values.into_iter().map(|value| (*field, value))
    });
    values.collect()
}

fn read_text(kind: u8, text: &[u8], page: &'static Encoding) -> String {
    // Some programs end UTF-16 with a single zero byte.
    let whole_units = &text[..text.len() / 2 * 2];
    match kind {
        1 => UTF_16LE.decode(whole_units).0.into_owned(),
        2 => UTF_16BE.decode(whole_units).0.into_owned(),
        _ => decode(text, page),
    }
}

/// A parsed frame: its name, its content if that is readable, and the bytes after it.
type Frame<'a> = (&'a [u8], Option<Cow<'a, [u8]>>, &'a [u8]);

fn frame(body: &[u8], version: u8, frame_flags: u8) -> Option<Frame<'_>> {
    let (name_bytes, header_bytes) = if version == 2 { (3, 6) } else { (4, 10) };
    let (header, rest) = body.split_at_checked(header_bytes)?;
    let (name, numbers) = header.split_at(name_bytes);
    let name = match name {
        // The padding after the last frame. A frame of any other name counts, if its size fits.
        [0, ..] => return None,
        // iTunes writes version 2 names, padded with a zero or a space, into later tags.
        [short @ .., 0 | b' '] => short,
        name => name,
    };
    let (size, flags) = match *numbers {
        [a, b, c] => (u32::from_be_bytes([0, a, b, c]), 0),
        [a, b, c, d, _, flags] => (size_of([a, b, c, d], rest, version), flags),
        _ => return None,
    };
    let (content, rest) = rest.split_at_checked(size as usize)?;
    Some((name, unpack(content, flags | frame_flags, version), rest))
}

/// A frame's size. Version 4 requires synchsafe sizes, but iTunes wrote plain ones for years. The plain size is used if only it leads to
/// another frame.
fn size_of(bytes: [u8; 4], rest: &[u8], version: u8) -> u32 {
    let plain = u32::from_be_bytes(bytes);
    let Some(synchsafe) = synchsafe(bytes).filter(|_| version == 4) else {
        return plain;
    };
    let reaches_frame = |size: u32| {
        rest.get(size as usize..).is_some_and(|next| {
            let name = &next[..next.len().min(4)];
            let size = next
                .get(4..)
                .and_then(|size| self::synchsafe(*size.first_chunk()?));
            name.iter().all(|byte| *byte == 0)
                || name.iter().all(u8::is_ascii_alphanumeric)
                || size.is_some_and(|size| (1..next.len()).contains(&(size as usize)))
        })
    };
    if !reaches_frame(synchsafe) && reaches_frame(plain) {
        plain
    } else {
        synchsafe
    }
}

/// A frame's content without the additions that its flags declare. `None` if it is compressed or encrypted, which titles never are.
fn unpack(content: &[u8], flags: u8, version: u8) -> Option<Cow<'_, [u8]>> {
    let (unreadable, grouped, unsynchronised, has_length) = match version {
        4 => (
            flags & 0x0C,
            flags & 0x40,
            flags & UNSYNCHRONISED,
            flags & 0x01,
        ),
        _ => (flags & 0xC0, flags & 0x20, 0, 0),
    };
    if unreadable != 0 {
        return None;
    }
    let before = usize::from(grouped != 0) + if has_length != 0 { 4 } else { 0 };
    let content = content.get(before..)?;
    Some(if unsynchronised != 0 {
        resynchronised(content)
    } else {
        Cow::Borrowed(content)
    })
}

/// The texts of an ID3v1 tag.
fn read_version_1(tag: &[u8; VERSION_1_BYTES]) -> MetadataRevision {
    let fields = [
        (Field::Title, &tag[3..33]),
        (Field::Artist, &tag[33..63]),
        (Field::Album, &tag[63..93]),
        (Field::Date, &tag[93..97]),
    ];
    let texts = fields.map(|(field, bytes)| (field, version_1_text(bytes)));
    let page = code_page(texts.iter().map(|(_, text)| *text));
    let texts = texts.map(|(field, text)| (field, decode(text, page)));
    // ID3v1.1 ends the comment with a zero and the track number.
    let track = (tag[125] == 0).then(|| (Field::TrackNumber, tag[126].to_string()));
    let genre = (Field::Genre, tag[127].to_string());
    revision(VERSION_1, texts.into_iter().chain(track).chain([genre]))
}

/// The text in a field of an ID3v1 tag, which is padded with zeros or spaces. Spaces are trimmed later, for display.
fn version_1_text(field: &[u8]) -> &[u8] {
    let text = field.split(|byte| *byte == 0).next().unwrap_or(field);
    match str::from_utf8(field) {
        // A text that is too long for its field is cut, even within a character.
        Err(error) if text == field && error.error_len().is_none() => &text[..error.valid_up_to()],
        _ => text,
    }
}

/// Reader for an ID3v2 tag that symphonia's probe finds before the audio.
pub(super) struct Version2<'s>(MediaSourceStream<'s>);

impl Scoreable for Version2<'_> {
    fn score(mut input: ScopedStream<&mut MediaSourceStream<'_>>) -> Result<Score> {
        let mut header = [0; HEADER_BYTES];
        input.read_buf_exact(&mut header)?;
        Ok(match body_length(&header) {
            Some(_) => Score::Supported(u8::MAX),
            None => Score::Unsupported,
        })
    }
}

impl ProbeableMetadata<'_> for Version2<'_> {
    fn try_probe_new(
        stream: MediaSourceStream<'_>,
        _: MetadataOptions,
    ) -> Result<Box<dyn MetadataReader + '_>> {
        Ok(Box::new(Version2(stream)))
    }

    fn probe_data() -> &'static [ProbeMetadataData] {
        const { &[probed(VERSION_2, &[b"ID3"], Anchors::None)] }
    }
}

impl MetadataReader for Version2<'_> {
    fn metadata_info(&self) -> &MetadataInfo {
        &VERSION_2
    }

    fn read_all(&mut self) -> Result<MetadataBuffer> {
        let mut tag = vec![0; HEADER_BYTES];
        self.0.read_buf_exact(&mut tag)?;
        let Some(length) = body_length(&tag) else {
            return decode_error("id3v2: no header");
        };
        let read = length.min(MAX_TAG_BYTES);
        io::Read::read_to_end(&mut io::Read::take(&mut self.0, read), &mut tag)?;
        self.0.ignore_bytes(length - read)?;
        Ok(only(self::read(&tag)))
    }

    fn into_inner<'s>(self: Box<Self>) -> MediaSourceStream<'s>
    where
        Self: 's,
    {
        self.0
    }
}

/// Reader for an ID3v1 tag that symphonia's probe finds in the last 128 bytes of a file.
pub(super) struct Version1<'s>(MediaSourceStream<'s>);

impl Scoreable for Version1<'_> {
    fn score(_: ScopedStream<&mut MediaSourceStream<'_>>) -> Result<Score> {
        Ok(Score::Supported(u8::MAX))
    }
}

impl ProbeableMetadata<'_> for Version1<'_> {
    fn try_probe_new(
        stream: MediaSourceStream<'_>,
        _: MetadataOptions,
    ) -> Result<Box<dyn MetadataReader + '_>> {
        Ok(Box::new(Version1(stream)))
    }

    fn probe_data() -> &'static [ProbeMetadataData] {
        const {
            &[probed(
                VERSION_1,
                &[b"TAG"],
                Anchors::Exclusive(&[VERSION_1_BYTES as u32]),
            )]
        }
    }
}

impl MetadataReader for Version1<'_> {
    fn metadata_info(&self) -> &MetadataInfo {
        &VERSION_1
    }

    fn read_all(&mut self) -> Result<MetadataBuffer> {
        let mut tag = [0; VERSION_1_BYTES];
        self.0.read_buf_exact(&mut tag)?;
        Ok(only(read_version_1(&tag)))
    }

    fn into_inner<'s>(self: Box<Self>) -> MediaSourceStream<'s>
    where
        Self: 's,
    {
        self.0
    }
}

const fn probed(
    info: MetadataInfo,
    markers: &'static [&'static [u8]],
    anchors: Anchors,
) -> ProbeMetadataData {
    ProbeMetadataData {
        spec: ProbeDataMatchSpec {
            extensions: &[],
            mime_types: &[],
            markers,
        },
        info,
        anchors,
    }
}

fn only(revision: MetadataRevision) -> MetadataBuffer {
    MetadataBuffer {
        revision,
        side_data: Vec::new(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A whole tag.
    fn tag(version: u8, flags: u8, body: &[u8]) -> Vec<u8> {
        let size = [21, 14, 7, 0].map(|bit| (body.len() >> bit) as u8 & 0x7F);
        [b"ID3", &[version, 0, flags], &size[..], body].concat()
    }

    fn titles(tag: &[u8]) -> Vec<String> {
        let tags = read(tag).media.tags;
        tags.iter().map(|tag| tag.raw.value.to_string()).collect()
    }

    #[test]
    fn title_is_found_in_tags_of_every_version() {
        let long = [b"\0Title ".to_vec(), vec![b'x'; 200]].concat();
        let sized =
            |size: [u8; 4]| [b"TIT2", &size[..], b"\0\0", &long, b"TPE1\0\0\0\x02\0\0\0A"].concat();
        let text = format!("Title {}", "x".repeat(200));
        let table: &[(&str, Vec<u8>, &[&str])] = &[
            (
                "2.2",
                tag(2, 0, b"TT2\0\0\x04\0AirTP1\0\0\x05\0Bach\0\0"),
                &["Air", "Bach"],
            ),
            ("2.3", tag(3, 0, b"TIT2\0\0\0\x04\0\0\0Air"), &["Air"]),
            ("2.4", tag(4, 0, &sized([0, 0, 1, 79])), &[&text, "A"]),
            (
                "2.4 of iTunes",
                tag(4, 0, &sized([0, 0, 0, 207])),
                &[&text, "A"],
            ),
            (
                "extended",
                tag(3, 0x40, b"\0\0\0\x06\0\0\0\0\0\0TIT2\0\0\0\x04\0\0\0Air"),
                &["Air"],
            ),
            (
                "unsynchronised",
                tag(3, 0x80, b"TIT2\0\0\0\x05\0\0\x01\xFF\0\xFEA\0"),
                &["A"],
            ),
            (
                "2.4, unsynchronised as a whole",
                tag(4, 0x80, b"TIT2\0\0\0\x06\0\0\x01\xFF\0\xFEA\0"),
                &["A"],
            ),
            (
                "grouped",
                tag(3, 0, b"TIT2\0\0\0\x05\0\x20G\0Air"),
                &["Air"],
            ),
            (
                "encrypted",
                tag(3, 0, b"TIT2\0\0\0\x04\0\x40xxxxTPE1\0\0\0\x02\0\0\0A"),
                &["A"],
            ),
            (
                "too long",
                tag(3, 0, b"TPE1\0\0\0\x02\0\0\0ATIT2\xFF\xFF\xFF\xFF\0\0\0Air"),
                &["A"],
            ),
            (
                "odd names",
                tag(3, 0, b"TSP \0\0\0\x02\0\0\0B\xA9n-m\0\0\0\x01\0\0xTT2 \0\0\0\x04\0\0\0AirTPE1\0\0\0\x02\0\0\0A"),
                &["Air", "A"],
            ),
            (
                "2.4, an odd name after a long frame",
                tag(4, 0, &[b"TIT2\0\0\x01\x4F\0\0", &long[..], b"TSP \0\0\0\x02\0\0\0BTPE1\0\0\0\x02\0\0\0A", &[0; 500]].concat()),
                &[&text, "A"],
            ),
            (
                "a stale frame after the padding",
                tag(3, 0, b"\0\0\0\0\0\0\0\0\0\0TPE1\0\0\0\x02\0\0\0A"),
                &[],
            ),
            ("padded", tag(3, 0, &[0; 100]), &[]),
            ("empty", tag(4, 0, b""), &[]),
        ];
        for (name, tag, expected) in table {
            assert_eq!(titles(tag), *expected, "{name}");
            for length in HEADER_BYTES..tag.len() {
                let _ = titles(&tag[..length]);
            }
        }
    }

    #[test]
    fn title_that_version_1_cuts_within_a_character_stays_readable() {
        let cut = &"Группа крови на рукаве".as_bytes()[..30];
        for (title, expected) in [(cut, "Группа крови на"), (b"Caf\xE9", "Café")] {
            let mut tag = [0; VERSION_1_BYTES];
            tag[3..][..title.len()].copy_from_slice(title);
            let tags = read_version_1(&tag).media.tags;
            assert_eq!(tags[0].raw.value.to_string().trim_end(), expected);
        }
    }

    #[test]
    fn length_is_read_from_headers_only() {
        assert_eq!(body_length(b"ID3\x03\0\0\0\0\x01\x7F"), Some(255));
        assert_eq!(
            body_length(b"ID3\x04\0\x10\0\0\0\x01"),
            Some(11),
            "with a footer"
        );
        for other in [
            &b"ID3\x03\0\0\0\0\x80\0"[..],
            b"ID3\x05\0\0\0\0\0\0",
            b"ID3 is a tag",
            b"ID3",
        ] {
            assert_eq!(body_length(other), None, "{other:?}");
        }
    }
}
