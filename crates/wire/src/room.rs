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
    /// The room is muted. Unmuting returns it to `percent`.
    pub is_muted: bool,
}

impl Volume {
    /// True if the room is muted or its volume is 0.
    pub fn is_silent(self) -> bool {
        self.is_muted || self.percent == 0
    }
}

/// "Be so loud": to the node in that room.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetVolume {
    /// Of which station.
    pub station: StationId,
    /// Who asks.
    pub node: NodeId,
    /// Identifies this command. It is random, and may carry a [`Weight`].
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
    /// The command that is answered, or else the command with a [`Weight`] that set this volume.
    pub number: Option<u64>,
    /// How loud.
    pub volume: Volume,
    /// Somebody there hears gaps, or nothing.
    pub suffers: bool,
}

/// A room's weight in the balance between rooms: its volume in per cent when the balance was last set.
///
/// When all rooms are changed together, the weight travels in the number of each [`SetVolume`], and the room repeats that number in
/// every [`Loudness`] until it is changed on its own. Released nodes treat the number as opaque, whereas they would warn about a new
/// message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Weight(pub u16);

impl Weight {
    /// The top 24 bits of a number that carries a weight. One random number in 20 million passes for such a number.
    const TAG: u64 = 0xba_1a_ce;

    /// A command number: the tag, 8 bits of weight, and `random`.
    pub fn to_number(self, random: u32) -> u64 {
        Weight::TAG << 40 | u64::from(self.0.min(MAX_VOLUME)) << 32 | u64::from(random)
    }

    /// The weight in a command number, if it carries one.
    pub fn from_number(number: u64) -> Option<Weight> {
        let percent = u16::from((number >> 32) as u8);
        (number >> 40 == Weight::TAG && percent <= MAX_VOLUME).then_some(Weight(percent))
    }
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
    fn only_tagged_numbers_carry_a_weight() {
        assert_eq!(Weight(200).to_number(7), 0xba1a_cec8_0000_0007);
        assert_eq!(
            Weight::from_number(0xba1a_cec8_0000_0007),
            Some(Weight(200))
        );
        for number in [0, 7, u64::MAX, 0xba1a_cec9_0000_0007] {
            assert_eq!(Weight::from_number(number), None, "{number:x}");
        }
    }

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
