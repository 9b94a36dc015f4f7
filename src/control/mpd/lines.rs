//! Formatting of MPD responses as `key: value` lines.

use std::fmt::{self, Display, Formatter, Write};

use super::view::Entry;
use crate::control::mpd::protocol::{OneLine, Tag};
use crate::control::songs::{Song, Songs, track_id};
use lanradio_wire::TrackId;

/// The songs that one piece of a response lists.
const PIECE_SONGS: usize = 256;

/// A response, in pieces. Its songs are formatted as the client reads them, because there may be 100,000.
#[derive(Debug, Default)]
pub(super) struct Response {
    start: Vec<u8>,
    songs: Songs,
    /// Positions in `songs`. Those that are listed as a part of the queue have an entry.
    listed: std::vec::IntoIter<(usize, Option<Entry>)>,
}

impl Response {
    pub(super) fn of_songs(
        songs: &Songs,
        listed: impl Iterator<Item = (usize, Option<Entry>)>,
    ) -> Response {
        Response {
            start: Vec::new(),
            songs: songs.clone(),
            listed: Vec::from_iter(listed).into_iter(),
        }
    }
}

impl From<Vec<u8>> for Response {
    fn from(start: Vec<u8>) -> Response {
        Response {
            start,
            ..Response::default()
        }
    }
}

impl Iterator for Response {
    type Item = Vec<u8>;

    fn next(&mut self) -> Option<Vec<u8>> {
        if !self.start.is_empty() {
            return Some(std::mem::take(&mut self.start));
        }
        let mut lines = Lines::default();
        for (at, entry) in self.listed.by_ref().take(PIECE_SONGS) {
            lines.put_song(&self.songs[at]);
            if let Some(entry) = entry {
                lines.put("Pos", at);
                lines.put("Id", entry.id);
            }
        }
        Some(lines.0.into_bytes()).filter(|piece| !piece.is_empty())
    }
}

/// The lines of an answer.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Lines(pub(super) String);

impl Lines {
    pub(super) fn put(&mut self, key: &str, value: impl Display) {
        let _never_fails = writeln!(self.0, "{key}: {value}");
    }

    /// What there is under a tag, even if that is nothing.
    pub(super) fn put_value(&mut self, tag: Tag, value: &str) {
        self.put(tag.name, OneLine(value));
    }

    /// A song as it is known here. What it does not have is left out.
    fn put_song(&mut self, song: &Song) {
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
}

/// The name by which clients add a song, as if it was a file.
pub(super) fn file(song: &Song) -> String {
    format!("{}.opus", song.id)
}

/// The song that a file name stands for.
pub(super) fn song_of(file: &str) -> Option<TrackId> {
    track_id(file.strip_suffix(".opus")?)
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
