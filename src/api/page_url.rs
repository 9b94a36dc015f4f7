//! The address of a node's web page, as clients are given it.

use std::net::SocketAddr;

/// The URL of the web page at `at`; none if the port is 0, or the address has a scope id, which is valid only on this machine.
pub(crate) fn page(at: SocketAddr) -> Option<String> {
    let is_local = matches!(at, SocketAddr::V6(at) if at.scope_id() != 0);
    (at.port() != 0 && !is_local).then(|| format!("http://{at}/"))
}
