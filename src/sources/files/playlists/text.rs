//! The text of a playlist or cue sheet, in whatever encoding it was saved.
//!
//! Legacy code pages are decoded value by value, because a path may also exist on disk in its original bytes.

use std::borrow::Cow;

use encoding_rs::{Encoding, UTF_8};
use quick_xml::Reader;
use quick_xml::events::Event;

use lanradio_media::tags::clean;
use lanradio_media::text::{NotText, code_page, decode};

/// Longer values are neither paths nor addresses that a server would accept.
pub(super) const MAX_VALUE_BYTES: usize = 8 << 10;
const BYTE_ORDER_MARK: &[u8] = b"\xef\xbb\xbf";

/// Text in an ASCII-compatible encoding, with the code page of its non-ASCII bytes.
pub(crate) struct Text<'a> {
    bytes: Cow<'a, [u8]>,
    page: &'static Encoding,
}

impl<'a> Text<'a> {
    /// Detects the encoding.
    ///
    /// # Errors
    /// If there are zero bytes other than padding at the end, and no byte order mark of UTF-16.
    pub(crate) fn new(bytes: &'a [u8]) -> Result<Text<'a>, NotText> {
        if Encoding::for_bom(bytes).is_some_and(|(encoding, _)| encoding != UTF_8) {
            return Ok(Text {
                bytes: decode(bytes, UTF_8).into_bytes().into(),
                page: UTF_8,
            });
        }
        let end = bytes.iter().rposition(|byte| *byte != 0);
        let unpadded = &bytes[..end.map_or(0, |last| last + 1)];
        if unpadded.contains(&0) {
            return Err(NotText);
        }
        let pieces = unpadded.split(|byte| matches!(byte, b'\n' | b'\r' | b'<'));
        Ok(Text {
            bytes: unpadded.into(),
            page: declared(unpadded).unwrap_or_else(|| code_page(pieces)),
        })
    }

    /// The code page of values that are not UTF-8.
    pub(crate) fn page(&self) -> &'static Encoding {
        self.page
    }

    /// Decodes an XML document, tag by tag.
    pub(super) fn markup(&self) -> String {
        let pieces = self.bytes.split_inclusive(|byte| *byte == b'<');
        pieces.map(|piece| decode(piece, self.page)).collect()
    }

    /// The lines that are not empty, trimmed. Files that were joined have byte order marks in the middle.
    pub(crate) fn lines(&self) -> impl Iterator<Item = &[u8]> {
        let lines = self.bytes.split(|byte| matches!(byte, b'\n' | b'\r' | 0));
        lines
            .filter(|line| !line.is_empty())
            .map(|line| line.strip_prefix(BYTE_ORDER_MARK).unwrap_or(line))
            .map(<[u8]>::trim_ascii)
            .filter(|line| !line.is_empty())
    }

    /// Decodes a part of this text. An oversized value is truncated, but remains longer than `MAX_VALUE_BYTES`.
    pub(crate) fn decode(&self, value: &[u8]) -> String {
        decode(&value[..value.len().min(2 * MAX_VALUE_BYTES)], self.page)
    }

    /// Decodes a part of this text for display.
    pub(super) fn title(&self, value: &[u8]) -> Option<String> {
        clean(&self.decode(value))
    }
}

/// The legacy code page that an XML declaration names.
fn declared(bytes: &[u8]) -> Option<&'static Encoding> {
    let Ok(Event::Decl(declaration)) = Reader::from_reader(bytes.trim_ascii_start()).read_event()
    else {
        return None;
    };
    let encoding = Encoding::for_label(declaration.encoding()?.ok()?.as_bytes())?;
    (encoding != UTF_8 && encoding.is_ascii_compatible()).then_some(encoding)
}
