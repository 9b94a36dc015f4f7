//! The balance between rooms, kept across changes of all rooms together.
//!
//! Volumes are whole percentages between 0 and a room's maximum, so rounding and clamping lose the balance near either end. Each room
//! therefore has a weight: its volume when the balance was last set. Changing all rooms derives the volumes from the weights, which stay
//! unchanged. Changing one room makes the current volumes the new balance.

use lanradio_wire::room::MAX_VOLUME;

/// A room's part in the balance.
#[derive(Clone, Copy, Debug)]
pub(super) struct Level {
    /// Its volume before the limit.
    pub(super) percent: u16,
    pub(super) limit: u16,
    /// The weight from a change of all rooms, or else its last volume above 0. The latter preserves the balance when the rooms are turned
    /// down one by one.
    pub(super) weight: Option<u16>,
    pub(super) set_by: SetBy,
}

impl Level {
    /// The volume at which the room plays.
    pub(super) fn heard(&self) -> u16 {
        self.percent.min(self.limit)
    }
}

/// Where a room's volume comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SetBy {
    /// The room has had it since it started.
    Start,
    AllRooms,
    OwnChange,
}

/// The weights of some rooms.
pub(super) struct Balance<'a> {
    rooms: &'a [Level],
    pub(super) weights: Vec<u16>,
    heaviest: u16,
}

impl<'a> Balance<'a> {
    /// The balance of the running `rooms`. If the loudest has become `absent` while all were at 0, the others must not rise to its level.
    pub(super) fn new(rooms: &'a [Level], absent: &[Level]) -> Balance<'a> {
        let weights = weights(rooms);
        let mut heaviest = weights.iter().copied().max().unwrap_or_default();
        if heaviest > 0 && rooms.iter().all(|room| room.percent == 0) {
            let silenced = absent.iter().filter(|room| room.percent == 0);
            heaviest = silenced
                .filter_map(|room| room.weight)
                .fold(heaviest, u16::max);
        }
        Balance {
            rooms,
            weights,
            heaviest,
        }
    }

    /// The volume of a room when the heaviest one is at `level`. Without any weight, all rooms are equal.
    pub(super) fn scale(&self, weight: u16, level: u16) -> u16 {
        let (weight, heaviest) = (u32::from(weight), u32::from(self.heaviest));
        let percent = (weight * u32::from(level) + heaviest / 2).checked_div(heaviest);
        percent.map_or(level, |percent| percent as u16)
    }

    /// The lowest level at which the loudest room plays at `percent`, or as close to that as the limits allow.
    pub(super) fn level_for(&self, percent: u16) -> u16 {
        if !self.weights.contains(&self.heaviest) {
            return percent.min(MAX_VOLUME);
        }
        let loudest_at = |level| {
            let rooms = self.rooms.iter().zip(&self.weights);
            let heard = rooms.map(|(room, weight)| self.scale(*weight, level).min(room.limit));
            heard.max().unwrap_or_default()
        };
        let percent = percent.min(loudest_at(MAX_VOLUME));
        let level = (0..=MAX_VOLUME).find(|level| loudest_at(*level) >= percent);
        level.unwrap_or(MAX_VOLUME)
    }
}

fn weights(rooms: &[Level]) -> Vec<u16> {
    let is_scaled = |room: &Level| room.set_by == SetBy::AllRooms;
    let all_at_zero = rooms.iter().all(|room| room.percent == 0);
    // A room that joins after all rooms were turned to 0 says nothing about their balance.
    let only_newcomers_play = rooms.iter().any(is_scaled)
        && rooms.iter().all(|room| match room.set_by {
            SetBy::Start => true,
            SetBy::AllRooms => room.percent == 0,
            SetBy::OwnChange => false,
        });
    if !(rooms.iter().all(is_scaled) || all_at_zero || only_newcomers_play) {
        return rooms.iter().map(|room| room.percent).collect();
    }
    let known = rooms.iter().map(|room| room.weight);
    // A room that started at 0 has no weight; too quiet is the safer guess.
    let lightest = known.clone().flatten().filter(|weight| *weight > 0).min();
    known
        .map(|weight| weight.or(lightest).unwrap_or(0))
        .collect()
}
