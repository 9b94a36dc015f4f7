//! Requests that have been accepted, until the queue shows their effect and they are answered.

use std::time::Duration;

use super::preparing::{Preparing, Readiness};
use super::wishes::{Wish, current_song, is_on_air};
use crate::api::error::RequestError;
use crate::api::request::Reply;
use crate::features::library::request::Enqueued;
use crate::features::station::member::{Member, MemberOutput};
use lanradio_core::station::Node;
use lanradio_core::station::queue::{EntryId, Queue, RequestId, Turn, Undone};
use lanradio_wire::command::{Change, Refusal};
use lanradio_wire::time::Instant;

/// How long the songs of a request may take to appear in the queue.
const QUEUE_TIMEOUT: Duration = Duration::from_secs(30);
/// How long the answer is delayed to find out whether a song that should play now can be opened.
const OPEN_TIMEOUT: Duration = Duration::from_secs(1);
/// The song is chosen even if it is not ready after this time, so that the request does not time out. A disk that hangs fails sooner.
const PREPARE_TIMEOUT: Duration = Duration::from_secs(25);

/// The requests that have not been answered.
#[derive(Default)]
pub(super) struct Pending {
    waiting: Vec<Waiting>,
}

/// A request that has been accepted.
pub(super) struct Accepted {
    pub(super) result: Enqueued,
    pub(super) step: Step,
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
    /// Wait until the request with this number has replaced the queue.
    AwaitReplacement(u64),
    /// Wait for the command with this number, which confirms that the replacement would survive the leader, and then for the first song.
    AwaitConfirmation(u64),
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
    step: Step,
    since: Instant,
    /// Why its only song cannot be played.
    failure: Option<String>,
    /// The song that it has interrupted, and the position in that song unless it is a radio.
    interrupted: Option<(EntryId, Option<u64>)>,
    /// The song that is to play now: the first one that has not turned out to be missing.
    chosen: Option<EntryId>,
    /// `None` if the song is played without waiting until it is ready.
    preparing: Option<Preparing>,
}

impl Accepted {
    pub(super) fn new(result: Enqueued, step: Step) -> Accepted {
        Accepted { result, step }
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
        for earlier in self.waiting.iter_mut().filter(|_| plays_now) {
            // A slow song must not cut off one that was chosen after it.
            let is_other = earlier.result.ids.first() != chosen.as_ref();
            if is_other
                && earlier.preparing.is_some_and(Preparing::has_begun)
                && matches!(earlier.step, Step::Play(_))
            {
                earlier.step = Step::Answer;
            }
        }
        self.waiting.push(Waiting {
            chosen,
            preparing: Some(Preparing::default()),
            reply,
            result: accepted.result,
            step: accepted.step,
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
            .any(|waiting| matches!(waiting.step, Step::Play(_) | Step::AwaitPlay(_)))
    }

    /// The songs that play as soon as they are encoded.
    pub(super) fn chosen(&self) -> impl Iterator<Item = EntryId> {
        let is_preparing = |waiting: &&Waiting| {
            waiting.preparing.is_some() && matches!(waiting.step, Step::Play(_))
        };
        self.waiting
            .iter()
            .filter(is_preparing)
            .filter_map(|waiting| waiting.chosen)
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

    /// Answers the requests whose songs have appeared in the queue. If the node `is_hurried`, no song is waited for until it is ready.
    pub(super) fn advance(&mut self, member: &mut Member, is_hurried: bool, now: Instant) {
        self.waiting.retain_mut(|waiting| {
            let waited = now.since(waiting.since);
            if is_hurried || waited >= PREPARE_TIMEOUT {
                waiting.preparing = None;
            }
            let progress = waiting.take_step(member, now);
            let continues =
                !matches!(progress, Ok(Progress::Done) | Err(_)) && waited < QUEUE_TIMEOUT;
            let answer = match progress {
                Ok(Progress::Waiting) if continues => return true,
                Ok(Progress::Preparing | Progress::Opening) if waited < OPEN_TIMEOUT => {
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
    /// Its songs are in the queue, and the old song plays on until the first of them is ready.
    Preparing,
    /// Its song has been chosen. Its file or address is being opened.
    Opening,
    Done,
}

impl Waiting {
    fn take_step(&mut self, member: &mut Member, now: Instant) -> Result<Progress, RequestError> {
        if let Some(why) = self.failure.take() {
            self.resume_interrupted(member, now);
            return Err(RequestError::Invalid(why));
        }
        if self.is_preparing(member, now) {
            return Ok(Progress::Preparing);
        }
        if let Step::AwaitUndo { command, edit } = self.step {
            return self.await_undo(command, edit, member.engine.node());
        }
        let engine = &mut member.engine;
        let queue = engine.node().plan().queue();
        let Some(&first) = self.result.ids.first() else {
            return Ok(match self.step {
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
        Ok(match self.step {
            Step::Answer | Step::AwaitRemoval(_) | Step::AwaitUndo { .. } => Progress::Done,
            Step::AwaitReplacement(request) => {
                if is_shown(request) {
                    let command = member.command_number();
                    if member
                        .engine
                        .handle_command(command, Change::Confirm(request), now)
                    {
                        self.step = Step::AwaitConfirmation(command);
                    }
                }
                Progress::Waiting
            }
            Step::AwaitConfirmation(command) => match engine.node().outcome(command) {
                None if is_on_air(engine.node()) => Progress::Waiting,
                Some(Err(refusal)) => return Err(refusal.into()),
                _ if queue.state().outgoing.is_some() => Progress::Preparing,
                _ => opening(chosen, queue),
            },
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
                self.interrupted = engine.node().current_song().and_then(|(on_air, frame)| {
                    let song = queue
                        .get(on_air.song()?)
                        .filter(|song| song.turn != Turn::Fallback)?;
                    Some((song.id, (!song.is_radio()).then_some(frame)))
                });
                if engine.handle_command(command, Change::Play(chosen.into()), now) {
                    self.step = Step::AwaitPlay(command);
                }
                Progress::Waiting
            }
            Step::AwaitPlay(command) if !is_shown(command) && engine.node().is_asking() => {
                Progress::Waiting
            }
            // The leader's answer can arrive before its queue does.
            Step::AwaitPlay(command) if !is_shown(command) => Progress::Opening,
            Step::AwaitPlay(_) => {
                let progress = opening(chosen, queue);
                if matches!(progress, Progress::Done) {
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

    /// Whether the old song is to play on, because the chosen one is not ready.
    fn is_preparing(&mut self, member: &Member, now: Instant) -> bool {
        let (Step::Play(_), Some(preparing)) = (self.step, &mut self.preparing) else {
            return false;
        };
        let queue = member.engine.node().plan().queue();
        let has_failed = |song: &EntryId| {
            queue.has_dropped(*song) || queue.get(*song).is_some_and(|entry| entry.is_missing)
        };
        if preparing.has_begun() && self.chosen.as_ref().is_some_and(has_failed) {
            self.chosen = self
                .result
                .ids
                .iter()
                .copied()
                .find(|song| !has_failed(song));
        }
        let Some(song) = self.chosen.filter(|song| queue.is_upcoming(*song)) else {
            return false;
        };
        let readiness = preparing.poll(song, member, now);
        if readiness == Readiness::Overtaken {
            self.step = Step::Answer;
        }
        readiness == Readiness::Wait
    }

    fn resume_interrupted(&self, member: &mut Member, now: Instant) {
        let Some((song, frame)) = self.interrupted else {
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

/// How far a request has come whose song has been chosen.
fn opening(song: EntryId, queue: &Queue) -> Progress {
    match queue.cued().and_then(|(cued, _)| queue.get(cued)) {
        Some(cued) if cued.id == song && cued.packets.is_none() && !cued.is_missing => {
            Progress::Opening
        }
        _ => Progress::Done,
    }
}
