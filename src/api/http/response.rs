//! The forms of an HTTP response: content, JSON and errors.

use std::convert::Infallible;

use axum::body::Body;
use axum::http::{HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use futures_util::{StreamExt, stream};
use serde::Serialize;
use tokio::task::yield_now;

use crate::api::code::ErrorCode;
use crate::api::error::RequestError;
use crate::api::json_list::JsonList;
use lanradio_core::site::Refusal;
use lanradio_core::wording::Wording;

pub(crate) const BLOCKS: &str = "application/octet-stream";
pub(crate) const JSON: &str = "application/json";
/// The header of a response that must not be cached.
pub(crate) const NO_STORE: [(header::HeaderName, &str); 1] = [(header::CACHE_CONTROL, "no-store")];
/// JSON documents up to this size are sent in one piece.
const UNSTREAMED_BYTES: usize = 1 << 20;

/// The result of a route, or of one of its steps.
pub(crate) type HttpResult<T = Response> = Result<T, RequestError>;

/// The body of every response with a status of 400 or above.
#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct ErrorBody<'a> {
    /// A sentence for people, which may be reworded.
    error: &'a str,
    /// The kind of error, for programs. Each code always has the same status; docs/reference/api.md lists them.
    code: ErrorCode,
    /// For `needs_confirmation`: a sentence for each thing that the request would change without naming it.
    #[serde(skip_serializing_if = "Option::is_none")]
    side_effects: Option<&'a [String]>,
    /// If `error` names a command or a flag: the sentence without it, for a reader who has no terminal.
    #[serde(skip_serializing_if = "Option::is_none")]
    plain: Option<&'a str>,
}

impl<'a> ErrorBody<'a> {
    fn new(code: ErrorCode, why: &'a Wording) -> ErrorBody<'a> {
        ErrorBody {
            error: why,
            code,
            side_effects: None,
            plain: Some(why.plain()).filter(|plain| *plain != &**why),
        }
    }
}

impl IntoResponse for RequestError {
    fn into_response(self) -> Response {
        let side_effects = match &self {
            RequestError::Site(Refusal::SideEffects(sentences)) => Some(&sentences[..]),
            _ => None,
        };
        let why = self.wording();
        let body = ErrorBody {
            side_effects,
            ..ErrorBody::new(self.code(), &why)
        };
        (status_of(body.code), json(&body)).into_response()
    }
}

/// An error response.
pub(crate) fn refused(code: ErrorCode, why: impl Into<Wording>) -> Response {
    (status_of(code), content(JSON, error_json(code, why))).into_response()
}

fn status_of(code: ErrorCode) -> StatusCode {
    StatusCode::from_u16(code.http_status()).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR)
}

/// The body of an error response.
pub(crate) fn error_json(code: ErrorCode, why: impl Into<Wording>) -> String {
    serde_json::to_string(&ErrorBody::new(code, &why.into())).unwrap_or_default()
}

pub(crate) fn content(kind: &'static str, body: impl Into<Body>) -> Response {
    let mut response = Response::new(body.into());
    let kind = HeaderValue::from_static(kind);
    response.headers_mut().insert(header::CONTENT_TYPE, kind);
    response
}

pub(crate) fn json(document: &impl Serialize) -> Response {
    content(JSON, serde_json::to_vec(document).unwrap_or_default())
}

/// Sends a short document with its length, and streams a long one. Yields to other clients between the pieces.
pub(crate) async fn long_json(mut list: JsonList) -> Response {
    let mut start = Vec::new();
    while start.len() < UNSTREAMED_BYTES {
        let Some(piece) = list.next() else {
            return content(JSON, start);
        };
        start.extend(piece);
        yield_now().await;
    }
    let pieces = stream::iter([start].into_iter().chain(list)).then(|piece| async {
        yield_now().await;
        Ok::<_, Infallible>(piece)
    });
    content(JSON, Body::from_stream(pieces))
}

/// The response to an unknown path.
pub(crate) async fn no_such_path() -> Response {
    refused(
        ErrorCode::NoSuchPath,
        "no such path; the routes are listed in /api/v1/openapi.json",
    )
}
