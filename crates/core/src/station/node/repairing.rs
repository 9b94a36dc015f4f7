//! The node's side of `station::repair`: it supplies the view, and builds repair packets from its plan and its frames.

use std::net::SocketAddr;

use super::payloads::{Use, flags_of};
use super::roles::Role;
use super::{Frames, Node, NodeOutput, StreamPacket};
use crate::playout::store::Missing;
use crate::station::flaws::Flaw;
use crate::station::plan::Plan;
use crate::station::repair::{Action, Repaired, Stance, View, WINDOW};
use lanradio_wire::control::Message;
use lanradio_wire::media::MediaPacket;
use lanradio_wire::repair::{Nack, Repair};
use lanradio_wire::time::Instant;
use lanradio_wire::{FrameIndex, Slot, Term};

impl Node {
    /// Sets the frames that the player is missing, in order. Call it before each [`Node::handle_timeout`].
    pub(crate) fn handle_missing(&mut self, missing: &[Missing], now: Instant) {
        self.ctx.now = self.ctx.now.max(now);
        self.ctx
            .session
            .repair
            .handle_missing(missing, self.ctx.now);
    }

    /// Handles a repair packet that was addressed to this node, or to the `group`.
    pub(crate) fn handle_repair(
        &mut self,
        from: SocketAddr,
        packet: &MediaPacket<'_>,
        group: bool,
        now: Instant,
    ) -> Repaired {
        self.ctx.now = self.ctx.now.max(now);
        if packet.station != self.ctx.config.station {
            return Repaired::Refused;
        }
        let index = self
            .ctx
            .session
            .numbering
            .index(packet.element.index_high, packet.seq);
        let view = (&self.repair_view(), &self.ctx.session.roster);
        let repaired =
            self.ctx
                .session
                .repair
                .handle_repair((from, index), group, view, self.ctx.now);
        // A room that gets its music only by repairs must not take over at a frame that it has already played.
        if repaired.after().is_some() && self.is_of_leader(packet.element.term, packet.element.plan)
        {
            self.ctx.session.history.insert(index);
        }
        repaired
    }

    /// Handles a subscriber's request for frames. The first `granted` of them are within its own budget.
    pub(crate) fn handle_subscriber_nack(&mut self, from: SocketAddr, nack: Nack, granted: usize) {
        if nack.station != self.ctx.config.station {
            return self.count_rejected("other_station");
        }
        self.ctx
            .session
            .repair
            .handle_granted(from, nack.frames().take(granted));
        for _ in granted..nack.frames().count() {
            self.count_rejected("repair_budget");
        }
        self.ctx.timers.is_due = true;
    }

    pub(super) fn handle_nack(&mut self, from: SocketAddr, nack: Nack) {
        if nack.node == self.ctx.config.node {
            return;
        }
        if nack.station != self.ctx.config.station {
            return self.count_rejected("other_station");
        }
        let view = (&self.repair_view(), &self.ctx.session.roster);
        self.ctx
            .session
            .repair
            .handle_nack((from, nack), view, self.ctx.now);
        self.ctx.timers.is_due = true;
    }

    /// Sends the requests and answers that are due. Returns the next deadline.
    pub(super) fn tick_repair(&mut self, frames: &dyn Frames) -> Option<Instant> {
        let view = self.repair_view();
        let now = self.ctx.now;
        // Move the repair state out, because the closures borrow the whole node.
        let mut repair = std::mem::take(&mut self.ctx.session.repair);
        let (plan, term) = match (&self.role, &self.ctx.session.ended) {
            (Role::Waiting(_), Some(ended)) => (&ended.plan, Some(ended.term)),
            _ => (&self.ctx.session.plan, self.followed_term()),
        };
        let holds = |index| {
            self.ctx
                .payload_by(&plan.timeline, index, Use::Copy, frames)
                .is_some()
        };
        let packet = |index| self.repair_packet(plan, term?, index, frames);
        for action in repair.handle_timeout((&view, &self.ctx.session.roster), holds, packet, now) {
            match action {
                Action::Play(packet) => self.ctx.outputs.push_back(NodeOutput::Repair(packet)),
                Action::Request(to, nack) => self.ctx.send_control(Some(to), Message::Nack(nack)),
                Action::Answer(_, packet) if self.ctx.has(Flaw::RepairsOnTheMediaPort) => {
                    self.ctx.outputs.push_back(NodeOutput::Media(packet));
                }
                Action::Answer(to, packet) => {
                    let packet = packet.to_bytes();
                    self.ctx
                        .send_control(to, Message::Repair(Repair { packet }));
                }
            }
        }
        for _ in 0..repair.take_refused() {
            self.count_rejected("repair_budget");
        }
        self.ctx.session.repair = repair;
        self.ctx.session.repair.poll_timeout(&view, now)
    }

    /// This node's state, as far as repair needs it.
    pub(super) fn repair_view(&self) -> View {
        View {
            station: self.ctx.config.station,
            node: self.ctx.config.node,
            stance: match &self.role {
                Role::Following(follower) => Stance::Following {
                    leader: follower.term.leader,
                    addr: follower.addr,
                    heard_at: follower.heard_at,
                },
                Role::Leading(_) => Stance::Leading,
                Role::Waiting(_) => Stance::Waiting,
                Role::Founding(_) | Role::Over(_) | Role::Gone => Stance::Passive,
            },
            top: self.ctx.session.history.top(),
            settled_end: self.settled_end(),
            cut: self.ctx.session.plan.timeline.last_cut(),
            buffer: self.station_buffer().unwrap_or(self.ctx.session.buffer),
            flaws: self.ctx.flaws,
        }
    }

    /// One past the last frame for which this node's plan is certain.
    fn settled_end(&self) -> Option<FrameIndex> {
        let Role::Following(follower) = &self.role else {
            return self.role.leader().map(|leader| leader.next());
        };
        let (base, plan) = follower.base?;
        if self.ctx.has(Flaw::RepairsPastTheHorizon) {
            return Some(base.plus(WINDOW));
        }
        (plan == self.ctx.session.plan.digest()).then_some(follower.horizon(&self.ctx)?.plus(1))
    }

    /// The packet of a frame as it was on air, if this node holds the frame.
    fn repair_packet(
        &self,
        plan: &Plan,
        term: Term,
        index: FrameIndex,
        frames: &dyn Frames,
    ) -> Option<StreamPacket> {
        let payload = self
            .ctx
            .payload_by(&plan.timeline, index, Use::Copy, frames)?;
        let run = plan.timeline.run_at(index)?;
        let slot = Slot(run.starts_at.0 + index.since(run.first));
        let identity = (term.short(), plan.digest(), flags_of(plan, index));
        let marker = index == run.first;
        let packet = MediaPacket::place(
            &self.ctx.session.numbering,
            index,
            slot,
            marker,
            identity,
            &payload,
        )
        .after(plan.timeline.last_cut().short());
        Some(StreamPacket::of(&packet))
    }
}
