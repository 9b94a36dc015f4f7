//! A request to all nodes to stop their clips, and the answers that it has collected.

use std::collections::BTreeSet;
use std::time::Duration;

use super::output::Output;
use lanradio_wire::TrackId;
use lanradio_wire::site::clip::Message;
use lanradio_wire::time::Instant;

/// The request is sent this many times, [`INTERVAL`] apart. It suffices that the announcer or one room hears it once.
const REPETITIONS: u32 = 5;
const INTERVAL: Duration = Duration::from_millis(60);
/// The most cancelled clips that one request collects.
const MAX_CLIPS: usize = 256;

#[derive(Debug)]
pub(super) struct Cancellation {
    number: u64,
    only: Option<TrackId>,
    sent: u32,
    next: Instant,
    clips: BTreeSet<TrackId>,
}

impl Cancellation {
    pub(super) fn new(number: u64, only: Option<TrackId>, now: Instant) -> Cancellation {
        Cancellation {
            number,
            only,
            sent: 0,
            next: now,
            clips: BTreeSet::new(),
        }
    }

    pub(super) fn handle_answer(&mut self, number: u64, clips: &[TrackId]) {
        if number == self.number {
            self.clips
                .extend(clips.iter().take(MAX_CLIPS - self.clips.len()));
        }
    }

    /// Returns the next repetition when it is due, and finally [`Output::Cancelled`].
    pub(super) fn handle_timeout(&mut self, now: Instant) -> Option<Output> {
        if now < self.next {
            return None;
        }
        let number = self.number;
        let only = self.only;
        self.sent += 1;
        self.next = now + INTERVAL;
        if self.is_done() {
            Some(Output::Cancelled {
                number,
                clips: self.clips.iter().copied().collect(),
            })
        } else {
            Some(Output::Send {
                to: None,
                message: Message::Cancel { number, only },
            })
        }
    }

    pub(super) fn poll_timeout(&self) -> Instant {
        self.next
    }

    pub(super) fn is_done(&self) -> bool {
        self.sent > REPETITIONS
    }
}
