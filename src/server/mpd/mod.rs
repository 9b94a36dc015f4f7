//! Server for Music Player Daemon (MPD) clients.
//!
//! Each connection subscribes to changes and sends the node the same requests as a web page does. All connections run on the HTTP
//! server's thread and share the song ids. An idle client may wait forever; a client is disconnected only if it has vanished, stops
//! reading or speaks another protocol.

mod adds;
mod answers;
mod connection;
mod database;
mod interpreter;
mod lines;
mod link;
mod lookups;
mod modes;
mod orders;
mod pictures;
mod playlists;
pub mod protocol;
mod stamps;
mod station;
mod track;
mod view;

use std::io::{self, Write};
use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::rc::Rc;
use std::time::Duration;

use super::everywhere;
use super::pending::PendingConnections;
use super::web::Limits;
use super::web::limiter::ConnectionLimiter;
pub use crate::base::error::server::MpdError;
use crate::base::event_loop::{EventLoop, Running};
use crate::server::backend::Backend;
use connection::MpdConnection;
use interpreter::Interpreter;
use link::Link;
use protocol::{Ack, AckCode, GREETING};
use station::Station;

/// MPD's default port.
const PORT: u16 = 6600;
/// The most open connections, of which one address may have half. The HTTP server has its own limit. An app uses one or two.
const MAX_CONNECTIONS: usize = 32;
/// The delay before retrying a failed `accept`.
const ACCEPT_RETRY_DELAY: Duration = Duration::from_millis(50);

/// A running server. Dropping it stops accepting connections.
#[derive(Debug)]
pub struct MpdServer {
    addr: SocketAddr,
    _running: Running,
}

impl MpdServer {
    /// Listens on `addr`, and forwards requests to `backend`.
    ///
    /// # Errors
    /// If the address cannot be bound.
    pub fn start(
        event_loop: &EventLoop,
        addr: SocketAddr,
        backend: Backend,
    ) -> Result<MpdServer, MpdError> {
        MpdServer::serve(event_loop, everywhere::listen_at(addr), addr, backend)
    }

    /// Listens on MPD's default port: on all networks, or with `is_loopback_only` on the loopback interface.
    ///
    /// # Errors
    /// If the port cannot be bound.
    pub fn start_on_default_port(
        event_loop: &EventLoop,
        is_loopback_only: bool,
        backend: Backend,
    ) -> Result<MpdServer, MpdError> {
        if is_loopback_only {
            return MpdServer::start(event_loop, (Ipv4Addr::LOCALHOST, PORT).into(), backend);
        }
        let all = (Ipv4Addr::UNSPECIFIED, PORT).into();
        MpdServer::serve(event_loop, everywhere::listen(PORT), all, backend)
    }

    fn serve(
        event_loop: &EventLoop,
        listener: io::Result<TcpListener>,
        addr: SocketAddr,
        backend: Backend,
    ) -> Result<MpdServer, MpdError> {
        let listen = || {
            let listener = listener?;
            listener.set_nonblocking(true)?;
            Ok((listener.local_addr()?, listener))
        };
        let (addr, listener) = listen().map_err(|source| MpdError { addr, source })?;
        let running = event_loop.run(|| serve(listener, backend));
        Ok(MpdServer {
            addr,
            _running: running,
        })
    }

    /// The address that the server listens on.
    pub fn local_addr(&self) -> SocketAddr {
        self.addr
    }
}

/// Accepts connections, and spawns a task for each.
async fn serve(listener: TcpListener, backend: Backend) {
    let Ok(listener) = tokio::net::TcpListener::from_std(listener) else {
        return;
    };
    let mut pending_connections =
        PendingConnections::new(MAX_CONNECTIONS, backend.node.is_locked());
    let station = Rc::new(Station::new(backend));
    let mut limiter = ConnectionLimiter::new(Limits {
        connections: MAX_CONNECTIONS,
        ..Limits::default()
    });
    loop {
        let Ok((stream, mut from)) = listener.accept().await else {
            tokio::time::sleep(ACCEPT_RETRY_DELAY).await;
            continue;
        };
        // The node knows its members by their IPv4 addresses, but a socket on `[::]` reports those as IPv4-mapped.
        from.set_ip(from.ip().to_canonical());
        pending_connections.evict_if_full().await;
        let Some(admission) = limiter.admit(from.ip()) else {
            if let Err(error) = refuse(stream) {
                tracing::trace!(%error, %from, "cannot explain a refusal to an MPD client");
            }
            continue;
        };
        let station = Rc::clone(&station);
        pending_connections.serve(from.ip(), |pending| async move {
            let _admission = admission;
            let interpreter = Interpreter::new(Link::new(station, from), pending);
            if let Err(error) = MpdConnection::new(stream, interpreter).serve().await {
                tracing::trace!(%error, %from, "an MPD connection ended early");
            }
        });
    }
}

/// Closes a connection over the limit without waiting. Clients show an error only as the answer to a command, so the greeting comes first.
fn refuse(stream: tokio::net::TcpStream) -> io::Result<()> {
    let why = format!(
        "too many MPD connections: lanradio accepts {MAX_CONNECTIONS}, and at most half of those from one address; close other MPD clients"
    );
    let response = GREETING.to_owned() + &Ack::new(AckCode::System, why).line(0, "");
    stream.into_std()?.write_all(response.as_bytes())
}

#[cfg(test)]
mod tests;
