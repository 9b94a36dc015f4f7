//! The kinds of packet sequence that nodes store and copy, and their addresses on the wire.
//!
//! The released node API addresses everything as a track id and a frame number. Joints and artwork therefore travel under reserved frame
//! numbers, and joints under the inverted id of their track. The rest of the program uses [`Asset`] and counts packets from 0.

use minicbor::{Decode, Encode};
use serde::{Deserialize, Serialize};

use crate::TrackId;
use crate::apart::{BEGINNING, ENDING, LAP, pieces_of};
use crate::artwork::ARTWORK;

/// A sequence of packets.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, Encode, Decode,
)]
#[cbor(flat)]
pub enum Asset {
    /// One encoding of a song or an announcement.
    #[n(0)]
    Audio(#[n(0)] TrackId),
    /// A few extra frames of that encoding; see [`apart`](crate::apart).
    #[n(1)]
    Joint(#[n(0)] TrackId, #[n(1)] Joint),
    /// A picture, named by its hash.
    #[n(2)]
    Artwork(#[n(0)] TrackId),
}

/// The frames that let an encoding play without the neighbour that it was encoded with.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, Encode, Decode,
)]
#[cbor(index_only)]
pub enum Joint {
    /// Follows the last frame.
    #[n(0)]
    Ending,
    /// Replaces the first frames.
    #[n(1)]
    Beginning,
    /// Follows the last song of a loop, and replaces the first frames of the loop's first song.
    #[n(2)]
    Lap,
}

impl Asset {
    /// The asset and the packet number at a wire address.
    pub fn at(track: TrackId, k: u64) -> (Asset, u64) {
        let joint = |joint| Asset::Joint(pieces_of(track), joint);
        match k {
            ..ENDING => (Asset::Audio(track), k),
            ENDING..BEGINNING => (joint(Joint::Ending), k - ENDING),
            BEGINNING..LAP => (joint(Joint::Beginning), k - BEGINNING),
            LAP..ARTWORK => (joint(Joint::Lap), k - LAP),
            ARTWORK.. => (Asset::Artwork(track), k - ARTWORK),
        }
    }

    /// The wire address of packet `k`.
    pub fn address(self, k: u64) -> (TrackId, u64) {
        let (track, first) = match self {
            Asset::Audio(track) => (track, 0),
            Asset::Joint(track, Joint::Ending) => (pieces_of(track), ENDING),
            Asset::Joint(track, Joint::Beginning) => (pieces_of(track), BEGINNING),
            Asset::Joint(track, Joint::Lap) => (pieces_of(track), LAP),
            Asset::Artwork(picture) => (picture, ARTWORK),
        };
        (track, first.saturating_add(k))
    }

    /// The id of the encoding or picture.
    pub fn id(self) -> TrackId {
        let (Asset::Audio(id) | Asset::Joint(id, _) | Asset::Artwork(id)) = self;
        id
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn assets_have_their_released_addresses() {
        let (id, inverted) = (TrackId([0x0f; 16]), TrackId([0xf0; 16]));
        for (asset, address) in [
            (Asset::Audio(id), (id, 7)),
            (Asset::Joint(id, Joint::Ending), (inverted, 2_000_000_007)),
            (
                Asset::Joint(id, Joint::Beginning),
                (inverted, 2_000_001_007),
            ),
            (Asset::Joint(id, Joint::Lap), (inverted, 2_000_002_007)),
            (Asset::Artwork(id), (id, 2_000_003_007)),
        ] {
            assert_eq!(asset.address(7), address);
            assert_eq!(Asset::at(address.0, address.1), (asset, 7));
        }
    }
}
