//! Formatting of MPD responses as `key: value` lines.

use std::fmt::{self, Display, Formatter, Write};
use std::iter;

use jiff::Timestamp;

use super::protocol::{Field, OneLine, Tag, Tagged};
use super::track::Track;

/// The number of items in one piece of a response.
const PIECE_ITEMS: usize = 256;

/// A response, in pieces. They are formatted as the client reads them, because there may be 100,000 songs.
pub(super) type Response<'a> = Box<dyn Iterator<Item = Vec<u8>> + 'a>;

/// A response that `put` formats item by item.
pub(super) fn listing<'a, T>(
    items: impl IntoIterator<Item = T, IntoIter: 'a>,
    mut put: impl FnMut(&mut Lines, T) + 'a,
) -> Response<'a> {
    let mut items = items.into_iter().peekable();
    Box::new(iter::from_fn(move || {
        items.peek()?;
        let mut lines = Lines::default();
        for item in items.by_ref().take(PIECE_ITEMS) {
            put(&mut lines, item);
        }
        Some(lines.0.into_bytes())
    }))
}

/// A response in one piece.
pub(super) fn whole<'a>(bytes: impl Into<Vec<u8>>) -> Response<'a> {
    Box::new(iter::once(bytes.into()))
}

/// The lines of a response.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Lines(pub(super) String);

impl Lines {
    /// Adds a line. Users' text must be wrapped in [`OneLine`], unless it is from the catalog, which has no control characters.
    pub(super) fn put(&mut self, key: &str, value: impl Display) {
        // Writing to a `String` cannot fail.
        let _ = writeln!(self.0, "{key}: {value}");
    }

    /// Adds a tag's value, even if it is empty.
    pub(super) fn put_value(&mut self, tag: Tag, value: &str) {
        self.put(tag.name, OneLine(value));
    }

    pub(super) fn put_modified(&mut self, seconds: i64) {
        self.put(
            "Last-Modified",
            Timestamp::from_second(seconds).unwrap_or_default(),
        );
    }

    pub(super) fn put_file(&mut self, track: &Track<'_>) {
        self.put("file", track.field(Field::File));
    }

    /// Adds a song, with those of `tags` that it has.
    pub(super) fn put_track(&mut self, track: &Track<'_>, tags: &[Tag]) {
        self.put_file(track);
        if let Some(seconds) = track.modified_s() {
            self.put_modified(seconds);
        }
        for tag in tags {
            let Some(field) = tag.field else { continue };
            let (whole, several) = (track.field(field), track.several(field));
            if several.is_empty() && !whole.is_empty() {
                self.put_value(*tag, &whole);
            }
            for value in several {
                self.put_value(*tag, value);
            }
        }
        if let Some(ms) = track.duration_ms() {
            self.put("Time", whole_seconds(ms));
            self.put("duration", Seconds(ms));
        }
    }
}

/// Displays milliseconds as seconds with a fraction.
pub(super) struct Seconds(pub(super) u64);

impl Display for Seconds {
    fn fmt(&self, out: &mut Formatter<'_>) -> fmt::Result {
        write!(out, "{}.{:03}", self.0 / 1_000, self.0 % 1_000)
    }
}

pub(super) fn whole_seconds(ms: u64) -> u64 {
    ms.saturating_add(500) / 1_000
}
