//! Formatting of MPD responses as `key: value` lines.

use std::fmt::{self, Display, Formatter};

use super::view::Entry;
use crate::control::mpd::protocol::{OneLine, Tag};
use crate::control::songs::Song;

/// The lines of an answer.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Lines(pub(super) String);

impl Lines {
    pub(super) fn put(&mut self, key: &str, value: impl Display) {
        self.0 += &format!("{key}: {value}\n");
    }

    /// What there is under a tag, even if that is nothing.
    pub(super) fn put_value(&mut self, tag: Tag, value: &str) {
        self.put(tag.name, OneLine(value));
    }

    /// A song as it is known here. What it does not have is left out.
    pub(super) fn put_song(&mut self, song: &Song) {
        self.put("file", file(song));
        let album = song.album.as_deref().unwrap_or_default();
        let tags = [
            ("Title", &*song.title),
            ("Artist", &song.artist),
            ("Album", album),
        ];
        for (key, text) in tags.into_iter().filter(|(_, text)| !text.is_empty()) {
            self.put(key, OneLine(text));
        }
        if let Some(ms) = song.duration_ms {
            self.put("Time", whole_seconds(ms));
            self.put("duration", Seconds(ms));
        }
    }

    /// A song as it stands in the queue.
    pub(super) fn put_entry(&mut self, at: usize, song: &Song, entry: Entry) {
        self.put_song(song);
        self.put("Pos", at);
        self.put("Id", entry.id);
    }
}

/// The name by which clients add a song, as if it was a file.
pub(super) fn file(song: &Song) -> String {
    format!("{}.opus", song.id)
}

/// Milliseconds as seconds with a fraction.
pub(super) struct Seconds(pub(super) u64);

impl Display for Seconds {
    fn fmt(&self, out: &mut Formatter<'_>) -> fmt::Result {
        write!(out, "{}.{:03}", self.0 / 1_000, self.0 % 1_000)
    }
}

pub(super) fn whole_seconds(ms: u64) -> u64 {
    (ms + 500) / 1_000
}
