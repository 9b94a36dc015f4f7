//! TCP listener on all addresses, with one socket for IPv4 and IPv6 where the machine has both.

use std::io;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr, TcpListener};

use socket2::{Domain, Protocol, Socket, Type};

use lanradio_sys::system::sockets::reuse_port_at_once;

/// The listen backlog, sized for a room full of people who scan the same QR code.
const BACKLOG: i32 = 128;

/// Listens on `port` of all addresses.
pub(super) fn listen(port: u16) -> io::Result<TcpListener> {
    match Socket::new(Domain::IPV6, Type::STREAM, Some(Protocol::TCP)) {
        Ok(socket) => listen_dual_stack(&socket, port).map(|()| socket.into()),
        Err(_) => TcpListener::bind((Ipv4Addr::UNSPECIFIED, port)),
    }
}

/// Listens on `addr`. `[::]` includes IPv4, regardless of the system's default.
pub(super) fn listen_at(addr: SocketAddr) -> io::Result<TcpListener> {
    if addr.ip() == Ipv6Addr::UNSPECIFIED {
        listen(addr.port())
    } else {
        TcpListener::bind(addr)
    }
}

fn listen_dual_stack(socket: &Socket, port: u16) -> io::Result<()> {
    socket.set_only_v6(false)?;
    reuse_port_at_once(socket)?;
    socket.bind(&SocketAddr::from((Ipv6Addr::UNSPECIFIED, port)).into())?;
    socket.listen(BACKLOG)
}
