//! The networks whose clients are local, on every port and in every protocol.
//!
//! They are this computer itself, the networks of the interface that the node plays on, and those of its own containers and virtual machines.
//! A second adapter may lead to a till, a VPN or the internet, so it counts only if the user names it.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

use tokio::sync::watch;

use lanradio_sys::interface::Interface;

/// The local networks of one node. Clones share them, so that the servers follow a change without asking the node's thread.
///
/// By default, only loopback is local.
#[derive(Clone, Debug, Default)]
pub struct LocalNetworks(watch::Sender<Vec<Subnet>>);

/// Further interfaces that the user has made local.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Named {
    /// The interface with this name.
    Interface(String),
    /// The interface with this address, or all of them if it is unspecified.
    Address(IpAddr),
}

#[derive(Debug)]
struct Subnet {
    address: IpAddr,
    mask: IpAddr,
    /// The interface's index. Every link has the same link-local IPv6 network, so only this tells them apart.
    scope: u32,
}

impl LocalNetworks {
    /// Whether the client at `from` is local.
    pub fn contains(&self, from: SocketAddr) -> bool {
        from.ip().is_loopback() || self.0.borrow().iter().any(|subnet| subnet.contains(from))
    }

    /// Replaces the networks. `masks` has each address of the `interfaces` with its netmask.
    pub(crate) fn update(
        &self,
        interfaces: &[Interface],
        masks: &[(IpAddr, IpAddr)],
        playing: &str,
        named: Option<&Named>,
    ) {
        let mut subnets = Vec::new();
        for interface in interfaces {
            let is_local = interface.name == playing
                || interface.is_internal()
                || named.is_some_and(|named| named.matches(interface));
            let own = masks.iter();
            let own = own.filter(|(address, _)| interface.addresses.contains(address));
            subnets.extend(own.map(|&(address, mask)| Subnet {
                address,
                // A program on this computer may connect from any of its addresses.
                mask: if is_local { mask } else { host_mask(address) },
                scope: interface.index,
            }));
        }
        self.0.send_replace(subnets);
    }
}

/// Whether `address` is in the network of an interface with the address `own` and the netmask `mask`.
pub(crate) fn is_in((own, mask): (IpAddr, IpAddr), address: IpAddr) -> bool {
    match (own, mask, address) {
        (IpAddr::V4(own), IpAddr::V4(mask), IpAddr::V4(address)) => own & mask == address & mask,
        (IpAddr::V6(own), IpAddr::V6(mask), IpAddr::V6(address)) => own & mask == address & mask,
        _ => false,
    }
}

impl Named {
    fn matches(&self, interface: &Interface) -> bool {
        match self {
            Named::Interface(name) => interface.name == *name,
            Named::Address(address) => {
                address.is_unspecified() || interface.addresses.contains(address)
            }
        }
    }
}

impl Subnet {
    fn contains(&self, from: SocketAddr) -> bool {
        let is_on_link = match from {
            SocketAddr::V6(from) => [0, self.scope].contains(&from.scope_id()),
            SocketAddr::V4(_) => true,
        };
        is_on_link && is_in((self.address, self.mask), from.ip())
    }
}

/// The netmask that matches only `address` itself.
fn host_mask(address: IpAddr) -> IpAddr {
    match address {
        IpAddr::V4(_) => Ipv4Addr::BROADCAST.into(),
        IpAddr::V6(_) => Ipv6Addr::from_bits(u128::MAX).into(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The name and the address of each interface. Their indices count from 1.
    const INTERFACES: [(&str, &str); 7] = [
        ("lan0", "10.77.0.1 2001:db8:77::1 fe80::1"),
        ("wan0", "10.99.0.1 2001:db8:99::1 fe80::2"),
        ("docker0", "172.17.0.1"),
        ("br-0123456789ab", "172.18.0.1"),
        ("br-guest", "10.66.0.1"),
        ("tailscale0", "100.64.0.1"),
        ("tap0", "10.8.0.1"),
    ];

    fn update(local: &LocalNetworks, playing: &str, named: Option<Named>) {
        let interfaces = INTERFACES.iter().zip(1..);
        let interfaces = Vec::from_iter(interfaces.map(|((name, addresses), index)| Interface {
            name: (*name).into(),
            index,
            addresses: addresses.split(' ').map(|ip| ip.parse().unwrap()).collect(),
            ..Interface::default()
        }));
        let addresses = interfaces.iter().flat_map(|one| &one.addresses);
        let masks = Vec::from_iter(addresses.map(|address| {
            let mask = match address {
                IpAddr::V4(_) => "255.255.255.0",
                IpAddr::V6(_) => "ffff:ffff:ffff:ffff::",
            };
            (*address, mask.parse().unwrap())
        }));
        local.update(&interfaces, &masks, playing, named.as_ref());
    }

    #[track_caller]
    fn check(local: &LocalNetworks, inside: &str, outside: &str) {
        for (hosts, expected) in [(inside, true), (outside, false)] {
            for host in hosts.split_whitespace() {
                let from = format!("{host}:4000").parse().unwrap();
                assert_eq!(local.contains(from), expected, "{host}");
            }
        }
    }

    #[test]
    fn only_this_computer_its_containers_and_the_playing_interface_are_local() {
        let local = LocalNetworks::default();
        check(&local, "127.0.0.1 [::1]", "10.77.0.9");
        update(&local.clone(), "lan0", None);
        check(
            &local,
            "10.77.0.9 [2001:db8:77::9] [fe80::9%1] 10.99.0.1 172.17.0.2 172.18.0.2",
            "10.77.1.9 10.99.0.9 [2001:db8:99::9] [fe80::9%2] 10.66.0.9 100.64.0.9 10.8.0.9",
        );
        update(&local, "wan0", None);
        check(&local, "10.99.0.9 [fe80::9%2]", "10.77.0.9 [fe80::9%1]");
    }

    #[test]
    fn named_interfaces_are_local_too_but_nothing_beyond_a_router() {
        let address = |text: &str| Named::Address(text.parse().unwrap());
        for (named, inside, outside) in [
            (address("0.0.0.0"), "[2001:db8:99::9] 10.8.0.9", "10.88.0.9"),
            (address("10.99.0.1"), "10.99.0.9 10.77.0.9", "10.8.0.9"),
            (address("127.0.0.1"), "10.77.0.9", "10.99.0.9"),
            (Named::Interface("wan0".into()), "10.99.0.9", "10.8.0.9"),
        ] {
            let local = LocalNetworks::default();
            update(&local, "lan0", Some(named));
            check(&local, inside, outside);
        }
    }
}
