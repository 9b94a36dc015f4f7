//! The timing of a node's beacons to the group.

use std::time::Duration;

use super::neighbours::SLACK;
use lanradio_wire::time::Instant;

/// A newcomer asks for everybody's beacon at these times, because datagrams get lost.
const ASK_AFTER_MS: [u64; 3] = [0, 150, 450];
/// Beacons that report a change are at least this far apart.
const NEWS_EVERY: Duration = Duration::from_millis(50);
/// Every so many periodic beacons also go to computers that may be out of the group's reach.
const SEARCH_EVERY: u32 = 4;

/// A beacon that is due.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Due {
    pub(super) wants_reply: bool,
    pub(super) searches: bool,
}

/// The schedule.
#[derive(Debug)]
pub(super) struct Beacons {
    /// When the node came to this network, and how often it has asked since.
    joined: (Instant, usize),
    sent_at: Instant,
    /// The next periodic one. It was promised, so a growing site does not put it off.
    periodic_at: Instant,
    periodic: u32,
    has_news: bool,
}

impl Beacons {
    pub(super) fn new(now: Instant) -> Beacons {
        Beacons {
            joined: (now, 0),
            sent_at: now,
            periodic_at: now,
            periodic: 0,
            has_news: false,
        }
    }

    /// The others should hear from this node soon.
    pub(super) fn handle_news(&mut self) {
        self.has_news = true;
    }

    /// The beacon to send now, if any. `interval` is the current one between periodic beacons.
    pub(super) fn poll(&mut self, interval: Duration, now: Instant) -> Option<Due> {
        self.periodic_at = self.periodic_at.min(self.sent_at + interval);
        let mut due = Due::default();
        if self.ask_at().is_some_and(|at| at <= now) {
            self.joined.1 += 1;
            (due.wants_reply, due.searches) = (true, true);
        } else if self.periodic_at <= now {
            self.periodic = self.periodic.wrapping_add(1);
            due.searches = self.periodic.is_multiple_of(SEARCH_EVERY);
        } else if self.news_at().is_none_or(|at| at > now) {
            return None;
        }
        (self.sent_at, self.periodic_at, self.has_news) = (now, now + interval, false);
        Some(due)
    }

    pub(super) fn sent_at(&self) -> Instant {
        self.sent_at
    }

    pub(super) fn poll_timeout(&self) -> Instant {
        let urgent = [self.ask_at(), self.news_at()].into_iter().flatten();
        urgent.fold(self.periodic_at + SLACK, Instant::min)
    }

    fn ask_at(&self) -> Option<Instant> {
        let (since, asked) = self.joined;
        Some(since + Duration::from_millis(*ASK_AFTER_MS.get(asked)?))
    }

    fn news_at(&self) -> Option<Instant> {
        self.has_news.then(|| self.sent_at + NEWS_EVERY)
    }
}
