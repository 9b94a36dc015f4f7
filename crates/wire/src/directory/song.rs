//! What a station plays, which its leader sends with the listing.

use minicbor::{Decode, Encode};

use crate::TrackId;
use crate::control::MAX_TEXT_BYTES;

/// The highest position and length, about 35 years. Sums of them stay exact in JSON.
pub const MAX_SONG_MS: u64 = 1 << 40;

/// What a listing says about the current song.
#[derive(Clone, Debug, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(flat)]
pub enum Current {
    /// No song is playing or paused.
    #[default]
    #[n(0)]
    Nothing,
    /// A song, a radio or live sound.
    #[n(1)]
    Song(#[n(0)] Song),
}

/// The song that is playing or paused. Unlike the title in the listing itself, it changes as soon as a command has chosen another.
#[derive(Clone, Debug, Default, PartialEq, Eq, Encode, Decode)]
pub struct Song {
    /// Its title, which may be empty.
    #[n(0)]
    pub title: String,
    /// Its artist, which may be empty.
    #[n(1)]
    pub artist: String,
    /// Its album, which may be empty.
    #[n(2)]
    pub album: String,
    /// The id under which the leader serves the artwork.
    #[n(3)]
    pub artwork: Option<TrackId>,
    /// The position when the listing was sent.
    #[n(4)]
    pub position_ms: u64,
    /// Whether the position advances, which it does not during a pause or a stall.
    #[n(5)]
    pub is_advancing: bool,
    /// Its length; `None` for a radio and for live sound.
    #[n(6)]
    pub duration_ms: Option<u64>,
    /// Its id in the queue; `None` for live sound.
    #[n(7)]
    pub id: Option<TrackId>,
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
