//! Delivery of commands to the leader, and their acknowledgement.
//!
//! A node repeats a command until it is answered, because the leader may die in between. The queue records the commands that have been
//! carried out, so a successor repeats none of them. The leader answers only when an heir holds the changed plan, so none is lost.

use std::collections::VecDeque;
use std::net::SocketAddr;
use std::time::Duration;

use super::{Event, Node, NodeContext};
use crate::station::planner::heard_song;
use lanradio_wire::command::{Change, Command, Done, Outcome, Refusal};
use lanradio_wire::control::Message;
use lanradio_wire::time::Instant;

/// The interval at which a command is repeated.
const RETRY_INTERVAL: Duration = Duration::from_millis(100);
/// A command that is not answered within this time is reported as failed.
const COMMAND_TIMEOUT: Duration = Duration::from_secs(5);
/// The most commands that wait at a time.
pub(super) const MAX_WAITING: usize = 64;

/// The commands that were given at this node.
#[derive(Debug, Default)]
pub(super) struct Outbox {
    unanswered: VecDeque<Pending>,
    /// The latest [`MAX_WAITING`] answers, oldest first.
    answers: VecDeque<(u64, Outcome)>,
}

#[derive(Debug)]
struct Pending {
    number: u64,
    change: Change,
    since: Instant,
    sent_at: Option<Instant>,
}

impl Outbox {
    /// The unanswered commands, with their numbers.
    pub(super) fn changes(&self) -> impl Iterator<Item = (u64, Change)> {
        self.unanswered
            .iter()
            .map(|pending| (pending.number, pending.change))
    }
}

impl Node {
    /// Submits a local user's change to the queue. [`Event::Commanded`] reports the outcome under `number`, which is random. Commands with
    /// the same number are carried out only once. Returns false if too many are waiting.
    pub fn handle_command(&mut self, number: u64, change: Change, now: Instant) -> bool {
        // A skip refers to the song that has just been chosen, or else to the one that is heard here.
        let chosen = self.ctx.session.plan.chosen().map(|(song, _)| song.into());
        let heard = || {
            heard_song(
                &self.ctx.session.plan,
                self.heard(),
                &self.ctx.session.hushed,
                self.play_position(),
            )
        };
        let change = match change {
            Change::Next(None) => Change::Next(chosen.or_else(|| Some(heard()?.0.id()))),
            change => change,
        };
        self.enqueue(number, change, now)
    }

    /// Whether a command given here is unanswered.
    pub fn is_asking(&self) -> bool {
        !self.ctx.outbox.unanswered.is_empty()
    }

    /// The outcome of a recent command that was given here, once it is answered.
    pub fn outcome(&self, number: u64) -> Option<Outcome> {
        let mut answers = self.ctx.outbox.answers.iter();
        answers.find_map(|(answered, outcome)| (*answered == number).then_some(*outcome))
    }

    /// Handles an answer from the leader. The sender needs no check, because no other node knows the number.
    pub(super) fn handle_done(&mut self, done: &Done) {
        if done.station == self.ctx.config.station {
            self.ctx.answer_own(done.number, done.outcome);
        }
    }

    /// Sends the commands and answers that are due. Returns the next deadline.
    pub(super) fn tick_commands(&mut self) -> Option<Instant> {
        while let Some(pending) = self.ctx.outbox.unanswered.front()
            && self.ctx.now.since(pending.since) >= COMMAND_TIMEOUT
        {
            self.ctx.answer_own(pending.number, Err(Refusal::NoAnswer));
        }
        let timeout = self
            .ctx
            .outbox
            .unanswered
            .front()
            .map(|pending| pending.since + COMMAND_TIMEOUT);
        [
            timeout,
            self.role.answer_commands(&mut self.ctx),
            self.forward(),
        ]
        .into_iter()
        .flatten()
        .min()
    }

    fn enqueue(&mut self, number: u64, change: Change, now: Instant) -> bool {
        self.ctx.now = self.ctx.now.max(now);
        self.ctx.timers.is_due = true;
        self.ctx
            .outbox
            .answers
            .retain(|(answered, _)| *answered != number);
        let outbox = &mut self.ctx.outbox.unanswered;
        let is_known = outbox.iter().any(|pending| pending.number == number);
        let has_room = outbox.len() < MAX_WAITING;
        if !is_known && has_room {
            outbox.push_back(Pending {
                number,
                change,
                since: self.ctx.now,
                sent_at: None,
            });
        }
        is_known || has_room
    }

    /// Sends the commands to the leader. Returns when to repeat them.
    fn forward(&mut self) -> Option<Instant> {
        let now = self.ctx.now;
        let leader = self.role.follower()?.addr?;
        let mut repeat_at = None;
        let mut messages = Vec::new();
        for pending in &mut self.ctx.outbox.unanswered {
            if pending
                .sent_at
                .is_none_or(|at| now.since(at) >= RETRY_INTERVAL)
            {
                pending.sent_at = Some(now);
                messages.push(Message::Command(Command {
                    station: self.ctx.config.station,
                    node: self.ctx.config.node,
                    number: pending.number,
                    change: pending.change,
                }));
            }
            repeat_at = repeat_at
                .into_iter()
                .chain(pending.sent_at.map(|at| at + RETRY_INTERVAL))
                .min();
        }
        for message in messages {
            self.ctx.send_control(Some(leader), message);
        }
        repeat_at
    }
}

impl NodeContext {
    /// Whether an unanswered command needs a leader.
    pub(super) fn awaits_leader(&self) -> bool {
        self.outbox.changes().next().is_some()
    }

    /// Whether an undo is unanswered. It needs a station, even if none is on air.
    pub(super) fn awaits_undo(&self) -> bool {
        let mut changes = self.outbox.changes();
        changes.any(|(_, change)| matches!(change, Change::Undo { .. }))
    }

    /// Refuses the pauses that a station has left unanswered when it ended. They would otherwise pause the next one.
    pub(super) fn refuse_pauses(&mut self) {
        let changes = self.outbox.changes();
        let pauses = changes.filter(|(_, change)| {
            matches!(change, Change::Pause | Change::FadeOut | Change::Toggle)
        });
        for (number, _) in Vec::from_iter(pauses) {
            self.answer_own(number, Err(Refusal::NothingPlays));
        }
    }

    pub(super) fn answer_own(&mut self, number: u64, outcome: Outcome) {
        let before = self.outbox.unanswered.len();
        self.outbox
            .unanswered
            .retain(|pending| pending.number != number);
        if self.outbox.unanswered.len() < before {
            let answers = &mut self.outbox.answers;
            answers.push_back((number, outcome));
            answers.drain(..answers.len().saturating_sub(MAX_WAITING));
            self.emit(Event::Commanded { number, outcome });
        }
    }

    pub(super) fn answer_command(&mut self, to: Option<SocketAddr>, number: u64, outcome: Outcome) {
        let station = self.config.station;
        match to {
            Some(_) => self.send_control(
                to,
                Message::Done(Done {
                    station,
                    number,
                    outcome,
                }),
            ),
            None => self.answer_own(number, outcome),
        }
    }
}
