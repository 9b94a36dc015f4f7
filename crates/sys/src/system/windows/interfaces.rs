//! Network adapter list on Windows.
//!
//! Adapters have the names that the Windows settings show, except the loopback adapter, which is `lo` on every platform.

use std::io;
use std::net::{IpAddr, Ipv6Addr};
use std::sync::{PoisonError, RwLock};

use netdev::interface::types::InterfaceType;

use crate::adapter::Interface;
pub(crate) use crate::system::portable::Changes;

/// Substrings that identify adapters of virtual machines and VPNs. Descriptions are searched as well as names, because many are just called
/// `Ethernet 2`. Hyper-V's other switches are left out, because they may lead to the local network.
const VIRTUAL: [&str; 12] = [
    "Bluetooth",
    "TAP-",
    "Tailscale",
    "VMware Virtual",
    "VPN",
    "VirtualBox Host",
    "Wi-Fi Direct",
    "Wintun",
    "WireGuard",
    "ZeroTier",
    "vEthernet (Default",
    "vEthernet (WSL",
];

/// The latest adapter list, which [`Changes`] refreshes once a second.
static LISTED: RwLock<Vec<netdev::Interface>> = RwLock::new(Vec::new());

/// All interfaces, in any order.
pub fn list() -> io::Result<Vec<Interface>> {
    let adapters = Vec::from_iter(netdev::interfaces());
    if adapters.is_empty() {
        return Err(io::Error::other("Windows reports no network adapters"));
    }
    let interfaces = adapters.iter().map(describe).collect();
    *LISTED.write().unwrap_or_else(PoisonError::into_inner) = adapters;
    Ok(interfaces)
}

/// Each address of this machine, with the mask of its network. It uses the cached list, because listing the adapters for each command from
/// a phone would delay frames.
pub fn networks() -> impl Iterator<Item = (IpAddr, IpAddr)> {
    let listed = LISTED.read().unwrap_or_else(PoisonError::into_inner);
    listed.clone().into_iter().flat_map(|adapter| {
        let v4 = adapter.ipv4.into_iter();
        let v6 = adapter.ipv6.into_iter();
        let v4 = v4.map(|net| (net.addr().into(), net.netmask().into()));
        v4.chain(v6.map(|net| (net.addr().into(), net.netmask().into())))
    })
}

/// The name and hardware address of each adapter that has one.
pub fn hardware_addresses() -> Vec<(String, [u8; 6])> {
    let adapters = netdev::interfaces();
    let all = adapters.filter_map(|one| Some((describe(&one).name, one.mac_addr?.octets())));
    all.filter(|(_, address)| *address != [0; 6]).collect()
}

/// The address whose route determines the interface for `group`. On Windows every adapter, even the loopback adapter, has a route to all
/// groups. This is therefore a documentation address (RFC 5737, RFC 3849), which takes the default route.
pub(crate) fn routed_like(group: IpAddr) -> IpAddr {
    match group {
        IpAddr::V4(_) => [203, 0, 113, 1].into(),
        IpAddr::V6(_) => Ipv6Addr::new(0x2001, 0xdb8, 0, 0, 0, 0, 0, 1).into(),
    }
}

fn describe(adapter: &netdev::Interface) -> Interface {
    let name = if adapter.is_loopback() {
        "lo"
    } else {
        adapter.friendly_name.as_ref().unwrap_or(&adapter.name)
    };
    let description = adapter.description.as_deref().unwrap_or_default();
    let mentions = |part: &&str| name.contains(part) || description.contains(part);
    Interface {
        name: name.to_owned(),
        index: adapter.index,
        addresses: adapter.ip_addrs(),
        up: true, // Disabled adapters are not listed.
        running: adapter.is_up(),
        multicast: adapter.is_multicast(),
        loopback: adapter.is_loopback(),
        point_to_point: adapter.is_point_to_point(),
        virtual_driver: VIRTUAL.iter().any(mentions),
        wireless: adapter.if_type == InterfaceType::Wireless80211,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn virtual_adapters_are_known_by_name_or_description() {
        for (name, description, is_virtual) in [
            ("Ethernet 2", "VirtualBox Host-Only Ethernet Adapter", true),
            ("vEthernet (WSL)", "Hyper-V Virtual Ethernet Adapter", true),
            ("vEthernet (LAN)", "Hyper-V Virtual Ethernet Adapter", false),
            ("WLAN", "Intel(R) Wi-Fi 6 AX201 160MHz", false),
        ] {
            let mut adapter = netdev::Interface::dummy();
            adapter.friendly_name = Some(name.into());
            adapter.description = Some(description.into());
            let interface = describe(&adapter);
            assert_eq!(
                (&*interface.name, interface.virtual_driver),
                (name, is_virtual)
            );
        }
    }
}
