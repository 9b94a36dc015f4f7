//! Reading of request bodies, up to a size limit.

use axum::body::Body;
use futures_util::StreamExt;

/// An oversized body is read up to this multiple of the limit before the connection is closed.
const DRAIN_FACTOR: usize = 8;

/// Why a body could not be read.
pub(super) enum Unread {
    TooLong,
    Broken,
}

/// Reads a complete body of up to `limit_bytes`. A longer body is drained for a while, because a client that is still sending does not read
/// the response.
pub(super) async fn read(body: Body, limit_bytes: usize) -> Result<Vec<u8>, Unread> {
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
