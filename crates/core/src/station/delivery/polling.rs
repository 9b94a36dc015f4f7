//! Timers of the fallback under a leader that takes no subscription: a bridge, or one that is full.
//!
//! The node asks that leader for heartbeats, and fetches the frames that it is about to play through the node API.

use std::time::Duration;

use lanradio_wire::time::Instant;

/// The interval between polls. One heartbeat lets a node play for twice as long.
const POLL_EVERY: Duration = Duration::from_millis(250);
/// How long frames are still fetched after multicast has returned: longer than the longest buffer.
const FETCH_LINGER: Duration = Duration::from_secs(10);

/// The timers for polling and fetching.
#[derive(Debug, Default)]
pub(crate) struct Polling {
    /// When the next poll is due, while there is a node to poll.
    poll_at: Option<Instant>,
    fetch_until: Instant,
}

impl Polling {
    /// Whether a poll is due now.
    pub(crate) fn handle_timeout(&mut self, has_target: bool, now: Instant) -> bool {
        let is_due = has_target && self.poll_at.is_none_or(|at| now >= at);
        if is_due || !has_target {
            self.poll_at = is_due.then_some(now + POLL_EVERY);
        }
        is_due
    }

    /// Whether frames are to be fetched, given whether the node lacks the stream at the moment.
    pub(crate) fn fetches(&mut self, lacks_stream: bool, now: Instant) -> bool {
        if lacks_stream {
            self.fetch_until = now + FETCH_LINGER;
        }
        now < self.fetch_until
    }

    pub(crate) fn poll_timeout(&self) -> Option<Instant> {
        self.poll_at
    }
}
