//! The UDP sockets of a node.
//!
//! The media (group:port), RTCP (group:port+1), control (group:port+2) and station directory sockets only receive. One unicast socket sends
//! everything and identifies the node; [`ports`] chooses its port. Two more sockets receive the directory by broadcast and unicast.
//!
//! One thread owns all sockets and drains them before it acts (`docs/contributing/architecture.md`). They are drained in turn, so that a flood of media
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

/// The size limit of a received datagram, in bytes. All of ours are shorter, because they fit in an Ethernet frame.
pub const MAX_DATAGRAM: usize = 1_600;
/// The limit of unstamped datagrams in one drain, which timestamps cannot end. No receive buffer holds this many in practice.
const MAX_UNSTAMPED: u32 = 65_536;
/// The time limit of a drain on systems without timestamps.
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
    /// Receive media, at group:port.
    pub media: bool,
    /// Receive RTCP, at group:port+1. If that fails, only the goodbyes of foreign streams and the leader's packet counts are missed.
    pub rtcp: bool,
    /// Receive control messages, at group:port+2.
    pub control: bool,
    /// Receive the station directory. If that fails, no other stations are discovered.
    pub directory: bool,
    /// Receive unicast to the directory's port, which reaches only one node on a computer.
    pub host: bool,
}

impl Join {
    /// Everything, as a node needs.
    pub const ALL: Join = Join {
        media: true,
        rtcp: true,
        control: true,
        directory: true,
        host: true,
    };
    /// Only control messages and the directory.
    pub const CONTROL: Join = Join {
        media: false,
        rtcp: false,
        control: true,
        directory: true,
        host: false,
    };
}

/// The configuration of a node's sockets.
#[derive(Clone, Debug)]
pub struct SocketConfig {
    /// Multicast group and media port (even; RTCP is +1, control +2).
    pub group: SocketAddr,
    /// The interface to use.
    pub interface: Interface,
    /// The address of `interface` to send from, of the group's family.
    pub source: IpAddr,
    /// The multicast TTL, which is one more than the number of routers that a packet may pass.
    pub ttl: u32,
    /// What to receive.
    pub join: Join,
}

impl SocketConfig {
    /// The group address and port of the receiver with this index.
    fn group_of(&self, index: usize) -> SocketAddr {
        match index {
            DIRECTORY => directory_of(self.group),
            _ => SocketAddr::new(
                self.group.ip(),
                self.group.port().wrapping_add(index as u16),
            ),
        }
    }

    /// A configuration that receives everything of `group` on the chosen interface.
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

/// A socket could not be set up.
#[derive(Debug, thiserror::Error)]
pub enum SocketError {
    /// The port is held by a program that does not share it.
    #[error(
        "address in use: another program has exclusive use of {address}; stop that program or choose another --group"
    )]
    InUse {
        /// The group and port.
        address: SocketAddr,
    },
    /// The socket could not be created, or an option was refused.
    #[error("cannot open a UDP socket for {address}: {source}")]
    Open {
        /// The address that the socket was meant for.
        address: SocketAddr,
        /// The system's error.
        source: io::Error,
    },
    /// The address does not belong to this computer, or binding to it is not permitted.
    #[error("cannot bind a UDP socket to {address}: {source} (see --interface and --group)")]
    Bind {
        /// The address that could not be bound.
        address: SocketAddr,
        /// The system's error.
        source: io::Error,
    },
    /// The interface does not support multicast, or is gone.
    #[error(
        "cannot join {group} on {interface}: {source} (does the interface support multicast? see --interface)"
    )]
    Join {
        /// The multicast group.
        group: IpAddr,
        /// The interface's name.
        interface: String,
        /// The system's error.
        source: io::Error,
    },
}

impl SocketError {
    /// Whether the error may be transient. A new IPv6 address is unusable for its first second, and an interface may disappear after it was
    /// chosen.
    pub fn may_pass(&self) -> bool {
        let (SocketError::Open { source, .. }
        | SocketError::Bind { source, .. }
        | SocketError::Join { source, .. }) = self
        else {
            return false;
        };
        let network_errors = [
            ErrorKind::AddrNotAvailable,
            ErrorKind::NetworkDown,
            ErrorKind::NetworkUnreachable,
        ];
        system::is_interface_gone(source) || network_errors.contains(&source.kind())
    }
}

/// A received datagram, whose bytes are in the caller's buffer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Received {
    /// The channel on which it arrived.
    pub channel: Channel,
    /// The sender. Our own multicast is looped back too; see [`StationSockets::local_addr`].
    pub from: SocketAddr,
    /// The number of bytes in the buffer.
    pub len: usize,
    /// Whether it was longer than the buffer or [`MAX_DATAGRAM`]. Such a datagram must be counted, but not parsed.
    pub truncated: bool,
    /// When the kernel received it.
    pub arrived: Instant,
}

/// The sockets of one node at one station.
#[derive(Debug)]
pub struct StationSockets {
    config: SocketConfig,
    clock: Clock,
    /// Indexed from [`MEDIA`] to [`UNICAST`]. The unicast port is always present.
    ports: [Option<Port>; PORTS],
    local: SocketAddr,
    subnet: Option<(IpAddr, IpAddr)>,
    /// The destination addresses for media, RTCP and control.
    targets: [SockAddr; 3],
    /// `None` where the system cannot wait for several sources as one.
    bundled: Option<waiting::Bundled>,
    /// The index of the port to read first.
    turn: usize,
    woke_at: Instant,
    /// How many times in a row [`StationSockets::is_behind`] has returned true.
    behind: u32,
    unstamped: u32,
    /// A `rejoin` has started but not succeeded.
    half_joined: bool,
}

impl StationSockets {
    /// Opens the sockets and joins the groups in `config`. It sends nothing, but the kernel announces the membership by IGMP or MLD.
    pub fn open(config: &SocketConfig) -> Result<StationSockets, SocketError> {
        let clock = Clock::new();
        // Vary the port, because a restarted node is a new node and should not receive what was meant for its predecessor.
        let offset = std::process::id() % u32::from(ports::OF_STATION);
        let first = config.group.port().saturating_add(offset as u16);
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

    /// This node's address, which is the source of its packets and receives its unicast.
    pub fn local_addr(&self) -> SocketAddr {
        self.local
    }

    /// The interface in use.
    pub fn interface(&self) -> &Interface {
        &self.config.interface
    }

    /// Whether the sockets use the interface and source address of `choice`.
    pub fn is_on(&self, choice: &Choice) -> bool {
        let is_same = self.config.interface.index == choice.interface.index;
        is_same && self.local.ip() == choice.source
    }

    /// The smallest receive buffer that any socket was granted, in bytes. Each asks for 4 MiB.
    pub fn receive_buffer_bytes(&self) -> usize {
        let ports = self.ports.iter().flatten();
        ports
            .map(|port| system::receive_buffer_bytes(&port.socket))
            .min()
            .unwrap_or(0)
    }

    /// Whether [`StationSockets::rejoin`] is needed, because a socket has failed permanently or the last `rejoin` did not succeed. Sockets
    /// do not notice a change of interface; `InterfaceWatch` detects that.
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

    /// Sends from a temporary socket to a host that may not exist. While the kernel resolves an address, the packets that wait for it count
    /// against the socket's send buffer. On the main socket, enough of them would block the frames.
    pub fn send_aside(&self, to: SocketAddr, bytes: &[u8]) -> io::Result<()> {
        let socket = setup::udp(self.local)?;
        socket.bind(&at_port(self.local, 0).into())?;
        socket
            .send_to(bytes, &scoped(to, &self.config.interface).into())
            .map(drop)
    }

    /// Returns the next waiting datagram, reading the sockets in turn; `None` when all are drained. `buffer` should hold [`MAX_DATAGRAM`]
    /// bytes.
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
                    // The drain ends once the backlog has been read. Later datagrams make the next wait return at once.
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
                // The read may have cleared the error (an ICMP reply to an earlier send, or an interface that went down), so retry up to a
                // limit.
                Read::Failed => {
                    port.failures += 1;
                    port.ready = !port.has_failed();
                }
            }
        }
    }

    /// Opens the wanted receivers that are missing, and rejoins their groups on those that exist. A receiver that fails is closed without
    /// affecting the others, and the first error is returned.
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
        // An error may be a late ICMP report about an earlier datagram, so retry.
        let mut tries = 3;
        loop {
            tries -= 1;
            match port.socket.send_to(bytes, to) {
                Ok(_) => return Ok(()),
                Err(error) if tries > 0 && is_transient(&error) => {}
                Err(error) => return Err(error),
            }
        }
    }
}

fn is_transient(error: &io::Error) -> bool {
    matches!(
        error.kind(),
        ErrorKind::Interrupted | ErrorKind::ConnectionRefused
    )
}

fn targets(config: &SocketConfig) -> [SockAddr; 3] {
    [MEDIA, RTCP, CONTROL].map(|index| scoped(config.group_of(index), &config.interface).into())
}

/// Describes a failure to send, with a hint if the system may have withheld a permission.
pub fn describe_send_error(error: &io::Error) -> String {
    with_hint(error, crate::system::sockets::PERMISSION_HINT)
}

fn with_hint(error: &io::Error, hint: Option<&str>) -> String {
    match hint {
        Some(hint) if error.kind() == io::ErrorKind::HostUnreachable => format!("{error} ({hint})"),
        _ => error.to_string(),
    }
}

#[cfg(test)]
mod tests;
