//! HTTP/1.1 server for the web page, the API and transfers between nodes.
//!
//! The server runs on the servers' thread and knows nothing about stations. Each route makes a typed request to the node's thread,
//! which wakes up and responds, so nothing is shared or locked. A misbehaving client affects only this thread: connections, sizes and
//! times are limited, each connection serves one request, and a client that stops reading is dropped. A growing track is sent in pieces,
//! each fetched after the previous one has gone out, so a slow client holds at most one piece in memory.

pub(crate) mod auth;
mod connection;
mod events;
pub(crate) mod guard;
pub(crate) mod limiter;
mod pace;
mod page;
mod routes;

use std::io::ErrorKind;
use std::net::{Ipv4Addr, SocketAddr};
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use axum::response::Response;
use tokio::net::TcpListener;
use tokio::sync::Semaphore;

use super::everywhere;
use super::pending::PendingConnections;
use crate::api::code::ErrorCode;
use crate::api::handle::NodeHandle;
use crate::api::http::client::Client;
use crate::api::http::response::{JSON, content, refused};
use crate::event_loop::{EventLoop, Running};
use auth::Authenticator;
use lanradio_sys::sockets::ports;
use lanradio_sys::system::sockets::listen_early;
use lanradio_wire::at_port;
use limiter::ConnectionLimiter;
use pace::RateLimiter;

/// Server limits. A client that exceeds one gets an error that names it.
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    /// The most open connections. One address may use half of this limit, and half of each of the next four.
    pub connections: usize,
    /// The most connections from other nodes of the station. Each standby uses one to copy music.
    pub nodes: usize,
    /// The most event streams, which web pages keep open to be notified of changes.
    pub pages: usize,
    /// The most listeners to `/stream.opus`.
    pub streams: usize,
    /// The most connections for all other requests.
    pub people: usize,
    /// The largest request head.
    pub head_bytes: usize,
    /// The largest request body.
    pub body_bytes: usize,
    /// The largest uploaded song.
    pub file_bytes: u64,
    /// The most uploads in progress. An upload counts until it is encoded.
    pub uploads: usize,
    /// The timeout for receiving a request head.
    pub head: Duration,
    /// The timeout for a client that reads nothing, and for a growing track that does not grow.
    pub idle: Duration,
    /// The timeout for the node's answer.
    pub answer: Duration,
    /// The timeout for a command, which the leader or its successor has to answer.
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

/// The interval at which a growing track is polled. It is also the delay after a failed `accept`.
pub(crate) const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// The server could not be started.
#[derive(Debug, thiserror::Error)]
pub enum HttpError {
    /// The address cannot be bound.
    #[error("listening for HTTP on {addr}: {source} (see --http and --page)")]
    Bind {
        /// The address.
        addr: SocketAddr,
        /// The operating system's error.
        source: std::io::Error,
    },
}

/// A running server. Dropping it stops the server.
#[derive(Debug)]
pub struct HttpServer {
    addr: SocketAddr,
    /// Whether the server was started before this machine had its address.
    pub is_early: bool,
    refusals: Arc<Refusals>,
    _running: Running,
}

/// Counters of the requests that were refused before they reached the node.
#[derive(Debug, Default)]
pub(crate) struct Refusals {
    pub(crate) bodies: AtomicU64,
    connections: AtomicU64,
    keyless: AtomicU64,
}

impl Refusals {
    /// Refuses a connection that exceeds a limit, and counts it.
    fn connection(&self, why: &str) -> Response {
        self.connections.fetch_add(1, Ordering::Relaxed);
        refused(ErrorCode::Busy, why)
    }
}

pub(crate) struct Shared {
    pub(crate) refusals: Arc<Refusals>,
    pub(crate) node: NodeHandle,
    pub(crate) limits: Limits,
    pub(crate) uploads: Arc<Semaphore>,
    pace: RateLimiter,
}

impl HttpServer {
    /// Listens on `addr` (port 0: any free port), and forwards requests to `node`.
    ///
    /// # Errors
    /// If the address cannot be bound.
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

    /// Listens for the node API at the node's address `own`, on the first free node port, starting with the port of `own`.
    ///
    /// # Errors
    /// If none of the ports can be bound.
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

    /// Listens on the first free port of the web page's range: on all networks, or with `is_loopback_only` on the loopback interface.
    ///
    /// # Errors
    /// If none of the ports can be bound.
    pub fn start_on_default_port(
        event_loop: &EventLoop,
        is_loopback_only: bool,
        node: NodeHandle,
        limits: Limits,
    ) -> Result<HttpServer, HttpError> {
        let listener = ports::first_of(ports::OF_PEOPLE, |port| {
            if is_loopback_only {
                std::net::TcpListener::bind((Ipv4Addr::LOCALHOST, port))
            } else {
                everywhere::listen(port)
            }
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
        let authenticator =
            Authenticator::new(node.clone()).map_err(|error| bind(std::io::Error::other(error)))?;
        let refusals = Arc::new(Refusals::default());
        let shared = Arc::new(Shared {
            refusals: Arc::clone(&refusals),
            node,
            limits,
            uploads: Arc::new(Semaphore::new(limits.uploads)),
            pace: RateLimiter::default(),
        });
        Ok(HttpServer {
            addr: local,
            is_early: false,
            refusals,
            _running: event_loop.run(|| serve(listener, shared, Rc::new(authenticator))),
        })
    }

    /// The number of requests that were refused before they reached the node, by reason.
    pub fn refusals(&self) -> [(&'static str, u64); 3] {
        let read = |count: &AtomicU64| count.load(Ordering::Relaxed);
        [
            ("http_body", read(&self.refusals.bodies)),
            ("http_connections", read(&self.refusals.connections)),
            ("http_no_key", read(&self.refusals.keyless)),
        ]
    }

    /// The address that the server listens on.
    pub fn local_addr(&self) -> SocketAddr {
        self.addr
    }
}

async fn serve(
    listener: std::net::TcpListener,
    shared: Arc<Shared>,
    authenticator: Rc<Authenticator>,
) {
    let Ok(listener) = TcpListener::from_std(listener) else {
        return;
    };
    let limits = shared.limits;
    let mut pending_connections =
        PendingConnections::new(limits.connections, shared.node.keys().is_some());
    // Pending connections get capacity of their own, so that they and the guests together cannot exhaust the limit.
    let connections = limits.connections + pending_connections.capacity.unwrap_or_default();
    let mut limiter = ConnectionLimiter::new(Limits {
        connections,
        ..limits
    });
    loop {
        let Ok((stream, mut from)) = listener.accept().await else {
            // The process is probably out of file descriptors. Wait for a connection to close.
            tokio::time::sleep(POLL_INTERVAL).await;
            continue;
        };
        // A socket on `[::]` reports IPv4 clients as `::ffff:192.0.2.7`, which would match neither a member nor this machine.
        from.set_ip(from.ip().to_canonical());
        pending_connections.evict_if_full().await;
        // Reject a connection over the limit at once. If it had to wait, the node would seem to be gone.
        let Some(admission) = limiter.admit(from.ip()) else {
            shared.refusals.connections.fetch_add(1, Ordering::Relaxed);
            connection::reject(&stream);
            continue;
        };
        let client = Client {
            shared: Arc::clone(&shared),
            from,
            has_key: false,
        };
        let authenticator = Rc::clone(&authenticator);
        pending_connections.serve(from.ip(), |pending| {
            connection::handle(stream, client, authenticator, pending, admission)
        });
    }
}

#[cfg(test)]
mod tests;
