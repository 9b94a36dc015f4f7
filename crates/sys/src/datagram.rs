//! Result of one read from a UDP socket: a datagram with its sender and kernel timestamp, nothing, or an error.

use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

/// The outcome of a read.
pub(crate) enum Read {
    /// A datagram in the first `len` bytes of the buffer. `stamp` is wall time since 1970. `to` is its destination address, which is set
    /// only on systems where a socket also receives datagrams for other addresses.
    Datagram {
        from: SocketAddr,
        to: Option<IpAddr>,
        len: usize,
        truncated: bool,
        stamp: Option<Duration>,
    },
    /// No datagram is waiting.
    Empty,
    /// The read failed. If the error was transient, the read has cleared it.
    Failed,
}
