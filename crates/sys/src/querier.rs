//! Detection of an IGMP or MLD querier on the network.
//!
//! Listening for queries requires root.

use std::io::{self, Read};
use std::net::IpAddr;

use socket2::{Domain, Protocol, Socket, Type};

use super::interface::Interface;
use super::system::sockets::only_on;

const IGMP: i32 = 2;
const IGMP_QUERY: u8 = 0x11;
const MLD_QUERY: u8 = 130;
/// The maximum number of packets read in one call.
const MAX_READS: usize = 256;

/// Listens for queries.
#[derive(Debug)]
pub struct QueryWatch {
    socket: Socket,
    is_ipv4: bool,
    has_heard: bool,
}

impl QueryWatch {
    /// Starts listening on `interface`, for the IP version of `group`.
    ///
    /// # Errors
    /// If this user may not open raw sockets, or the system does not support them.
    pub fn open(group: IpAddr, interface: &Interface) -> io::Result<QueryWatch> {
        let socket = match group {
            IpAddr::V4(_) => Socket::new(Domain::IPV4, Type::RAW, Some(IGMP.into())),
            IpAddr::V6(_) => Socket::new(Domain::IPV6, Type::RAW, Some(Protocol::ICMPV6)),
        }?;
        socket.set_nonblocking(true)?;
        only_on(&socket, interface)?;
        Ok(QueryWatch {
            socket,
            is_ipv4: group.is_ipv4(),
            has_heard: false,
        })
    }

    /// Whether a query has arrived since the watch was opened.
    pub fn has_heard(&mut self) -> bool {
        for _ in 0..MAX_READS {
            let mut head = [0; 64];
            if self.socket.read(&mut head).is_err() {
                break;
            }
            // A raw IPv4 socket also delivers the IP header.
            self.has_heard |= if self.is_ipv4 {
                head[usize::from(head[0] & 0x0f) * 4] == IGMP_QUERY
            } else {
                head[0] == MLD_QUERY
            };
        }
        self.has_heard
    }
}
