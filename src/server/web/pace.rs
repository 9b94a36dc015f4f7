//! Rate limit for updates to web pages.
//!
//! Sending a long queue to every page at once would delay the audio, so all pages share one rate and receive it piece by piece.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use lanradio_sys::clock::Clock;
use lanradio_wire::time::Instant;

/// The rate that all pages share: a third of a 100 Mbit/s network, which many phones share with the music.
const BYTES_PER_SECOND: u64 = 4 << 20;

/// The rate limiter of one server.
#[derive(Debug, Default)]
pub(super) struct RateLimiter {
    clock: Clock,
    /// The time at which all reserved bytes will have been sent, in microseconds.
    busy_until: AtomicU64,
}

impl RateLimiter {
    /// Reserves time for `bytes`, and waits until they may be sent.
    pub(super) async fn acquire(&self, bytes: usize) {
        let wait = self.reserve(bytes, self.clock.now());
        if !wait.is_zero() {
            tokio::time::sleep(wait).await;
        }
    }

    /// Reserves time for `bytes`, and returns the delay until it begins.
    fn reserve(&self, bytes: usize, now: Instant) -> Duration {
        let duration_us = bytes as u64 * 1_000_000 / BYTES_PER_SECOND;
        let after = |busy_until: u64| Some(busy_until.max(now.as_micros()) + duration_us);
        let before = self
            .busy_until
            .try_update(Ordering::Relaxed, Ordering::Relaxed, after);
        let before = before.unwrap_or_else(|before| before);
        Duration::from_micros(before.saturating_sub(now.as_micros()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reservation_waits_for_earlier_ones() {
        let pace = RateLimiter::default();
        let now = Instant::from_micros(1_000_000);
        let quarter = 1 << 20;
        let wait_ms = |now| pace.reserve(quarter, now).as_millis();
        assert_eq!([wait_ms(now), wait_ms(now), wait_ms(now)], [0, 250, 500]);
        let later = now + Duration::from_secs(2);
        assert_eq!([wait_ms(later), wait_ms(later)], [0, 250]);
    }
}
