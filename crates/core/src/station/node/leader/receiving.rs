//! A leader's handling of other nodes' messages, and the ranking of its heirs that results.

use std::net::SocketAddr;
use std::ops::ControlFlow::{Break, Continue};
use std::time::Duration;

use super::Leader;
use super::split_brain::CONTEST;
use crate::station::clock::ProbeOutcome;
use crate::station::election::Stance;
use crate::station::node::flow::{Flow, FormerLoop, Transition};
use crate::station::node::plausibility::{SOLO, compare, is_final};
use crate::station::node::{Event, NodeContext, Verdict};
use crate::station::rejections::Rejection;
use lanradio_wire::control::{Heartbeat, Hello, Message};
use lanradio_wire::election::Confirm;
use lanradio_wire::media::{Flags, MediaPacket};
use lanradio_wire::probe::Probe;
use lanradio_wire::time::Instant;

/// Two stations of one site settle their contest within this time, so no warning is given earlier.
const SETTLED_WITHIN: Duration = Duration::from_millis(800);
/// The most other stations on the group that the user is warned about.
const MAX_STATION_WARNINGS: usize = 16;

impl Leader {
    /// Handles a control message. Returns true if it is accepted.
    pub(in crate::station::node) fn handle_message(
        &mut self,
        ctx: &mut NodeContext,
        from: SocketAddr,
        message: &Message,
        arrived: Instant,
    ) -> Flow<bool> {
        if ctx.rejects_term(self.term, from, message) {
            return Continue(false);
        }
        match message {
            Message::Heartbeat(beat) if beat.station == ctx.config.station => {
                self.handle_rival_heartbeat(ctx, from, beat, arrived)?
            }
            Message::Heartbeat(beat) if !is_final(beat) => {
                self.handle_other_station(ctx, from, beat, arrived)?;
                return Continue(false);
            }
            Message::Confirm(confirm) => return Continue(self.handle_confirm(ctx, from, confirm)),
            Message::Hello(hello) => self.handle_hello(ctx, from, hello),
            Message::Ask(request) => _ = ctx.vote(from, request, Stance::Leading(self.term)),
            Message::Stale(stale) => self.handle_stale(ctx, stale)?,
            Message::Probe(probe) => self.handle_probe(ctx, from, probe, arrived)?,
            Message::Report(report) => ctx.record_report(from, report),
            Message::Command(command) => self.handle_forwarded(ctx, from, command),
            Message::Lead(request) => self.handle_lead_request(ctx, from, request),
            _ => return Continue(false),
        }
        Continue(true)
    }

    /// Handles a media packet of this station.
    pub(in crate::station::node) fn handle_media(
        &mut self,
        ctx: &mut NodeContext,
        packet: &MediaPacket<'_>,
    ) -> (Verdict, Flow) {
        let element = packet.element;
        if let Err(verdict) = ctx.check_term(self.term, element.term) {
            return (verdict, Continue(()));
        }
        let verdict = if element.flags.has(Flags::SOLO) {
            SOLO
        } else {
            compare(
                (self.term, Some(ctx.session.plan.digest())),
                element.term,
                element.plan,
            )
        };
        let index = ctx.session.numbering.index(element.index_high, packet.seq);
        let flow = self.handle_others_frame(ctx, element.term, index, element.flags.stands_in());
        (verdict, flow)
    }

    /// Ranks the heirs.
    pub(in crate::station::node) fn order_heirs(&self, ctx: &mut NodeContext) {
        // A leader sends no hellos, so it uses the hello timer to expire nodes that are gone.
        if ctx.now >= ctx.timers.hello_at {
            ctx.session.roster.forget(ctx.now);
            ctx.timers.hello_at = ctx.now + ctx.session.roster.hello_every();
        }
        ctx.session.roster.order_heirs(self.term, ctx.now);
    }

    /// How many others follow this leader now.
    pub(in crate::station::node) fn supporters(&self, ctx: &NodeContext) -> u16 {
        let since = match &self.contact {
            // In a contest only recent confirmations count: heartbeats are frequent, and a node heard a moment ago may be cut off now.
            Some(contact) => contact.since.max(ctx.now - CONTEST),
            None => ctx.now - Duration::from_secs(1),
        };
        let count = ctx.session.roster.supporters(self.term, since);
        u16::try_from(count).unwrap_or(u16::MAX)
    }

    pub(in crate::station::node) fn handle_hello(
        &mut self,
        ctx: &mut NodeContext,
        from: SocketAddr,
        hello: &Hello,
    ) {
        if ctx.owes_heartbeat(from, hello) {
            self.send_heartbeat(ctx, Some(from));
        } else if ctx.record_member(from, hello) {
            // Rank a new node at once: it must be able to take over soon, and in a small station every node's readiness matters.
            self.order_heirs(ctx);
            // `add` and `announce` wait to learn whether there is a room.
            ctx.announce_volume();
        }
    }

    /// Handles a confirmation. Returns false if its sender is unknown, or it does not confirm this leader.
    fn handle_confirm(
        &mut self,
        ctx: &mut NodeContext,
        from: SocketAddr,
        confirm: &Confirm,
    ) -> bool {
        if (confirm.station, confirm.term) != (ctx.config.station, self.term)
            || confirm.number > self.number
        {
            return false;
        }
        let admits_strangers = ctx.session.quorum > 1;
        let roster = &mut ctx.session.roster;
        if !roster.handle_confirm(confirm, from, admits_strangers, ctx.now) {
            ctx.refuse(Rejection::UnknownConfirmer, Some(from));
            return false;
        }
        if confirm.plan == ctx.session.plan.digest() {
            self.commands.copied_version = ctx.session.plan.version();
        }
        self.renew_lease(ctx);
        true
    }

    fn handle_probe(
        &self,
        ctx: &mut NodeContext,
        from: SocketAddr,
        probe: &Probe,
        arrived: Instant,
    ) -> Flow {
        let term = self.term;
        let clock = self.clock;
        let now = ctx.now;
        let outcome = ctx.session.clock.handle_probe(
            (from, probe),
            (term, clock),
            &ctx.session.roster,
            arrived,
            now,
        );
        match outcome {
            Ok(ProbeOutcome::Answer(time)) => ctx.send_control(Some(from), Message::Time(time)),
            Ok(ProbeOutcome::Resign) => {
                return Break(Transition::step_down(term, "its clock has jumped"));
            }
            Err(doubt) => ctx.refuse(doubt, Some(from)),
        }
        Continue(())
    }

    fn handle_other_station(
        &mut self,
        ctx: &mut NodeContext,
        from: SocketAddr,
        beat: &Heartbeat,
        arrived: Instant,
    ) -> Flow {
        ctx.record_other_station();
        self.handle_others_side(ctx, beat);
        let is_unsettled = ctx
            .heard_other()
            .is_some_and(|other| ctx.now >= other.since + SETTLED_WITHIN);
        let is_young = self.may_yield(ctx.now);
        // Of two young stations, the one whose leader has the lower id stays.
        let yields = self.yields_to == Some(beat.station)
            || is_young && !(beat.young && ctx.config.node < beat.term.leader);
        if yields {
            if self.confirm_sighting(beat, arrived) {
                ctx.report_joining(from, beat);
                let is_new = !ctx.session.is_resumed && self.yields_to.is_none();
                let former_loop = if is_new {
                    FormerLoop::Keep
                } else {
                    FormerLoop::Drop
                };
                return Break(Transition::join(beat, arrived, former_loop));
            }
        } else if is_unsettled && !is_young && !beat.young && !ctx.session.is_resumed {
            warn_of_other_station(ctx, from, beat);
        }
        Continue(())
    }
}

fn warn_of_other_station(ctx: &mut NodeContext, from: SocketAddr, beat: &Heartbeat) {
    if !ctx.warned.stations.contains(&beat.station)
        && ctx.warned.stations.len() < MAX_STATION_WARNINGS
    {
        ctx.warned.stations.push(beat.station);
        ctx.emit(Event::Warning(format!(
            "another station ({}) is on air on the same group, sent by {} at {}: each listener hears only one of \
             the two; stop one, or give it a different --group",
            beat.station, beat.name, from
        )));
    }
}
