//! Volume control for rooms.
//!
//! Each node owns the volume of its room and applies commands from any other node, which repeats a command until it is acknowledged. A
//! node announces its volume on every change and periodically, so every node has a list of all rooms, whichever node fails.

mod balance;

use std::collections::VecDeque;
use std::net::SocketAddr;

use super::plausibility::Doubt;
use super::roles::Role;
use super::{Event, Node};
use balance::{RoomCommand, Weights};
use lanradio_wire::NodeId;
use lanradio_wire::command::{Done, Refusal};
use lanradio_wire::control::Message;
use lanradio_wire::room::{Loudness, SetVolume, Volume, VolumeChange, Weight};

/// Commands that are remembered: each is done once.
const REMEMBERED: usize = 16;

/// The loudspeaker of this node.
#[derive(Debug, Default)]
pub(super) struct Room {
    volume: Option<Volume>,
    /// In per cent, however loud somebody wants it.
    most: u16,
    done: VecDeque<u64>,
    /// The command that set the volume, if it was part of a change of all rooms.
    scaled_by: Option<u64>,
    weights: Weights,
}

impl Node {
    /// This node is heard so loud, and never louder than `most` per cent.
    pub fn set_volume(&mut self, volume: Volume, most: u16) {
        (self.room.volume, self.room.most) = (Some(volume), most);
        self.note_own_volume(volume, None);
    }

    /// The commands for [`Node::handle_volume`] that change all rooms together and keep their balance: `change` applies to the loudest
    /// room. `number` is random. No volume changes until the commands are sent.
    pub fn plan_all_rooms(&mut self, number: u64, change: VolumeChange) -> Vec<RoomCommand> {
        let here = self.volume().map(|volume| (self.config.node, volume));
        let others = self.roster.peers().filter(|(_, peer)| !peer.fell_silent);
        let others = others.filter_map(|(id, peer)| Some((id, peer.volume?)));
        let rooms: Vec<_> = here.into_iter().chain(others).collect();
        self.room.weights.plan(number, &rooms, change)
    }

    fn note_own_volume(&mut self, volume: Volume, scaled_by: Option<u64>) {
        self.room.scaled_by = scaled_by;
        let weight = scaled_by.and_then(Weight::from_number);
        self.room
            .weights
            .handle_volume(self.config.node, volume.percent, weight);
    }

    /// How loud it is heard; none if it is not.
    pub fn volume(&self) -> Option<Volume> {
        self.room.volume
    }

    /// Does what somebody wants here; `false` if nothing is heard here.
    pub(super) fn turn_volume(&mut self, number: u64, change: VolumeChange) -> bool {
        let Some(before) = self.room.volume else {
            return false;
        };
        if self.room.done.contains(&number) {
            return true;
        }
        self.room.done.push_back(number);
        if self.room.done.len() > REMEMBERED {
            self.room.done.pop_front();
        }
        let (percent, is_muted) = match change {
            VolumeChange::To(percent) => (percent, false),
            VolumeChange::MutedAt(percent) => (percent, true),
            VolumeChange::By(percent) => (
                before.percent.saturating_add_signed(percent),
                before.is_muted,
            ),
            VolumeChange::Mute(is_muted) => (before.percent, is_muted),
        };
        let volume = Volume {
            percent: percent.min(self.room.most),
            is_muted,
        };
        let scaled_by = Weight::from_number(number).map(|_| number);
        if scaled_by.is_some() || volume.percent != before.percent {
            self.note_own_volume(volume, scaled_by);
        }
        if volume != before {
            self.room.volume = Some(volume);
            self.tell(Event::Volume(volume));
        }
        if volume != before || scaled_by.is_some() {
            self.tell_all_volume();
        }
        true
    }

    /// Tells the others how loud it is here, and the leader also by unicast: it is to know where multicast does not arrive.
    pub(super) fn tell_all_volume(&mut self) {
        if let Role::Following(following) = &self.role
            && following.addr.is_some()
        {
            self.tell_volume(following.addr, self.room.scaled_by);
        }
        self.tell_volume(None, self.room.scaled_by);
    }

    /// Tells another node, or all, in answer to a command or by itself.
    fn tell_volume(&mut self, to: Option<SocketAddr>, number: Option<u64>) {
        let Some(volume) = self.room.volume else {
            return;
        };
        let loudness = Loudness {
            station: self.config.station,
            node: self.config.node,
            number,
            volume,
            suffers: self.report().suffers(),
        };
        self.send_control(to, Message::Loudness(loudness));
    }

    /// Somebody at another node wants it louder here, or less loud.
    pub(super) fn hear_volume(&mut self, from: SocketAddr, asked: &SetVolume) {
        if asked.station != self.config.station {
            return;
        }
        let is_known = (self.roster.get(asked.node)).is_some_and(|peer| peer.addr == from);
        if !is_known {
            return self.refuse(Doubt::Commander, Some(from));
        }
        if self.turn_volume(asked.number, asked.change) {
            return self.tell_volume(Some(from), Some(asked.number));
        }
        let done = Done {
            station: asked.station,
            number: asked.number,
            outcome: Err(Refusal::NoRoom),
        };
        self.send_control(Some(from), Message::Done(done));
    }

    /// Another node says how loud it is there.
    pub(super) fn hear_loudness(&mut self, from: SocketAddr, told: &Loudness) {
        if told.station != self.config.station {
            return;
        }
        let is_known = self.roster.handle_loudness(told, from);
        let weight = told.number.and_then(Weight::from_number);
        if is_known {
            let (weights, me) = (&mut self.room.weights, self.config.node);
            weights.prune(|room| room == me || self.roster.get(room).is_some());
            weights.handle_volume(told.node, told.volume.percent, weight);
        }
        match told.number {
            Some(number) if is_known => self.answer_own(number, Ok(())),
            Some(_) if weight.is_none() => self.refuse(Doubt::Commander, Some(from)),
            // Whoever is not known yet says it again.
            _ => {}
        }
    }

    /// The node that is called so, or has this id. Nodes of one computer have one name: the one that is heard is meant.
    pub fn room_called(&self, name: &str) -> Option<NodeId> {
        let me = (self.config.node, &self.config.name, self.volume());
        let others = self
            .roster
            .peers()
            .map(|(id, peer)| (id, &peer.name, peer.volume.filter(|_| !peer.fell_silent)));
        let called = std::iter::once(me).chain(others).filter(|(id, called, _)| {
            id.to_string() == name || called.to_lowercase() == name.to_lowercase()
        });
        called
            .min_by_key(|(.., volume)| volume.is_none())
            .map(|(id, ..)| id)
    }
}

#[cfg(test)]
mod tests;
