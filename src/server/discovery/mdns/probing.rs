//! The timing of mDNS probes (RFC 6762 sections 8.1 and 8.2).

use std::collections::VecDeque;
use std::time::Duration;

use lanradio_core::station::random::Random;
use lanradio_wire::time::Instant;

/// The wait after each probe. The first probe is delayed by a random part of it, because computers may start together.
const INTERVAL_MS: u64 = 250;
/// The number of probes that the RFC asks for.
const PROBES: u8 = 3;
/// The loser of a tie-break waits until the winner has finished probing.
const DEFERRAL: Duration = Duration::from_secs(1);
/// After `MAX_CONFLICTS` within `CONFLICT_WINDOW`, each round waits for `BACKOFF`, until a whole window passes without a conflict.
const MAX_CONFLICTS: usize = 15;
const CONFLICT_WINDOW: Duration = Duration::from_secs(10);
const BACKOFF: Duration = Duration::from_secs(5);

/// Schedules rounds of probes. One round covers all names that are not established.
pub(super) struct Prober {
    round: Option<Round>,
    /// The times of the last `MAX_CONFLICTS` conflicts.
    conflicts: VecDeque<Instant>,
    backoff_until: Instant,
    random: Random,
}

#[derive(Clone, Copy)]
struct Round {
    sent: u8,
    next_at: Instant,
}

/// The step of a round that is due.
pub(super) enum Step {
    /// Send a probe.
    Probe,
    /// Nobody has objected, so the names are ours.
    Establish,
}

impl Prober {
    pub(super) fn new(seed: u64) -> Prober {
        Prober {
            round: None,
            conflicts: VecDeque::new(),
            backoff_until: Instant::default(),
            random: Random::new(seed),
        }
    }

    /// True once the round's first probe is out. An earlier response may be stale, and does not fail the round.
    pub(super) fn has_probed(&self) -> bool {
        self.round.is_some_and(|round| round.sent > 0)
    }

    /// Starts the round again, because there is a new name, or another computer contradicts an established one.
    pub(super) fn start(&mut self, now: Instant) {
        self.restart(Duration::ZERO, now);
    }

    /// Starts the round again later, because a simultaneous probe has won the tie-break.
    pub(super) fn defer(&mut self, now: Instant) {
        self.restart(DEFERRAL, now);
    }

    /// Counts a conflict towards the rate limit.
    pub(super) fn count_conflict(&mut self, now: Instant) {
        if self.conflicts.len() == MAX_CONFLICTS {
            self.conflicts.pop_front();
        }
        self.conflicts.push_back(now);
        let is_burst = self.conflicts.len() == MAX_CONFLICTS
            && self
                .conflicts
                .iter()
                .all(|&at| now.since(at) <= CONFLICT_WINDOW);
        if is_burst || now < self.backoff_until {
            self.backoff_until = now + CONFLICT_WINDOW;
        }
    }

    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        self.round.map(|round| round.next_at)
    }

    pub(super) fn handle_timeout(&mut self, now: Instant) -> Option<Step> {
        let round = self.round.take_if(|round| round.next_at <= now)?;
        if round.sent == PROBES {
            return Some(Step::Establish);
        }
        self.round = Some(Round {
            sent: round.sent + 1,
            next_at: now + Duration::from_millis(INTERVAL_MS),
        });
        Some(Step::Probe)
    }

    /// Starts a new round. It never starts before the current round's next step.
    fn restart(&mut self, wait: Duration, now: Instant) {
        let wait = if now < self.backoff_until {
            BACKOFF
        } else {
            wait
        };
        let next_at = now + wait + self.random.wait_ms(0..=INTERVAL_MS);
        self.round = Some(Round {
            sent: 0,
            next_at: self.poll_timeout().map_or(next_at, |at| at.max(next_at)),
        });
    }
}
