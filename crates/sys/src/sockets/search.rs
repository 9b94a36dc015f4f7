//! The sockets that find a station without multicast.
//!
//! Two sockets share the directory's port. One is bound to the network's broadcast address, so it hears nothing from the computer's
//! other networks. The other is bound to this computer's address. Only long-running nodes open that one, because the kernel hands a
//! unicast datagram to just one socket. Both are optional, and neither exists on the loopback interface.

use std::io::{self, ErrorKind};
use std::net::{IpAddr, Ipv6Addr, SocketAddr};

use super::setup::{self, scoped};
use super::{BROADCAST, DIRECTORY, HOST, Port, StationSockets, UNICAST};
use crate::system::interfaces::networks;

/// IPv6 has no broadcast, but switches flood this group.
const ALL_NODES: Ipv6Addr = Ipv6Addr::new(0xff02, 0, 0, 0, 0, 0, 0, 1);

impl StationSockets {
    /// The address and mask of the network that this node sends on. `None` on the loopback interface.
    pub fn subnet(&self) -> Option<(IpAddr, IpAddr)> {
        self.subnet
    }

    /// Sends to the directory's port on every computer of this network.
    pub fn send_broadcast(&self, bytes: &[u8]) -> io::Result<()> {
        let (Some(to), Some(port)) = (self.broadcast_addr(), &self.ports[UNICAST]) else {
            return Err(ErrorKind::AddrNotAvailable.into());
        };
        // Broadcast is allowed only for this datagram, so that no forged address can turn a reply into a broadcast.
        let _ = port.socket.set_broadcast(true); // IPv6 does not need the option, so a failure is ignored.
        let sent = self.send_to(to, bytes);
        let _ = port.socket.set_broadcast(false);
        sent
    }

    /// Sends to the directory's port on one computer.
    pub fn send_to_host(&self, host: IpAddr, bytes: &[u8]) -> io::Result<()> {
        self.send_to(self.at_directory_port(host), bytes)
    }

    /// Opens the two sockets, unless they are open at the right addresses. Call it whenever the interface may have changed: a broadcast
    /// address cannot be bound while its interface is down.
    pub fn open_search_ports(&mut self) {
        let interface = &self.config.interface;
        let join = self.config.join;
        let own = self.local.ip();
        let own_mask = networks().find(|(address, _)| *address == own && !interface.loopback);
        let subnet = own_mask.and_then(subnet_of);
        let has_moved = std::mem::replace(&mut self.subnet, subnet) != subnet;
        let broadcast = self.broadcast_addr().filter(|_| join.directory);
        let host = (join.host && subnet.is_some()).then(|| self.at_directory_port(own));

        self.ports[BROADCAST].take_if(|port| has_moved || port.has_failed());
        self.ports[HOST].take_if(|port| has_moved || port.has_failed() || port.address.ip() != own);
        if let (None, Some(address)) = (&self.ports[BROADCAST], broadcast) {
            let socket = setup::receiver(address, interface);
            self.ports[BROADCAST] = socket.and_then(Port::new).ok();
        }
        if let (None, Some(address)) = (&self.ports[HOST], host) {
            let socket = setup::shared(scoped(address, interface)).ok();
            self.ports[HOST] = socket.and_then(|socket| Port::new(socket).ok());
        }
    }

    /// Whether the receiver with this index is meant for datagrams to `to`. On Windows, it receives everything that is sent to its port.
    pub(super) fn is_destination(&self, index: usize, to: IpAddr) -> bool {
        match index {
            BROADCAST => self.subnet.and_then(broadcast_of) == Some(to),
            _ => self.config.group_of(index).ip() == to,
        }
    }

    fn broadcast_addr(&self) -> Option<SocketAddr> {
        Some(self.at_directory_port(broadcast_of(self.subnet?)?))
    }

    fn at_directory_port(&self, address: IpAddr) -> SocketAddr {
        SocketAddr::new(address, self.config.group_of(DIRECTORY).port())
    }
}

/// The network that an address with this mask belongs to.
fn subnet_of((address, mask): (IpAddr, IpAddr)) -> Option<(IpAddr, IpAddr)> {
    match (address, mask) {
        (IpAddr::V4(address), IpAddr::V4(bits)) => Some(((address & bits).into(), mask)),
        (IpAddr::V6(address), IpAddr::V6(bits)) => Some(((address & bits).into(), mask)),
        _ => None,
    }
}

/// The broadcast address of `subnet`. IPv4 networks of one or two addresses (RFC 3021), which VPNs often use, have none.
fn broadcast_of(subnet: (IpAddr, IpAddr)) -> Option<IpAddr> {
    match subnet {
        (IpAddr::V4(address), IpAddr::V4(mask)) => {
            (mask.to_bits().count_zeros() > 1).then(|| (address | !mask).into())
        }
        _ => Some(ALL_NODES.into()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn broadcast_address_follows_from_the_mask() {
        let ip = |text: &str| text.parse::<IpAddr>().unwrap();
        for (own, mask, network, broadcast) in [
            ("10.1.6.7", "255.255.252.0", "10.1.4.0", Some("10.1.7.255")),
            ("10.0.0.1", "255.255.255.252", "10.0.0.0", Some("10.0.0.3")),
            ("10.0.0.1", "255.255.255.254", "10.0.0.0", None),
            ("10.0.0.1", "255.255.255.255", "10.0.0.1", None),
            ("fd77::5", "ffff:ffff::", "fd77::", Some("ff02::1")),
        ] {
            let subnet = subnet_of((ip(own), ip(mask))).unwrap();
            assert_eq!(subnet, (ip(network), ip(mask)));
            assert_eq!(broadcast_of(subnet), broadcast.map(ip), "{own} {mask}");
        }
    }
}
