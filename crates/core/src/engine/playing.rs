//! Routing of frames to the player, which gets only those of the leader that the node follows.
//!
//! Packets of a rival leader are held, so that none is missing if the node switches to that leader.

use std::collections::VecDeque;
use std::time::Duration;

use super::Engine;
use crate::playout::player::{LeaderChange, Player};
use crate::playout::station_selector::StationSelector;
use crate::playout::store::Via;
use crate::station::node::{NodeOutput, StreamPacket};
use lanradio_wire::command::Hush;
use lanradio_wire::control::{Heartbeat, Message, State};
use lanradio_wire::ids::{PlanDigest, ShortTerm};
use lanradio_wire::media::MediaPacket;
use lanradio_wire::time::Instant;
use lanradio_wire::{FrameIndex, StationId};

/// The most packets that are held. A node decides within 200 ms, which is ten packets for each rival.
const HELD_LIMIT: usize = 64;
/// How long a browser's notice counts. A hidden page asks for sound only about once a second.
const BROWSER_NOTICE_FOR: Duration = Duration::from_secs(5);

/// Packets of rival leaders, with their arrival times, oldest first.
#[derive(Debug, Default)]
pub(super) struct Held(VecDeque<(Instant, StreamPacket)>);

impl Held {
    /// Returns the packets of `term`, whose leader is now followed, and drops all others.
    fn take(&mut self, term: ShortTerm) -> Vec<(Instant, StreamPacket)> {
        let held = std::mem::take(&mut self.0).into_iter();
        held.filter(|(_, frame)| frame.packet().element.term == term)
            .collect()
    }
}

impl Engine {
    /// Holds a packet of a rival leader.
    pub(super) fn hold(&mut self, packet: &MediaPacket<'_>, arrived: Instant) {
        if self.is_tuned_in(packet.station) {
            let held = &mut self.held.0;
            if held.len() == HELD_LIMIT {
                held.pop_front();
            }
            held.push_back((arrived, StreamPacket::of(packet)));
        }
    }

    /// Passes a packet of the stream to the player.
    pub(super) fn play(&mut self, packet: &MediaPacket<'_>, arrived: Instant) {
        self.change_leader(self.node.index_of(packet), packet.element.plan);
        let now = self.now;
        let selector = self.selector_for(packet.station);
        let taken = selector.map(|selector| selector.handle_media(packet, arrived, now));
        self.must_prepare |= matches!(taken, Some(Ok(())));
    }

    /// Passes a frame that arrived outside the stream to the player. `waited` is the time since it was first requested, if it was.
    pub(super) fn play_repair(
        &mut self,
        packet: &MediaPacket<'_>,
        via: Via,
        waited: Option<Duration>,
        arrived: Instant,
    ) {
        let now = self.now;
        let selector = self.selector_for(packet.station);
        let taken =
            selector.map(|selector| selector.handle_repair(packet, (via, waited), arrived, now));
        self.must_prepare |= matches!(taken, Some(Ok(())));
    }

    /// Passes a heartbeat to the player. It is from the followed leader, or from a station that the player is not tuned in to.
    pub(super) fn play_heartbeat(&mut self, beat: &Heartbeat, arrived: Instant) {
        self.change_leader(beat.next, beat.plan);
        let now = self.now;
        if let Some(selector) = self.selector_for(beat.station) {
            // The player counts its own rejections.
            if selector.handle_heartbeat(beat, arrived, now).is_ok() {
                // A new plan is the first sign that a silence may end.
                self.must_prepare |= self.heard_plan.replace(beat.plan) != Some(beat.plan)
                    && beat.state == State::Idle;
            }
            self.follow();
        }
    }

    /// Loops back to the player what this node sends to the group, and the repairs that it makes from its own copy.
    pub(super) fn loop_back(&mut self, output: &NodeOutput) {
        if !self.plays {
            return;
        }
        let now = self.now;
        match output {
            NodeOutput::Media(frame) => self.play(&frame.packet(), now),
            NodeOutput::Control {
                to: None,
                message: Message::Heartbeat(beat),
            } => self.play_heartbeat(beat, now),
            NodeOutput::Control {
                to: None,
                message: Message::Hush(hush),
            } => self.hush(hush),
            NodeOutput::Control {
                message: Message::Hello(hello),
                ..
            } => self.must_prepare |= hello.founding,
            NodeOutput::Repair(frame) => {
                // A node that is not a standby has copies only because it fetches the stream that it cannot receive.
                let via = if self.node.config().standby {
                    Via::Replica
                } else {
                    Via::Fetched
                };
                self.play_repair(&frame.packet(), via, None, now);
            }
            _ => {}
        }
    }

    /// Records how much notice of a cut a browser needs while it plays from this node.
    pub fn handle_browser_notice(&mut self, notice: Duration, now: Instant) {
        let (longest, until) = self.browser_notice;
        if notice >= longest || now >= until {
            self.browser_notice = (notice, now + BROWSER_NOTICE_FOR);
            self.update_notice();
        }
    }

    /// Tells the node how much notice it needs of a cut.
    pub(super) fn update_notice(&mut self) {
        // A bridge does not know the rooms behind it, and a room that polls hears no Hush.
        let notice = if self.is_bridge || self.must_poll() {
            None
        } else if self.plays {
            // An amplifier needs the whole buffer to wake up when a silence ends.
            let is_awake = |player: &&Player| !(self.is_amplifier_off && player.is_station_idle());
            self.selector
                .player()
                .filter(is_awake)
                .and_then(Player::notice)
        } else {
            Some(Duration::ZERO)
        };
        let (of_browser, until) = self.browser_notice;
        let least = if self.now < until {
            of_browser
        } else {
            Duration::ZERO
        };
        self.node.set_notice(notice.map(|own| own.max(least)));
    }

    /// Makes the player mute or drop frames that the leader has already sent.
    pub(super) fn hush(&mut self, hush: &Hush) {
        let player = self.selector.player_mut();
        if let Some(player) = player.filter(|player| player.station() == hush.station) {
            player.handle_hush(hush, self.now);
            // The dropped frames are missing now, even if this turn has looked for missing frames already.
            self.node.wake();
        }
    }

    /// Whether the player is tuned in to this station.
    pub(super) fn is_tuned_in(&self, station: StationId) -> bool {
        self.plays && self.selector.player().map(Player::station) == Some(station)
    }

    /// If the node has changed its leader, switches the player to that leader and its `plan`, from frame `first` on.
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
        let reason = if self.node.has_deposed() {
            LeaderChange::HigherTerm
        } else {
            LeaderChange::Silence
        };
        player.handle_leader(term, (first, plan), reason);
        for (arrived, packet) in packets {
            // The player counts its own rejections.
            let _ = player.handle_media(&packet, arrived, self.now);
        }
    }

    /// The selector, if this station may be played here. A sender plays only its own station.
    fn selector_for(&mut self, station: StationId) -> Option<&mut StationSelector> {
        let node = self.node.config();
        let is_heard = self.plays && (!node.sends || node.station == station);
        is_heard.then_some(&mut self.selector)
    }
}
