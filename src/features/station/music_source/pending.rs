//! Requests that have been accepted, until the queue shows their effect and they are answered.

use std::time::Duration;

use super::batches::Batches;
use super::preparing::{Preparing, Readiness};
use super::replacing::Replacing;
use super::reverting::Reverting;
use super::wishes::{Wish, current_song};
use crate::api::error::RequestError;
use crate::api::request::Reply;
use crate::features::library::request::Enqueued;
use crate::features::station::member::{Member, MemberOutput};
use lanradio_core::station::queue::{EntryId, RequestId, Turn};
use lanradio_wire::command::Change;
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
    /// `None` unless its songs take the place of others.
    pub(super) swap: Option<Swap>,
    pub(super) is_undo: bool,
    /// The marks to set, which say that its songs are an interlude or shuffled.
    pub(super) marks: Vec<EntryId>,
}

/// The removal of the songs that make way for those of a request.
pub(super) enum Swap {
    Replacing(Replacing),
    Reverting(Reverting),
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
}

struct Waiting {
    /// `None` once it is answered.
    reply: Option<Reply<Enqueued>>,
    is_undo: bool,
    result: Enqueued,
    step: Step,
    since: Instant,
    /// Why its only song cannot be played.
    failure: Option<String>,
    /// The song that it has interrupted, and the position in that song unless it is a radio.
    interrupted: Option<(EntryId, Option<u64>)>,
    /// `None` once it is finished.
    swap: Option<Swap>,
    /// Empty once they are set.
    marks: Vec<EntryId>,
    /// The song that is to play now: the first one that has not turned out to be missing.
    chosen: Option<EntryId>,
    /// `None` if the song is played without waiting until it is ready.
    preparing: Option<Preparing>,
}

impl Accepted {
    pub(super) fn new(result: Enqueued, step: Step) -> Accepted {
        Accepted {
            result,
            step,
            swap: None,
            is_undo: false,
            marks: Vec::new(),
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
            // An undo restores a position, so the beginning of its song is of no use.
            preparing: (!accepted.is_undo).then(Preparing::default),
            reply,
            is_undo: accepted.is_undo,
            result: accepted.result,
            step: accepted.step,
            since: now,
            failure: None,
            interrupted: None,
            swap: accepted.swap,
            marks: accepted.marks,
        });
    }

    pub(super) fn len(&self) -> usize {
        self.waiting.len()
    }

    /// Whether an undo has yet to be answered.
    pub(super) fn has_undo(&self) -> bool {
        self.waiting
            .iter()
            .any(|waiting| waiting.is_undo && waiting.reply.is_some())
    }

    /// Whether a request is still replacing the queue.
    pub(super) fn is_replacing(&self) -> bool {
        let mut swaps = self.waiting.iter().map(|waiting| &waiting.swap);
        swaps.any(|swap| matches!(swap, Some(Swap::Replacing(_))))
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
    pub(super) fn advance(
        &mut self,
        member: &mut Member,
        batches: &mut Batches,
        is_hurried: bool,
        now: Instant,
    ) {
        self.waiting.retain_mut(|waiting| {
            let waited = now.since(waiting.since);
            if is_hurried || waited >= PREPARE_TIMEOUT {
                waiting.preparing = None;
            }
            let progress = waiting.advance(member, batches, now);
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
    /// Its song has been chosen. Its file or address is being opened, or an undo is still removing other songs.
    Opening,
    Done,
}

impl Waiting {
    fn advance(
        &mut self,
        member: &mut Member,
        batches: &mut Batches,
        now: Instant,
    ) -> Result<Progress, RequestError> {
        if let Some(Swap::Replacing(replacing)) = &mut self.swap
            && !replacing.add(member, batches, now)
        {
            return Ok(Progress::Waiting);
        }
        // The marks follow the songs, because the `clear` before them would cancel an interlude.
        let queue = member.engine.node().plan().queue();
        let has_songs = self
            .result
            .ids
            .first()
            .is_some_and(|first| queue.knows(*first));
        if has_songs && !self.marks.is_empty() {
            member.engine.remove_songs(self.marks.drain(..));
        }
        let progress = self.take_step(member, now)?;
        let (Some(swap), Progress::Opening | Progress::Done) = (&mut self.swap, progress) else {
            return Ok(progress);
        };
        self.interrupted = None;
        let engine = &mut member.engine;
        let (is_finished, meanwhile) = match swap {
            Swap::Replacing(replacing) => (
                replacing.finish(&self.result.ids, engine, now),
                Progress::Waiting,
            ),
            Swap::Reverting(reverting) => {
                // The undo may pause the song, which must not be chosen again then.
                if let Step::Play(_) = self.step {
                    self.step = Step::Answer;
                }
                // The answer does not wait for a long list to be removed, or a forwarding node would try another node too.
                (reverting.finish(engine, now), Progress::Opening)
            }
        };
        if !is_finished {
            return Ok(meanwhile);
        }
        self.swap = None;
        Ok(progress)
    }

    fn take_step(&mut self, member: &mut Member, now: Instant) -> Result<Progress, RequestError> {
        if let Some(why) = self.failure.take() {
            self.resume_interrupted(member, now);
            return Err(RequestError::Invalid(why));
        }
        if self.is_preparing(member, now) {
            return Ok(Progress::Preparing);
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
            // The station may have been stopped, or have ended since an undo that is now repeated.
            return engine
                .node()
                .supplies(first)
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
            Step::Answer | Step::AwaitRemoval(_) => Progress::Done,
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
            Step::AwaitPlay(_) => match queue.cued().and_then(|(cued, _)| queue.get(cued)) {
                Some(cued) if cued.id == chosen && cued.packets.is_none() && !cued.is_missing => {
                    Progress::Opening
                }
                _ => Progress::Done,
            },
        })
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
            if let Some(Swap::Replacing(replacing)) = &mut self.swap {
                replacing.resumes = false;
            }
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
