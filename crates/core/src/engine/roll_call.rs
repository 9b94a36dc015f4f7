//! The listeners that the node knows of, as input to the attendance record.

use std::net::SocketAddr;

use super::{Engine, Output};
use crate::station::attendance::Listener;
use crate::station::node::{self, Node};
use lanradio_wire::control::Message;
use lanradio_wire::presence::{Goodbye, Missing};
use lanradio_wire::time::Instant;

/// A goodbye is said so often: one that is lost is a false alarm.
const GOODBYES: usize = 2;

impl Engine {
    /// Notes who has come and gone. Call it once a second.
    pub fn call_roll(&mut self) {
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
            .extend(changes.into_iter().map(Output::Attendance));
        for part in self.attendance.to_tell(
            self.node.config().station,
            self.node.term().is_some(),
            self.now,
        ) {
            self.say(Message::Missing(part));
        }
    }

    /// How many nodes listen, this one included.
    pub fn listener_count(&self) -> usize {
        listeners(&self.node, self.now).count()
    }

    /// Tells the others that this listener leaves on purpose.
    pub fn say_goodbye(&mut self) {
        if self.plays && !self.node.roster().is_empty() {
            let node = self.node.config().node;
            (0..GOODBYES).for_each(|_| self.say(Message::Goodbye(Goodbye { node })));
        }
    }

    pub(super) fn hear_goodbye(&mut self, goodbye: Goodbye) {
        let is_in_roster = self.node.roster().get(goodbye.node).is_some();
        let quit = self.attendance.handle_goodbye(goodbye.node, is_in_roster);
        self.outputs.extend(quit.map(Output::Attendance));
    }

    pub(super) fn hear_missing(&mut self, from: SocketAddr, told: &Missing) {
        let leader = self
            .node
            .followed_term()
            .and_then(|term| self.node.roster().get(term.leader));
        if told.station != self.node.config().station {
            return;
        }
        if self.node.term().is_some() {
            self.attendance.handle_inherited(told, self.now);
        } else if leader.is_some_and(|leader| leader.addr == from) {
            self.attendance.handle_missing(told, self.now);
        }
    }

    pub(super) fn say(&mut self, message: Message) {
        self.send(node::Output::Control { to: None, message });
    }
}

fn listeners(node: &Node, now: Instant) -> impl Iterator<Item = Listener<'_>> {
    let me = node.report().listens.then(|| Listener {
        node: node.config().node,
        name: &node.config().name,
        heard_at: now,
        is_silent: Some(node.report().is_silent()),
    });
    let others = node.roster().peers().filter_map(|(id, peer)| {
        let report = peer.report.map(|(report, _)| report);
        // Nodes of the first release tell no volume.
        let listens = peer.volume.is_some() || report.is_some_and(|report| report.listens);
        listens.then(|| Listener {
            node: id,
            name: &peer.name,
            heard_at: peer.heard_at,
            is_silent: report.map(|report| report.is_silent()),
        })
    });
    me.into_iter().chain(others)
}
