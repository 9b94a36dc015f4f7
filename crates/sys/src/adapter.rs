//! One network interface, as the operating system describes it.

use std::fmt;
use std::net::{IpAddr, Ipv6Addr};

use lanradio_wire::link::Link;

/// Name prefixes of interfaces that lead only to this computer's own containers and virtual machines.
const INTERNAL_PREFIXES: [&str; 17] = [
    "VMware Network Adapter",
    "VirtualBox Host",
    "cilium",
    "cni",
    "docker",
    "flannel",
    "hassio",
    "incusbr",
    "lxcbr",
    "lxdbr",
    "podman",
    "vEthernet (Default",
    "vEthernet (WSL",
    "vboxnet",
    "veth",
    "virbr",
    "vmnet",
];
/// Name prefixes of further virtual interfaces. They may lead to other computers, as a VPN does.
const VIRTUAL_PREFIXES: [&str; 4] = ["br-", "tailscale", "tap", "zt"];

/// A network interface as the kernel describes it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Interface {
    /// The interface's name, such as `eth0`.
    pub name: String,
    /// The kernel's index, which changes if the interface is removed and created again.
    pub index: u32,
    /// Its IPv4 and IPv6 addresses, in the kernel's order.
    pub addresses: Vec<IpAddr>,
    /// Whether it is administratively up. Unplugging the cable does not change this.
    pub up: bool,
    /// Whether it has a carrier: a cable is plugged in, or an access point is connected.
    pub running: bool,
    /// Whether its driver claims to support multicast.
    pub multicast: bool,
    /// Whether it is the loopback interface, `lo`.
    pub loopback: bool,
    /// Whether it is a tunnel or dial-up line with a single peer.
    pub point_to_point: bool,
    /// Whether its driver belongs to a virtual machine or a VPN, regardless of the interface's name.
    pub virtual_driver: bool,
    /// Whether the system reports it as Wi-Fi.
    pub wireless: bool,
}

impl Interface {
    /// The source address for packets to `group`. It has the group's IP version, and is link-local only if there is no other.
    pub fn source_for(&self, group: IpAddr) -> Option<IpAddr> {
        let mut candidates = self
            .addresses
            .iter()
            .filter(|address| address.is_ipv4() == group.is_ipv4());
        let first = candidates.clone().next();
        candidates
            .find(|address| !is_link_local(address))
            .or(first)
            .copied()
    }

    /// The interface's link state, for the IP version of `group`.
    pub fn link(&self, group: IpAddr) -> Link {
        match self {
            _ if !self.up => Link::SwitchedOff,
            _ if !self.running => Link::NoCarrier,
            _ if self.source_for(group).is_none() => Link::NoAddress,
            _ => Link::There,
        }
    }

    /// The reason why the interface is not chosen automatically for `group`; `None` if it is suitable.
    pub fn why_skipped(&self, group: IpAddr) -> Option<&'static str> {
        let reasons = [
            (self.loopback, "reaches this computer only"),
            (
                self.point_to_point,
                "point-to-point (a VPN or dial-up line)",
            ),
            (self.is_virtual(), "leads to containers or virtual machines"),
            (!self.up, "switched off"),
            (!self.multicast, "does not support multicast"),
            (
                self.source_for(group).is_none(),
                "has no address of the group's IP version",
            ),
        ];
        let first = reasons.into_iter().find(|(applies, _)| *applies);
        first.map(|(_, reason)| reason)
    }

    /// Whether multicast is expected to fail here, as on most VPNs. Such failures are not errors, because unicast takes over.
    pub fn lacks_multicast(&self) -> bool {
        !self.loopback && (!self.multicast || self.point_to_point)
    }

    /// Whether the interface leads only to this computer's own containers or virtual machines.
    pub fn is_internal(&self) -> bool {
        // Docker names a bridge after its network's id. A bridge such as `br-guest` joins real adapters.
        let id = self.name.strip_prefix("br-");
        id.is_some_and(|id| id.len() == 12 && id.bytes().all(|byte| byte.is_ascii_hexdigit()))
            || INTERNAL_PREFIXES
                .iter()
                .any(|prefix| self.name.starts_with(prefix))
    }

    /// Whether the interface may be chosen automatically for `group`.
    pub(crate) fn is_suitable(&self, group: IpAddr) -> bool {
        self.why_skipped(group).is_none()
    }

    pub(crate) fn is_excluded(&self) -> bool {
        self.point_to_point || self.is_virtual()
    }

    pub(crate) fn is_virtual(&self) -> bool {
        self.virtual_driver
            || self.is_internal()
            || VIRTUAL_PREFIXES
                .iter()
                .any(|prefix| self.name.starts_with(prefix))
    }
}

impl fmt::Display for Interface {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let addresses: Vec<String> = self.addresses.iter().map(IpAddr::to_string).collect();
        let addresses = if addresses.is_empty() {
            "no address".to_owned()
        } else {
            addresses.join(", ")
        };
        write!(
            f,
            "{} ({addresses}{})",
            self.name,
            if self.up { "" } else { ", down" }
        )
    }
}

/// Whether `address` is in `169.254.0.0/16` or `fe80::/10`.
pub(crate) fn is_link_local(address: &IpAddr) -> bool {
    match address {
        IpAddr::V4(v4) => v4.is_link_local(),
        IpAddr::V6(v6) => is_link_local_v6(v6),
    }
}

/// Whether `address` is in `fe80::/10`.
pub(crate) fn is_link_local_v6(address: &Ipv6Addr) -> bool {
    address.segments()[0] & 0xffc0 == 0xfe80
}
