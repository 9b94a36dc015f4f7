//! Creation of UDP sockets, with all options for both IP versions in one place.
//!
//! The kernel requires this order: share the port before binding, and bind before joining a group.

use std::io::{self, ErrorKind};
use std::net::{IpAddr, Ipv4Addr, SocketAddr, SocketAddrV6};

use socket2::{Domain, InterfaceIndexOrAddress, Protocol, SockAddr, Socket, Type};

use super::{SocketConfig, SocketError, ports};
use crate::adapter::{Interface, is_link_local_v6};
use crate::system::sockets as system;

/// The receive buffer to request. It holds 20 s of a station's traffic, or covers a long stall during a flood.
pub const RECEIVE_BUFFER_BYTES: usize = 4 << 20;

/// The send buffer to request. Two listeners that tune in together with the longest playout buffer get a burst of 516 repairs, which must
/// leave room for the stream's next frame. Each packet counts as 1.3 kB or more, and the system may grant a smaller buffer.
const SEND_BUFFER_BYTES: usize = 1 << 20;

/// The DSCP of a node's datagrams: AF42. Wi-Fi sends it in the video category, ahead of downloads, both by RFC 8325 and by the older rule
/// that takes the top three bits. EF is voice under one rule and video under the other, so a probe and its answer could wait unequally.
/// AF41 has the legacy bit for throughput, which Linux's `pfifo_fast` queues behind everything else.
const DSCP: u32 = 36;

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

/// Opens the socket that identifies the node. It sends everything, and receives the node's unicast. It binds to the port `first`, or to the
/// next free one of the nodes' ports.
pub(crate) fn unicast(config: &SocketConfig, first: u16) -> Result<Socket, SocketError> {
    let source = config.source;
    let interface = &config.interface;
    let address = SocketAddr::new(source, 0);
    let open = |source| SocketError::Open { address, source };
    let socket = udp(address).map_err(open)?;
    set_receive_buffer(&socket);
    let _ = socket.set_send_buffer_size(SEND_BUFFER_BYTES);
    // Unmarked packets still arrive.
    let _ = system::set_dscp(&socket, source, DSCP);
    let bound = ports::first_free(config.group.port(), first, |port| {
        let address = scoped(SocketAddr::new(source, port), interface);
        socket.bind(&SockAddr::from(address))
    });
    bound.map_err(|source| SocketError::Bind { address, source })?;
    send_on(&socket, source, interface, config.ttl).map_err(open)?;
    Ok(socket)
}

/// Sends the multicast of `socket` on `interface`, and loops it back to the other nodes on this machine.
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

/// Joins `group` on `interface`. A failure is ignored on an interface that lacks multicast.
pub(crate) fn join(
    socket: &Socket,
    group: IpAddr,
    interface: &Interface,
) -> Result<(), SocketError> {
    let joined = match group {
        IpAddr::V4(v4) => change_membership(
            interface,
            |index| socket.join_multicast_v4_n(&v4, index),
            |address| socket.join_multicast_v4(&v4, address),
        ),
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

/// Leaves `group`. Errors are ignored, because the group may not have been joined or the interface may be gone.
pub(crate) fn leave(socket: &Socket, group: IpAddr, interface: &Interface) {
    let _ = match group {
        IpAddr::V4(v4) => change_membership(
            interface,
            |index| socket.leave_multicast_v4_n(&v4, index),
            |address| socket.leave_multicast_v4(&v4, address),
        ),
        IpAddr::V6(v6) => socket.leave_multicast_v6(&v6, interface.index),
    };
}

/// Makes an IPv4 membership request, which names `interface` by its index or by its address.
///
/// The index is preferred because it outlasts address changes, which the loopback interface does not have. Wine and QEMU refuse an index,
/// and macOS ignores it.
fn change_membership(
    interface: &Interface,
    by_index: impl FnOnce(&InterfaceIndexOrAddress) -> io::Result<()>,
    by_address: impl FnOnce(&Ipv4Addr) -> io::Result<()>,
) -> io::Result<()> {
    let index = InterfaceIndexOrAddress::Index(interface.index);
    match interface.source_for(Ipv4Addr::UNSPECIFIED.into()) {
        Some(IpAddr::V4(address)) if interface.loopback || !system::JOINS_BY_INDEX => {
            by_address(&address)
        }
        Some(IpAddr::V4(address)) => by_index(&index).or_else(|_| by_address(&address)),
        _ => by_index(&index),
    }
}

/// Adds the interface's index as the scope of a link-local or multicast IPv6 address. Other addresses are unchanged.
pub fn scoped(address: SocketAddr, interface: &Interface) -> SocketAddr {
    match address {
        SocketAddr::V6(v6) if v6.ip().is_multicast() || is_link_local_v6(v6.ip()) => {
            SocketAddrV6::new(*v6.ip(), v6.port(), 0, interface.index).into()
        }
        _ => address,
    }
}

/// Creates a non-blocking UDP socket for the IP version of `address`.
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

/// Requests [`RECEIVE_BUFFER_BYTES`], exceeding the system's limit if that is permitted. The granted size may be smaller.
fn set_receive_buffer(socket: &Socket) {
    if system::force_receive_buffer(socket, RECEIVE_BUFFER_BYTES) {
        return;
    }
    let mut bytes = RECEIVE_BUFFER_BYTES;
    // The BSDs reject a size that is too large instead of clamping it.
    while socket.set_recv_buffer_size(bytes).is_err() && bytes > 64 << 10 {
        bytes /= 2;
    }
}
