//! Parser for the XML playlist formats: XSPF, ASX and WPL.

use super::markup::{Content, Tag, tags, unescaped};
use super::text::{MAX_VALUE_BYTES, Text};
use super::{Draft, Kind, Length, PlaylistError};
use lanradio_media::tags::clean;

/// What a tag means for the playlist.
enum Meaning<'a> {
    /// An entry begins.
    Begin,
    /// The current entry ends.
    End,
    /// A whole entry in one tag.
    Single(Content<'a>),
    /// A location of the current entry. Further ones are its mirrors.
    Location(Content<'a>),
    Title(Content<'a>),
    Artist(Content<'a>),
    Duration(Content<'a>),
}

/// The format that the root element stands for.
pub(super) fn kind_of(text: &Text<'_>) -> Option<Kind> {
    let root = tags(text.bytes()).next()?;
    let roots = [
        ("playlist", Kind::Xspf),
        ("asx", Kind::Asx),
        ("smil", Kind::Wpl),
    ];
    roots
        .into_iter()
        .find_map(|(name, kind)| root.is(name).then_some(kind))
}

/// Parses a playlist. A truncated one yields the entries that it has.
pub(super) fn parse(
    kind: Kind,
    text: &Text<'_>,
    max_entries: usize,
) -> Result<Vec<Draft>, PlaylistError> {
    if kind_of(text) != Some(kind) {
        return Err(PlaylistError::Malformed);
    }
    let string = |content: Content<'_>| match content {
        Content::Escaped(bytes) => unescaped(&text.decode(bytes.trim_ascii())),
        Content::Literal(bytes) => text.decode(bytes.trim_ascii()),
    };
    // The first name counts, because an extension may nest elements of the same name.
    let fill = |name: &mut Option<String>, content: Content<'_>| {
        *name = name.take().or_else(|| clean(&string(content)));
    };
    let mut drafts = Vec::<Draft>::new();
    let mut mirrors = 0;
    let mut is_in_entry = false;
    let mut list_title = None;
    for meaning in tags(text.bytes()).filter_map(|tag| meaning_of(kind, &tag)) {
        match (meaning, drafts.last_mut().filter(|_| is_in_entry)) {
            (Meaning::Begin, _) => {
                drafts.push(Draft::default());
                is_in_entry = true;
            }
            (Meaning::End, _) => is_in_entry = false,
            (Meaning::Single(location), _) => {
                let mut draft = Draft::default();
                draft.entry.location = string(location).into_bytes();
                drafts.push(draft);
                is_in_entry = false;
            }
            (Meaning::Location(location), Some(draft)) => {
                let location = string(location).into_bytes();
                if draft.entry.location.is_empty() {
                    draft.entry.location = location;
                } else if (1..=MAX_VALUE_BYTES).contains(&location.len()) {
                    draft.entry.mirrors.push(location);
                    mirrors += 1;
                }
            }
            (Meaning::Title(title), Some(draft)) => fill(&mut draft.entry.title, title),
            (Meaning::Title(title), None) => list_title = Some(title),
            (Meaning::Artist(artist), Some(draft)) => fill(&mut draft.entry.artist, artist),
            (Meaning::Duration(number), Some(draft)) => {
                // ASX writes hours, minutes and seconds.
                draft.length = Length::parse(&string(number).replace(':', ""));
            }
            (Meaning::Location(_) | Meaning::Artist(_) | Meaning::Duration(_), None) => {}
        }
        if drafts.len() + mirrors > max_entries {
            return Err(PlaylistError::TooLong(max_entries));
        }
    }
    // A station's ASX often has its name at the top.
    if let (Kind::Asx, [only], Some(title)) = (kind, &mut drafts[..], list_title) {
        fill(&mut only.entry.title, title);
    }
    Ok(drafts)
}

fn meaning_of<'a>(kind: Kind, tag: &Tag<'a>) -> Option<Meaning<'a>> {
    let is_entry = tag.is(if kind == Kind::Xspf { "track" } else { "entry" });
    Some(match kind {
        _ if tag.is_end => return is_entry.then_some(Meaning::End),
        Kind::Xspf | Kind::Asx if is_entry => Meaning::Begin,
        Kind::Xspf | Kind::Asx if tag.is("title") => Meaning::Title(tag.content()),
        Kind::Xspf if tag.is("location") => Meaning::Location(tag.content()),
        Kind::Xspf if tag.is("creator") => Meaning::Artist(tag.content()),
        Kind::Xspf if tag.is("duration") => Meaning::Duration(tag.content()),
        Kind::Asx if tag.is("ref") => Meaning::Location(tag.attribute("href")?),
        Kind::Asx if tag.is("entryref") => Meaning::Single(tag.attribute("href")?),
        Kind::Asx if tag.is("duration") => Meaning::Duration(tag.attribute("value")?),
        Kind::Wpl if tag.is("media") => Meaning::Single(tag.attribute("src")?),
        _ => return None,
    })
}
