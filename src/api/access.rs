//! Clients, their roles, and the permissions that requests need.

use std::net::{IpAddr, SocketAddr};

use serde::Serialize;

/// The client that makes a request.
#[derive(Clone, Copy, Debug)]
pub struct Caller {
    /// The address from which the request came, which may be a proxy's.
    pub addr: SocketAddr,
    /// The client has authenticated, so its address does not matter.
    pub has_key: bool,
    /// The client has passed as staff at an earlier step of the same HTTP request.
    pub was_staff: bool,
    /// If the request says that it was forwarded: the address of the proxy's client, or of the proxy if that is all that is certain.
    pub forwarded_for: Option<IpAddr>,
}

impl Caller {
    /// The address by which the client may be recognised as one of the site's computers. A forwarded request has none.
    pub fn computer(self) -> Option<IpAddr> {
        self.forwarded_for.is_none().then_some(self.addr.ip())
    }

    /// The address that tells this client from others. It never adds a right.
    pub fn device(self) -> IpAddr {
        self.forwarded_for.unwrap_or(self.addr.ip())
    }
}

/// The network from which a request came.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "lowercase")]
pub enum ClientNetwork {
    /// This computer, its containers, or the network that it plays on.
    Local,
    /// One of the site's guest networks, even if this computer is on it too.
    Guest,
    /// Any other network.
    Other,
}

/// What a client may do.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema), schemars(rename = "ClientRole"))]
#[serde(rename_all = "lowercase")]
pub enum Role {
    /// Everything.
    Staff,
    /// Search, wish for songs and upload them.
    Guest,
    /// At most read.
    Viewer,
}

/// The permission that a request needs. The station's own computers, and clients that have authenticated, have all of them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Permission {
    /// Every client that the servers admit has it.
    Read,
    /// Guests and staff have it.
    AddSongs,
    /// Staff have it.
    Control,
    /// Staff have it if their computer has lately asked who is on air, as `lanradio stop` does.
    Stop,
    /// Only the station's nodes have it.
    Propose,
}

/// How far a request reaches.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scope {
    /// The node answers it alone, and trusts only the computers of its own station.
    Station,
    /// It may wait for other nodes. Without a passphrase, every computer that runs a node of the site may make it.
    Site,
}
