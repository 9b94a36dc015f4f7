//! TCP connections to other nodes, from the station's port range and on the right interface.
//!
//! ureq connects from an arbitrary port, for which a stateless firewall drops the response. It also takes its destination
//! from a URL, which cannot name the interface of a link-local address, and its timeouts are deadlines for whole phases of a request. This
//! module therefore supplies the connection.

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
use crate::base::stall_timer::StallTimer;
use lanradio_sys::clock::Clock;
use lanradio_sys::sockets::ports;
use lanradio_sys::system::sockets::reuse_port_at_once;
use lanradio_wire::at_port;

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
    pub(super) connect_timeout: Duration,
    /// How long the connection may make no progress.
    pub(super) stall_timeout: Duration,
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
        socket.connect_timeout(&SockAddr::from(self.to), self.connect_timeout)?;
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
        Ok(Some(Connection {
            stream,
            buffers,
            timer: StallTimer::new(self.stall_timeout),
        }))
    }
}

/// A connection to another node.
#[derive(Debug)]
pub(super) struct Connection {
    stream: TcpStream,
    buffers: LazyBuffers,
    timer: StallTimer,
}

impl Transport for Connection {
    fn buffers(&mut self) -> &mut dyn Buffers {
        &mut self.buffers
    }

    fn transmit_output(&mut self, amount: usize, _: NextTimeout) -> Result<(), ureq::Error> {
        let mut rest = &self.buffers.output()[..amount];
        while !rest.is_empty() {
            let written = timed(&mut self.timer, |timeout| {
                self.stream.set_write_timeout(Some(timeout))?;
                self.stream.write(rest)
            })?;
            rest = &rest[written..];
        }
        Ok(())
    }

    fn await_input(&mut self, _: NextTimeout) -> Result<bool, ureq::Error> {
        let amount = timed(&mut self.timer, |timeout| {
            self.stream.set_read_timeout(Some(timeout))?;
            self.stream.read(self.buffers.input_append_buf())
        })?;
        self.buffers.input_appended(amount);
        Ok(amount > 0)
    }

    /// Connections are never reused.
    fn is_open(&mut self) -> bool {
        false
    }
}

/// Runs one read or write with the timeout that remains, and returns the number of bytes that it has transferred.
fn timed(
    timer: &mut StallTimer,
    mut transfer: impl FnMut(Duration) -> std::io::Result<usize>,
) -> Result<usize, ureq::Error> {
    let clock = Clock::new();
    while !timer.remaining().is_zero() {
        let began = clock.now();
        match transfer(timer.remaining()) {
            Ok(bytes) => {
                timer.handle_progress(clock.now().since(began), bytes);
                return Ok(bytes);
            }
            // This process was suspended or got a signal, which is no fault of the peer.
            Err(error) if error.kind() == ErrorKind::Interrupted => {}
            // On Unix, a socket timeout appears as `WouldBlock` ("temporarily unavailable").
            Err(error) if matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::TimedOut) => {
                break;
            }
            Err(error) => return Err(error.into()),
        }
    }
    Err(ureq::Error::Timeout(ureq::Timeout::Global))
}
