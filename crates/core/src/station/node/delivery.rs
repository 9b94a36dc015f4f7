//! The node's side of `station::delivery`: what it expects on the group, whom it subscribes to, and how it behaves while it polls.
//!
//! A subscriber needs no rules of its own. A node that has to poll sees gaps in the stream that do not exist, so it neither covers nor
//! stands for election. If it is not a standby, it copies only what it plays next.

use std::net::SocketAddr;
use std::time::Duration;

use super::Node;
use super::follower::{COVERERS, CoverState, Follower};
use super::roles::Role;
use super::waiting::Waiting;
use crate::playout::player::PREROLL;
use crate::station::delivery::Delivery;
use crate::station::multicast_health::Expected;
use lanradio_wire::control::{Hello, Message};
use lanradio_wire::{FRAME, FrameIndex, NodeId, StationId};

/// How many frames a polling node copies if it is not a standby: the next 30 s.
const COPIED_FRAMES: u64 = 1_500;

impl Node {
    /// What should arrive on the group now.
    pub(crate) fn expected(&self) -> Expected {
        match &self.role {
            Role::Following(follower) if !follower.follows_itself(&self.ctx) => Expected {
                heartbeats: Some(self.ctx.config.station),
                frames: !follower.is_idle,
                ..Expected::default()
            },
            role => Expected {
                seeks: matches!(role, Role::Waiting(Waiting { station: None, .. })),
                ..Expected::default()
            },
        }
    }

    /// The leader that this node follows, and its address.
    pub fn leader(&self) -> Option<(NodeId, SocketAddr)> {
        let Role::Following(follower) = &self.role else {
            return None;
        };
        let leader = follower.term.leader;
        follower.addr.map(|addr| (leader, addr)).or_else(|| {
            // Only its media packets have been heard, which carry half of its id.
            let mut peers = self.ctx.session.roster.peers();
            let (id, peer) = peers.find(|(id, _)| id.short() == leader.short())?;
            Some((id, peer.addr))
        })
    }

    /// The nodes that may send the stream next: a named successor and the heirs that cover, or all heirs once the leader is overdue.
    pub(crate) fn successors(&self) -> Vec<(NodeId, SocketAddr)> {
        let Role::Following(follower) = &self.role else {
            return Vec::new();
        };
        let roster = &self.ctx.session.roster;
        let count = if self.is_leader_overdue() {
            usize::MAX
        } else {
            COVERERS
        };
        let heirs = roster.heirs().iter().copied().take(count);
        let nodes = heirs.chain(follower.offer.map(|offer| offer.successor));
        nodes
            .filter_map(|node| Some((node, roster.get(node)?.addr)))
            .collect()
    }

    /// Whether the leader has been silent for so long that another node should have replaced it.
    pub fn is_leader_overdue(&self) -> bool {
        self.role
            .follower()
            .is_some_and(|follower| follower.is_leader_overdue(self.ctx.now))
    }

    /// Whether this node stands for election in a station that lacks its quorum. Nodes that start later must be able to find it.
    pub fn awaits_quorum(&self) -> bool {
        self.role.follower().is_some_and(|follower| {
            let has_no_leader =
                follower.follows_itself(&self.ctx) || follower.is_leader_overdue(self.ctx.now);
            has_no_leader && self.ctx.config.standby && follower.quorum > 1
        })
    }

    /// Whether this node is sending frames in its leader's place.
    pub(crate) fn is_covering(&self) -> bool {
        matches!(&self.role, Role::Following(follower) if follower.cover_state != CoverState::Listening)
    }

    /// Whether this node is sending frames because it hears no other node.
    pub fn is_solo(&self) -> bool {
        self.role.follower().is_some_and(Follower::is_solo)
    }

    /// Whether this node needs to hear a leader of `station` at `addr`: it might follow it, yield to it, or have to contest it.
    pub(crate) fn needs_to_hear(&self, addr: SocketAddr, station: StationId) -> bool {
        let is_same = station == self.ctx.config.station;
        match &self.role {
            Role::Founding(_) | Role::Waiting(_) => true,
            Role::Following(follower) => {
                let is_needed = if is_same {
                    follower.addr != Some(addr)
                } else {
                    self.is_leader_overdue()
                };
                is_needed || self.is_candidate_founder()
            }
            Role::Leading(leader) => {
                is_same || leader.may_yield(self.ctx.now) || leader.yields_to == Some(station)
            }
            Role::Over(_) | Role::Gone => false,
        }
    }

    /// How a node gets its sound. None for the leader.
    pub fn delivery_of(&self, node: NodeId) -> Option<Delivery> {
        if self.followed_term()?.leader.short() == node.short() {
            return None;
        }
        if node == self.ctx.config.node {
            Some(self.ctx.delivery)
        } else {
            Some(Delivery::of(&self.ctx.session.roster.get(node)?.readiness))
        }
    }

    /// Sets how this node gets its sound, which its hellos report.
    pub(crate) fn set_delivery(&mut self, delivery: Delivery) {
        self.ctx.delivery = delivery;
    }

    /// Greets a new subscriber. Returns the latest hellos of the heirs, so that it can subscribe to them at once.
    pub(crate) fn welcome_subscriber(&mut self) -> Vec<(SocketAddr, Vec<u8>)> {
        if self.term().is_none() {
            return Vec::new();
        }
        self.ctx.announce_volume();
        let roster = &self.ctx.session.roster;
        let hello = |node: &NodeId| {
            let peer = roster.get(*node)?;
            let hello = Hello {
                node: *node,
                name: peer.name.clone(),
                founding: false,
                station: Some(self.ctx.config.station),
                standing: peer.readiness,
                held_to: peer.held_to,
            };
            Some((peer.addr, Message::Hello(hello).to_bytes()))
        };
        roster.heirs().iter().filter_map(hello).collect()
    }

    /// Asks the group which station is on air, if this node is waiting for one.
    pub(crate) fn seek_station(&mut self) {
        if matches!(self.role, Role::Waiting(Waiting { station: None, .. })) {
            self.ctx.ask_for_heartbeat(None);
        }
    }

    /// Asks a node for a heartbeat. It answers if it leads.
    pub(crate) fn poll(&mut self, to: SocketAddr) {
        if !self.ctx.is_listening() {
            self.ctx.ask_for_heartbeat(Some(to));
        }
    }

    /// Sets whether this node must poll: the leader is alive, but its stream arrives by neither multicast nor subscription.
    pub(crate) fn set_polling(&mut self, is_polling: bool) {
        if std::mem::replace(&mut self.ctx.copying.is_polling, is_polling) == is_polling {
            return;
        }
        tracing::debug!(is_polling, "reception");
        self.ctx.session.assessed_at = None;
        self.ctx.timers.is_due = true;
        if is_polling && let Role::Following(follower) = &mut self.role {
            follower.stop_covering(&mut self.ctx);
            follower.election.abandon_round();
        }
    }

    /// Sets whether this node copies frames although it is not a standby.
    pub(crate) fn set_fetching(&mut self, fetches: bool) {
        self.ctx.timers.is_due |=
            std::mem::replace(&mut self.ctx.copying.needs_frames, fetches) != fetches;
    }

    /// The first frame to copy: the one that goes on air next, or the first one that a polling node may still play.
    pub(super) fn copied_from(&self) -> FrameIndex {
        let next = self.play_position();
        let Role::Following(follower) = &self.role else {
            return next;
        };
        if !self.ctx.copying.is_polling {
            return next;
        }
        let own = Duration::from_millis(u64::from(self.report().buffer_ms));
        let buffer = follower
            .buffer
            .max(own)
            .as_millis()
            .div_ceil(FRAME.as_millis()) as u64;
        FrameIndex(next.0.saturating_sub(buffer + PREROLL))
    }

    /// One past the last frame to copy; `None` if all known frames are copied.
    pub(super) fn copied_to(&self) -> Option<FrameIndex> {
        let is_all = self.ctx.config.standby || !matches!(self.role, Role::Following(_));
        (!is_all).then(|| self.play_position().plus(COPIED_FRAMES))
    }
}
