//! A token bucket that paces datagrams.

use std::time::Duration;

use lanradio_wire::time::Instant;

/// Spaces datagrams by `interval` on average. After a pause, `burst` of them may leave at once.
#[derive(Debug)]
pub(super) struct Pace {
    interval: Duration,
    burst: u32,
    free_at: Instant,
}

impl Pace {
    pub(super) fn new(per_second: u32, burst: u32) -> Pace {
        Pace {
            interval: Duration::from_secs(1) / per_second,
            burst,
            free_at: Instant::default(),
        }
    }

    /// When the next datagram may leave.
    pub(super) fn free_at(&self) -> Instant {
        self.free_at
    }

    /// Counts datagrams that have left.
    pub(super) fn spend(&mut self, datagrams: u32, now: Instant) {
        self.free_at =
            self.free_at.max(now - self.interval * self.burst) + self.interval * datagrams;
    }

    /// Counts one datagram, if it may leave now.
    pub(super) fn try_spend(&mut self, now: Instant) -> bool {
        let is_free = self.free_at <= now;
        if is_free {
            self.spend(1, now);
        }
        is_free
    }
}
