//! Network interface list from getifaddrs(3), which returns one entry per address.

use std::io;
use std::net::IpAddr;

use nix::ifaddrs::getifaddrs;
use nix::net::if_::{InterfaceFlags, if_nametoindex};
use nix::sys::socket::SockaddrStorage;

use super::kernel;
pub(crate) use super::kernel::Changes;
use super::sockets::socket_address;
use crate::adapter::Interface;

/// All interfaces, in any order.
pub fn list() -> io::Result<Vec<Interface>> {
    let mut interfaces: Vec<Interface> = Vec::new();
    for entry in getifaddrs()? {
        // Linux lists a labelled address under `eth0:label`, but it belongs to `eth0`.
        let name = entry
            .interface_name
            .split(':')
            .next()
            .unwrap_or_default()
            .to_owned();
        let known = interfaces
            .iter()
            .position(|interface| interface.name == name);
        let at = known.unwrap_or_else(|| {
            interfaces.push(describe(name, entry.flags));
            interfaces.len() - 1
        });
        interfaces[at].addresses.extend(entry.address.and_then(ip));
    }
    Ok(interfaces)
}

/// Each address of this machine, with the mask of its network.
pub fn networks() -> impl Iterator<Item = (IpAddr, IpAddr)> {
    let entries = getifaddrs().into_iter().flatten();
    entries.filter_map(|one| Some((ip(one.address?)?, ip(one.netmask?)?)))
}

/// The address whose route determines the interface for `group`. On Unix, that is the group itself.
pub(crate) fn routed_like(group: IpAddr) -> IpAddr {
    group
}

fn describe(name: String, flags: InterfaceFlags) -> Interface {
    Interface {
        index: if_nametoindex(name.as_str()).unwrap_or(0),
        addresses: Vec::new(),
        up: flags.contains(InterfaceFlags::IFF_UP),
        running: flags.contains(InterfaceFlags::IFF_RUNNING),
        multicast: flags.contains(InterfaceFlags::IFF_MULTICAST),
        loopback: flags.contains(InterfaceFlags::IFF_LOOPBACK),
        point_to_point: flags.contains(InterfaceFlags::IFF_POINTOPOINT),
        virtual_driver: false,
        wireless: kernel::is_wireless(&name),
        name,
    }
}

fn ip(address: SockaddrStorage) -> Option<IpAddr> {
    socket_address(&address).map(|address| address.ip())
}

/// The name and hardware address of each interface that has one.
pub fn hardware_addresses() -> Vec<(String, [u8; 6])> {
    let entries = getifaddrs().into_iter().flatten();
    let all =
        entries.filter_map(|one| Some((one.interface_name, one.address?.as_link_addr()?.addr()?)));
    all.filter(|(_, address)| *address != [0; 6]).collect()
}
