//! What a station plays, in the site's report.
//!
//! The passing of time is not a change. The position is that of a fixed moment, and is extrapolated only for a response or an event.

use serde::{Deserialize, Serialize};

use crate::api::endpoint::{Endpoint, Form, Timeout};
use lanradio_core::station::directory::Listed;
use lanradio_sys::terminal::sanitize;
use lanradio_wire::TrackId;
use lanradio_wire::directory::song::Current;
use lanradio_wire::time::Instant;

/// The artwork of a song in any station's queue.
pub(crate) const ARTWORK_AT: Endpoint<(), ()> = Endpoint::new(
    Form::Get,
    "/api/v1/stations/{station}/songs/{id}/cover",
    Timeout::Ordinary,
);

/// The song, radio or live sound that a station is playing, or has paused.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub struct NowPlaying {
    /// The song's id in the queue; `None` for live sound.
    pub id: Option<String>,
    /// The title; may be empty.
    pub title: String,
    /// The artist; may be empty.
    pub artist: String,
    /// The album; may be empty.
    pub album: String,
    /// The path of the artwork, which any computer of the site serves.
    pub cover: Option<String>,
    /// The position at the time of the response or event.
    pub position_ms: Option<u64>,
    /// The length; `None` for a radio and for live sound.
    pub duration_ms: Option<u64>,
    /// Whether the position advances. It stands still during a pause, and while the station waits for its music.
    pub advancing: bool,
    /// The time of `position_ms`; `None` if the position stands still.
    #[serde(skip)]
    advances_since: Option<Instant>,
}

impl NowPlaying {
    /// What the station with this name plays; `None` if that is nothing.
    pub(crate) fn of(station: Option<&str>, listed: &Listed) -> Option<NowPlaying> {
        let (current, at) = listed.current();
        match current {
            Current::Nothing => None,
            Current::Song(song) => Some(NowPlaying {
                id: song.id.map(|id| id.to_string()),
                title: sanitize(&song.title),
                artist: sanitize(&song.artist),
                album: sanitize(&song.album),
                cover: song.artwork.map(|song| artwork_path(station, song)),
                position_ms: Some(song.position_ms),
                duration_ms: song.duration_ms,
                advancing: song.is_advancing,
                advances_since: song.is_advancing.then_some(at),
            }),
        }
    }

    /// Extrapolates the position to `now`. It stops at the end of the song.
    pub(super) fn advance(&mut self, now: Instant) {
        if let (Some(position_ms), Some(since)) = (&mut self.position_ms, &mut self.advances_since)
        {
            let elapsed_ms = now.since(*since).as_millis() as u64;
            *position_ms = (*position_ms + elapsed_ms).min(self.duration_ms.unwrap_or(u64::MAX));
            *since = now;
        }
    }
}

fn artwork_path(station: Option<&str>, song: TrackId) -> String {
    let path = ARTWORK_AT.station(station).path;
    path.replace("{id}", &song.to_string())
}
