//! A leader's part in a command: it carries it out once, and answers when an heir holds the changed plan.

use std::net::SocketAddr;
use std::time::Duration;

use super::{Leader, Owed, Phase};
use crate::station::flaws::Flaw;
use crate::station::node::commands::MAX_WAITING;
use crate::station::node::{Event, Frames, NodeContext};
use crate::station::queue::{Op, RequestId};
use crate::station::rejections::Rejection;
use crate::token_bucket::TokenBucket;
use lanradio_wire::Slot;
use lanradio_wire::command::{Change, Command};
use lanradio_wire::time::Instant;

/// How long a leader waits for an heir to hold the changed plan.
const COPIED_WITHIN: Duration = Duration::from_secs(1);
/// In a long row of changes, the interval between their heartbeats. It keeps them at a rate that followers find plausible.
const CHANGE_BEAT_INTERVAL: Duration = Duration::from_millis(10);
/// How many changes are announced without that interval.
const CHANGE_BEAT_BURST: u32 = 10;

/// The extra heartbeats that make followers fetch a changed plan at once.
#[derive(Clone, Debug)]
pub(super) struct ChangeBeats {
    is_due: bool,
    budget: TokenBucket,
}

impl Default for ChangeBeats {
    fn default() -> ChangeBeats {
        ChangeBeats {
            is_due: false,
            budget: TokenBucket::with_capacity(CHANGE_BEAT_INTERVAL, CHANGE_BEAT_BURST),
        }
    }
}

impl Leader {
    /// Asks for a heartbeat ahead of the regular one.
    pub(in crate::station::node) fn announce_change(&mut self) {
        self.commands.change_beats.is_due = self.number > 0;
    }

    /// Queues a command that another node has forwarded to this leader.
    pub(super) fn handle_forwarded(
        &mut self,
        ctx: &mut NodeContext,
        from: SocketAddr,
        command: &Command,
    ) {
        if command.station != ctx.config.station {
            return;
        }
        let is_known = ctx
            .session
            .roster
            .get(command.node)
            .is_some_and(|peer| peer.addr == from);
        if !is_known || self.commands.to_do.len() >= MAX_WAITING {
            return ctx.refuse(Rejection::UnknownCommander, Some(from));
        }
        self.commands
            .to_do
            .push_back((Some(from), command.number, command.change));
        ctx.timers.is_due = true;
    }

    /// Carries out the commands that have reached this leader, and those of its own that its predecessor has not answered.
    pub(super) fn carry_out_commands(&mut self, ctx: &mut NodeContext, frames: &dyn Frames) {
        if self.is_handing_over() {
            self.commands.change_beats.is_due = false;
            return;
        }
        let own = ctx
            .outbox
            .changes()
            .map(|(number, change)| (None, number, change));
        let to_do: Vec<_> = self.commands.to_do.drain(..).chain(own).collect();
        let before = ctx.session.plan.version();
        let mut buffer = None;
        for (to, number, change) in to_do {
            if self.commands.owed.iter().any(|owed| owed.number == number) {
                continue;
            }
            let receipt = ctx.session.plan.queue().receipt(RequestId::Command(number));
            if let Some(outcome) = receipt.filter(|_| !ctx.has(Flaw::RepeatsRetries)) {
                ctx.answer_command(to, number, outcome);
                continue;
            }
            let Some(outcome) =
                self.with_planner(ctx, frames, |planning| planning.carry_out(number, change))
            else {
                return;
            };
            tracing::debug!(?change, ?outcome, "command");
            match change {
                Change::Buffer(ms) => buffer = Some(Duration::from_millis(ms.into())),
                Change::Unicast => ctx.emit(Event::UnicastOnly),
                _ => {}
            }
            ctx.publish();
            let owed = Owed {
                to,
                number,
                outcome,
                version: ctx.session.plan.version(),
                done_at: ctx.now,
            };
            self.commands.owed.push(owed);
        }
        if ctx.session.plan.jump.is_some() {
            self.with_planner(ctx, frames, |planning| planning.finish_jump());
            ctx.publish();
        }
        if ctx.session.plan.queue().state().outgoing.is_some() {
            self.with_planner(ctx, frames, |planning| planning.finish_replacement());
            ctx.publish();
        }
        if let Some(edit) = ctx.expired_edit() {
            self.with_planner(ctx, frames, |planning| planning.apply(Op::Expire(edit)));
        }
        if ctx.session.plan.version() != before {
            self.announce_change();
        }
        let beats = &mut self.commands.change_beats;
        if beats.is_due && beats.budget.try_spend(ctx.now) {
            beats.is_due = false;
            self.send_heartbeat(ctx, None);
        }
        if let Some(buffer) = buffer {
            self.set_buffer(ctx, buffer);
        }
    }

    /// Announces a new buffer in the next slot. By then listeners have the Hush of the frames that a shorter buffer makes overdue.
    fn set_buffer(&mut self, ctx: &mut NodeContext, buffer: Duration) {
        ctx.session.buffer = buffer;
        if let Phase::Playing(pacer) = &mut self.phase {
            pacer.set_buffer(buffer);
        }
        self.beat_due = Slot(self.clock.slot(ctx.now).0 + 1);
        self.commands.buffer_beat = Some((self.term, self.number + 1));
    }

    /// Answers the commands whose result an heir holds, or that have waited too long for an heir. Returns the next deadline.
    pub(in crate::station::node) fn answer_owed(
        &mut self,
        ctx: &mut NodeContext,
        is_over: bool,
    ) -> Option<Instant> {
        let now = ctx.now;
        let is_last = ctx.session.roster.heirs().is_empty() || is_over;
        let commands = &mut self.commands;
        let roster = &ctx.session.roster;
        commands.buffer_beat.take_if(|beat| {
            roster.heirs().iter().all(|heir| {
                let last = roster.get(*heir).and_then(|peer| peer.confirmed);
                last.is_some_and(|last| (last.term, last.number) >= *beat)
            })
        });
        let copied = commands
            .buffer_beat
            .is_none()
            .then_some(commands.copied_version);
        let is_due = |owed: &mut Owed| {
            is_last || copied >= Some(owed.version) || now.since(owed.done_at) >= COPIED_WITHIN
        };
        let due: Vec<Owed> = commands.owed.extract_if(.., is_due).collect();
        let next = commands
            .owed
            .first()
            .map(|oldest| oldest.done_at + COPIED_WITHIN);
        for owed in due {
            ctx.answer_command(owed.to, owed.number, owed.outcome);
        }
        let beats = &self.commands.change_beats;
        let beat_at = (beats.is_due && !is_over).then(|| beats.budget.ready_at());
        next.into_iter().chain(beat_at).min()
    }
}
