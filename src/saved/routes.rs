//! The routes of the saved playlists and radios.

use axum::body::Body;
use axum::extract::{Path, Query};
use axum::http::HeaderMap;
use axum::routing::{get, post};
use axum::{Extension, Router};
use serde::{Deserialize, Serialize};

use super::documents::{
    Edited, MissingSong, Playlist, PlaylistPage, PlaylistSong, Playlists, Radio, Radios, SongsAdded,
};
use crate::api::code::ErrorCode;
#[cfg(test)]
use crate::api::description::Description;
use crate::api::endpoint::{Endpoint, Form, Timeout, set_fields};
use crate::api::error::RequestError;
use crate::api::http::body;
use crate::api::http::body::command_number;
use crate::api::http::client::Client;
use crate::api::http::response::{HttpResult, json};
use crate::library::playlists::Playlist as AnyPlaylist;
use crate::library::request::Choice;
use crate::library::routes::Paging;
use crate::library::service::SiteLibrary;
use crate::site::request::{EditSite, ForwardQuery, GetSaved};
use crate::site::routes::station_name;
use crate::sources::radio::Reach;
use crate::station::request::GetQueue;
use crate::station::routes::reading::QUEUE;
use crate::station::songs::{Selection, SongState};
use lanradio_catalog::{AlbumId, SongId, Years};
use lanradio_core::site::{Edit, MAX_PLAYLIST_SONGS, Saved, SavedEdit};

/// The saved playlists and the playlist files.
pub(crate) const PLAYLISTS: Endpoint<PlaylistQuery, Playlists> =
    Endpoint::new(Form::Get, "/api/v1/playlists", Timeout::Ordinary);
/// The saved radios.
pub(crate) const RADIOS: Endpoint<(), Radios> =
    Endpoint::new(Form::Get, "/api/v1/radios", Timeout::Ordinary);
/// Changes a playlist.
pub(crate) const EDIT_PLAYLIST: Endpoint<SavedBody, Edited> = Endpoint::new(
    Form::Command,
    "/api/v1/playlists/{command}",
    Timeout::Ordinary,
);
/// Changes a radio.
pub(crate) const EDIT_RADIO: Endpoint<SavedBody, Edited> =
    Endpoint::new(Form::Command, "/api/v1/radios/{command}", Timeout::Ordinary);

/// The body of a command, with the arguments of all of them.
#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default, deny_unknown_fields)]
pub(crate) struct SavedBody {
    /// A random number of up to 16 hexadecimal digits. A command that is repeated with the same id is carried out once.
    #[cfg_attr(test, schemars(with = "Option<crate::api::schema::CommandId>"))]
    pub(crate) id: Option<String>,
    /// The name of the playlist or radio.
    pub(crate) name: Option<String>,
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
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) queue: bool,
    /// The station whose `queue` is meant; by default, that of the answering computer.
    pub(crate) station: Option<String>,
    /// A song's position in the playlist, counted from 0.
    pub(crate) position: Option<usize>,
    /// Its new position.
    pub(crate) to: Option<usize>,
    /// The playlist's new name.
    pub(crate) new_name: Option<String>,
    /// The radio's address on the internet.
    pub(crate) address: Option<String>,
}

/// The query of [`PLAYLISTS`]. With a name, the response is a [`PlaylistPage`].
#[derive(Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct PlaylistQuery {
    /// The playlist whose songs to list.
    pub(crate) name: Option<String>,
    /// The number of items to skip.
    pub(crate) offset: Option<usize>,
    /// The most items to list, up to 1,000. By default, all playlists or 100 songs.
    pub(crate) limit: Option<usize>,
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

/// [`PLAYLISTS`], as it responds to a query with a name.
pub(crate) fn playlist_page<S>() -> Endpoint<PlaylistQuery, PlaylistPage<S>> {
    PLAYLISTS.responding()
}

/// The routes of playlists and radios.
pub(crate) fn routes() -> Router {
    Router::new()
        .route(&PLAYLISTS.path, get(playlists))
        .route(&RADIOS.path, get(radios))
        .route(&EDIT_PLAYLIST.path, post(change_playlist))
        .route(&EDIT_RADIO.path, post(change_radio))
}

/// Adds the routes to the OpenAPI description.
#[cfg(test)]
pub(crate) fn describe(api: &mut Description) {
    api.endpoint(&PLAYLISTS, "The playlists, or the songs of one")
        .or_json::<PlaylistPage>();
    for (name, summary) in [
        ("save", "Create or replace a playlist"),
        ("add", "Append to a playlist, or create it"),
    ] {
        api.command(&EDIT_PLAYLIST, name, summary)
            .details(
                "Give exactly one of `songs`, `album`, `artist`, `genre`, `year`, `folder`, `find` and `queue`.",
            )
            .required(&["name"])
            .optional(&[
                "songs", "album", "artist", "genre", "year", "folder", "find", "queue", "station",
            ]);
    }
    api.command(&EDIT_PLAYLIST, "remove", "Remove a song from a playlist")
        .required(&["name", "position"]);
    api.command(&EDIT_PLAYLIST, "move", "Move a song in a playlist")
        .required(&["name", "position", "to"]);
    api.command(&EDIT_PLAYLIST, "rename", "Rename a playlist")
        .required(&["name", "new_name"]);
    api.command(&EDIT_PLAYLIST, "delete", "Delete a playlist")
        .required(&["name"]);
    api.endpoint(&RADIOS, "The saved radios");
    api.command(&EDIT_RADIO, "save", "Save a radio")
        .required(&["name", "address"]);
    api.command(&EDIT_RADIO, "delete", "Delete a radio")
        .required(&["name"]);
}

async fn playlists(
    client: Client,
    Extension(library): Extension<SiteLibrary>,
    Query(query): Query<PlaylistQuery>,
) -> HttpResult {
    let saved = client.call(GetSaved).await?;
    let catalog = library.catalog();
    let paging = Paging {
        offset: query.offset,
        limit: query.limit,
    };
    let Some(name) = query.name else {
        let limit = query.limit.map_or(usize::MAX, |_| paging.limit());
        let page = AnyPlaylist::all(&catalog, &saved)
            .skip(paging.offset())
            .take(limit);
        let page = page.map(|one| Playlist {
            name: one.name(&saved).into(),
            songs: one.song_count(),
            file: one.file().map(Into::into),
        });
        return Ok(json(&Playlists {
            playlists: page.collect(),
            total: query
                .limit
                .map(|_| saved.playlists.len() + catalog.playlists().len()),
        }));
    };
    let playlist =
        AnyPlaylist::find(&name, &catalog, &saved).ok_or(RequestError::NoSuchPlaylist(name))?;
    let saved_song = |id| match catalog.song(id) {
        Some(song) => PlaylistSong::InLibrary(Box::new(song.into())),
        None => PlaylistSong::Missing(MissingSong {
            available: false,
            id,
            artist: catalog.former().get(id).map(|song| song.artist.to_string()),
            title: catalog.former().get(id).map(|song| song.title.to_string()),
        }),
    };
    let songs: Vec<PlaylistSong> = match playlist.file() {
        Some(file) => paging.select(file.entries()).map(Into::into).collect(),
        None => paging
            .select(playlist.songs().into_iter())
            .map(saved_song)
            .collect(),
    };
    Ok(json(&PlaylistPage {
        name: playlist.name(&saved).into(),
        offset: paging.offset(),
        songs,
        total: playlist.song_count(),
        file: playlist.file().map(Into::into),
    }))
}

async fn radios(client: Client) -> HttpResult {
    let saved = client.call(GetSaved).await?;
    let is_staff = client.is_staff().await?;
    let all = saved.radios.iter().map(|radio| Radio {
        address: is_staff.then(|| radio.address.clone()),
        name: radio.name.clone(),
    });
    Ok(json(&Radios {
        radios: all.collect(),
    }))
}

async fn change_playlist(
    client: Client,
    Extension(library): Extension<SiteLibrary>,
    Path(command): Path<String>,
    headers: HeaderMap,
    body: Body,
) -> HttpResult {
    let (number, name, given) = arguments(&client, &headers, body).await?;
    // `save` always makes a saved playlist, which then takes over the name of a file.
    if command != "save" && library.catalog().playlist(&name).is_some() {
        let saved = client.call(GetSaved).await?;
        AnyPlaylist::check_editable(&name, &library.catalog(), &saved)?;
    }
    let needs = |what: &str| RequestError::Invalid(format!("{command} needs {what}"));
    let position = || {
        given
            .position
            .ok_or_else(|| needs("a position, counted from 0"))
    };
    let mut added = None;
    let edit = match command.as_str() {
        "save" | "add" => {
            let (songs, skipped) = chosen_songs(&client, &library, given).await?;
            let catalog = library.catalog();
            let first = songs.first().and_then(|id| catalog.song(*id));
            added = Some(SongsAdded {
                added: songs.len(),
                artist: first.map(|song| song.artist().into()),
                skipped,
                title: first.map(|song| song.title().into()),
            });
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
    Ok(json(&Edited { done, songs: added }))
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
) -> HttpResult<(u64, String, SavedBody)> {
    let mut given: SavedBody =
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
    given: SavedBody,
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
async fn queue_of(client: &Client, station: Option<String>) -> HttpResult<Queue> {
    let selection = Selection {
        around: Some(MAX_PLAYLIST_SONGS + 1),
        ..Selection::default()
    };
    let Some(station) = station else {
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
        path: QUEUE.with_query(&set_fields(&selection)),
    };
    serde_json::from_slice(&client.call(request).await?)
        .map_err(|_| RequestError::Internal("the other computer's response cannot be read"))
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
