//! Routing of frames to the player, which gets only those of the leader that the node follows.
//!
//! Another leader may be followed soon: what it sends until then is held, so that nothing is missing when the node has decided.

use std::collections::VecDeque;
use std::time::Duration;

use super::Engine;
use crate::playout::player::Player;
use crate::playout::station_selector::StationSelector;
use crate::playout::store::Via;
use crate::station::node::{self, StreamPacket};
use lanradio_wire::command::Hush;
use lanradio_wire::control::{Heartbeat, Message};
use lanradio_wire::ids::{PlanDigest, ShortTerm};
use lanradio_wire::media::MediaPacket;
use lanradio_wire::time::Instant;
use lanradio_wire::{FrameIndex, StationId};

/// Packets of other leaders that are held: a node decides in 200 ms, which are ten of each.
const HELD_LIMIT: usize = 64;

/// Packets of leaders that are not followed as yet, the oldest first.
#[derive(Debug, Default)]
pub(super) struct Held(VecDeque<(Instant, StreamPacket)>);

impl Held {
    /// Those of the leader that is followed from now on; the others have lost.
    fn take(&mut self, term: ShortTerm) -> Vec<(Instant, StreamPacket)> {
        let held = std::mem::take(&mut self.0).into_iter();
        held.filter(|(_, frame)| frame.packet().element.term == term)
            .collect()
    }
}

impl Engine {
    /// Holds a packet of another leader.
    pub(super) fn hold(&mut self, packet: &MediaPacket<'_>, arrived: Instant) {
        if self.is_tuned_in(packet.station) {
            let held = &mut self.held.0;
            if held.len() == HELD_LIMIT {
                held.pop_front();
            }
            held.push_back((arrived, StreamPacket::of(packet)));
        }
    }

    /// A packet of the stream.
    pub(super) fn play(&mut self, packet: &MediaPacket<'_>, arrived: Instant) {
        self.change_leader(self.node.index_of(packet), packet.element.plan);
        let now = self.now;
        let selector = self.selector_for(packet.station);
        let taken = selector.map(|selector| selector.handle_media(packet, arrived, now));
        self.prepares |= matches!(taken, Some(Ok(())));
    }

    /// A frame has come by another way than the stream; how long after it was first asked for, if it was.
    pub(super) fn play_repair(
        &mut self,
        packet: &MediaPacket<'_>,
        how: (Via, Option<Duration>),
        arrived: Instant,
    ) {
        let now = self.now;
        let selector = self.selector_for(packet.station);
        let taken = selector.map(|selector| selector.handle_repair(packet, how, arrived, now));
        self.prepares |= matches!(taken, Some(Ok(())));
    }

    /// A heartbeat of the leader's, or of a station that nobody has tuned in to yet.
    pub(super) fn play_heartbeat(&mut self, beat: &Heartbeat, arrived: Instant) {
        self.change_leader(beat.next, beat.plan);
        let now = self.now;
        if let Some(selector) = self.selector_for(beat.station) {
            // What it refuses it counts itself.
            let _ = selector.handle_heartbeat(beat, arrived, now);
            self.follow();
        }
    }

    /// What this node sends to all is heard here, too, and so is what the player misses and the node has.
    pub(super) fn hear_own(&mut self, output: &node::Output) {
        if !self.plays {
            return;
        }
        let now = self.now;
        match output {
            node::Output::Media(frame) => self.play(&frame.packet(), now),
            node::Output::Control {
                to: None,
                message: Message::Heartbeat(beat),
            } => self.play_heartbeat(beat, now),
            node::Output::Control {
                to: None,
                message: Message::Hush(hush),
            } => self.hush(hush),
            node::Output::Repair(frame) => {
                // What a node that keeps no replica has copied, it has copied as it hears nothing.
                let via = match self.node.config().standby {
                    true => Via::Replica,
                    false => Via::Fetched,
                };
                self.play_repair(&frame.packet(), (via, None), now);
            }
            _ => {}
        }
    }

    /// Frames of the leader's are not to be heard.
    pub(super) fn hush(&mut self, hush: &Hush) {
        let player = self.selector.player_mut();
        if let Some(player) = player.filter(|player| player.station() == hush.station) {
            player.handle_hush(hush.from..hush.until);
        }
    }

    /// Whether it is this station that is played.
    pub(super) fn is_tuned_in(&self, station: StationId) -> bool {
        self.plays && self.selector.player().map(Player::station) == Some(station)
    }

    /// If the node follows another leader than before, the player goes over to it: from frame `first` on, with this plan.
    fn change_leader(&mut self, first: FrameIndex, plan: PlanDigest) {
        let Some(term) = self.node.followed_term().map(|term| term.short()) else {
            return;
        };
        if !self.is_tuned_in(self.node.config().station) {
            return;
        }
        let Some(player) = self
            .selector
            .player_mut()
            .filter(|player| player.leader() != Some(term))
        else {
            return;
        };
        let held = self.held.take(term);
        let packets = held
            .iter()
            .map(|(arrived, frame)| (*arrived, frame.packet()));
        let first = packets
            .clone()
            .map(|(_, packet)| self.node.index_of(&packet))
            .fold(first, FrameIndex::min);
        let reason = match self.node.has_deposed() {
            true => "higher_term",
            false => "silence",
        };
        player.handle_leader(term, (first, plan), reason);
        for (arrived, packet) in packets {
            // What it refuses it counts itself.
            let _ = player.handle_media(&packet, arrived, self.now);
        }
    }

    /// What plays this station, if it is to be heard here: who sends hears its own.
    fn selector_for(&mut self, station: StationId) -> Option<&mut StationSelector> {
        let node = self.node.config();
        let is_heard = self.plays && (!node.sends || node.station == station);
        is_heard.then_some(&mut self.selector)
    }
}
