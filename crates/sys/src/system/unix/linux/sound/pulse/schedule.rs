//! When a stream with a long period looks for the server's next request.
//!
//! The server answers a request for a reading at once, and asks for more sound a period later. Watching the socket would cost a wake-up for
//! each. The stream therefore sleeps until just after the request, and reads both. It wakes a little earlier in each period, which outruns
//! any drift of the device, and steps back whenever it has come too early.

use std::time::Duration;

use lanradio_wire::time::Instant;

/// A buffer of shorter periods has no time to spare for sleeping past a request.
pub(super) const LONG_PERIOD: Duration = Duration::from_millis(20);
/// The stream gains this fraction of a period in each one: 4,000 ppm.
const GAIN: u32 = 256;
/// It steps back by this fraction of a period, which is thus the most that a punctual request waits.
const STEP_BACK: u32 = 8;

/// The times at which a stream wakes.
#[derive(Debug)]
pub(super) struct Schedule {
    period: Duration,
    next: Instant,
}

impl Schedule {
    /// The schedule for this period; `None` if that is short.
    pub(super) fn new(period: Duration) -> Option<Schedule> {
        (period >= LONG_PERIOD).then_some(Schedule {
            period,
            next: Instant::default(),
        })
    }

    /// When to wake for the next request. It is never more than a period and a step away.
    pub(super) fn poll_wake_up(&mut self, now: Instant) -> Instant {
        let latest = now + self.period + self.period / STEP_BACK;
        self.next = (self.next + self.period - self.period / GAIN).min(latest);
        self.next
    }

    /// Handles a request that the stream has had to wait for. One that is very late has been held up, and moves the schedule less.
    pub(super) fn handle_awaited(&mut self, now: Instant) {
        self.next = (self.next + self.period / STEP_BACK).max(now - self.period / 2);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stream_wakes_soon_after_each_request_and_rarely_before_it() {
        for period_us in [39_960, 40_000, 40_040] {
            let mut schedule = Schedule::new(Duration::from_millis(40)).unwrap();
            let mut now = Instant::from_micros(5_000_000);
            let (start, mut awaited) = (now, 0);
            for number in 1..=1_000 {
                let held_up = Duration::from_millis(if number == 500 { 25 } else { 0 });
                let requested_at = start + Duration::from_micros(number * period_us) + held_up;
                now = now.max(schedule.poll_wake_up(now));
                if now < requested_at {
                    now = requested_at;
                    awaited += 1;
                    schedule.handle_awaited(now);
                }
                let late = now.since(requested_at);
                assert!(late <= Duration::from_millis(10), "{number}: {late:?}");
            }
            assert!(awaited < 50, "{awaited}");
        }
    }

    #[test]
    fn short_period_has_no_schedule() {
        assert!(Schedule::new(Duration::from_millis(10)).is_none());
    }
}
