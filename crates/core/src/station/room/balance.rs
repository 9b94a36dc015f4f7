//! The balance between rooms, kept across changes of all rooms together.
//!
//! Volumes are whole percentages between 0 and a room's maximum, so rounding and clamping lose the balance near either end. Each room
//! therefore has a weight: its volume when the balance was last set. Changing all rooms derives the volumes from the weights, which stay
//! unchanged. Changing one room makes the current volumes the new balance.

use std::collections::BTreeMap;

use crate::station::roster::MAX_NODES;
use lanradio_wire::NodeId;
use lanradio_wire::room::{MAX_VOLUME, Volume, VolumeChange, Weight};

/// The number of rooms at which absent ones are forgotten: twice the largest station.
const MAX_ROOMS: usize = 2 * MAX_NODES;

/// A change of one room's volume, alone or as its part of a change of all rooms.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RoomCommand {
    /// The room.
    pub room: NodeId,
    /// The number to send the command under.
    pub number: u64,
    /// The change.
    pub change: VolumeChange,
    /// The room's weight, if the change keeps the balance.
    pub weight: Option<Weight>,
}

/// What one node knows of the balance.
#[derive(Debug, Default)]
pub(crate) struct Weights {
    rooms: BTreeMap<NodeId, Level>,
    /// The largest weight when all rooms were turned to 0. If that room leaves before they are turned up again, the others must not rise to
    /// its level.
    heaviest_at_zero: u16,
}

#[derive(Clone, Copy, Debug)]
struct Level {
    percent: u16,
    /// The weight from a change of all rooms, or else the last volume above 0. The latter preserves the balance when the rooms are
    /// turned down one by one.
    weight: Option<u16>,
    set_by: SetBy,
}

/// Where a room's volume comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum SetBy {
    /// The room had it when it was first heard.
    Start,
    AllRooms,
    OwnChange,
}

impl Weights {
    /// Records a room's volume. `weight` is set if the volume comes from a change of all rooms.
    pub(crate) fn handle_volume(&mut self, room: NodeId, percent: u16, weight: Option<Weight>) {
        if let Some(Weight(weight)) = weight {
            self.heaviest_at_zero = match percent {
                0 => self.heaviest_at_zero.max(weight),
                _ => 0,
            };
            return self.set_scaled(room, percent, weight);
        }
        let known = self.rooms.get(&room);
        if known.is_some_and(|known| known.percent == percent) {
            return;
        }
        let level = Level {
            percent,
            weight: (percent > 0)
                .then_some(percent)
                .or(known.and_then(|known| known.weight)),
            set_by: known.map_or(SetBy::Start, |_| SetBy::OwnChange),
        };
        self.rooms.insert(room, level);
    }

    fn set_scaled(&mut self, room: NodeId, percent: u16, weight: u16) {
        let level = Level {
            percent,
            weight: Some(weight),
            set_by: SetBy::AllRooms,
        };
        self.rooms.insert(room, level);
    }

    /// Forgets rooms that have left, once there are too many.
    pub(super) fn prune(&mut self, is_present: impl Fn(NodeId) -> bool) {
        if self.rooms.len() >= MAX_ROOMS {
            self.rooms.retain(|room, _| is_present(*room));
        }
    }

    /// The commands that apply `change` to the loudest of `rooms` and keep the others in proportion. Muted rooms stay muted.
    pub(crate) fn plan(
        &mut self,
        number: u64,
        rooms: &[(NodeId, Volume)],
        change: VolumeChange,
    ) -> Vec<RoomCommand> {
        // The same `number` gives the same commands, so a repeated request runs once in each room.
        let number_for = |room: NodeId| number.wrapping_add(room.0);
        let weights = self.of(rooms);
        let mut heaviest = weights.iter().copied().max().unwrap_or_default();
        if heaviest > 0 && rooms.iter().all(|(_, volume)| volume.percent == 0) {
            heaviest = heaviest.max(self.heaviest_at_zero);
        }
        let level = match change {
            _ if rooms.len() < 2 => None,
            VolumeChange::Mute(_) => None,
            VolumeChange::To(level) | VolumeChange::MutedAt(level) => Some(level),
            VolumeChange::By(step) => {
                let level = current_level(rooms, &weights, heaviest);
                Some(level.saturating_add_signed(step))
            }
        };
        let Some(level) = level else {
            let unscaled = |&(room, _): &(NodeId, Volume)| RoomCommand {
                room,
                number: number_for(room),
                change,
                weight: None,
            };
            return rooms.iter().map(unscaled).collect();
        };
        let mut commands = Vec::new();
        for (&(room, volume), weight) in rooms.iter().zip(weights) {
            let percent = scale(weight, heaviest, level.min(MAX_VOLUME));
            let change = if volume.is_muted || matches!(change, VolumeChange::MutedAt(_)) {
                VolumeChange::MutedAt(percent)
            } else {
                VolumeChange::To(percent)
            };
            // A room that never answers must not look as if it had been changed on its own.
            self.set_scaled(room, volume.percent, weight);
            commands.push(RoomCommand {
                room,
                number: number_for(room),
                change,
                weight: Some(Weight(weight)),
            });
        }
        commands
    }

    /// The weight of each room.
    fn of(&self, rooms: &[(NodeId, Volume)]) -> Vec<u16> {
        let percents = rooms.iter().map(|(_, volume)| volume.percent);
        let set_by = |room| {
            self.rooms
                .get(room)
                .map_or(SetBy::Start, |level| level.set_by)
        };
        let all_scaled = rooms
            .iter()
            .all(|(room, _)| set_by(room) == SetBy::AllRooms);
        let all_at_zero = percents.clone().all(|percent| percent == 0);
        // A room that joins after all rooms were turned to 0 says nothing about their balance.
        let only_newcomers_play = rooms.iter().all(|(room, volume)| match set_by(room) {
            SetBy::Start => true,
            SetBy::AllRooms => volume.percent == 0,
            SetBy::OwnChange => false,
        }) && rooms
            .iter()
            .any(|(room, _)| set_by(room) == SetBy::AllRooms);
        if !(all_scaled || all_at_zero || only_newcomers_play) {
            return percents.collect();
        }
        let known = rooms.iter().map(|(room, _)| self.rooms.get(room)?.weight);
        // A room that started at 0 has no weight; too quiet is the safer guess.
        let lightest = known.clone().flatten().filter(|weight| *weight > 0).min();
        known
            .map(|weight| weight.or(lightest).unwrap_or(0))
            .collect()
    }
}

/// The volume of a room when the heaviest one is at `level`. Without any weight, all rooms are equal.
fn scale(weight: u16, heaviest: u16, level: u16) -> u16 {
    let (weight, heaviest) = (u32::from(weight), u32::from(heaviest));
    let percent = (weight * u32::from(level) + heaviest / 2).checked_div(heaviest);
    percent.map_or(level, |percent| percent as u16)
}

/// The lowest level that is consistent with every room's volume. This is the heaviest room's volume, unless its own maximum limits it.
fn current_level(rooms: &[(NodeId, Volume)], weights: &[u16], heaviest: u16) -> u16 {
    let explains = |level: &u16| {
        let mut rooms = rooms.iter().zip(weights);
        rooms.all(|((_, volume), weight)| scale(*weight, heaviest, *level) >= volume.percent)
    };
    let loudest = rooms.iter().map(|(_, volume)| volume.percent).max();
    (0..=MAX_VOLUME).find(explains).or(loudest).unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;
    use VolumeChange::To;

    #[test]
    fn quiet_room_stays_quiet_if_the_loud_one_restarts_during_the_silence() {
        let (hall, bedroom, restarted) = (NodeId(1), NodeId(2), NodeId(3));
        let mut weights = Weights::default();
        weights.handle_volume(hall, 0, Some(Weight(90)));
        weights.handle_volume(bedroom, 0, Some(Weight(10)));
        weights.handle_volume(restarted, 0, None);
        let silent = Volume {
            percent: 0,
            is_muted: false,
        };
        let commands = weights.plan(1, &[(bedroom, silent), (restarted, silent)], To(90));
        assert_eq!(
            Vec::from_iter(commands.iter().map(|command| command.change)),
            [To(10), To(10)]
        );
    }
}
