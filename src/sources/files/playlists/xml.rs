//! Parser for the XML playlist formats: XSPF, ASX and WPL.
//!
//! Most ASX files are not well-formed: they mix letter case, and leave `&` unescaped. The reader therefore checks as little as it can. It
//! expands no declared entities.

use quick_xml::Reader;
use quick_xml::escape::unescape;
use quick_xml::events::{BytesStart, Event};

use super::text::{MAX_VALUE_BYTES, Text};
use super::{Draft, Kind, Length, PlaylistError};
use lanradio_media::tags::clean;

/// Finding that a tag is damaged may take a search to the end of the document. All such searches together may cover it this many times.
const MAX_SEARCHES: usize = 64;

/// What a tag means for the playlist.
enum Meaning {
    /// An entry begins.
    Begin,
    /// The current entry ends.
    End,
    /// A whole entry in one tag.
    Single(String),
    /// A location of the current entry. Further ones are its mirrors.
    Location(String),
    Title(String),
    Artist(String),
    Duration(String),
}

/// The format that the root element stands for.
pub(super) fn kind_of(text: &Text<'_>) -> Option<Kind> {
    Markup::of(&text.markup()).root()
}

/// Parses a playlist. A truncated one yields the entries that it has.
pub(super) fn parse(
    kind: Kind,
    text: &Text<'_>,
    max_entries: usize,
) -> Result<Vec<Draft>, PlaylistError> {
    let document = text.markup();
    let mut markup = Markup::of(&document);
    if markup.root() != Some(kind) {
        return Err(PlaylistError::Malformed);
    }
    // The first name counts, because an extension may nest elements of the same name.
    let fill = |name: &mut Option<String>, text: String| {
        *name = name.take().or_else(|| clean(&text));
    };
    let mut drafts = Vec::<Draft>::new();
    let mut mirrors = 0;
    let mut is_in_entry = false;
    let mut list_title = None;
    while let Some(meaning) = markup.next_meaning(kind)? {
        match (meaning, drafts.last_mut().filter(|_| is_in_entry)) {
            (Meaning::Begin, _) => {
                drafts.push(Draft::default());
                is_in_entry = true;
            }
            (Meaning::End, _) => is_in_entry = false,
            (Meaning::Single(location), _) => {
                let mut draft = Draft::default();
                draft.entry.location = location.into_bytes();
                drafts.push(draft);
                is_in_entry = false;
            }
            (Meaning::Location(location), Some(draft)) => {
                let location = location.into_bytes();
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
                draft.length = Length::parse(&number.replace(':', ""));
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

/// The part of a document that has not been read yet.
struct Markup<'a> {
    rest: &'a str,
    /// How many more bytes may be searched for the ends of damaged tags.
    budget: usize,
}

impl<'a> Markup<'a> {
    fn of(document: &'a str) -> Self {
        Markup {
            rest: document,
            budget: document.len().saturating_mul(MAX_SEARCHES),
        }
    }

    /// Reads up to the root element, and returns the format that it stands for.
    fn root(&mut self) -> Option<Kind> {
        let root = loop {
            if let Event::Start(tag) | Event::Empty(tag) = self.next_event().ok()?? {
                break tag;
            }
        };
        match root.local_name().as_ref().to_ascii_lowercase().as_str() {
            "playlist" => Some(Kind::Xspf),
            "asx" => Some(Kind::Asx),
            "smil" => Some(Kind::Wpl),
            _ => None,
        }
    }

    /// Reads up to the next tag that means something. `None` at the end of the document.
    fn next_meaning(&mut self, kind: Kind) -> Result<Option<Meaning>, PlaylistError> {
        let entry = if kind == Kind::Xspf { "track" } else { "entry" };
        while let Some(event) = self.next_event()? {
            let meaning = match event {
                Event::Start(tag) | Event::Empty(tag) => meaning_of(kind, &tag, self.rest),
                Event::End(tag) if tag.local_name().as_ref().eq_ignore_ascii_case(entry) => {
                    Some(Meaning::End)
                }
                _ => None,
            };
            if meaning.is_some() {
                return Ok(meaning);
            }
        }
        Ok(None)
    }

    /// Reads the next tag, comment or declaration. `None` at the end of the document, which may be within a tag.
    ///
    /// A stray quote would make a tag swallow those that follow. A tag that has no end, or contains another, therefore ends at its first `>`.
    fn next_event(&mut self) -> Result<Option<Event<'a>>, PlaylistError> {
        while let Some(start) = self.rest.find('<') {
            let markup = &self.rest[start..];
            let mut reader = Reader::from_str(markup);
            reader.config_mut().allow_unmatched_ends = true;
            let event = reader.read_event();
            let length = markup.len() - reader.get_ref().len();
            let searched = match event {
                Ok(Event::Start(tag) | Event::Empty(tag)) if has_swallowed_a_tag(&tag) => length,
                Ok(Event::End(tag)) if tag.contains('<') => length,
                Ok(event) => {
                    self.rest = &markup[length..];
                    return Ok(Some(event));
                }
                Err(_) => markup.len(),
            };
            let left = self.budget.checked_sub(searched);
            self.budget = left.ok_or(PlaylistError::Malformed)?;
            let Some((tag, following)) = markup[1..].split_once('>') else {
                break;
            };
            self.rest = tag.find('<').map_or(following, |at| &markup[1 + at..]);
            if let Some(name_length @ 1..) = tag.find(|c: char| !c.is_ascii_alphabetic()) {
                let mut tag = tag.to_owned();
                if tag.matches('"').count() % 2 == 1 {
                    tag = format!("{}\"", tag.strip_suffix('/').unwrap_or(&tag));
                }
                let tag = BytesStart::from_content(tag, name_length);
                return Ok(Some(Event::Start(tag)));
            }
        }
        Ok(None)
    }
}

/// True if a tag contains a `<`, unless all its attributes are properly quoted.
fn has_swallowed_a_tag(tag: &BytesStart<'_>) -> bool {
    let is_faulty = || tag.attributes().with_checks(false).any(|one| one.is_err());
    tag.name().as_ref().contains('<') || tag.contains('<') && is_faulty()
}

fn meaning_of(kind: Kind, tag: &BytesStart<'_>, following: &str) -> Option<Meaning> {
    let name = tag.local_name().as_ref().to_ascii_lowercase();
    Some(match (kind, name.as_str()) {
        (Kind::Xspf, "track") | (Kind::Asx, "entry") => Meaning::Begin,
        (Kind::Xspf | Kind::Asx, "title") => Meaning::Title(content(following)),
        (Kind::Xspf, "location") => Meaning::Location(content(following)),
        (Kind::Xspf, "creator") => Meaning::Artist(content(following)),
        (Kind::Xspf, "duration") => Meaning::Duration(content(following)),
        (Kind::Asx, "ref") => Meaning::Location(attribute(tag, "href")?),
        (Kind::Asx, "entryref") => Meaning::Single(attribute(tag, "href")?),
        (Kind::Asx, "duration") => Meaning::Duration(attribute(tag, "value")?),
        (Kind::Wpl, "media") => Meaning::Single(attribute(tag, "src")?),
        _ => return None,
    })
}

/// The value of the attribute with this name, in any letter case.
fn attribute(tag: &BytesStart<'_>, name: &str) -> Option<String> {
    let mut attributes = tag.html_attributes();
    let mut valid = attributes.with_checks(false).flatten();
    let found = valid.find(|attribute| attribute.key.as_ref().eq_ignore_ascii_case(name))?;
    Some(unescaped(&found.value))
}

/// The CDATA section or the text that follows a tag.
fn content(following: &str) -> String {
    match Reader::from_str(following.trim_ascii_start()).read_event() {
        Ok(Event::CData(section)) => section.into_inner().trim_ascii().to_owned(),
        _ => unescaped(following.split('<').next().unwrap_or_default()),
    }
}

/// Trims a text and replaces its references. They are replaced one by one, because `unescape` refuses a text with a bare `&`.
fn unescaped(text: &str) -> String {
    let mut plain = String::new();
    for piece in text.trim_ascii().split_inclusive(';') {
        let (before, reference) = piece.split_at(piece.rfind('&').unwrap_or(0));
        plain += before;
        plain += &unescape(reference).unwrap_or(reference.into());
    }
    plain
}
