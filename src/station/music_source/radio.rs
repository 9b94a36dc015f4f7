//! The timing of radio connections, which keeps radios live.
//!
//! A radio is connected shortly before it goes on air. It is disconnected when the station moves on to another song, or after it has been
//! paused or interrupted for a minute. Its next turn then begins with a new connection. After a shorter pause, it resumes where it stopped.

use std::time::Duration;

use lanradio_core::station::node::Node;
use lanradio_core::station::queue::EntryId;
use lanradio_wire::time::Instant;

/// An address is requested this many frames before its turn, which leaves time to connect and to fill the reserve.
pub(super) const CONNECTS_AHEAD: u64 = 15 * 50;
/// How long a radio is recorded while it is paused or interrupted.
const MAX_HOLD: Duration = Duration::from_secs(60);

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
        let is_awaited =
            has_turn_soon(node) && queue.next().is_some_and(|(next, _)| next.id == radio);
        self.was_scheduled |= is_scheduled;
        // A leader of an earlier release cannot tell a new encoding from the old one.
        if is_scheduled || is_awaited || plan.is_released() {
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
