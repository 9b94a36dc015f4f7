//! A simulated sound device for tests. It takes whole periods, and its timestamps have the errors of real sound servers.

use super::{DeviceKind, Learned, PAUSE_US, Tick};
use lanradio_core::station::random::Random;

/// The number of frames in a period.
pub(in crate::output::device) const PERIOD: u64 = 2_048;
pub(super) const RATE: u32 = 48_000;
/// The time from a callback until its first frame leaves, in µs.
pub(in crate::output::device) const LATENCY_US: f64 = 110_000.0;

/// A model of the error in a device's timestamps. Values are in µs unless stated otherwise.
#[derive(Clone, Copy, Debug)]
pub(in crate::output::device) enum Noise {
    /// Independent errors with this standard deviation.
    White(f64),
    /// Noise of 30 µs, with occasional excursions of up to this size that last some seconds.
    Excursions(f64),
    /// The smoothing that PulseAudio's library applies to its server's replies. A reply is normally off by 20 µs. With the probability in
    /// the first field, it is off by up to the second, and replies soon after it tend to be wrong too.
    Smoothed(f64, f64),
    /// The behaviour of that library since version 16, when the first reply is this late.
    LateAtFirst(f64),
    /// A card whose position moves in steps of this many frames. A callback waits for the next step, and its latency is that of the
    /// step, however late it runs.
    Steps(u64),
    /// Like `Steps`, but with steps of random length, up to this many frames.
    UnevenSteps(u64),
}

/// The smoothing of PulseAudio's library since version 16, for small errors. It extrapolates from the first reply, at a rate that follows
/// the mean rate since then through three low-pass filters. After five seconds, the origin slides along. Times are in seconds, errors in µs
/// and rates in ppm.
#[derive(Clone, Debug, Default)]
struct RateFilter {
    origin: (f64, f64),
    stages: [f64; 3],
    answered_s: f64,
    every_s: f64,
}

impl RateFilter {
    fn at(&mut self, s: f64) -> f64 {
        const WINDOW_S: f64 = 5.0;
        const SLOW_S: f64 = WINDOW_S / std::f64::consts::TAU;
        // The replies of the first tenth of a second are not used.
        self.every_s = self.every_s.max(0.16);
        while self.answered_s + self.every_s <= s {
            let step_s = self.every_s;
            self.answered_s += step_s;
            self.every_s = self.answered_s.min(Smoother::LAST_S);
            let mean_ppm = -self.origin.1 / (self.answered_s - self.origin.0);
            let [fast, slow] = [SLOW_S / 8.0, SLOW_S].map(|over_s| step_s / (step_s + over_s));
            let [first, second, rate] = &mut self.stages;
            *first += fast * (f64::midpoint(mean_ppm, *second) - *first);
            *second += fast * (*first - *second);
            *rate += slow * (*second - *rate);
            if self.answered_s > WINDOW_S {
                self.origin = (self.origin.0 + step_s, self.origin.1 + mean_ppm * step_s);
            }
        }
        self.origin.1 + self.stages[2] * (s - self.origin.0)
    }
}

/// The smoothing of PulseAudio's library before version 16 (its `time-smoother`). It polls the server at intervals that double from 10 ms
/// to 1.5 s. After each reply it aims at where the stream will be in a second, judging by that reply and by the slope of those of the last
/// five seconds. A wrong reply therefore misleads it twice: at once, and for as long as it is remembered. Times are in seconds, and errors
/// in µs.
#[derive(Clone, Debug, Default)]
struct Smoother {
    from: (f64, f64),
    from_slope: f64,
    to: (f64, f64),
    to_slope: f64,
    answers: Vec<(f64, f64)>,
    asks_s: f64,
    every_s: f64,
    /// The error of the last reply, if it was a wrong one.
    wrong_us: Option<f64>,
}

impl Smoother {
    const FIRST_S: f64 = 0.01;
    const LAST_S: f64 = 1.5;
    const ADJUSTS_S: f64 = 1.0;
    const REMEMBERS_S: f64 = 5.0;
    const LEAST: usize = 4;

    /// The curve's value and slope at time `s`.
    fn at(&self, s: f64) -> (f64, f64) {
        if s >= self.to.0 {
            return (self.to.1 + self.to_slope * (s - self.to.0), self.to_slope);
        }
        // A cubic from `from` to `to` that matches both slopes.
        let span = self.to.0 - self.from.0;
        let rise = self.to.1 - self.from.1;
        let b = (3.0 * rise / span - self.to_slope - 2.0 * self.from_slope) / span;
        let c = (self.to_slope + self.from_slope - 2.0 * rise / span) / (span * span);
        let t = s - self.from.0;
        (
            self.from.1 + t * (self.from_slope + t * (b + t * c)),
            self.from_slope + t * (2.0 * b + 3.0 * t * c),
        )
    }

    fn answer(&mut self, s: f64, off_us: f64) {
        let is_first = self.answers.is_empty();
        let (us, slope) = self.at(s);
        self.from = (s, if is_first { off_us } else { us });
        self.from_slope = slope;
        self.answers.push((s, off_us));
        self.answers
            .retain(|(then_s, _)| s - then_s <= Smoother::REMEMBERS_S);
        self.to_slope = self.slope();
        self.to = (
            s + Smoother::ADJUSTS_S,
            off_us + self.to_slope * Smoother::ADJUSTS_S,
        );
        self.every_s = (2.0 * self.every_s).clamp(Smoother::FIRST_S, Smoother::LAST_S);
        self.asks_s = s + self.every_s;
    }

    fn slope(&self) -> f64 {
        let count = self.answers.len() as f64;
        if self.answers.len() < Smoother::LEAST {
            return 0.0;
        }
        let s = self.answers.iter().map(|(s, _)| s).sum::<f64>() / count;
        let us = self.answers.iter().map(|(_, us)| us).sum::<f64>() / count;
        let product = |(a, b): &(f64, f64)| (a - s) * (b - us);
        let square = |(a, _): &(f64, f64)| (a - s) * (a - s);
        self.answers.iter().map(product).sum::<f64>() / self.answers.iter().map(square).sum::<f64>()
    }
}

/// A simulated device, whose state is the ground truth.
pub(in crate::output::device) struct Device {
    pub(in crate::output::device) slow_ppm: f64,
    noise: Noise,
    random: Random,
    /// The number of frames that it has taken, and when the next one leaves.
    pub(in crate::output::device) frames: u64,
    pub(in crate::output::device) leaves_us: f64,
    latency_us: f64,
    callbacks: u32,
    /// The current size of the excursion.
    excursion_us: f64,
    smoother: Smoother,
    rate_filter: RateFilter,
}

impl Device {
    pub(in crate::output::device) fn new(slow_ppm: f64, noise: Noise, seed: u64) -> Device {
        Device {
            slow_ppm,
            noise,
            random: Random::new(seed),
            frames: 0,
            leaves_us: 5e12 + LATENCY_US,
            latency_us: LATENCY_US,
            callbacks: 0,
            excursion_us: 0.0,
            smoother: Smoother::default(),
            rate_filter: RateFilter::default(),
        }
    }

    pub(in crate::output::device) fn kind(&self) -> DeviceKind {
        match self.noise {
            Noise::Steps(_) | Noise::UnevenSteps(_) => DeviceKind::Card,
            _ => DeviceKind::Server,
        }
    }

    fn unit(&mut self) -> f64 {
        ((self.random.bits() >> 11) as f64 + 0.5) / (1u64 << 53) as f64
    }

    fn normal(&mut self) -> f64 {
        (0..12).map(|_| self.unit()).sum::<f64>() - 6.0
    }

    /// When the next callback is due.
    pub(in crate::output::device) fn calls_us(&self) -> f64 {
        self.leaves_us - self.latency_us
    }

    /// The true time at which frame `frames` leaves.
    pub(in crate::output::device) fn truth_us(&self, frames: u64) -> f64 {
        let ahead = frames as f64 - self.frames as f64;
        self.leaves_us + ahead / f64::from(RATE) * (1e6 + self.slow_ppm)
    }

    /// Runs the next callback, and returns its timing.
    pub(in crate::output::device) fn call(&mut self) -> Tick {
        self.callbacks += 1;
        let off_us = match self.noise {
            Noise::White(sigma) => sigma * self.normal(),
            Noise::Excursions(most) => {
                // An excursion starts about every half minute, and decays within seconds.
                self.excursion_us *= 0.992;
                if self.unit() < PERIOD as f64 / f64::from(RATE) / 30.0 {
                    self.excursion_us = most * (2.0 * self.unit() - 1.0);
                }
                self.excursion_us + 30.0 * self.normal()
            }
            Noise::Smoothed(probability, most) => {
                let s = (self.calls_us() - 5e12) / 1e6;
                while self.smoother.asks_s <= s {
                    let asks_s = self.smoother.asks_s;
                    // Whatever made the last reply wrong persists for a while.
                    let is_soon = self.smoother.every_s < 0.2;
                    let before_us = self.smoother.wrong_us.filter(|_| is_soon);
                    let probability = if before_us.is_some() {
                        0.5
                    } else {
                        probability
                    };
                    let wrong_us = (self.unit() < probability).then(|| {
                        let us = most * self.unit();
                        let early = before_us.map_or_else(|| self.unit() < 0.5, |us| us < 0.0);
                        if early { -us } else { us }
                    });
                    self.smoother.wrong_us = wrong_us;
                    let off_us = wrong_us.unwrap_or_else(|| 20.0 * self.normal());
                    self.smoother.answer(asks_s, off_us);
                }
                self.smoother.at(s).0
            }
            Noise::LateAtFirst(us) => {
                // The first callbacks come at once.
                let s = (self.calls_us() - 5e12 - 85_000.0) / 1e6;
                if self.callbacks == 1 {
                    self.rate_filter.origin = (0.0, -us);
                }
                self.rate_filter.at(s) + 20.0 * self.normal()
            }
            Noise::Steps(_) | Noise::UnevenSteps(_) => 0.0,
        };
        let wrong_us = if self.callbacks <= 3 { -25_000.0 } else { 0.0 };
        // The callback runs when there is room, or a little later.
        let late_us = -200.0 * self.unit().ln();
        let frames_to_step = match self.noise {
            Noise::Steps(step) => Some(self.frames.next_multiple_of(step) - self.frames),
            Noise::UnevenSteps(step) => Some(self.random.bits() % step),
            _ => None,
        };
        let step_us = frames_to_step.unwrap_or(0) as f64 / f64::from(RATE) * 1e6;
        let stale_us = frames_to_step.map_or(0.0, |_| late_us);
        let tick = Tick {
            frames: self.frames,
            called_us: self.calls_us() + step_us + late_us,
            leaves_us: self.leaves_us + off_us + wrong_us + stale_us,
        };
        self.leaves_us = self.truth_us(self.frames + PERIOD);
        self.frames += PERIOD;
        tick
    }

    /// Stalls the device, which delays all later frames and callbacks by `us`.
    pub(in crate::output::device) fn stand_still(&mut self, us: f64) {
        self.leaves_us += us;
        if us > PAUSE_US {
            self.callbacks = 0;
        }
    }

    /// Simulates an underrun with a restart after `us`. The device refills its buffer with three callbacks at once, each of which reports
    /// too little latency.
    pub(super) fn run_empty(&mut self, us: f64) -> Vec<Tick> {
        let called_us = self.leaves_us + us;
        let first = self.frames;
        self.frames += 3 * PERIOD;
        self.leaves_us = called_us + 3.0 * PERIOD as f64 / f64::from(RATE) * 1e6;
        self.latency_us = self.leaves_us - called_us - 1_000.0;
        let tick = |n: u64| Tick {
            frames: first + n * PERIOD,
            called_us: called_us + 50.0 * n as f64,
            leaves_us: called_us + (n * PERIOD) as f64 / f64::from(RATE) * 1e6
                - 20_000.0 * n as f64,
        };
        (0..3).map(tick).collect()
    }

    /// Increases the output latency by `us`, without changing the times of the callbacks.
    pub(super) fn lengthen(&mut self, us: f64) {
        self.leaves_us += us;
        self.latency_us += us;
    }
}

/// A skew estimate as if from an earlier run.
pub(in crate::output::device) fn known(slow_ppm: f64) -> Learned {
    Learned {
        slow_ppm,
        sigma_ppm: 3.0,
    }
}
