//! What a transport needs from its computer. Tests provide it in virtual time.

use std::io;
use std::net::{IpAddr, SocketAddr};

use crate::api::local_networks::LocalNetworks;
use lanradio_sys::interface::Interface;
use lanradio_sys::random::RandomError;
use lanradio_sys::sockets::Received;
use lanradio_wire::site::time::Source;
use lanradio_wire::time::Instant;

/// A computer's two clocks.
pub trait Clocks {
    /// The monotonic clock.
    fn now(&self) -> Instant;
    /// The monotonic clock, and the system clock at the same moment, in microseconds since 1970.
    fn now_with_wall_us(&self) -> (Instant, u64);
    /// How far the system clock can be trusted.
    fn wall_source(&mut self) -> Source;
}

/// Where a datagram goes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Route {
    /// The group's media port.
    Media,
    /// The group's RTCP port.
    Rtcp,
    /// The group's control port.
    Control,
    /// One node, or another multicast group.
    To(SocketAddr),
    /// One node, from a temporary socket.
    Aside(SocketAddr),
    /// The search port of all computers on this network.
    Broadcast,
    /// The search port of one computer.
    Host(IpAddr),
}

/// A computer's clocks, random numbers and station sockets.
pub trait Platform: Clocks {
    /// Random bits for an id or a seed.
    ///
    /// # Errors
    /// If the system has no random numbers.
    fn random(&mut self) -> Result<u64, RandomError>;
    /// The interface that the sockets are on.
    fn interface(&self) -> &Interface;
    /// The address of the node's own socket.
    fn local_addr(&self) -> SocketAddr;
    /// The networks whose clients are local.
    fn local_networks(&self) -> &LocalNetworks;
    /// True if nothing can be sent, because the cable is out or the interface is down or gone. Unicast must be suppressed then: it would
    /// make the kernel repeat its ARP request only once a second, which delays recovery when the cable is back.
    fn is_cut_off(&self) -> bool;
    /// Sends a datagram.
    ///
    /// # Errors
    /// If the socket fails to send.
    fn send(&self, route: Route, bytes: &[u8]) -> io::Result<()>;
    /// Reads the next datagram that has arrived.
    fn receive(&mut self, buffer: &mut [u8]) -> Option<Received>;
    /// Whether the sockets were read so recently that nothing can have arrived since.
    fn is_on_time(&self, now: Instant) -> bool;
    /// Whether more datagrams have arrived since the sockets were read, so that deadlines should wait for them.
    fn is_behind(&mut self) -> bool;
    /// Leaves the current multicast group, and joins `group`.
    fn move_to(&mut self, group: SocketAddr);
}
