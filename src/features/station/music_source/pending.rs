//! Requests that have been accepted, until the queue shows their effect and they are answered.
//!
//! A request's first song starts while the rest is still being added. The answer waits for both.

use std::time::Duration;

use super::batches::Batches;
use super::wishes::{Wish, current_song, is_on_air};
use crate::api::error::RequestError;
use crate::api::request::Reply;
use crate::features::library::request::Enqueued;
use crate::features::station::listing::is_starting;
use crate::features::station::member::{Member, MemberOutput};
use lanradio_core::station::Node;
use lanradio_core::station::plan::Plan;
use lanradio_core::station::queue::{EntryId, RequestId, SharedEntry, Turn, Undone};
use lanradio_wire::command::{Change, Refusal};
use lanradio_wire::time::Instant;

/// How long the songs of a request may take to appear in the queue.
const QUEUE_TIMEOUT: Duration = Duration::from_secs(30);
/// How long the answer is delayed to find out whether a song that should play now can be opened.
const OPEN_TIMEOUT: Duration = Duration::from_secs(1);

/// The requests that have not been answered.
#[derive(Default)]
pub(super) struct Pending {
    waiting: Vec<Waiting>,
}

/// A request that has been accepted.
pub(super) struct Accepted {
    pub(super) result: Enqueued,
    pub(super) step: Step,
    pub(super) transfer: Transfer,
}

/// How far the songs of a request have come on their way into the replicated queue.
#[derive(Clone, Copy)]
pub(super) enum Transfer {
    Adding {
        /// The request, as its songs name it.
        request: u64,
        /// Its number, if it replaces the queue.
        replacement: Option<u64>,
    },
    /// The leader answers the command with this number once an heir has them too.
    Confirming(u64),
    Done,
}

/// What remains to be done once the first song appears in the queue.
#[derive(Clone, Copy)]
pub(super) enum Step {
    Answer,
    /// Check the wish again. Other nodes may have accepted some at the same time.
    CheckWish(Wish),
    /// Play the song, using a command with this number.
    Play(u64),
    /// Wait for that command, and then for the song's first packets.
    AwaitPlay(u64),
    /// There are no new songs. Wait until this one has left the queue.
    AwaitRemoval(EntryId),
    /// Wait until the request with this number has replaced the queue, and then for the first song.
    AwaitReplacement(u64),
    /// Wait for the undo with this number. If somebody else has just taken back the same edit, that result counts.
    AwaitUndo {
        command: u64,
        edit: Option<u64>,
    },
}

struct Waiting {
    /// `None` once it is answered.
    reply: Option<Reply<Enqueued>>,
    result: Enqueued,
    /// `None` once it is over.
    step: Option<Step>,
    transfer: Transfer,
    since: Instant,
    /// Why its only song cannot be played.
    failure: Option<String>,
    /// The song that it has interrupted, and the position in that song unless it is a radio.
    interrupted: Option<(EntryId, Option<u64>)>,
    /// The song that is to play now: the first one that has not turned out to be missing.
    chosen: Option<EntryId>,
    /// The interrupted song was sounding, so the leader lets it play on unless the chosen one starts.
    plays_on: bool,
}

impl Accepted {
    /// A request that has no list to add.
    pub(super) fn new(result: Enqueued, step: Step) -> Accepted {
        Accepted {
            result,
            step,
            transfer: Transfer::Done,
        }
    }
}

impl Pending {
    /// Follows a request. The command's own files have no `reply`.
    pub(super) fn push(
        &mut self,
        accepted: Accepted,
        reply: Option<Reply<Enqueued>>,
        now: Instant,
    ) {
        let plays_now = matches!(accepted.step, Step::Play(_));
        let chosen = accepted.result.ids.first().copied().filter(|_| plays_now);
        self.waiting.push(Waiting {
            chosen,
            plays_on: false,
            reply,
            result: accepted.result,
            step: Some(accepted.step),
            transfer: accepted.transfer,
            since: now,
            failure: None,
            interrupted: None,
        });
    }

    pub(super) fn len(&self) -> usize {
        self.waiting.len()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.waiting.is_empty()
    }

    /// Whether a song that is to play now may yet fail. The station must not end then, because the interrupted song continues.
    pub(super) fn may_fail(&self) -> bool {
        self.waiting
            .iter()
            .any(|waiting| matches!(waiting.step, Some(Step::Play(_) | Step::AwaitPlay(_))))
    }

    /// Records that a song cannot be played, for the reason `why`.
    pub(super) fn handle_failure(&mut self, song: EntryId, why: &str) {
        for waiting in self
            .waiting
            .iter_mut()
            .filter(|waiting| waiting.result.ids == [song])
        {
            waiting.failure = Some(why.into());
        }
    }

    /// Answers the requests whose songs have appeared in the queue.
    pub(super) fn advance(&mut self, member: &mut Member, batches: &Batches, now: Instant) {
        self.waiting.retain_mut(|waiting| {
            let waited = now.since(waiting.since);
            let progress = waiting.advance(member, batches, now);
            let continues =
                !matches!(progress, Ok(Progress::Done) | Err(_)) && waited < QUEUE_TIMEOUT;
            let answer = match progress {
                Ok(Progress::Waiting) if continues => return true,
                Ok(Progress::Opening) if waited < OPEN_TIMEOUT => {
                    return true;
                }
                Ok(Progress::Waiting) => Err(RequestError::Timeout),
                Ok(_) => Ok(()),
                Err(error) => Err(error),
            };
            if let Some(reply) = waiting.reply.take() {
                let result = answer.map(|()| waiting.result.clone());
                member.emit(MemberOutput::Respond(reply.prepare(result)));
            }
            continues
        });
    }
}

/// How far a request has come.
#[derive(Clone, Copy)]
enum Progress {
    Waiting,
    /// Its song has been chosen. Its file or address is being opened.
    Opening,
    Done,
}

impl Waiting {
    fn advance(
        &mut self,
        member: &mut Member,
        batches: &Batches,
        now: Instant,
    ) -> Result<Progress, RequestError> {
        let progress = self.take_step(member, now)?;
        if let Progress::Done = progress {
            self.step = None;
            self.chosen = None;
        }
        self.follow_transfer(member, batches, now)?;
        Ok(match self.transfer {
            Transfer::Done => progress,
            _ => Progress::Waiting,
        })
    }

    /// Asks the leader for a confirmation once the queue has all songs, and takes its answer.
    fn follow_transfer(
        &mut self,
        member: &mut Member,
        batches: &Batches,
        now: Instant,
    ) -> Result<(), RequestError> {
        let node = member.engine.node();
        match self.transfer {
            Transfer::Adding {
                request,
                replacement,
            } if !batches.is_adding(request) => {
                let queue = node.plan().queue();
                let has_replaced = |number| queue.receipt(RequestId::Command(number)).is_some();
                if self.step.is_none() && !is_on_air(node) {
                    self.transfer = Transfer::Done;
                } else if is_on_air(node) && replacement.is_none_or(has_replaced) {
                    let command = member.command_number();
                    let confirm = Change::Confirm(replacement);
                    if member.engine.handle_command(command, confirm, now) {
                        self.transfer = Transfer::Confirming(command);
                    }
                }
            }
            Transfer::Confirming(command) => match node.outcome(command) {
                None if is_on_air(node) => {}
                Some(Err(refusal)) => return Err(refusal.into()),
                _ => self.transfer = Transfer::Done,
            },
            Transfer::Adding { .. } | Transfer::Done => {}
        }
        Ok(())
    }

    fn take_step(&mut self, member: &mut Member, now: Instant) -> Result<Progress, RequestError> {
        if let Some(why) = self.failure.take() {
            self.resume_interrupted(member, now);
            return Err(RequestError::Invalid(why));
        }
        self.replace_failed(member);
        let Some(step) = self.step else {
            return Ok(Progress::Done);
        };
        if let Step::AwaitUndo { command, edit } = step {
            return self.await_undo(command, edit, member.engine.node());
        }
        let engine = &mut member.engine;
        let queue = engine.node().plan().queue();
        let Some(&first) = self.result.ids.first() else {
            return Ok(match step {
                Step::AwaitRemoval(song) if queue.get(song).is_some() => Progress::Waiting,
                _ => Progress::Done,
            });
        };
        if !queue.knows(first) {
            // The station may have been stopped.
            let mut songs = self.result.ids.iter();
            return songs
                .any(|song| engine.node().supplies(*song))
                .then_some(Progress::Waiting)
                .ok_or_else(|| RequestError::nothing_on_air(member.network.station.as_deref()));
        }
        let chosen = self.chosen.unwrap_or(first);
        let is_to_come = engine
            .node()
            .plan()
            .is_to_come(chosen, engine.node().play_position());
        let is_shown = |command| queue.receipt(RequestId::Command(command)).is_some();
        Ok(match step {
            Step::Answer | Step::AwaitRemoval(_) | Step::AwaitUndo { .. } => Progress::Done,
            Step::AwaitReplacement(request) if !is_shown(request) => Progress::Waiting,
            Step::AwaitReplacement(_) if queue.state().outgoing.is_some() => Progress::Opening,
            Step::AwaitReplacement(_) => opening(chosen, engine.node().plan()),
            Step::CheckWish(wish) => {
                if let Err(error) = wish.check(engine.node()) {
                    engine.withdraw_song(first);
                    return Err(error);
                }
                Progress::Done
            }
            Step::Play(_)
                if !is_to_come
                    || current_song(engine.node()) == Some(chosen) && !queue.is_paused() =>
            {
                Progress::Done
            }
            Step::Play(command) => {
                self.plays_on |= !queue.is_paused() && !is_starting(engine.node());
                let current = engine.node().current_song().and_then(|(on_air, frame)| {
                    let song = queue
                        .get(on_air.song()?)
                        .filter(|song| song.turn != Turn::Fallback)?;
                    Some((song.id, (!song.is_radio()).then_some(frame)))
                });
                self.interrupted = self.interrupted.or(current);
                if engine.handle_command(command, Change::Play(chosen.into()), now) {
                    self.step = Some(Step::AwaitPlay(command));
                }
                Progress::Waiting
            }
            Step::AwaitPlay(command) if !is_shown(command) && engine.node().is_asking() => {
                Progress::Waiting
            }
            // The leader's answer can arrive before its queue does.
            Step::AwaitPlay(command) if !is_shown(command) => Progress::Opening,
            Step::AwaitPlay(_) => {
                let progress = opening(chosen, engine.node().plan());
                if matches!(progress, Progress::Done) && has_started(chosen, engine.node()) {
                    self.keep_interrupted_radio(member, now);
                }
                progress
            }
        })
    }

    /// Moves a radio that the new songs have interrupted behind them, so that it returns. Another radio takes its place for good.
    fn keep_interrupted_radio(&self, member: &mut Member, now: Instant) {
        let Some((radio, None)) = self.interrupted else {
            return;
        };
        let queue = member.engine.node().plan().queue();
        let last = self.result.ids.iter().rev().find_map(|id| queue.get(*id));
        let Some(last) = last.filter(|last| !last.is_radio()) else {
            return;
        };
        let change = Change::Move {
            song: radio.into(),
            before: queue.after(last.id).map(|next| next.id.into()),
        };
        let number = member.command_number();
        member.engine.handle_command(number, change, now);
    }

    /// Takes the result of an undo from the queue, once that shows it.
    fn await_undo(
        &mut self,
        command: u64,
        edit: Option<u64>,
        node: &Node,
    ) -> Result<Progress, RequestError> {
        match node.outcome(command) {
            None => return Ok(Progress::Waiting),
            Some(Err(Refusal::NothingToUndo)) => return Err(RequestError::NothingToUndo),
            Some(outcome) => outcome?,
        }
        let queue = node.plan().queue();
        // The leader's answer can arrive before its queue does. An undo that leads back to silence ends the station.
        if queue.receipt(RequestId::Command(command)).is_none() && is_on_air(node) {
            return Ok(Progress::Waiting);
        }
        let results = || queue.state().undone.iter();
        let own = results().find(|undone| undone.command == command);
        let same = || results().rfind(|undone| Some(undone.edit) == edit);
        if let Some(undone @ &Undone { skipped, .. }) = own.or_else(same) {
            let songs = queue.restored_by(undone);
            match songs.first() {
                Some(first) => {
                    self.result = Enqueued::of(
                        songs.iter().map(|song| song.id).collect(),
                        skipped,
                        &first.label,
                    )
                }
                None if skipped > 0 => return Err(RequestError::Unavailable),
                None => {}
            }
        }
        Ok(Progress::Done)
    }

    /// Turns to the request's next song if the chosen one has failed.
    fn replace_failed(&mut self, member: &mut Member) {
        let queue = member.engine.node().plan().queue();
        let has_failed = |song: &EntryId| {
            queue.has_dropped(*song) || queue.get(*song).is_some_and(|entry| entry.is_missing)
        };
        if self.chosen.as_ref().is_some_and(has_failed)
            && let Some(next) = self.result.ids.iter().find(|song| !has_failed(song))
        {
            self.chosen = Some(*next);
            self.step = Some(Step::Play(member.command_number()));
        }
    }

    fn resume_interrupted(&self, member: &mut Member, now: Instant) {
        let Some((song, frame)) = self.interrupted.filter(|_| !self.plays_on) else {
            return;
        };
        for change in [Change::Play(song.into())]
            .into_iter()
            .chain(frame.map(Change::Seek))
        {
            let number = member.command_number();
            member.engine.handle_command(number, change, now);
        }
    }
}

/// Whether the leader has stopped the old sound for a song, as opposed to giving that song up.
fn has_started(song: EntryId, node: &Node) -> bool {
    let mut scheduled = node.plan().scheduled(node.play_position());
    current_song(node) == Some(song) || scheduled.any(|entry| entry.id == song)
}

/// How far a request has come whose song has been chosen.
fn opening(song: EntryId, plan: &Plan) -> Progress {
    let queue = plan.queue();
    let is_unopened = |entry: &SharedEntry| entry.packets.is_none() && !entry.is_missing;
    let is_cued = queue.cued().is_some_and(|(cued, _)| cued == song);
    if plan.chosen().is_some_and(|(chosen, _)| chosen == song)
        || is_cued && queue.get(song).is_some_and(is_unopened)
    {
        Progress::Opening
    } else {
        Progress::Done
    }
}
