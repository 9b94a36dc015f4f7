//! The acceptance of requests to play from the library, to undo and to withdraw a wish, and of guests' uploads.

use std::sync::Arc;
use std::time::Duration;

use super::MusicSource;
use super::batches::{Origin, label_of};
use super::choices::{additions, first_place, origins_of, stream_of};
use super::opening::Opening;
use super::pending::{Accepted, Step, Transfer};
use super::wishes::{self, Uploader, Wish, admit_guest, guest_tag, is_on_air, wish_id};
use crate::api::code::ErrorCode;
use crate::api::error::RequestError;
use crate::api::request::{Call, Done};
use crate::features::library::request::{Enqueue, Enqueued, PickCall, Undo, When, Withdraw};
use crate::features::station::member::{Member, is_available};
use crate::features::station::request::{AddUpload, StationCall};
use crate::sources::encoder::Encoder;
use crate::sources::radio::Reach;
use crate::sources::upload::uploads::{self, Kind};
use lanradio_core::resume::Stop;
use lanradio_core::site::Saved;
use lanradio_core::station::Node;
use lanradio_core::station::queue::{
    Credit, EntryId, Intent, Label, MAX_ENTRIES, Place, Removed, RequestSeeds, SourceId, Turn,
    close_loop, shuffle,
};
use lanradio_wire::command::{Change, UndoTarget};
use lanradio_wire::control::{EndReason, State};
use lanradio_wire::time::Instant;

/// The maximum number of pending requests.
const MAX_WAITING: usize = 64;
/// How long a request is held back while the node is not ready for it. After that it is handled with what the node knows.
const MAX_HOLD: Duration = Duration::from_secs(3);

/// The site's settings and this node's flags that apply to a request.
pub(crate) struct Terms {
    pub(crate) saved: Arc<Saved>,
    /// How many songs one guest may have waiting in the queue.
    pub(crate) wish_limit: u16,
    /// The site's record of how the station's music was stopped.
    pub(crate) stop: Option<Stop>,
    pub(crate) reach: Reach,
}

/// The state of the requests before they are accepted.
#[derive(Default)]
pub(super) struct Requests {
    /// The address that is being opened.
    opening: Option<Opening>,
    /// The request that waits for it, and any repetitions of that request.
    awaiting_address: Vec<Request>,
    /// The address that has opened, until its song is due to be encoded.
    opened: Option<Opening>,
    /// The requests for which the node is not ready, each with the time of its arrival.
    held: Vec<(Request, Instant)>,
}

enum Request {
    Pick(PickCall, Terms),
    /// A guest's request to upload or the upload itself.
    Upload(StationCall, Uploader),
}

impl Request {
    /// Whether it depends on what is in the queue. A node that is not a standby has to fetch that first.
    fn needs_queue(&self) -> bool {
        match self {
            Request::Pick(PickCall::Enqueue(call), _) => {
                call.request.guest.is_some() || self.replaces()
            }
            Request::Pick(PickCall::Undo(_) | PickCall::Withdraw(_), _) | Request::Upload(..) => {
                true
            }
        }
    }

    fn replaces(&self) -> bool {
        matches!(self, Request::Pick(PickCall::Enqueue(call), _) if call.request.when == When::Replace)
    }

    fn refuse(self, error: RequestError) {
        match self {
            Request::Pick(call, _) => call.refuse(error),
            Request::Upload(call, _) => call.refuse(error),
        }
    }
}

impl Requests {
    pub(super) fn is_empty(&self) -> bool {
        self.held.is_empty() && self.opening.is_none() && self.opened.is_none()
    }

    /// The encoder that has already opened this song.
    pub(super) fn take_encoder(&mut self, song: EntryId) -> Option<Encoder> {
        let opened = self.opened.take_if(|opened| opened.song() == song);
        opened.map(Opening::into_encoder)
    }

    /// Gives up the address that is being opened, because of a later command.
    fn cancel_opening(&mut self) {
        let why = "the music was changed while this address was opening; choose it again";
        self.end_opening(&RequestError::new(ErrorCode::Conflict, why));
    }

    /// Gives up the address that is being opened, and refuses its requests.
    fn end_opening(&mut self, error: &RequestError) {
        self.opening = None;
        for request in self.awaiting_address.drain(..) {
            request.refuse(error.clone());
        }
    }
}

impl MusicSource {
    /// Takes a request, and responds once the queue shows its effect.
    pub(crate) fn handle_request(
        &mut self,
        call: PickCall,
        terms: Terms,
        member: &mut Member,
        now: Instant,
    ) {
        self.hold(Request::Pick(call, terms), member, now);
    }

    /// Takes a guest's request to upload, or the upload itself, and passes it on if the rules for guests allow it.
    pub(crate) fn handle_guest_upload(
        &mut self,
        call: StationCall,
        guest: Uploader,
        member: &mut Member,
        now: Instant,
    ) {
        self.hold(Request::Upload(call, guest), member, now);
    }

    /// Accepts or refuses the requests for which the node is ready.
    pub(super) fn accept_requests(&mut self, member: &mut Member, now: Instant) {
        self.advance_opening(member, now);
        for (request, since) in std::mem::take(&mut self.requests.held) {
            let node = member.engine.node();
            let needs_queue = request.needs_queue() && is_on_air(node);
            // A leader that is announcing a stop would drop the new songs together with the old ones.
            let is_ready = node.state() != Some(State::Over(EndReason::Stopped))
                && (!needs_queue || node.plan().has_whole_queue());
            if needs_queue && !node.config().standby {
                member.engine.follow_queue();
            }
            match request {
                _ if !is_ready && now < since + MAX_HOLD => {
                    self.requests.held.push((request, since))
                }
                Request::Pick(call, terms) => self.accept(call, &terms, member, now),
                Request::Upload(call, guest) => accept_upload(call, guest, member, now),
            }
        }
        self.is_open |= self.is_picking();
    }

    fn hold(&mut self, request: Request, member: &mut Member, now: Instant) {
        let held = self.requests.held.len() + self.requests.awaiting_address.len();
        if held + self.pending.len() >= MAX_WAITING {
            return request.refuse(RequestError::TooManyCommands);
        }
        match self.open_address(&request, member, now) {
            Ok(true) => self.requests.awaiting_address.push(request),
            Ok(false) => self.requests.held.push((request, now)),
            Err(error) => request.refuse(error),
        }
        self.accept_requests(member, now);
    }

    /// Starts to open the address with which a request would interrupt the music. Returns whether the request has to wait for that.
    fn open_address(
        &mut self,
        request: &Request,
        member: &Member,
        now: Instant,
    ) -> Result<bool, RequestError> {
        let (enqueue, terms) = match request {
            Request::Pick(PickCall::Enqueue(call), terms) if call.request.opens_address() => {
                (&call.request, terms)
            }
            _ => return Ok(false),
        };
        let seeds = RequestSeeds::of(enqueue.number, enqueue.shuffle);
        let node = member.engine.node();
        let queue = node.plan().queue();
        // An idle station has nothing to lose, unless a rule is about to move rooms to it. Opening hours must end a pause even if only
        // the fallback can play.
        let takes_rooms = enqueue.is_of_rule && node.speaker().is_none();
        let is_at_stake =
            (is_on_air(node) || takes_rooms) && !(self.encoding.has_fallback && queue.is_paused());
        let song = EntryId::sequence(seeds.ids).next();
        if song == self.requests.opening.as_ref().map(Opening::song) {
            return Ok(true);
        }
        if !is_at_stake || song == self.requests.opened.as_ref().map(Opening::song) {
            return Ok(false);
        }
        let stream = stream_of(&enqueue.choice, &terms.saved, terms.reach)?;
        let (Some(song), Some(stream)) = (song.filter(|song| !queue.knows(*song)), stream) else {
            return Ok(false);
        };
        let opening = Opening::start(song, stream.item, self.encoding, &*self.workers, node, now)?;
        self.requests.cancel_opening();
        self.requests.opening = Some(opening);
        Ok(true)
    }

    /// Releases the requests whose address has opened, or refuses them if it has failed.
    fn advance_opening(&mut self, member: &mut Member, now: Instant) {
        let requests = &mut self.requests;
        if requests.held.is_empty() && self.pending.is_empty() {
            // Its request is over, and has not needed the connection.
            requests.opened = None;
        }
        let Some(opening) = &mut requests.opening else {
            return;
        };
        match opening.poll_result(now) {
            _ if self.is_leaving => {
                let why = "this computer is leaving its station; try again";
                requests.end_opening(&RequestError::System(why.into()));
            }
            _ if opening.is_overtaken(member.engine.node()) => requests.cancel_opening(),
            None => {}
            Some(Ok(())) => {
                requests.opened = requests.opening.take();
                let released = requests.awaiting_address.drain(..);
                requests.held.extend(released.map(|request| (request, now)));
            }
            Some(Err(why)) => {
                member.warn(why.clone());
                requests.end_opening(&RequestError::Invalid(why));
            }
        }
    }

    fn accept(&mut self, call: PickCall, terms: &Terms, member: &mut Member, now: Instant) {
        let (accepted, reply) = match call {
            PickCall::Enqueue(Call { request, reply }) => {
                (self.enqueue(&request, terms, member, now), reply)
            }
            PickCall::Undo(Call { request, reply }) => (undo(request, member, now), reply),
            PickCall::Withdraw(Call { request, reply }) => {
                (withdraw(request, member), reply.map(|_| Done::PLAIN))
            }
        };
        match accepted {
            Ok(accepted) => {
                self.pending.push(accepted, Some(reply), now);
                self.batches.advance(member, self.encoding);
            }
            Err(error) => reply.refuse(error),
        }
    }

    fn enqueue(
        &mut self,
        enqueue: &Enqueue,
        terms: &Terms,
        member: &mut Member,
        now: Instant,
    ) -> Result<Accepted, RequestError> {
        let node = member.engine.node();
        let when = enqueue.guest.map_or(enqueue.when, |_| When::Wish);
        let seeds = RequestSeeds::of(enqueue.number, enqueue.shuffle);
        let (mut origins, mut skipped) = origins_of(enqueue, &terms.saved, terms.reach, member)?;
        if let Some(order) = seeds.order {
            origins = shuffled(origins, when, enqueue.repeat, order, member);
        }
        origins.truncate(enqueue.guest.map_or(MAX_ENTRIES, |_| 1));
        let wisher = (when == When::Wish).then(|| enqueue.guest.map_or(0, guest_tag));
        let ids = EntryId::sequence(seeds.ids).take(origins.len());
        let mut ids = Vec::from_iter(ids.map(|id| wisher.map_or(id, |tag| wish_id(id, tag))));
        let first = *ids.first().ok_or(RequestError::Unavailable)?;
        let (source, label) = describe(&origins[0], member);
        // A repetition of a shuffled request may follow another song, and so choose another first one.
        let queued = node.plan().queue().get(first);
        let label = queued.map_or(label, |song| song.label.clone());
        let step = match (enqueue.guest, when) {
            (Some(_), _) => {
                let wish = Wish {
                    id: first,
                    wisher,
                    source,
                    limit: terms.wish_limit,
                };
                if !node.plan().queue().knows(first) {
                    admit_guest(terms.stop, member, now)?;
                }
                wish.check(node)?;
                Step::CheckWish(wish)
            }
            (None, When::Now) => Step::Play(seeds.command),
            (None, When::Replace) => Step::AwaitReplacement(enqueue.number),
            (None, _) => Step::Answer,
        };
        if !node.plan().queue().knows(first) {
            let cleared = (when == When::Replace).then(|| node.plan().queue().upcoming().skip(1));
            ids.truncate(self.room(node, cleared.map_or(0, Iterator::count))?);
            skipped += origins.len() - ids.len();
            if enqueue.interrupts() {
                self.requests.cancel_opening();
            }
        } else {
            // A repetition adds what is still missing, as far as that fits.
            let known = ids.iter().take_while(|id| node.plan().queue().knows(**id));
            ids.truncate(known.count() + node.plan().room());
            skipped += origins.len() - ids.len();
        }
        let turn = if enqueue.repeat && when != When::Wish {
            Turn::Looped
        } else {
            Turn::Once
        };
        let intent = Intent {
            request: Some(seeds.ids),
            wisher,
            is_guest_upload: false,
            is_shuffled: enqueue.shuffle && ids.len() > 1,
            is_interlude: enqueue.interlude,
        };
        self.batches.push(additions(
            &ids,
            origins,
            first_place(when, enqueue),
            turn,
            intent,
        ));
        Ok(Accepted {
            result: Enqueued::of(ids, skipped, &label),
            step,
            transfer: Transfer::Adding {
                request: seeds.ids,
                replacement: (when == When::Replace).then_some(enqueue.number),
            },
        })
    }

    /// How many more songs fit in the queue once `cleared` songs have left it. Fails if none do.
    fn room(&self, node: &Node, cleared: usize) -> Result<usize, RequestError> {
        match (node.plan().room() + cleared).saturating_sub(self.batches.songs()) {
            0 => Err(RequestError::QueueFull(node.plan().queue().len())),
            room => Ok(room),
        }
    }
}

/// Shuffles the songs of a request. The song that plays before them moves at most one of them, and one more in a loop, so a repetition of
/// the request at another node or time adds the same parts.
fn shuffled(
    origins: Vec<Origin>,
    when: When,
    is_looped: bool,
    seed: u64,
    member: &Member,
) -> Vec<Origin> {
    let node = member.engine.node();
    let queue = node.plan().queue();
    let before = match when {
        When::End if !queue.is_looped() || is_looped => queue.entries().next_back(),
        When::Before(entry) => queue.before(entry),
        _ => node
            .current_song()
            .and_then(|(on_air, _)| queue.get(on_air.song()?)),
    };
    let catalog = member.site_library.catalog();
    let credit = |origin: &Origin| {
        let song = match origin {
            Origin::Picked(song) | Origin::Listed(song) => catalog.song(*song),
            Origin::Address(_) => None,
        };
        song.map_or(Credit::new("", "", 0), |song| {
            Credit::new(song.artist(), song.folder_path(), song.id().location())
        })
    };
    let mut origins = shuffle(origins, credit, before.map(|song| Credit::of(song)), seed);
    if is_looped {
        close_loop(&mut origins, credit);
    }
    origins
}

/// A guest's upload is a wish, wherever the guest has asked to put it.
fn accept_upload(mut call: StationCall, guest: Uploader, member: &mut Member, now: Instant) {
    if let Err(error) = guest.admit(member, now) {
        return call.refuse(error);
    }
    if let StationCall::AddUpload(Call {
        request: AddUpload(upload),
        ..
    }) = &mut call
    {
        upload.place = uploads::Place::Queue(Place::Next);
        upload.kind = Kind::FromGuest(guest.tag);
    }
    member.handle_request(call, now);
}

fn withdraw(request: Withdraw, member: &mut Member) -> Result<Accepted, RequestError> {
    let wish = wishes::withdrawn(request, member.engine.node())?;
    member.engine.withdraw_song(wish);
    Ok(Accepted::new(Enqueued::default(), Step::AwaitRemoval(wish)))
}

/// Asks the leader for an undo. If nothing is on air, the node founds a station for it.
fn undo(
    Undo { number, edit }: Undo,
    member: &mut Member,
    now: Instant,
) -> Result<Accepted, RequestError> {
    let node = member.engine.node();
    let history = node.history();
    let latest = history.latest().map(|latest| latest.command);
    let found = edit.or(latest).and_then(|edit| history.find(edit));
    let songs = found.map_or(&[][..], |(_, songs)| songs);
    let catalog = member.site_library.catalog();
    let has_file = |song: &Removed| is_available(&catalog, &song.entry);
    if !is_on_air(node) {
        // This node would own all songs of the station that it founds.
        let can_play = |song: &Removed| {
            song.entry.owner == node.config().node
                || song.entry.is_pick()
                || song.entry.is_held_by(&member.frames)
                || has_file(song)
        };
        found.ok_or(RequestError::NothingToUndo)?;
        if edit.is_none() {
            history.undoable()?;
        }
        if !songs.is_empty() && !songs.iter().any(can_play) {
            return Err(RequestError::Unavailable);
        }
    }
    let change = Change::Undo {
        target: edit.map_or(UndoTarget::Latest(latest), UndoTarget::Named),
        in_library: songs
            .iter()
            .any(|song| !song.entry.is_pick() && has_file(song)),
    };
    if !member.engine.handle_command(number, change, now) {
        return Err(RequestError::TooManyCommands);
    }
    let step = Step::AwaitUndo {
        command: number,
        edit: edit.or(latest),
    };
    Ok(Accepted::new(Enqueued::default(), step))
}

/// The source and the label that a song will have in the queue.
fn describe(origin: &Origin, member: &Member) -> (Option<SourceId>, Label) {
    match origin {
        Origin::Picked(song) | Origin::Listed(song) => {
            let catalog = member.site_library.catalog();
            let song = catalog.song(*song);
            let source = song.map(|song| SourceId(song.source()));
            (source, song.map(label_of).unwrap_or_default())
        }
        Origin::Address(stream) => (Some(stream.source), stream.label.clone()),
    }
}
