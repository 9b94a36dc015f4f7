//! Creation of UDP sockets, with all options for both IP versions in one place.
//!
//! The kernel requires this order: share the port before binding, and bind before joining a group.

use std::io::{self, ErrorKind};
use std::net::{IpAddr, Ipv4Addr, SocketAddr, SocketAddrV6};

use socket2::{Domain, InterfaceIndexOrAddress, Protocol, SockAddr, Socket, Type};

use super::{SocketConfig, SocketError, ports};
use crate::adapter::{Interface, is_link_local_v6};
use crate::system::sockets as system;

/// Receive buffer to ask for: 20 s of a station, or a long stall under a flood.
pub const RECEIVE_BUFFER_BYTES: usize = 4 << 20;

/// Send buffer to ask for: two listeners that tune in at once with the longest buffer get 516 repairs, one after the other, and
/// the next frame of the stream must not find it full. (A packet counts for 1.3 kB and more; the system may give less.)
const SEND_BUFFER_BYTES: usize = 1 << 20;

/// A socket that receives `group` (with its port) on `interface`. A broadcast address works as well.
pub fn receiver(group: SocketAddr, interface: &Interface) -> Result<Socket, SocketError> {
    let open = |source| SocketError::Open {
        address: group,
        source,
    };
    let socket = udp(group).map_err(open)?;
    set_receive_buffer(&socket);
    let bound = system::bind_to_group(&socket, scoped(group, interface));
    bound.map_err(|source| match source.kind() {
        ErrorKind::AddrInUse => SocketError::InUse { address: group },
        _ => SocketError::Bind {
            address: group,
            source,
        },
    })?;
    if group.ip().is_multicast() {
        join(&socket, group.ip(), interface)?;
    }
    Ok(socket)
}

/// A socket that receives unicast at `address`, which other nodes on this computer may bind too.
pub(crate) fn shared(address: SocketAddr) -> io::Result<Socket> {
    let socket = udp(address)?;
    set_receive_buffer(&socket);
    system::bind_shared(&socket, address)?;
    Ok(socket)
}

/// The socket that names the node: sends everything, receives what is for us alone. Of the nodes' ports it has `first`, or the next
/// one that is free.
pub(crate) fn unicast(config: &SocketConfig, first: u16) -> Result<Socket, SocketError> {
    let (source, interface) = (config.source, &config.interface);
    let address = SocketAddr::new(source, 0);
    let open = |source| SocketError::Open { address, source };
    let socket = udp(address).map_err(open)?;
    set_receive_buffer(&socket);
    let _ = socket.set_send_buffer_size(SEND_BUFFER_BYTES);
    let bound = ports::first_free(config.group.port(), first, |port| {
        let address = scoped(SocketAddr::new(source, port), interface);
        socket.bind(&SockAddr::from(address))
    });
    bound.map_err(|source| SocketError::Bind { address, source })?;
    send_on(&socket, source, interface, config.ttl).map_err(open)?;
    Ok(socket)
}

/// Directs multicast of `socket` to `interface`, with a copy for this machine's other nodes.
pub fn send_on(socket: &Socket, source: IpAddr, interface: &Interface, ttl: u32) -> io::Result<()> {
    match source {
        IpAddr::V4(source) => {
            system::send_from(socket, source)?;
            socket.set_multicast_ttl_v4(ttl)?;
            socket.set_multicast_loop_v4(true)
        }
        IpAddr::V6(_) => {
            socket.set_multicast_if_v6(interface.index)?;
            socket.set_multicast_hops_v6(ttl)?;
            socket.set_multicast_loop_v6(true)
        }
    }
}

/// Joins `group` on `interface`. A failure is no error on an interface that lacks multicast.
pub(crate) fn join(
    socket: &Socket,
    group: IpAddr,
    interface: &Interface,
) -> Result<(), SocketError> {
    let joined = match group {
        IpAddr::V4(v4) => socket
            .join_multicast_v4_n(&v4, &InterfaceIndexOrAddress::Index(interface.index))
            .or_else(|error| socket.join_multicast_v4(&v4, &address_of(interface).ok_or(error)?)),
        IpAddr::V6(v6) => socket.join_multicast_v6(&v6, interface.index),
    };
    if interface.lacks_multicast() {
        return Ok(());
    }
    let interface = &interface.name;
    joined.map_err(|source| SocketError::Join {
        group,
        interface: interface.clone(),
        source,
    })
}

/// Leaves `group`; that it was not joined, or that the interface is gone, is no error.
pub(crate) fn leave(socket: &Socket, group: IpAddr, interface: &Interface) {
    let _ = match group {
        IpAddr::V4(v4) => socket
            .leave_multicast_v4_n(&v4, &InterfaceIndexOrAddress::Index(interface.index))
            .or_else(|error| socket.leave_multicast_v4(&v4, &address_of(interface).ok_or(error)?)),
        IpAddr::V6(v6) => socket.leave_multicast_v6(&v6, interface.index),
    };
}

/// A membership names its interface by the index, which outlasts addresses; else by this, which is all that wine and qemu understand.
fn address_of(interface: &Interface) -> Option<Ipv4Addr> {
    match interface.source_for(Ipv4Addr::UNSPECIFIED.into())? {
        IpAddr::V4(address) => Some(address),
        IpAddr::V6(_) => None,
    }
}

/// `address` with the interface in it where an IPv6 address has a meaning only there: link-local ones and groups.
pub fn scoped(address: SocketAddr, interface: &Interface) -> SocketAddr {
    match address {
        SocketAddr::V6(v6) if v6.ip().is_multicast() || is_link_local_v6(v6.ip()) => {
            SocketAddrV6::new(*v6.ip(), v6.port(), 0, interface.index).into()
        }
        _ => address,
    }
}

/// A socket of the family of `address` that never blocks.
pub fn udp(address: SocketAddr) -> io::Result<Socket> {
    let socket = Socket::new(
        Domain::for_address(address),
        Type::DGRAM,
        Some(Protocol::UDP),
    )?;
    socket.set_nonblocking(true)?;
    if address.is_ipv6() {
        socket.set_only_v6(true)?;
    }
    Ok(socket)
}

/// Asks for [`RECEIVE_BUFFER_BYTES`], past the system's limit where we may; what was got is told by the getter.
fn set_receive_buffer(socket: &Socket) {
    if system::force_receive_buffer(socket, RECEIVE_BUFFER_BYTES) {
        return;
    }
    let mut bytes = RECEIVE_BUFFER_BYTES;
    // The BSDs refuse what is too much instead of giving what they can.
    while socket.set_recv_buffer_size(bytes).is_err() && bytes > 64 << 10 {
        bytes /= 2;
    }
}
