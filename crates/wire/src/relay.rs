//! The Relaying message, which tells standbys about a relay that they may have to take over.
//!
//! The relaying node multicasts it four times a second.

use minicbor::{Decode, Encode};

use super::ids::NodeId;
use super::keys::{Key, Purpose};

/// The length limit of a server's address, including its password, in bytes.
pub const MAX_TARGET_BYTES: usize = 512;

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
    /// The server's address and password, encrypted with [`cipher`].
    #[cbor(n(3), with = "minicbor::bytes")]
    pub target: Vec<u8>,
    /// The relay was stopped on purpose, so no standby should take over.
    #[n(4)]
    pub ends: bool,
}

/// Encrypts or decrypts a relay's target by XOR with BLAKE3's output stream. The nonce is `origin`, a random id, and the datagram's tag
/// authenticates the result. Without a key this only prevents casual reading, since anybody can be a standby of an open station.
pub fn cipher(target: &[u8], origin: NodeId, key: Option<&Key>) -> Vec<u8> {
    let nonce = origin.0.to_be_bytes();
    let secret = key.map_or_else(
        || blake3::hash(&nonce),
        |key| key.tag(Purpose::Relay, &[&nonce]),
    );
    let mut stream = vec![0; target.len()];
    blake3::Hasher::new_keyed(secret.as_bytes())
        .finalize_xof()
        .fill(&mut stream);
    stream
        .iter()
        .zip(target)
        .map(|(key, byte)| key ^ byte)
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn target_decrypts_only_with_the_same_key_and_origin() {
        let (key, other) = (Key::new([1; 32]), Key::new([2; 32]));
        let hidden = cipher(b"source:hackme", NodeId(7), Some(&key));
        let read = [
            (7, Some(&key)),
            (8, Some(&key)),
            (7, Some(&other)),
            (7, None),
        ]
        .map(|(origin, key)| cipher(&hidden, NodeId(origin), key) == b"source:hackme");
        assert_eq!(read, [true, false, false, false]);
    }
}
