//! Reading of request bodies, up to a size limit, and refusal of those that a plain HTML form can send.

use std::time::Duration;

use axum::body::{Body, BodyDataStream, Bytes};
use axum::http::{HeaderMap, header};
use futures_util::StreamExt;

use crate::api::code::ErrorCode;
use crate::api::error::RequestError;
use crate::api::http::client::RouteClient;
use crate::api::http::response::HttpResult;
use crate::base::stall_timer::StallTimer;
use lanradio_sys::clock::Clock;
use lanradio_sys::random;

/// The largest body of a command.
pub(crate) const MAX_COMMAND_BYTES: usize = 1_024;
/// The header with which a client shows that the request does not come from a plain HTML form.
const NOT_A_FORM_HEADER: &str = "x-lanradio";
/// An oversized body is read up to this multiple of the limit before the connection is closed.
const DRAIN_FACTOR: usize = 8;

/// Why a body could not be read.
pub(crate) enum Unread {
    TooLong,
    Broken,
    /// The client has stopped sending, or only trickles.
    Stalled,
}

/// The next piece of a body; `None` at its end.
pub(crate) async fn next_piece(
    pieces: &mut BodyDataStream,
    timer: &mut StallTimer,
) -> Result<Option<Bytes>, Unread> {
    let clock = Clock::new();
    let began = clock.now();
    let piece = tokio::time::timeout(timer.remaining(), pieces.next()).await;
    let piece = piece.map_err(|_| Unread::Stalled)?;
    let piece = piece.transpose().map_err(|_| Unread::Broken)?;
    let bytes = piece.as_ref().map_or(0, Bytes::len);
    timer.handle_progress(clock.now().since(began), bytes);
    Ok(piece)
}

/// Reads a complete body of up to `limit_bytes`, unless it makes no progress for `idle`. A longer body is drained for a while, because a
/// client that is still sending does not read the response.
pub(crate) async fn read(
    body: Body,
    limit_bytes: usize,
    idle: Duration,
) -> Result<Vec<u8>, Unread> {
    let mut kept = Vec::new();
    let mut length = 0;
    let mut pieces = body.into_data_stream();
    let mut timer = StallTimer::new(idle);
    while let Some(piece) = next_piece(&mut pieces, &mut timer).await? {
        length += piece.len();
        if length <= limit_bytes {
            kept.extend_from_slice(&piece);
        } else if length > limit_bytes.saturating_mul(DRAIN_FACTOR) {
            break;
        }
    }
    if length <= limit_bytes {
        Ok(kept)
    } else {
        Err(Unread::TooLong)
    }
}

/// Reads a body of up to `limit_bytes`. Refuses the content types that a plain HTML form can send.
pub(crate) async fn json_body(
    client: &RouteClient,
    headers: &HeaderMap,
    body: Body,
    limit_bytes: usize,
) -> HttpResult<Vec<u8>> {
    if is_form(headers) {
        let why = "commands must be JSON; send Content-Type: application/json, as curl --json does";
        return Err(RequestError::new(ErrorCode::UnsupportedMediaType, why));
    }
    match read(body, limit_bytes, client.shared.limits.idle).await {
        Ok(bytes) => Ok(bytes),
        Err(Unread::TooLong) => Err(RequestError::new(
            ErrorCode::TooLarge,
            "the request body is too long for a command",
        )),
        Err(Unread::Broken | Unread::Stalled) => Err(RequestError::Invalid(
            "the request body is incomplete; send it again".into(),
        )),
    }
}

/// Refuses an upload that a plain HTML form could have sent.
pub(crate) fn check_upload(headers: &HeaderMap) -> Result<(), RequestError> {
    if is_form(headers) && !headers.contains_key(NOT_A_FORM_HEADER) {
        let why = "form uploads are not accepted: send the file as the request body, as curl -T does, or add the header X-Lanradio: 1";
        return Err(RequestError::new(ErrorCode::UnsupportedMediaType, why));
    }
    Ok(())
}

/// Whether the body has a type that a plain HTML form can send. Old browsers submit forms to any host without an `Origin` header.
pub(crate) fn is_form(headers: &HeaderMap) -> bool {
    const FORMS: [&str; 3] = [
        "application/x-www-form-urlencoded",
        "multipart/form-data",
        "text/plain",
    ];
    let essence = |kind: &str| {
        kind.split(';')
            .next()
            .unwrap_or_default()
            .trim()
            .to_lowercase()
    };
    let kinds = headers.get_all(header::CONTENT_TYPE).into_iter();
    kinds
        .filter_map(|kind| kind.to_str().ok())
        .any(|kind| FORMS.contains(&essence(kind).as_str()))
}

/// The number of a command with this `id`, or else a random one.
pub(crate) fn command_number(id: Option<&str>) -> HttpResult<u64> {
    match id {
        Some(id) => u64::from_str_radix(id, 16).map_err(|_| {
            RequestError::Invalid(
                "id must be a random number of up to 16 hexadecimal digits".into(),
            )
        }),
        None => random::node_id().map_err(|error| RequestError::System(error.to_string())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn html_form_is_recognised_by_its_content_type() {
        let of = |kind: &str| {
            let mut headers = HeaderMap::new();
            headers.insert(header::CONTENT_TYPE, kind.parse().unwrap());
            is_form(&headers)
        };
        assert!(of("text/plain; charset=utf-8") && of("Multipart/Form-Data;boundary=x"));
        assert!(of("application/x-www-form-urlencoded"));
        assert!(!of("application/json") && !of("audio/mpeg") && !is_form(&HeaderMap::new()));
    }
}
