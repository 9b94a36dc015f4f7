//! What a station plays. Its leader appends this to the listing, where earlier releases skip it.

use serde::{Deserialize, Serialize};

use crate::TrackId;
use crate::control::MAX_TEXT_BYTES;

/// The highest position and length, about 35 years. Sums of them stay exact in JSON.
pub const MAX_SONG_MS: u64 = 1 << 40;

/// What a listing says about the current song. New variants go at the end.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Current {
    /// The leader runs an earlier release, which lists only a title and an artist.
    #[default]
    Unknown,
    /// No song is playing or paused.
    Nothing,
    /// A song, a radio or live sound.
    Song(Song),
}

/// The song that is playing or paused. Unlike the title in the listing itself, it changes as soon as a command has chosen another.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Song {
    /// Its title, which may be empty.
    pub title: String,
    /// Its artist, which may be empty.
    pub artist: String,
    /// Its album, which may be empty.
    pub album: String,
    /// The song of the queue under whose id the leader serves the artwork.
    pub artwork: Option<TrackId>,
    /// The position when the listing was sent.
    pub position_ms: u64,
    /// Whether the position advances, which it does not during a pause or a stall.
    pub is_advancing: bool,
    /// Its length; `None` for a radio and for live sound.
    pub duration_ms: Option<u64>,
}

impl Current {
    pub(super) fn is_valid(&self) -> bool {
        let Current::Song(song) = self else {
            return true;
        };
        let texts = [&song.title, &song.artist, &song.album];
        texts.iter().all(|text| text.len() <= MAX_TEXT_BYTES)
            && song.position_ms.max(song.duration_ms.unwrap_or(0)) <= MAX_SONG_MS
    }
}
