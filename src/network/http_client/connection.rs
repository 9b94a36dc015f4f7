//! TCP connections to other nodes, from the station's port range and on the right interface.
//!
//! ureq connects from an arbitrary port, for which a stateless firewall drops the response. It also takes its destination
//! from a URL, which cannot name the interface of a link-local address. This module therefore supplies the connection.

use std::io::{ErrorKind, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::time::Duration;

use socket2::{Domain, Protocol, SockAddr, Socket, Type};
use ureq::config::Config;
use ureq::http::Uri;
use ureq::unversioned::resolver::{ResolvedSocketAddrs, Resolver};
use ureq::unversioned::transport::{
    Buffers, ConnectionDetails, Connector, LazyBuffers, NextTimeout, Transport,
};

use super::Home;
use lanradio_sys::sockets::ports;
use lanradio_sys::system::sockets::reuse_port_at_once;
use lanradio_wire::at_port;

/// The timeout for establishing a connection.
const CONNECT_TIMEOUT: Duration = Duration::from_millis(500);

/// The failure to establish a connection. Its type tells it from the failures that come later.
#[derive(Debug, thiserror::Error)]
#[error(transparent)]
pub(super) struct ConnectError(std::io::Error);

/// The two ends of a connection. It serves ureq as both resolver and connector.
#[derive(Clone, Copy, Debug)]
pub(super) struct Route {
    pub(super) home: Option<Home>,
    pub(super) to: SocketAddr,
    /// Selects the first local port to try. It varies between connections, so that one does not collide with the remains of the previous
    /// one.
    pub(super) port_seed: u64,
}

impl Route {
    fn connect(&self) -> std::io::Result<TcpStream> {
        let socket = match self.home {
            None => self.connect_from(None)?,
            Some(Home { addr, media_port }) => {
                let offset = (self.port_seed % u64::from(ports::OF_STATION)) as u16;
                let first = media_port.saturating_add(offset);
                ports::first_free(media_port, first, |port| {
                    self.connect_from((port != 0).then(|| at_port(addr, port)))
                })?
            }
        };
        // Close with a reset. No data is in flight by then, and a minute of TIME_WAIT after each response would soon exhaust the ports.
        socket.set_linger(Some(Duration::ZERO))?;
        socket.set_tcp_nodelay(true)?;
        Ok(socket.into())
    }

    fn connect_from(&self, own: Option<SocketAddr>) -> std::io::Result<Socket> {
        let socket = Socket::new(
            Domain::for_address(self.to),
            Type::STREAM,
            Some(Protocol::TCP),
        )?;
        if let Some(own) = own {
            reuse_port_at_once(&socket)?;
            socket.bind(&SockAddr::from(own))?;
        }
        socket.connect_timeout(&SockAddr::from(self.to), CONNECT_TIMEOUT)?;
        Ok(socket)
    }
}

impl Resolver for Route {
    fn resolve(
        &self,
        _: &Uri,
        _: &Config,
        _: NextTimeout,
    ) -> Result<ResolvedSocketAddrs, ureq::Error> {
        let mut found = self.empty();
        found.push(self.to);
        Ok(found)
    }
}

impl Connector for Route {
    type Out = Connection;

    fn connect(
        &self,
        details: &ConnectionDetails<'_>,
        _: Option<()>,
    ) -> Result<Option<Connection>, ureq::Error> {
        let config = details.config;
        let buffers = LazyBuffers::new(config.input_buffer_size(), config.output_buffer_size());
        let stream =
            Route::connect(self).map_err(|error| ureq::Error::Other(ConnectError(error).into()))?;
        Ok(Some(Connection { stream, buffers }))
    }
}

/// A connection to another node.
#[derive(Debug)]
pub(super) struct Connection {
    stream: TcpStream,
    buffers: LazyBuffers,
}

impl Transport for Connection {
    fn buffers(&mut self) -> &mut dyn Buffers {
        &mut self.buffers
    }

    fn transmit_output(&mut self, amount: usize, timeout: NextTimeout) -> Result<(), ureq::Error> {
        self.stream
            .set_write_timeout(timeout.not_zero().map(|time| *time))?;
        let output = &self.buffers.output()[..amount];
        let written = self.stream.write_all(output);
        written.map_err(|error| to_ureq_error(error, timeout))
    }

    fn await_input(&mut self, timeout: NextTimeout) -> Result<bool, ureq::Error> {
        self.stream
            .set_read_timeout(timeout.not_zero().map(|time| *time))?;
        let read = self.stream.read(self.buffers.input_append_buf());
        let amount = read.map_err(|error| to_ureq_error(error, timeout))?;
        self.buffers.input_appended(amount);
        Ok(amount > 0)
    }

    /// Connections are never reused.
    fn is_open(&mut self) -> bool {
        false
    }
}

/// Converts an I/O error. On Unix, a socket timeout appears as `WouldBlock` ("temporarily unavailable").
fn to_ureq_error(error: std::io::Error, timeout: NextTimeout) -> ureq::Error {
    match error.kind() {
        ErrorKind::WouldBlock | ErrorKind::TimedOut => ureq::Error::Timeout(timeout.reason),
        _ => error.into(),
    }
}
