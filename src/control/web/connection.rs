//! Handling of one HTTP connection, including requests that never reach a route.
//!
//! Every error is a status with a JSON explanation. hyper answers an unreadable request with a bare status, and a request that times out
//! with nothing. So whatever hyper writes before the router is called is held back and replaced with a full response.

use std::convert::Infallible;
use std::io::{self, ErrorKind, IoSlice};
use std::net::Shutdown;
use std::pin::Pin;
use std::rc::Rc;
use std::sync::atomic::Ordering;
use std::sync::{Arc, OnceLock};
use std::task::{Context, Poll};
use std::time::Duration;

use axum::body::Body;
use axum::http::{Request, StatusCode};
use hyper::body::Incoming;
use hyper::service::{Service, service_fn};
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use socket2::SockRef;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;
use tokio_io_timeout::TimeoutStream;

use super::door::{Door, Pass};
use super::places::{Place, Visitor};
use super::routes::router;
use super::{Client, JSON, Limits, error_json};
use crate::control::lobby::Seat;
use lanradio_sys::system::sockets::give_up_after;
use lanradio_wire::signature::Signer;

/// How long a client that was refused may go on sending, and how many bytes, before the connection is closed: closed at once, it might
/// never read why.
const LINGER: Duration = Duration::from_millis(200);
const LINGER_BYTES: usize = 1 << 20;
const TOO_MANY: &str = "too many open connections; close some, or try again later";

/// Serves the one request of a connection.
pub(super) async fn handle(
    stream: TcpStream,
    client: Client,
    door: Rc<Door>,
    (seat, visitor): (Seat, Visitor),
) {
    let (limits, refusals) = (client.shared.limits, &client.shared.refusals);
    let Ok(at) = stream.local_addr() else { return };
    // Who has left without a word takes no place for longer than who does not read.
    give_up_after(&SockRef::from(&stream), limits.idle);
    let mut stream = TimeoutStream::new(stream);
    stream.set_write_timeout(Some(limits.idle));
    let mut stream = Box::pin(stream);
    let request: Arc<OnceLock<Option<Place>>> = Arc::default();
    let mut held_back = Vec::new();
    let gate = Gate {
        stream: &mut stream,
        request: Arc::clone(&request),
        held_back: &mut held_back,
    };
    let service = service_fn(|asked: Request<Incoming>| {
        let (door, pass) = (&door, door.pass(&asked, at));
        let is_inside = !matches!(pass, Pass::Refused | Pass::Public);
        let place = request.get_or_init(|| match pass {
            Pass::Refused | Pass::Public => None,
            Pass::Signed(signed) if signed.by == Signer::Node => visitor.place_of_node(),
            _ => visitor.place_for(asked.uri().path()),
        });
        let is_full = is_inside && place.is_none();
        match pass {
            Pass::Refused => _ = refusals.keyless.fetch_add(1, Ordering::Relaxed),
            _ if place.is_some() => seat.leave(),
            _ => {}
        }
        let client = Client {
            has_key: pass.has_key(),
            ..client.clone()
        };
        let visited = client.clone();
        let route = async |asked| {
            let Ok(response) = TowerToHyperService::new(router(client)).call(asked).await;
            response
        };
        async move {
            Ok::<_, Infallible>(match is_full {
                true => refusals.connection(TOO_MANY),
                false => {
                    let answer = async |asked| door.answer(pass, asked, limits, route).await;
                    super::page::visitors::serve(&visited, pass, asked.map(Body::new), answer).await
                }
            })
        }
    });
    let connection = hyper::server::conn::http1::Builder::new()
        .timer(TokioTimer::new())
        .header_read_timeout(limits.head)
        .max_buf_size(limits.head_bytes)
        .keep_alive(false)
        .serve_connection(TokioIo::new(gate), service);
    let ended = connection.await;
    if request.get().is_some() {
        match ended {
            Ok(()) => linger(stream.get_ref()).await,
            // A client that breaks off is nobody's fault.
            Err(error) => tracing::trace!(%error, "an HTTP connection ended early"),
        }
        return;
    }
    let status = match &ended {
        Ok(()) if held_back.is_empty() => return, // it has asked nothing
        Err(error) if error.is_timeout() => StatusCode::REQUEST_TIMEOUT,
        _ => status_of(&held_back).unwrap_or(StatusCode::BAD_REQUEST),
    };
    let stream = stream.get_ref();
    let told = stream.try_write(&refusal(status, &why(status, limits)));
    let goes_on = status != StatusCode::REQUEST_TIMEOUT;
    if told.is_ok() && goes_on && SockRef::from(stream).shutdown(Shutdown::Write).is_ok() {
        linger(stream).await;
    }
}

/// Reads on for a moment what somebody still sends who has been answered.
async fn linger(stream: &TcpStream) {
    let _closed_or_not = tokio::time::timeout(LINGER, discard(stream)).await;
}

/// Reads what still comes.
async fn discard(stream: &TcpStream) {
    let (mut left, mut buffer) = (LINGER_BYTES, [0; 4_096]);
    while left > 0 && stream.readable().await.is_ok() {
        match stream.try_read(&mut buffer) {
            Ok(0) => return,
            Ok(count) => left = left.saturating_sub(count),
            Err(error) if error.kind() == ErrorKind::WouldBlock => {}
            Err(_) => return,
        }
    }
}

/// Turns a client away for whom there is no place, without waiting for it.
pub(super) fn turn_away(stream: &TcpStream) {
    let _full = stream.try_write(&refusal(StatusCode::SERVICE_UNAVAILABLE, TOO_MANY));
    // What has been sent and not read would keep the answer from being read.
    let _empty = stream.try_read(&mut [0; 4_096]);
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

/// A whole answer, as it travels.
fn refusal(status: StatusCode, why: &str) -> Vec<u8> {
    let body = error_json(why);
    let length = body.len();
    let head = format!(
        "HTTP/1.1 {status}\r\ncontent-type: {JSON}\r\ncontent-length: {length}\r\nconnection: close\r\n\r\n"
    );
    (head + &body).into_bytes()
}

/// The status in an answer.
fn status_of(answer: &[u8]) -> Option<StatusCode> {
    StatusCode::from_bytes(answer.get(9..12)?).ok()
}

/// A connection that nothing is written to before there is a request.
struct Gate<'a, S> {
    stream: &'a mut S,
    request: Arc<OnceLock<Option<Place>>>,
    held_back: &'a mut Vec<u8>,
}

impl<S> Gate<'_, S> {
    fn is_open(&self) -> bool {
        self.request.get().is_some()
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for Gate<'_, S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        Pin::new(&mut *self.stream).poll_read(context, buffer)
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for Gate<'_, S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        if self.is_open() {
            return Pin::new(&mut *self.stream).poll_write(context, bytes);
        }
        self.held_back.extend_from_slice(bytes);
        Poll::Ready(Ok(bytes.len()))
    }

    /// In pieces that are not copied before: many pages read the same ones.
    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        pieces: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        if self.is_open() {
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
        match self.is_open() {
            true => Pin::new(&mut *self.stream).poll_shutdown(context),
            false => Poll::Ready(Ok(())),
        }
    }
}
