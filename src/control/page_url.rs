//! The address of a node's web page, as clients are given it.

use std::net::SocketAddr;

/// The address of the page at a node; none if it has no port for others, or one that only means something on this machine.
pub(crate) fn page(at: SocketAddr) -> Option<String> {
    let is_local = matches!(at, SocketAddr::V6(at) if at.scope_id() != 0);
    (at.port() != 0 && !is_local).then(|| format!("http://{at}/"))
}
