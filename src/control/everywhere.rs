//! TCP listener on all addresses, with one socket for IPv4 and IPv6 where the machine has both.

use std::io;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr, TcpListener};

use socket2::{Domain, Protocol, Socket, Type};

use lanradio_sys::system::sockets::reuse_port_at_once;

/// Connections that wait to be accepted: as many as there are people in a room who scan the same code.
const BACKLOG: i32 = 128;

/// Listens on `port` of all addresses.
pub(crate) fn listen(port: u16) -> io::Result<TcpListener> {
    match Socket::new(Domain::IPV6, Type::STREAM, Some(Protocol::TCP)) {
        Ok(socket) => on_both(&socket, port).map(|()| socket.into()),
        Err(_) => TcpListener::bind((Ipv4Addr::UNSPECIFIED, port)),
    }
}

/// Listens on `addr`. `[::]` means IPv4, too, whatever the system's default is.
pub(crate) fn listen_at(addr: SocketAddr) -> io::Result<TcpListener> {
    match addr.ip() == Ipv6Addr::UNSPECIFIED {
        true => listen(addr.port()),
        false => TcpListener::bind(addr),
    }
}

fn on_both(socket: &Socket, port: u16) -> io::Result<()> {
    socket.set_only_v6(false)?;
    reuse_port_at_once(socket)?;
    socket.bind(&SocketAddr::from((Ipv6Addr::UNSPECIFIED, port)).into())?;
    socket.listen(BACKLOG)
}
