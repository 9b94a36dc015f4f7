//! Artwork of a song in the queue of this node's station, or of any station.

use axum::extract::{Path, Query};
use axum::http::HeaderMap;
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
use crate::features::library::routes::artwork::{self, ArtworkQuery};
use crate::features::library::service::SiteLibrary;
use crate::features::library::service::artwork::{Loaded, load_forwarded};
use crate::features::library::service::thumbnails::Size;
use crate::features::site::report::now_playing::ARTWORK_AT;
use crate::features::site::request::ForwardArtwork;
use crate::features::site::routes::station_name;
use crate::features::station::artwork::artwork_path;
use crate::features::station::request::{ArtworkAt, GetArtwork};
use crate::features::station::songs::track_id;
use lanradio_wire::TrackId;

pub(super) fn routes() -> Router {
    Router::new()
        .route("/api/v1/songs/{id}/cover", get(artwork))
        .route(&ARTWORK_AT.path, get(artwork_at))
}

#[cfg(test)]
pub(super) fn describe(api: &mut Description) {
    for (path, summary) in [
        (
            "/api/v1/songs/{id}/cover",
            "The artwork of a song in the queue",
        ),
        (
            &*ARTWORK_AT.path,
            "The artwork of a song in any station's queue",
        ),
    ] {
        api.get(path, summary)
            .segment::<LongId>(
                "id",
                "The song's id in the queue, or the id in its `cover` field.",
            )
            .query::<ArtworkQuery>()
            .content(&["image/jpeg", "image/png", "image/webp"])
            .revalidated();
    }
}

/// `GET /api/v1/songs/{id}/cover`.
async fn artwork(
    client: RouteClient,
    Extension(library): Extension<SiteLibrary>,
    Path(song): Path<String>,
    Query(query): Query<ArtworkQuery>,
    request: HeaderMap,
) -> HttpResult {
    let found = client.call(GetArtwork(song_id(&song)?)).await?;
    respond(found, &library, query.size, &request).await
}

/// `GET /api/v1/stations/{station}/songs/{id}/cover`. This node may be in that station, so it looks in its own queue first.
async fn artwork_at(
    client: RouteClient,
    Extension(library): Extension<SiteLibrary>,
    Path((station, song)): Path<(String, String)>,
    Query(query): Query<ArtworkQuery>,
    request: HeaderMap,
) -> HttpResult {
    let song = song_id(&song)?;
    if let Ok(found) = client.call(GetArtwork(song)).await {
        return respond(found, &library, query.size, &request).await;
    }
    let mut path = artwork_path(song);
    path.extend(query.size.map(|size| format!("?{}", size.to_parameter())));
    let forward = ForwardArtwork {
        station: station_name(station),
        path,
    };
    let picture = load_forwarded(client.call_for_transfer(forward)).await?;
    let picture = picture.ok_or(RequestError::NoArtwork(song))?;
    Ok(artwork::of_picture(picture, None, &request))
}

fn song_id(text: &str) -> Result<TrackId, RequestError> {
    let why = "a song id has 32 hexadecimal digits; GET /api/v1/queue lists the ids";
    track_id(text).ok_or_else(|| RequestError::new(ErrorCode::NoArtwork, why))
}

async fn respond(
    found: ArtworkAt,
    library: &SiteLibrary,
    size: Option<Size>,
    request: &HeaderMap,
) -> HttpResult {
    match found {
        ArtworkAt::Here(picture) => {
            let why = "this song's artwork is damaged, or too large to scale";
            let scaled = Loaded::from(picture).scaled(size).await;
            let scaled = scaled.ok_or_else(|| RequestError::new(ErrorCode::NoArtwork, why))?;
            Ok(artwork::of_picture(scaled, None, request))
        }
        ArtworkAt::Library(song) => Ok(artwork::of_song(library, song, size, request).await),
    }
}
