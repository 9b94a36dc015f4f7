//! The UDP sockets of a node.
//!
//! The media (group:port), RTCP (group:port+1), control (group:port+2) and station directory sockets only receive. One unicast socket sends
//! everything and identifies the node; [`ports`] chooses its port. Two more sockets receive the directory by broadcast and unicast.
//!
//! One thread owns all sockets and drains them before it acts (`docs/architecture.md`). They are drained in turn, so that a flood of media
//! cannot starve control. A socket counts as drained at the first datagram that arrived after the wait ended, so that a flood cannot make
//! the thread miss its deadlines either. A socket is read only if the wait reported it readable, or if it was not waited on: media that is
//! not needed yet stays in the kernel, with its timestamps, until something is due. On systems without timestamps, every packet wakes the
//! thread, and a time limit ends each drain.

mod membership;
mod port;
pub mod ports;
mod search;
pub mod setup;
mod waiting;

use std::io::{self, ErrorKind};
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use socket2::SockAddr;

use super::clock::Clock;
use super::datagram::Read;
use super::interface::{Choice, Interface};
use super::system::sockets as system;
use lanradio_wire::directory::directory_of;
use lanradio_wire::time::Instant;
use lanradio_wire::{Channel, at_port};
use port::Port;
pub use setup::RECEIVE_BUFFER_BYTES;
use setup::scoped;
pub use waiting::Woken;

/// Longest datagram that is looked at, in bytes; more than any of ours, which fit an Ethernet frame.
pub const MAX_DATAGRAM: usize = 1_600;
/// Datagrams of one drain when the kernel's stamps cannot end it; more than any receive buffer holds in practice.
const MAX_UNSTAMPED: u32 = 65_536;
/// The longest drain where there are no stamps at all.
const MAX_DRAIN: Duration = Duration::from_millis(2);

const MEDIA: usize = 0;
const RTCP: usize = 1;
const CONTROL: usize = 2;
const DIRECTORY: usize = 3;
const BROADCAST: usize = 4;
const HOST: usize = 5;
const UNICAST: usize = 6;
const PORTS: usize = 7;
const CHANNELS: [Channel; PORTS] = [
    Channel::Media,
    Channel::Rtcp,
    Channel::Control,
    Channel::Directory,
    Channel::Directory,
    Channel::Directory,
    Channel::Unicast,
];

/// Which groups to receive.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Join {
    /// group:port.
    pub media: bool,
    /// group:port+1. If it cannot be had, neither the goodbyes of foreign streams nor a leader's counts are heard, and nothing else is missing.
    pub rtcp: bool,
    /// group:port+2.
    pub control: bool,
    /// The directory of stations. If it cannot be had, no other station is known.
    pub directory: bool,
    /// Unicast to the directory's port, which only one node on a computer receives.
    pub host: bool,
}

impl Join {
    /// All of them: a node.
    pub const ALL: Join = Join {
        media: true,
        rtcp: true,
        control: true,
        directory: true,
        host: true,
    };
    /// No sound.
    pub const CONTROL: Join = Join {
        media: false,
        rtcp: false,
        control: true,
        directory: true,
        host: false,
    };
}

/// What to open.
#[derive(Clone, Debug)]
pub struct SocketConfig {
    /// Multicast group and media port (even; RTCP is +1, control +2).
    pub group: SocketAddr,
    /// The interface to use.
    pub interface: Interface,
    /// The address of `interface` to send from, of the group's family.
    pub source: IpAddr,
    /// Routers that a packet may pass, plus one.
    pub ttl: u32,
    /// What to receive.
    pub join: Join,
}

impl SocketConfig {
    /// Where the receiver of this index listens.
    fn group_of(&self, index: usize) -> SocketAddr {
        match index {
            DIRECTORY => directory_of(self.group),
            _ => SocketAddr::new(
                self.group.ip(),
                self.group.port().wrapping_add(index as u16),
            ),
        }
    }

    /// Everything of `group` on the interface that was chosen.
    pub fn new(group: SocketAddr, choice: &Choice, ttl: u32) -> SocketConfig {
        SocketConfig {
            group,
            interface: choice.interface.clone(),
            source: choice.source,
            ttl,
            join: Join::ALL,
        }
    }
}

/// A socket could not be made.
#[derive(Debug, thiserror::Error)]
pub enum SocketError {
    /// The port is held by a program that does not share it.
    #[error(
        "address in use: another program has exclusive use of {address}; stop that program or choose another --group"
    )]
    InUse {
        /// Group and port.
        address: SocketAddr,
    },
    /// No socket, or an option was refused.
    #[error("cannot open a UDP socket for {address}: {source}")]
    Open {
        /// What for.
        address: SocketAddr,
        /// Why.
        source: io::Error,
    },
    /// The address is not ours (any more), or not allowed.
    #[error("cannot bind a UDP socket to {address}: {source} (see --interface and --group)")]
    Bind {
        /// What to.
        address: SocketAddr,
        /// Why.
        source: io::Error,
    },
    /// The interface cannot do multicast, or is gone.
    #[error(
        "cannot join {group} on {interface}: {source} (does the interface support multicast? see --interface)"
    )]
    Join {
        /// The group.
        group: IpAddr,
        /// The interface.
        interface: String,
        /// Why.
        source: io::Error,
    },
}

impl SocketError {
    /// Whether it may be otherwise in a moment: an IPv6 address is not to be used in its first second, and an interface may be gone
    /// that was there when it was chosen.
    pub fn may_pass(&self) -> bool {
        let (SocketError::Open { source, .. }
        | SocketError::Bind { source, .. }
        | SocketError::Join { source, .. }) = self
        else {
            return false;
        };
        let of_network = [
            ErrorKind::AddrNotAvailable,
            ErrorKind::NetworkDown,
            ErrorKind::NetworkUnreachable,
        ];
        system::is_interface_gone(source) || of_network.contains(&source.kind())
    }
}

/// A datagram; its bytes are in the caller's buffer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Received {
    /// Where it came in.
    pub channel: Channel,
    /// Who sent it. (Our own multicast comes back too: see [`StationSockets::local_addr`].)
    pub from: SocketAddr,
    /// Bytes in the buffer.
    pub len: usize,
    /// It was longer than the buffer or [`MAX_DATAGRAM`], and its end is lost: count it, do not parse it.
    pub truncated: bool,
    /// When the kernel got it.
    pub arrived: Instant,
}

/// The sockets of one node at one station.
#[derive(Debug)]
pub struct StationSockets {
    config: SocketConfig,
    clock: Clock,
    /// Indexed from [`MEDIA`] to [`UNICAST`]. The last is always there.
    ports: [Option<Port>; PORTS],
    local: SocketAddr,
    subnet: Option<(IpAddr, IpAddr)>,
    /// Media, RTCP and control, ready to send to.
    targets: [SockAddr; 3],
    /// `None` where the system cannot wait for several sources as one.
    bundled: Option<waiting::Bundled>,
    /// The port to look at first.
    turn: usize,
    woke_at: Instant,
    /// So often in a row [`StationSockets::is_behind`] was true.
    behind: u32,
    unstamped: u32,
    /// A `rejoin` has begun and not succeeded.
    half_joined: bool,
}

impl StationSockets {
    /// Opens and joins what `config` says. Sends nothing (but the kernel announces the membership by IGMP or MLD).
    pub fn open(config: &SocketConfig) -> Result<StationSockets, SocketError> {
        let clock = Clock::new();
        // A node that returns is another one: it should not be sent what was meant for the one before it.
        let turn = std::process::id() % u32::from(ports::OF_STATION);
        let first = config.group.port().saturating_add(turn as u16);
        let unicast = Port::new(setup::unicast(config, first)?)?;
        let mut sockets = StationSockets {
            local: unicast.address,
            subnet: None,
            ports: [None, None, None, None, None, None, Some(unicast)],
            targets: targets(config),
            config: config.clone(),
            clock,
            bundled: None,
            turn: MEDIA,
            woke_at: clock.now(),
            behind: 0,
            unstamped: 0,
            half_joined: false,
        };
        sockets.open_receivers()?;
        sockets.open_search_ports();
        Ok(sockets)
    }

    /// Our own address: what others see our packets come from, and where we get unicast.
    pub fn local_addr(&self) -> SocketAddr {
        self.local
    }

    /// The interface in use.
    pub fn interface(&self) -> &Interface {
        &self.config.interface
    }

    /// Whether this is the interface in use, and the address that packets come from.
    pub fn is_on(&self, choice: &Choice) -> bool {
        let is_same = self.config.interface.index == choice.interface.index;
        is_same && self.local.ip() == choice.source
    }

    /// Receive buffer in bytes that was got, of the socket that got least; 4 MiB were asked for.
    pub fn receive_buffer_bytes(&self) -> usize {
        let ports = self.ports.iter().flatten();
        ports
            .map(|port| system::receive_buffer_bytes(&port.socket))
            .min()
            .unwrap_or(0)
    }

    /// True if it is time for [`StationSockets::rejoin`]: a socket failed for good, or the last `rejoin` did not succeed. (That the
    /// interface is another one the kernel tells no socket: see `InterfaceWatch`.)
    pub fn needs_rejoin(&self) -> bool {
        let ports_failed = self.ports.iter().flatten().any(Port::has_failed);
        ports_failed || self.half_joined
    }

    /// Sends to group:port.
    pub fn send_media(&self, bytes: &[u8]) -> io::Result<()> {
        self.send(&self.targets[0], bytes)
    }

    /// Sends to group:port+1.
    pub fn send_rtcp(&self, bytes: &[u8]) -> io::Result<()> {
        self.send(&self.targets[1], bytes)
    }

    /// Sends to group:port+2.
    pub fn send_control(&self, bytes: &[u8]) -> io::Result<()> {
        self.send(&self.targets[2], bytes)
    }

    /// Sends to one node, or to another group.
    pub fn send_to(&self, to: SocketAddr, bytes: &[u8]) -> io::Result<()> {
        self.send(&SockAddr::from(scoped(to, &self.config.interface)), bytes)
    }

    /// Sends to somebody who may not exist, from a socket of its own. While the kernel looks for an address, what waits for it counts against
    /// the socket's buffer: enough of that, and no frame could be sent.
    pub fn send_aside(&self, to: SocketAddr, bytes: &[u8]) -> io::Result<()> {
        let socket = setup::udp(self.local)?;
        socket.bind(&at_port(self.local, 0).into())?;
        socket
            .send_to(bytes, &scoped(to, &self.config.interface).into())
            .map(drop)
    }

    /// The next datagram of those that were waiting, taken from the sockets in turn; `None` when all are drained. Give it
    /// [`MAX_DATAGRAM`] bytes.
    pub fn receive(&mut self, buffer: &mut [u8]) -> Option<Received> {
        let limit = buffer.len().min(MAX_DATAGRAM);
        let buffer = &mut buffer[..limit];
        loop {
            let index = (0..PORTS)
                .map(|step| (self.turn + step) % PORTS)
                .find(|&index| self.is_ready(index))?;
            let port = self.ports[index].as_mut()?;
            match port.reader.read(&port.socket, buffer) {
                Read::Datagram {
                    from,
                    to,
                    len,
                    truncated,
                    stamp,
                } => {
                    port.failures = 0;
                    let arrival = self.clock.arrival(stamp, port.read_until);
                    if arrival.stamped {
                        port.read_until = arrival.at;
                    }
                    self.unstamped += u32::from(!arrival.stamped);
                    // All that was waiting has been read; the rest is for the next wait, which will not wait.
                    let drained = arrival.stamped && arrival.at > self.woke_at
                        || stamp.is_none() && arrival.at > self.woke_at + MAX_DRAIN
                        || self.unstamped >= MAX_UNSTAMPED;
                    port.ready = !drained;
                    self.turn = (index + 1) % PORTS;
                    if to.is_some_and(|to| !self.is_destination(index, to)) {
                        continue;
                    }
                    let channel = CHANNELS[index];
                    return Some(Received {
                        channel,
                        from,
                        len,
                        truncated,
                        arrived: arrival.at,
                    });
                }
                Read::Empty => {
                    port.failures = 0;
                    port.ready = false;
                    port.read_until = self.woke_at;
                }
                // Reading has consumed the error (an ICMP of an earlier send, an interface that went down), or not.
                Read::Failed => {
                    port.failures += 1;
                    port.ready = !port.has_failed();
                }
            }
        }
    }

    /// Opens the receivers that are wanted and not there, and joins those that are. One that cannot is closed and does not
    /// keep the other from working; the first error is returned.
    fn open_receivers(&mut self) -> Result<(), SocketError> {
        let SocketConfig {
            interface, join, ..
        } = &self.config;
        let mut result = Ok(());
        for (index, wanted) in [join.media, join.rtcp, join.control, join.directory]
            .into_iter()
            .enumerate()
        {
            let address = self.config.group_of(index);
            let usable = self.ports[index].take().filter(|port| !port.has_failed());
            if !wanted {
                continue;
            }
            let opened = match usable {
                Some(port) => setup::join(&port.socket, address.ip(), interface).map(|()| port),
                None => setup::receiver(address, interface).and_then(Port::new),
            };
            match opened {
                Ok(port) => self.ports[index] = Some(port),
                Err(_) if index == RTCP || index == DIRECTORY => {}
                Err(error) => result = result.and(Err(error)),
            }
        }
        result
    }

    fn is_ready(&self, index: usize) -> bool {
        self.ports[index].as_ref().is_some_and(|port| port.ready)
    }

    fn send(&self, to: &SockAddr, bytes: &[u8]) -> io::Result<()> {
        let Some(port) = &self.ports[UNICAST] else {
            return Err(ErrorKind::NotConnected.into());
        };
        // The first error may be that of an earlier datagram (an ICMP), reported late: it does not concern this one.
        let mut tries = 3;
        loop {
            tries -= 1;
            match port.socket.send_to(bytes, to) {
                Ok(_) => return Ok(()),
                Err(error) if tries > 0 && is_passing(&error) => {}
                Err(error) => return Err(error),
            }
        }
    }
}

fn is_passing(error: &io::Error) -> bool {
    matches!(
        error.kind(),
        ErrorKind::Interrupted | ErrorKind::ConnectionRefused
    )
}

fn targets(config: &SocketConfig) -> [SockAddr; 3] {
    [MEDIA, RTCP, CONTROL].map(|index| scoped(config.group_of(index), &config.interface).into())
}

#[cfg(test)]
mod tests;
