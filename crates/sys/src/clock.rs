//! The local clock; no other module reads the time.
//!
//! The clock must keep counting during suspend: with Linux's `CLOCK_MONOTONIC`, a laptop would wake up trusting a lease that expired hours
//! ago. NTP must not slew it, or the music would run away from the sound cards.
//!
//! Wall time is used in calculations only for the timetable, and to find the age of the kernel's receive timestamps.

mod trust;

use std::ops::Range;
use std::time::{Duration, UNIX_EPOCH};

use super::system;
use lanradio_wire::site::time::PLAUSIBLE_US;
use lanradio_wire::time::Instant;
pub use trust::Trust;

/// How much earlier than possible a stamp may be. Beyond that, the wall clock was set while the datagram waited.
const STAMP_TOLERANCE: Duration = Duration::from_secs(1);

/// Two readings of a clock that are further apart than this were interrupted.
const SAME_MOMENT: Duration = Duration::from_micros(50);

/// A hardware clock vouches for the system clock only if they differ by no more than this.
pub const HARDWARE_CLOCK_TOLERANCE_S: i64 = 120;

/// The local clock. Copies read the same clock.
#[derive(Clone, Copy, Debug)]
pub struct Clock(());

/// When a datagram arrived, and how we know.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Arrival {
    pub(crate) at: Instant,
    /// From the kernel's stamp; otherwise it is the moment of reading.
    pub(crate) stamped: bool,
}

impl Clock {
    /// The clock that counts suspend.
    pub fn new() -> Clock {
        Clock(())
    }

    /// Now, to the microsecond. Costs no system call where the kernel maps its clock (vDSO).
    pub fn now(&self) -> Instant {
        Instant::from_micros(system::uptime().as_micros() as u64)
    }

    /// The time since the boot as other programs read it, which differs from [`Clock::now`] by NTP's corrections.
    pub fn since_boot(&self) -> Duration {
        system::boot_time()
    }

    /// Wall time for people and logs: RFC 3339, UTC, microseconds.
    #[expect(
        clippy::disallowed_methods,
        reason = "the clock itself; for display only"
    )]
    pub fn wall_rfc3339(&self) -> String {
        format!("{:.6}", jiff::Timestamp::now())
    }

    /// Wall time for people, as the clock on their wall shows it: `2026-12-18 18:05:12`.
    pub fn wall_local(&self) -> String {
        local_time(self.wall_before(0))
    }

    /// The wall time so many seconds ago, to the second.
    pub fn wall_before(&self, seconds: u32) -> jiff::Timestamp {
        jiff::Timestamp::from_second(self.wall_seconds() as i64 - i64::from(seconds))
            .unwrap_or_default()
    }

    /// Whether the wall clock was ever set: a box without a battery begins in 1970.
    pub fn is_set(&self) -> bool {
        self.wall_seconds() >= PLAUSIBLE_US.start / 1_000_000
    }

    /// The same for programs: seconds since 1970.
    pub fn wall_seconds(&self) -> u64 {
        since_1970().unwrap_or_default().as_secs()
    }

    /// How far the hardware clock is ahead of the wall clock; `None` if there is none that has been set.
    pub fn hardware_clock_ahead_s(&self) -> Option<i64> {
        system::time::hardware_clock_ahead_s(self.wall_seconds())
    }

    /// Now, and the wall time of that moment in microseconds since 1970.
    pub fn now_with_wall_us(&self) -> (Instant, u64) {
        let (now, wall) = self.paired(since_1970);
        (now, wall.unwrap_or_default().as_micros() as u64)
    }

    /// Puts a kernel receive stamp (wall time since 1970) on this clock. The datagram cannot have arrived before `earliest`.
    pub(crate) fn arrival(&self, stamp: Option<Duration>, earliest: Instant) -> Arrival {
        let (now, wall) = self.paired(|| stamp.and_then(|_| since_1970()));
        arrival(earliest..now, wall, stamp)
    }

    /// Reads this clock together with another.
    fn paired<T>(&self, other: impl Fn() -> T) -> (Instant, T) {
        let read = || (self.now(), other(), self.now());
        // A stall between the readings of the two clocks would shift the result by its length.
        let (_, other, now) = Some(read())
            .filter(|(before, _, after)| after.since(*before) <= SAME_MOMENT)
            .unwrap_or_else(read);
        (now, other)
    }
}

impl Default for Clock {
    fn default() -> Clock {
        Clock::new()
    }
}

/// A time as the clock on the user's wall shows it.
pub fn local_time(time: jiff::Timestamp) -> String {
    let local = jiff::tz::TimeZone::system().to_datetime(time);
    local.strftime("%Y-%m-%d %H:%M:%S").to_string()
}

/// The IANA name of this computer's time zone, such as `Europe/Berlin`; `None` if its zone has no such name.
pub fn zone_name() -> Option<String> {
    let zone = jiff::tz::TimeZone::try_system().ok()?;
    zone.iana_name().map(str::to_owned)
}

/// The end of `possible`, which is now, less the stamp's age. If that is not a possible time, the wall clock was set meanwhile.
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
