//! The routes of the saved playlists and radios.

pub(crate) mod commands;
pub(crate) mod songs;

use axum::extract::Query;
use axum::routing::get;
use axum::{Extension, Router};
use serde::{Deserialize, Serialize};

use super::documents::{
    MissingSong, Playlist, PlaylistPage, PlaylistSong, Playlists, Radio, Radios,
};
use crate::api::command::router;
#[cfg(test)]
use crate::api::description::Description;
use crate::api::endpoint::{Endpoint, Form, Timeout};
use crate::api::error::RequestError;
use crate::api::http::client::RouteClient;
use crate::api::http::response::{HttpResult, json};
use crate::features::library::playlists::Playlist as AnyPlaylist;
use crate::features::library::routes::Paging;
use crate::features::library::service::SiteLibrary;
use crate::features::site::request::{GetSaved, GetSite};

/// The saved playlists and the playlist files.
pub(crate) const PLAYLISTS: Endpoint<PlaylistQuery, Playlists> =
    Endpoint::new(Form::Get, "/api/v1/playlists", Timeout::Ordinary);
/// The saved radios.
pub(crate) const RADIOS: Endpoint<(), Radios> =
    Endpoint::new(Form::Get, "/api/v1/radios", Timeout::Ordinary);

/// The query of [`PLAYLISTS`]. With a name, the response is a [`PlaylistPage`].
#[derive(Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct PlaylistQuery {
    /// The name or the id of the playlist whose songs to list.
    pub(crate) name: Option<String>,
    /// The number of items to skip.
    pub(crate) offset: Option<usize>,
    /// The most items to list, up to 1,000. By default, all playlists or 100 songs.
    pub(crate) limit: Option<usize>,
}

/// [`PLAYLISTS`], as it responds to a query with a name.
pub(crate) fn playlist_page<S>() -> Endpoint<PlaylistQuery, PlaylistPage<S>> {
    PLAYLISTS.responding()
}

/// The routes of playlists and radios.
pub(crate) fn routes() -> Router {
    router(commands::table())
        .route(&PLAYLISTS.path, get(playlists))
        .route(&RADIOS.path, get(radios))
}

/// Adds the routes to the OpenAPI description.
#[cfg(test)]
pub(crate) fn describe(api: &mut Description) {
    api.endpoint(&PLAYLISTS, "The playlists, or the songs of one")
        .or_json::<PlaylistPage>();
    api.endpoint(&RADIOS, "The saved radios");
    api.commands(commands::table());
}

async fn playlists(
    client: RouteClient,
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
    let entries = match playlist {
        AnyPlaylist::Saved(saved) => paging.select(saved.entries.iter().copied()).collect(),
        AnyPlaylist::File(_) => Vec::new(),
    };
    Ok(json(&PlaylistPage {
        entries,
        name: playlist.name(&saved).into(),
        offset: paging.offset(),
        songs,
        total: playlist.song_count(),
        file: playlist.file().map(Into::into),
    }))
}

async fn radios(client: RouteClient) -> HttpResult {
    // This comes first, so that the revision includes no change that the list lacks.
    let revision = client.call(GetSite).await?.revision;
    let saved = client.call(GetSaved).await?;
    let is_staff = client.is_staff().await?;
    let all = saved.radios.iter().map(|radio| Radio {
        id: radio.id.clone(),
        address: is_staff.then(|| radio.listed_address()),
        name: radio.name.clone(),
    });
    Ok(json(&Radios {
        radios: all.collect(),
        revision,
    }))
}
