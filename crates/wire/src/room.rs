//! Volume of a room, and the messages that change and report it.

use serde::{Deserialize, Serialize};

use super::ids::{NodeId, StationId};

/// The loudest, in per cent; 100 leaves the sound as it is.
pub const MAX_VOLUME: u16 = 200;

/// How loud a node is heard.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Volume {
    /// 0 to [`MAX_VOLUME`].
    pub percent: u16,
    /// It is silent, and as loud as before when it is not any more.
    pub is_muted: bool,
}

/// "Be so loud": to the node in that room.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetVolume {
    /// Of which station.
    pub station: StationId,
    /// Who asks.
    pub node: NodeId,
    /// Names this command; drawn at random.
    pub number: u64,
    /// What is to be done.
    pub change: VolumeChange,
}

/// What is to be done with a volume.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum VolumeChange {
    /// So many per cent.
    To(u16),
    /// So many more, or less.
    By(i16),
    /// Silent, or as loud as before.
    Mute(bool),
    /// So many per cent, and silent until it is unmuted.
    MutedAt(u16),
}

/// "It is so loud here": the answer, and what everybody is told now and then.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Loudness {
    /// Of which station.
    pub station: StationId,
    /// Where.
    pub node: NodeId,
    /// That of the command that is answered.
    pub number: Option<u64>,
    /// How loud.
    pub volume: Volume,
    /// Somebody there hears gaps, or nothing.
    pub suffers: bool,
}

/// A room's place in the balance between rooms, which its volume alone does not show after all rooms were turned down.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Balance {
    /// The station.
    pub station: StationId,
    /// The sender: the node that changed all rooms, or the room itself.
    pub node: NodeId,
    /// The room.
    pub room: NodeId,
    /// The room's volume after the change. The weight holds until the room reports another volume.
    pub percent: u16,
    /// The room's volume in per cent when the balance was last set.
    pub weight: u16,
}

/// What each of several rooms is asked for, if all together are to be so loud. They keep their proportions: the loudest one is the measure.
pub fn together(volumes: &[Volume], change: VolumeChange) -> Vec<VolumeChange> {
    let loudest = volumes
        .iter()
        .map(|volume| volume.percent)
        .max()
        .unwrap_or_default();
    let share = |percent: u16, to: u16| {
        let (percent, to, loudest) = (u32::from(percent), u32::from(to), u32::from(loudest));
        let share = (percent * to + loudest / 2).checked_div(loudest);
        share.unwrap_or(to).min(MAX_VOLUME.into()) as u16
    };
    let change = |volume: &Volume| match change {
        // What is muted stays so.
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
    fn rooms_that_are_turned_together_keep_their_proportions() {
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
