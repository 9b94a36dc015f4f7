//! Reading of request bodies, up to a size limit.

use axum::body::Body;
use axum::http::HeaderMap;
use futures_util::StreamExt;
use serde::de::DeserializeOwned;

use crate::api::code::ErrorCode;
use crate::api::error::RequestError;
use crate::api::http::client::Client;
use crate::api::http::response::HttpResult;
use crate::server::web::guard::is_form;

/// An oversized body is read up to this multiple of the limit before the connection is closed.
const DRAIN_FACTOR: usize = 8;

/// Why a body could not be read.
pub(crate) enum Unread {
    TooLong,
    Broken,
}

/// Reads a complete body of up to `limit_bytes`. A longer body is drained for a while, because a client that is still sending does not read
/// the response.
pub(crate) async fn read(body: Body, limit_bytes: usize) -> Result<Vec<u8>, Unread> {
    let mut kept = Vec::new();
    let mut length = 0;
    let mut pieces = body.into_data_stream();
    while let Some(piece) = pieces.next().await {
        let piece = piece.map_err(|_| Unread::Broken)?;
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

/// Reads a command's arguments from a JSON body of up to `limit_bytes`, which may be empty.
pub(crate) async fn arguments<T: Default + DeserializeOwned>(
    client: &Client,
    headers: &HeaderMap,
    body: Body,
    limit_bytes: usize,
) -> HttpResult<T> {
    match json_body(client, headers, body, limit_bytes).await? {
        bytes if bytes.is_empty() => Ok(T::default()),
        bytes => {
            serde_json::from_slice(&bytes).map_err(|error| RequestError::Invalid(error.to_string()))
        }
    }
}

/// Reads a body of up to `limit_bytes`. Refuses the content types that a plain HTML form can send.
pub(crate) async fn json_body(
    client: &Client,
    headers: &HeaderMap,
    body: Body,
    limit_bytes: usize,
) -> HttpResult<Vec<u8>> {
    if is_form(headers) {
        let why = "commands must be JSON; send Content-Type: application/json, as curl --json does";
        return Err(RequestError::new(ErrorCode::UnsupportedMediaType, why));
    }
    match tokio::time::timeout(client.shared.limits.idle, read(body, limit_bytes)).await {
        Ok(Ok(bytes)) => Ok(bytes),
        Ok(Err(Unread::TooLong)) => Err(RequestError::new(
            ErrorCode::TooLarge,
            "the request body is too long for a command",
        )),
        Ok(Err(Unread::Broken)) | Err(_) => Err(RequestError::Invalid(
            "the request body is incomplete; send it again".into(),
        )),
    }
}
