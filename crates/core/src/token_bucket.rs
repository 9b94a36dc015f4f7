//! A token bucket, which limits the rate of datagrams and of disk writes.
//!
//! It stores the time at which it will be full again instead of a number of tokens, so it needs no timer to refill.

use std::time::Duration;

use lanradio_wire::time::Instant;

/// The resolution of an [`Instant`].
const TICK: Duration = Duration::from_micros(1);

/// A token bucket that gains one token in each interval.
///
/// The cost of an action need not be known in advance: a bucket that is ready allows any cost, and is then in debt for a while.
#[derive(Clone, Debug)]
pub struct TokenBucket {
    interval: Duration,
    /// The bucket is ready while it will be full within this time.
    tolerance: Duration,
    full_at: Instant,
}

impl TokenBucket {
    /// A full bucket of `burst` tokens that is ready unless it is in debt. It allows `burst` actions ahead of the rate, and so one more
    /// than that at once.
    pub fn new(interval: Duration, burst: u32) -> TokenBucket {
        TokenBucket {
            interval,
            tolerance: interval * burst,
            full_at: Instant::default(),
        }
    }

    /// A full bucket that is ready only while it holds part of a token, and so allows exactly `capacity` actions at once.
    pub fn with_capacity(interval: Duration, capacity: u32) -> TokenBucket {
        TokenBucket {
            interval,
            tolerance: (interval * capacity).saturating_sub(TICK),
            full_at: Instant::default(),
        }
    }

    /// A full bucket with a capacity of one second's worth of tokens.
    pub fn per_second(tokens: u32) -> TokenBucket {
        TokenBucket::with_capacity(Duration::from_secs(1) / tokens, tokens)
    }

    /// The same bucket, but empty at the clock's zero.
    #[must_use]
    pub fn initially_empty(self) -> TokenBucket {
        TokenBucket {
            full_at: Instant::default() + self.tolerance,
            ..self
        }
    }

    /// The time from which the next action is allowed.
    pub fn ready_at(&self) -> Instant {
        self.full_at - self.tolerance
    }

    /// Whether an action is allowed now.
    pub fn is_ready(&self, now: Instant) -> bool {
        self.ready_at() <= now
    }

    /// Takes tokens, even if that puts the bucket in debt.
    pub fn spend(&mut self, tokens: u32, now: Instant) {
        self.full_at = self.full_at.max(now) + self.interval * tokens;
    }

    /// Takes one token if the bucket is ready, and returns whether it was.
    pub fn try_spend(&mut self, now: Instant) -> bool {
        let is_ready = self.is_ready(now);
        if is_ready {
            self.spend(1, now);
        }
        is_ready
    }

    /// Cancels any debt beyond one token, so that the bucket is ready within one interval.
    pub fn limit_debt(&mut self, now: Instant) {
        self.full_at = self.full_at.min(now + self.tolerance + self.interval);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const INTERVAL: Duration = Duration::from_millis(100);
    const START: Instant = Instant::from_micros(60_000_000);

    /// Spends tokens for as long as that is allowed, and counts them.
    fn drain(bucket: &mut TokenBucket, now: Instant) -> usize {
        (0..1_000).take_while(|_| bucket.try_spend(now)).count()
    }

    #[test]
    fn burst_is_followed_by_the_sustained_rate() {
        let mut bucket = TokenBucket::new(INTERVAL, 5);
        assert_eq!(drain(&mut bucket, START), 6);
        assert_eq!(bucket.ready_at(), START + INTERVAL);
        assert_eq!(drain(&mut bucket, START + 3 * INTERVAL), 3);
        assert_eq!(drain(&mut bucket, START + 500 * INTERVAL), 6);
    }

    #[test]
    fn capacity_is_exact_and_part_of_a_token_is_enough() {
        let mut bucket = TokenBucket::per_second(10);
        assert_eq!(drain(&mut bucket, START), 10);
        assert_eq!(drain(&mut bucket, START + TICK), 1);
        assert_eq!(drain(&mut bucket, START + INTERVAL), 0);
    }

    #[test]
    fn initially_empty_bucket_fills_from_the_clocks_zero() {
        let mut bucket = TokenBucket::new(INTERVAL, 5).initially_empty();
        assert_eq!(drain(&mut bucket, Instant::default()), 1);
        assert_eq!(drain(&mut bucket, START), 6);
    }

    #[test]
    fn debt_delays_the_next_action_unless_it_is_limited() {
        let mut bucket = TokenBucket::new(INTERVAL, 5);
        bucket.spend(25, START);
        assert_eq!(bucket.ready_at(), START + 20 * INTERVAL);

        bucket.limit_debt(START);
        assert_eq!(bucket.ready_at(), START + INTERVAL);
    }
}
