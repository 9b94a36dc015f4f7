//! The site's time, which the nodes agree on from the clocks that can be trusted.

use jiff::Timestamp;

use lanradio_wire::site::time::Source;
use lanradio_wire::time::{ClockMap, Instant};

/// The site's time, as one node knows it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SiteTime {
    /// Shows microseconds since 1970.
    pub clock: ClockMap,
    /// Where it comes from. Even an untrusted time is common to the nodes, so that the alarm sounds in step.
    pub source: Source,
}

impl SiteTime {
    /// Whether bells may ring by it.
    pub fn is_trusted(&self) -> bool {
        self.source != Source::Untrusted
    }

    /// The time at a local instant.
    pub fn at(&self, now: Instant) -> Timestamp {
        Timestamp::from_microsecond(self.clock.shown_us(now)).unwrap_or_default()
    }

    /// The local instant of a time.
    pub fn local(&self, time: Timestamp) -> Instant {
        self.clock.local(time.as_microsecond().max(0) as u64)
    }
}
