//! A sign of life of a scanner's thread. A share whose server is gone does not fail, but blocks the thread for good.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use lanradio_sys::clock::Clock;
use lanradio_wire::time::Instant;

/// A folder hangs if one file operation takes this long. A sleeping disk spins up sooner.
const HANGS_AFTER: Duration = Duration::from_secs(15);
/// The value while the thread waits for its next poll.
const RESTING: u64 = 0;

/// When the thread began its latest file operation, in microseconds. Clones share it.
#[derive(Clone, Debug, Default)]
pub(crate) struct Pulse(Arc<AtomicU64>);

impl Pulse {
    /// Whether the thread is stuck in a file operation.
    pub(crate) fn hangs(&self, now: Instant) -> bool {
        match self.0.load(Ordering::Relaxed) {
            RESTING => false,
            began_us => now.since(Instant::from_micros(began_us)) >= HANGS_AFTER,
        }
    }

    /// Notes that the thread is about to use the disk.
    pub(super) fn beat(&self) {
        let now = Clock::new().now();
        self.0.store(now.as_micros(), Ordering::Relaxed);
    }

    /// Notes that the thread has nothing to do.
    pub(super) fn rest(&self) {
        self.0.store(RESTING, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_thread_that_stays_in_one_operation_hangs() {
        let pulse = Pulse::default();
        let before = Clock::new().now();
        pulse.beat();
        let later = Clock::new().now() + HANGS_AFTER;
        assert_eq!((pulse.hangs(before), pulse.hangs(later)), (false, true));
        pulse.rest();
        assert!(!pulse.hangs(later));
    }
}
