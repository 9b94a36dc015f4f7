//! The Relaying message, which tells standbys about a relay that they may have to take over.
//!
//! The relaying node multicasts it four times a second, unless the site has no passphrase.

use minicbor::{Decode, Encode};

use super::ids::NodeId;

/// The length limit of a server's address, including its password, once it is encrypted.
pub const MAX_TARGET_BYTES: usize = 512 + super::keys::NONCE_BYTES;

/// Says that the sender is relaying this station to a server.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Relaying {
    /// The relaying node.
    #[n(0)]
    pub node: NodeId,
    /// A hash that identifies the server and the mount point.
    #[n(1)]
    pub mount: u64,
    /// The node that was started for this relay. It takes precedence over its standbys.
    #[n(2)]
    pub origin: NodeId,
    /// The server's address and password, [encrypted](super::keys::Key::encrypt).
    #[cbor(n(3), with = "minicbor::bytes")]
    pub target: Vec<u8>,
    /// The relay was stopped on purpose, so no standby should take over.
    #[n(4)]
    pub ends: bool,
}
