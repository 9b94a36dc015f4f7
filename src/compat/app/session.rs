//! The network settings of a command.

use std::net::SocketAddr;
use std::path::PathBuf;

use crate::network::transport::NetworkConfig;

/// The settings that every command accepts.
#[derive(Clone, Debug)]
pub struct CommonConfig {
    /// Multicast group and media port.
    pub group: SocketAddr,
    /// The interface's name or address. `None` selects it by route.
    pub interface: Option<String>,
    /// How many routers a packet may cross.
    pub ttl: u8,
    /// This node's name. `None` selects the host name.
    pub name: Option<String>,
    /// The path of the event log.
    pub events: Option<PathBuf>,
    /// The address of the node API. `None` selects this node's own address, on one of the nodes' ports.
    pub http: Option<SocketAddr>,
    /// How many nodes must agree on a leader, if this node founds the station. `None` means 1.
    pub quorum: Option<u16>,
}

impl CommonConfig {
    pub(super) fn network(&self) -> NetworkConfig {
        NetworkConfig {
            group: self.group,
            interface: self.interface.clone(),
            ttl: self.ttl,
            name: self.name.clone(),
            events: self.events.clone(),
            http: self.http,
            quorum: self.quorum,
            peers: Vec::new(),
        }
    }
}
