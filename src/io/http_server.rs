//! How do others read what this node knows, and tell it what to do? By HTTP/1.1, on the thread of the servers.
//!
//! This file knows nothing of stations: each request becomes a [`Question`](super::http_question::Question) to the thread that owns the node, which is woken and
//! answers; so nothing is shared and nothing is locked. Whatever a client does stays here: the number of connections, the
//! sizes and the times are limited, one request is served per connection, and a client that does not read is dropped. A track
//! that still grows is sent in pieces as they come, each asked for when the one before it has gone out, so that a slow client
//! makes nobody hold more than one piece.

mod body;
mod commands;
mod connection;
mod cover;
mod events;
mod guard;
mod pace;
mod page;
pub(super) mod places;
mod tracks;
mod upload;

use std::io::ErrorKind;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use axum::Router;
use axum::body::Body;
use axum::extract::rejection::QueryRejection;
use axum::extract::{Path, Query, State};
use axum::http::{HeaderValue, StatusCode, header};
use axum::middleware;
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post, put};
use tokio::net::TcpListener;
use tokio::sync::Semaphore;

use super::event_loop::{EventLoop, Running};
use super::everywhere;
use super::http_question::{Answer, NodeHandle, What};
use super::sockets::ports;
use super::system::sockets::listen_early;
use crate::wire::{PlanDigest, TrackId, at_port};
use body::Unread;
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
            connections: 320,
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

/// The longest reason of axum's that is passed on.
const MAX_REASON_BYTES: usize = 1_024;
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
            _running: event_loop.run(|| serve(listener, shared)),
        })
    }

    /// What was refused before the node was asked, by reason.
    pub fn refusals(&self) -> [(&'static str, u64); 2] {
        let read = |count: &AtomicU64| count.load(Ordering::Relaxed);
        [
            ("http_body", read(&self.refusals.bodies)),
            ("http_connections", read(&self.refusals.connections)),
        ]
    }

    /// Where it listens.
    pub fn local_addr(&self) -> SocketAddr {
        self.addr
    }
}

async fn serve(listener: std::net::TcpListener, shared: Arc<Shared>) {
    let Ok(listener) = TcpListener::from_std(listener) else {
        return;
    };
    let limits = shared.limits;
    let mut places = Places::new(limits);
    loop {
        let Ok((stream, mut from)) = listener.accept().await else {
            // No descriptors left, most likely; some connection will end.
            tokio::time::sleep(GROW).await;
            continue;
        };
        // Who comes to `[::]` by IPv4 has an address like `::ffff:192.0.2.7`, which is that of no member, nor of this machine.
        from.set_ip(from.ip().to_canonical());
        // One too many is turned away at once: waiting in a queue would look like a node that is gone.
        let Some(visitor) = places.enter(from.ip()) else {
            shared.refusals.connections.fetch_add(1, Ordering::Relaxed);
            connection::turn_away(&stream);
            continue;
        };
        let router = router(Arc::clone(&shared), from);
        let refusals = Arc::clone(&shared.refusals);
        tokio::spawn(async move {
            connection::handle(stream, router, visitor, (limits, &refusals)).await;
        });
    }
}

#[derive(Clone)]
struct Client {
    shared: Arc<Shared>,
    from: SocketAddr,
}

fn router(shared: Arc<Shared>, from: SocketAddr) -> Router {
    Router::new()
        .route("/", get(page::page))
        .route("/qr.svg", get(page::qr_code))
        .route(
            "/status",
            get(|State(client): State<Client>| async move { client.content(What::Status).await }),
        )
        .route(
            "/stop",
            post(|State(client): State<Client>| async move { client.content(What::Stop).await }),
        )
        .route(
            "/programme",
            get(
                |State(client): State<Client>| async move { client.content(What::Programme).await },
            )
            .post(append),
        )
        .route(
            "/api/v1/queue",
            get(|State(client): State<Client>| async move { client.content(What::Queue).await }),
        )
        .route(
            "/api/v1/rooms",
            get(|State(client): State<Client>| async move { client.content(What::Rooms).await }),
        )
        .route("/api/v1/events", get(events::events))
        .route("/api/v1/songs", post(upload::upload))
        .route("/api/v1/songs/{name}", put(upload::upload))
        .route("/{name}", put(upload::upload).fallback(no_such_path))
        .route("/api/v1/songs/{id}/cover", get(cover::cover))
        .route("/api/v1/{command}", post(commands::command))
        .route("/plan/{digest}", get(plan))
        .route("/tracks/{id}", get(track))
        .fallback(no_such_path)
        .method_not_allowed_fallback(|| async {
            refused(
                405,
                "not with this method: GET reads; POST /programme, /stop and /api/v1/{command} change",
            )
        })
        .layer(middleware::from_fn_with_state(
            Arc::clone(&shared),
            guard::guard,
        ))
        .layer(middleware::map_response(say_why_in_json))
        .with_state(Client { shared, from })
}

async fn no_such_path() -> Response {
    refused(
        404,
        "no such path; see GET /status, /programme, /api/v1/queue, /tracks/{id} and /tracks/{id}.opus",
    )
}

/// axum has refusals of its own, in plain text.
async fn say_why_in_json(response: Response) -> Response {
    let (status, headers) = (response.status(), response.headers());
    let is_error = status.is_client_error() || status.is_server_error();
    let is_json = headers
        .get(header::CONTENT_TYPE)
        .is_some_and(|kind| kind == JSON);
    if !is_error || is_json {
        return response;
    }
    let said = axum::body::to_bytes(response.into_body(), MAX_REASON_BYTES).await;
    let said = said.unwrap_or_default();
    refused(status.as_u16(), &String::from_utf8_lossy(&said))
}

async fn append(State(client): State<Client>, body: Body) -> Response {
    let limits = client.shared.limits;
    let refusal = match tokio::time::timeout(limits.idle, body::read(body, limits.body_bytes)).await
    {
        Ok(Ok(bytes)) => return client.content(What::Append(bytes)).await,
        Ok(Err(Unread::TooLong)) => {
            let most = limits.body_bytes;
            refused(
                413,
                &format!("the body has more than {most} bytes; send less at a time"),
            )
        }
        Ok(Err(Unread::Broken)) => refused(
            400,
            "the body is not encoded as its headers say; send it with its content-length",
        ),
        Err(_) => refused(408, "the body did not come in time; send all of it at once"),
    };
    client
        .shared
        .refusals
        .bodies
        .fetch_add(1, Ordering::Relaxed);
    refusal
}

async fn plan(State(client): State<Client>, Path(digest): Path<String>) -> Response {
    match u32::from_str_radix(&digest, 16) {
        Ok(digest) if digest < 1 << 24 => client.content(What::Plan(PlanDigest(digest))).await,
        _ => refused(
            404,
            "a plan is named by six hexadecimal digits, as nodes do it",
        ),
    }
}

#[derive(serde::Deserialize)]
struct Piece {
    #[serde(default)]
    from: u64,
    /// Only what is there now.
    once: Option<String>,
}

async fn track(
    State(client): State<Client>,
    Path(name): Path<String>,
    piece: Result<Query<Piece>, QueryRejection>,
) -> Response {
    let Ok(Query(piece)) = piece else {
        return refused(400, "from is the number of a frame, as in ?from=250");
    };
    let (id, file) = match name.strip_suffix(".opus") {
        Some(id) => (id, true),
        None => (&*name, false),
    };
    let Some(track) = track_id(id) else {
        return refused(
            404,
            "a track is named by 32 hexadecimal digits; GET /programme lists them",
        );
    };
    if file {
        return client.file(track).await;
    }
    client.frames(track, piece.from, piece.once.is_some()).await
}

fn track_id(text: &str) -> Option<TrackId> {
    let number = u128::from_str_radix(text, 16).ok()?;
    (text.len() == 32).then(|| TrackId(number.to_be_bytes()))
}

fn refused(status: u16, why: &str) -> Response {
    let status = StatusCode::from_u16(status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
    let body = error_json(why);
    (status, [(header::CONTENT_TYPE, JSON)], body).into_response()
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
    async fn ask(&self, what: What) -> Answer {
        let patience = match what {
            What::Change { .. } | What::Volume { .. } => self.shared.limits.command,
            _ => self.shared.limits.answer,
        };
        self.shared.node.ask(what, self.from, patience).await
    }

    async fn content(&self, what: What) -> Response {
        match self.ask(what).await {
            Answer::Content { kind, bytes } => content(kind, bytes),
            Answer::Frames { bytes, .. } => content(BLOCKS, bytes),
            Answer::Picture(picture) => cover::picture(picture),
            Answer::File { .. } => refused(500, "a file where there is none"),
            Answer::Refused(status, why) => refused(status, &why),
        }
    }
}

#[cfg(test)]
mod tests;
