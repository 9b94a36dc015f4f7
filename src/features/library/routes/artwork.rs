//! Artwork over HTTP, with a validator so that browsers can cache it.
//!
//! A song may get other artwork and keep its address. A browser therefore asks again after a minute, and gets 304 if nothing has changed.

use axum::body::Bytes;
use axum::extract::{Path, Query};
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse, Response};
use serde::Deserialize;
use tokio::time::error::Elapsed;

use super::{LocalLibrary, NO_SONG};
use crate::api::code::ErrorCode;
use crate::api::http::response::{content, refused};
use crate::features::library::service::SiteLibrary;
use crate::features::library::service::artwork::{self, Loaded};
use crate::features::library::service::thumbnails::Size;
use lanradio_catalog::SongId;

const CACHE_CONTROL: &str = "max-age=60";

/// The query of a request for artwork.
#[derive(Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct ArtworkQuery {
    /// Scales the picture down to fit a square of this many pixels, from 1 to 1,024. By default, the picture is sent as it is.
    #[cfg_attr(test, schemars(with = "Option<u32>", range(min = 1, max = 1024)))]
    pub(crate) size: Option<Size>,
}

/// `GET /api/v1/library/songs/{id}/cover`.
pub(super) async fn get(
    LocalLibrary(library): LocalLibrary,
    Path(id): Path<String>,
    Query(query): Query<ArtworkQuery>,
    request: HeaderMap,
) -> Response {
    match id.parse() {
        Ok(song) => of_song(&library, song, query.size, &request).await,
        Err(_) => refused(ErrorCode::NotInLibrary, NO_SONG),
    }
}

/// Responds with the artwork of a song of the library.
pub(crate) async fn of_song(
    library: &SiteLibrary,
    song: SongId,
    size: Option<Size>,
    request: &HeaderMap,
) -> Response {
    let respond = async {
        let found = tokio::time::timeout(artwork::TIMEOUT, artwork::find(library, song));
        let Some(found) = found.await? else {
            return Ok(None);
        };
        let version = found.version;
        if let Some(response) = not_modified(version, request) {
            return Ok(Some(response));
        }
        let picture = found.load(size).await?;
        Ok::<_, Elapsed>(picture.map(|picture| of_picture(picture, Some(version), request)))
    };
    match respond.await {
        Ok(Some(response)) => response,
        Ok(None) if size.is_some() => refused(
            ErrorCode::NoArtwork,
            "this song has no artwork that can be scaled, or its computer or disk is away",
        ),
        Ok(None) => refused(
            ErrorCode::NoArtwork,
            "this song has no artwork, or its computer or disk is away",
        ),
        Err(_) => refused(
            ErrorCode::Timeout,
            "the song's artwork did not arrive in time; try again",
        ),
    }
}

/// Responds with a picture. Without a `version`, its hash serves as one.
pub(crate) fn of_picture(picture: Loaded, version: Option<u64>, request: &HeaderMap) -> Response {
    let version = version.unwrap_or_else(|| {
        let hash = blake3::hash(picture.as_ref());
        u64::from_be_bytes(std::array::from_fn(|at| hash.as_bytes()[at]))
    });
    not_modified(version, request).unwrap_or_else(|| {
        cacheable(
            version,
            content(picture.media_type(), Bytes::from_owner(picture)),
        )
    })
}

/// The response for a client that already has this version (RFC 9110, section 13.1.2).
fn not_modified(version: u64, request: &HeaderMap) -> Option<Response> {
    let etag = etag_of(version);
    let lists = request.get_all(header::IF_NONE_MATCH).into_iter();
    let mut known = lists
        .filter_map(|list| list.to_str().ok())
        .flat_map(|list| list.split(','))
        .map(|known| known.trim().trim_start_matches("W/"));
    let is_known = known.any(|known| known == etag || known == "*");
    is_known.then(|| cacheable(version, StatusCode::NOT_MODIFIED))
}

fn cacheable(version: u64, response: impl IntoResponse) -> Response {
    let headers = [
        (header::ETAG, etag_of(version)),
        (header::CACHE_CONTROL, CACHE_CONTROL.to_owned()),
    ];
    (headers, response).into_response()
}

fn etag_of(version: u64) -> String {
    format!("\"{version:016x}\"")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn version_is_recognised_in_a_list_and_when_a_proxy_has_weakened_it() {
        for (known, is_current) in [
            (r#""000000000000002a""#, true),
            (r#""other", W/"000000000000002a""#, true),
            ("*", true),
            (r#""000000000000002b""#, false),
            ("000000000000002a", false),
        ] {
            let request = HeaderMap::from_iter([(header::IF_NONE_MATCH, known.parse().unwrap())]);
            assert_eq!(not_modified(42, &request).is_some(), is_current, "{known}");
        }
        assert!(not_modified(42, &HeaderMap::new()).is_none());
    }
}
