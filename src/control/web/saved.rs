//! The routes of the saved playlists and radios.

use std::sync::Arc;

use axum::Router;
use axum::body::{Body, to_bytes};
use axum::extract::{Path, Query, State};
use axum::http::HeaderMap;
use axum::response::Response;
use axum::routing::{get, post};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::commands::{json_body, number};
use super::library::{Paging, song_json};
use super::site::{is_staff, station_name};
use super::{Answer, Client, JSON, RequestKind, content, failed, refused};
use crate::control::error::RequestError;
use crate::control::json_list::MAX_LIST_BYTES;
use crate::control::request::SiteRequest;
use crate::control::songs::{Selection, SongState};
use crate::library::request::Choice;
use crate::sources::radio::Reach;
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

/// An error is the response that refuses the request.
type Outcome<T = Response> = Result<T, Box<Response>>;

pub(super) fn routes() -> Router<Client> {
    Router::new()
        .route(
            "/api/v1/playlists",
            get(async |client, named, paging| {
                into_response(playlists(client, named, paging).await)
            }),
        )
        .route(
            "/api/v1/radios",
            get(async |client| into_response(radios(client).await)),
        )
        .route(
            "/api/v1/playlists/{command}",
            post(async |client, name, headers, body| {
                into_response(change_playlist(client, name, headers, body).await)
            }),
        )
        .route(
            "/api/v1/radios/{command}",
            post(async |client, name, headers, body| {
                into_response(change_radio(client, name, headers, body).await)
            }),
        )
}

async fn playlists(
    State(client): State<Client>,
    Query(named): Query<Named>,
    Query(paging): Query<Paging>,
) -> Outcome {
    let saved = saved(&client).await?;
    let Some(name) = named.name else {
        let all = saved
            .playlists
            .iter()
            .map(|one| json!({ "name": one.name, "songs": one.songs.len() }));
        return Ok(found(&json!({ "playlists": Value::from_iter(all) })));
    };
    let playlist = saved
        .playlist(&name)
        .ok_or_else(|| failed(&RequestError::NoSuchPlaylist(name)))?;
    let catalog = client.shared.node.library.catalog();
    let ids = playlist.songs.iter().copied().map(SongId);
    let mut page = paging.page("songs", ids, |id| {
        catalog
            .song(id)
            .map_or_else(|| json!({ "id": id, "available": false }), song_json)
    });
    page["name"] = json!(playlist.name);
    Ok(found(&page))
}

async fn radios(State(client): State<Client>) -> Outcome {
    let saved = saved(&client).await?;
    let is_staff = is_staff(&client).await;
    let all = saved.radios.iter().map(|radio| {
        if is_staff {
            json!({ "name": radio.name, "address": radio.address })
        } else {
            json!({ "name": radio.name })
        }
    });
    Ok(found(&json!({ "radios": Value::from_iter(all) })))
}

async fn change_playlist(
    State(client): State<Client>,
    Path(command): Path<String>,
    headers: HeaderMap,
    body: Body,
) -> Outcome {
    let (number, name, given) = arguments(&client, &headers, body).await?;
    let needs = |what: &str| Box::new(refused(400, &format!("{command} needs {what}")));
    let position = || {
        given
            .position
            .ok_or_else(|| needs("a position, counted from 0"))
    };
    let mut details = json!({});
    let edit = match command.as_str() {
        "save" | "add" => {
            let (songs, skipped) = chosen_songs(&client, given).await?;
            details = json!({ "added": songs.len(), "skipped": skipped });
            let catalog = client.shared.node.library.catalog();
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
            return Err(refused(
                400,
                "unknown command; the commands are save, add, remove, move, rename, delete",
            )
            .into());
        }
    };
    let mut done: serde_json::Map<String, Value> = ask_json(&client, request(number, edit)).await?;
    done.extend(details.as_object().cloned().unwrap_or_default());
    Ok(found(&done.into()))
}

async fn change_radio(
    State(client): State<Client>,
    Path(command): Path<String>,
    headers: HeaderMap,
    body: Body,
) -> Outcome {
    let (number, name, given) = arguments(&client, &headers, body).await?;
    let edit = match (command.as_str(), given.address) {
        ("save", Some(address)) => {
            // A private address is saved too, because some node may be allowed to play it.
            Reach::default()
                .check(address.trim())
                .map_err(|error| refused(400, &error.to_string()))?;
            SavedEdit::SaveRadio(name, address)
        }
        ("save", None) => return Err(refused(400, "save needs an address").into()),
        ("delete", _) => SavedEdit::DeleteRadio(name),
        _ => return Err(refused(400, "unknown command; the commands are save, delete").into()),
    };
    Ok(client.content(request(number, edit)).await)
}

/// The number of a command, the name that it concerns, and its other arguments.
async fn arguments(
    client: &Client,
    headers: &HeaderMap,
    body: Body,
) -> Outcome<(u64, String, Arguments)> {
    let bytes = json_body(client, headers, body, client.shared.limits.body_bytes).await;
    let bytes = bytes.map_err(|(status, why)| refused(status, &why))?;
    let mut given: Arguments = match &bytes[..] {
        [] => Arguments::default(),
        bytes => serde_json::from_slice(bytes).map_err(|error| refused(400, &error.to_string()))?,
    };
    let name = given
        .name
        .take()
        .ok_or_else(|| refused(400, "give the name of the playlist or radio"))?;
    let number = number(given.id.as_deref()).map_err(|why| refused(400, &why))?;
    Ok((number, name, given))
}

/// The songs that a command names, and how many of the queue's are left out.
async fn chosen_songs(client: &Client, given: Arguments) -> Outcome<(Vec<SongId>, usize)> {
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
            let songs = choice.songs(&client.shared.node.library.catalog(), &Saved::default());
            Ok((songs.map_err(|error| failed(&error))?, 0))
        }
        (None, _, true) => match upcoming(ask_json(client, queue_request(given.station)).await?) {
            (songs, _) if songs.is_empty() => Err(refused(
                409,
                "the queue has no songs from the library; add some first",
            )
            .into()),
            upcoming => Ok(upcoming),
        },
        _ => Err(refused(
            400,
            "give exactly one of songs, album, artist, folder, find and queue",
        )
        .into()),
    }
}

/// Asks for just enough of a queue to notice that it is too long for a playlist.
fn queue_request(station: Option<String>) -> RequestKind {
    let around = MAX_PLAYLIST_SONGS + 1;
    match station {
        None => RequestKind::Queue(Selection {
            around: Some(around),
            ..Selection::default()
        }),
        Some(station) => RequestKind::Site(SiteRequest::Forward {
            station: station_name(station),
            path: format!("/api/v1/queue?around={around}"),
            body: None,
        }),
    }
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

fn request(number: u64, edit: SavedEdit) -> RequestKind {
    RequestKind::Site(SiteRequest::Edit {
        number,
        edit: Edit::Saved(edit),
    })
}

async fn saved(client: &Client) -> Outcome<Arc<Saved>> {
    match client.ask(RequestKind::Saved).await {
        Answer::Saved(saved) => Ok(saved),
        Answer::Refused(error) => Err(failed(&error).into()),
        _ => Err(failed(&RequestError::Internal("expected playlists and radios")).into()),
    }
}

async fn ask_json<T: DeserializeOwned>(client: &Client, kind: RequestKind) -> Outcome<T> {
    let response = client.content(kind).await;
    if !response.status().is_success() {
        return Err(response.into());
    }
    let bytes = to_bytes(response.into_body(), MAX_LIST_BYTES)
        .await
        .unwrap_or_default();
    serde_json::from_slice(&bytes)
        .map_err(|_| failed(&RequestError::Internal("the node's answer cannot be read")).into())
}

fn found(value: &Value) -> Response {
    content(JSON, value.to_string())
}

fn into_response(outcome: Outcome) -> Response {
    outcome.unwrap_or_else(|refusal| *refusal)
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
