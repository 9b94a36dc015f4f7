//! Choice of the network interface that carries the station.
//!
//! Computers with Docker, a VPN or two networks are common, and multicast on the wrong interface gives silence without an error. The choice
//! therefore follows a fixed rule, and the result is printed.
//!
//! [`decide`] is the rule, a pure function of the interface list. [`choose`] queries the kernel and calls it. [`selection`] handles changes
//! while a command runs.

pub mod selection;

use std::fmt;
use std::io;
use std::net::{IpAddr, SocketAddr};

use socket2::{Domain, Protocol, SockAddr, Socket, Type};

pub use super::adapter::Interface;
use super::adapter::is_link_local;
use super::system::interfaces as system;
use lanradio_wire::link::Link;

/// The interface to use.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Choice {
    /// The chosen interface.
    pub interface: Interface,
    /// The source address of our packets.
    pub source: IpAddr,
    /// Whether the interface is down, as one that the user named may be. The command then warns but starts, because it may come up.
    pub down: bool,
}

/// The source address of the kernel's route to a destination.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Route {
    /// The local address that the kernel would send from.
    pub source: IpAddr,
    /// The interface index for a link-local IPv6 address, otherwise 0.
    pub scope: u32,
}

/// No interface could be chosen.
#[derive(Debug, thiserror::Error)]
pub enum InterfaceError {
    /// The kernel did not return the interface list.
    #[error("cannot list the network interfaces: {0}")]
    List(#[source] io::Error),
    /// No interface has the requested name or address.
    #[error(
        "no network interface has the name or address `{wanted}`; available interfaces: {available}"
    )]
    Unknown {
        /// What the user asked for.
        wanted: String,
        /// The interfaces that exist.
        available: List,
    },
    /// Several interfaces are suitable, and the kernel's route uses none of them.
    #[error(
        "several network interfaces could carry {group}: {candidates}; choose one with --interface"
    )]
    Several {
        /// The multicast group.
        group: IpAddr,
        /// The suitable interfaces.
        candidates: List,
    },
    /// The group is IPv6, but Linux has no IPv6 multicast on `lo`.
    #[error(
        "{name} is the loopback interface and carries IPv4 groups only, but {group} is IPv6; choose another \
         --interface or an IPv4 --group"
    )]
    LoopbackIpv6 {
        /// The interface's name.
        name: String,
        /// The multicast group.
        group: IpAddr,
    },
    /// The interface has no address of the group's IP version.
    #[error(
        "interface {name} has no {family} address, which the group {group} needs; give it one, or choose another \
         --interface or --group"
    )]
    NoAddress {
        /// The interface's name.
        name: String,
        /// `IPv4` or `IPv6`.
        family: &'static str,
        /// The multicast group.
        group: IpAddr,
    },
}

impl InterfaceError {
    /// Whether the error may be transient, as when DHCP has not assigned an address yet or an adapter is still to be plugged in. `wanted`
    /// is the interface that the user asked for, if any.
    pub fn may_pass(&self, wanted: Option<&str>) -> bool {
        match self {
            InterfaceError::Unknown { .. } | InterfaceError::NoAddress { .. } => true,
            InterfaceError::LoopbackIpv6 { .. } => wanted.is_none(),
            InterfaceError::List(_) | InterfaceError::Several { .. } => false,
        }
    }
}

/// Interfaces as a line of text: `eth0 (192.0.2.2), lo (127.0.0.1)`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct List(pub(crate) Vec<Interface>);

impl fmt::Display for List {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let names: Vec<String> = self.0.iter().map(Interface::to_string).collect();
        f.write_str(&if names.is_empty() {
            "none".to_owned()
        } else {
            names.join(", ")
        })
    }
}

/// All interfaces in this network namespace, sorted by index.
pub fn list() -> Result<Vec<Interface>, InterfaceError> {
    let mut interfaces = system::list().map_err(InterfaceError::List)?;
    interfaces.sort_by_key(|interface| interface.index);
    Ok(interfaces)
}

/// The link state of the interface `name`, for the IP version of `group`.
pub fn link_of(interfaces: &[Interface], name: &str, group: IpAddr) -> Link {
    let found = interfaces.iter().find(|interface| interface.name == name);
    found.map_or(Link::Gone, |interface| interface.link(group))
}

/// Chooses the interface for `group`: the `wanted` one (a name or an address), or else the one that the rule selects.
///
/// If a VPN has taken the route, the rule may leave several. Within one subnet they all reach the same computers, and a cable is preferred.
/// Without any route, the network may still be starting, so the error stands.
pub fn choose(group: IpAddr, wanted: Option<&str>) -> Result<Choice, InterfaceError> {
    let route = kernel_route(group);
    let decision = decide(&list()?, route, group, wanted);
    if let Err(InterfaceError::Several { candidates, .. }) = &decision
        && route.is_some()
        && let Some(best) =
            best_of_one_subnet(&candidates.0, &Vec::from_iter(system::networks()), group)
    {
        return checked(best, None, group);
    }
    decision
}

/// Applies the selection rule, which takes the first of these that exists:
///
/// 1. the `wanted` interface, where `lo` means the loopback interface on every system;
/// 2. the interface of the kernel's route, unless it is point-to-point or virtual;
/// 3. the only other interface that supports multicast (several are an error);
/// 4. `lo`.
///
/// An interface without a carrier gives way to the only one that has a carrier, because the kernel's route still leads to it for some
/// seconds after its cable is unplugged. It never makes the choice ambiguous, because Windows keeps an address on every such adapter.
pub fn decide(
    interfaces: &[Interface],
    route: Option<Route>,
    group: IpAddr,
    wanted: Option<&str>,
) -> Result<Choice, InterfaceError> {
    if let Some(wanted) = wanted {
        return named(interfaces, group, wanted);
    }
    let routed = route.and_then(|route| routed(interfaces, route));
    if let Some((interface, source)) = routed.filter(|(interface, _)| interface.running) {
        return checked(interface, Some(source), group);
    }
    let mut suitable: Vec<&Interface> = interfaces
        .iter()
        .filter(|interface| interface.is_suitable(group))
        .collect();
    if suitable.len() > 1 {
        suitable.retain(|interface| interface.running);
    }
    match (&suitable[..], routed) {
        ([only], _) => checked(only, None, group),
        (_, Some((interface, source))) => checked(interface, Some(source), group),
        ([], None) => match interfaces.iter().find(|interface| interface.loopback) {
            Some(loopback) => checked(loopback, None, group),
            None => Err(InterfaceError::Unknown {
                wanted: "lo".to_owned(),
                available: List(interfaces.to_vec()),
            }),
        },
        (several, None) => Err(InterfaceError::Several {
            group,
            candidates: List(several.iter().copied().cloned().collect()),
        }),
    }
}

/// The best of `candidates`; `None` unless they share a subnet. `networks` has each address of this computer with its mask.
fn best_of_one_subnet<'a>(
    candidates: &'a [Interface],
    networks: &[(IpAddr, IpAddr)],
    group: IpAddr,
) -> Option<&'a Interface> {
    let subnet_of = |interface: &Interface| {
        // Link-local addresses have the same prefix on every network.
        let source = interface
            .source_for(group)
            .filter(|source| !is_link_local(source))?;
        let (_, mask) = *networks.iter().find(|(address, _)| *address == source)?;
        let prefix = match (source, mask) {
            (IpAddr::V4(source), IpAddr::V4(mask)) => IpAddr::V4(source & mask),
            (IpAddr::V6(source), IpAddr::V6(mask)) => IpAddr::V6(source & mask),
            _ => return None,
        };
        Some((prefix, mask))
    };
    let best = candidates.iter().min_by_key(|one| one.wireless)?;
    let subnet = subnet_of(best)?;
    let is_shared = candidates.iter().all(|one| subnet_of(one) == Some(subnet));
    is_shared.then_some(best)
}

fn named(interfaces: &[Interface], group: IpAddr, wanted: &str) -> Result<Choice, InterfaceError> {
    let is_meant = |one: &&Interface| one.name == wanted || one.loopback && wanted == "lo";
    if let Some(interface) = interfaces.iter().find(is_meant) {
        return checked(interface, None, group);
    }
    // `fe80::1%eth0` is how link-local addresses are written.
    let (text, zone) = wanted
        .split_once('%')
        .map_or((wanted, None), |(text, zone)| (text, Some(zone)));
    let address: Option<IpAddr> = text.parse().ok();
    let owner = interfaces.iter().find(|interface| {
        let in_zone =
            zone.is_none_or(|zone| zone == interface.name || zone == interface.index.to_string());
        in_zone && address.is_some_and(|address| interface.addresses.contains(&address))
    });
    let unknown = || InterfaceError::Unknown {
        wanted: wanted.to_owned(),
        available: List(interfaces.to_vec()),
    };
    let source = address.filter(|address| address.is_ipv4() == group.is_ipv4());
    checked(owner.ok_or_else(unknown)?, source, group)
}

/// The interface of the kernel's route, unless it is of a kind that is never chosen automatically.
fn routed(interfaces: &[Interface], route: Route) -> Option<(&Interface, IpAddr)> {
    let has_source = |interface: &&Interface| {
        let in_scope = route.scope == 0 || route.scope == interface.index;
        in_scope && interface.addresses.contains(&route.source)
    };
    let interface = interfaces.iter().find(has_source)?;
    (!interface.is_excluded()).then_some((interface, route.source))
}

fn checked(
    interface: &Interface,
    source: Option<IpAddr>,
    group: IpAddr,
) -> Result<Choice, InterfaceError> {
    if interface.loopback && group.is_ipv6() {
        return Err(InterfaceError::LoopbackIpv6 {
            name: interface.name.clone(),
            group,
        });
    }
    let family = if group.is_ipv4() { "IPv4" } else { "IPv6" };
    let no_address = || InterfaceError::NoAddress {
        name: interface.name.clone(),
        family,
        group,
    };
    let source = source
        .or_else(|| interface.source_for(group))
        .ok_or_else(no_address)?;
    Ok(Choice {
        interface: interface.clone(),
        source,
        down: !interface.up,
    })
}

/// The kernel's route to `group`.
pub fn kernel_route(group: IpAddr) -> Option<Route> {
    route_to(system::routed_like(group))
}

/// The kernel's route to `address`. It is found by connecting a UDP socket, which sends nothing.
pub fn route_to(address: IpAddr) -> Option<Route> {
    let to = SocketAddr::new(address, 9);
    let socket = Socket::new(Domain::for_address(to), Type::DGRAM, Some(Protocol::UDP)).ok()?;
    socket.connect(&SockAddr::from(to)).ok()?;
    match socket.local_addr().ok()?.as_socket()? {
        SocketAddr::V4(local) => Some(Route {
            source: IpAddr::V4(*local.ip()),
            scope: 0,
        }),
        SocketAddr::V6(local) => Some(Route {
            source: IpAddr::V6(*local.ip()),
            scope: local.scope_id(),
        }),
    }
}

#[cfg(test)]
mod tests;
