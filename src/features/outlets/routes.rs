//! The station as an Ogg stream, which any media player can open. It runs a few seconds behind.

use std::convert::Infallible;

use axum::Router;
use axum::body::Body;
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::get;

use super::on_air::OggStream;
#[cfg(test)]
use crate::api::description::Description;
use crate::api::http::client::RouteClient;
use crate::api::http::response::{NO_STORE, content};

/// The path of the stream.
pub(crate) const STREAM: &str = "/stream.opus";
/// The length that is reported to clients that need one: two years at 128 kbit/s.
const NOMINAL_LENGTH: u64 = 1 << 40;
/// These user agents send `bytes=0-` to learn whether they can seek. Given a 206 response, they would seek to the last Ogg page.
const SEEKING_AGENTS: [&str; 6] = ["Lavf", "VLC", "mpv", "GStreamer", "Chrome", "Firefox"];
/// A browser opens the stream in a player page of its own, which is subject to this response's policy and loads the stream again.
const MEDIA_POLICY: [(header::HeaderName, &str); 1] = [(
    header::CONTENT_SECURITY_POLICY,
    "default-src 'none'; media-src 'self'; frame-ancestors 'none'",
)];

/// The route of the stream.
pub(crate) fn routes() -> Router {
    Router::new().route(STREAM, get(stream))
}

/// Adds the routes to the OpenAPI description.
#[cfg(test)]
pub(crate) fn describe(api: &mut Description) {
    api.get(STREAM, "The station as an endless Ogg Opus stream")
        .public()
        .content(&["audio/ogg"])
        .ranges();
}

/// `GET /stream.opus`.
async fn stream(client: RouteClient, headers: HeaderMap) -> Response {
    let range = range_of(&headers);
    let length = range.map_or(u64::MAX, |(first, last)| last - first + 1);
    let state = (
        OggStream::new(client.shared.node.clone(), client.from),
        length,
    );
    let pages = futures_util::stream::unfold(state, async |(mut stream, left)| {
        let mut pages = if left > 0 {
            stream.next_pages().await?
        } else {
            return None;
        };
        pages.truncate(usize::try_from(left).unwrap_or(usize::MAX));
        let left = left - pages.len() as u64;
        Some((Ok::<_, Infallible>(pages), (stream, left)))
    });
    let body = (MEDIA_POLICY, content("audio/ogg", Body::from_stream(pages)));
    let Some((first, last)) = range else {
        return (NO_STORE, [("icy-name", "lanradio")], body).into_response();
    };
    let part = [
        (
            header::CONTENT_RANGE,
            format!("bytes {first}-{last}/{NOMINAL_LENGTH}"),
        ),
        (header::CONTENT_LENGTH, length.to_string()),
        (header::ACCEPT_RANGES, "bytes".into()),
    ];
    (StatusCode::PARTIAL_CONTENT, NO_STORE, part, body).into_response()
}

/// The first and the last byte of the range, for a client that plays only with status 206. Safari asks for two bytes, and then for the
/// rest.
fn range_of(headers: &HeaderMap) -> Option<(u64, u64)> {
    let text = |name| headers.get(name).and_then(|value| value.to_str().ok());
    let (first, last) = text(header::RANGE)?
        .strip_prefix("bytes=")?
        .split_once('-')?;
    let agent = text(header::USER_AGENT).unwrap_or_default();
    let wants_radio = headers.contains_key("icy-metadata") && !agent.contains("AppleCoreMedia")
        || SEEKING_AGENTS.iter().any(|name| agent.contains(name));
    let last = if last.is_empty() && !wants_radio {
        u64::MAX
    } else {
        last.parse().ok()?
    };
    Some((first.parse().ok()?, last.min(NOMINAL_LENGTH - 1))).filter(|(first, last)| first <= last)
}
