//! Server-sent events (`EventSource` in browsers) that notify web pages of changes.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use axum::body::{Body, Bytes};
use axum::extract::State;
use axum::http::{HeaderValue, header};
use axum::response::Response;

use super::{Client, content};
use crate::control::news::{News, Watcher};
use lanradio_sys::clock::Clock;
use lanradio_wire::time::Instant;

/// How soon a browser connects again, and the beginning of each stream.
const RETRY: &str = "retry: 1000\n\n";
/// What is sent while there is no news, so that neither end takes the other for gone. Pages are not told of comments.
const ALIVE: &str = "event: alive\ndata: {}\n\n";
/// How often.
const ALIVE_EVERY: Duration = Duration::from_secs(5);
/// Bytes that are sent at once: other pages have their turn between them.
const PIECE_BYTES: usize = 64 << 10;

/// `GET /api/v1/events`.
pub(super) async fn events(State(client): State<Client>) -> Response {
    let reader = Reader {
        watcher: client.shared.node.news.watch(),
        client,
        known: None,
        clock: Clock::new(),
        unsent: vec![Bytes::from_static(RETRY.as_bytes())],
    };
    let pieces = futures_util::stream::unfold(reader, |mut reader| async {
        let piece = reader.next_piece().await?;
        reader.client.shared.pace.turn(piece.len()).await;
        Some((Ok::<_, Infallible>(piece), reader))
    });
    let mut response = content("text/event-stream", Body::from_stream(pieces));
    let no_store = HeaderValue::from_static("no-store");
    (response.headers_mut()).insert(header::CACHE_CONTROL, no_store);
    response
}

/// A page that watches.
struct Reader {
    client: Client,
    watcher: Watcher,
    known: Option<News>,
    clock: Clock,
    /// The last piece goes out first.
    unsent: Vec<Bytes>,
}

impl Reader {
    /// What is to be sent next; none when the node is gone.
    async fn next_piece(&mut self) -> Option<Bytes> {
        while self.unsent.is_empty() {
            let news = tokio::time::timeout(ALIVE_EVERY, self.watcher.next()).await;
            let Ok(news) = news else {
                return Some(Bytes::from_static(ALIVE.as_bytes()));
            };
            let news = news?;
            self.unsent = pieces(&news, self.known.as_ref(), self.clock.now());
            self.unsent.reverse();
            self.known = Some(news);
        }
        let piece = self.unsent.last_mut()?;
        match piece.len() > PIECE_BYTES {
            true => Some(piece.split_to(PIECE_BYTES)),
            false => self.unsent.pop(),
        }
    }
}

/// The events that tell what is not known yet.
fn pieces(news: &News, known: Option<&News>, now: Instant) -> Vec<Bytes> {
    let mut pieces = Vec::new();
    let mut event = |name: &str, data: &[Bytes]| {
        pieces.push(format!("event: {name}\ndata: ").into());
        pieces.extend_from_slice(data);
        pieces.push(Bytes::from_static(b"\n\n"));
    };
    if known.is_none_or(|known| !Arc::ptr_eq(&known.queue, &news.queue)) {
        event("queue", &news.queue.json_at(now));
    }
    if known.is_none_or(|known| !Arc::ptr_eq(&known.rooms, &news.rooms)) {
        event("rooms", &[news.rooms.json()]);
    }
    pieces
}
