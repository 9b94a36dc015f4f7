//! A node's inputs. Each one is passed to the current role, and the transition that results is carried out.

use std::net::SocketAddr;
use std::ops::ControlFlow::{Break, Continue};
use std::time::Duration;

use super::flow::Transition;
use super::roles::Role;
use super::{Frames, Node, NodeOutput, Verdict};
use crate::station::flaws::Flaw;
use lanradio_wire::control::{EndReason, Message};
use lanradio_wire::media::MediaPacket;
use lanradio_wire::rtcp::Sent;
use lanradio_wire::time::Instant;
use lanradio_wire::{NodeId, StationId};

/// A node that misses its deadline by more than this has stalled, and others may have taken over.
const STALL: Duration = Duration::from_millis(200);
/// How long a node listens after a stall before it sends.
const LISTEN: Duration = Duration::from_millis(45);

impl Node {
    /// Handles a message from the control port or this node's own socket. Returns true if the message is accepted. The caller must act on
    /// it only in that case.
    ///
    /// A heartbeat is accepted if it is the followed leader's newest, or comes from another leader of the station that this node leads. A
    /// confirmation is accepted if it comes from an heir of this leader.
    pub fn handle_control(
        &mut self,
        from: SocketAddr,
        message: &Message,
        arrived: Instant,
        now: Instant,
    ) -> bool {
        self.advance(now);
        self.ctx.session.repair.handle_traffic(self.ctx.now);
        if !is_for(self.ctx.config.node, message) {
            return false;
        }
        let station = self.ctx.config.station;
        let roster = &mut self.ctx.session.roster;
        match message {
            // These messages mean the same in every role.
            Message::Nack(nack) => self.handle_nack(from, *nack),
            Message::Done(done) => self.handle_done(done),
            Message::Loudness(loudness) => self.handle_loudness(from, loudness),
            Message::Held(held) if held.station == station => {
                roster.handle_held(held, from, self.ctx.now)
            }
            _ => return self.step(from, message, arrived.min(self.ctx.now)),
        }
        true
    }

    /// Handles a packet from the media port. Do not pass this node's own packets, or other programs' RTP.
    pub fn handle_media(
        &mut self,
        packet: &MediaPacket<'_>,
        arrived: Instant,
        now: Instant,
    ) -> Verdict {
        self.advance(now);
        let ctx = &mut self.ctx;
        ctx.session.repair.handle_traffic(ctx.now);
        let is_ours = packet.station == ctx.config.station;
        match &mut self.role {
            Role::Following(follower) if is_ours => {
                follower.handle_media(ctx, packet, arrived.min(ctx.now))
            }
            Role::Leading(leader) if is_ours => {
                let (verdict, flow) = leader.handle_media(ctx, packet);
                self.apply(flow);
                verdict
            }
            Role::Founding(founder) => {
                founder.handle_media(packet.station, ctx.now);
                Verdict::Unknown
            }
            _ => Verdict::Unknown,
        }
    }

    /// Does the work that is due.
    pub fn handle_timeout(&mut self, now: Instant, frames: &dyn Frames) {
        self.advance(now);
        let ctx = &mut self.ctx;
        if ctx.is_listening() {
            return;
        }
        ctx.timers.is_due = false;
        ctx.timers.leader_missed_at = None;
        ctx.outputs.extend(ctx.timers.take_delayed(Some(ctx.now)));
        self.tick_role(frames);
        self.ctx.review_edits();
        let deadlines = [
            self.tick_relieved(),
            self.role.tick_hello(&mut self.ctx, frames),
            self.tick_reporting(),
            self.tick_clock(),
            self.tick_replication(frames),
            self.tick_supplier(),
            self.tick_commands(),
            self.ask_for_lead(),
            self.tick_repair(frames),
        ];
        self.ctx.timers.wake_at = deadlines.into_iter().flatten().min();
    }

    /// The node's part of [`Engine::handle_short_turn`](crate::engine::Engine::handle_short_turn).
    pub(crate) fn handle_short_turn(&mut self, now: Instant, frames: &dyn Frames) -> bool {
        self.advance(now);
        let ctx = &mut self.ctx;
        let now = ctx.now;
        let housekeeping_at = ctx.timers.next_housekeeping(now);
        if ctx.is_listening() || housekeeping_at.is_some_and(|at| at <= now) {
            return false;
        }
        let flow = match &mut self.role {
            Role::Following(follower) => follower.watch_leader(ctx, frames),
            Role::Leading(leader) if leader.has_only_frames_to_send(ctx) => {
                leader.send_planned(ctx, frames)
            }
            _ => return false,
        };
        self.apply(flow);
        let is_stream =
            |output: &NodeOutput| matches!(output, NodeOutput::Media(_) | NodeOutput::Rtcp(_));
        self.ctx.outputs.iter().all(is_stream) && self.poll_timeout().is_none_or(|at| at > now)
    }

    /// Makes the node leave. A leader hands over to an heir, or ends the station after the last sent frame if there is none. A follower
    /// that has added songs leaves once they are safe. A second call ends any waiting.
    pub fn handle_leave(&mut self, now: Instant) {
        self.ctx.now = self.ctx.now.max(now);
        self.note_copiers();
        match &mut self.role {
            Role::Founding(_) | Role::Waiting(_) => self.become_gone(),
            Role::Following(_) => self.depart(),
            Role::Leading(leader) => {
                let flow = leader.leave(&mut self.ctx);
                self.apply(flow);
            }
            Role::Over(ending) => ending.leave(&mut self.ctx),
            Role::Gone => {}
        }
    }

    /// Ends the station for all nodes. Returns false if this node neither leads nor is the lone survivor.
    pub fn handle_stop(&mut self, reason: EndReason, now: Instant) -> bool {
        self.ctx.now = self.ctx.now.max(now);
        self.lead_if_alone();
        matches!(self.role, Role::Leading(_)) && self.apply(Break(Transition::End(reason)))
    }

    /// Makes a solo node the leader of a new term.
    pub(crate) fn lead_if_alone(&mut self) {
        if let Role::Following(follower) = &self.role {
            self.apply(follower.lead_if_alone(&self.ctx));
        }
    }

    /// Follows the station that the listener's player has tuned in to, or none.
    pub fn follow(&mut self, station: Option<StationId>) {
        let follows = match &self.role {
            // The player may still be tuned to a station that has ended. A founder joins one that is on air by itself.
            Role::Following(follower) if follower.is_candidate_founder(&self.ctx) => return,
            // With a quorum, silence does not end the station: this node's vote may be needed.
            Role::Following(follower) if follower.quorum > 1 && station.is_none() => return,
            Role::Waiting(waiting) => waiting.station,
            Role::Following(_) => Some(self.ctx.config.station),
            _ => return,
        };
        if follows != station {
            self.become_waiting(station);
        }
    }

    /// Reports that this node, so far audible only on its own machine, has joined a network. Its station counts as newly founded there, and
    /// so yields to one that is on air. A resumed station may be the building's, so it contends instead.
    pub(crate) fn handle_network(&mut self, now: Instant) {
        self.ctx.now = self.ctx.now.max(now);
        match &mut self.role {
            Role::Founding(_) => {
                self.become_founding(self.ctx.now);
            }
            Role::Leading(leader) if !self.ctx.session.is_resumed => {
                leader.is_founder = true;
                leader.founded_at = self.ctx.now;
                leader.sighting = None;
            }
            _ => {}
        }
    }

    /// Adopts the counters in the leader's sender report, so that this node can continue them if it takes over.
    pub(crate) fn handle_sent(&mut self, from: SocketAddr, sent: Sent) {
        if let Role::Following(follower) = &self.role
            && follower.addr == Some(from)
            && sent.source == self.ctx.config.station
        {
            self.ctx.session.history.learn(sent.packets, sent.octets);
        }
    }

    /// Passes a message to the role. If the message changes the role, the new role handles it too.
    fn step(&mut self, from: SocketAddr, message: &Message, arrived: Instant) -> bool {
        let ctx = &mut self.ctx;
        let flow = match &mut self.role {
            Role::Founding(founder) => founder.handle_message(ctx, from, message, arrived),
            Role::Waiting(waiting) => waiting.handle_message(ctx, from, message, arrived),
            Role::Following(follower) => follower.handle_message(ctx, from, message, arrived),
            Role::Leading(leader) => leader.handle_message(ctx, from, message, arrived),
            Role::Over(ending) => ending.handle_message(ctx, from, message),
            Role::Gone => Continue(false),
        };
        match flow {
            Continue(is_accepted) => is_accepted,
            // The heartbeat that makes a node give up its leader was rejected, so the node does not join with it.
            Break(transition @ Transition::Wait(_)) => {
                self.become_next(transition);
                false
            }
            Break(transition) => {
                self.become_next(transition);
                self.step(from, message, arrived);
                !matches!(transition, Transition::Join { .. })
            }
        }
    }

    /// Runs the role's timers. A node that founds a station or takes over begins its new work in the same turn.
    fn tick_role(&mut self, frames: &dyn Frames) {
        let ctx = &mut self.ctx;
        let flow = match &mut self.role {
            Role::Founding(founder) => founder.handle_timeout(ctx),
            Role::Following(follower) => follower.handle_timeout(ctx, frames),
            Role::Leading(leader) => leader.handle_timeout(ctx, frames),
            Role::Over(ending) => ending.handle_timeout(ctx),
            Role::Waiting(_) | Role::Gone => Continue(()),
        };
        self.apply(flow);
        if matches!(flow, Break(Transition::Found | Transition::Lead(_))) {
            self.tick_role(frames);
        }
    }

    /// Advances the time, and detects a stall, after which the node only listens for a moment. It precedes every input, because packets
    /// that waited in the sockets may be as old as the stall and must not be answered.
    pub(super) fn advance(&mut self, now: Instant) {
        self.ctx.now = self.ctx.now.max(now);
        let now = self.ctx.now;
        // A deadline long past may have been set only just now, so lateness counts from the node's last activity at the earliest.
        let deadline = self
            .poll_timeout()
            .map(|at| at.max(self.ctx.timers.active_at));
        let has_stalled = deadline.is_some_and(|at| now.since(at) > STALL);
        self.ctx.timers.active_at = now;
        if has_stalled {
            self.ctx.counters.rejections.handle_stall(now);
        }
        if !has_stalled || self.ctx.has(Flaw::ResumeAtOnce) {
            return;
        }
        let knows_others = match &mut self.role {
            Role::Following(follower) => {
                // Any votes for its current round are out of date.
                follower.election.abandon_round();
                true
            }
            Role::Leading(_) | Role::Over(_) => !self.ctx.session.roster.heirs().is_empty(),
            _ => false,
        };
        if knows_others {
            tracing::debug!("stood still; listening before speaking");
            self.ctx.timers.listen_until = now + LISTEN;
        }
    }
}

/// False for a message of `node` itself, which the kernel has looped back, and for a response to another candidate.
fn is_for(node: NodeId, message: &Message) -> bool {
    let sender = match message {
        Message::Reply(response) => return response.candidate == node,
        Message::Hello(hello) => hello.node,
        Message::Heartbeat(beat) => beat.term.leader,
        Message::Confirm(confirm) => confirm.node,
        Message::Ask(request) => request.node,
        Message::Stale(stale) => stale.node,
        Message::Report(report) => report.node,
        Message::Probe(probe) => probe.node,
        Message::Command(command) => command.node,
        Message::Loudness(loudness) => loudness.node,
        _ => return true,
    };
    sender != node
}
