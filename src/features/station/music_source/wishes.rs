//! The rules for guests: when they may add a song, and which wishes they may withdraw.
//!
//! The node that takes a request applies them to its own copy of the queue.

use std::time::Duration;

use crate::api::error::RequestError;
use crate::features::library::request::Withdraw;
use crate::features::station::member::{Member, library_song};
use lanradio_core::resume::Stop;
use lanradio_core::site::Site;
use lanradio_core::station::Node;
use lanradio_core::station::queue::{Cause, Entry, EntryId, SharedEntry, SourceId, Turn};
use lanradio_wire::command::Repeat;
use lanradio_wire::control::State;
use lanradio_wire::site::Key;
use lanradio_wire::time::Instant;

/// The site's document shows a stop within this time, even if a follower has to record it.
const RECORDED_WITHIN: Duration = Duration::from_secs(2);

/// Checks that a guest may add a wish: it must neither start music that staff have stopped, nor wait for ever. `stop` is the
/// [`recorded_stop`].
///
/// # Errors
/// If the music is stopped, or live sound, a radio or a song on repeat would play first.
pub(super) fn admit_guest(
    stop: Option<Stop>,
    member: &Member,
    now: Instant,
) -> Result<(), RequestError> {
    let node = member.engine.node();
    let catalog = member.site_library.catalog();
    // Nothing marks an address as a radio until it has been opened.
    let is_endless = |entry: &Entry| {
        entry.is_radio()
            || entry.expected_frames().is_none() && library_song(&catalog, entry).is_none()
    };
    if node.plan().timeline.is_live() {
        Err(RequestError::BehindLive)
    } else if played_before(node).any(|entry| is_endless(entry)) {
        Err(RequestError::BehindRadio)
    } else if is_stopped(stop, node, now) {
        Err(RequestError::MusicStopped)
    } else if node.plan().queue().repeat() == Repeat::One && played_before(node).next().is_some() {
        Err(RequestError::BehindRepeat)
    } else {
        Ok(())
    }
}

/// The site's record of how the music of this node's station was stopped.
pub(crate) fn recorded_stop(site: &Site) -> Option<Stop> {
    let get = |key: &Key| site.document().field(key)?.value.as_ref();
    Stop::read(site.presence().station.as_deref().unwrap_or_default(), get)
}

/// A guest who uploads a song, and the site's terms for that.
#[derive(Clone, Copy)]
pub(crate) struct Uploader {
    /// The tag that the guest's wishes carry.
    pub(crate) tag: u32,
    pub(crate) wish_limit: u16,
    /// The [`recorded_stop`].
    pub(crate) stop: Option<Stop>,
}

impl Uploader {
    /// Checks that the guest may add another wish.
    pub(super) fn admit(self, member: &Member, now: Instant) -> Result<(), RequestError> {
        admit_guest(self.stop, member, now)?;
        let node = member.engine.node();
        check_limit(open_wishes(node), Some(self.tag), self.wish_limit, node)
    }
}

/// A guest's wish on its way into the queue.
#[derive(Clone, Copy)]
pub(super) struct Wish {
    pub(super) id: EntryId,
    pub(super) wisher: Option<u32>,
    pub(super) source: Option<SourceId>,
    /// How many wishes of one guest can wait.
    pub(super) limit: u16,
}

impl Wish {
    /// Compares it with the wishes before it, or with all of them if it is not in the queue yet.
    ///
    /// # Errors
    /// If one of them is for the same song, or its guest has reached the limit.
    pub(super) fn check(self, node: &Node) -> Result<(), RequestError> {
        let is_open = open_wishes(node).any(|other| other.id == self.id);
        if !is_open && node.plan().queue().knows(self.id) {
            return Ok(());
        }
        let earlier = || open_wishes(node).take_while(|other| other.id != self.id);
        if earlier().any(|other| is_same_song(other.source, self.source)) {
            return Err(RequestError::AlreadyWished);
        }
        check_limit(earlier(), self.wisher, self.limit, node)
    }
}

/// Checks that fewer than `limit` of these `wishes` are the wisher's and have yet to begin.
fn check_limit<'a>(
    wishes: impl Iterator<Item = &'a SharedEntry>,
    wisher: Option<u32>,
    limit: u16,
    node: &Node,
) -> Result<(), RequestError> {
    let current = current_song(node);
    let counted = wishes.filter(|wish| wish.intent.wisher == wisher && Some(wish.id) != current);
    if counted.count() >= usize::from(limit) {
        return Err(RequestError::TooManyWishes(limit));
    }
    Ok(())
}

/// The present id of the wish that a request withdraws. It may have been removed already, because requests are repeated.
///
/// # Errors
/// If it is not the guest's own wish, or it is not waiting.
pub(super) fn withdrawn(request: Withdraw, node: &Node) -> Result<EntryId, RequestError> {
    // An undo may have added the wish again since.
    let queue = node.plan().queue();
    let mut wish = request.song;
    while queue.knows(wish.restored()) {
        wish = wish.restored();
    }
    let is_of_another = |guest| {
        queue
            .get(wish)
            .is_some_and(|song| song.intent.wisher != Some(guest_tag(guest)))
    };
    let is_removed = queue
        .cause(wish)
        .is_some_and(|cause| cause != Cause::Played);
    if request.guest.is_some_and(is_of_another) {
        Err(RequestError::Forbidden(
            "guests can remove only their own wishes; ask the staff",
        ))
    } else if is_removed || waiting_wishes(node).any(|other| other == wish) {
        Ok(wish)
    } else {
        Err(RequestError::WishNotWaiting)
    }
}

/// The id for a wish. Its second half is the same for all wishes of one guest, by which the HTTP API lets a page find its own.
pub(super) fn wish_id(mut id: EntryId, tag: u32) -> EntryId {
    id.0[8..12].copy_from_slice(b"wish");
    id.0[12..].copy_from_slice(&tag.to_be_bytes());
    id
}

/// The tag that a guest's wishes carry. The tag 0 belongs to the staff.
pub(super) fn guest_tag(guest: u32) -> u32 {
    guest.max(1)
}

/// The wishes that have yet to begin, in their order.
fn waiting_wishes(node: &Node) -> impl Iterator<Item = EntryId> {
    let current = current_song(node);
    let wishes = open_wishes(node).map(|wish| wish.id);
    wishes.filter(move |wish| Some(*wish) != current)
}

pub(super) fn current_song(node: &Node) -> Option<EntryId> {
    node.current_song()?.0.song()
}

/// Whether the node takes part in a station that has not ended.
pub(crate) fn is_on_air(node: &Node) -> bool {
    node.followed_term().is_some() && !matches!(node.state(), Some(State::Over(_)))
}

/// Whether staff have ended the music. A pause does not count, because it holds when a song is added.
fn is_stopped(recorded: Option<Stop>, node: &Node, now: Instant) -> bool {
    let plan = node.plan();
    let queue = plan.queue();
    if is_on_air(node) && queue.next_fallback().is_some() {
        return false;
    }
    // An announcement puts a station on air too, so only songs show that the record is out of date.
    let has_songs =
        !plan.has_whole_queue() || current_song(node).is_some() || queue.next().is_some();
    let has_just_stopped = node
        .stopped_at()
        .is_some_and(|at| now < at + RECORDED_WITHIN);
    let was_stopped = recorded.is_some() || has_just_stopped;
    plan.is_cleared() || was_stopped && !(is_on_air(node) && has_songs)
}

/// The songs that would play before a new wish. The fallback is not among them, because it gives way.
fn played_before(node: &Node) -> impl Iterator<Item = &SharedEntry> {
    let queue = node.plan().queue();
    let current = current_song(node);
    let last_wish = waiting_wishes(node).last();
    let is_earlier = move |entry: &&SharedEntry| last_wish.is_some_and(|last| last != entry.id);
    let coming = scheduled(node)
        .chain(queue.upcoming())
        .take_while(is_earlier);
    let current = current.and_then(|id| queue.get(id)).into_iter();
    current
        .chain(coming)
        .filter(|entry| entry.turn != Turn::Fallback && queue.unavailable(entry).is_none())
}

/// The wishes that are playing or waiting, in their order.
fn open_wishes(node: &Node) -> impl Iterator<Item = &SharedEntry> {
    let queue = node.plan().queue();
    let is_to_come = move |id| queue.is_upcoming(id) || scheduled(node).any(|song| song.id == id);
    queue
        .wishes()
        .filter(move |wish| !queue.repeats(wish) && is_to_come(wish.id))
}

/// The songs on the timeline from the current one on. After a skip, the timeline still has the end of the previous song.
fn scheduled(node: &Node) -> impl Iterator<Item = &SharedEntry> {
    let current = current_song(node);
    let songs = node.plan().scheduled(node.play_position());
    songs.skip_while(move |song| current.is_some_and(|current| current != song.id))
}

fn is_same_song(one: Option<SourceId>, other: Option<SourceId>) -> bool {
    one.zip(other)
        .is_some_and(|(one, other)| one.location() == other.location())
}
