//! Upkeep of the group membership, which switches forget.

use std::collections::VecDeque;
use std::ops::RangeInclusive;
use std::time::Duration;

use super::Output;
use crate::doubling_delay::DoublingDelay;
use crate::station::random::Random;
use lanradio_wire::time::Instant;

/// How long the group must be silent before it is rejoined. The interval then doubles, up to `MAX_REJOIN_INTERVAL`.
const REJOIN_AFTER: Duration = Duration::from_secs(1);
const MAX_REJOIN_INTERVAL: Duration = Duration::from_secs(30);
/// The interval between renewals, in milliseconds. Without a querier, switches forget a member after 2 to 5 minutes.
const RENEW_MS: RangeInclusive<u64> = 50_000..=70_000;
/// A renewal briefly interrupts reception, so it is made this long after a frame.
const BETWEEN_FRAMES: RangeInclusive<Duration> =
    Duration::from_millis(2)..=Duration::from_millis(14);
/// The interval between checks for such a moment.
const CHECK_EVERY: Duration = Duration::from_millis(3);
/// The longest wait for such a moment.
const MAX_RENEW_DELAY: Duration = Duration::from_secs(1);

/// The timers for rejoining the groups and renewing the membership.
#[derive(Debug)]
pub(super) struct Membership {
    random: Random,
    /// While the group is silent: the time of the next rejoin.
    rejoin_at: Option<Instant>,
    rejoin_delay: DoublingDelay,
    /// Replaces [`RENEW_MS`] in tests.
    renew_every: Option<Duration>,
    renew_at: Instant,
    /// When to check next whether the renewal can be made.
    check_at: Instant,
}

impl Membership {
    pub(super) fn new(seed: u64, now: Instant) -> Membership {
        let mut membership = Membership {
            random: Random::new(seed),
            rejoin_at: None,
            rejoin_delay: DoublingDelay::new(REJOIN_AFTER, MAX_REJOIN_INTERVAL),
            renew_every: None,
            renew_at: now,
            check_at: now,
        };
        membership.handle_joined(now);
        membership
    }

    pub(super) fn set_renewal(&mut self, every: Duration, now: Instant) {
        self.renew_every = Some(every);
        self.handle_joined(now);
    }

    /// Schedules the next renewal, because the groups have just been joined.
    pub(super) fn handle_joined(&mut self, now: Instant) {
        let usual = self.random.wait_ms(RENEW_MS);
        self.renew_at = now + self.renew_every.unwrap_or(usual);
        self.check_at = self.renew_at;
    }

    /// Rejoins or renews if that is due. `last_frame_at` is set while frames are expected.
    pub(super) fn handle_timeout(
        &mut self,
        is_silent: bool,
        last_frame_at: Option<Instant>,
        now: Instant,
        outputs: &mut VecDeque<Output>,
    ) {
        if !is_silent {
            self.rejoin_at = None;
            self.rejoin_delay.reset();
        } else if self.rejoin_at.is_none() {
            self.rejoin_at = Some(now + self.rejoin_delay.advance());
        }
        if self.rejoin_at.is_some_and(|at| now >= at) {
            self.rejoin_at = Some(now + self.rejoin_delay.advance());
            outputs.push_back(Output::Rejoin);
            self.handle_joined(now);
        }
        if now < self.check_at {
            return;
        }
        let is_between = last_frame_at.is_none_or(|at| BETWEEN_FRAMES.contains(&now.since(at)));
        if is_between || is_silent || now >= self.renew_at + MAX_RENEW_DELAY {
            outputs.push_back(Output::Renew);
            self.handle_joined(now);
        } else {
            self.check_at = now + CHECK_EVERY;
        }
    }

    pub(super) fn poll_timeout(&self) -> Instant {
        self.rejoin_at
            .map_or(self.check_at, |at| at.min(self.check_at))
    }
}
