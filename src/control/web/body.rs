//! Reading of request bodies, up to a size limit.

use axum::body::Body;
use futures_util::StreamExt;

/// Of a body that is too long, so many times what is allowed are read before the connection is closed.
const DROPPED: usize = 8;

/// Why there is no body.
pub(super) enum Unread {
    TooLong,
    Broken,
}

/// A body, if it has no more than `most` bytes and comes to its end. A longer one is read on for a while, and dropped: whoever is still
/// sending reads no answer.
pub(super) async fn read(body: Body, most: usize) -> Result<Vec<u8>, Unread> {
    let (mut kept, mut length) = (Vec::new(), 0);
    let mut pieces = body.into_data_stream();
    while let Some(piece) = pieces.next().await {
        let piece = piece.map_err(|_| Unread::Broken)?;
        length += piece.len();
        if length <= most {
            kept.extend_from_slice(&piece);
        } else if length > most.saturating_mul(DROPPED) {
            break;
        }
    }
    if length <= most {
        Ok(kept)
    } else {
        Err(Unread::TooLong)
    }
}
