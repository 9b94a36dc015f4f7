//! Volume of a room, and the message that reports it to the station.

use minicbor::{Decode, Encode};
use serde::{Deserialize, Serialize};

use super::ids::{NodeId, SpeakerId, StationId};

/// The maximum volume, in per cent. At 100, the sound is unchanged.
pub const MAX_VOLUME: u16 = 200;

/// A room's volume.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Encode, Decode)]
pub struct Volume {
    /// 0 to [`MAX_VOLUME`].
    #[n(0)]
    pub percent: u16,
    /// The room is muted. Unmuting returns it to `percent`.
    #[n(1)]
    pub is_muted: bool,
}

impl Volume {
    /// True if the room is muted or its volume is 0.
    pub fn is_silent(self) -> bool {
        self.is_muted || self.percent == 0
    }
}

/// A change to a volume.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum VolumeChange {
    /// Set it to this percentage.
    To(u16),
    /// Raise it by this many percentage points, or lower it if negative.
    By(i16),
    /// Mute the room, or restore its previous volume.
    Mute(bool),
    /// Set it to this percentage, but keep the room silent until it is unmuted.
    MutedAt(u16),
}

/// A room's volume report. It is sent to all nodes after each change, and from time to time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Loudness {
    /// The station.
    #[n(0)]
    pub station: StationId,
    /// The room's node.
    #[n(1)]
    pub node: NodeId,
    /// The id by which the site knows its loudspeaker.
    #[n(2)]
    pub speaker: Option<SpeakerId>,
    /// The room's current volume.
    #[n(3)]
    pub volume: Volume,
    /// The room has audible gaps, or no sound at all.
    #[n(4)]
    pub suffers: bool,
}
