//! The songs that a command puts into a playlist.

use serde::{Deserialize, Serialize};

use crate::api::code::ErrorCode;
use crate::api::error::RequestError;
use crate::api::http::client::RouteClient;
use crate::api::http::response::HttpResult;
use crate::features::library::request::Choice;
use crate::features::library::service::SiteLibrary;
use crate::features::site::at_station::{AtStation, from_json};
use crate::features::site::routes::station_name;
use crate::features::station::request::ListQueue;
use crate::features::station::songs::{Selection, SongState};
use lanradio_catalog::{AlbumId, SongId, Years};
use lanradio_core::site::{MAX_PLAYLIST_SONGS, Saved};

/// A playlist, and a choice of songs for it.
#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct PlaylistSongs {
    /// The playlist's name or id.
    pub(crate) name: String,
    /// These songs of the library, in this order.
    #[cfg_attr(test, schemars(with = "Option<Vec<crate::api::schema::ShortId>>"))]
    pub(crate) songs: Option<Vec<SongId>>,
    /// The songs of this album.
    #[cfg_attr(test, schemars(with = "Option<crate::api::schema::ShortId>"))]
    pub(crate) album: Option<AlbumId>,
    /// All songs of this artist.
    pub(crate) artist: Option<String>,
    /// All songs of this genre.
    pub(crate) genre: Option<String>,
    /// The songs from this year, decade or span of years.
    #[cfg_attr(test, schemars(with = "Option<crate::api::schema::Years>"))]
    pub(crate) year: Option<Years>,
    /// The songs in and below this folder.
    pub(crate) folder: Option<String>,
    /// The best match for these words.
    pub(crate) find: Option<String>,
    /// The current and waiting songs of a station.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) queue: bool,
    /// The station whose `queue` is meant; by default, that of the answering computer.
    pub(crate) station: Option<String>,
}

/// The fields of `GET /api/v1/queue` that saving a playlist needs.
#[derive(Deserialize)]
struct Queue {
    songs: Vec<Queued>,
}

#[derive(Deserialize)]
struct Queued {
    state: SongState,
    library_id: Option<SongId>,
}

/// The songs that a command names, and how many of the queue's are left out.
pub(super) async fn chosen_songs(
    client: &RouteClient,
    library: &SiteLibrary,
    given: PlaylistSongs,
) -> HttpResult<(Vec<SongId>, usize)> {
    let choices = [
        given.songs.map(Choice::Songs),
        given.album.map(Choice::Album),
        given.artist.map(Choice::Artist),
        given.genre.map(Choice::Genre),
        given.year.map(Choice::Year),
        given.folder.map(Choice::Folder),
        given.find.map(Choice::Find),
    ];
    let mut choices = choices.into_iter().flatten();
    match (choices.next(), choices.next(), given.queue) {
        (Some(Choice::Songs(songs)), None, false) if songs.is_empty() => Ok((songs, 0)),
        (Some(choice), None, false) => {
            let songs = choice.songs(&library.catalog(), &Saved::default());
            Ok((songs?, 0))
        }
        (None, _, true) => match upcoming(queue_of(client, given.station).await?) {
            (songs, _) if songs.is_empty() => Err(RequestError::new(
                ErrorCode::Conflict,
                "the queue has no songs from the library; add some first",
            )),
            upcoming => Ok(upcoming),
        },
        _ => Err(RequestError::Invalid(
            "give exactly one of songs, album, artist, genre, year, folder, find and queue".into(),
        )),
    }
}

/// Just enough of a station's queue to notice that it is too long for a playlist.
async fn queue_of(client: &RouteClient, station: Option<String>) -> HttpResult<Queue> {
    let selection = Selection {
        around: Some(MAX_PLAYLIST_SONGS + 1),
        ..Selection::default()
    };
    let request = AtStation {
        station: station.map(station_name),
        request: ListQueue(selection),
    };
    from_json(&Vec::from_iter(client.call(request).await?.flatten()))
}

/// The current and waiting songs in the order in which they play, and how many of them are not in the library.
fn upcoming(Queue { mut songs }: Queue) -> (Vec<SongId>, usize) {
    let current = songs
        .iter()
        .position(|song| song.state == SongState::Playing);
    songs.rotate_left(current.unwrap_or(0));
    songs.retain(|song| song.state != SongState::Played);
    let ids: Vec<_> = songs.iter().filter_map(|song| song.library_id).collect();
    let skipped = songs.len() - ids.len();
    (ids, skipped)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn saved_queue_begins_with_the_current_song_and_wraps_around_in_a_loop() {
        let song = |state, id: Option<u64>| Queued {
            state,
            library_id: id.map(SongId),
        };
        let songs = vec![
            song(SongState::Waiting, Some(1)),
            song(SongState::Played, Some(2)),
            song(SongState::Playing, Some(3)),
            song(SongState::Waiting, None),
            song(SongState::Waiting, Some(4)),
        ];
        assert_eq!(
            upcoming(Queue { songs }),
            ([3, 4, 1].map(SongId).to_vec(), 1)
        );
    }
}
