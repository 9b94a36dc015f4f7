//! The listeners that the node knows of, as input to the attendance record.

use std::net::SocketAddr;

use super::{Engine, EngineOutput};
use crate::station::attendance::Listener;
use crate::station::node::{Node, NodeOutput};
use lanradio_wire::control::Message;
use lanradio_wire::presence::{Goodbye, Missing};
use lanradio_wire::time::Instant;

/// How many copies of a goodbye are sent. If none arrives, the listener is wrongly reported as missing.
const GOODBYE_COPIES: usize = 2;

impl Engine {
    /// Records which listeners have joined and left. Call it once a second.
    pub fn update_attendance(&mut self) {
        if self.node.followed_term().is_none() {
            self.attendance.handle_off_air();
            return;
        }
        // A polling node hears no hellos.
        if self.multicast.lacks_stream() && self.must_poll() {
            return;
        }
        let leads = self.node.term().is_some() || self.node.is_solo();
        let changes = self
            .attendance
            .call(listeners(&self.node, self.now), leads, self.now);
        self.outputs
            .extend(changes.into_iter().map(EngineOutput::Attendance));
        let parts = self.attendance.poll_messages(
            self.node.config().station,
            self.node.term().is_some(),
            self.now,
        );
        for part in parts {
            self.send_to_group(Message::Missing(part));
        }
    }

    /// How many nodes listen, this one included.
    pub fn listener_count(&self) -> usize {
        listeners(&self.node, self.now).count()
    }

    /// Announces that this listener or standby is leaving on purpose.
    pub fn say_goodbye(&mut self) {
        if (self.plays || self.node.config().standby) && !self.node.roster().is_empty() {
            let node = self.node.config().node;
            for _ in 0..GOODBYE_COPIES {
                self.send_to_group(Message::Goodbye(Goodbye { node }));
            }
        }
    }

    pub(super) fn hear_goodbye(&mut self, goodbye: Goodbye) {
        self.node.handle_goodbye(goodbye.node);
        let is_in_roster = self.node.roster().get(goodbye.node).is_some();
        let quit = self.attendance.handle_goodbye(goodbye.node, is_in_roster);
        self.outputs.extend(quit.map(EngineOutput::Attendance));
    }

    pub(super) fn hear_missing(&mut self, from: SocketAddr, missing: &Missing) {
        let leader = self
            .node
            .followed_term()
            .and_then(|term| self.node.roster().get(term.leader));
        if missing.station != self.node.config().station {
            return;
        }
        if self.node.term().is_some() {
            self.attendance.handle_inherited(missing, self.now);
        } else if leader.is_some_and(|leader| leader.addr == from) {
            self.attendance.handle_missing(missing, self.now);
        }
    }

    pub(super) fn send_to_group(&mut self, message: Message) {
        self.send(NodeOutput::Control { to: None, message });
    }
}

fn listeners(node: &Node, now: Instant) -> impl Iterator<Item = Listener<'_>> {
    let me = node.report().listens.then(|| Listener {
        node: node.config().node,
        speaker: node.speaker(),
        name: &node.config().name,
        heard_at: now,
        is_silent: Some(node.report().is_silent()),
    });
    let others = node.roster().peers().filter_map(|(id, peer)| {
        let report = peer.report.map(|(report, _)| report);
        // Bridges and relays announce no volume.
        let listens = peer.volume.is_some() || report.is_some_and(|report| report.listens);
        listens.then(|| Listener {
            node: id,
            speaker: peer.speaker,
            name: &peer.name,
            heard_at: peer.heard_at,
            is_silent: report.map(|report| report.is_silent()),
        })
    });
    me.into_iter().chain(others)
}
