//! The leader's heartbeats to nodes, and its sender reports to standard players.

use std::net::SocketAddr;

use super::Leader;
use crate::station::node::{HEARTBEAT, HURRIED_HEARTBEAT, NodeContext, NodeOutput};
use lanradio_wire::control::{BUFFER_MS, Heartbeat, Message};
use lanradio_wire::election::Succession;
use lanradio_wire::{FRAME, Slot, rtcp};

/// Slots from one heartbeat to the next.
const HEARTBEAT_SLOTS: u64 = (HEARTBEAT.as_micros() / FRAME.as_micros()) as u64;
/// The shorter interval while other nodes wait for heartbeats: in a contest, in a handover, or with a quorum.
const HURRIED_SLOTS: u64 = (HURRIED_HEARTBEAT.as_micros() / FRAME.as_micros()) as u64;

impl Leader {
    /// Sends a heartbeat to the group, or to one node that asked.
    pub(super) fn send_heartbeat(&mut self, ctx: &mut NodeContext, to: Option<SocketAddr>) {
        let beat = Message::Heartbeat(Box::new(self.next_heartbeat(ctx, to)));
        if to.is_none() {
            for recipient in self.take_contest_recipients(ctx) {
                ctx.send_control(Some(recipient), beat.clone());
            }
        }
        ctx.send_control(to, beat);
    }

    /// Builds the next heartbeat, and counts it as sent.
    pub(in crate::station::node) fn next_heartbeat(
        &mut self,
        ctx: &mut NodeContext,
        to: Option<SocketAddr>,
    ) -> Heartbeat {
        let next = self.next();
        ctx.publish();
        let is_known =
            to.is_some_and(|to| ctx.session.roster.peers().any(|(_, peer)| peer.addr == to));
        let hurried = self.contact.is_some() || self.leaving.is_some() || ctx.session.quorum > 1;
        let heirs = ctx.session.roster.heirs().to_vec();
        let offer = self.offer(ctx);
        let over = self.contested(ctx);
        let supporters = self.supporters(ctx);

        // Many known nodes may poll at once. Each only needs a higher number than at its last poll, so they can share one.
        if !(is_known && self.lease.is_busy(ctx.now)) {
            self.number += 1;
            self.lease.note_sent(self.number, ctx.now);
        }
        if to.is_none() {
            let every = if hurried {
                HURRIED_SLOTS
            } else {
                HEARTBEAT_SLOTS
            };
            let beats = self.clock.slot(ctx.now).0 / every;
            self.beat_due = Slot((beats + 1) * every);
        }
        let mut songs = ctx.session.plan.songs_from(next);
        Heartbeat {
            station: ctx.config.station,
            term: self.term,
            number: self.number,
            sent_at_us: self.clock.station_us(ctx.now),
            young: self.is_young(ctx.now),
            state: self.state(),
            next,
            buffer_ms: u32::try_from(ctx.session.buffer.as_millis())
                .unwrap_or(u32::MAX)
                .clamp(*BUFFER_MS.start(), *BUFFER_MS.end()),
            plan: ctx.session.plan.digest(),
            run: ctx.session.plan.timeline.last_run(),
            tracks: [songs.next(), songs.next()].map(|song| song.map(|song| song.info())),
            name: ctx.config.name.clone(),
            succession: Succession {
                first: self.first,
                version: ctx.session.plan.edition(),
                heirs,
                offer,
                quorum: ctx.session.quorum,
                supporters,
                over,
                http_port: ctx.config.http_port,
                held_to: ctx.session.held_to,
                is_bridged: false,
                contender: self.contender,
            },
            cut: ctx.session.plan.timeline.last_cut(),
        }
    }
}

impl NodeContext {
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
        self.outputs.push_back(NodeOutput::Rtcp(bytes));
    }
}
