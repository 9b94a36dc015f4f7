//! The exchange of clock probes between a follower and its leader.
//!
//! A leader answers only nodes that it knows. A probe is as long as its answer, so a forged sender address amplifies nothing. A successor
//! freezes its own estimate of the clock and continues with it.
//!
//! Each probe reports how far the previous answer was outside the plausible range. If most machines report that repeatedly, the leader's
//! own clock has jumped, for example during a suspend. The leader then resigns in favour of a node that has the common time.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

#[cfg(test)]
use super::filter::Estimate;
use super::station_clock::StationClock;
use super::sync::{Answer, Sync};
use crate::station::budget::Budget;
use crate::station::random::Random;
use crate::station::rejections::Rejection;
use crate::station::roster::Roster;
use lanradio_wire::probe::{Probe, Time};
use lanradio_wire::time::Instant;
use lanradio_wire::{NodeId, StationId, Term};

/// A leader's answers per second to all nodes together: twice what a full station asks for.
const MAX_TIMES_PER_SECOND: usize = 500;
/// A larger difference between a follower's clock and its leader's is a jump. A smaller one is corrected without a step.
const JUMP_US: u64 = 30_000;
/// The number of consecutive probes that must report a jump.
const JUMP_PROBES: u32 = 4;
/// The number of machines that must report a jump. With only one, either clock could be wrong.
const MIN_WITNESSES: usize = 2;
/// For this long a new leader counts as a witness for its own clock, or two equal camps would depose each other's leaders for ever. By
/// then its followers have learned that clock, so later reports show a real jump.
const NEW_LEADER_FOR: Duration = Duration::from_secs(10);
/// A follower's report expires after this time, or after [`REPORT_INTERVALS`] of its probe intervals if that is longer.
const REPORT_LIFETIME: Duration = Duration::from_secs(15);
/// How many probe intervals a follower's report lasts at least.
const REPORT_INTERVALS: u32 = 3;
/// The shortest interval between two answers to one follower.
const MIN_ANSWER_INTERVAL: Duration = Duration::from_millis(10);

/// What a node knows of one station's clock.
#[derive(Debug)]
pub(in crate::station) struct Clock {
    station: StationId,
    node: NodeId,
    sync: Sync,
    /// The leader that this node probes.
    leader: Option<NodeId>,
    answers: Budget,
    /// The followers that probe this node while it leads.
    witnesses: BTreeMap<NodeId, Witness>,
    /// When this node began to lead; `None` while it does not.
    leads_since: Option<Instant>,
}

/// A leader's reaction to a probe.
#[derive(Debug)]
pub(in crate::station) enum ProbeOutcome {
    /// Send this answer.
    Answer(Time),
    /// Step down, because this node's clock has jumped.
    Resign,
}

/// A follower's reports on the leader's clock.
#[derive(Clone, Copy, Debug)]
struct Witness {
    probed_at: Instant,
    /// All nodes of a machine share a clock, so they count once. On the loopback interface each node counts.
    machine: IpAddr,
    /// The number of consecutive probes that found the leader ahead (positive) or behind (negative).
    streak: i64,
}

impl Clock {
    /// A clock for `node`, without an estimate yet.
    pub(in crate::station) fn new(station: StationId, node: NodeId) -> Clock {
        Clock {
            station,
            node,
            sync: Sync::default(),
            leader: None,
            answers: Budget::of(MAX_TIMES_PER_SECOND),
            witnesses: BTreeMap::new(),
            leads_since: None,
        }
    }

    /// Makes `clock` the station clock, because this node leads with it.
    pub(in crate::station) fn handle_leading(&mut self, clock: StationClock, now: Instant) {
        self.leader = None;
        self.leads_since.get_or_insert(now);
        self.sync.handle_own(clock, now);
    }

    /// The probe for `leader`, if one is due. The interval grows with the number of `peers`.
    pub(in crate::station) fn handle_timeout(
        &mut self,
        leader: Option<NodeId>,
        peers: usize,
        random: &mut Random,
        now: Instant,
    ) -> Option<Probe> {
        self.witnesses.clear();
        self.leads_since = None;
        let previous = std::mem::replace(&mut self.leader, leader);
        if leader.is_none() {
            self.sync.handle_nobody(now);
            return None;
        }
        if previous != leader {
            self.sync.handle_leader(now);
        }
        let number = random.bits();
        self.sync.handle_timeout(number, peers, now).then(|| Probe {
            station: self.station,
            node: self.node,
            number,
            apart_us: self.sync.apart_us(),
        })
    }

    /// Records the time at which a probe is actually sent.
    pub(in crate::station) fn handle_sending(&mut self, probe: &Probe, now: Instant) {
        self.sync.handle_sending(probe.number, now);
    }

    /// True if the next probe may be a little late.
    pub(in crate::station) fn is_steady(&self, now: Instant) -> bool {
        self.sync.is_steady(now)
    }

    /// Handles a follower's probe while this node leads `term` with `clock`.
    pub(in crate::station) fn handle_probe(
        &mut self,
        (from, probe): (SocketAddr, &Probe),
        (term, clock): (Term, StationClock),
        roster: &Roster,
        arrived: Instant,
        now: Instant,
    ) -> Result<ProbeOutcome, Rejection> {
        // The address identifies the follower, so one that probes under many ids is one witness.
        let (follower, _) = roster
            .peers()
            .find(|(_, peer)| peer.addr == from)
            .filter(|_| probe.station == self.station)
            .ok_or(Rejection::UnknownProber)?;
        let is_too_soon = self
            .witnesses
            .get(&follower)
            .is_some_and(|witness| now.since(witness.probed_at) < MIN_ANSWER_INTERVAL);
        if is_too_soon || !self.answers.spend(now) {
            return Err(Rejection::Flood);
        }
        let lifetime = REPORT_LIFETIME.max(Sync::share(roster.len()) * REPORT_INTERVALS);
        self.witnesses
            .retain(|_, witness| now.since(witness.probed_at) < lifetime);
        let witness = self.witnesses.entry(follower).or_insert(Witness {
            probed_at: now,
            machine: from.ip(),
            streak: 0,
        });
        witness.handle_report(probe.apart_us.unwrap_or_default(), now);
        // Without a successor the followers must relearn this clock instead. The list of heirs cannot show whether there is one, because
        // after a jump they all seem to have timed out.
        let doubted = self.has_jumped(1, now)
            && roster
                .peers()
                .any(|(_, peer)| peer.readiness.standby && peer.readiness.eligible);
        if doubted && self.has_jumped(JUMP_PROBES, now) {
            self.discard_estimate();
            return Ok(ProbeOutcome::Resign);
        }
        Ok(ProbeOutcome::Answer(Time {
            station: self.station,
            term,
            number: probe.number,
            received_us: clock.station_us(arrived),
            waited_us: u32::try_from(now.since(arrived).as_micros()).unwrap_or(u32::MAX),
            rate_sigma_ppb: (self.sync.rate_sigma_ppm() * 1e3) as u32,
            doubted,
        }))
    }

    /// Handles the leader's answer to a probe.
    pub(in crate::station) fn handle_time(
        &mut self,
        time: &Time,
        arrived: Instant,
    ) -> Result<(), Rejection> {
        let answer = Answer {
            received_us: time.received_us,
            replied_us: time.received_us.saturating_add(time.waited_us.into()),
            rate_sigma_ppm: f64::from(time.rate_sigma_ppb) / 1e3,
            doubted: time.doubted,
        };
        let was_requested = self.sync.handle_answer(time.number, &answer, arrived);
        was_requested
            .then_some(())
            .ok_or(Rejection::UnrequestedTime)
    }

    /// Discards the estimate when a leader steps down because of its clock. The node then learns its successor's clock, instead of reporting
    /// that the successor's clock has jumped.
    pub(in crate::station) fn discard_estimate(&mut self) {
        self.sync = Sync::default();
    }

    /// Freezes the estimate and returns the clock to lead with, if it is accurate enough.
    pub(in crate::station) fn take_over(&mut self, now: Instant) -> Option<StationClock> {
        self.sync.take_over(now)
    }

    /// When the next probe is due.
    pub(in crate::station) fn poll_timeout(&self) -> Option<Instant> {
        self.leader.and(self.sync.poll_timeout())
    }

    /// The leader's clock as currently estimated; `None` before the first answer.
    pub(in crate::station) fn current(&self) -> Option<StationClock> {
        self.sync.clock()
    }

    /// The leader's clock, if the estimate is accurate enough to lead with.
    pub(in crate::station) fn trusted(&self, now: Instant) -> Option<StationClock> {
        self.sync.clock().filter(|_| self.sync.is_sure(now))
    }

    /// The most that the current clock can be off the leader's, beyond half the shortest round trip; `None` without a leader or an
    /// estimate.
    pub(in crate::station) fn uncertainty(&self, now: Instant) -> Option<Duration> {
        let total = self.leader.and(self.sync.uncertainty(now))?;
        Some(total.saturating_sub(self.sync.least_uncertainty()))
    }

    /// The estimate with its error.
    #[cfg(test)]
    pub(in crate::station) fn estimate(&self, now: Instant) -> Option<Estimate> {
        self.sync.estimate(now)
    }

    /// True if the estimate is good enough for an heir.
    pub(in crate::station) fn is_learned(&self, now: Instant) -> bool {
        self.sync.is_learned(now)
    }

    /// True if the leader's clock seems to have jumped, so that its packets say nothing about the time.
    pub(in crate::station) fn is_leader_doubted(&self) -> bool {
        self.sync.is_leader_doubted()
    }

    /// The number of followers whose reports count.
    #[cfg(test)]
    pub(in crate::station) fn witnesses(&self) -> usize {
        self.witnesses.len()
    }

    /// True if most machines have reported a jump in the same direction in `times` consecutive probes.
    fn has_jumped(&self, times: u32, now: Instant) -> bool {
        let streaks: BTreeMap<_, _> = self
            .witnesses
            .iter()
            .map(|(node, witness)| {
                let node = witness.machine.is_loopback().then_some(*node);
                ((witness.machine, node), witness.streak)
            })
            .collect();
        let count = |sign: i64| {
            let agrees = |streak: &&i64| **streak * sign >= i64::from(times);
            streaks.values().filter(agrees).count()
        };
        let apart = count(1).max(count(-1));
        let is_new = self
            .leads_since
            .is_none_or(|at| now.since(at) < NEW_LEADER_FOR);
        apart >= MIN_WITNESSES && 2 * apart > streaks.len() + usize::from(is_new)
    }
}

impl Witness {
    fn handle_report(&mut self, apart_us: i64, now: Instant) {
        self.probed_at = now;
        self.streak = if apart_us.unsigned_abs() <= JUMP_US {
            0
        } else if apart_us < 0 {
            self.streak.min(0) - 1
        } else {
            self.streak.max(0) + 1
        };
    }
}
