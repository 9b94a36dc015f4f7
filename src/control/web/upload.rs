//! Upload of songs and announcements: the request body is written to a file as it arrives.
//!
//! A client that lacks permission or sends too much is refused before it has sent everything. Disk writes can be slow and this thread
//! serves other clients too, so they run on the runtime's blocking threads.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use axum::body::{Body, BodyDataStream, Bytes};
use axum::extract::{Path, Query, State};
use axum::http::{HeaderMap, header};
use axum::response::Response;
use futures_util::{StreamExt, stream};
use serde::Deserialize;
use tokio::sync::OwnedSemaphorePermit;
use tokio::sync::mpsc::Receiver;

use super::guard::is_form;
use super::{Answer, Client, JSON, Limits, RequestKind, content, refused, track_id};
use crate::sources::upload::spool::{Spool, SpoolError};
use crate::sources::upload::uploads::{Place, Progress, Upload};
use lanradio_core::clips::Address;
use lanradio_core::station::queue::{self, EntryId};
use lanradio_sys::terminal::sanitize;
use lanradio_wire::clip;

/// Bytes that are written at once.
const PIECE_BYTES: usize = 256 << 10;
/// The longest name that is kept: a title, if the song has none.
const MAX_NAME_BYTES: usize = 256;
/// How long a song may take to arrive.
const ARRIVES_WITHIN: Duration = Duration::from_secs(3_600);
/// How long a file is read on that is not taken, and how many bytes of it.
const READS_ON: Duration = Duration::from_secs(2);
const READS_ON_BYTES: usize = 64 << 20;
/// By which a page says that it is no form.
const NO_FORM: &str = "x-lanradio";

/// Why a song is not taken: the HTTP status, and what to do.
pub(super) type Refusal = (u16, String);

/// What stands behind the path.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct Wanted {
    name: String,
    next: Option<String>,
    before: Option<String>,
    chime: Option<String>,
    everywhere: Option<String>,
}

/// `POST /api/v1/songs?name=NAME`, or `PUT` with the name at the end of the path.
pub(super) async fn upload(
    State(client): State<Client>,
    name: Option<Path<String>>,
    Query(wanted): Query<Wanted>,
    headers: HeaderMap,
    body: Body,
) -> Response {
    let name = name.map_or_else(|| wanted.name.clone(), |Path(name)| name);
    let mut pieces = body.into_data_stream();
    let told = match place_of(&wanted) {
        Ok(place) => {
            client
                .take(&name, (place, None), &headers, &mut pieces)
                .await
        }
        Err(refusal) => Err(refusal),
    };
    match told {
        Ok(told) => answer(told).await,
        Err(refusal) => refuse(refusal, &headers, pieces).await,
    }
}

/// `POST /api/v1/announce`, or `PUT`: answered as soon as the station has it, or the chosen rooms have.
pub(super) async fn announce(
    State(client): State<Client>,
    Query(wanted): Query<Wanted>,
    Query(parameters): Query<Vec<(String, String)>>,
    headers: HeaderMap,
    body: Body,
) -> Response {
    let place = Place::Over {
        chimes: is_on(wanted.chime.as_deref()),
    };
    let mut pieces = body.into_data_stream();
    let told = match address_of(&wanted, parameters) {
        Ok(address) => {
            client
                .take("the announcement", (place, address), &headers, &mut pieces)
                .await
        }
        Err(refusal) => Err(refusal),
    };
    match told {
        Ok(mut told) => match told.recv().await {
            Some(Progress::Failed { error }) => refused(422, &error),
            Some(taken) => content(JSON, serde_json::to_string(&taken).unwrap_or_default()),
            None => refused(503, "the announcement was not played; try again"),
        },
        Err(refusal) => refuse(refusal, &headers, pieces).await,
    }
}

/// Answers with a refusal, after reading what the client still sends.
pub(super) async fn refuse(
    (status, why): Refusal,
    headers: &HeaderMap,
    mut pieces: BodyDataStream,
) -> Response {
    // Who asks first sends nothing then.
    if !headers.contains_key(header::EXPECT) {
        let _all_or_not = tokio::time::timeout(READS_ON, read_on(&mut pieces)).await;
    }
    refused(status, &why)
}

/// Reads on a little: a browser reads no answer before it has sent all of a file.
async fn read_on(pieces: &mut BodyDataStream) {
    let mut length = 0;
    while length < READS_ON_BYTES
        && let Some(Ok(piece)) = pieces.next().await
    {
        length += piece.len();
    }
}

/// Whether a switch is present, and not set to a word for off.
pub(super) fn is_on(value: Option<&str>) -> bool {
    value.is_some_and(|value| !["0", "false", "no", "off"].contains(&&*value.to_lowercase()))
}

/// The chosen rooms; `None` for an announcement in the stream. `room` may be repeated, so it is read from all `parameters`.
fn address_of(
    wanted: &Wanted,
    parameters: Vec<(String, String)>,
) -> Result<Option<Address>, Refusal> {
    let rooms = parameters.into_iter().filter(|(key, _)| key == "room");
    let rooms: Vec<String> = rooms.map(|(_, name)| name).collect();
    match (rooms.is_empty(), is_on(wanted.everywhere.as_deref())) {
        (true, false) => Ok(None),
        (true, true) => Ok(Some(Address::Everywhere)),
        (false, false) => Ok(Some(Address::Rooms(rooms))),
        (false, true) => Err((400, "give either room or everywhere, not both".into())),
    }
}

fn place_of(wanted: &Wanted) -> Result<Place, Refusal> {
    let before = wanted.before.as_deref().map(track_id);
    match (&wanted.next, before) {
        (None, None) => Ok(Place::Queue(queue::Place::End)),
        (Some(_), None) => Ok(Place::Queue(queue::Place::Next)),
        (None, Some(Some(song))) => Ok(Place::Queue(queue::Place::Before(EntryId(song.0)))),
        _ => {
            let why =
                "before must be a song id from GET /api/v1/queue, and cannot be combined with next";
            Err((400, why.into()))
        }
    }
}

/// What is left of a name that may be a path, or the work of a joker.
pub(super) fn name_of(name: &str) -> String {
    let last = name.rsplit(['/', '\\']).next().unwrap_or_default();
    clip(sanitize(last).trim(), MAX_NAME_BYTES).to_owned()
}

impl Client {
    /// Takes a song, and hands it to the node.
    async fn take(
        &self,
        name: &str,
        (place, address): (Place, Option<Address>),
        headers: &HeaderMap,
        pieces: &mut BodyDataStream,
    ) -> Result<Receiver<Progress>, Refusal> {
        let may_upload = match place {
            Place::Over { .. } => RequestKind::MayAnnounce,
            _ => RequestKind::MayUpload,
        };
        let (file, among_uploads) = self.spool(may_upload, u64::MAX, headers, pieces).await?;
        let (upload, told) = Upload::new(file, (name_of(name), place), among_uploads);
        let kind = match address {
            Some(address) => RequestKind::Clip(upload.into(), address),
            None => RequestKind::Upload(upload.into()),
        };
        match self.ask(kind).await {
            Answer::Refused(error) => Err((error.http_status(), error.to_string())),
            _ => Ok(told),
        }
    }

    /// Receives a file of up to `max_bytes`, if the node grants `may_upload`. It counts as an upload until the permit is dropped.
    pub(super) async fn spool(
        &self,
        may_upload: RequestKind,
        max_bytes: u64,
        headers: &HeaderMap,
        pieces: &mut BodyDataStream,
    ) -> Result<(Spool, OwnedSemaphorePermit), Refusal> {
        if is_form(headers) && !headers.contains_key(NO_FORM) {
            let why = "form uploads are not accepted: send the file as the request body, as curl -T does, or add the header X-Lanradio: 1";
            return Err((415, why.into()));
        }
        let may_upload = self.ask(may_upload).await;
        let uploads = Arc::clone(&self.shared.uploads);
        let Ok(among_uploads) = uploads.try_acquire_owned() else {
            let why = "too many uploads are in progress; try again when one has finished";
            return Err((503, why.into()));
        };
        if let Answer::Refused(error) = may_upload {
            return Err((error.http_status(), error.to_string()));
        }
        let length = headers.get(header::CONTENT_LENGTH);
        let length = length.and_then(|length| length.to_str().ok()?.parse().ok());
        let limits = Limits {
            file_bytes: self.shared.limits.file_bytes.min(max_bytes),
            ..self.shared.limits
        };
        let file = tokio::time::timeout(ARRIVES_WITHIN, receive(pieces, length, limits)).await;
        let file =
            file.unwrap_or_else(|_| Err((408, "the upload took too long; try again".into())))?;
        Ok((file, among_uploads))
    }
}

/// Writes a body to a file as it comes.
async fn receive(
    pieces: &mut BodyDataStream,
    length: Option<u64>,
    limits: Limits,
) -> Result<Spool, Refusal> {
    let most = limits.file_bytes;
    let mut spool = off_thread(move || Spool::new(length, most)).await?;
    let (mut waiting, mut is_empty) = (Vec::new(), true);
    loop {
        let piece = tokio::time::timeout(limits.idle, pieces.next()).await;
        let piece = match piece {
            Ok(Some(Ok(piece))) => piece,
            Ok(None) => Bytes::new(),
            Ok(Some(Err(_))) => {
                return Err((400, "the upload is incomplete; send the file again".into()));
            }
            Err(_) => {
                return Err((
                    408,
                    "timed out waiting for the rest of the file; send it again".into(),
                ));
            }
        };
        let is_over = piece.is_empty();
        is_empty &= is_over;
        waiting.extend_from_slice(&piece);
        if is_over || waiting.len() >= PIECE_BYTES {
            let bytes = std::mem::take(&mut waiting);
            spool = off_thread(move || spool.write(&bytes).map(|()| spool)).await?;
        }
        match (is_over, is_empty) {
            (true, true) => return Err((400, "the upload is empty; send a music file".into())),
            (true, false) => return Ok(spool),
            (false, _) => {}
        }
    }
}

/// Does what may wait for a disk, and waits for it without keeping others waiting.
async fn off_thread<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, SpoolError> + Send + 'static,
) -> Result<T, Refusal> {
    let done = tokio::task::spawn_blocking(work).await;
    let done = done.map_err(|_| (500, "cannot store the file; try again".to_owned()))?;
    done.map_err(|error| {
        let status = match error {
            SpoolError::TooLong(_) => 413,
            SpoolError::Full(_) => 507,
            SpoolError::Os { .. } => 500,
        };
        (status, error.to_string())
    })
}

/// What becomes of the song, line by line; if nothing does, an error.
async fn answer(mut told: Receiver<Progress>) -> Response {
    let first = match told.recv().await {
        Some(Progress::Failed { error }) => return refused(422, &error),
        None => return refused(503, "the song was not added; try again"),
        first => first,
    };
    let lines = stream::unfold((first, told), |(first, mut told)| async {
        let word = match first {
            Some(word) => word,
            None => told.recv().await?,
        };
        let line = serde_json::to_string(&word).unwrap_or_default() + "\n";
        Some((Ok::<_, Infallible>(Bytes::from(line)), (None, told)))
    });
    content("application/x-ndjson", Body::from_stream(lines))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn of_a_path_only_the_name_is_left() {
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
    fn a_song_has_one_place() {
        let some = |text: &str| Some(text.to_owned());
        let place = |next, before| {
            place_of(&Wanted {
                next,
                before,
                ..Wanted::default()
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
