//! Artwork of a song: `GET /api/v1/songs/{id}/cover`.

use axum::body::Bytes;
use axum::extract::{Path, State};
use axum::http::{HeaderValue, header};
use axum::response::Response;

use super::{Client, content, refused, track_id};
use crate::control::request::RequestKind;
use lanradio_media::picture::Picture;

pub(super) async fn cover(State(client): State<Client>, Path(song): Path<String>) -> Response {
    match track_id(&song) {
        Some(song) => client.content(RequestKind::Cover(song)).await,
        None => refused(
            404,
            "a song id has 32 hexadecimal digits; GET /api/v1/queue lists the ids",
        ),
    }
}

/// A song's picture never changes, so browsers may cache it.
pub(super) fn picture(picture: Picture) -> Response {
    let mut response = content(picture.media_type(), Bytes::from_owner(picture));
    let cache_control = HeaderValue::from_static("max-age=86400, immutable");
    response
        .headers_mut()
        .insert(header::CACHE_CONTROL, cache_control);
    response
}
