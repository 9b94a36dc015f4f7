//! The kinds of packet sequence that nodes store and copy. Each counts its packets from 0.

use minicbor::{Decode, Encode};
use serde::{Deserialize, Serialize};

use crate::TrackId;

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
    /// The asset with this id and this [kind](Asset::kind); `None` if there is no such kind.
    pub fn of_kind(id: TrackId, kind: u8) -> Option<Asset> {
        match kind {
            0 => Some(Asset::Audio(id)),
            1 => Some(Asset::Joint(id, Joint::Ending)),
            2 => Some(Asset::Joint(id, Joint::Beginning)),
            3 => Some(Asset::Joint(id, Joint::Lap)),
            4 => Some(Asset::Artwork(id)),
            _ => None,
        }
    }

    /// The number that names the asset together with its id, in a block and in a request for blocks.
    pub fn kind(self) -> u8 {
        match self {
            Asset::Audio(_) => 0,
            Asset::Joint(_, Joint::Ending) => 1,
            Asset::Joint(_, Joint::Beginning) => 2,
            Asset::Joint(_, Joint::Lap) => 3,
            Asset::Artwork(_) => 4,
        }
    }

    /// The id of the encoding or picture.
    pub fn id(self) -> TrackId {
        let (Asset::Audio(id) | Asset::Joint(id, _) | Asset::Artwork(id)) = self;
        id
    }
}
