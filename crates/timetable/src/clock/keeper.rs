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
/// The wait after a round that lacked an answer, or had a slow one.
const REPEAT_AFTER: Duration = Duration::from_secs(16);
/// The wait after a step was put off, and the least time between rounds.
const SOON: Duration = Duration::from_millis(500);
/// The time is left alone while it is this close to the median, in microseconds.
const TOLERANCE_US: u64 = 20_000;
/// No step is made this long before a bell, so that every follower has learned of the last one.
const STILL_BEFORE: Duration = Duration::from_secs(5);
/// Nor this long after it.
const STILL_AFTER: Duration = Duration::from_secs(1);
/// A time that is further off than this is corrected at once, as its bell would be the wrong one. A step waits twice as long at most.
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
    rests_until: Instant,
    /// The voters have changed since the last round began.
    has_news: bool,
    /// The clock that was the median last time.
    followed: Option<NodeId>,
    deferred_since: Option<Instant>,
}

/// What a round has done to the time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Steered {
    Kept,
    Stepped,
    /// Nothing, because none of these voters has answered.
    Unreachable(Vec<NodeId>),
}

impl Keeper {
    pub(super) fn new(now: Instant) -> Keeper {
        Keeper {
            voters: Vec::new(),
            round: None,
            round_at: None,
            rests_until: now,
            has_news: false,
            followed: None,
            deferred_since: None,
        }
    }

    /// Picks the voters among the clocks that have a say: those of the best source.
    pub(super) fn set_clocks(&mut self, mut clocks: Vec<Voter>) {
        let best = clocks.iter().map(|voter| voter.source).max();
        clocks.retain(|voter| Some(voter.source) == best);
        clocks.sort_by_key(|voter| voter.process);
        clocks.truncate(MAX_VOTERS);
        if clocks != self.voters {
            (self.round, self.deferred_since) = (None, None);
            self.has_news = !clocks.is_empty();
            self.round_at = self.has_news.then_some(self.rests_until);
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
            (self.rests_until, self.has_news) = (now + SOON, false);
        }
        (self.round.iter_mut()).flat_map(move |round| round.poll_probes(now))
    }

    /// Steers the time, if a round has ended. `bell` is the local instant of the next one.
    pub(super) fn poll_result(
        &mut self,
        held: &mut Option<Held>,
        bell: Option<Instant>,
        now: Instant,
    ) -> Option<Steered> {
        let round = self.round.take_if(|round| round.is_over(now))?;
        let (is_complete, unreachable) = (round.is_complete(), round.unreachable());
        let trusted = held.filter(|held| held.time.is_trusted());
        let current_us = trusted.map(|held| held.time.us(now));
        let median = median(round.into_votes(), current_us, now);
        let deferred_since = self.deferred_since.take();
        let steered = median.map_or(Steered::Unreachable(unreachable), |median| {
            self.steer(held, &median, bell, deferred_since.unwrap_or(now), now)
        });
        let wait = match median {
            _ if self.deferred_since.is_some() => SOON,
            Some(median) if is_complete && median.vote.error_us <= TOLERANCE_US => ROUND_EVERY,
            _ => REPEAT_AFTER,
        };
        self.round_at = Some(now + wait);
        Some(steered)
    }

    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        (self.round.as_ref().map(Round::poll_timeout)).or(self.round_at)
    }

    /// Whether the time may be about to step.
    pub(super) fn is_in_doubt(&self) -> bool {
        self.has_news || self.round.is_some() || self.deferred_since.is_some()
    }

    fn steer(
        &mut self,
        held: &mut Option<Held>,
        &Median { vote, is_alone }: &Median,
        bell: Option<Instant>,
        wanted_since: Instant,
        now: Instant,
    ) -> Steered {
        let (source, shown_us) = (vote.voter.source, vote.clock.shown_us(now).max(0) as u64);
        let mut new = Held::new(source, shown_us, now);
        if let Some(held) = held.as_mut().filter(|held| held.time.is_trusted()) {
            let current_us = held.time.us(now);
            let apart_us = shown_us.abs_diff(current_us);
            // Without a new generation, the followers would outrank a keeper whose source has fallen.
            new.generation = (held.generation).saturating_add((source < held.time.source).into());
            if apart_us <= TOLERANCE_US + vote.error_us {
                held.time.source = source;
                held.generation = new.generation;
                held.confirmed_us = current_us;
                self.followed = Some(vote.voter.process);
                return Steered::Kept;
            }
            let is_stranger = is_alone && self.followed != Some(vote.voter.process);
            let is_recent = source == held.time.source && held.age(now) < LONE_AFTER;
            if apart_us > AGREE_US && is_stranger && is_recent {
                return Steered::Kept;
            }
            let forward = Duration::from_micros(shown_us.saturating_sub(current_us));
            let is_near = |bell| (bell - STILL_BEFORE - forward..bell + STILL_AFTER).contains(&now);
            let may_wait = Duration::from_micros(apart_us) <= MAX_DEFERRED_STEP
                && now.since(wanted_since) < 2 * MAX_DEFERRED_STEP;
            if may_wait && bell.is_some_and(is_near) {
                self.deferred_since = Some(wanted_since);
                return Steered::Kept;
            }
        }
        (*held, self.followed) = (Some(new), Some(vote.voter.process));
        Steered::Stepped
    }
}
