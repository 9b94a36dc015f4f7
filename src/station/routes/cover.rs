//! Artwork of a song: `GET /api/v1/songs/{id}/cover`.

use axum::Router;
use axum::body::Bytes;
use axum::extract::Path;
use axum::http::header;
use axum::response::IntoResponse;
use axum::routing::get;

use crate::api::code::ErrorCode;
#[cfg(test)]
use crate::api::description::Description;
use crate::api::error::RequestError;
use crate::api::http::client::Client;
use crate::api::http::response::{HttpResult, content};
#[cfg(test)]
use crate::api::schema::LongId;
use crate::station::request::GetCover;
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
    .content(&["image/jpeg", "image/png", "image/webp"]);
}

/// A song's picture never changes, so browsers may cache it.
async fn cover(client: Client, Path(song): Path<String>) -> HttpResult {
    let why = "a song id has 32 hexadecimal digits; GET /api/v1/queue lists the ids";
    let song = track_id(&song).ok_or_else(|| RequestError::new(ErrorCode::NoArtwork, why))?;
    let picture = client.call(GetCover(song)).await?;
    let caching = [(header::CACHE_CONTROL, "max-age=86400, immutable")];
    Ok((
        caching,
        content(picture.media_type(), Bytes::from_owner(picture)),
    )
        .into_response())
}
