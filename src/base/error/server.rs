//! Errors of servers that cannot start.

use std::net::SocketAddr;

/// The server could not be started.
#[derive(Debug, thiserror::Error)]
pub enum HttpError {
    /// The address cannot be bound.
    #[error("listening for HTTP on {addr}: {source} (see --http and --page)")]
    Bind {
        /// The address.
        addr: SocketAddr,
        /// The operating system's error.
        source: std::io::Error,
    },
}

/// The MPD server could not be started.
#[derive(Debug, thiserror::Error)]
#[error("listening for MPD clients on {addr}: {source} (see --mpd)")]
pub struct MpdError {
    pub(crate) addr: SocketAddr,
    pub(crate) source: std::io::Error,
}
