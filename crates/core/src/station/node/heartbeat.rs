//! The leader's heartbeats to nodes, and its sender reports to standard players.

use std::net::SocketAddr;

use super::roles::Role;
use super::{HEARTBEAT, HURRIED_HEARTBEAT, Node, Output};
use lanradio_wire::control::{BUFFER_MS, Heartbeat, Message};
use lanradio_wire::election::Succession;
use lanradio_wire::rtcp::Sent;
use lanradio_wire::{FRAME, Slot, rtcp};

/// Slots from one heartbeat to the next.
const HEARTBEAT_SLOTS: u64 = (HEARTBEAT.as_micros() / FRAME.as_micros()) as u64;
/// The shorter interval while other nodes wait for heartbeats: in a contest, in a handover, or with a quorum.
const HURRIED_SLOTS: u64 = (HURRIED_HEARTBEAT.as_micros() / FRAME.as_micros()) as u64;

impl Node {
    /// Sends a heartbeat to the group, or to one node that asked.
    pub(super) fn send_heartbeat(&mut self, to: Option<SocketAddr>) {
        let (Some(state), Some(next)) = (self.state(), self.role.next()) else {
            return;
        };
        self.publish();
        let is_known =
            to.is_some_and(|to| self.session.roster.peers().any(|(_, peer)| peer.addr == to));
        let hurried = self.is_hurried();
        let heirs = self.session.roster.heirs().to_vec();
        let offer = self.offer();
        let over = self.contested();
        let supporters = self.supporters();
        let (Role::Leading(leader) | Role::Over { leader, .. }) = &mut self.role else {
            return;
        };
        // Many known nodes may poll at once. Each only needs a higher number than at its last poll, so they can share one.
        if !(is_known && leader.lease.is_busy(self.latest)) {
            leader.number += 1;
            leader.lease.note_sent(leader.number, self.latest);
        }
        if to.is_none() {
            let every = if hurried {
                HURRIED_SLOTS
            } else {
                HEARTBEAT_SLOTS
            };
            let beats = leader.clock.slot(self.latest).0 / every;
            leader.beat_due = Slot((beats + 1) * every);
        }
        let mut songs = self.session.plan.songs_from(next);
        let beat = Heartbeat {
            station: self.config.station,
            term: leader.term,
            number: leader.number,
            sent_at_us: leader.clock.station_us(self.latest),
            young: leader.is_young(self.latest),
            state,
            next,
            buffer_ms: u32::try_from(self.session.buffer.as_millis())
                .unwrap_or(u32::MAX)
                .clamp(*BUFFER_MS.start(), *BUFFER_MS.end()),
            plan: self.session.plan.digest(),
            run: self.session.plan.timeline.last_run(),
            tracks: [songs.next(), songs.next()].map(|song| song.map(|song| song.info())),
            name: self.config.name.clone(),
            succession: Succession {
                first: leader.first,
                version: self.session.plan.edition(),
                heirs,
                offer,
                quorum: self.session.quorum,
                supporters,
                over,
                http_port: self.config.http_port,
                held_to: self.session.held_to,
            },
        };
        self.outputs.push_back(Output::Control {
            to,
            message: Message::Heartbeat(Box::new(beat)),
        });
    }

    /// The canonical name in RTCP: the station's, so that a takeover does not change it.
    pub(super) fn cname(&self) -> String {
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

    /// Adopts the counters in the leader's sender report, so that this node can continue them if it takes over.
    pub(crate) fn handle_sent(&mut self, from: SocketAddr, sent: Sent) {
        if let Role::Following(following) = &self.role
            && following.addr == Some(from)
            && sent.source == self.config.station
        {
            self.session.history.learn(sent.packets, sent.octets);
        }
    }
}
