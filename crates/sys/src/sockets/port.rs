//! State of one socket: whether it is readable, and whether it still works.

use std::net::SocketAddr;

use socket2::Socket;

use super::SocketError;
use crate::clock::Clock;
use crate::system::sockets::Reader;
use crate::system::wait::Source;
use lanradio_wire::time::Instant;

/// After this many consecutive errors, a socket is given up until the groups are rejoined.
pub(super) const MAX_FAILURES: u32 = 16;

#[derive(Debug)]
pub(super) struct Port {
    pub(super) socket: Socket,
    pub(super) reader: Reader,
    /// The address that the socket is bound to.
    pub(super) address: SocketAddr,
    pub(super) ready: bool,
    /// Every datagram that arrived before this time has been read.
    pub(super) read_until: Instant,
    pub(super) failures: u32,
    /// Whether the socket was working when the sockets were last bundled.
    pub(super) is_bundled: bool,
}

impl Port {
    pub(super) fn new(socket: Socket) -> Result<Port, SocketError> {
        let address = local_of(&socket);
        let reader =
            Reader::new(&socket).map_err(|source| SocketError::Open { address, source })?;
        Ok(Port {
            socket,
            reader,
            address,
            ready: false,
            read_until: Clock::new().now(),
            failures: 0,
            is_bundled: false,
        })
    }

    pub(super) fn source(&self) -> Source<'_> {
        self.reader.source(&self.socket)
    }

    pub(super) fn has_failed(&self) -> bool {
        self.failures >= MAX_FAILURES
    }
}

fn local_of(socket: &Socket) -> SocketAddr {
    let local = socket
        .local_addr()
        .ok()
        .and_then(|address| address.as_socket());
    local.unwrap_or_else(|| SocketAddr::from(([0, 0, 0, 0], 0)))
}
