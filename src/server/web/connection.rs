//! Handling of one HTTP connection, including requests that never reach a route.
//!
//! Every error is a status with a JSON explanation. hyper answers an unreadable request with a bare status, and a request that times out
//! with nothing. So whatever hyper writes before the router is called is held back and replaced with a full response.

use std::cell::Cell;
use std::convert::Infallible;
use std::io::{self, ErrorKind, IoSlice};
use std::net::{Shutdown, SocketAddr};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use axum::body::Body;
use axum::http::{Request, StatusCode};
use futures_util::FutureExt;
use hyper::body::Incoming;
use hyper::service::service_fn;
use hyper_util::rt::{TokioIo, TokioTimer};
use socket2::SockRef;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;
use tokio_io_timeout::TimeoutStream;

use super::limiter::{Slot, TOO_MANY};
use super::service::HttpService;
use crate::api::code::ErrorCode;
use crate::api::http::limits::Limits;
use crate::api::http::response::{JSON, error_json};
use lanradio_sys::system::sockets::give_up_after;

/// How long, and for how many bytes, a client may keep sending after the response. If the connection were closed at once, the client might
/// never read why it was refused.
const LINGER: Duration = Duration::from_millis(200);
const LINGER_BYTES: usize = 1 << 20;

/// Serves the one request of a connection.
pub(super) async fn handle(stream: TcpStream, from: SocketAddr, service: HttpService, slot: Slot) {
    let limits = service.shared.limits;
    let slot = Arc::new(slot);
    let Ok(at) = stream.local_addr() else { return };
    // A client that vanishes times out like one that stops reading.
    give_up_after(&SockRef::from(&stream), limits.idle);
    let mut stream = TimeoutStream::new(stream);
    stream.set_write_timeout(Some(limits.idle));
    let mut stream = Box::pin(stream);
    let has_request = Cell::new(false);
    let mut held_back = Vec::new();
    let held_back_stream = HeldBackStream {
        stream: &mut stream,
        has_request: &has_request,
        held_back: &mut held_back,
    };
    let respond = service_fn(|incoming: Request<Incoming>| {
        has_request.set(true);
        let mut request = incoming.map(Body::new);
        request.extensions_mut().insert(Arc::clone(&slot));
        service.respond(request, from, at).map(Ok::<_, Infallible>)
    });
    let connection = hyper::server::conn::http1::Builder::new()
        .timer(TokioTimer::new())
        .header_read_timeout(limits.head)
        .max_buf_size(limits.head_bytes)
        .keep_alive(false)
        .serve_connection(TokioIo::new(held_back_stream), respond);
    let ended = connection.await;
    if has_request.get() {
        match ended {
            Ok(()) => linger(stream.get_ref()).await,
            // Clients may disconnect at any time, so this is not worth a warning.
            Err(error) => tracing::trace!(%error, "an HTTP connection ended early"),
        }
        return;
    }
    let status = match &ended {
        Ok(()) if held_back.is_empty() => return, // the client sent no request
        Err(error) if error.is_timeout() => StatusCode::REQUEST_TIMEOUT,
        _ => status_of(&held_back).unwrap_or(StatusCode::BAD_REQUEST),
    };
    let stream = stream.get_ref();
    let written = stream.try_write(&refusal(
        status,
        ErrorCode::of_status(status.as_u16()),
        &why(status, limits),
    ));
    let may_still_send = status != StatusCode::REQUEST_TIMEOUT;
    if written.is_ok() && may_still_send && SockRef::from(stream).shutdown(Shutdown::Write).is_ok()
    {
        linger(stream).await;
    }
}

/// Drains the client's input for a moment after the response, so that closing does not reset the connection.
async fn linger(stream: &TcpStream) {
    let _ = tokio::time::timeout(LINGER, discard(stream)).await;
}

/// Reads and discards up to `LINGER_BYTES`.
async fn discard(stream: &TcpStream) {
    let mut left = LINGER_BYTES;
    let mut buffer = [0; 4_096];
    while left > 0 && stream.readable().await.is_ok() {
        match stream.try_read(&mut buffer) {
            Ok(0) => return,
            Ok(count) => left = left.saturating_sub(count),
            Err(error) if error.kind() == ErrorKind::WouldBlock => {}
            Err(_) => return,
        }
    }
}

/// Rejects a connection over the limit, without waiting for the client.
pub(super) fn reject(stream: &TcpStream) {
    // Best effort: the response is lost if the socket cannot take it at once.
    let _ = stream.try_write(&refusal(
        StatusCode::SERVICE_UNAVAILABLE,
        ErrorCode::Busy,
        TOO_MANY,
    ));
    // Closing a socket with unread input resets the connection, and the client could not read the response.
    let _ = stream.try_read(&mut [0; 4_096]);
}

fn why(status: StatusCode, limits: Limits) -> String {
    match status {
        StatusCode::REQUEST_TIMEOUT => format!(
            "no request arrived within {} s of connecting; send the request as soon as you connect",
            limits.head.as_secs_f32()
        ),
        StatusCode::REQUEST_HEADER_FIELDS_TOO_LARGE => format!(
            "the path and headers exceed {} bytes; send fewer or shorter headers",
            limits.head_bytes
        ),
        _ => "not a valid HTTP/1.1 request; try GET /status".into(),
    }
}

/// Serialises a complete error response.
fn refusal(status: StatusCode, code: ErrorCode, why: &str) -> Vec<u8> {
    let body = error_json(code, why);
    let length = body.len();
    let head = format!(
        "HTTP/1.1 {status}\r\ncontent-type: {JSON}\r\ncontent-length: {length}\r\nconnection: close\r\n\r\n"
    );
    (head + &body).into_bytes()
}

/// Parses the status code of a serialised response.
fn status_of(answer: &[u8]) -> Option<StatusCode> {
    StatusCode::from_bytes(answer.get(9..12)?).ok()
}

/// A stream that holds back all writes until a request has reached the router.
struct HeldBackStream<'a, S> {
    stream: &'a mut S,
    has_request: &'a Cell<bool>,
    held_back: &'a mut Vec<u8>,
}

impl<S: AsyncRead + Unpin> AsyncRead for HeldBackStream<'_, S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        Pin::new(&mut *self.stream).poll_read(context, buffer)
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for HeldBackStream<'_, S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        if self.has_request.get() {
            return Pin::new(&mut *self.stream).poll_write(context, bytes);
        }
        self.held_back.extend_from_slice(bytes);
        Poll::Ready(Ok(bytes.len()))
    }

    /// Vectored writes spare hyper from copying the pieces, which many pages share.
    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        pieces: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        if self.has_request.get() {
            return Pin::new(&mut *self.stream).poll_write_vectored(context, pieces);
        }
        self.poll_write(context, pieces.first().map_or(&[], |piece| piece))
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut *self.stream).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        if self.has_request.get() {
            Pin::new(&mut *self.stream).poll_shutdown(context)
        } else {
            Poll::Ready(Ok(()))
        }
    }
}
