//! Synchronisation of a node with the station clock.
//!
//! The node probes the leader, ten times a second at first and less often later, and gives the best of every few answers to the filter.
//! Playout does not use the filter's estimate directly, but a map that slews towards it at an inaudible rate. The map steps only if the
//! error is too large to slew, as after a suspend. In the first seconds, while each answer still moves the estimate a lot, the map follows
//! it at once, and the playout's own servo corrects a player that has just started.
//!
//! A new leader continues with its own map, so the followers' filters continue too. While no leader answers, the map keeps its rate
//! (holdover). It does the same while queues delay the answers, unless `path` finds one direction clear.

use std::collections::VecDeque;
use std::time::Duration;

use super::error_bound::ErrorBound;
use super::filter::{ClockFilter, Estimate, NEW_LEADER_US, Sample};
use super::path::{Path, clear_us};
use super::station_clock::StationClock;
use lanradio_wire::time::{ClockMap, Instant};

/// The probe interval during acquisition.
const ACQUIRING_EVERY: Duration = Duration::from_millis(100);
/// The length of the acquisition phase, in which probes are frequent and the map follows the filter at once.
const ACQUIRING: Duration = Duration::from_secs(3);
/// The probe interval after acquisition.
const EVERY: Duration = Duration::from_millis(200);
/// Once the clock is steady, a node that is awake anyway may send its probe this much early, which saves a wake-up.
const EARLY: Duration = Duration::from_millis(20);
/// All nodes together send at most one probe in this time, apart from those that are still acquiring.
const INTERVAL_PER_NODE: Duration = Duration::from_millis(40);
/// The probe interval while answers contradict the estimate.
const CHECKING_EVERY: Duration = Duration::from_millis(50);
/// The factor by which all nodes together may probe more often while answers contradict the estimate.
const CHECKING_FACTOR: u32 = 8;
/// This many contradicting answers in a row mean that this node's clock has jumped. If the leader's clock has jumped instead, most
/// followers report it, and the leader notices first.
const JUMP_ANSWERS: u32 = 8;
/// The filter gets the best of this many answers, or of all answers within `BEST_WITHIN` if that comes first.
const BEST_OF: u32 = 4;
const BEST_WITHIN: Duration = Duration::from_secs(1);
/// This many answers at the start all go to the filter.
const UNBINNED_ANSWERS: u32 = 2;
/// The most probes that await an answer.
const MAX_PENDING: usize = 16;
/// The highest slew rate of the map, in parts per million.
const SLEW_PPM: f64 = 300.0;
/// The time in which slewing would remove the error, in seconds, if its rate were not limited.
const SLEW_S: f64 = 4.0;
/// A node may lead only while the standard deviation of its offset is below this, in µs.
const MAX_SIGMA_US: f64 = 5_000.0;
/// After this many answers, a node may lead in any case. Only a queue keeps the estimate so poor, and silence would be worse.
const ENOUGH_ANSWERS: u32 = 64;
/// The typical skew between two machines' clocks, in ppm.
const USUAL_SKEW_PPM: f64 = 60.0;
/// A larger error, in µs, is corrected by a step.
const STEP_US: f64 = 30_000.0;

/// The slewed map that playout uses.
#[derive(Clone, Copy, Debug)]
struct Map {
    at: Instant,
    offset_us: f64,
    skew_ppm: f64,
}

impl Map {
    fn offset_us(&self, now: Instant) -> f64 {
        self.offset_us + self.skew_ppm * now.micros_after(self.at) as f64 / 1e6
    }

    fn clock(self) -> StationClock {
        let station_us = self.at.as_micros() as f64 + self.offset_us;
        StationClock::of(ClockMap::new(self.at, station_us, self.skew_ppm))
    }
}

/// One node's estimate of the station clock, and the schedule of its probes.
#[derive(Clone, Debug, Default)]
pub struct Sync {
    filter: ClockFilter,
    path: Path,
    bound: Option<ErrorBound>,
    map: Option<Map>,
    /// When the first probe of this station was sent.
    began: Option<Instant>,
    probe_at: Option<Instant>,
    /// The shortest probe interval that keeps all nodes together within the limit.
    share: Duration,
    /// The probes that await an answer, with the times at which they were sent.
    asked: VecDeque<(u64, Instant)>,
    /// The number of usable answers since the start.
    answers: u32,
    /// The number of answers in the current bin, of which the filter gets only the `best`.
    in_bin: u32,
    bin_since: Option<Instant>,
    best: Option<(f64, Sample)>,
    /// The number of consecutive answers that contradict the estimate.
    contradictions: u32,
    /// The error of the last such answer, in µs.
    contradiction_us: f64,
    /// The leader reports that its own clock has jumped.
    doubted: bool,
    /// The standard deviation of this node's rate while it leads, in ppm. It is 0 at the founder, which defines the clock.
    rate_sigma_ppm: f64,
}

/// The leader's answer to a probe.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Answer {
    /// When the probe arrived, in µs on the station clock.
    pub received_us: u64,
    /// When the answer was sent, in µs on the station clock.
    pub replied_us: u64,
    /// Standard deviation of the leader's own rate, in ppm.
    pub rate_sigma_ppm: f64,
    /// Most followers report that the leader's clock has jumped.
    pub doubted: bool,
}

impl Sync {
    /// Starts to synchronise with a new leader. The first probe is due at once.
    pub fn handle_leader(&mut self, now: Instant) {
        self.filter.handle_new_leader();
        if let Some(bound) = &mut self.bound {
            bound.radius_us += NEW_LEADER_US;
        }
        self.clear_contradictions();
        self.asked.clear();
        self.in_bin = 0;
        self.best = None;
        self.probe_at = Some(now);
        self.began.get_or_insert(now);
    }

    /// Sets the estimate to `clock`, with which this node leads.
    pub fn handle_own(&mut self, clock: StationClock, now: Instant) {
        let offset_us = clock.map().shown_us(now) as f64 - now.as_micros() as f64;
        let skew_ppm = clock.map().skew_ppm();
        let rate = (skew_ppm, self.rate_sigma_ppm);
        self.clear_contradictions();
        self.filter.handle_known(offset_us, rate, now);
        self.path.handle_leading();
        self.bound = Some(ErrorBound {
            at: now,
            offset_us,
            radius_us: 0.0,
        });
        self.map = Some(Map {
            at: now,
            offset_us,
            skew_ppm,
        });
    }

    /// Stops probing, because there is no leader. The map continues at the estimated rate.
    pub fn handle_nobody(&mut self, now: Instant) {
        if self.probe_at.take().is_some() {
            self.asked.clear();
            self.map = self.frozen(now);
        }
    }

    /// When the next probe is due.
    pub fn poll_timeout(&self) -> Option<Instant> {
        self.probe_at
    }

    /// True once the clock is known and no answer contradicts it. The timing of a single probe then matters little.
    pub(super) fn is_steady(&self, now: Instant) -> bool {
        self.contradictions == 0 && !self.is_acquiring(now)
    }

    /// The shortest probe interval for each node in a station with this many `nodes`.
    pub fn share(nodes: usize) -> Duration {
        INTERVAL_PER_NODE.saturating_mul(u32::try_from(nodes).unwrap_or(u32::MAX))
    }

    /// Slews the map, and returns true if a probe is to be sent now. `number` identifies that probe and must be unpredictable. `nodes` is
    /// the size of the station.
    pub fn handle_timeout(&mut self, number: u64, nodes: usize, now: Instant) -> bool {
        self.steer(now);
        let is_steady = self.is_steady(now);
        let early = if is_steady { EARLY } else { Duration::ZERO };
        if self.probe_at.is_none_or(|at| at > now + early) {
            return false;
        }
        let every = match self.contradictions {
            _ if is_steady => EVERY,
            0 => ACQUIRING_EVERY,
            _ => CHECKING_EVERY,
        };
        self.share = Sync::share(nodes);
        let share = match self.contradictions {
            _ if self.is_acquiring(now) => Duration::ZERO,
            0 => self.share,
            _ => self.share / CHECKING_FACTOR,
        };
        self.probe_at = Some(now + every.max(share));
        if self.asked.len() == MAX_PENDING {
            self.asked.pop_front();
        }
        self.asked.push_back((number, now));
        true
    }

    /// Records that probe `number` is actually sent at `now`, some time after it was made.
    pub(super) fn handle_sending(&mut self, number: u64, now: Instant) {
        if let Some((_, sent)) = self.asked.iter_mut().find(|(asked, _)| *asked == number) {
            *sent = now;
        }
    }

    /// Handles the answer to probe `number`. Returns false if no such probe awaits an answer.
    pub fn handle_answer(&mut self, number: u64, answer: &Answer, heard: Instant) -> bool {
        let Some(at) = self.asked.iter().position(|(asked, _)| *asked == number) else {
            return false;
        };
        let Some((_, sent)) = self.asked.remove(at) else {
            return false;
        };
        let sample = Sample {
            sent,
            received_us: answer.received_us,
            replied_us: answer.replied_us,
            heard,
            rate_sigma_ppm: answer.rate_sigma_ppm,
        };
        let Some(round_trip_us) = sample.round_trip_us() else {
            return true;
        };
        self.update_bound(&sample, round_trip_us);
        if let Some(change_us) = self.path.handle_round_trip(round_trip_us, heard) {
            self.filter.handle_doubt(change_us / 2.0);
        }
        let queueing_us = self.path.queueing_us(round_trip_us);
        if let Some(off_us) = self.contradiction_us(&sample, queueing_us) {
            self.doubted = answer.doubted;
            self.handle_contradiction(&sample, off_us);
            return true;
        }
        // A delay spike hides a jump, but does not disprove it.
        if queueing_us.is_none() || self.path.has_standing_queue() {
            self.clear_contradictions();
        }
        let is_useful = queueing_us.is_none_or(|us| self.handle_queued(&sample, us));
        if is_useful && self.best.is_none_or(|(best, _)| round_trip_us < best) {
            self.best = Some((round_trip_us, sample));
        }
        self.fill_bin(heard);
        true
    }

    /// Counts an answer, and gives the best sample to the filter once the bin is full.
    fn fill_bin(&mut self, heard: Instant) {
        self.in_bin += 1;
        self.answers = self.answers.saturating_add(1);
        let since = *self.bin_since.get_or_insert(heard);
        let enough = if self.answers <= UNBINNED_ANSWERS {
            1
        } else {
            BEST_OF
        };
        if (self.in_bin >= enough || heard.since(since) >= BEST_WITHIN)
            && let Some((_, best)) = self.best.take()
        {
            self.in_bin = 0;
            self.bin_since = Some(heard);
            self.filter.handle_sample(&best);
            self.steer(heard);
        }
    }

    fn update_bound(&mut self, sample: &Sample, round_trip_us: f64) {
        let interval = ErrorBound {
            at: sample.middle(),
            offset_us: sample.offset_us(),
            radius_us: round_trip_us / 2.0,
        };
        let bound = self.bound.get_or_insert(interval);
        if let Some(known) = self.filter.estimate(interval.at) {
            let is_queued = self.path.queueing_us(round_trip_us).is_some();
            bound.handle_interval(interval, is_queued, &known);
        }
    }

    /// How far a sample contradicts the estimate, in µs, beyond what its queueing explains. A restart from a queued sample would be far
    /// off, so the clear direction corrects an error that can be slewed away.
    fn contradiction_us(&self, sample: &Sample, queueing_us: Option<f64>) -> Option<f64> {
        let off_us = self.filter.contradiction_us(sample)?;
        match queueing_us {
            None => Some(off_us),
            Some(us) => Some(off_us - (us / 2.0).copysign(off_us)).filter(|us| us.abs() > STEP_US),
        }
    }

    /// Measures by the clear direction, if there is one. Returns true if the estimate is so poor that the sample as a whole is better.
    fn handle_queued(&mut self, sample: &Sample, queueing_us: f64) -> bool {
        self.filter.handle_rate_sigma(sample);
        let Some((known, bound)) = self
            .filter
            .estimate(sample.middle())
            .zip(self.bound.as_mut())
        else {
            return true;
        };
        if let Some(measured) =
            self.path
                .handle_queued(sample, queueing_us, &known, bound.radius_us)
        {
            bound.handle_one_way(&measured, self.path.shortest_us(), &known);
            let error_us = (measured.offset_us - known.offset_us).abs();
            // A delay cannot be shorter than usual, so the estimate is wrong.
            if error_us > clear_us(&known) {
                self.filter.handle_doubt(error_us);
            }
            self.filter.handle_measurement(&measured);
        }
        queueing_us / 2.0 < known.sigma_us
    }

    /// Handles an answer that contradicts the estimate: probes again soon, and accepts the jump once enough answers confirm it.
    fn handle_contradiction(&mut self, sample: &Sample, off_us: f64) {
        let heard = sample.heard;
        self.in_bin = 0;
        self.best = None;
        self.contradictions = self.contradictions.saturating_add(1);
        self.contradiction_us = off_us;
        if self.contradictions >= JUMP_ANSWERS && !self.doubted {
            self.contradictions = 0;
            self.filter.handle_jump(sample);
            self.steer(heard);
        } else if let Some(at) = &mut self.probe_at {
            *at = (*at).min(heard + CHECKING_EVERY.max(self.share / CHECKING_FACTOR));
        }
    }

    fn clear_contradictions(&mut self) {
        self.contradictions = 0;
        self.doubted = false;
    }

    /// The estimate of the station clock; `None` before the first answer.
    pub fn estimate(&self, now: Instant) -> Option<Estimate> {
        let mut known = self.filter.estimate(now)?;
        if self.contradictions > 0 && !self.doubted {
            known.sigma_us = known.sigma_us.max(self.contradiction_us.abs());
        }
        Some(known)
    }

    /// The map that playout uses; `None` before the first answer.
    pub fn clock(&self) -> Option<StationClock> {
        self.map.map(Map::clock)
    }

    /// The most that the playout map can be off the leader's clock; `None` before the first answer.
    pub fn uncertainty(&self, now: Instant) -> Option<Duration> {
        let known = self.filter.estimate(now)?;
        let error_us = self
            .bound?
            .max_error_us(self.map?.offset_us(now), &known, now);
        Some(Duration::from_micros(error_us as u64))
    }

    /// The part of the uncertainty that even an idle path has, because its two directions cannot be measured apart.
    pub(in crate::station) fn least_uncertainty(&self) -> Duration {
        Duration::from_micros((self.path.shortest_us() / 2.0) as u64)
    }

    /// The clock to lead with from `now` on. It continues the playout map without a step, and no longer slews. An uncertain skew is shrunk
    /// towards zero, so that errors do not accumulate over a quick succession of leaders.
    ///
    /// Returns `None` if the estimate is too poor to lead with. The rate then counts as unknown too.
    pub fn take_over(&mut self, now: Instant) -> Option<StationClock> {
        self.rate_sigma_ppm = USUAL_SKEW_PPM;
        if !self.is_sure(now) {
            return None;
        }
        let mut map = self.frozen(now)?;
        let sigma = self.estimate(now)?.skew_sigma_ppm;
        let belief = USUAL_SKEW_PPM.powi(2) / (USUAL_SKEW_PPM.powi(2) + sigma.powi(2));
        map.skew_ppm *= belief;
        self.rate_sigma_ppm = belief.sqrt() * sigma;
        Some(map.clock())
    }

    /// How far the last answer was ahead of the estimate, in µs, if it contradicted the estimate.
    pub fn apart_us(&self) -> Option<i64> {
        (self.contradictions > 0).then_some(self.contradiction_us as i64)
    }

    /// Whether the leader's clock has jumped, rather than this node's.
    pub fn is_leader_doubted(&self) -> bool {
        self.doubted
    }

    /// Whether the clock is known well enough to lead with.
    pub fn is_sure(&self, now: Instant) -> bool {
        let is_refuted =
            self.contradictions > 0 && !self.doubted && self.contradiction_us.abs() >= MAX_SIGMA_US;
        self.is_learned(now) && !is_refuted
    }

    /// Like `is_sure`, but ignores contradicting answers. They may be due to the leader's clock, and some node must then be able to take
    /// over.
    pub fn is_learned(&self, now: Instant) -> bool {
        self.filter
            .estimate(now)
            .is_some_and(|known| known.sigma_us < MAX_SIGMA_US || self.answers >= ENOUGH_ANSWERS)
    }

    /// Standard deviation of this leader's rate against the founder's, in ppm.
    pub fn rate_sigma_ppm(&self) -> f64 {
        self.rate_sigma_ppm
    }

    fn frozen(&self, now: Instant) -> Option<Map> {
        let map = self.map?;
        let estimate = self.estimate(now)?;
        Some(Map {
            at: now,
            offset_us: map.offset_us(now),
            skew_ppm: estimate.skew_ppm,
        })
    }

    fn is_acquiring(&self, now: Instant) -> bool {
        self.began.is_none_or(|began| now.since(began) < ACQUIRING)
    }

    /// Slews or steps the map towards the filter's estimate.
    fn steer(&mut self, now: Instant) {
        let Some(estimate) = self.filter.estimate(now) else {
            return;
        };
        let mapped_us = self.map.map(|map| map.offset_us(now));
        let off_us = mapped_us.map_or(f64::INFINITY, |mapped_us| estimate.offset_us - mapped_us);
        let (offset_us, slew_ppm) = match mapped_us {
            Some(mapped_us) if off_us.abs() <= STEP_US && !self.is_acquiring(now) => {
                (mapped_us, (off_us / SLEW_S).clamp(-SLEW_PPM, SLEW_PPM))
            }
            _ => (estimate.offset_us, 0.0),
        };
        self.map = Some(Map {
            at: now,
            offset_us,
            skew_ppm: estimate.skew_ppm + slew_ppm,
        });
    }
}

#[cfg(test)]
mod tests;
