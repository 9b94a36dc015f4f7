//! HTTP/1.1 server for the web page, the API and transfers between nodes.
//!
//! The server runs on the servers' thread and knows nothing about stations. Each request becomes a `Request` to the node's thread,
//! which wakes up and responds, so nothing is shared or locked. A misbehaving client affects only this thread: connections, sizes and
//! times are limited, each connection serves one request, and a client that stops reading is dropped. A growing track is sent in pieces,
//! each fetched after the previous one has gone out, so a slow client holds at most one piece in memory.

mod body;
mod commands;
mod connection;
mod cover;
pub(crate) mod door;
mod enqueue;
mod events;
mod guard;
mod library;
mod listening;
mod pace;
mod page;
pub(crate) mod places;
mod routes;
mod saved;
mod site;
mod sounds;
mod timetable;
mod tracks;
mod upload;

use std::convert::Infallible;
use std::io::ErrorKind;
use std::net::{Ipv4Addr, SocketAddr};
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use axum::body::Body;
use axum::http::{HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use futures_util::{StreamExt, stream};
use tokio::net::TcpListener;
use tokio::sync::Semaphore;
use tokio::task::yield_now;

use super::error::RequestError;
use super::everywhere;
use super::json_list::JsonList;
use super::lobby::Lobby;
use super::request::{Answer, NodeHandle, RequestKind};
use super::songs::track_id;
use crate::event_loop::{EventLoop, Running};
use door::Door;
use lanradio_sys::sockets::ports;
use lanradio_sys::system::sockets::listen_early;
use lanradio_wire::at_port;
use lanradio_wire::room::VolumeChange;
use pace::Pace;
use places::Places;

/// What a server puts up with. Everything else is refused by name.
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    /// Connections at a time; of these and the next ones, half from one address.
    pub connections: usize,
    /// Of these, for other computers of the station: every heir copies on one.
    pub nodes: usize,
    /// For pages, which keep theirs to hear what changes.
    pub pages: usize,
    /// For those who listen to `/stream.opus`.
    pub streams: usize,
    /// For all else that people want.
    pub people: usize,
    /// Bytes of a request's head.
    pub head_bytes: usize,
    /// Bytes of a request's body.
    pub body_bytes: usize,
    /// Bytes of a song that somebody sends.
    pub file_bytes: u64,
    /// Songs that are on their way at a time, until they are encoded.
    pub uploads: usize,
    /// For how long a head may take to arrive.
    pub head: Duration,
    /// For how long a client may read nothing, or a growing track may not grow.
    pub idle: Duration,
    /// For how long the node may take to answer.
    pub answer: Duration,
    /// The same of a command, which its leader answers, or the one after it.
    pub command: Duration,
}

impl Default for Limits {
    fn default() -> Limits {
        Limits {
            connections: 384,
            streams: 64,
            nodes: 32,
            pages: 200,
            people: 64,
            head_bytes: 16 << 10, // hyper takes no less than 8 KiB
            body_bytes: 1 << 20,
            file_bytes: 1 << 30,
            uploads: 16,
            head: Duration::from_secs(5),
            idle: Duration::from_secs(10),
            answer: Duration::from_secs(2),
            command: Duration::from_secs(6),
        }
    }
}

/// JSON documents up to this size are sent in one piece.
const UNSTREAMED_BYTES: usize = 1 << 20;
/// How soon a growing track is asked for again.
const GROW: Duration = Duration::from_millis(50);

/// The server could not be started.
#[derive(Debug, thiserror::Error)]
pub enum HttpError {
    /// The address cannot be had.
    #[error("listening for HTTP on {addr}: {source} (see --http and --page)")]
    Bind {
        /// Which.
        addr: SocketAddr,
        /// Why.
        source: std::io::Error,
    },
}

/// A running server; it ends when this is dropped.
#[derive(Debug)]
pub struct HttpServer {
    addr: SocketAddr,
    /// When it was started, this machine did not have the address.
    pub is_early: bool,
    refusals: Arc<Refusals>,
    _running: Running,
}

/// What was refused before the node was asked.
#[derive(Debug, Default)]
struct Refusals {
    bodies: AtomicU64,
    connections: AtomicU64,
    keyless: AtomicU64,
}

impl Refusals {
    /// Refuses a connection for which there is no place.
    fn connection(&self, why: &str) -> Response {
        self.connections.fetch_add(1, Ordering::Relaxed);
        refused(503, why)
    }
}

struct Shared {
    refusals: Arc<Refusals>,
    node: NodeHandle,
    limits: Limits,
    uploads: Arc<Semaphore>,
    pace: Pace,
}

impl HttpServer {
    /// Listens on `addr` (port 0: any), and asks `node`.
    ///
    /// # Errors
    /// If the address cannot be had.
    pub fn start(
        event_loop: &EventLoop,
        addr: SocketAddr,
        node: NodeHandle,
        limits: Limits,
    ) -> Result<HttpServer, HttpError> {
        match everywhere::listen_at(addr) {
            Err(error) if error.kind() == ErrorKind::AddrNotAvailable => {
                let listener = listen_early(addr).map_err(|_| error);
                let mut server = HttpServer::serve(event_loop, listener, addr, node, limits)?;
                server.is_early = true;
                Ok(server)
            }
            listener => HttpServer::serve(event_loop, listener, addr, node, limits),
        }
    }

    /// The same at a node's address, on the first free one of the nodes' ports, from the node's own on.
    ///
    /// # Errors
    /// As above.
    pub fn start_as_node(
        event_loop: &EventLoop,
        own: SocketAddr,
        media_port: u16,
        node: NodeHandle,
        limits: Limits,
    ) -> Result<HttpServer, HttpError> {
        let bind = |port| std::net::TcpListener::bind(at_port(own, port));
        let listener = ports::first_free(media_port, own.port(), bind);
        HttpServer::serve(event_loop, listener, own, node, limits)
    }

    /// The same for people, on the first free one of the ports that are theirs: on all networks, or only for this computer.
    ///
    /// # Errors
    /// As above.
    pub fn start_for_people(
        event_loop: &EventLoop,
        only_here: bool,
        node: NodeHandle,
        limits: Limits,
    ) -> Result<HttpServer, HttpError> {
        let listener = ports::first_of(ports::OF_PEOPLE, |port| match only_here {
            true => std::net::TcpListener::bind((Ipv4Addr::LOCALHOST, port)),
            false => everywhere::listen(port),
        });
        let first = SocketAddr::new(Ipv4Addr::UNSPECIFIED.into(), *ports::OF_PEOPLE.start());
        HttpServer::serve(event_loop, listener, first, node, limits)
    }

    fn serve(
        event_loop: &EventLoop,
        listener: std::io::Result<std::net::TcpListener>,
        addr: SocketAddr,
        node: NodeHandle,
        limits: Limits,
    ) -> Result<HttpServer, HttpError> {
        let bind = |source| HttpError::Bind { addr, source };
        let listener = listener.map_err(bind)?;
        listener.set_nonblocking(true).map_err(bind)?;
        let local = listener.local_addr().map_err(bind)?;
        let door = Door::new(node.clone()).map_err(|error| bind(std::io::Error::other(error)))?;
        let refusals = Arc::new(Refusals::default());
        let shared = Arc::new(Shared {
            refusals: Arc::clone(&refusals),
            node,
            limits,
            uploads: Arc::new(Semaphore::new(limits.uploads)),
            pace: Pace::default(),
        });
        Ok(HttpServer {
            addr: local,
            is_early: false,
            refusals,
            _running: event_loop.run(|| serve(listener, shared, Rc::new(door))),
        })
    }

    /// What was refused before the node was asked, by reason.
    pub fn refusals(&self) -> [(&'static str, u64); 3] {
        let read = |count: &AtomicU64| count.load(Ordering::Relaxed);
        [
            ("http_body", read(&self.refusals.bodies)),
            ("http_connections", read(&self.refusals.connections)),
            ("http_no_key", read(&self.refusals.keyless)),
        ]
    }

    /// Where it listens.
    pub fn local_addr(&self) -> SocketAddr {
        self.addr
    }
}

async fn serve(listener: std::net::TcpListener, shared: Arc<Shared>, door: Rc<Door>) {
    let Ok(listener) = TcpListener::from_std(listener) else {
        return;
    };
    let limits = shared.limits;
    let mut lobby = Lobby::new(limits.connections, shared.node.keys().is_some());
    // Guests and the lobby together must not fill the house.
    let connections = limits.connections + lobby.seats.unwrap_or_default();
    let mut places = Places::new(Limits {
        connections,
        ..limits
    });
    loop {
        let Ok((stream, mut from)) = listener.accept().await else {
            // No descriptors left, most likely; some connection will end.
            tokio::time::sleep(GROW).await;
            continue;
        };
        // Who comes to `[::]` by IPv4 has an address like `::ffff:192.0.2.7`, which is that of no member, nor of this machine.
        from.set_ip(from.ip().to_canonical());
        lobby.make_room().await;
        // One too many is turned away at once: waiting in a queue would look like a node that is gone.
        let Some(visitor) = places.enter(from.ip()) else {
            shared.refusals.connections.fetch_add(1, Ordering::Relaxed);
            connection::turn_away(&stream);
            continue;
        };
        let (client, door) = (
            Client {
                shared: Arc::clone(&shared),
                from,
                has_key: false,
            },
            Rc::clone(&door),
        );
        lobby.serve(from.ip(), |seat| {
            connection::handle(stream, client, door, (seat, visitor))
        });
    }
}

#[derive(Clone)]
struct Client {
    shared: Arc<Shared>,
    from: SocketAddr,
    has_key: bool,
}

fn refused(status: u16, why: &str) -> Response {
    let status = StatusCode::from_u16(status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
    let body = error_json(why);
    (status, [(header::CONTENT_TYPE, JSON)], body).into_response()
}

fn failed(error: &RequestError) -> Response {
    refused(error.http_status(), &error.to_string())
}

impl IntoResponse for RequestError {
    fn into_response(self) -> Response {
        failed(&self)
    }
}

fn error_json(why: &str) -> String {
    serde_json::json!({ "error": why }).to_string()
}

fn content(kind: &'static str, body: impl Into<Body>) -> Response {
    let mut response = Response::new(body.into());
    let kind = HeaderValue::from_static(kind);
    response.headers_mut().insert(header::CONTENT_TYPE, kind);
    response
}

const BLOCKS: &str = "application/octet-stream";
const JSON: &str = "application/json";

impl Client {
    /// Asks the node.
    async fn ask(&self, kind: RequestKind) -> Answer {
        let timeout = match kind {
            RequestKind::Change { .. }
            | RequestKind::Volume { .. }
            | RequestKind::Site(_)
            | RequestKind::Timetable(_)
            | RequestKind::Enqueue(_)
            | RequestKind::Undo { .. } => self.shared.limits.command,
            _ => self.shared.limits.answer,
        };
        let node = self.shared.node.for_client(self.has_key);
        node.ask(kind, self.from, timeout).await
    }

    async fn content(&self, kind: RequestKind) -> Response {
        respond(self.ask(kind).await).await
    }

    async fn turn_all_rooms(&self, number: u64, change: VolumeChange) -> Response {
        let node = self.shared.node.for_client(self.has_key);
        let timeout = self.shared.limits.command;
        respond(
            node.turn_all_rooms(number, change, self.from, timeout)
                .await,
        )
        .await
    }
}

async fn respond(answer: Answer) -> Response {
    match answer {
        Answer::Content { kind, bytes } => content(kind, bytes),
        Answer::List(list) => long_json(list).await,
        Answer::Frames { bytes, .. } => content(BLOCKS, bytes),
        Answer::Picture(picture) => cover::picture(picture),
        Answer::Enqueued(enqueued) => content(JSON, enqueued.to_json().to_string()),
        Answer::Role(role, wish_limit) => content(
            JSON,
            serde_json::json!({ "role": role, "wish_limit": wish_limit }).to_string(),
        ),
        Answer::Saved(_)
        | Answer::Timetable(..)
        | Answer::Situation(_)
        | Answer::Confirmed(_)
        | Answer::File { .. }
        | Answer::OnAir(_)
        | Answer::Volumes(_)
        | Answer::Announcements(_) => refused(500, "internal error: unexpected type of response"),
        Answer::Refused(error) => failed(&error),
    }
}

/// Sends a short document with its length, and streams a long one. Other clients have their turn between the pieces.
async fn long_json(mut list: JsonList) -> Response {
    let mut start = Vec::new();
    while start.len() < UNSTREAMED_BYTES {
        let Some(piece) = list.next() else {
            return content(JSON, start);
        };
        start.extend(piece);
        yield_now().await;
    }
    let pieces = stream::iter([start].into_iter().chain(list)).then(|piece| async {
        yield_now().await;
        Ok::<_, Infallible>(piece)
    });
    content(JSON, Body::from_stream(pieces))
}

#[cfg(test)]
mod tests;
