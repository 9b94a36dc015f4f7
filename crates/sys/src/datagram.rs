//! Result of one read from a UDP socket: a datagram with its sender and kernel timestamp, nothing, or an error.

use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

/// The outcome of a read.
pub(crate) enum Read {
    /// The first `len` bytes of the buffer; `stamp` is wall time since 1970. `to` is told where the socket may get what is not meant for it.
    Datagram {
        from: SocketAddr,
        to: Option<IpAddr>,
        len: usize,
        truncated: bool,
        stamp: Option<Duration>,
    },
    /// No datagram is waiting.
    Empty,
    /// An error, which reading has consumed if it was a passing one.
    Failed,
}
