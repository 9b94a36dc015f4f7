//! Plain exponential back-off: a delay that doubles up to a limit, without jitter.

use std::time::Duration;

/// The delays between repeated attempts. The caller keeps the deadline.
#[derive(Debug)]
pub struct DoublingDelay {
    first: Duration,
    max: Duration,
    last: Duration,
}

impl DoublingDelay {
    /// Delays that begin with `first`, and never exceed `max`.
    pub const fn new(first: Duration, max: Duration) -> DoublingDelay {
        DoublingDelay {
            first,
            max,
            last: Duration::ZERO,
        }
    }

    /// Returns the next delay: the first one, or twice the last.
    pub fn advance(&mut self) -> Duration {
        self.last = self.last.saturating_mul(2).max(self.first).min(self.max);
        self.last
    }

    /// The delay that [`DoublingDelay::advance`] returned last; zero at the start and after a reset.
    pub fn last(&self) -> Duration {
        self.last
    }

    /// Starts again with the first delay.
    pub fn reset(&mut self) {
        self.last = Duration::ZERO;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    #[test]
    fn delay_doubles_up_to_its_limit() {
        let mut delay = DoublingDelay::new(SECOND, 10 * SECOND);
        let seconds: Vec<_> = (0..6).map(|_| delay.advance().as_secs()).collect();
        assert_eq!(seconds, [1, 2, 4, 8, 10, 10]);
        assert_eq!(delay.last(), 10 * SECOND);
    }

    #[test]
    fn reset_starts_again_with_the_first_delay() {
        let mut delay = DoublingDelay::new(SECOND, 10 * SECOND);
        delay.advance();
        delay.advance();
        delay.reset();
        assert_eq!(delay.last(), Duration::ZERO);
        assert_eq!(delay.advance(), SECOND);
    }
}
