//! Artwork of a song in the queue of this node's station, or of any station.

use axum::extract::Path;
use axum::http::HeaderMap;
use axum::response::Response;
use axum::routing::get;
use axum::{Extension, Router};

use crate::api::code::ErrorCode;
#[cfg(test)]
use crate::api::description::Description;
use crate::api::error::RequestError;
use crate::api::http::client::RouteClient;
use crate::api::http::response::HttpResult;
#[cfg(test)]
use crate::api::schema::LongId;
use crate::features::library::routes::covers;
use crate::features::library::service::SiteLibrary;
use crate::features::library::service::covers::load_forwarded;
use crate::features::site::report::now_playing::COVER_AT;
use crate::features::site::request::ForwardCover;
use crate::features::site::routes::station_name;
use crate::features::station::artwork::cover_path;
use crate::features::station::request::{CoverAt, GetCover};
use crate::features::station::songs::track_id;
use lanradio_wire::TrackId;

pub(super) fn routes() -> Router {
    Router::new()
        .route("/api/v1/songs/{id}/cover", get(cover))
        .route(&COVER_AT.path, get(cover_at))
}

#[cfg(test)]
pub(super) fn describe(api: &mut Description) {
    for (path, summary) in [
        (
            "/api/v1/songs/{id}/cover",
            "The artwork of a song in the queue",
        ),
        (
            &*COVER_AT.path,
            "The artwork of a song in any station's queue",
        ),
    ] {
        api.get(path, summary)
            .segment::<LongId>("id", "The song's id in the queue.")
            .content(&["image/jpeg", "image/png", "image/webp"])
            .revalidated();
    }
}

/// `GET /api/v1/songs/{id}/cover`.
async fn cover(
    client: RouteClient,
    Extension(library): Extension<SiteLibrary>,
    Path(song): Path<String>,
    request: HeaderMap,
) -> HttpResult {
    let found = client.call(GetCover(song_id(&song)?)).await?;
    Ok(respond(found, &library, &request).await)
}

/// `GET /api/v1/stations/{station}/songs/{id}/cover`. This node may be in that station, so it looks in its own queue first.
async fn cover_at(
    client: RouteClient,
    Extension(library): Extension<SiteLibrary>,
    Path((station, song)): Path<(String, String)>,
    request: HeaderMap,
) -> HttpResult {
    let song = song_id(&song)?;
    if let Ok(found) = client.call(GetCover(song)).await {
        return Ok(respond(found, &library, &request).await);
    }
    let forward = ForwardCover {
        station: station_name(station),
        path: cover_path(song),
    };
    let picture = load_forwarded(client.call_for_transfer(forward)).await?;
    let picture = picture.ok_or(RequestError::NoArtwork(song))?;
    Ok(covers::of_picture(picture, None, &request))
}

fn song_id(text: &str) -> Result<TrackId, RequestError> {
    let why = "a song id has 32 hexadecimal digits; GET /api/v1/queue lists the ids";
    track_id(text).ok_or_else(|| RequestError::new(ErrorCode::NoArtwork, why))
}

async fn respond(found: CoverAt, library: &SiteLibrary, request: &HeaderMap) -> Response {
    match found {
        CoverAt::Here(picture) => covers::of_picture(picture.into(), None, request),
        CoverAt::Library(song) => covers::of_song(library, song, request).await,
    }
}
