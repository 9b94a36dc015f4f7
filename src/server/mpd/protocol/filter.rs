//! MPD song filters, and their evaluation.

use super::tag::{Tag, Tagged};
use lanradio_catalog::fold;

/// A condition on songs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Filter {
    /// All of these filters match. An empty list matches every song.
    All(Vec<Filter>),
    /// This filter does not match.
    Not(Box<Filter>),
    /// The song has this URI, or is in or below this folder.
    Base(String),
    /// The song's file was modified at or after this time, in seconds since 1970.
    ModifiedSince(i64),
    /// A tag matches a text.
    Text {
        /// The tag to compare; `None` for any tag except the URI.
        tag: Option<Tag>,
        /// The text, which is already folded if `is_folded` is set.
        value: String,
        /// Where in the tag the text must be.
        likeness: Likeness,
        /// Case and accents are ignored.
        is_folded: bool,
    },
}

/// How a tag is compared with a text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Likeness {
    /// The tag equals the text.
    Equal,
    /// The tag contains the text.
    Contains,
    /// The tag begins with the text.
    Begins,
    /// The tag ends with the text.
    Ends,
}

impl Filter {
    /// Whether a song matches.
    pub fn has(&self, song: &impl Tagged) -> bool {
        match self {
            Filter::All(filters) => filters.iter().all(|filter| filter.has(song)),
            Filter::Not(filter) => !filter.has(song),
            Filter::Base(base) => {
                let is_boundary = |rest: &str| rest.is_empty() || rest.starts_with('/');
                base.is_empty()
                    || Tag::FILE
                        .of(song)
                        .strip_prefix(base)
                        .is_some_and(is_boundary)
            }
            Filter::ModifiedSince(since) => song.modified_s().is_some_and(|time| time >= *since),
            Filter::Text {
                tag,
                value,
                likeness,
                is_folded,
            } => {
                let is_like = |text: &str| {
                    let folded = is_folded.then(|| fold(text));
                    let text = folded.as_deref().unwrap_or(text);
                    match likeness {
                        Likeness::Equal => text == value,
                        Likeness::Contains => text.contains(value),
                        Likeness::Begins => text.starts_with(value),
                        Likeness::Ends => text.ends_with(value),
                    }
                };
                match tag {
                    Some(tag) => {
                        is_like(&tag.of(song)) || tag.several(song).into_iter().any(is_like)
                    }
                    None => Tag::supported().filter_map(|tag| tag.field).any(|field| {
                        let text = song.field(field);
                        !text.is_empty()
                            && (is_like(&text) || song.several(field).into_iter().any(is_like))
                    }),
                }
            }
        }
    }

    /// The folder outside which no song matches, if the filter names one.
    pub fn base(&self) -> Option<&str> {
        match self {
            Filter::All(filters) => filters.iter().find_map(Filter::base),
            Filter::Base(base) => Some(base),
            _ => None,
        }
    }

    /// The URI of the only song that can match, if the filter names one.
    pub fn file(&self) -> Option<&str> {
        match self {
            Filter::All(filters) => filters.iter().find_map(Filter::file),
            Filter::Text {
                tag,
                value,
                likeness: Likeness::Equal,
                is_folded: false,
            } if *tag == Some(Tag::FILE) => Some(value),
            _ => None,
        }
    }
}
