//! Volume of a room, and the messages that change and report it.

use minicbor::{Decode, Encode};
use serde::{Deserialize, Serialize};

use super::ids::{NodeId, StationId};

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

/// A request to change a room's volume, sent to its node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
pub struct SetVolume {
    /// The station.
    #[n(0)]
    pub station: StationId,
    /// The requesting node.
    #[n(1)]
    pub node: NodeId,
    /// Identifies this command. It is random.
    #[n(2)]
    pub number: u64,
    /// The requested change.
    #[n(3)]
    pub change: VolumeChange,
    /// The room's weight, if all rooms are changed together.
    #[n(4)]
    pub weight: Option<Weight>,
}

/// A change to a volume.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(flat)]
pub enum VolumeChange {
    /// Set it to this percentage.
    #[n(0)]
    To(#[n(0)] u16),
    /// Raise it by this many percentage points, or lower it if negative.
    #[n(1)]
    By(#[n(0)] i16),
    /// Mute the room, or restore its previous volume.
    #[n(2)]
    Mute(#[n(0)] bool),
    /// Set it to this percentage, but keep the room silent until it is unmuted.
    #[n(3)]
    MutedAt(#[n(0)] u16),
}

/// A room's volume report. It answers a volume change, and is also sent to all nodes from time to time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Loudness {
    /// The station.
    #[n(0)]
    pub station: StationId,
    /// The room's node.
    #[n(1)]
    pub node: NodeId,
    /// The command that is answered, if any.
    #[n(2)]
    pub number: Option<u64>,
    /// The room's current volume.
    #[n(3)]
    pub volume: Volume,
    /// The room has audible gaps, or no sound at all.
    #[n(4)]
    pub suffers: bool,
    /// The room's weight, if its volume comes from a change of all rooms.
    #[n(5)]
    pub weight: Option<Weight>,
}

/// A room's weight in the balance between rooms: its volume in per cent when the balance was last set.
///
/// When all rooms are changed together, each [`SetVolume`] has the room's weight, and the room repeats it in every [`Loudness`] until it is
/// changed on its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(transparent)]
pub struct Weight(pub u16);

/// Splits a change for all rooms into one change for each of `volumes`. An absolute volume applies to the loudest room, and the others keep
/// their proportion to it.
pub fn together(volumes: &[Volume], change: VolumeChange) -> Vec<VolumeChange> {
    let loudest = volumes
        .iter()
        .map(|volume| volume.percent)
        .max()
        .unwrap_or_default();
    let share = |percent: u16, to: u16| {
        let percent = u32::from(percent);
        let to = u32::from(to);
        let loudest = u32::from(loudest);
        let share = (percent * to + loudest / 2).checked_div(loudest);
        share.unwrap_or(to).min(MAX_VOLUME.into()) as u16
    };
    let change = |volume: &Volume| match change {
        // A muted room stays muted.
        VolumeChange::To(to) if volume.is_muted && volumes.len() > 1 => {
            VolumeChange::MutedAt(share(volume.percent, to))
        }
        VolumeChange::To(to) => VolumeChange::To(share(volume.percent, to)),
        change => change,
    };
    volumes.iter().map(change).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn group_volume_change_keeps_the_proportions_between_rooms() {
        use VolumeChange::{By, Mute, To};
        let table: [(&[u16], VolumeChange, &[VolumeChange]); 6] = [
            (&[80, 40], To(40), &[To(40), To(20)]),
            (&[80, 40], By(-5), &[By(-5), By(-5)]),
            (&[80, 40], Mute(true), &[Mute(true), Mute(true)]),
            (&[0, 0], To(30), &[To(30), To(30)]),
            (&[80], To(10), &[To(10)]),
            (&[], To(10), &[]),
        ];
        for (percents, change, expected) in table {
            let volume = |&percent| Volume {
                percent,
                is_muted: false,
            };
            let volumes: Vec<Volume> = percents.iter().map(volume).collect();
            assert_eq!(together(&volumes, change), expected, "{percents:?}");
        }
    }
}
