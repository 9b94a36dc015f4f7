//! HTTP/1.1 server for the web page, the API and transfers between nodes.
//!
//! The server runs on the servers' thread and knows nothing about stations. Each route makes a typed request to the node's thread,
//! which wakes up and responds, so nothing is shared or locked. A misbehaving client affects only this thread: connections, sizes and
//! times are limited, each connection serves one request, and a client that stops reading is dropped. A growing track is sent in pieces,
//! each fetched after the previous one has gone out, so a slow client holds at most one piece in memory.

mod auth;
mod connection;
mod events;
mod guard;
pub(super) mod limiter;
mod openapi;
mod pace;
mod page;
mod protocol;
mod proxy;
mod router;
pub(crate) mod service;
mod visitors;

use std::io::ErrorKind;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use tokio::net::TcpListener;

use super::backend::Backend;
use super::everywhere;
use super::pending::PendingConnections;
use crate::api::http::client::Shared;
pub use crate::api::http::limits::Limits;
pub use crate::base::error::server::HttpError;
use crate::base::event_loop::{EventLoop, Running};
use lanradio_sys::sockets::ports;
use lanradio_sys::system::sockets::listen_early;
use lanradio_wire::at_port;
use limiter::{ConnectionLimiter, Slot};
use service::HttpService;

/// The delay before retrying a failed `accept`.
const ACCEPT_RETRY_DELAY: Duration = Duration::from_millis(50);

/// A running server. Dropping it stops the server.
#[derive(Debug)]
pub struct HttpServer {
    addr: SocketAddr,
    /// Whether the server was started before this machine had its address.
    pub is_early: bool,
    shared: Arc<Shared>,
    _running: Running,
}

impl HttpServer {
    /// Listens on `addr` (port 0: any free port), and forwards requests to `backend`.
    ///
    /// # Errors
    /// If the address cannot be bound.
    pub fn start(
        event_loop: &EventLoop,
        addr: SocketAddr,
        backend: Backend,
        limits: Limits,
    ) -> Result<HttpServer, HttpError> {
        match everywhere::listen_at(addr) {
            Err(error) if error.kind() == ErrorKind::AddrNotAvailable => {
                let listener = listen_early(addr).map_err(|_| error);
                let mut server = HttpServer::serve(event_loop, listener, addr, backend, limits)?;
                server.is_early = true;
                Ok(server)
            }
            listener => HttpServer::serve(event_loop, listener, addr, backend, limits),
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
        backend: Backend,
        limits: Limits,
    ) -> Result<HttpServer, HttpError> {
        let bind = |port| std::net::TcpListener::bind(at_port(own, port));
        let listener = ports::first_free(media_port, own.port(), bind);
        HttpServer::serve(event_loop, listener, own, backend, limits)
    }

    /// Listens on the first free port of the web page's range: on all networks, or with `is_loopback_only` on the loopback interface.
    ///
    /// # Errors
    /// If none of the ports can be bound.
    pub fn start_on_default_port(
        event_loop: &EventLoop,
        is_loopback_only: bool,
        backend: Backend,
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
        HttpServer::serve(event_loop, listener, first, backend, limits)
    }

    fn serve(
        event_loop: &EventLoop,
        listener: std::io::Result<std::net::TcpListener>,
        addr: SocketAddr,
        backend: Backend,
        limits: Limits,
    ) -> Result<HttpServer, HttpError> {
        let bind = |source| HttpError::Bind { addr, source };
        let listener = listener.map_err(bind)?;
        listener.set_nonblocking(true).map_err(bind)?;
        let local = listener.local_addr().map_err(bind)?;
        let service = HttpService::new(backend, limits)
            .map_err(|error| bind(std::io::Error::other(error)))?;
        Ok(HttpServer {
            addr: local,
            is_early: false,
            shared: Arc::clone(&service.shared),
            _running: event_loop.run(|| serve(listener, service)),
        })
    }

    /// The number of requests that were refused before they reached the node, by reason.
    pub fn refusals(&self) -> [(&'static str, u64); 3] {
        let read = |count: &AtomicU64| count.load(Ordering::Relaxed);
        [
            ("http_body", read(&self.shared.refusals.bodies)),
            ("http_connections", read(&self.shared.refusals.connections)),
            ("http_no_key", read(&self.shared.refusals.keyless)),
        ]
    }

    /// The address that the server listens on.
    pub fn local_addr(&self) -> SocketAddr {
        self.addr
    }
}

async fn serve(listener: std::net::TcpListener, service: HttpService) {
    let Ok(listener) = TcpListener::from_std(listener) else {
        return;
    };
    let shared = &service.shared;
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
            tokio::time::sleep(ACCEPT_RETRY_DELAY).await;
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
        pending_connections.serve(from.ip(), |pending| {
            connection::handle(stream, from, service.clone(), Slot::new(admission, pending))
        });
    }
}

#[cfg(test)]
mod tests;
