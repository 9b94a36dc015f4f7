//! The volumes that rooms report to their station.
//!
//! Only the site changes a volume. A node announces its own after each change and periodically, so every node has a list of all rooms,
//! whichever node fails.

use std::net::SocketAddr;

use super::{Node, NodeContext};
use lanradio_wire::control::Message;
use lanradio_wire::room::{Loudness, Volume};
use lanradio_wire::site::SpeakerId;

impl Node {
    /// Sets this node's volume, and announces it if it is new.
    pub fn set_volume(&mut self, volume: Volume) {
        let is_news = self.ctx.volume.replace(volume) != Some(volume);
        if is_news && self.followed_term().is_some() {
            self.ctx.announce_volume();
        }
    }

    /// Sets the id by which the site knows this node's loudspeaker.
    pub fn set_speaker(&mut self, speaker: SpeakerId) {
        self.ctx.speaker = Some(speaker);
    }

    /// This node's volume; `None` if it plays no sound.
    pub fn volume(&self) -> Option<Volume> {
        self.ctx.volume
    }

    /// The id of this node's loudspeaker; `None` if it has none.
    pub fn speaker(&self) -> Option<SpeakerId> {
        self.ctx.speaker
    }

    pub(super) fn handle_loudness(&mut self, from: SocketAddr, loudness: &Loudness) {
        if loudness.station == self.ctx.config.station {
            self.ctx.session.roster.handle_loudness(loudness, from);
        }
    }
}

impl NodeContext {
    /// Announces the volume to the group.
    pub(super) fn announce_volume(&mut self) {
        let Some(volume) = self.volume else {
            return;
        };
        let loudness = Loudness {
            station: self.config.station,
            node: self.config.node,
            speaker: self.speaker,
            volume,
            suffers: self.reporter.report().suffers(),
        };
        self.send_control(None, Message::Loudness(loudness));
    }
}
