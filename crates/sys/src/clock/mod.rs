//! The local clock; no other module reads the time.
//!
//! The clock must keep counting during suspend: with Linux's `CLOCK_MONOTONIC`, a laptop would wake up trusting a lease that expired hours
//! ago. NTP must not slew it, or the stream would drift away from the sound cards.
//!
//! Wall time is used in calculations only for the timetable, and to find the age of the kernel's receive timestamps.

mod trust;

use std::ops::Range;
use std::time::{Duration, UNIX_EPOCH};

use super::system;
use lanradio_wire::site::time::PLAUSIBLE_US;
use lanradio_wire::time::Instant;
pub use trust::Trust;

/// How far a receive timestamp may precede the earliest possible arrival. A larger error means that the wall clock was set while the
/// datagram was queued.
const STAMP_TOLERANCE: Duration = Duration::from_secs(1);

/// If two consecutive clock readings are further apart than this, the thread was preempted between them.
const MAX_READ_GAP: Duration = Duration::from_micros(50);

/// A hardware clock vouches for the system clock only if they differ by no more than this.
pub const HARDWARE_CLOCK_TOLERANCE_S: i64 = 120;

/// The local clock. Copies read the same clock.
#[derive(Clone, Copy, Debug)]
pub struct Clock(());

/// The arrival time of a datagram.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Arrival {
    pub(crate) at: Instant,
    /// Whether `at` comes from the kernel's timestamp. Otherwise it is the time at which the datagram was read.
    pub(crate) stamped: bool,
}

impl Clock {
    /// Returns the local clock, which keeps counting during suspend.
    pub fn new() -> Clock {
        Clock(())
    }

    /// The current time, in microseconds. It needs no system call where the kernel maps its clock (vDSO).
    pub fn now(&self) -> Instant {
        Instant::from_micros(system::uptime().as_micros() as u64)
    }

    /// The time since boot as other programs read it, which differs from [`Clock::now`] by NTP's corrections.
    pub fn since_boot(&self) -> Duration {
        system::boot_time()
    }

    /// The wall time for display and logs: RFC 3339, in UTC, with microseconds.
    #[expect(
        clippy::disallowed_methods,
        reason = "the clock itself; for display only"
    )]
    pub fn wall_rfc3339(&self) -> String {
        format!("{:.6}", jiff::Timestamp::now())
    }

    /// The wall time in the local time zone, for display: `2026-12-18 18:05:12`.
    pub fn wall_local(&self) -> String {
        local_time(self.wall_before(0))
    }

    /// The wall time `seconds` ago, in whole seconds.
    pub fn wall_before(&self, seconds: u32) -> jiff::Timestamp {
        jiff::Timestamp::from_second(self.wall_seconds() as i64 - i64::from(seconds))
            .unwrap_or_default()
    }

    /// Whether the wall clock has ever been set. A computer without a clock battery starts in 1970.
    pub fn is_set(&self) -> bool {
        self.wall_seconds() >= PLAUSIBLE_US.start / 1_000_000
    }

    /// The wall time in seconds since 1970.
    pub fn wall_seconds(&self) -> u64 {
        since_1970().unwrap_or_default().as_secs()
    }

    /// How far the hardware clock is ahead of the wall clock; `None` if there is none that has been set.
    pub fn hardware_clock_ahead_s(&self) -> Option<i64> {
        system::time::hardware_clock_ahead_s(self.wall_seconds())
    }

    /// The current time on this clock, and the matching wall time in microseconds since 1970.
    pub fn now_with_wall_us(&self) -> (Instant, u64) {
        let (now, wall) = self.paired(since_1970);
        (now, wall.unwrap_or_default().as_micros() as u64)
    }

    /// Converts a kernel receive timestamp (wall time since 1970) to this clock. The datagram cannot have arrived before `earliest`.
    pub(crate) fn arrival(&self, stamp: Option<Duration>, earliest: Instant) -> Arrival {
        let (now, wall) = self.paired(|| stamp.and_then(|_| since_1970()));
        arrival(earliest..now, wall, stamp)
    }

    /// Reads this clock and another one at the same moment.
    fn paired<T>(&self, other: impl Fn() -> T) -> (Instant, T) {
        let read = || (self.now(), other(), self.now());
        // A stall between the readings of the two clocks would shift the result by its length.
        let (_, other, now) = Some(read())
            .filter(|(before, _, after)| after.since(*before) <= MAX_READ_GAP)
            .unwrap_or_else(read);
        (now, other)
    }
}

impl Default for Clock {
    fn default() -> Clock {
        Clock::new()
    }
}

/// Formats `time` in the local time zone.
pub fn local_time(time: jiff::Timestamp) -> String {
    let local = jiff::tz::TimeZone::system().to_datetime(time);
    local.strftime("%Y-%m-%d %H:%M:%S").to_string()
}

/// The IANA name of this computer's time zone, such as `Europe/Berlin`; `None` if its zone has no such name.
pub fn zone_name() -> Option<String> {
    let zone = jiff::tz::TimeZone::try_system().ok()?;
    zone.iana_name().map(str::to_owned)
}

/// Subtracts the timestamp's age from now, which is the end of `possible`. If the result is impossible, the wall clock has been set since,
/// and the timestamp is ignored.
fn arrival(possible: Range<Instant>, wall: Option<Duration>, stamp: Option<Duration>) -> Arrival {
    let now = possible.end;
    let age = wall
        .zip(stamp)
        .and_then(|(wall, stamp)| wall.checked_sub(stamp));
    match age {
        Some(age) if age <= now.since(possible.start) + STAMP_TOLERANCE => Arrival {
            at: now - age,
            stamped: true,
        },
        _ => Arrival {
            at: now,
            stamped: false,
        },
    }
}

fn since_1970() -> Option<Duration> {
    UNIX_EPOCH.elapsed().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn clock_does_not_go_back() {
        let clock = Clock::new();
        let first = clock.now();
        assert!(clock.now() >= first);
        assert!(first > Instant::from_micros(0));
    }

    #[test]
    fn wall_time_has_microseconds_and_zone() {
        let text = Clock::new().wall_rfc3339();
        assert_eq!(text.len(), "2026-01-01T00:00:00.000000Z".len());
        assert!(text.ends_with('Z'));
    }

    #[test]
    fn stamp_is_used_only_when_its_age_is_credible() {
        let now = Instant::from_micros(50_000_000);
        let wall = Duration::from_secs(1_000);
        let cases = [
            (
                Some(wall),
                Some(wall - Duration::from_millis(3)),
                now - Duration::from_millis(3),
                true,
            ),
            (Some(wall), Some(wall), now, true),
            (
                Some(wall),
                Some(wall - Duration::from_secs(1)),
                now - Duration::from_secs(1),
                true,
            ),
            (
                Some(wall),
                Some(wall - Duration::from_micros(1_000_001)),
                now,
                false,
            ),
            (
                Some(wall),
                Some(wall + Duration::from_micros(1)),
                now,
                false,
            ),
            (Some(wall), None, now, false),
            (None, Some(wall), now, false),
        ];
        for (wall, stamp, at, stamped) in cases {
            assert_eq!(
                arrival(now..now, wall, stamp),
                Arrival { at, stamped },
                "{wall:?} {stamp:?}"
            );
        }
    }

    #[test]
    fn old_stamp_is_used_if_the_socket_was_not_read_for_that_long() {
        let now = Instant::from_micros(50_000_000);
        let (wall, unread) = (Duration::from_secs(1_000), Duration::from_secs(3));
        let of_age = |age| arrival(now - unread..now, Some(wall), Some(wall - age)).at;
        assert_eq!(of_age(unread), now - unread);
        assert_eq!(of_age(2 * unread), now);
    }
}
