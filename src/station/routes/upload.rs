//! Upload of songs and other sounds: the request body is written to a file as it arrives.
//!
//! A client that lacks permission or sends too much is refused before it has sent everything. Disk writes can be slow and this thread
//! serves other clients too, so they run on the runtime's blocking threads.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::body::{Body, BodyDataStream, Bytes};
use axum::extract::{Path, Query};
use axum::http::{HeaderMap, header};
use axum::response::{IntoResponse, Response};
use axum::routing::{post, put};
use futures_util::{StreamExt, stream};
use serde::Deserialize;
use tokio::sync::OwnedSemaphorePermit;
use tokio::sync::mpsc::Receiver;

use crate::api::code::ErrorCode;
#[cfg(test)]
use crate::api::description::Description;
use crate::api::error::RequestError;
use crate::api::http::body::check_upload;
use crate::api::http::client::Client;
use crate::api::http::limits::Limits;
use crate::api::http::response::no_such_path;
use crate::api::http::response::{HttpResult, content, refused};
use crate::sources::upload::spool::{Spool, SpoolError};
use crate::sources::upload::uploads::{Place, Progress, Upload};
use crate::station::request::{AddUpload, MayUpload};
use crate::station::songs::track_id;
use lanradio_core::station::queue::{self, EntryId};
use lanradio_sys::terminal::sanitize;
use lanradio_wire::clip;

/// The number of bytes that are buffered for one disk write.
const PIECE_BYTES: usize = 256 << 10;
/// The longest name that is kept. It serves as the title of a song that has none.
const MAX_NAME_BYTES: usize = 256;
/// The timeout for receiving a whole file.
const UPLOAD_TIMEOUT: Duration = Duration::from_secs(3_600);
/// How long, and for how many bytes, a refused upload is drained.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(2);
const DRAIN_BYTES: usize = 64 << 20;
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
    let details = "The response has one JSON object per line: first the song, and then the number of its copies or an error.";
    api.post("/api/v1/songs", summary)
        .details(details)
        .query::<UploadQuery>()
        .file()
        .typed::<Progress>(JSON_LINES);
    for path in ["/api/v1/songs/{name}", "/{name}"] {
        api.add("put", path, path, summary)
            .details(details)
            .query::<UploadQuery>()
            .without(&["name"])
            .segment::<String>("name", "The file's name.")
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
    /// If present, the song goes after the current one.
    next: Option<String>,
    /// The song in the queue to put it in front of.
    #[cfg_attr(test, schemars(with = "Option<crate::api::schema::LongId>"))]
    before: Option<String>,
}

/// `POST /api/v1/songs?name=NAME`, or `PUT` with the name at the end of the path.
async fn upload(
    client: Client,
    name: Option<Path<String>>,
    Query(query): Query<UploadQuery>,
    headers: HeaderMap,
    body: Body,
) -> Response {
    let name = name.map_or_else(|| query.name.clone(), |Path(name)| name);
    let mut pieces = body.into_data_stream();
    let progress = match place_of(&query) {
        Ok(place) => accept(&client, &name, place, &headers, &mut pieces).await,
        Err(error) => Err(error),
    };
    match progress {
        Ok(progress) => stream_progress(progress).await,
        Err(error) => refuse(error, &headers, pieces).await,
    }
}

/// Receives a song, and hands it to the node. Returns the receiver of its progress.
async fn accept(
    client: &Client,
    name: &str,
    place: Place,
    headers: &HeaderMap,
    pieces: &mut BodyDataStream,
) -> HttpResult<Receiver<Progress>> {
    let (file, permit) = client
        .spool(client.call(MayUpload), u64::MAX, headers, pieces)
        .await?;
    let (upload, progress) = Upload::new(file, (name_of(name), place), permit);
    client.call(AddUpload(Box::new(upload))).await?;
    Ok(progress)
}

/// Responds with a refusal, after draining what the client is still sending.
pub(crate) async fn refuse(
    error: RequestError,
    headers: &HeaderMap,
    mut pieces: BodyDataStream,
) -> Response {
    // A client that sent `Expect` waits for permission, and sends no body after a refusal.
    if !headers.contains_key(header::EXPECT) {
        let _ = tokio::time::timeout(DRAIN_TIMEOUT, drain(&mut pieces)).await;
    }
    error.into_response()
}

/// Discards up to `DRAIN_BYTES` of the body, because a browser reads no response until it has sent the whole file.
async fn drain(pieces: &mut BodyDataStream) {
    let mut length = 0;
    while length < DRAIN_BYTES
        && let Some(Ok(piece)) = pieces.next().await
    {
        length += piece.len();
    }
}

/// Whether a switch is present, and not set to a word for off.
pub(crate) fn is_on(value: Option<&str>) -> bool {
    value.is_some_and(|value| !["0", "false", "no", "off"].contains(&&*value.to_lowercase()))
}

fn place_of(query: &UploadQuery) -> HttpResult<Place> {
    let before = query.before.as_deref().map(track_id);
    match (&query.next, before) {
        (None, None) => Ok(Place::Queue(queue::Place::End)),
        (Some(_), None) => Ok(Place::Queue(queue::Place::Next)),
        (None, Some(Some(song))) => Ok(Place::Queue(queue::Place::Before(EntryId(song.0)))),
        _ => {
            let why =
                "before must be a song id from GET /api/v1/queue, and cannot be combined with next";
            Err(RequestError::Invalid(why.into()))
        }
    }
}

/// Reduces an untrusted name, which may be a path, to a printable file name of limited length.
pub(crate) fn name_of(name: &str) -> String {
    let last = name.rsplit(['/', '\\']).next().unwrap_or_default();
    clip(sanitize(last).trim(), MAX_NAME_BYTES).to_owned()
}

impl Client {
    /// Receives a file of up to `max_bytes`, if `may_upload` succeeds. It counts as an upload until the permit is dropped.
    pub(crate) async fn spool(
        &self,
        may_upload: impl Future<Output = HttpResult<()>>,
        max_bytes: u64,
        headers: &HeaderMap,
        pieces: &mut BodyDataStream,
    ) -> HttpResult<(Spool, OwnedSemaphorePermit)> {
        check_upload(headers)?;
        let may_upload = may_upload.await;
        let uploads = Arc::clone(&self.shared.uploads);
        let Ok(permit) = uploads.try_acquire_owned() else {
            let why = "too many uploads are in progress; try again when one has finished";
            return Err(RequestError::new(ErrorCode::Busy, why));
        };
        may_upload?;
        let length = headers.get(header::CONTENT_LENGTH);
        let length = length.and_then(|length| length.to_str().ok()?.parse().ok());
        let limits = Limits {
            file_bytes: self.shared.limits.file_bytes.min(max_bytes),
            ..self.shared.limits
        };
        let file = tokio::time::timeout(UPLOAD_TIMEOUT, receive(pieces, length, limits)).await;
        let file = file.unwrap_or_else(|_| {
            Err(RequestError::new(
                ErrorCode::RequestTimeout,
                "the upload took too long; try again",
            ))
        })?;
        Ok((file, permit))
    }
}

/// Writes a body to a file as it arrives.
async fn receive(
    pieces: &mut BodyDataStream,
    length: Option<u64>,
    limits: Limits,
) -> HttpResult<Spool> {
    let max_bytes = limits.file_bytes;
    let mut spool = off_thread(move || Spool::new(length, max_bytes)).await?;
    let mut buffer = Vec::new();
    let mut is_empty = true;
    loop {
        let piece = tokio::time::timeout(limits.idle, pieces.next()).await;
        let piece = match piece {
            Ok(Some(Ok(piece))) => piece,
            Ok(None) => Bytes::new(),
            Ok(Some(Err(_))) => {
                return Err(RequestError::Invalid(
                    "the upload is incomplete; send the file again".into(),
                ));
            }
            Err(_) => {
                return Err(RequestError::new(
                    ErrorCode::RequestTimeout,
                    "timed out waiting for the rest of the file; send it again",
                ));
            }
        };
        let is_over = piece.is_empty();
        is_empty &= is_over;
        buffer.extend_from_slice(&piece);
        if is_over || buffer.len() >= PIECE_BYTES {
            let bytes = std::mem::take(&mut buffer);
            spool = off_thread(move || spool.write(&bytes).map(|()| spool)).await?;
        }
        match (is_over, is_empty) {
            (true, true) => {
                return Err(RequestError::Invalid(
                    "the upload is empty; send a music file".into(),
                ));
            }
            (true, false) => return Ok(spool),
            (false, _) => {}
        }
    }
}

/// Runs disk I/O on a blocking thread, so that it does not stall other clients.
async fn off_thread<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, SpoolError> + Send + 'static,
) -> HttpResult<T> {
    let done = tokio::task::spawn_blocking(work).await;
    let done = done
        .map_err(|_| RequestError::new(ErrorCode::Internal, "cannot store the file; try again"))?;
    done.map_err(|error| {
        let code = match error {
            SpoolError::TooLong(_) => ErrorCode::TooLarge,
            SpoolError::Full(_) => ErrorCode::DiskFull,
            SpoolError::Os { .. } => ErrorCode::Internal,
        };
        RequestError::new(code, error.to_string())
    })
}

/// Streams the upload's progress as one JSON object per line. An upload that fails at once gets an error status instead.
async fn stream_progress(mut progress: Receiver<Progress>) -> Response {
    let first = match progress.recv().await {
        Some(Progress::Failed { error }) => return refused(ErrorCode::UploadRefused, &error),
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
    fn upload_path_is_reduced_to_a_clean_file_name() {
        for (path, name) in [
            ("song.mp3", "song.mp3"),
            ("../../etc/passwd", "passwd"),
            ("C:\\Music\\a song.flac", "a song.flac"),
            ("bell\u{7}.wav ", "bell.wav"),
            ("", ""),
        ] {
            assert_eq!(name_of(path), name);
        }
        assert_eq!(name_of(&"ü".repeat(500)).len(), MAX_NAME_BYTES);
    }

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
