//! Server-sent events (`EventSource` in browsers) that notify web pages of changes.

use std::convert::Infallible;
use std::iter::once;
use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use axum::extract::Query;
use axum::http::{HeaderValue, header};
use axum::response::Response;
use axum::routing::get;
use axum::{Extension, Router};

use super::pace::RateLimiter;
#[cfg(test)]
use crate::api::description::Description;
use crate::api::http::response::content;
use crate::features::site::report::Report;
use crate::features::station::news::{News, NewsBoard, Watcher};
use crate::features::station::songs::Selection;
use lanradio_sys::clock::Clock;

/// The first line of each stream, which sets the browser's reconnection delay in milliseconds.
const RETRY: &str = "retry: 1000\n\n";
/// The keep-alive message, so that neither end takes an idle stream for dead. It is an event because browsers do not pass comments on to
/// pages.
const ALIVE: &str = "event: alive\ndata: {}\n\n";
/// The interval between keep-alive messages.
const ALIVE_INTERVAL: Duration = Duration::from_secs(5);

/// The events that a client gets only if it asks for them.
#[derive(serde::Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct Topics {
    /// If present, the stream also has `site` events.
    site: Option<String>,
}

/// The route of the event stream.
pub(super) fn routes() -> Router {
    Router::new().route("/api/v1/events", get(events))
}

#[cfg(test)]
pub(super) fn describe(api: &mut Description) {
    api.get("/api/v1/events", "An endless stream of changes")
.details("Server-sent events. The data of `queue` is a `Queue`, that of `rooms` is `StationRooms`, and that of `site` is a `Site`. \
             Each is sent on connecting, and after a change. `alive` is sent after 5 s without another event.")
.query::<Selection>().query::<Topics>().content(&["text/event-stream"]);
}

async fn events(
    Extension(news): Extension<NewsBoard>,
    Extension(pace): Extension<Arc<RateLimiter>>,
    Query(selection): Query<Selection>,
    Query(topics): Query<Topics>,
) -> Response {
    let reader = Reader {
        watcher: news.watch(),
        pace,
        selection,
        wants_site: topics.site.is_some(),
        known: None,
        clock: Clock::new(),
        unsent: Box::new(once(RETRY.into())),
    };
    let pieces = futures_util::stream::unfold(reader, |mut reader| async {
        let piece = reader.next_piece().await?;
        reader.pace.acquire(piece.len()).await;
        Some((Ok::<_, Infallible>(piece), reader))
    });
    let mut response = content("text/event-stream", Body::from_stream(pieces));
    let no_store = HeaderValue::from_static("no-store");
    response
        .headers_mut()
        .insert(header::CACHE_CONTROL, no_store);
    response
}

type Pieces = Box<dyn Iterator<Item = Vec<u8>> + Send + Sync>;

/// One client of the stream. A slow one skips the changes that happen while it reads an event.
struct Reader {
    pace: Arc<RateLimiter>,
    watcher: Watcher,
    selection: Selection,
    wants_site: bool,
    known: Option<News>,
    clock: Clock,
    unsent: Pieces,
}

impl Reader {
    /// The next bytes to send; none when the node is gone.
    async fn next_piece(&mut self) -> Option<Vec<u8>> {
        loop {
            // Yield to other clients between the pieces.
            tokio::task::yield_now().await;
            match self.unsent.next() {
                Some(piece) if piece.is_empty() => continue,
                Some(piece) => return Some(piece),
                None => {}
            }
            let Ok(news) = tokio::time::timeout(ALIVE_INTERVAL, self.watcher.next()).await else {
                return Some(ALIVE.into());
            };
            self.unsent = self.events(news?);
        }
    }

    /// The events for what has changed since the last call.
    fn events(&mut self, news: News) -> Pieces {
        let known = self.known.replace(news.clone());
        let known = known.as_ref();
        let has_queue = known.is_some_and(|known| Arc::ptr_eq(&known.queue, &news.queue));
        let has_rooms = known.is_some_and(|known| Arc::ptr_eq(&known.rooms, &news.rooms));
        let queue = (!has_queue).then(|| {
            event(
                "queue",
                news.queue.to_json(&self.selection, self.clock.now()),
            )
        });
        let rooms = (!has_rooms).then(|| {
            event(
                "rooms",
                once(serde_json::to_vec(&*news.rooms).unwrap_or_default()),
            )
        });
        let has_site = known.is_some_and(|known| Arc::ptr_eq(&known.site, &news.site));
        let site = (self.wants_site && !has_site).then(|| {
            let report = Report::clone(&news.site).at(self.clock.now());
            event(
                "site",
                once(serde_json::to_vec(&report).unwrap_or_default()),
            )
        });
        Box::new(
            queue
                .into_iter()
                .flatten()
                .chain(rooms.into_iter().flatten())
                .chain(site.into_iter().flatten()),
        )
    }
}

fn event(name: &'static str, data: impl Iterator<Item = Vec<u8>>) -> impl Iterator<Item = Vec<u8>> {
    once(format!("event: {name}\ndata: ").into())
        .chain(data)
        .chain(once("\n\n".into()))
}
