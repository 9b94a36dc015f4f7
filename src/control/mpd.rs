//! Server for Music Player Daemon (MPD) clients.
//!
//! Each connection subscribes to changes and sends the node the same requests as a web page does. All connections run on the HTTP
//! server's thread and share the song ids. An idle client may wait forever; a client is disconnected only if it has vanished, stops
//! reading or speaks another protocol.

mod adds;
mod answers;
mod client;
mod database;
mod lines;
mod link;
mod lookups;
mod orders;
mod pictures;
mod playlists;
pub mod protocol;
mod session;
mod stamps;
mod station;
mod track;
mod view;

use std::io;
use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::rc::Rc;
use std::time::Duration;

use super::everywhere;
use super::lobby::Lobby;
use super::request::NodeHandle;
use super::web::Limits;
use super::web::places::Places;
use crate::event_loop::{EventLoop, Running};
use client::Client;
use link::Link;
use session::Session;
use station::Station;

/// The port that apps try first.
const PORT: u16 = 6600;
/// Connections at a time, half of them from one address, apart from those of nodes and pages. An app has one or two.
const CONNECTIONS: usize = 32;
/// If no connection can be taken, it is tried again so soon.
const ACCEPTS_AGAIN: Duration = Duration::from_millis(50);

/// Apps cannot be served.
#[derive(Debug, thiserror::Error)]
#[error("listening for MPD clients on {addr}: {source} (see --mpd)")]
pub struct MpdError {
    addr: SocketAddr,
    source: std::io::Error,
}

/// A running server; it takes no more connections when this is dropped.
#[derive(Debug)]
pub struct MpdServer {
    addr: SocketAddr,
    _running: Running,
}

impl MpdServer {
    /// Listens on `addr`, and asks `node`.
    ///
    /// # Errors
    /// If the address cannot be had.
    pub fn start(
        event_loop: &EventLoop,
        addr: SocketAddr,
        node: NodeHandle,
    ) -> Result<MpdServer, MpdError> {
        MpdServer::serve(event_loop, everywhere::listen_at(addr), addr, node)
    }

    /// The same on the port where apps look: on all networks, or only for this computer.
    ///
    /// # Errors
    /// As above.
    pub fn start_for_people(
        event_loop: &EventLoop,
        only_here: bool,
        node: NodeHandle,
    ) -> Result<MpdServer, MpdError> {
        if only_here {
            return MpdServer::start(event_loop, (Ipv4Addr::LOCALHOST, PORT).into(), node);
        }
        let all = (Ipv4Addr::UNSPECIFIED, PORT).into();
        MpdServer::serve(event_loop, everywhere::listen(PORT), all, node)
    }

    fn serve(
        event_loop: &EventLoop,
        listener: io::Result<TcpListener>,
        addr: SocketAddr,
        node: NodeHandle,
    ) -> Result<MpdServer, MpdError> {
        let listen = || {
            let listener = listener?;
            listener.set_nonblocking(true)?;
            Ok((listener.local_addr()?, listener))
        };
        let (addr, listener) = listen().map_err(|source| MpdError { addr, source })?;
        let running = event_loop.run(|| serve(listener, node));
        Ok(MpdServer {
            addr,
            _running: running,
        })
    }

    /// Where it listens.
    pub fn local_addr(&self) -> SocketAddr {
        self.addr
    }
}

/// Serves all who come to `listener`.
async fn serve(listener: TcpListener, node: NodeHandle) {
    let Ok(listener) = tokio::net::TcpListener::from_std(listener) else {
        return;
    };
    let mut lobby = Lobby::new(CONNECTIONS, node.is_locked());
    let station = Rc::new(Station::new(node));
    let mut places = Places::new(Limits {
        connections: CONNECTIONS,
        ..Limits::default()
    });
    loop {
        let Ok((stream, mut from)) = listener.accept().await else {
            tokio::time::sleep(ACCEPTS_AGAIN).await;
            continue;
        };
        // As the node knows its members, also if this one came to `[::]`.
        from.set_ip(from.ip().to_canonical());
        lobby.make_room().await;
        // One too many finds its connection closed.
        let Some(visitor) = places.enter(from.ip()) else {
            continue;
        };
        let station = Rc::clone(&station);
        lobby.serve(from.ip(), |seat| async move {
            let _place = visitor;
            let session = Session::new(Link::new(station, from), seat);
            if let Err(error) = Client::new(stream, session).serve().await {
                tracing::trace!(%error, %from, "an MPD connection ended early");
            }
        });
    }
}

#[cfg(test)]
mod tests;
