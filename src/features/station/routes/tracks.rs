//! Download of a track, as frames (while it may still grow) or as an Ogg Opus file.
//!
//! Each piece is fetched from the node after the previous one has been sent.

use std::time::Duration;

use axum::Router;
use axum::body::{Body, Bytes};
use axum::extract::rejection::QueryRejection;
use axum::extract::{Path, Query};
use axum::routing::get;
use serde::Deserialize;

use crate::api::code::ErrorCode;
#[cfg(test)]
use crate::api::description::Description;
use crate::api::error::RequestError;
use crate::api::http::client::RouteClient;
use crate::api::http::response::{BLOCKS, HttpResult, content};
#[cfg(test)]
use crate::api::schema::LongId;
use crate::features::station::request::{FrameRun, GetFile, GetFrames, TrackFile};
use crate::features::station::songs::track_id;
use lanradio_core::station::replication::MAX_PIECE_BYTES;
use lanradio_media::ogg_export::OggOpus;
use lanradio_wire::TrackId;
use lanradio_wire::asset::Asset;
use lanradio_wire::block::Block;

/// The interval at which a growing track is polled.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

pub(super) fn routes() -> Router {
    Router::new().route("/tracks/{id}", get(track))
}

#[cfg(test)]
pub(super) fn describe(api: &mut Description) {
    // Without the suffix, the route is for other nodes.
    api.add(
        "get",
        "/tracks/{id}.opus",
        "/tracks/{id}",
        "A song as an Ogg Opus file",
    )
    .segment::<LongId>("id", "The song's id in the queue.")
    .content(&["audio/ogg"]);
}

#[derive(Deserialize)]
struct TrackQuery {
    /// The [kind](Asset::kind) of asset, which is audio by default.
    #[serde(default)]
    kind: u8,
    #[serde(default)]
    from: u64,
    /// If present, only the frames that exist now are sent, without waiting for more.
    once: Option<String>,
    /// The approximate size of the first piece, which is the only one with `once`.
    bytes: Option<usize>,
}

/// `GET /tracks/{id}` and `GET /tracks/{id}.opus`.
async fn track(
    client: RouteClient,
    Path(name): Path<String>,
    query: Result<Query<TrackQuery>, QueryRejection>,
) -> HttpResult {
    let Query(query) = query.map_err(|_| {
        RequestError::Invalid(
            "kind and from must be numbers and bytes a size, as in ?kind=0&from=250&bytes=16000"
                .into(),
        )
    })?;
    let of_file = name.strip_suffix(".opus");
    let why = "a track id has 32 hexadecimal digits; GET /programme lists the ids";
    let track = track_id(of_file.unwrap_or(&name))
        .ok_or_else(|| RequestError::new(ErrorCode::NoSuchTrack, why))?;
    match of_file {
        Some(_) => client.file(track).await,
        None => client.frames(track, query).await,
    }
}

impl RouteClient {
    /// Streams a track as an Ogg Opus file. The file is assembled on this thread, because an hour of music would make the node miss its
    /// deadlines.
    async fn file(self, track: TrackId) -> HttpResult {
        let TrackFile {
            title,
            artist,
            parts,
        } = self.call(GetFile(track)).await?;
        let frames = parts.iter().map(|(_, part)| part.end - part.start).sum();
        let initial = (self, parts, OggOpus::new(&title, &artist, frames));
        let pieces = futures_util::stream::try_unfold(
            initial,
            move |(client, mut parts, mut file)| async move {
                let Some((asset, part)) = parts.first_mut() else {
                    return Ok(None);
                };
                let asset = *asset;
                let from = part.start;
                let run = client
                    .call(GetFrames {
                        asset,
                        from,
                        is_exact: true,
                        bytes: MAX_PIECE_BYTES,
                    })
                    .await;
                let FrameRun { bytes, .. } = run.map_err(std::io::Error::other)?;
                let mut rest = bytes.as_slice();
                while let Ok((block, after)) = Block::parse(rest) {
                    for packet in block.packets.iter().take((part.end - part.start) as usize) {
                        file.push(packet);
                        part.start += 1;
                    }
                    rest = after;
                }
                if part.start == from {
                    return Err(std::io::Error::from(std::io::ErrorKind::UnexpectedEof));
                }
                parts.retain(|(_, part)| !part.is_empty());
                Ok(Some((Bytes::from(file.take()), (client, parts, file))))
            },
        );
        Ok(content("audio/ogg", Body::from_stream(pieces)))
    }

    /// Sends a track's frames: with `once` only those that exist now, and otherwise also the rest as the track grows.
    async fn frames(self, track: TrackId, query: TrackQuery) -> HttpResult {
        let asset = Asset::of_kind(track, query.kind)
            .ok_or_else(|| RequestError::Invalid("kind must be from 0 to 4".into()))?;
        let once = query.once.is_some();
        let first = self
            .call(GetFrames {
                asset,
                from: query.from,
                is_exact: once,
                bytes: query.bytes.unwrap_or(MAX_PIECE_BYTES),
            })
            .await?;
        if once || first.is_last {
            return Ok(content(BLOCKS, first.bytes));
        }
        let initial = Next::Piece(self, first.bytes, first.next);
        let pieces = futures_util::stream::unfold(initial, move |state| async move {
            match state {
                Next::Piece(client, piece, next) => {
                    Some((Ok(Bytes::from(piece)), client.next_piece(asset, next).await))
                }
                // Abort the response instead of ending it, so that half a track does not look like a whole one.
                Next::Stalled => Some((Err(std::io::ErrorKind::TimedOut), Next::Complete)),
                Next::Complete => None,
            }
        });
        let pieces = futures_util::TryStreamExt::map_err(pieces, std::io::Error::from);
        Ok(content(BLOCKS, Body::from_stream(pieces)))
    }

    /// The next piece of a growing track, as soon as there is one.
    async fn next_piece(self, asset: Asset, from: u64) -> Next {
        let mut waited = Duration::ZERO;
        loop {
            match self
                .call(GetFrames {
                    asset,
                    from,
                    is_exact: false,
                    bytes: MAX_PIECE_BYTES,
                })
                .await
            {
                Ok(run) if !run.bytes.is_empty() => return Next::Piece(self, run.bytes, run.next),
                Ok(run) if run.is_last => return Next::Complete,
                Ok(_) if waited < self.shared.limits.idle => {
                    tokio::time::sleep(POLL_INTERVAL).await;
                    waited += POLL_INTERVAL;
                }
                _ => return Next::Stalled,
            }
        }
    }
}

/// What comes after a piece of a growing track.
enum Next {
    /// Another piece, and the index of the frame after it.
    Piece(RouteClient, Vec<u8>, u64),
    /// The whole track has been sent.
    Complete,
    /// The track is incomplete, but no more frames have arrived.
    Stalled,
}
