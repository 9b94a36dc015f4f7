//! The time since boot, at the uncorrected rate of the computer's oscillator.
//!
//! NTP corrects a small error by slewing `CLOCK_MONOTONIC` and `CLOCK_BOOTTIME`, at first by several per cent. No sound card follows
//! that. `CLOCK_MONOTONIC_RAW` is never slewed, but it stands still during a suspend, so the time spent suspended is added to it.

use std::sync::atomic::{AtomicI64, Ordering};
use std::time::Duration;

use nix::sys::time::TimeValLike;
use nix::time::ClockId;

/// The time spent suspended, as last seen. It can be negative in a time namespace.
static SUSPENDED_NS: AtomicI64 = AtomicI64::new(i64::MIN);

/// The time since the boot, including suspends. NTP does not affect it.
pub(crate) fn uptime() -> Duration {
    uptime_from(read_ns, &SUSPENDED_NS)
}

/// `CLOCK_BOOTTIME`, which other programs use for the time since the boot. It includes NTP's corrections.
pub(crate) fn boot_time() -> Duration {
    Duration::from_nanos(read_ns(ClockId::CLOCK_BOOTTIME).max(0) as u64)
}

fn uptime_from(mut read_ns: impl FnMut(ClockId) -> i64, suspended_ns: &AtomicI64) -> Duration {
    // A delay between these two readings can only make their difference too small, so the largest difference is the true one.
    let boot_ns = read_ns(ClockId::CLOCK_BOOTTIME);
    let difference_ns = boot_ns - read_ns(ClockId::CLOCK_MONOTONIC);
    let before_ns = suspended_ns.fetch_max(difference_ns, Ordering::Relaxed);
    let uptime_ns = read_ns(ClockId::CLOCK_MONOTONIC_RAW) + before_ns.max(difference_ns);
    Duration::from_nanos(uptime_ns.max(0) as u64)
}

#[expect(clippy::disallowed_methods, reason = "the clock itself")]
fn read_ns(clock: ClockId) -> i64 {
    nix::time::clock_gettime(clock).map_or(0, |time| time.num_nanoseconds())
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: i64 = 1_000_000;

    /// The clocks of a simulated kernel, and a process that reads them.
    struct Kernel {
        raw_ns: i64,
        slewed_ns: i64,
        suspended_ns: i64,
        /// The process is preempted for this long before it reads `CLOCK_MONOTONIC`.
        preemption_ns: i64,
        seen_ns: AtomicI64,
    }

    impl Kernel {
        fn new() -> Kernel {
            Kernel {
                raw_ns: 1_000 * MS,
                slewed_ns: 0,
                suspended_ns: 0,
                preemption_ns: 0,
                seen_ns: AtomicI64::new(i64::MIN),
            }
        }

        fn uptime_ns(&mut self) -> i64 {
            let read_ns = |clock| match clock {
                ClockId::CLOCK_BOOTTIME => self.raw_ns + self.slewed_ns + self.suspended_ns,
                ClockId::CLOCK_MONOTONIC => {
                    self.raw_ns += self.preemption_ns;
                    self.raw_ns + self.slewed_ns
                }
                _ => self.raw_ns,
            };
            uptime_from(read_ns, &self.seen_ns).as_nanos() as i64
        }
    }

    #[test]
    fn slewing_does_not_change_the_pace() {
        for error_ns in [-400 * MS, 200 * MS] {
            let mut kernel = Kernel::new();
            for _ in 0..60 {
                kernel.raw_ns += 1_000 * MS;
                // systemd-timesyncd has the kernel correct an eighth of the error each second.
                kernel.slewed_ns += (error_ns - kernel.slewed_ns) / 8;
                assert_eq!(kernel.uptime_ns(), kernel.raw_ns);
            }
        }
    }

    #[test]
    fn suspend_is_counted() {
        let mut kernel = Kernel::new();
        let before_ns = kernel.uptime_ns();
        kernel.suspended_ns = 3_600_000 * MS;
        assert_eq!(kernel.uptime_ns() - before_ns, 3_600_000 * MS);
    }

    #[test]
    fn preemption_between_the_readings_does_not_set_the_clock_back() {
        let mut kernel = Kernel::new();
        kernel.uptime_ns();
        kernel.preemption_ns = 30 * MS;
        assert_eq!(kernel.uptime_ns(), kernel.raw_ns);
    }
}
