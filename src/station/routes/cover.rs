//! Artwork of a song: `GET /api/v1/songs/{id}/cover`.

use axum::extract::Path;
use axum::http::HeaderMap;
use axum::routing::get;
use axum::{Extension, Router};

use crate::api::code::ErrorCode;
#[cfg(test)]
use crate::api::description::Description;
use crate::api::error::RequestError;
use crate::api::http::client::Client;
use crate::api::http::response::HttpResult;
#[cfg(test)]
use crate::api::schema::LongId;
use crate::library::routes::covers;
use crate::library::service::SiteLibrary;
use crate::station::request::{CoverAt, GetCover};
use crate::station::songs::track_id;

pub(super) fn routes() -> Router {
    Router::new().route("/api/v1/songs/{id}/cover", get(cover))
}

#[cfg(test)]
pub(super) fn describe(api: &mut Description) {
    api.get(
        "/api/v1/songs/{id}/cover",
        "The artwork of a song in the queue",
    )
    .segment::<LongId>("id", "The song's id in the queue.")
    .content(&["image/jpeg", "image/png", "image/webp"])
    .revalidated();
}

async fn cover(
    client: Client,
    Extension(library): Extension<SiteLibrary>,
    Path(song): Path<String>,
    request: HeaderMap,
) -> HttpResult {
    let why = "a song id has 32 hexadecimal digits; GET /api/v1/queue lists the ids";
    let song = track_id(&song).ok_or_else(|| RequestError::new(ErrorCode::NoArtwork, why))?;
    Ok(match client.call(GetCover(song)).await? {
        CoverAt::Here(picture) => covers::of_picture(picture.into(), None, &request),
        CoverAt::Library(song) => covers::of_song(&library, song, &request).await,
    })
}
