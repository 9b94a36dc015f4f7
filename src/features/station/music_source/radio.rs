//! The timing of radio connections, which keeps radios live, and their failures.
//!
//! A radio is connected shortly before it goes on air. It is disconnected when the station moves on to another song, or after it has been
//! paused or interrupted for a minute. Its next turn then begins with a new connection. After a shorter pause, it resumes where it stopped.

use std::time::Duration;

use super::wishes::current_song;
use crate::base::address::{address_of, shown};
use crate::features::station::listing::is_starting;
use crate::features::station::member::Member;
use crate::sources::item::Item;
use lanradio_core::station::node::Node;
use lanradio_core::station::queue::EntryId;
use lanradio_wire::time::Instant;

/// An address is requested this many frames before its turn, which leaves time to connect and to fill the reserve.
pub(super) const CONNECTS_AHEAD: u64 = 15 * 50;
/// How long a radio is recorded while it is paused or interrupted.
const MAX_HOLD: Duration = Duration::from_secs(60);
/// How long a radio that is no longer tried counts as unreachable, so that whoever chose it learns why it does not play.
const REPORTED_FOR: Duration = Duration::from_secs(30);
/// A radio counts as unreachable once the station has waited this long for its first sound.
const MAX_WAIT: Duration = Duration::from_secs(5);

/// The latest radio that has failed or is being waited for, until it plays again.
pub(super) struct Outage {
    pub(super) radio: EntryId,
    name: String,
    /// If it has not failed yet: since when the station has been waiting for it.
    awaited_since: Option<Instant>,
    /// When its encoder was found to have ended.
    given_up_at: Option<Instant>,
}

impl Outage {
    /// The outage of a song that has failed; `None` unless its item is an address.
    pub(super) fn of(song: EntryId, item: &Item) -> Option<Outage> {
        let address = address_of(&item.path)?;
        Some(Outage {
            radio: song,
            name: item
                .title
                .as_deref()
                .map_or_else(|| shown(address), Into::into),
            awaited_since: None,
            given_up_at: None,
        })
    }

    /// Follows the wait for an address of this node. A server that hangs causes no error for a long time, although the rooms are waiting.
    pub(super) fn follow_wait(outage: &mut Option<Outage>, member: &Member, now: Instant) {
        let node = member.engine.node();
        let starting = current_song(node).filter(|_| is_starting(node));
        let awaited = starting.or_else(|| node.plan().awaited_songs().next());
        outage.take_if(|outage| outage.awaited_since.is_some() && Some(outage.radio) != awaited);
        if let Some(song) = awaited
            && outage.as_ref().is_none_or(|outage| outage.radio != song)
            && let Some(mut new) = member
                .files
                .get(&song)
                .and_then(|item| Outage::of(song, item))
        {
            new.awaited_since = Some(now);
            *outage = Some(new);
        }
    }

    /// The radio's name, while the outage is worth reporting.
    pub(super) fn poll_name(&mut self, is_retried: bool, now: Instant) -> Option<&str> {
        if let Some(since) = self.awaited_since {
            return (now.since(since) >= MAX_WAIT).then_some(&self.name);
        }
        let is_current =
            is_retried || now.since(*self.given_up_at.get_or_insert(now)) < REPORTED_FOR;
        is_current.then_some(&self.name)
    }
}

/// Tracks whether a radio's encoding is still close to the broadcast.
#[derive(Default)]
pub(super) struct Freshness {
    was_scheduled: bool,
    held_since: Option<Instant>,
}

impl Freshness {
    /// Whether the encoding of `radio` should be dropped.
    pub(super) fn is_stale(&mut self, radio: EntryId, node: &Node, now: Instant) -> bool {
        let plan = node.plan();
        let queue = node.plan().queue();
        let is_scheduled = plan
            .scheduled(node.play_position())
            .any(|song| song.id == radio);
        let is_awaited = has_turn_soon(node)
            && queue.next().is_some_and(|(next, _)| next.id == radio)
            || plan.awaited_songs().any(|song| song == radio);
        self.was_scheduled |= is_scheduled;
        if is_scheduled || is_awaited {
            self.held_since = None;
            return false;
        }
        let is_left = self.was_scheduled && queue.cued().is_none_or(|(cued, _)| cued != radio);
        is_left || now.since(*self.held_since.get_or_insert(now)) > MAX_HOLD
    }
}

/// Whether the next song of the queue will go on air within [`CONNECTS_AHEAD`], provided that it has frames.
pub(super) fn has_turn_soon(node: &Node) -> bool {
    let plan = node.plan();
    let soon = node.play_position().plus(CONNECTS_AHEAD);
    let ends_soon = plan.timeline.closed_end().is_some_and(|end| end <= soon);
    !plan.queue().is_paused() && !plan.timeline.is_live() && (ends_soon || plan.ends_in_fallback())
}
