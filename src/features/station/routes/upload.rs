//! Upload of songs to the queue.
//!
//! A resident also keeps the songs of its staff. It stores a song only once the queue has it, so the music never waits for the disk.

use std::convert::Infallible;
use std::sync::Arc;

use axum::body::{Body, BodyDataStream, Bytes};
use axum::extract::{Path, Query};
use axum::http::{HeaderMap, Uri};
use axum::response::Response;
use axum::routing::{post, put};
use axum::{Extension, Router};
use futures_util::stream;
use serde::Deserialize;
use tokio::sync::mpsc::Receiver;
use tokio::sync::oneshot;

use crate::api::code::ErrorCode;
#[cfg(test)]
use crate::api::description::Description;
use crate::api::error::RequestError;
use crate::api::http::arguments::{check_query, fields_of};
use crate::api::http::client::RouteClient;
use crate::api::http::response::no_such_path;
use crate::api::http::response::{HttpResult, content, refused};
use crate::features::library::service::{Input, SiteLibrary, lasting};
use crate::features::station::request::{AddUpload, MayUpload};
use crate::features::station::songs::track_id;
use crate::sources::upload::receiving::{name_of, refuse};
use crate::sources::upload::uploads::{Accepted, Kind, Place, Progress, Reply, Upload};
use lanradio_catalog::SongId;
use lanradio_core::station::queue::{self, EntryId};

/// The media type of the response.
const JSON_LINES: &str = "application/x-ndjson";

pub(super) fn routes() -> Router {
    Router::new()
        .route("/api/v1/songs", post(upload))
        .route("/api/v1/songs/{name}", put(upload))
        .route("/{name}", put(upload).fallback(no_such_path))
}

#[cfg(test)]
pub(super) fn describe(api: &mut Description) {
    let summary = "Upload a song to the queue";
    let details = "The response has one JSON object per line: first the song, and then the number of its copies and whether it lasts, or an error.";
    api.post("/api/v1/songs", summary)
        .details(details)
        .query::<UploadQuery>()
        .request::<AddUpload>()
        .file()
        .typed::<Progress>(JSON_LINES);
    for path in ["/api/v1/songs/{name}", "/{name}"] {
        api.add("put", path, path, summary)
            .details(details)
            .query::<UploadQuery>()
            .without(&["name"])
            .segment::<String>("name", "The file's name.")
            .request::<AddUpload>()
            .file()
            .typed::<Progress>(JSON_LINES);
    }
}

/// The query parameters of an upload.
#[derive(Debug, Default, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
struct UploadQuery {
    /// The file's name, which becomes the title of a song that has none.
    name: String,
    /// Puts the song after the current one, unless it is `0`, `false`, `no` or `off`.
    next: Option<String>,
    /// The song in the queue to put it in front of.
    #[cfg_attr(test, schemars(with = "Option<crate::api::schema::LongId>"))]
    before: Option<String>,
}

/// `POST /api/v1/songs?name=NAME`, or `PUT` with the name at the end of the path.
async fn upload(
    client: RouteClient,
    Extension(library): Extension<SiteLibrary>,
    name: Option<Path<String>>,
    Query(query): Query<UploadQuery>,
    uri: Uri,
    headers: HeaderMap,
    body: Body,
) -> Response {
    let name = name.map_or_else(|| query.name.clone(), |Path(name)| name);
    let mut pieces = body.into_data_stream();
    let place = check_query(&uri, fields_of::<UploadQuery>(), &[]).and(place_of(&query));
    let progress = match place {
        Ok(place) => accept(&client, library, &name, place, &headers, &mut pieces).await,
        Err(error) => Err(error),
    };
    match progress {
        Ok(progress) => stream_progress(progress).await,
        Err(error) => refuse(error, &headers, pieces).await,
    }
}

/// Receives a song, and hands it to the node. Returns the receiver of its progress.
async fn accept(
    client: &RouteClient,
    library: SiteLibrary,
    name: &str,
    place: Place,
    headers: &HeaderMap,
    pieces: &mut BodyDataStream,
) -> HttpResult<Receiver<Progress>> {
    let (file, permit) = client
        .spool(client.call(MayUpload), u64::MAX, headers, pieces)
        .await?;
    let (mut upload, mut progress) = Upload::new(file, (name_of(name), place), permit);
    if lasting::check(&library).is_ok() {
        let (hand_over, accepted) = oneshot::channel();
        upload.kind = Kind::Lasting(hand_over);
        let (reply, relayed) = Reply::channel();
        let from_node = std::mem::replace(&mut progress, relayed);
        // A task of its own stores the song even if the client leaves.
        tokio::spawn(relay(library, accepted, from_node, reply));
    }
    client.call(AddUpload(Box::new(upload))).await?;
    Ok(progress)
}

/// Passes the node's lines on to the client. It stores the song after the first, and adds the result to the last.
async fn relay(
    library: SiteLibrary,
    accepted: oneshot::Receiver<Accepted>,
    mut from_node: Receiver<Progress>,
    reply: Reply,
) {
    let Some(first) = from_node.recv().await else {
        return;
    };
    let is_queued = matches!(first, Progress::Queued { .. });
    reply.send(first);
    // The node does not hand over the file of a guest.
    let kept = match accepted.await {
        Ok(accepted) if is_queued => Some(keep(&library, accepted).await),
        _ => None,
    };
    while let Some(line) = from_node.recv().await {
        reply.send(match (line, &kept) {
            (Progress::Safe { safe_on, damage }, Some(kept)) => Progress::Stored {
                safe_on,
                damage,
                lasting: kept.is_ok(),
                warning: kept
                    .as_ref()
                    .err()
                    .map(|why| format!("the song plays, but will not last: {why}")),
            },
            (line, _) => line,
        });
    }
}

/// Stores a song. If that fails, the song is in the library as long as on a computer that is not resident.
async fn keep(library: &SiteLibrary, accepted: Accepted) -> Result<(), RequestError> {
    let Accepted { file, name, permit } = accepted;
    let result = lasting::add(library, Arc::clone(&file), name.clone()).await;
    if result.is_err() {
        library.send(Input::Upload(SongId(file.digest()), name, file));
    }
    drop(permit);
    result
}

/// Whether a switch is present, and not set to a word for off.
pub(crate) fn is_on(value: Option<&str>) -> bool {
    value.is_some_and(|value| !["0", "false", "no", "off"].contains(&&*value.to_lowercase()))
}

fn place_of(query: &UploadQuery) -> HttpResult<Place> {
    let before = query.before.as_deref().map(track_id);
    match (is_on(query.next.as_deref()), before) {
        (false, None) => Ok(Place::Queue(queue::Place::End)),
        (true, None) => Ok(Place::Queue(queue::Place::Next)),
        (false, Some(Some(song))) => Ok(Place::Queue(queue::Place::Before(EntryId(song.0)))),
        _ => {
            let why =
                "before must be a song id from GET /api/v1/queue, and cannot be combined with next";
            Err(RequestError::Invalid(why.into()))
        }
    }
}

/// Streams the upload's progress as one JSON object per line. An upload that fails at once gets an error status instead.
async fn stream_progress(mut progress: Receiver<Progress>) -> Response {
    let first = match progress.recv().await {
        Some(Progress::Failed { error }) => return refused(ErrorCode::UploadRefused, error),
        None => return refused(ErrorCode::Unavailable, "the song was not added; try again"),
        first => first,
    };
    let lines = stream::unfold((first, progress), |(first, mut progress)| async {
        let update = match first {
            Some(update) => update,
            None => progress.recv().await?,
        };
        let line = serde_json::to_string(&update).unwrap_or_default() + "\n";
        Some((Ok::<_, Infallible>(Bytes::from(line)), (None, progress)))
    });
    content(JSON_LINES, Body::from_stream(lines))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn upload_accepts_next_or_before_but_not_both() {
        let some = |text: &str| Some(text.to_owned());
        let place = |next, before| {
            place_of(&UploadQuery {
                next,
                before,
                ..UploadQuery::default()
            })
        };
        let song = "ab".repeat(16);
        assert_eq!(place(None, None), Ok(Place::Queue(queue::Place::End)));
        assert_eq!(place(some(""), None), Ok(Place::Queue(queue::Place::Next)));
        let before = Place::Queue(queue::Place::Before(EntryId([0xab; 16])));
        assert_eq!(place(None, some(&song)), Ok(before));
        assert!(place(some(""), some(&song)).is_err() && place(None, some("7")).is_err());
    }
}
