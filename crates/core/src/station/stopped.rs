//! The stations that this node has seen stopped.
//!
//! A node that was asleep or cut off misses a stop, and returns with the station still on air. The stopped nodes do not tune in to it.
//! They report the stop instead, and `resume` decides on the other side whether it applies there. A station that plays on despite
//! the reports has won, and is then joined like any other.

use std::collections::VecDeque;
use std::time::Duration;

use lanradio_wire::StationId;
use lanradio_wire::site::resume::Side;
use lanradio_wire::time::Instant;

/// The interval between reports while a stopped station is heard.
const REPORT_STOP_EVERY: Duration = Duration::from_millis(250);
/// A station that is still heard after this many reports plays on.
const STOP_REPORTS: u32 = 20;
/// The reports count from zero again if the station has not been heard for this long.
const CONTACT_ENDS_AFTER: Duration = Duration::from_secs(10);
/// The most stops that are remembered. A laptop may sleep through many.
const MAX_STOPS: usize = 256;

/// The latest stops, oldest first.
#[derive(Debug, Default)]
pub(crate) struct StoppedStations {
    stops: VecDeque<Stop>,
    report: Option<(StationId, Side)>,
}

#[derive(Debug)]
struct Stop {
    station: StationId,
    side: Side,
    reports: u32,
    reports_at: Instant,
}

impl StoppedStations {
    /// Records that `station` was stopped on this side.
    pub(crate) fn insert(&mut self, station: StationId, side: Side) {
        self.stops.retain(|stop| stop.station != station);
        if self.stops.len() == MAX_STOPS {
            self.stops.pop_front();
        }
        self.stops.push_back(Stop {
            station,
            side,
            reports: 0,
            reports_at: Instant::default(),
        });
    }

    pub(crate) fn contains(&self, station: StationId) -> bool {
        self.stops.iter().any(|stop| stop.station == station)
    }

    /// Handles a sign that `station` is on air. Returns true if it must be ignored.
    pub(crate) fn handle_heard(&mut self, station: StationId, now: Instant) -> bool {
        let Some(stop) = self.undecided(station) else {
            return false;
        };
        if now.since(stop.reports_at) > CONTACT_ENDS_AFTER {
            stop.reports = 0;
        }
        if now >= stop.reports_at {
            stop.reports += 1;
            stop.reports_at = now + REPORT_STOP_EVERY;
            self.report = Some((station, stop.side));
        }
        true
    }

    /// Handles the end of `station` on another side. A further node may still return with it, and gets as many reports.
    pub(crate) fn handle_end(&mut self, station: StationId) {
        if let Some(stop) = self.undecided(station) {
            stop.reports = 0;
        }
    }

    /// The stop to report to the site.
    pub(crate) fn poll_report(&mut self) -> Option<(StationId, Side)> {
        self.report.take()
    }

    fn undecided(&mut self, station: StationId) -> Option<&mut Stop> {
        let mut stops = self.stops.iter_mut();
        stops.find(|stop| stop.station == station && stop.reports < STOP_REPORTS)
    }
}
