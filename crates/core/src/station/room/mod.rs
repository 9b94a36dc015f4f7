//! The volume of a node's room.
//!
//! Each node owns its volume and applies commands from any other node, which repeats a command until it is acknowledged. A node announces
//! its volume on every change and periodically, so every node has a list of all rooms, whichever node fails.

pub(crate) mod balance;

use std::collections::VecDeque;

pub use balance::RoomCommand;

use super::roster::Roster;
use balance::Weights;
use lanradio_wire::NodeId;
use lanradio_wire::room::{Loudness, Volume, VolumeChange, Weight};

/// How many command numbers are remembered in order to ignore duplicates.
const REMEMBERED: usize = 16;

/// The loudspeaker of one node, and the balance between all rooms.
#[derive(Debug)]
pub(super) struct Room {
    node: NodeId,
    /// The current volume; `None` if the node plays no sound.
    volume: Option<Volume>,
    max_percent: u16,
    applied: VecDeque<u64>,
    /// The room's weight, if its volume comes from a change of all rooms.
    weight: Option<Weight>,
    weights: Weights,
}

/// The effect of a volume command.
#[derive(Debug, Default)]
pub(super) struct Applied {
    /// The new volume, if it differs.
    pub(super) changed_to: Option<Volume>,
    /// The volume or its weight has to be announced to the other nodes.
    pub(super) is_news: bool,
}

impl Room {
    /// The room of `node`, without a loudspeaker so far.
    pub(super) fn new(node: NodeId) -> Room {
        Room {
            node,
            volume: None,
            max_percent: 0,
            applied: VecDeque::new(),
            weight: None,
            weights: Weights::default(),
        }
    }

    /// Sets the volume, and the limit for commands.
    pub(super) fn set_volume(&mut self, volume: Volume, max_percent: u16) {
        self.volume = Some(volume);
        self.max_percent = max_percent;
        self.record_weight(volume, None);
    }

    /// Applies a command once, however often it arrives. Returns `None` if the node plays no sound.
    pub(super) fn handle_command(&mut self, command: RoomCommand) -> Option<Applied> {
        let RoomCommand {
            number,
            change,
            weight,
            ..
        } = command;
        let before = self.volume?;
        if self.applied.contains(&number) {
            return Some(Applied::default());
        }
        self.applied.push_back(number);
        if self.applied.len() > REMEMBERED {
            self.applied.pop_front();
        }
        let volume = changed(before, change, self.max_percent);
        if weight.is_some() || volume.percent != before.percent {
            self.record_weight(volume, weight);
        }
        self.volume = Some(volume);
        Some(Applied {
            changed_to: (volume != before).then_some(volume),
            is_news: volume != before || weight.is_some(),
        })
    }

    /// Records the volume of another room, which is in `roster`.
    pub(super) fn handle_loudness(&mut self, loudness: &Loudness, roster: &Roster) {
        self.weights
            .prune(|room| room == self.node || roster.get(room).is_some());
        self.weights
            .handle_volume(loudness.node, loudness.volume.percent, loudness.weight);
    }

    /// The commands that apply `change` to the loudest room and scale the others with it.
    pub(super) fn plan_all(
        &mut self,
        number: u64,
        change: VolumeChange,
        roster: &Roster,
    ) -> Vec<RoomCommand> {
        let here = self.volume.map(|volume| (self.node, volume));
        let others = roster.peers().filter(|(_, peer)| !peer.fell_silent);
        let others = others.filter_map(|(id, peer)| Some((id, peer.volume?)));
        let rooms: Vec<_> = here.into_iter().chain(others).collect();
        self.weights.plan(number, &rooms, change)
    }

    /// The volume; `None` if the node plays no sound.
    pub(super) fn volume(&self) -> Option<Volume> {
        self.volume
    }

    /// The weight to announce with the volume.
    pub(super) fn weight(&self) -> Option<Weight> {
        self.weight
    }

    /// Changes the limit without touching the balance.
    #[cfg(test)]
    pub(super) fn set_max_percent(&mut self, max_percent: u16) {
        self.max_percent = max_percent;
    }

    fn record_weight(&mut self, volume: Volume, weight: Option<Weight>) {
        self.weight = weight;
        self.weights
            .handle_volume(self.node, volume.percent, weight);
    }
}

/// The volume after `change`, but no more than `max_percent`.
pub(crate) fn changed(before: Volume, change: VolumeChange, max_percent: u16) -> Volume {
    let (percent, is_muted) = match change {
        VolumeChange::To(percent) => (percent, false),
        VolumeChange::MutedAt(percent) => (percent, true),
        VolumeChange::By(step) => (before.percent.saturating_add_signed(step), before.is_muted),
        VolumeChange::Mute(is_muted) => (before.percent, is_muted),
    };
    let percent = percent.min(max_percent);
    Volume { percent, is_muted }
}
