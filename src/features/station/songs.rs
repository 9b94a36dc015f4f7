//! The songs of the queue as the API lists them, and the selection of a part of a long queue.

use std::fmt;
use std::ops::Deref;
use std::sync::{Arc, OnceLock};

use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize};

use crate::api::fields::as_text;
use crate::reporting::monitor::status::Reason;
use lanradio_catalog::SongId;
use lanradio_core::station::queue::SourceId;
use lanradio_wire::TrackId;

/// One song of the queue.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema), schemars(rename = "QueueSong"))]
pub struct Song {
    /// Identifies the song in commands.
    #[serde(serialize_with = "as_text", deserialize_with = "id_from_text")]
    #[cfg_attr(test, schemars(with = "crate::api::schema::LongId"))]
    pub id: TrackId,
    /// The title from the file's tags, or else the file's name.
    pub title: String,
    /// The artist; may be empty.
    pub artist: String,
    /// The album from the file's tags.
    pub album: Option<String>,
    /// The URL path of its artwork, a JPEG, PNG or WebP of at most 16 MiB; null if there is none, or it has not been copied yet. The songs
    /// of an album share one if it has at most 1 MiB.
    pub cover: Option<String>,
    /// Its length. Until encoding finishes, it is the length that the file states, or null.
    pub duration_ms: Option<u64>,
    /// Whether it has played, is playing or is waiting.
    pub state: SongState,
    /// Why it cannot play; none if it can.
    pub unavailable: Option<Reason>,
    /// Whether it was added as a wish.
    #[serde(default)]
    pub wish: bool,
    /// Whether a guest has uploaded it.
    #[serde(default)]
    pub guest_upload: bool,
    /// Its id in the library, if it is there.
    #[cfg_attr(test, schemars(with = "Option<crate::api::schema::ShortId>"))]
    pub library_id: Option<SongId>,
    /// Its file or address, if the queue names one.
    #[serde(skip)]
    pub source: Option<SourceId>,
}

/// A song's place in the order of play.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "lowercase")]
pub enum SongState {
    /// The song has finished.
    Played,
    /// The song is on air, or paused.
    Playing,
    /// The song has yet to play.
    Waiting,
}

/// A snapshot of the queue that builds each [`Song`] on demand, on the reader's thread. Clones are cheap.
///
/// Dereferencing builds all songs, once.
#[derive(Clone, Deserialize)]
#[serde(from = "Vec<Song>")]
pub struct Songs(Arc<Snapshot>);

struct Snapshot {
    states: Vec<SongState>,
    build: Box<dyn Fn(usize, SongState) -> Song + Send + Sync>,
    all: OnceLock<Vec<Song>>,
}

impl Songs {
    /// One song for each of `states`; `build` makes the song at an index.
    pub(crate) fn new(
        states: Vec<SongState>,
        build: impl Fn(usize, SongState) -> Song + Send + Sync + 'static,
    ) -> Songs {
        let build = Box::new(build);
        let all = OnceLock::new();
        Songs(Arc::new(Snapshot { states, build, all }))
    }

    /// The state of each song, without building any.
    pub(crate) fn states(&self) -> &[SongState] {
        &self.0.states
    }

    fn build(&self, at: usize) -> Song {
        (self.0.build)(at, self.0.states[at])
    }

    /// The selected songs in queue order, with a `None` for each one that the search rejects.
    pub(crate) fn select(
        &self,
        selection: &Selection,
    ) -> impl Iterator<Item = Option<Song>> + Send + Sync + use<> {
        let candidates: Box<dyn Iterator<Item = usize> + Send + Sync> = match selection.around {
            Some(count) => Box::new(self.around(count).into_iter()),
            None => Box::new(0..self.states().len()),
        };
        let words: Vec<String> = selection
            .find
            .split_whitespace()
            .map(str::to_lowercase)
            .collect();
        // Without a search, songs before the offset need not be built.
        let (skipped_unbuilt, mut to_skip) = if words.is_empty() {
            (selection.offset, 0)
        } else {
            (0, selection.offset)
        };
        let songs = self.clone();
        let mut left = selection.limit.unwrap_or(usize::MAX);
        candidates.skip(skipped_unbuilt).map_while(move |at| {
            let song = (left > 0).then(|| songs.build(at))?;
            if !song.has_words(&words) {
                return Some(None);
            }
            if to_skip > 0 {
                to_skip -= 1;
                return Some(None);
            }
            left -= 1;
            Some(Some(song))
        })
    }

    /// The indices of the current song, the next `count` songs and the last `count` played ones. In a loop, the next ones wrap around.
    fn around(&self, count: usize) -> Vec<usize> {
        let states = self.states();
        let playing = states.iter().position(|state| *state == SongState::Playing);
        let start = playing.unwrap_or(0);
        let in_play_order = || (start..states.len()).chain(0..start);
        let is = |state| move |at: &usize| states[*at] == state;
        let waiting = in_play_order().filter(is(SongState::Waiting)).take(count);
        let played = in_play_order()
            .rev()
            .filter(is(SongState::Played))
            .take(count);
        let mut indices: Vec<usize> = played.chain(playing).chain(waiting).collect();
        indices.sort_unstable();
        indices
    }
}

impl Song {
    fn has_words(&self, words: &[String]) -> bool {
        words.is_empty() || {
            let album = self.album.as_deref().unwrap_or_default();
            let text = format!("{} {} {album}", self.title, self.artist).to_lowercase();
            words.iter().all(|word| text.contains(word))
        }
    }
}

impl Deref for Songs {
    type Target = [Song];

    fn deref(&self) -> &[Song] {
        let build_all = || (0..self.states().len()).map(|at| self.build(at)).collect();
        self.0.all.get_or_init(build_all)
    }
}

impl From<Vec<Song>> for Songs {
    fn from(songs: Vec<Song>) -> Songs {
        let states = songs.iter().map(|song| song.state).collect();
        Songs::new(states, move |at, _| songs[at].clone())
    }
}

impl Default for Songs {
    fn default() -> Songs {
        Vec::new().into()
    }
}

impl fmt::Debug for Songs {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{} songs", self.states().len())
    }
}

/// The query parameters that select a part of the queue. The default selects all of it.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub struct Selection {
    /// Only the current song, and this many upcoming and played songs each.
    pub around: Option<usize>,
    /// Only songs whose title, artist or album contain all of these words, ignoring case.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub find: String,
    /// The number of those songs to skip.
    #[serde(skip_serializing_if = "is_zero")]
    pub offset: usize,
    /// The most songs to list.
    pub limit: Option<usize>,
}

/// Parses a song's id: 32 hexadecimal digits.
pub(crate) fn track_id(text: &str) -> Option<TrackId> {
    let number = u128::from_str_radix(text, 16).ok()?;
    (text.len() == 32 && !text.starts_with('+')).then(|| TrackId(number.to_be_bytes()))
}

fn is_zero(number: &usize) -> bool {
    *number == 0
}

fn id_from_text<'de, D: Deserializer<'de>>(from: D) -> Result<TrackId, D::Error> {
    track_id(&String::deserialize(from)?).ok_or_else(|| D::Error::custom("invalid song id"))
}

#[cfg(test)]
pub(crate) mod tests {
    use std::sync::atomic::{AtomicUsize, Ordering};

    use super::*;

    /// A song whose title and id are made from `number`.
    pub(crate) fn song(number: usize, state: SongState) -> Song {
        Song {
            id: TrackId((number as u128).to_be_bytes()),
            title: format!("Song {number}"),
            artist: String::new(),
            album: None,
            cover: None,
            duration_ms: Some(61_000),
            state,
            unavailable: None,
            wish: false,
            guest_upload: false,
            library_id: None,
            source: None,
        }
    }

    /// `count` songs, numbered from 0, of which one is playing.
    pub(crate) fn states(count: usize, playing: usize) -> Vec<SongState> {
        let mut states = vec![SongState::Waiting; count];
        states[..playing].fill(SongState::Played);
        states[playing] = SongState::Playing;
        states
    }

    fn numbers(songs: &Songs, selection: serde_json::Value) -> Vec<u128> {
        let selected = songs.select(&serde_json::from_value(selection).unwrap());
        selected
            .flatten()
            .map(|song| u128::from_be_bytes(song.id.0))
            .collect()
    }

    #[test]
    fn a_window_of_a_long_queue_builds_only_its_own_songs() {
        use serde_json::json;
        static BUILT: AtomicUsize = AtomicUsize::new(0);
        let songs = Songs::new(states(100_000, 50_000), |at, state| {
            BUILT.fetch_add(1, Ordering::Relaxed);
            song(at, state)
        });
        assert_eq!(
            numbers(&songs, json!({ "offset": 99_998, "limit": 5 })),
            [99_998, 99_999]
        );
        assert_eq!(
            numbers(&songs, json!({ "around": 1 })),
            [49_999, 50_000, 50_001]
        );
        assert_eq!(numbers(&songs, json!({ "offset": usize::MAX })), [0; 0]);
        assert_eq!(numbers(&songs, json!({ "limit": 0 })), [0; 0]);
        assert_eq!(BUILT.load(Ordering::Relaxed), 5);
        let search = json!({ "find": "9999 SONG", "offset": 1, "limit": 2 });
        assert_eq!(numbers(&songs, search), [19_999, 29_999]);
    }

    #[test]
    fn upcoming_songs_wrap_around_in_a_loop() {
        use SongState::{Played, Playing, Waiting};
        let songs = Songs::new(
            vec![Waiting, Waiting, Played, Played, Played, Playing, Waiting],
            song,
        );
        assert_eq!(
            numbers(&songs, serde_json::json!({ "around": 2 })),
            [0, 3, 4, 5, 6]
        );
    }
}
