//! The rule by which every transfer is given up: when it stalls, and never because it is long.
//!
//! Waiting uses up an allowance, and bytes earn it back at [`MIN_BYTES_PER_SECOND`]. A peer that sends nothing therefore times out after
//! the allowance, and one that trickles bytes to hold a connection times out a little later.

use std::time::Duration;

/// The lowest rate that counts as progress. It is an eighth of the default bitrate, so no link that carries music is this slow.
const MIN_BYTES_PER_SECOND: u32 = 2_000;

/// The time for which a transfer may still wait.
#[derive(Clone, Copy, Debug)]
pub(crate) struct StallTimer {
    timeout: Duration,
    remaining: Duration,
}

impl StallTimer {
    /// Starts a transfer that is given up after `timeout` without progress.
    pub(crate) fn new(timeout: Duration) -> StallTimer {
        StallTimer {
            timeout,
            remaining: timeout,
        }
    }

    /// How long to wait for the next bytes. Zero if the transfer has stalled.
    pub(crate) fn remaining(&self) -> Duration {
        self.remaining
    }

    /// Records that `bytes` were transferred after a wait for the peer.
    pub(crate) fn handle_progress(&mut self, waited: Duration, bytes: usize) {
        let earned = Duration::from_secs(bytes as u64) / MIN_BYTES_PER_SECOND;
        self.remaining = (self.remaining.saturating_sub(waited) + earned).min(self.timeout);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The seconds after which a transfer of `bytes` each second is given up, if that happens within an hour.
    fn stalls_after(bytes: usize) -> Option<u64> {
        let second = Duration::from_secs(1);
        let mut timer = StallTimer::new(10 * second);
        (1..3_600).find(|_| {
            let has_stalled = timer.remaining() <= second;
            timer.handle_progress(second, bytes);
            has_stalled
        })
    }

    #[test]
    fn slow_transfer_continues_and_a_trickle_is_given_up() {
        assert_eq!(stalls_after(0), Some(10));
        assert_eq!(stalls_after(1), Some(11));
        assert_eq!(stalls_after(1_000), Some(19));
        assert_eq!(stalls_after(2_000), None);
    }

    #[test]
    fn fast_start_earns_no_longer_stall() {
        let mut timer = StallTimer::new(Duration::from_secs(10));
        timer.handle_progress(Duration::ZERO, 1 << 30);
        assert_eq!(timer.remaining(), Duration::from_secs(10));
    }
}
