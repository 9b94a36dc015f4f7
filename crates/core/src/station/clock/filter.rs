//! Filter that estimates the offset and skew of another clock.
//!
//! A probe and its answer yield four timestamps (RFC 5905, "on-wire protocol"). If both directions take equally long, the offset of the
//! other clock is the mean of the two differences. Asymmetry causes an error of at most half the round trip, which consists of a constant
//! path delay and of queueing. The caller therefore passes the sample with the shortest round trip out of several. The more that round trip
//! exceeds the recent minimum, the less weight the sample gets.
//!
//! The samples feed a Kalman filter with two states, offset and skew: each crystal has a nearly constant rate, up to 200 ppm from nominal.
//! An outlier gets less weight (Huber, "Robust Estimation of a Location Parameter", 1964) but is not rejected, because a filter that gates
//! its input can lock itself out for good. Only impossible samples are rejected: the true offset must lie within half a round trip of each
//! sample. Several impossible samples in a row mean that a clock has jumped, for example in a paused virtual machine.

use std::collections::VecDeque;

use lanradio_wire::time::Instant;

/// The standard deviation of a sample with the shortest round trip, in µs: the jitter of sending and receiving a packet.
const MIN_SIGMA_US: f64 = 3.0;
/// The weight, in a sample's standard deviation, of the median round trip's excess over the shortest.
const MEDIAN_WEIGHT: f64 = 0.5;
/// The weight of the sample's own excess over the shortest round trip.
const EXCESS_WEIGHT: f64 = 1.0;
/// The weight of the round trip divided by the number of samples so far. Among only a few, even the shortest round trip may be long.
const STARTUP_WEIGHT: f64 = 0.5;
/// The number of recent round trips from which the minimum and the median are taken.
const ROUND_TRIP_WINDOW: usize = 64;
/// The process noise of the skew, in ppm² per second. It models a crystal's change in temperature.
const SKEW_NOISE: f64 = 1e-3;
/// The process noise of the offset, in µs² per second.
const OFFSET_NOISE: f64 = 0.05;
/// The initial standard deviation of the skew, in ppm.
const INITIAL_SKEW_PPM: f64 = 200.0;
/// The decay, per sample, of the sum of the innovations' signs. Repeated errors in one direction indicate a change of rate: NTP slews a
/// clock by up to 500 ppm.
const BIAS_DECAY: f64 = 0.8;
/// The rate is assumed to have changed when that sum exceeds this, after about a dozen errors in one direction. That happens by chance once
/// an hour, and then costs a few µs.
const BIAS_LIMIT: f64 = 4.6;
/// An excess round trip above this, in µs, may come from a queue that delays one direction again and again.
const BIASED_EXCESS_US: f64 = 1_000.0;
/// The share of such an excess that the queue explains as an error: half, and a margin.
const BIASED_SHARE: f64 = 0.6;
/// The standard deviation of a change of rate, in ppm.
const RATE_CHANGE_PPM: f64 = 100.0;
/// The largest possible skew between two clocks, in ppm.
const MAX_SKEW_PPM: f64 = 1_000.0;
/// The Huber threshold: a sample that is off by more standard deviations gets less weight.
const HUBER: f64 = 1.5;
/// The estimate is assumed to be within this many standard deviations of the truth.
const CONFIDENCE_SIGMAS: f64 = 3.0;
/// The uncertainty that a new leader adds to the offset, in µs. Its clock is an estimate like ours, and only as good as its filter was.
pub(super) const NEW_LEADER_US: f64 = 1_000.0;

/// A probe and its answer.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Sample {
    /// When the probe was sent, on the local clock.
    pub sent: Instant,
    /// When the probe arrived, on the other clock, in µs.
    pub received_us: u64,
    /// When the answer was sent, on the other clock, in µs.
    pub replied_us: u64,
    /// When the answer arrived, on the local clock.
    pub heard: Instant,
    /// The standard deviation of the other clock's own rate, in ppm. A successor knows its predecessor's rate only this well.
    pub rate_sigma_ppm: f64,
}

impl Sample {
    /// The other clock minus ours, in µs, at the middle of the round trip.
    pub(super) fn offset_us(&self) -> f64 {
        let difference = |theirs: u64, ours: Instant| theirs as f64 - ours.as_micros() as f64;
        (difference(self.received_us, self.sent) + difference(self.replied_us, self.heard)) / 2.0
    }

    /// The round trip without the other side's processing time, in µs; `None` if the timestamps are inconsistent.
    pub fn round_trip_us(&self) -> Option<f64> {
        let elapsed = self.heard.as_micros().checked_sub(self.sent.as_micros())?;
        let waited = self.replied_us.checked_sub(self.received_us)?;
        elapsed.checked_sub(waited).map(|us| us as f64)
    }

    /// The middle of the round trip, on the local clock.
    pub(super) fn middle(&self) -> Instant {
        self.sent + self.heard.since(self.sent) / 2
    }
}

/// A measurement of the offset.
#[derive(Clone, Copy, Debug)]
pub(super) struct Measurement {
    pub(super) at: Instant,
    /// The other clock minus ours, in µs.
    pub(super) offset_us: f64,
    /// The standard deviation, in µs.
    pub(super) sigma_us: f64,
    /// The error that queueing can cause again and again, in µs. An innovation below it is no sign of a change of rate.
    pub(super) bias_us: f64,
}

/// An estimate of the other clock.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Estimate {
    /// The other clock minus ours, in µs.
    pub offset_us: f64,
    /// How much faster the other clock runs, in parts per million.
    pub skew_ppm: f64,
    /// The filter's own estimate of the offset's standard deviation, in µs.
    pub sigma_us: f64,
    /// Standard deviation of the skew against the founder's clock, in ppm.
    pub skew_sigma_ppm: f64,
}

impl Estimate {
    /// How far the filter believes that the offset can be off, in µs.
    pub(super) fn max_error_us(&self) -> f64 {
        CONFIDENCE_SIGMAS * self.sigma_us
    }

    /// How far the filter believes that the skew can be off, in ppm.
    pub(super) fn max_skew_error_ppm(&self) -> f64 {
        CONFIDENCE_SIGMAS * self.skew_sigma_ppm
    }
}

#[derive(Clone, Copy, Debug)]
struct State {
    at: Instant,
    offset_us: f64,
    skew_ppm: f64,
    /// The covariance matrix: the offset's variance, the covariance, and the skew's variance.
    p: [f64; 3],
}

impl State {
    /// The prediction step: propagates the state and its covariance to `at`.
    fn at(mut self, at: Instant) -> State {
        let dt = at.micros_after(self.at) as f64 / 1e6;
        let [offset, both, skew] = self.p;
        self.offset_us += self.skew_ppm * dt;
        let passed = dt.max(0.0);
        self.p = [
            offset
                + 2.0 * dt * both
                + dt * dt * skew
                + OFFSET_NOISE * passed
                + SKEW_NOISE * passed.powi(3) / 3.0,
            both + dt * skew + SKEW_NOISE * passed * passed / 2.0,
            skew + SKEW_NOISE * passed,
        ];
        self.at = at;
        self
    }
}

/// A Kalman filter for the offset and skew of another clock.
#[derive(Clone, Debug, Default)]
pub struct ClockFilter {
    state: Option<State>,
    round_trips_us: VecDeque<f64>,
    /// The standard deviation of the other clock's own rate, in ppm; `None` before a new leader's first sample.
    rate_sigma_ppm: Option<f64>,
    /// The decaying sum of the innovations' signs.
    bias: f64,
}

impl ClockFilter {
    /// Updates the estimate with the best of several samples. A sample with inconsistent timestamps is ignored.
    pub fn handle_sample(&mut self, sample: &Sample) {
        let Some(round_trip_us) = sample.round_trip_us() else {
            return;
        };
        let measured = self.weigh(sample, round_trip_us);
        if self.state.is_none() {
            self.begin(sample, measured.sigma_us);
            return;
        }
        self.handle_rate_sigma(sample);
        self.handle_measurement(&measured);
    }

    /// Notes how well the other clock knows its own rate. A new leader runs the clock at its own estimate of the old rate, which adds that
    /// estimate's error.
    pub(super) fn handle_rate_sigma(&mut self, sample: &Sample) {
        let is_new = self.rate_sigma_ppm.replace(sample.rate_sigma_ppm).is_none();
        if is_new && let Some(state) = &mut self.state {
            *state = state.at(sample.middle());
            state.p[2] += sample.rate_sigma_ppm.min(INITIAL_SKEW_PPM).powi(2);
        }
    }

    /// The update step. It does nothing before the first sample.
    pub(super) fn handle_measurement(&mut self, measured: &Measurement) {
        let Some(mut state) = self.state.map(|state| state.at(measured.at)) else {
            return;
        };
        let variance = measured.sigma_us * measured.sigma_us;
        let innovation = measured.offset_us - state.offset_us;
        let sigma = (state.p[0] + variance).sqrt();
        if innovation.abs() >= measured.bias_us {
            self.bias = BIAS_DECAY * self.bias + innovation.signum();
        }
        if self.bias.abs() > BIAS_LIMIT {
            self.bias = 0.0;
            state.p[2] += RATE_CHANGE_PPM * RATE_CHANGE_PPM;
        }
        let [offset, both, skew] = state.p;
        let expected = HUBER * sigma;
        let weight = (expected / innovation.abs()).min(1.0);
        let total = (offset + variance) / weight;
        let gain = offset / total;
        let skew_gain = both / total;
        state.offset_us += gain * innovation;
        state.skew_ppm =
            (state.skew_ppm + skew_gain * innovation).clamp(-MAX_SKEW_PPM, MAX_SKEW_PPM);
        state.p = [
            (1.0 - gain) * offset,
            (1.0 - gain) * both,
            skew - skew_gain * both,
        ];
        self.state = Some(state);
    }

    /// Sets the state directly, because this node has been running the other clock itself.
    pub fn handle_known(
        &mut self,
        offset_us: f64,
        (skew_ppm, rate_sigma_ppm): (f64, f64),
        at: Instant,
    ) {
        self.rate_sigma_ppm = Some(rate_sigma_ppm);
        self.bias = 0.0;
        self.state = Some(State {
            at,
            offset_us,
            skew_ppm,
            p: [1.0, 0.0, SKEW_NOISE],
        });
    }

    /// Restarts the filter from one sample, at first or after a jump. The skew keeps its value but gets its initial variance, since a
    /// change of rate may have caused the jump: NTP slews a clock by up to 500 ppm for a while, and the old rate would then cause jump
    /// after jump.
    fn begin(&mut self, sample: &Sample, sigma_us: f64) {
        let skew_ppm = self.state.map_or(0.0, |state| state.skew_ppm);
        self.rate_sigma_ppm = Some(sample.rate_sigma_ppm);
        self.bias = 0.0;
        self.state = Some(State {
            at: sample.middle(),
            offset_us: sample.offset_us(),
            skew_ppm,
            p: [
                sigma_us * sigma_us,
                0.0,
                INITIAL_SKEW_PPM * INITIAL_SKEW_PPM,
            ],
        });
    }

    /// Discards the offset after a clock has jumped, and restarts from `sample`.
    pub fn handle_jump(&mut self, sample: &Sample) {
        if let Some(round_trip_us) = sample.round_trip_us() {
            let measured = self.weigh(sample, round_trip_us);
            self.begin(sample, measured.sigma_us);
        }
    }

    /// The sample's distance from the estimate, in µs, if half its round trip and the estimate's error cannot explain it. A positive value
    /// means that the other clock is ahead.
    pub fn contradiction_us(&self, sample: &Sample) -> Option<f64> {
        let known = self.estimate(sample.middle())?;
        let off_us = sample.offset_us() - known.offset_us;
        let tolerance_us = sample.round_trip_us()? / 2.0 + known.max_error_us();
        (off_us.abs() > tolerance_us).then_some(off_us)
    }

    /// Prepares for samples from a new leader, which continues the old one's clock.
    pub fn handle_new_leader(&mut self) {
        self.round_trips_us.clear();
        self.rate_sigma_ppm = None;
        if let Some(state) = &mut self.state {
            state.p[0] += NEW_LEADER_US * NEW_LEADER_US;
        }
    }

    /// Admits that the offset may be off by `error_us`, and the skew with it, so that the next measurements correct both.
    pub(super) fn handle_doubt(&mut self, error_us: f64) {
        self.round_trips_us.clear();
        if let Some(state) = &mut self.state {
            state.p[0] += error_us * error_us;
            state.p[2] += RATE_CHANGE_PPM * RATE_CHANGE_PPM;
        }
    }

    /// The estimate at `now`; `None` before the first sample.
    pub fn estimate(&self, now: Instant) -> Option<Estimate> {
        let state = self.state?.at(now);
        Some(Estimate {
            offset_us: state.offset_us,
            skew_ppm: state.skew_ppm,
            sigma_us: state.p[0].sqrt(),
            skew_sigma_ppm: state.p[2].sqrt().hypot(self.rate_sigma_ppm.unwrap_or(0.0)),
        })
    }

    /// Records a sample's round trip, and judges the sample by it.
    fn weigh(&mut self, sample: &Sample, round_trip_us: f64) -> Measurement {
        self.round_trips_us.push_back(round_trip_us);
        if self.round_trips_us.len() > ROUND_TRIP_WINDOW {
            self.round_trips_us.pop_front();
        }
        let mut sorted: Vec<f64> = self.round_trips_us.iter().copied().collect();
        sorted.sort_by(f64::total_cmp);
        let shortest = sorted[0];
        let median = sorted[sorted.len() / 2];
        let excess_us = round_trip_us - shortest;
        let sigma_us = MIN_SIGMA_US
            + MEDIAN_WEIGHT * (median - shortest)
            + EXCESS_WEIGHT * excess_us
            + STARTUP_WEIGHT * round_trip_us / sorted.len() as f64;
        Measurement {
            at: sample.middle(),
            offset_us: sample.offset_us(),
            sigma_us,
            bias_us: if excess_us > BIASED_EXCESS_US {
                BIASED_SHARE * excess_us
            } else {
                0.0
            },
        }
    }
}
