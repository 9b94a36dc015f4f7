//! The node's side of `station::room`: it sends and receives volume commands and announcements.

use std::net::SocketAddr;

use super::{Event, Node, NodeContext};
use crate::station::rejections::Rejection;
use crate::station::room::RoomCommand;
use lanradio_wire::NodeId;
use lanradio_wire::command::{Done, Refusal};
use lanradio_wire::control::Message;
use lanradio_wire::room::{Loudness, SetVolume, Volume, VolumeChange};

impl Node {
    /// Sets this node's volume. No command can raise it above `most` per cent.
    pub fn set_volume(&mut self, volume: Volume, most: u16) {
        self.ctx.room.set_volume(volume, most);
    }

    /// Like [`Node::set_volume`], for a node that is running: a new volume is announced to the station.
    pub(crate) fn change_volume(&mut self, volume: Volume, most: u16) {
        let is_news = self.volume() != Some(volume);
        self.set_volume(volume, most);
        if is_news && self.followed_term().is_some() {
            self.ctx.announce_volume();
        }
    }

    /// The commands for [`Node::handle_volume`] that change all rooms together and keep their balance: `change` applies to the loudest
    /// room. `number` is random. No volume changes until the commands are sent.
    pub(crate) fn plan_all_rooms(&mut self, number: u64, change: VolumeChange) -> Vec<RoomCommand> {
        self.ctx
            .room
            .plan_all(number, change, &self.ctx.session.roster)
    }

    /// This node's volume; `None` if it plays no sound.
    pub fn volume(&self) -> Option<Volume> {
        self.ctx.room.volume()
    }

    /// Applies a volume command to this room. Returns false if the node plays no sound.
    pub(super) fn apply_volume(&mut self, command: RoomCommand) -> bool {
        let Some(applied) = self.ctx.room.handle_command(command) else {
            return false;
        };
        if let Some(volume) = applied.changed_to {
            self.ctx.emit(Event::Volume(volume));
        }
        if applied.is_news {
            self.ctx.announce_volume();
        }
        true
    }

    pub(super) fn handle_set_volume(&mut self, from: SocketAddr, command: &SetVolume) {
        if command.station != self.ctx.config.station {
            return;
        }
        let sender = self.ctx.session.roster.get(command.node);
        let is_known = sender.is_some_and(|peer| peer.addr == from);
        if !is_known {
            return self.ctx.refuse(Rejection::UnknownCommander, Some(from));
        }
        let own = RoomCommand {
            room: self.ctx.config.node,
            number: command.number,
            change: command.change,
            weight: command.weight,
        };
        if self.apply_volume(own) {
            return self.ctx.send_volume(Some(from), Some(command.number));
        }
        let done = Done {
            station: command.station,
            number: command.number,
            outcome: Err(Refusal::NoRoom),
        };
        self.ctx.send_control(Some(from), Message::Done(done));
    }

    pub(super) fn handle_loudness(&mut self, from: SocketAddr, loudness: &Loudness) {
        if loudness.station != self.ctx.config.station {
            return;
        }
        let is_known = self.ctx.session.roster.handle_loudness(loudness, from);
        if is_known {
            self.ctx
                .room
                .handle_loudness(loudness, &self.ctx.session.roster);
        }
        match loudness.number {
            Some(number) if is_known => self.ctx.answer_own(number, Ok(())),
            Some(_) => self.ctx.refuse(Rejection::UnknownCommander, Some(from)),
            // A node that is not in the roster yet will announce its volume again.
            None => {}
        }
    }

    /// The node with this name or id. Nodes on one computer share a name, so one that plays sound is preferred.
    pub fn room_called(&self, name: &str) -> Option<NodeId> {
        let me = (self.ctx.config.node, &self.ctx.config.name, self.volume());
        let others = self
            .ctx
            .session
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

impl NodeContext {
    /// Announces the volume to the group.
    pub(super) fn announce_volume(&mut self) {
        self.send_volume(None, None);
    }

    /// Sends the volume to one node or to the group. `number` names the command that this answers.
    fn send_volume(&mut self, to: Option<SocketAddr>, number: Option<u64>) {
        let Some(volume) = self.room.volume() else {
            return;
        };
        let loudness = Loudness {
            station: self.config.station,
            node: self.config.node,
            number,
            volume,
            suffers: self.reporter.report().suffers(),
            weight: self.room.weight(),
        };
        self.send_control(to, Message::Loudness(loudness));
    }
}

#[cfg(test)]
mod tests;
