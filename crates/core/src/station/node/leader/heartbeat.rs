//! The leader's heartbeats to nodes, and its sender reports to standard players.

use std::net::SocketAddr;

use super::Leader;
use crate::station::node::{Common, HEARTBEAT, HURRIED_HEARTBEAT, Output};
use lanradio_wire::control::{BUFFER_MS, Heartbeat, Message};
use lanradio_wire::election::Succession;
use lanradio_wire::{FRAME, Slot, rtcp};

/// Slots from one heartbeat to the next.
const HEARTBEAT_SLOTS: u64 = (HEARTBEAT.as_micros() / FRAME.as_micros()) as u64;
/// The shorter interval while other nodes wait for heartbeats: in a contest, in a handover, or with a quorum.
const HURRIED_SLOTS: u64 = (HURRIED_HEARTBEAT.as_micros() / FRAME.as_micros()) as u64;

impl Leader {
    /// Sends a heartbeat to the group, or to one node that asked.
    pub(super) fn send_heartbeat(&mut self, node: &mut Common, to: Option<SocketAddr>) {
        let beat = Message::Heartbeat(Box::new(self.next_heartbeat(node, to)));
        if to.is_none() {
            for recipient in self.take_contest_recipients(node) {
                node.send_control(Some(recipient), beat.clone());
            }
        }
        node.send_control(to, beat);
    }

    /// Builds the next heartbeat, and counts it as sent.
    pub(in crate::station::node) fn next_heartbeat(
        &mut self,
        node: &mut Common,
        to: Option<SocketAddr>,
    ) -> Heartbeat {
        let next = self.next();
        node.publish();
        let is_known =
            to.is_some_and(|to| node.session.roster.peers().any(|(_, peer)| peer.addr == to));
        let hurried = self.contact.is_some() || self.leaving.is_some() || node.session.quorum > 1;
        let heirs = node.session.roster.heirs().to_vec();
        let offer = self.offer(node);
        let over = self.contested(node);
        let supporters = self.supporters(node);

        // Many known nodes may poll at once. Each only needs a higher number than at its last poll, so they can share one.
        if !(is_known && self.lease.is_busy(node.latest)) {
            self.number += 1;
            self.lease.note_sent(self.number, node.latest);
        }
        if to.is_none() {
            let every = if hurried {
                HURRIED_SLOTS
            } else {
                HEARTBEAT_SLOTS
            };
            let beats = self.clock.slot(node.latest).0 / every;
            self.beat_due = Slot((beats + 1) * every);
        }
        let mut songs = node.session.plan.songs_from(next);
        Heartbeat {
            station: node.config.station,
            term: self.term,
            number: self.number,
            sent_at_us: self.clock.station_us(node.latest),
            young: self.is_young(node.latest),
            state: self.state(),
            next,
            buffer_ms: u32::try_from(node.session.buffer.as_millis())
                .unwrap_or(u32::MAX)
                .clamp(*BUFFER_MS.start(), *BUFFER_MS.end()),
            plan: node.session.plan.digest(),
            run: node.session.plan.timeline.last_run(),
            tracks: [songs.next(), songs.next()].map(|song| song.map(|song| song.info())),
            name: node.config.name.clone(),
            succession: Succession {
                first: self.first,
                version: node.session.plan.edition(),
                heirs,
                offer,
                quorum: node.session.quorum,
                supporters,
                over,
                http_port: node.config.http_port,
                held_to: node.session.held_to,
            },
        }
    }
}

impl Common {
    /// The canonical name in RTCP: the station's, so that a takeover does not change it.
    pub(in crate::station::node) fn cname(&self) -> String {
        format!("{}@lanradio", self.config.station)
    }

    /// Sends an RTCP sender report, which maps the RTP timestamp of `slot` to the station clock for standard players.
    pub(super) fn report_as_sender(&mut self, slot: Slot) {
        let (packets, octets) = self.session.history.sent();
        let timestamp = self.session.numbering.timestamp(slot);
        let station = self.config.station;
        let bytes = rtcp::sender_report(
            station,
            slot.due_us(),
            timestamp,
            packets,
            octets,
            &self.cname(),
        );
        self.outputs.push_back(Output::Rtcp(bytes));
    }
}
