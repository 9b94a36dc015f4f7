//! Delivery of queue commands to the leader, and their acknowledgement.
//!
//! Each command is a change of the plan by the leader, and takes effect a cover horizon after the frame that goes on air next. So covers,
//! takeovers and split brains go by the plan as ever. A node that is asked and does not lead hands the command on, again until
//! it is answered: the leader may die in between. Which commands were done is part of the plan, so its successor does none of them twice;
//! and a command is answered when an heir holds the plan that it has changed, so none is lost after that.

use std::collections::VecDeque;
use std::net::SocketAddr;
use std::time::Duration;

use super::leader::{Commands, Owed};
use super::roles::Role;
use super::{Event, Frames, Node};
use crate::station::rejections::Doubt;
use lanradio_wire::NodeId;
use lanradio_wire::command::{Change, Command, Done, Outcome, Refusal};
use lanradio_wire::control::Message;
use lanradio_wire::room::{SetVolume, VolumeChange};
use lanradio_wire::time::Instant;

/// How soon a command is sent again.
const ASK_AGAIN: Duration = Duration::from_millis(100);
/// A command that was not answered for so long was not done, as far as anybody knows.
const COMMAND_TIMEOUT: Duration = Duration::from_secs(5);
/// For so long a leader waits for an heir that holds the changed plan.
const COPIED_WITHIN: Duration = Duration::from_secs(1);
/// Commands that wait at a time; more than people give in a moment.
const MAX_WAITING: usize = 64;

/// Commands on their way.
#[derive(Debug, Default)]
pub(super) struct QueueControl {
    /// What is asked for here, until it is answered.
    own: VecDeque<Own>,
}

#[derive(Debug)]
struct Own {
    number: u64,
    wish: Wish,
    since: Instant,
    sent_at: Option<Instant>,
}

#[derive(Clone, Copy, Debug)]
enum Wish {
    /// For the leader.
    Queue(Change),
    /// For this node.
    Room(NodeId, VolumeChange),
}

impl Node {
    /// Somebody at this node wants the queue to be changed. What comes of it is told by [`Event::Commanded`] with this number, drawn at
    /// random; a command of the same number is done once. `false` if too many wait.
    pub fn handle_command(&mut self, number: u64, change: Change, now: Instant) -> bool {
        // Who skips a song means the one that is heard here.
        let change = match change {
            Change::Next(None) => Change::Next(self.heard_song().map(|(song, _)| song)),
            change => change,
        };
        self.want(number, Wish::Queue(change), now)
    }

    /// The same for the volume in a room, which may be this one.
    pub fn handle_volume(
        &mut self,
        number: u64,
        room: NodeId,
        change: VolumeChange,
        now: Instant,
    ) -> bool {
        let is_taken = self.want(number, Wish::Room(room, change), now);
        if room == self.config.node {
            let outcome = match self.turn_volume(number, change) {
                true => Ok(()),
                false => Err(Refusal::NoRoom),
            };
            self.answer_own(number, outcome);
        }
        is_taken
    }

    fn want(&mut self, number: u64, wish: Wish, now: Instant) -> bool {
        self.latest = self.latest.max(now);
        self.timers.is_due = true;
        let own = &mut self.queue_control.own;
        let is_known = own.iter().any(|own| own.number == number);
        let has_room = own.len() < MAX_WAITING;
        if !is_known && has_room {
            own.push_back(Own {
                number,
                wish,
                since: self.latest,
                sent_at: None,
            });
        }
        is_known || has_room
    }

    /// Whether something that was asked for here is not answered yet.
    pub fn is_asking(&self) -> bool {
        !self.queue_control.own.is_empty()
    }

    /// Whether a command given here is unanswered, and only a leader can carry it out.
    pub(super) fn awaits_leader(&self) -> bool {
        let mut own = self.queue_control.own.iter();
        own.any(|own| matches!(own.wish, Wish::Queue(_)))
    }

    /// Another node hands on what somebody there wants.
    pub(super) fn hear_command(&mut self, from: SocketAddr, command: &Command) {
        let Role::Leading(leader) = &mut self.role else {
            return;
        };
        if command.station != self.config.station {
            return;
        }
        let is_known =
            (self.session.roster.get(command.node)).is_some_and(|peer| peer.addr == from);
        if !is_known || leader.commands.to_do.len() >= MAX_WAITING {
            return self.refuse(Doubt::UnknownCommander, Some(from));
        }
        let to_do = (Some(from), command.number, command.change);
        leader.commands.to_do.push_back(to_do);
        self.timers.is_due = true;
    }

    /// The leader has answered, or a node that was to be louder. Nobody else knows the number.
    pub(super) fn hear_done(&mut self, done: &Done) {
        if done.station == self.config.station {
            self.answer_own(done.number, done.outcome);
        }
    }

    pub(super) fn answer_own(&mut self, number: u64, outcome: Outcome) {
        let own = &mut self.queue_control.own;
        let before = own.len();
        own.retain(|own| own.number != number);
        if own.len() < before {
            self.tell(Event::Commanded { number, outcome });
        }
    }

    /// An heir holds the plan as it is now.
    pub(super) fn note_copied(&mut self) {
        if let Some(leader) = self.role.leader_mut() {
            leader.commands.copied_version = self.session.programme.version();
        }
    }

    /// Hands on what is asked for here, and answers what was done; says when to look again.
    pub(super) fn keep_commands(&mut self) -> Option<Instant> {
        let now = self.latest;
        while let Some(own) = self.queue_control.own.front()
            && now.since(own.since) >= COMMAND_TIMEOUT
        {
            self.answer_own(own.number, Err(Refusal::NoAnswer));
        }
        let gives_up = (self.queue_control.own.front()).map(|own| own.since + COMMAND_TIMEOUT);
        let leader = match &self.role {
            Role::Following(following) => following.addr,
            _ => None,
        };
        let owed = self.answer_owed();
        let again = self.hand_on(leader);
        [gives_up, owed, again].into_iter().flatten().min()
    }

    /// Sends commands to those who are to do them; answers when to do it again.
    fn hand_on(&mut self, leader: Option<SocketAddr>) -> Option<Instant> {
        let (now, station, node) = (self.latest, self.config.station, self.config.node);
        let (mut again, mut messages) = (None, Vec::new());
        for own in &mut self.queue_control.own {
            let to = match own.wish {
                Wish::Queue(_) => leader,
                Wish::Room(room, _) => self.session.roster.get(room).map(|peer| peer.addr),
            };
            if to.is_none() {
                continue;
            }
            if own.sent_at.is_none_or(|at| now.since(at) >= ASK_AGAIN) {
                own.sent_at = Some(now);
                let number = own.number;
                let message = match own.wish {
                    Wish::Queue(change) => Message::Command(Command {
                        station,
                        node,
                        number,
                        change,
                    }),
                    Wish::Room(_, change) => Message::SetVolume(SetVolume {
                        station,
                        node,
                        number,
                        change,
                    }),
                };
                messages.push((to, message));
            }
            let at = own.sent_at.map(|at| at + ASK_AGAIN);
            again = [again, at].into_iter().flatten().min();
        }
        for (to, message) in messages {
            self.send_control(to, message);
        }
        again
    }

    /// Answers what an heir could go on with, or what has waited for that for long enough.
    fn answer_owed(&mut self) -> Option<Instant> {
        let now = self.latest;
        let Commands {
            owed,
            copied_version,
            ..
        } = &mut self.role.leader_mut()?.commands;
        let (copied, is_alone) = (*copied_version, self.session.roster.heirs().is_empty());
        let is_safe = |owed: &mut Owed| {
            is_alone || copied >= owed.version || now.since(owed.done_at) >= COPIED_WITHIN
        };
        let safe: Vec<Owed> = owed.extract_if(.., is_safe).collect();
        let next = owed.first().map(|oldest| oldest.done_at + COPIED_WITHIN);
        for owed in safe {
            self.answer_command(owed.to, owed.number);
        }
        next
    }

    fn answer_command(&mut self, to: Option<SocketAddr>, number: u64) {
        let Some(outcome) = self.session.programme.wishes().outcome(number) else {
            return;
        };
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

    /// Does what this leader is asked for. While its successor waits for the plan as it is, that one will.
    pub(super) fn obey(&mut self, frames: &dyn Frames) {
        let (None, Role::Leading(leader)) = (self.offer(), &mut self.role) else {
            return;
        };
        let now = self.latest;
        // Also what was sent to the leader before this one, which has not answered.
        let mut commands = std::mem::take(&mut leader.commands);
        let Commands { to_do, owed, .. } = &mut commands;
        let is_new = |own: &&Own| owed.iter().all(|owed| owed.number != own.number);
        let new = self.queue_control.own.iter().filter(is_new);
        to_do.extend(new.filter_map(|own| match own.wish {
            Wish::Queue(change) => Some((None, own.number, change)),
            Wish::Room(..) => None,
        }));
        let mut has_changed = false;
        while let Some((to, number, change)) = to_do.pop_front() {
            let is_owed = |owed: &Owed| owed.number == number;
            if owed.iter().any(is_owed) {
                continue; // it was sent again meanwhile
            }
            if self.session.programme.wishes().outcome(number).is_some() {
                self.answer_command(to, number);
                continue;
            }
            let outcome = self.carry_out(change, frames);
            tracing::debug!(?change, ?outcome, "asked for");
            self.session.programme.change_list(|list| {
                list.wishes.note(number, outcome);
                true
            });
            owed.push(Owed {
                to,
                number,
                version: self.session.programme.version(),
                done_at: now,
            });
            has_changed = true;
        }
        if let Some(leader) = self.role.leader_mut() {
            leader.commands = commands;
        }
        if has_changed {
            self.forget_copies();
            self.send_heartbeat(None);
        }
    }

    /// The queue has another order: all tell anew how far they have copied it.
    pub(super) fn forget_copies(&mut self) {
        let at = self.session.roster.forget_copies(self.latest);
        (self.session.assessed_at, self.timers.replication_at) = (None, None);
        // Soon, but no storm.
        self.timers.hello_at = self.timers.hello_at.min(at + self.random.wait_ms(0..=100));
    }
}
