//! A rate limit over a sliding second.

use std::collections::VecDeque;
use std::time::Duration;

use lanradio_wire::time::Instant;

/// Allows a fixed number of answers in any one second.
#[derive(Debug)]
pub struct Budget {
    per_second: usize,
    spent_at: VecDeque<Instant>,
}

impl Budget {
    /// A full budget.
    pub const fn of(per_second: usize) -> Budget {
        Budget {
            per_second,
            spent_at: VecDeque::new(),
        }
    }

    /// Takes one answer from the budget. Returns false if none is left.
    pub fn spend(&mut self, now: Instant) -> bool {
        let second_ago = now - Duration::from_secs(1);
        while self.spent_at.front().is_some_and(|&at| at <= second_ago) {
            self.spent_at.pop_front();
        }
        let is_allowed = self.spent_at.len() < self.per_second;
        if is_allowed {
            self.spent_at.push_back(now);
        }
        is_allowed
    }
}
