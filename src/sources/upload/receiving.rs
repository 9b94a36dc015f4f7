//! Reception of an uploaded file: the request body is written to a spool as it arrives.
//!
//! A client that lacks permission or sends too much is refused before it has sent everything. Disk writes can be slow and this thread
//! serves other clients too, so they run on the runtime's blocking threads.

use std::sync::Arc;
use std::time::Duration;

use axum::body::BodyDataStream;
use axum::http::{HeaderMap, header};
use axum::response::{IntoResponse, Response};
use futures_util::StreamExt;
use tokio::sync::OwnedSemaphorePermit;

use super::spool::{Spool, SpoolError};
use crate::api::code::ErrorCode;
use crate::api::error::RequestError;
use crate::api::http::body::{Unread, check_upload, next_piece};
use crate::api::http::client::RouteClient;
use crate::api::http::limits::Limits;
use crate::api::http::response::HttpResult;
use crate::base::stall_timer::StallTimer;
use lanradio_core::wording::Wording;
use lanradio_sys::terminal::sanitize;
use lanradio_wire::clip;

/// The number of bytes that are buffered for one disk write.
const PIECE_BYTES: usize = 256 << 10;
/// The longest name that is kept. It serves as the title of a song that has none.
const MAX_NAME_BYTES: usize = 256;
/// How long, and for how many bytes, a refused upload is drained.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(2);
const DRAIN_BYTES: usize = 64 << 20;

/// Reduces an untrusted name, which may be a path, to a printable file name of limited length.
pub(crate) fn name_of(name: &str) -> String {
    let last = name.rsplit(['/', '\\']).next().unwrap_or_default();
    clip(sanitize(last).trim(), MAX_NAME_BYTES).to_owned()
}

impl RouteClient {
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
        Ok((receive(pieces, length, limits).await?, permit))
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
    let mut timer = StallTimer::new(limits.idle);
    loop {
        let piece = match next_piece(pieces, &mut timer).await {
            Ok(piece) => piece.unwrap_or_default(),
            Err(Unread::Stalled) => {
                return Err(RequestError::new(
                    ErrorCode::RequestTimeout,
                    "timed out waiting for the rest of the file; send it again",
                ));
            }
            Err(Unread::Broken | Unread::TooLong) => {
                return Err(RequestError::Invalid(
                    "the upload is incomplete; send the file again".into(),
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
    done.map_err(refusal_of)
}

/// Words an error without the spool's folder, because the client may be a guest.
fn refusal_of(error: SpoolError) -> RequestError {
    let with_remedy = |why: &str| {
        let text = format!("{why}; upload to another computer");
        Wording::with_command(text, ", or run lanradio doctor on this one")
    };
    let (code, why) = match error {
        SpoolError::TooLong(_) => (ErrorCode::TooLarge, error.to_string().into()),
        SpoolError::Full(_) => (
            ErrorCode::DiskFull,
            with_remedy("this computer's disk is full"),
        ),
        SpoolError::Os { source, .. } => (
            ErrorCode::Internal,
            with_remedy(&format!("cannot store the upload: {source}")),
        ),
    };
    RequestError::new(code, why)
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
    fn client_is_not_told_the_folder_of_the_spool() {
        let folder = std::path::PathBuf::from("/var/secret");
        let source = std::io::ErrorKind::ReadOnlyFilesystem.into();
        let errors = [
            SpoolError::Full(folder.clone()),
            SpoolError::Os { folder, source },
        ];
        for error in errors {
            let text = refusal_of(error).to_string();
            assert!(
                !text.contains("secret") && text.contains("lanradio doctor"),
                "{text}"
            );
        }
    }
}
