//! Requests to play from the library and to undo, from their arrival until their songs appear in the queue.

use std::time::Duration;

use super::MusicSource;
use super::batches::{Addition, Batches, Origin, label_of};
use super::replacing::Replacing;
use super::streams::Stream;
use super::undo;
use crate::api::error::RequestError;
use crate::api::request::{Call, Reply};
use crate::library::request::PickCall;
use crate::library::request::{Choice, Enqueue, Enqueued, When};
use crate::sources::radio::Reach;
use crate::station::member::{Member, Output};
use lanradio_core::site::Saved;
use lanradio_core::station::Node;
use lanradio_core::station::queue::{EntryId, Label, MAX_ENTRIES, Place, RequestId, Turn};
use lanradio_core::station::random::Random;
use lanradio_wire::command::Change;
use lanradio_wire::time::Instant;

/// The maximum number of pending requests.
const MAX_WAITING: usize = 64;
/// How long the songs of a request may take to appear in the queue.
const QUEUE_TIMEOUT: Duration = Duration::from_secs(30);
/// How long the answer is delayed to find out whether a song that should play now can be opened.
const OPEN_TIMEOUT: Duration = Duration::from_secs(1);

/// The site's settings and this node's flags that apply to a request.
pub(crate) struct Terms<'a> {
    pub(crate) saved: &'a Saved,
    /// How many songs one guest may have waiting in the queue.
    pub(crate) wish_limit: u16,
    pub(crate) reach: Reach,
}

/// The requests that have not been answered.
#[derive(Default)]
pub(super) struct Requests {
    waiting: Vec<Waiting>,
    /// The number and the result of the latest undo, so that a repetition does not undo another edit.
    last_undo: Option<(u64, Enqueued)>,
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
    /// `None` unless its songs replace the queue.
    replacing: Option<Replacing>,
}

/// What remains to be done once the first song appears in the queue.
#[derive(Clone, Copy)]
enum Step {
    Answer,
    /// Check that its guest has no more than this many wishes. Other nodes may have accepted some at the same time.
    CountWishes(u16),
    /// Play the song, using a command with this number.
    Play(u64),
    /// Wait for that command, and then for the song's first packets.
    AwaitPlay(u64),
}

impl MusicSource {
    /// Takes a request to enqueue or to undo, and responds once the queue shows its songs.
    pub(crate) fn handle_request(
        &mut self,
        call: PickCall,
        terms: &Terms<'_>,
        member: &mut Member,
        now: Instant,
    ) {
        if self.requests.waiting.len() >= MAX_WAITING {
            return call.refuse(RequestError::TooManyCommands);
        }
        let is_undo = matches!(call, PickCall::Undo(_));
        let (accepted, reply) = match call {
            PickCall::Enqueue(Call { request, reply }) => {
                (self.enqueue(&request, terms, member, now), reply)
            }
            PickCall::Undo(Call { request, reply }) => {
                let restored = self.undo(request.number, member);
                (restored.map(|result| (result, Step::Answer, None)), reply)
            }
        };
        match accepted {
            Ok((result, step, replacing)) => {
                self.requests.waiting.push(Waiting {
                    reply: Some(reply),
                    is_undo,
                    result,
                    step,
                    since: now,
                    failure: None,
                    interrupted: None,
                    replacing,
                });
                self.batches.advance(member, self.encoding);
                self.is_open = true;
            }
            Err(error) => reply.refuse(error),
        }
    }

    fn enqueue(
        &mut self,
        enqueue: &Enqueue,
        terms: &Terms<'_>,
        member: &mut Member,
        now: Instant,
    ) -> Result<(Enqueued, Step, Option<Replacing>), RequestError> {
        let node = member.engine.node();
        let guest = enqueue.guest.map(|tag| tag.max(1));
        let when = guest.map_or(enqueue.when, |_| When::Wish);
        // Everything derives from the number, so that a repetition at any node gives the same entries.
        let mut random = Random::new(Random::new(enqueue.number).bits());
        let command = random.bits();
        let (mut origins, mut skipped) = origins_of(&enqueue.choice, terms, member)?;
        if enqueue.shuffle {
            Random::new(random.bits()).shuffle(&mut origins);
        }
        origins.truncate(guest.map_or(MAX_ENTRIES, |_| 1));
        let mut new_id = || {
            let id = EntryId(
                (u128::from(random.bits()) << 64 | u128::from(random.bits())).to_be_bytes(),
            );
            match when {
                When::Wish => id.wished_by(guest.unwrap_or(0)),
                _ => id,
            }
        };
        let mut ids: Vec<EntryId> = origins.iter().map(|_| new_id()).collect();
        let first = *ids.first().ok_or(RequestError::Unavailable)?;
        if guest.is_some() && earlier_wishes(first, node) >= usize::from(terms.wish_limit) {
            return Err(RequestError::TooManyWishes(terms.wish_limit));
        }
        if !node.plan().queue().knows(first) {
            let cleared = (when == When::Replace).then(|| node.plan().queue().upcoming().skip(1));
            ids.truncate(self.room(node, cleared.map_or(0, Iterator::count))?);
            skipped += origins.len() - ids.len();
        }
        let label = match origins.first() {
            Some(Origin::Picked(song)) => member.site_library.catalog().song(*song).map(label_of),
            Some(Origin::Address(stream)) => Some(stream.label.clone()),
            _ => None,
        };
        let turn = if enqueue.repeat && when != When::Wish {
            Turn::Looped
        } else {
            Turn::Once
        };
        let songs = additions(&ids, origins, first_place(when, node), turn, node);
        let mut replacing = None;
        match when {
            When::Replace => {
                replacing = Some(Replacing::start(
                    enqueue.number,
                    songs,
                    &mut member.engine,
                    now,
                ));
            }
            _ => self.batches.push(songs),
        }
        let step = match (guest, when) {
            (Some(_), _) => Step::CountWishes(terms.wish_limit),
            (None, When::Now | When::Replace) => Step::Play(command),
            (None, _) => Step::Answer,
        };
        Ok((
            enqueued(ids, skipped, &label.unwrap_or_default()),
            step,
            replacing,
        ))
    }

    fn undo(&mut self, number: u64, member: &mut Member) -> Result<Enqueued, RequestError> {
        let is_undo = |other: &Waiting| other.is_undo && other.reply.is_some();
        let is_under_way = self.requests.waiting.iter().any(is_undo);
        if let Some((last, result)) = &self.requests.last_undo
            && (*last == number || is_under_way)
        {
            return Ok(result.clone());
        }
        let node = member.engine.node();
        let catalog = member.site_library.catalog();
        let (mut songs, skipped) = node
            .history()
            .latest(node.plan().queue(), |entry| {
                undo::can_restore(entry, &catalog, member)
            })
            .ok_or(RequestError::NothingToUndo)?;
        let left_out = songs.split_off(self.room(node, 0)?.min(songs.len())).len();
        // Consume the edit even if none of its songs can be restored, so that it does not block the earlier edits.
        member.engine.begin_undo();
        let first = songs.first().ok_or(RequestError::Unavailable)?;
        let ids = songs.iter().map(|song| song.entry.id.restored()).collect();
        let result = enqueued(ids, skipped + left_out, &first.entry.label);
        self.batches.push(songs.into_iter().map(|song| Addition {
            id: song.entry.id.restored(),
            place: song.place,
            turn: song.turn,
            origin: Origin::Restored(song.entry),
        }));
        self.requests.last_undo = Some((number, result.clone()));
        Ok(result)
    }

    /// How many more songs fit in the queue once `cleared` songs have left it. Fails if none do.
    fn room(&self, node: &Node, cleared: usize) -> Result<usize, RequestError> {
        match (node.plan().room() + cleared).saturating_sub(self.batches.songs()) {
            0 => Err(RequestError::QueueFull(node.plan().queue().len())),
            room => Ok(room),
        }
    }
}

impl Requests {
    pub(super) fn is_empty(&self) -> bool {
        self.waiting.is_empty()
    }

    /// Whether a song that is to play now may yet fail. The station must not end then, because the interrupted song continues.
    pub(super) fn may_fail(&self) -> bool {
        self.waiting
            .iter()
            .any(|waiting| matches!(waiting.step, Step::Play(_) | Step::AwaitPlay(_)))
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
    pub(super) fn advance(&mut self, member: &mut Member, batches: &mut Batches, now: Instant) {
        self.waiting.retain_mut(|waiting| {
            let progress = waiting.advance(member, batches, now);
            let waited = now.since(waiting.since);
            let continues = matches!(progress, Ok(Progress::Waiting | Progress::Opening))
                && waited < QUEUE_TIMEOUT;
            let answer = match progress {
                Ok(Progress::Waiting) if continues => return true,
                Ok(Progress::Opening) if waited < OPEN_TIMEOUT => return true,
                Ok(Progress::Waiting) => Err(RequestError::Timeout),
                Ok(Progress::Opening | Progress::Done) => Ok(()),
                Err(error) => Err(error),
            };
            if let Some(reply) = waiting.reply.take() {
                let result = answer.map(|()| waiting.result.clone());
                member.emit(Output::Respond(reply.prepare(result)));
            }
            continues
        });
    }
}

/// How far a request has come.
#[derive(Clone, Copy)]
enum Progress {
    Waiting,
    /// Its song has been chosen, and its file or address is being opened.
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
        let node = member.engine.node();
        if self
            .replacing
            .as_mut()
            .is_some_and(|replacing| !replacing.add(node, batches))
        {
            return Ok(Progress::Waiting);
        }
        let progress = self.take_step(member, now)?;
        if let (Some(replacing), Progress::Opening | Progress::Done) =
            (&mut self.replacing, progress)
        {
            self.interrupted = None;
            if !replacing.finish(&self.result.ids, &mut member.engine, now) {
                return Ok(Progress::Waiting);
            }
        }
        Ok(progress)
    }

    fn take_step(&mut self, member: &mut Member, now: Instant) -> Result<Progress, RequestError> {
        if let Some(why) = self.failure.take() {
            self.resume_interrupted(member, now);
            return Err(RequestError::Invalid(why));
        }
        let engine = &mut member.engine;
        let queue = engine.node().plan().queue();
        let Some(&first) = self.result.ids.first() else {
            return Ok(Progress::Done);
        };
        if !queue.knows(first) {
            // The station may have been stopped, or have ended since an undo that is now repeated.
            return engine
                .node()
                .supplies(first)
                .then_some(Progress::Waiting)
                .ok_or(RequestError::NothingOnAir);
        }
        let is_to_come = engine
            .node()
            .plan()
            .is_to_come(first, engine.node().play_position());
        Ok(match self.step {
            Step::Answer => Progress::Done,
            _ if engine.node().is_placing() => Progress::Waiting,
            Step::CountWishes(limit)
                if earlier_wishes(first, engine.node()) >= usize::from(limit) =>
            {
                engine.withdraw_song(first);
                return Err(RequestError::TooManyWishes(limit));
            }
            Step::CountWishes(_) => Progress::Done,
            Step::Play(_)
                if !is_to_come
                    || current_song(engine.node()) == Some(first) && !queue.is_paused() =>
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
                if engine.handle_command(command, Change::Play(first.into()), now) {
                    self.step = Step::AwaitPlay(command);
                }
                Progress::Waiting
            }
            Step::AwaitPlay(command)
                if engine.node().is_asking()
                    && queue.receipt(RequestId::Command(command)).is_none() =>
            {
                Progress::Waiting
            }
            Step::AwaitPlay(_) => match queue.cued().and_then(|(cued, _)| queue.get(cued)) {
                Some(cued) if cued.id == first && cued.packets.is_none() && !cued.is_missing => {
                    Progress::Opening
                }
                _ => Progress::Done,
            },
        })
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

/// The playable songs of a choice, and the number of songs that are unavailable.
fn origins_of(
    choice: &Choice,
    terms: &Terms<'_>,
    member: &Member,
) -> Result<(Vec<Origin>, usize), RequestError> {
    let stream = match choice {
        Choice::Address(address) => Stream::new(address, None, terms.reach)?,
        Choice::Radio(name) => {
            let radio = terms
                .saved
                .radio(name)
                .ok_or_else(|| RequestError::NoSuchRadio(name.clone()))?;
            Stream::new(&radio.address, Some(&radio.name), terms.reach)?
        }
        _ => {
            let catalog = member.site_library.catalog();
            let songs = choice.songs(&catalog, terms.saved)?;
            let available = songs.iter().copied();
            let available = available
                .filter(|song| catalog.song(*song).is_some_and(|song| song.is_available()));
            let origins: Vec<Origin> = available.map(Origin::Picked).collect();
            let skipped = songs.len() - origins.len();
            return Ok((origins, skipped));
        }
    };
    Ok((vec![Origin::Address(stream.into())], 0))
}

/// Pairs the songs with their ids, and places them one after another starting at `place`.
fn additions(
    ids: &[EntryId],
    origins: Vec<Origin>,
    mut place: Place,
    turn: Turn,
    node: &Node,
) -> Vec<Addition> {
    let addition = |(&id, origin)| {
        // With a leader of an earlier release, any place but the end costs a command for each song.
        let is_appended = place == Place::End && node.plan().is_released();
        let next = if is_appended { place } else { Place::After(id) };
        let place = std::mem::replace(&mut place, next);
        Addition {
            id,
            place,
            turn,
            origin,
        }
    };
    ids.iter().zip(origins).map(addition).collect()
}

fn first_place(when: When, node: &Node) -> Place {
    match when {
        When::End => Place::End,
        When::Before(entry) => Place::Before(entry),
        // A leader of an earlier release does not support wishes.
        When::Wish if node.plan().is_released() => waiting_wishes(node)
            .last()
            .map_or(Place::Next, Place::After),
        When::Now | When::Next | When::Wish | When::Replace => Place::Next,
    }
}

/// How many waiting wishes of the same guest come before this one. If it is not in the queue yet, all of them do.
fn earlier_wishes(wish: EntryId, node: &Node) -> usize {
    let is_waiting = waiting_wishes(node).any(|other| other == wish);
    if !is_waiting && node.plan().queue().knows(wish) {
        return 0;
    }
    let earlier = waiting_wishes(node).take_while(|other| *other != wish);
    earlier
        .filter(|other| other.wisher() == wish.wisher())
        .count()
}

fn waiting_wishes(node: &Node) -> impl Iterator<Item = EntryId> {
    let plan = node.plan();
    let current = current_song(node);
    let wishes = plan.queue().wishes().filter(move |wish| {
        Some(wish.id) != current
            && !plan.queue().repeats(wish)
            && plan.is_to_come(wish.id, node.play_position())
    });
    wishes.map(|wish| wish.id)
}

fn current_song(node: &Node) -> Option<EntryId> {
    node.current_song()?.0.song()
}

fn enqueued(ids: Vec<EntryId>, skipped: usize, first: &Label) -> Enqueued {
    Enqueued {
        ids,
        skipped,
        title: first.title.to_string(),
        artist: first.artist.to_string(),
    }
}
