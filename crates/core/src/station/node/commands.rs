//! Delivery of commands to the leader or to a room, and their acknowledgement.
//!
//! A node repeats a command until it is answered, because the leader may die in between. The queue records the commands that have been
//! carried out, so a successor repeats none of them. The leader answers only when an heir holds the changed plan, so none is lost.

use std::collections::VecDeque;
use std::net::SocketAddr;
use std::time::Duration;

use super::leader::Owed;
use super::roles::Role;
use super::{Event, Frames, Node};
use crate::station::flaws::Flaw;
use crate::station::planner::heard_song;
use crate::station::queue::RequestId;
use crate::station::rejections::Rejection;
use crate::station::released;
use lanradio_wire::NodeId;
use lanradio_wire::command::{Change, Command, Done, Outcome, Refusal};
use lanradio_wire::control::Message;
use lanradio_wire::room::{SetVolume, VolumeChange};
use lanradio_wire::time::Instant;

/// The interval at which a command is repeated.
const RETRY_INTERVAL: Duration = Duration::from_millis(100);
/// A command that is not answered within this time is reported as failed.
const COMMAND_TIMEOUT: Duration = Duration::from_secs(5);
/// How long a leader waits for an heir to hold the changed plan.
const COPIED_WITHIN: Duration = Duration::from_secs(1);
/// The most commands that wait at a time.
const MAX_WAITING: usize = 64;

/// The commands that were given at this node and have not been answered.
#[derive(Debug, Default)]
pub(super) struct Outbox(VecDeque<Pending>);

#[derive(Debug)]
struct Pending {
    number: u64,
    request: Request,
    since: Instant,
    sent_at: Option<Instant>,
}

#[derive(Clone, Copy, Debug)]
enum Request {
    /// For the leader.
    Queue(Change),
    /// For this room.
    Room(NodeId, VolumeChange),
}

impl Node {
    /// Submits a local user's change to the queue. [`Event::Commanded`] reports the outcome under `number`, which is random. Commands with
    /// the same number are carried out only once. Returns false if too many are waiting.
    pub fn handle_command(&mut self, number: u64, change: Change, now: Instant) -> bool {
        // A skip refers to the song that is heard here.
        let heard = || {
            heard_song(
                &self.session.plan,
                self.heard(),
                &self.session.hushed,
                self.play_position(),
            )
        };
        let change = match change {
            Change::Next(None) => Change::Next(heard().map(|(song, _)| song.id())),
            change => change,
        };
        self.enqueue(number, Request::Queue(change), now)
    }

    /// Like `handle_command`, for the volume of a room, which may be this one.
    pub(crate) fn handle_volume(
        &mut self,
        number: u64,
        room: NodeId,
        change: VolumeChange,
        now: Instant,
    ) -> bool {
        let is_taken = self.enqueue(number, Request::Room(room, change), now);
        if room == self.config.node {
            let outcome = self
                .apply_volume(number, change)
                .then_some(())
                .ok_or(Refusal::NoRoom);
            self.answer_own(number, outcome);
        }
        is_taken
    }

    /// Whether a command given here is unanswered.
    pub fn is_asking(&self) -> bool {
        !self.outbox.0.is_empty()
    }

    /// Whether an unanswered command needs a leader.
    pub(super) fn awaits_leader(&self) -> bool {
        self.outbox
            .0
            .iter()
            .any(|pending| matches!(pending.request, Request::Queue(_)))
    }

    /// Queues a command that another node has forwarded to this leader.
    pub(super) fn handle_forwarded(&mut self, from: SocketAddr, command: &Command) {
        let Role::Leading(leader) = &mut self.role else {
            return;
        };
        if command.station != self.config.station {
            return;
        }
        let is_known = self
            .session
            .roster
            .get(command.node)
            .is_some_and(|peer| peer.addr == from);
        if !is_known || leader.commands.to_do.len() >= MAX_WAITING {
            return self.refuse(Rejection::UnknownCommander, Some(from));
        }
        leader
            .commands
            .to_do
            .push_back((Some(from), command.number, command.change));
        self.timers.is_due = true;
    }

    /// Handles an answer from the leader or a room. The sender needs no check, because no other node knows the number.
    pub(super) fn handle_done(&mut self, done: &Done) {
        if done.station == self.config.station {
            self.answer_own(done.number, done.outcome);
        }
    }

    pub(super) fn answer_own(&mut self, number: u64, outcome: Outcome) {
        let before = self.outbox.0.len();
        self.outbox.0.retain(|pending| pending.number != number);
        if self.outbox.0.len() < before {
            self.tell(Event::Commanded { number, outcome });
        }
    }

    /// Sends the commands and answers that are due. Returns the next deadline.
    pub(super) fn tick_commands(&mut self) -> Option<Instant> {
        while let Some(pending) = self.outbox.0.front()
            && self.latest.since(pending.since) >= COMMAND_TIMEOUT
        {
            self.answer_own(pending.number, Err(Refusal::NoAnswer));
        }
        let timeout = self
            .outbox
            .0
            .front()
            .map(|pending| pending.since + COMMAND_TIMEOUT);
        [timeout, self.answer_owed(), self.forward()]
            .into_iter()
            .flatten()
            .min()
    }

    /// Carries out the commands that have reached this leader, and those of its own that its predecessor has not answered.
    pub(super) fn carry_out_commands(&mut self, frames: &dyn Frames) {
        if self.is_handing_over() {
            return;
        }
        let Role::Leading(leader) = &mut self.role else {
            return;
        };
        let own = self
            .outbox
            .0
            .iter()
            .filter_map(|pending| match pending.request {
                Request::Queue(change) => Some((None, pending.number, change)),
                Request::Room(..) => None,
            });
        let to_do: Vec<_> = leader.commands.to_do.drain(..).chain(own).collect();
        let version = self.session.plan.version();
        for (to, number, change) in to_do {
            if self.role.leader().is_some_and(|leader| {
                leader
                    .commands
                    .owed
                    .iter()
                    .any(|owed| owed.number == number)
            }) {
                continue;
            }
            let receipt = self
                .session
                .plan
                .queue()
                .receipt(RequestId::Command(number));
            if let Some(outcome) = receipt.filter(|_| !self.has(Flaw::RepeatsRetries)) {
                self.answer_command(to, number, outcome);
                continue;
            }
            let Some(outcome) =
                self.with_planner(frames, |planning| planning.carry_out(number, change))
            else {
                return;
            };
            tracing::debug!(?change, ?outcome, "command");
            self.publish();
            let owed = Owed {
                to,
                number,
                outcome,
                version: self.session.plan.version(),
                done_at: self.latest,
            };
            if let Some(leader) = self.role.leader_mut() {
                leader.commands.owed.push(owed);
            }
        }
        if self.session.plan.version() != version {
            self.send_heartbeat(None);
        }
    }

    fn enqueue(&mut self, number: u64, request: Request, now: Instant) -> bool {
        self.latest = self.latest.max(now);
        self.timers.is_due = true;
        let outbox = &mut self.outbox.0;
        let is_known = outbox.iter().any(|pending| pending.number == number);
        let has_room = outbox.len() < MAX_WAITING;
        if !is_known && has_room {
            outbox.push_back(Pending {
                number,
                request,
                since: self.latest,
                sent_at: None,
            });
        }
        is_known || has_room
    }

    /// Sends the commands to the nodes that are to carry them out. Returns when to repeat them.
    fn forward(&mut self) -> Option<Instant> {
        let now = self.latest;
        let station = self.config.station;
        let node = self.config.node;
        let leader = self
            .role
            .follower_mut()
            .and_then(|following| following.addr);
        let mut repeat_at = None;
        let mut messages = Vec::new();
        for pending in &mut self.outbox.0 {
            let number = pending.number;
            let (to, message) = match pending.request {
                Request::Queue(change) => {
                    let change = released::with_leaders_ids(change, &self.session.plan);
                    (
                        leader,
                        Message::Command(Command {
                            station,
                            node,
                            number,
                            change,
                        }),
                    )
                }
                Request::Room(room, change) => {
                    let to = self.session.roster.get(room).map(|peer| peer.addr);
                    (
                        to,
                        Message::SetVolume(SetVolume {
                            station,
                            node,
                            number,
                            change,
                        }),
                    )
                }
            };
            if to.is_none() {
                continue;
            }
            if pending
                .sent_at
                .is_none_or(|at| now.since(at) >= RETRY_INTERVAL)
            {
                pending.sent_at = Some(now);
                messages.push((to, message));
            }
            repeat_at = repeat_at
                .into_iter()
                .chain(pending.sent_at.map(|at| at + RETRY_INTERVAL))
                .min();
        }
        for (to, message) in messages {
            self.send_control(to, message);
        }
        repeat_at
    }

    /// Answers the commands whose result an heir holds, or that have waited too long for an heir. Returns the next deadline.
    fn answer_owed(&mut self) -> Option<Instant> {
        let now = self.latest;
        let is_last =
            self.session.roster.heirs().is_empty() || matches!(self.role, Role::Over { .. });
        let commands = &mut self.role.leader_mut()?.commands;
        let copied = commands.copied_version;
        let is_due = |owed: &mut Owed| {
            is_last || copied >= owed.version || now.since(owed.done_at) >= COPIED_WITHIN
        };
        let due: Vec<Owed> = commands.owed.extract_if(.., is_due).collect();
        let next = commands
            .owed
            .first()
            .map(|oldest| oldest.done_at + COPIED_WITHIN);
        for owed in due {
            self.answer_command(owed.to, owed.number, owed.outcome);
        }
        next
    }

    fn answer_command(&mut self, to: Option<SocketAddr>, number: u64, outcome: Outcome) {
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
