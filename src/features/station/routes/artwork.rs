//! Artwork of a song in the queue of this node's station, or of any station.

use axum::extract::{Path, Query};
use axum::http::HeaderMap;
use axum::routing::get;
use axum::{Extension, Router};

use crate::api::access::Permission;
use crate::api::code::ErrorCode;
#[cfg(test)]
use crate::api::description::Description;
use crate::api::error::RequestError;
use crate::api::http::client::RouteClient;
use crate::api::http::response::HttpResult;
use crate::api::request::Request;
#[cfg(test)]
use crate::api::schema::LongId;
use crate::features::library::routes::artwork::{self, ArtworkQuery};
use crate::features::library::service::SiteLibrary;
use crate::features::library::service::artwork::{Loaded, load_forwarded};
use crate::features::library::service::thumbnails::Size;
use crate::features::site::at_station::{AtStation, Forwardable};
use crate::features::site::report::now_playing::ARTWORK_AT;
use crate::features::site::routes::station_name;
use crate::features::station::artwork::artwork_path;
use crate::features::station::request::{ArtworkAt, GetArtwork};
use crate::features::station::songs::track_id;
use lanradio_media::picture::MAX_PICTURE_BYTES;
use lanradio_wire::TrackId;

/// The picture of a song, from another node of its station. Only the leader and its standbys hold the pictures.
#[derive(Debug)]
struct FetchArtwork(TrackId, Option<Size>);

impl Request for FetchArtwork {
    type Response = Vec<u8>;
    const PERMISSION: Permission = Permission::Read;
}

impl Forwardable for FetchArtwork {
    const MAX_BYTES: usize = MAX_PICTURE_BYTES;

    fn to_http(&self) -> (String, Option<Vec<u8>>) {
        let mut path = artwork_path(self.0);
        path.extend(self.1.map(|size| format!("?{}", size.to_parameter())));
        (path, None)
    }

    fn parse(picture: Vec<u8>) -> Result<Vec<u8>, RequestError> {
        Ok(picture)
    }
}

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
    let forward = AtStation {
        station: Some(station_name(station)),
        request: FetchArtwork(song, query.size),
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
