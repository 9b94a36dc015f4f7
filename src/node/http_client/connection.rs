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

/// How long a node may take to take a connection.
const CONNECT: Duration = Duration::from_millis(500);

/// From where to where.
#[derive(Clone, Copy, Debug)]
pub(super) struct Way {
    pub(super) home: Option<Home>,
    pub(super) to: SocketAddr,
    /// Differs from one connection to the next, so that they do not meet what is left of the one before.
    pub(super) turn: u64,
}

impl Way {
    fn connect(&self) -> std::io::Result<TcpStream> {
        let socket = match self.home {
            None => self.connect_from(None)?,
            Some(Home { addr, media_port }) => {
                let turn = (self.turn % u64::from(ports::OF_STATION)) as u16;
                let first = media_port.saturating_add(turn);
                ports::first_free(media_port, first, |port| {
                    self.connect_from((port != 0).then(|| at_port(addr, port)))
                })?
            }
        };
        // Nothing is under way when it is closed, and a port that rests for a minute after each answer would soon be missing.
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
        socket.connect_timeout(&SockAddr::from(self.to), CONNECT)?;
        Ok(socket)
    }
}

impl Resolver for Way {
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

impl Connector for Way {
    type Out = Connection;

    fn connect(
        &self,
        details: &ConnectionDetails<'_>,
        _: Option<()>,
    ) -> Result<Option<Connection>, ureq::Error> {
        let config = details.config;
        let buffers = LazyBuffers::new(config.input_buffer_size(), config.output_buffer_size());
        let stream = Way::connect(self)?;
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
        written.map_err(|error| named(error, timeout))
    }

    fn await_input(&mut self, timeout: NextTimeout) -> Result<bool, ureq::Error> {
        self.stream
            .set_read_timeout(timeout.not_zero().map(|time| *time))?;
        let read = self.stream.read(self.buffers.input_append_buf());
        let amount = read.map_err(|error| named(error, timeout))?;
        self.buffers.input_appended(amount);
        Ok(amount > 0)
    }

    /// Each one serves one request.
    fn is_open(&mut self) -> bool {
        false
    }
}

/// On Unix a socket whose time is over says "temporarily unavailable".
fn named(error: std::io::Error, timeout: NextTimeout) -> ureq::Error {
    match error.kind() {
        ErrorKind::WouldBlock | ErrorKind::TimedOut => ureq::Error::Timeout(timeout.reason),
        _ => error.into(),
    }
}
