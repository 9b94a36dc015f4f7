//! Download of a track, as frames (while it may still grow) or as an Ogg Opus file.
//!
//! Each piece is fetched from the node after the previous one has been sent.

use std::time::Duration;

use axum::body::{Body, Bytes};
use axum::response::Response;

use super::{Answer, BLOCKS, Client, POLL_INTERVAL, RequestKind, content, failed, refused};
use lanradio_media::ogg_export::OggOpus;
use lanradio_wire::TrackId;
use lanradio_wire::block::Block;

impl Client {
    /// Streams a track as an Ogg Opus file. The file is assembled on this thread, because an hour of music would make the node miss its
    /// deadlines.
    pub(super) async fn file(self, track: TrackId) -> Response {
        let (title, artist, parts) = match self.ask(RequestKind::File(track)).await {
            Answer::File {
                title,
                artist,
                parts,
            } => (title, artist, parts),
            Answer::Refused(error) => return failed(&error),
            _ => return refused(500, "internal error: expected a file"),
        };
        let frames = parts.iter().map(|(_, part)| part.end - part.start).sum();
        let initial = (self, parts, OggOpus::new(&title, &artist, frames));
        let pieces = futures_util::stream::try_unfold(
            initial,
            move |(client, mut parts, mut file)| async move {
                let Some((track, part)) = parts.first_mut() else {
                    return Ok(None);
                };
                let track = *track;
                let from = part.start;
                let Answer::Frames { bytes, .. } = client
                    .ask(RequestKind::Frames {
                        track,
                        from,
                        is_exact: true,
                    })
                    .await
                else {
                    return Err(std::io::Error::from(std::io::ErrorKind::TimedOut));
                };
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
        content("audio/ogg", Body::from_stream(pieces))
    }

    /// Sends a track's frames: with `once` only those that exist now, and otherwise also the rest as the track grows.
    pub(super) async fn frames(self, track: TrackId, from: u64, once: bool) -> Response {
        let (first, next, complete) = match self
            .ask(RequestKind::Frames {
                track,
                from,
                is_exact: once,
            })
            .await
        {
            Answer::Frames {
                bytes,
                next,
                complete,
            } => (bytes, next, complete),
            Answer::Refused(error) => return failed(&error),
            Answer::Content { kind, bytes } => return content(kind, bytes),
            _ => {
                return refused(500, "internal error: expected frames");
            }
        };
        if once || complete {
            return content(BLOCKS, first);
        }
        let initial = Next::Piece(self, first, next);
        let pieces = futures_util::stream::unfold(initial, move |state| async move {
            match state {
                Next::Piece(client, piece, next) => {
                    Some((Ok(Bytes::from(piece)), client.next_piece(track, next).await))
                }
                // Abort the response instead of ending it, so that half a track does not look like a whole one.
                Next::Stalled => Some((Err(std::io::ErrorKind::TimedOut), Next::Complete)),
                Next::Complete => None,
            }
        });
        let pieces = futures_util::TryStreamExt::map_err(pieces, std::io::Error::from);
        content(BLOCKS, Body::from_stream(pieces))
    }

    /// The next piece of a growing track, as soon as there is one.
    async fn next_piece(self, track: TrackId, from: u64) -> Next {
        let mut waited = Duration::ZERO;
        loop {
            match self
                .ask(RequestKind::Frames {
                    track,
                    from,
                    is_exact: false,
                })
                .await
            {
                Answer::Frames { bytes, next, .. } if !bytes.is_empty() => {
                    return Next::Piece(self, bytes, next);
                }
                Answer::Frames {
                    complete: false, ..
                } if waited < self.shared.limits.idle => {
                    tokio::time::sleep(POLL_INTERVAL).await;
                    waited += POLL_INTERVAL;
                }
                Answer::Frames { complete: true, .. } => return Next::Complete,
                _ => return Next::Stalled,
            }
        }
    }
}

/// What comes after a piece of a growing track.
enum Next {
    /// Another piece, and the index of the frame after it.
    Piece(Client, Vec<u8>, u64),
    /// The whole track has been sent.
    Complete,
    /// The track is incomplete, but no more frames have arrived.
    Stalled,
}
