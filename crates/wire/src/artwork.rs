//! Artwork, replicated as an [asset](super::asset::Asset) of its own.
//!
//! The picture is split into packets, which are copied and stored like frames. Its id is a hash of the picture, so a node holds an album's
//! artwork once, however many of its songs are in the queue.
//! Playback never waits for a picture: a song whose artwork is lost plays like any other.

use std::num::NonZeroU16;
use std::slice::Chunks;

use minicbor::{Decode, Encode};
use serde::{Deserialize, Serialize};

use crate::TrackId;
use crate::media::MAX_PAYLOAD_BYTES;

/// The largest picture that is sent with a song, in bytes.
pub const MAX_ARTWORK_BYTES: usize = 1 << 20;
/// The maximum number of packets in a picture.
const MAX_PACKETS: u16 = MAX_ARTWORK_BYTES.div_ceil(MAX_PAYLOAD_BYTES) as u16;

/// A reference to a song's artwork: its id and its number of packets.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Encode, Decode)]
pub struct ArtworkRef {
    /// The id under which its packets are stored, which is the first half of the picture's BLAKE3 hash.
    #[n(0)]
    pub id: TrackId,
    #[n(1)]
    packets: NonZeroU16,
}

impl ArtworkRef {
    /// The reference to `picture`; `None` if that is empty or too large.
    pub fn of(picture: &[u8]) -> Option<ArtworkRef> {
        let packets = packets(picture).len().try_into().ok();
        let packets = packets.and_then(NonZeroU16::new)?;
        let mut id = TrackId([0; 16]);
        id.0.copy_from_slice(&blake3::hash(picture).as_bytes()[..16]);
        Some(ArtworkRef { id, packets }).filter(ArtworkRef::is_possible)
    }

    /// Whether the packet count is within the limit. A value from the network may not be.
    pub fn is_possible(&self) -> bool {
        self.packets.get() <= MAX_PACKETS
    }

    /// The number of its packets.
    pub fn packet_count(&self) -> u64 {
        self.packets.get().into()
    }
}

/// The packets of a picture, in order.
pub fn packets(picture: &[u8]) -> Chunks<'_, u8> {
    picture.chunks(MAX_PAYLOAD_BYTES)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn artwork_is_identified_by_its_bytes_and_its_packet_count_follows_its_size() {
        let packets =
            |bytes: usize| ArtworkRef::of(&vec![7; bytes]).map(|artwork| artwork.packets.get());
        assert_eq!(
            [0, 1, 1_275, 1_276].map(packets),
            [None, Some(1), Some(1), Some(2)]
        );
        assert_eq!(packets(MAX_ARTWORK_BYTES), Some(MAX_PACKETS));
        assert_eq!(
            [1, 99].map(|more| packets(MAX_ARTWORK_BYTES + 1_275 * more)),
            [None; 2]
        );
        assert_eq!(ArtworkRef::of(b"one"), ArtworkRef::of(b"one"));
        assert_ne!(ArtworkRef::of(b"one"), ArtworkRef::of(b"two"));
    }
}
