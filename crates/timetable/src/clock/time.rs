//! The site's time as one node knows it, and what the node needs it for.

use std::ops::Range;
use std::time::Duration;

use jiff::Timestamp;

use lanradio_wire::site::time::Source;
use lanradio_wire::time::{ClockMap, Instant};

/// Clocks that are closer than this agree, in microseconds.
pub(super) const AGREE_US: u64 = 2_000_000;
/// Followers probe often from this long before a bell. It leaves time to replace a dead keeper before steps are forbidden.
const PRECISE_BEFORE: Duration = Duration::from_secs(12);
/// A bell counts as near for this long after its time.
pub(super) const PRECISE_AFTER: Duration = Duration::from_secs(1);

/// The site's time, as one node knows it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SiteTime {
    /// A clock that gives microseconds since 1970.
    pub clock: ClockMap,
    /// The origin of the time. Even an untrusted time is shared by all nodes, so that the alarm sounds in step.
    pub source: Source,
}

/// What a node needs the time for. It decides how often the node probes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Demand {
    /// The timetable is empty, so the time is only shown.
    #[default]
    Idle,
    /// The timetable has rules.
    Rules {
        /// The next bell of any room, at least if it is due within a minute.
        next_bell: Option<Timestamp>,
    },
    /// The alarm is on.
    Alarm,
}

/// The time that a node has agreed on with the others. It runs on the local clock, so it outlasts its sources.
#[derive(Clone, Copy, Debug)]
pub(super) struct Held {
    pub(super) time: SiteTime,
    /// See [`ClockOffer::generation`](lanradio_wire::site::time::ClockOffer::generation).
    pub(super) generation: u64,
    /// When a trusted clock or staff last confirmed it. Followers copy this unchanged, so passing a time around never makes it younger.
    pub(super) confirmed_us: u64,
    /// True if its rate was measured well enough to keep without a source.
    pub(super) is_rate_sure: bool,
}

impl SiteTime {
    /// True if the time is reliable enough to ring bells.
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

    /// The time in microseconds since 1970.
    pub(super) fn us(&self, now: Instant) -> u64 {
        self.clock.shown_us(now).max(0) as u64
    }
}

impl Demand {
    /// The local instant of the next bell.
    pub(super) fn bell(self, time: &SiteTime) -> Option<Instant> {
        match self {
            Demand::Rules { next_bell } if time.is_trusted() => Some(time.local(next_bell?)),
            _ => None,
        }
    }

    /// The period in which the rooms have to agree closely.
    pub(super) fn precise(self, time: &SiteTime) -> Option<Range<Instant>> {
        match self {
            Demand::Alarm => Some(Instant::default()..Instant::from_micros(u64::MAX)),
            _ => self
                .bell(time)
                .map(|bell| bell - PRECISE_BEFORE..bell + PRECISE_AFTER),
        }
    }
}

impl Held {
    /// A time that was read just now, and runs as fast as the local clock.
    pub(super) fn new(source: Source, shown_us: u64, now: Instant) -> Held {
        Held {
            time: SiteTime {
                clock: ClockMap::new(now, shown_us as f64, 0.0),
                source,
            },
            generation: 0,
            confirmed_us: shown_us,
            is_rate_sure: false,
        }
    }

    /// How long ago it was confirmed.
    pub(super) fn age(&self, now: Instant) -> Duration {
        Duration::from_micros(self.time.us(now).saturating_sub(self.confirmed_us))
    }
}
