//! The node that steers the site's time by the trusted clocks.
//!
//! One node decides on each step, and makes none while a bell is near. If every room took the median itself, they would notice a dead
//! source at different moments, and differ by as much as the sources do.

use std::net::SocketAddr;
use std::time::Duration;

use super::peers::Voter;
use super::round::{Median, Round, median};
use super::time::{AGREE_US, Held};
use lanradio_wire::NodeId;
use lanradio_wire::site::time::Reply;
use lanradio_wire::time::{ClockMap, Instant};

/// The most clocks that are read, however large the site is.
const MAX_VOTERS: usize = 7;
/// In this time, a quartz drifts by about as much as is tolerated.
const ROUND_EVERY: Duration = Duration::from_secs(256);
/// The wait after a round in which an answer was missing or slow.
const REPEAT_AFTER: Duration = Duration::from_secs(16);
/// The wait after a step was deferred, and the minimum time between rounds.
const MIN_ROUND_INTERVAL: Duration = Duration::from_millis(500);
/// The time is left alone while it is this close to the median, in microseconds.
const TOLERANCE_US: u64 = 20_000;
/// No step is made this long before a bell, so that every follower has learned of the last one.
const NO_STEP_BEFORE: Duration = Duration::from_secs(5);
/// No step is made this long after a bell.
const NO_STEP_AFTER: Duration = Duration::from_secs(1);
/// A larger error is corrected at once, because the upcoming bell would be the wrong one. A step is deferred for at most twice this long.
const MAX_DEFERRED_STEP: Duration = Duration::from_secs(30);
/// A lone clock that contradicts the site's time is followed after this long. Meanwhile the clocks that were right can restart.
const LONE_AFTER: Duration = Duration::from_secs(600);

/// The keeper's rounds and decisions.
#[derive(Debug)]
pub(super) struct Keeper {
    voters: Vec<Voter>,
    round: Option<Round>,
    /// When the next round begins; `None` if there is no clock to read.
    round_at: Option<Instant>,
    /// No round begins before this.
    earliest_round: Instant,
    /// The voters have changed since the last round began.
    voters_changed: bool,
    /// The clock that was the median in the last round.
    followed: Option<NodeId>,
    deferred_since: Option<Instant>,
}

/// The effect of a round on the time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Steered {
    Kept,
    Stepped,
    /// The time is unchanged, because none of these voters answered.
    Unreachable(Vec<NodeId>),
}

impl Keeper {
    pub(super) fn new(now: Instant) -> Keeper {
        Keeper {
            voters: Vec::new(),
            round: None,
            round_at: None,
            earliest_round: now,
            voters_changed: false,
            followed: None,
            deferred_since: None,
        }
    }

    /// Picks the voters from the eligible clocks, keeping only those with the best source.
    pub(super) fn set_clocks(&mut self, mut clocks: Vec<Voter>) {
        let best = clocks.iter().map(|voter| voter.source).max();
        clocks.retain(|voter| Some(voter.source) == best);
        clocks.sort_by_key(|voter| voter.process);
        clocks.truncate(MAX_VOTERS);
        if clocks != self.voters {
            self.round = None;
            self.deferred_since = None;
            self.voters_changed = !clocks.is_empty();
            self.round_at = self.voters_changed.then_some(self.earliest_round);
            self.voters = clocks;
        }
    }

    pub(super) fn handle_reply(&mut self, process: NodeId, reply: &Reply, arrived: Instant) {
        if let Some(round) = &mut self.round {
            round.handle_reply(process, reply, arrived);
        }
    }

    /// Begins a round if one is due, and returns the voters to probe.
    pub(super) fn poll_probes(
        &mut self,
        system: ClockMap,
        now: Instant,
    ) -> impl Iterator<Item = SocketAddr> {
        if self.round_at.take_if(|at| *at <= now).is_some() {
            self.round = Some(Round::new(&self.voters, system, now));
            self.earliest_round = now + MIN_ROUND_INTERVAL;
            self.voters_changed = false;
        }
        self.round
            .iter_mut()
            .flat_map(move |round| round.poll_probes(now))
    }

    /// Steers the time, if a round has ended. `bell` is the local instant of the next bell.
    pub(super) fn poll_result(
        &mut self,
        held: &mut Option<Held>,
        bell: Option<Instant>,
        now: Instant,
    ) -> Option<Steered> {
        let round = self.round.take_if(|round| round.is_over(now))?;
        let is_complete = round.is_complete();
        let unreachable = round.unreachable();
        let trusted = held.filter(|held| held.time.is_trusted());
        let current_us = trusted.map(|held| held.time.us(now));
        let median = median(round.into_votes(), current_us, now);
        let deferred_since = self.deferred_since.take();
        let steered = median.map_or(Steered::Unreachable(unreachable), |median| {
            self.steer(held, &median, bell, deferred_since.unwrap_or(now), now)
        });
        let wait = match median {
            _ if self.deferred_since.is_some() => MIN_ROUND_INTERVAL,
            Some(median) if is_complete && median.vote.error_us <= TOLERANCE_US => ROUND_EVERY,
            _ => REPEAT_AFTER,
        };
        self.round_at = Some(now + wait);
        Some(steered)
    }

    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        self.round
            .as_ref()
            .map(Round::poll_timeout)
            .or(self.round_at)
    }

    /// Whether the time may be about to step.
    pub(super) fn is_in_doubt(&self) -> bool {
        self.voters_changed || self.round.is_some() || self.deferred_since.is_some()
    }

    fn steer(
        &mut self,
        held: &mut Option<Held>,
        &Median { vote, is_alone }: &Median,
        bell: Option<Instant>,
        wanted_since: Instant,
        now: Instant,
    ) -> Steered {
        let source = vote.voter.source;
        let shown_us = vote.clock.shown_us(now).max(0) as u64;
        let mut new = Held::new(source, shown_us, now);
        if let Some(held) = held.as_mut().filter(|held| held.time.is_trusted()) {
            let current_us = held.time.us(now);
            let apart_us = shown_us.abs_diff(current_us);
            // Without a new generation, the followers would outrank a keeper whose source has fallen.
            new.generation = held
                .generation
                .saturating_add((source < held.time.source).into());
            if apart_us <= TOLERANCE_US + vote.error_us {
                held.time.source = source;
                held.generation = new.generation;
                held.confirmed_us = current_us;
                self.followed = Some(vote.voter.process);
                return Steered::Kept;
            }
            let is_lone_newcomer = is_alone && self.followed != Some(vote.voter.process);
            let is_recent = source == held.time.source && held.age(now) < LONE_AFTER;
            if apart_us > AGREE_US && is_lone_newcomer && is_recent {
                return Steered::Kept;
            }
            let forward = Duration::from_micros(shown_us.saturating_sub(current_us));
            let is_near =
                |bell| (bell - NO_STEP_BEFORE - forward..bell + NO_STEP_AFTER).contains(&now);
            let may_wait = Duration::from_micros(apart_us) <= MAX_DEFERRED_STEP
                && now.since(wanted_since) < 2 * MAX_DEFERRED_STEP;
            if may_wait && bell.is_some_and(is_near) {
                self.deferred_since = Some(wanted_since);
                return Steered::Kept;
            }
        }
        *held = Some(new);
        self.followed = Some(vote.voter.process);
        Steered::Stepped
    }
}
