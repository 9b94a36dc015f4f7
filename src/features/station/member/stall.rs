//! Detection of copying that makes no progress.
//!
//! Only requests that fail, or that bring nothing but frames which have already been on air, count. A holder that has nothing new yet
//! answers with an empty body, and that is no stall. Neither is a holder that accepts no connection at all, which is a problem of its own.

use std::net::SocketAddr;
use std::time::Duration;

use lanradio_wire::time::Instant;

/// A stall is over if no request has failed for this long, since nothing is waiting to be copied then. It exceeds every pause between
/// two attempts.
const OVER_AFTER: Duration = Duration::from_secs(10);

/// Copying that makes no progress.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct StalledCopy {
    /// For how long no copy has grown.
    pub(crate) duration: Duration,
    /// The node API that failed last.
    pub(crate) from: SocketAddr,
}

/// An unbroken series of failed requests.
#[derive(Clone, Copy, Debug)]
struct Series {
    first_at: Instant,
    last_at: Instant,
    from: SocketAddr,
    /// A request for frames is among them, and not only requests for plans.
    has_frames: bool,
}

/// Tracks the requests that have failed since a copy last grew.
#[derive(Debug, Default)]
pub(super) struct StallDetector {
    series: Option<Series>,
}

impl StallDetector {
    /// Records a request that has connected, but has brought nothing. It was either `for_frames` or for a plan.
    pub(super) fn handle_failure(&mut self, from: SocketAddr, for_frames: bool, now: Instant) {
        let before = self.current(now);
        self.series = Some(Series {
            first_at: before.map_or(now, |before| before.first_at),
            last_at: now,
            has_frames: for_frames || before.is_some_and(|before| before.has_frames),
            from,
        });
    }

    /// Records a request that could not connect. It only continues a stall, since a slow link also loses some attempts to connect.
    pub(super) fn handle_no_connection(
        &mut self,
        from: SocketAddr,
        for_frames: bool,
        now: Instant,
    ) {
        if self.current(now).is_some() {
            self.handle_failure(from, for_frames, now);
        }
    }

    /// Records that a copy has grown.
    pub(super) fn handle_growth(&mut self) {
        self.series = None;
    }

    /// Records that a plan has arrived. Frames may still be out of reach.
    pub(super) fn handle_plan(&mut self) {
        self.series.take_if(|series| !series.has_frames);
    }

    pub(super) fn stalled_copy(&self, now: Instant) -> Option<StalledCopy> {
        self.current(now).map(|series| StalledCopy {
            duration: now.since(series.first_at),
            from: series.from,
        })
    }

    fn current(&self, now: Instant) -> Option<Series> {
        self.series
            .filter(|series| now < series.last_at + OVER_AFTER)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(seconds: u64) -> Instant {
        Instant::from_micros(seconds * 1_000_000)
    }

    fn node(number: u8) -> SocketAddr {
        SocketAddr::from(([10, 0, 0, number], 5007))
    }

    fn stall(detector: &StallDetector, seconds: u64) -> Option<u64> {
        Some(detector.stalled_copy(at(seconds))?.duration.as_secs())
    }

    #[test]
    fn stall_lasts_from_the_first_failure_until_a_copy_grows_or_the_requests_cease() {
        let mut detector = StallDetector::default();
        for seconds in [1, 8, 15] {
            detector.handle_failure(node(1), true, at(seconds));
        }
        assert_eq!(stall(&detector, 20), Some(19));
        assert_eq!(stall(&detector, 25), None);
        detector.handle_failure(node(1), true, at(30));
        assert_eq!(stall(&detector, 31), Some(1));
        detector.handle_growth();
        assert_eq!(stall(&detector, 31), None);
    }

    #[test]
    fn lost_connections_continue_a_stall_but_begin_none() {
        let mut detector = StallDetector::default();
        detector.handle_no_connection(node(1), true, at(1));
        assert_eq!(stall(&detector, 2), None);
        detector.handle_failure(node(1), true, at(2));
        detector.handle_no_connection(node(1), true, at(10));
        assert_eq!(stall(&detector, 15), Some(13));
    }

    #[test]
    fn plan_ends_only_a_stall_of_plans() {
        for for_frames in [false, true] {
            let mut detector = StallDetector::default();
            detector.handle_failure(node(1), for_frames, at(1));
            detector.handle_plan();
            assert_eq!(stall(&detector, 2).is_some(), for_frames);
        }
    }
}
