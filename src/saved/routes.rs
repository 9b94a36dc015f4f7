//! The routes of the saved playlists and radios.

use axum::body::Body;
use axum::extract::{Path, Query};
use axum::http::HeaderMap;
use axum::routing::{get, post};
use axum::{Extension, Router};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::api::code::ErrorCode;
use crate::api::error::RequestError;
use crate::api::http::body;
use crate::api::http::body::command_number;
use crate::api::http::client::Client;
use crate::api::http::response::{HttpResult, json};
use crate::api::request::Done;
use crate::library::request::Choice;
use crate::library::routes::{Paging, song_json};
use crate::library::service::SiteLibrary;
use crate::site::request::{EditSite, ForwardQuery, GetSaved};
use crate::site::routes::station_name;
use crate::sources::radio::Reach;
use crate::station::request::GetQueue;
use crate::station::songs::{Selection, SongState};
use lanradio_catalog::{AlbumId, SongId};
use lanradio_core::site::{Edit, MAX_PLAYLIST_SONGS, Saved, SavedEdit};

/// The arguments of all commands.
#[derive(Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct Arguments {
    id: Option<String>,
    name: Option<String>,
    songs: Option<Vec<SongId>>,
    album: Option<AlbumId>,
    artist: Option<String>,
    folder: Option<String>,
    find: Option<String>,
    queue: bool,
    /// The station whose `queue` is meant.
    station: Option<String>,
    position: Option<usize>,
    to: Option<usize>,
    new_name: Option<String>,
    address: Option<String>,
}

#[derive(Deserialize)]
struct Named {
    name: Option<String>,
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

/// The response to a command for a playlist.
#[derive(Serialize)]
struct PlaylistEdited {
    #[serde(flatten)]
    done: Done,
    /// For commands that add songs: how many, and which is the first.
    #[serde(flatten)]
    details: Value,
}

pub(crate) fn routes() -> Router {
    Router::new()
        .route("/api/v1/playlists", get(playlists))
        .route("/api/v1/radios", get(radios))
        .route("/api/v1/playlists/{command}", post(change_playlist))
        .route("/api/v1/radios/{command}", post(change_radio))
}

async fn playlists(
    client: Client,
    Extension(library): Extension<SiteLibrary>,
    Query(named): Query<Named>,
    Query(paging): Query<Paging>,
) -> HttpResult {
    let saved = client.call(GetSaved).await?;
    let Some(name) = named.name else {
        let all = saved
            .playlists
            .iter()
            .map(|one| json!({ "name": one.name, "songs": one.songs.len() }));
        return Ok(json(&json!({ "playlists": Value::from_iter(all) })));
    };
    let playlist = saved
        .playlist(&name)
        .ok_or(RequestError::NoSuchPlaylist(name))?;
    let catalog = library.catalog();
    let ids = playlist.songs.iter().copied().map(SongId);
    let mut page = paging.page("songs", ids, |id| {
        catalog
            .song(id)
            .map_or_else(|| json!({ "id": id, "available": false }), song_json)
    });
    page["name"] = json!(playlist.name);
    Ok(json(&page))
}

async fn radios(client: Client) -> HttpResult {
    let saved = client.call(GetSaved).await?;
    let is_staff = client.is_staff().await?;
    let all = saved.radios.iter().map(|radio| {
        if is_staff {
            json!({ "name": radio.name, "address": radio.address })
        } else {
            json!({ "name": radio.name })
        }
    });
    Ok(json(&json!({ "radios": Value::from_iter(all) })))
}

async fn change_playlist(
    client: Client,
    Extension(library): Extension<SiteLibrary>,
    Path(command): Path<String>,
    headers: HeaderMap,
    body: Body,
) -> HttpResult {
    let (number, name, given) = arguments(&client, &headers, body).await?;
    let needs = |what: &str| RequestError::Invalid(format!("{command} needs {what}"));
    let position = || {
        given
            .position
            .ok_or_else(|| needs("a position, counted from 0"))
    };
    let mut details = json!({});
    let edit = match command.as_str() {
        "save" | "add" => {
            let (songs, skipped) = chosen_songs(&client, &library, given).await?;
            details = json!({ "added": songs.len(), "skipped": skipped });
            let catalog = library.catalog();
            if let Some(first) = songs.first().and_then(|id| catalog.song(*id)) {
                details["title"] = json!(first.title());
                details["artist"] = json!(first.artist());
            }
            let songs = songs.into_iter().map(|id| id.0).collect();
            match command.as_str() {
                "save" => SavedEdit::SavePlaylist(name, songs),
                _ => SavedEdit::AddToPlaylist(name, songs),
            }
        }
        "remove" => SavedEdit::RemoveFromPlaylist(name, position()?),
        "move" => SavedEdit::MoveInPlaylist(
            name,
            position()?,
            given.to.ok_or_else(|| needs("to, the new position"))?,
        ),
        "rename" => {
            SavedEdit::RenamePlaylist(name, given.new_name.ok_or_else(|| needs("a new_name"))?)
        }
        "delete" => SavedEdit::DeletePlaylist(name),
        _ => {
            return Err(RequestError::Invalid(
                "unknown command; the commands are save, add, remove, move, rename, delete".into(),
            ));
        }
    };
    let done = client.call(request(number, edit)).await?;
    Ok(json(&PlaylistEdited { done, details }))
}

async fn change_radio(
    client: Client,
    Path(command): Path<String>,
    headers: HeaderMap,
    body: Body,
) -> HttpResult {
    let (number, name, given) = arguments(&client, &headers, body).await?;
    let edit = match (command.as_str(), given.address) {
        ("save", Some(address)) => {
            // A private address is saved too, because some node may be allowed to play it.
            Reach::default()
                .check(address.trim())
                .map_err(|error| RequestError::Invalid(error.to_string()))?;
            SavedEdit::SaveRadio(name, address)
        }
        ("save", None) => return Err(RequestError::Invalid("save needs an address".into())),
        ("delete", _) => SavedEdit::DeleteRadio(name),
        _ => {
            return Err(RequestError::Invalid(
                "unknown command; the commands are save, delete".into(),
            ));
        }
    };
    client.call_for_json(request(number, edit)).await
}

/// The number of a command, the name that it concerns, and its other arguments.
async fn arguments(
    client: &Client,
    headers: &HeaderMap,
    body: Body,
) -> HttpResult<(u64, String, Arguments)> {
    let mut given: Arguments =
        body::arguments(client, headers, body, client.shared.limits.body_bytes).await?;
    let name = given
        .name
        .take()
        .ok_or_else(|| RequestError::Invalid("give the name of the playlist or radio".into()))?;
    let number = command_number(given.id.as_deref())?;
    Ok((number, name, given))
}

/// The songs that a command names, and how many of the queue's are left out.
async fn chosen_songs(
    client: &Client,
    library: &SiteLibrary,
    given: Arguments,
) -> HttpResult<(Vec<SongId>, usize)> {
    let choices = [
        given.songs.map(Choice::Songs),
        given.album.map(Choice::Album),
        given.artist.map(Choice::Artist),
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
            "give exactly one of songs, album, artist, folder, find and queue".into(),
        )),
    }
}

/// Just enough of a station's queue to notice that it is too long for a playlist.
async fn queue_of(client: &Client, station: Option<String>) -> HttpResult<Queue> {
    let around = MAX_PLAYLIST_SONGS + 1;
    let Some(station) = station else {
        let selection = Selection {
            around: Some(around),
            ..Selection::default()
        };
        let songs = client
            .call(GetQueue)
            .await?
            .songs
            .select(&selection)
            .flatten();
        let songs = songs.map(|song| Queued {
            state: song.state,
            library_id: song.library_id,
        });
        return Ok(Queue {
            songs: songs.collect(),
        });
    };
    let request = ForwardQuery {
        station: station_name(station),
        path: format!("/api/v1/queue?around={around}"),
    };
    serde_json::from_slice(&client.call(request).await?)
        .map_err(|_| RequestError::Internal("the other node's response cannot be read"))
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

fn request(number: u64, edit: SavedEdit) -> EditSite {
    EditSite {
        number,
        edit: Edit::Saved(edit),
    }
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
