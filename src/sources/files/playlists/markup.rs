//! A forgiving scanner for the tags of XML playlists.
//!
//! An XML parser would reject most ASX files, which mix letter case and leave `&` unescaped. This scanner builds no tree and expands no
//! declared entities, so its memory use is constant.

const CDATA: &[u8] = b"<![CDATA[";

/// A start tag or an end tag.
pub(super) struct Tag<'a> {
    /// The element's name, without a namespace prefix.
    name: &'a [u8],
    pub(super) is_end: bool,
    attributes: &'a [u8],
    /// The rest of the document.
    following: &'a [u8],
}

/// The text of an element.
pub(super) enum Content<'a> {
    Escaped(&'a [u8]),
    /// A CDATA section.
    Literal(&'a [u8]),
}

/// The tags of a document in order, without comments and declarations.
pub(super) fn tags(mut rest: &[u8]) -> impl Iterator<Item = Tag<'_>> {
    std::iter::from_fn(move || {
        loop {
            rest = &rest[rest.iter().position(|byte| *byte == b'<')?..];
            rest = match rest {
                [_, b'!', b'-', b'-', comment @ ..] => split(comment, b"-->").1,
                [_, b'!', ..] if rest.starts_with(CDATA) => split(rest, b"]]>").1,
                [_, b'/' | b'A'..=b'Z' | b'a'..=b'z', ..] => {
                    let tag = Tag::at(&rest[1..])?;
                    rest = tag.following;
                    return Some(tag);
                }
                _ => &rest[1..],
            };
        }
    })
}

impl<'a> Tag<'a> {
    /// Reads the tag whose `<` precedes `bytes`. `None` if the document ends inside it.
    fn at(bytes: &'a [u8]) -> Option<Tag<'a>> {
        let is_end = bytes.starts_with(b"/");
        let bytes = &bytes[usize::from(is_end)..];
        let ends_name = |byte: &u8| matches!(byte, b'/' | b'>') || byte.is_ascii_whitespace();
        let (name, attributes) = bytes.split_at(bytes.iter().position(ends_name)?);
        let mut rest = attributes;
        while let Some((_, _, after)) = next_attribute(rest) {
            rest = after;
        }
        let end = rest.iter().position(|byte| *byte == b'>')?;
        Some(Tag {
            name: name.rsplit(|byte| *byte == b':').next()?,
            is_end,
            attributes,
            following: &rest[end + 1..],
        })
    }

    /// True if the tag has this name, in any letter case.
    pub(super) fn is(&self, name: &str) -> bool {
        self.name.eq_ignore_ascii_case(name.as_bytes())
    }

    /// The value of an attribute, still escaped.
    pub(super) fn attribute(&self, wanted: &str) -> Option<Content<'a>> {
        let mut rest = self.attributes;
        loop {
            let (name, value, after) = next_attribute(rest)?;
            if name.eq_ignore_ascii_case(wanted.as_bytes()) {
                return Some(Content::Escaped(value));
            }
            rest = after;
        }
    }

    /// The text between this tag and the next.
    pub(super) fn content(&self) -> Content<'a> {
        let text = self.following.trim_ascii_start();
        match text.strip_prefix(CDATA) {
            Some(section) => Content::Literal(split(section, b"]]>").0),
            None => Content::Escaped(split(text, b"<").0),
        }
    }
}

/// The name and value of the next attribute before the tag's `>`, and what follows it.
fn next_attribute(bytes: &[u8]) -> Option<(&[u8], &[u8], &[u8])> {
    let at = bytes.iter().position(|byte| matches!(byte, b'=' | b'>'))?;
    let (value, rest) = match bytes[at..].strip_prefix(b"=")?.trim_ascii_start() {
        [quote @ (b'"' | b'\''), quoted @ ..] => split(quoted, &[*quote]),
        bare => {
            let ends = |byte: &u8| *byte == b'>' || byte.is_ascii_whitespace();
            bare.split_at(bare.iter().position(ends)?)
        }
    };
    Some((bytes[..at].trim_ascii(), value, rest))
}

/// What precedes and what follows the first `mark`. Without a mark, everything precedes it.
fn split<'a>(bytes: &'a [u8], mark: &[u8]) -> (&'a [u8], &'a [u8]) {
    match bytes.windows(mark.len()).position(|window| window == mark) {
        Some(at) => (&bytes[..at], &bytes[at + mark.len()..]),
        None => (bytes, &[]),
    }
}

/// Replaces XML's predefined entities and character references. Any other `&` is kept.
pub(super) fn unescaped(text: &str) -> String {
    let mut pieces = text.split('&');
    let mut plain = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        let entity = piece.split_once(';');
        let known = entity.and_then(|(name, rest)| Some((character_of(name)?, rest)));
        let (character, rest) = known.unwrap_or(('&', piece));
        plain.push(character);
        plain.push_str(rest);
    }
    plain
}

fn character_of(entity: &str) -> Option<char> {
    match entity {
        "amp" => Some('&'),
        "apos" => Some('\''),
        "gt" => Some('>'),
        "lt" => Some('<'),
        "quot" => Some('"'),
        _ => {
            let number = entity.strip_prefix('#')?;
            let code = match number.strip_prefix(['x', 'X']) {
                Some(hex) => u32::from_str_radix(hex, 16),
                None => number.parse(),
            };
            char::from_u32(code.ok()?)
        }
    }
}
