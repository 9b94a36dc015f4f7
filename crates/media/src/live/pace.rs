//! Pacing of a live source, which keeps the age of the samples in each frame constant.
//!
//! Samples never arrive before they were produced, so the earliest arrivals of the last few seconds reveal the source's clock despite
//! jitter. A PI controller holds the age against drift. A large error is either corrected by a jump or accepted as the new age, depending
//! on the [`Pacing`].
//!
//! Some programs (librespot, or ffmpeg without `-re`) have no clock and write as fast as they are read. They are recognised by running
//! ahead of real time, and are made to wait so that none of their samples is dropped.

use std::collections::VecDeque;
use std::time::Duration;

use lanradio_wire::FRAME;
use lanradio_wire::time::Instant;

/// The target age of a frame's first sample, when the frame is due, is the frame's length, the interval between chunks and this margin.
/// A frame whose last chunk is later than that waits for it, at the expense of the listeners' buffers.
const AGE_MARGIN: Duration = Duration::from_millis(2);
/// Arrivals that are closer together than this count as one chunk.
const SAME_CHUNK: Duration = Duration::from_millis(2);
/// The number of intervals between chunks that are remembered.
const GAPS: usize = 16;
/// An age error above this, in seconds, is too large for the controller.
const JUMP_S: f64 = 0.03;
/// The lower threshold that applies for [`SETTLING_TIME`] after a stall, because the first chunks may have been late.
const EARLY_JUMP_S: f64 = 0.002;
/// The controller's natural frequency in rad/s. It is critically damped: 300 ppm move the age by 1.1 ms at most.
const OMEGA: f64 = 0.1;
/// The largest relative change of speed: 3.5 cents of pitch.
const MAX_CHANGE: f64 = 0.002;
/// The earliest arrival is remembered for between one and two windows of this length.
const WINDOW: Duration = Duration::from_secs(1);
/// A source has no clock if it is this many seconds further ahead than drift explains.
const AHEAD_S: f64 = 1.0;
/// A source is steady once it has delivered for this long without a burst.
const SETTLING_TIME: Duration = Duration::from_millis(200);
/// Seconds of audio buffered for a source without a clock.
const HELD_S: f64 = 0.2;
/// The maximum seconds of audio buffered for a source with a clock.
const MAX_HELD_S: f64 = 6.0;
/// The maximum extra delay of a steady [`Pacing::Pipe`], in seconds. Going on air takes far less, but waiting for another source may take
/// longer.
const MAX_EXTRA_S: f64 = 5.0;

/// What happens to samples that are older than necessary, for example because they waited for the music to fade out.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Pacing {
    /// They are dropped.
    #[default]
    Device,
    /// They are dropped if the writer is steady, as a recording program is. Bursts are played whole.
    LowDelayPipe,
    /// They are played, and the delay grows to match.
    Pipe,
}

/// What to do for a frame.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    /// Take the next samples.
    Continue,
    /// Start or jump, and then take the next samples.
    Begin {
        /// Pairs to drop first, because they are too old.
        skip: usize,
        /// Pairs of silence to insert first, because the samples are not old enough.
        pad: usize,
    },
    /// Take all remaining samples, which do not fill the frame.
    Remainder,
    /// Take none.
    Silence,
}

/// Decides which samples of a live source go into each frame. It counts stereo pairs, and holds none.
#[derive(Debug, Default)]
pub struct Pace {
    rate: f64,
    pacing: Pacing,
    has_no_clock: bool,
    has_ended: bool,
    arrived: u64,
    held: usize,
    /// When the first and the last samples arrived.
    span: Option<(Instant, Instant)>,
    gaps: VecDeque<Duration>,
    /// Estimates of when sample 0 was produced, in seconds, from the current and the previous window, and the current window's start.
    origins: Option<([f64; 2], Instant)>,
    /// The origin after the latest burst or stall, and when that was.
    burst: (f64, Instant),
    /// The target age, and when the last frame was due; `None` while nothing flows.
    flow: Option<(f64, Instant)>,
    /// True if a higher target age was accepted to avoid dropping samples.
    has_extra_delay: bool,
    /// When the origins were last reset.
    resumed: Instant,
    drift: f64,
    change: f64,
}

fn seconds(at: Instant) -> f64 {
    at.as_micros() as f64 / 1e6
}

impl Pace {
    /// Creates the pacer for a source of `rate` Hz.
    pub fn new(rate: u32, pacing: Pacing) -> Pace {
        Pace {
            rate: f64::from(rate),
            pacing,
            ..Pace::default()
        }
    }

    /// Counts `pairs` that have arrived, and returns how many of the oldest must be dropped.
    pub fn handle_arrival(&mut self, pairs: usize, at: Instant) -> usize {
        let (first, last) = self.span.unwrap_or((at, at));
        self.span = Some((first, at));
        if at.since(last) > SAME_CHUNK {
            self.gaps.truncate(GAPS - 1);
            self.gaps.push_front(at.since(last).min(WINDOW));
        }
        self.arrived += pairs as u64;
        self.held += pairs;
        let origin = seconds(at) - self.arrived as f64 / self.rate;
        self.origins = Some(match self.origins {
            Some(([this, before], since)) if at.since(since) < WINDOW => {
                ([this.min(origin), before], since)
            }
            Some(([this, _], _)) if at.since(last) < WINDOW => ([origin, this], at),
            _ => {
                self.resumed = at;
                self.burst = (origin, at);
                ([origin; 2], at)
            }
        });
        if self.burst.0 - origin >= JUMP_S {
            self.burst = (origin, at);
        }
        let excess = self.held.saturating_sub((MAX_HELD_S * self.rate) as usize);
        let is_ahead =
            seconds(first) - origin > AHEAD_S + MAX_CHANGE * at.since(first).as_secs_f64();
        self.has_no_clock |= self.is_pipe() && (is_ahead || excess > 0 && !self.is_steady(at));
        let stale = if self.has_no_clock { 0 } else { excess };
        self.held -= stale;
        stale
    }

    /// Records that no more samples will arrive.
    pub fn handle_end(&mut self) {
        self.has_ended = true;
        self.has_no_clock = true;
    }

    /// Like [`Pace::handle_end`], and also records that the buffered samples were dropped.
    pub fn handle_clear(&mut self) {
        self.handle_end();
        self.held = 0;
    }

    /// Whether playback can begin. The shortest delay can be chosen only once the source's chunk size is known.
    pub fn is_ready(&self, now: Instant) -> bool {
        let has_settled = |(first, _)| now.since(first) >= SETTLING_TIME;
        self.has_no_clock || self.pacing == Pacing::Pipe || self.span.is_some_and(has_settled)
    }

    /// Whether more samples should be read.
    pub fn has_room(&self) -> bool {
        !self.has_no_clock || self.held().as_secs_f64() < HELD_S
    }

    /// The duration of the buffered samples.
    pub fn held(&self) -> Duration {
        Duration::from_secs_f64(self.held as f64 / self.rate)
    }

    /// True if the source is running, but fewer than `needed` pairs are buffered.
    pub fn is_late(&self, needed: usize) -> bool {
        self.flow.is_some() && !self.has_ended && self.held < needed
    }

    /// The speed at which to consume samples, relative to nominal.
    pub fn speed(&self) -> f64 {
        1.0 + self.change
    }

    /// Decides on the frame that is `due`, which takes `needed` pairs.
    pub fn take(&mut self, needed: usize, due: Instant) -> Step {
        let flow = self.flow.take();
        let target_age =
            flow.and_then(|(target_age, last)| (due.since(last) < 2 * FRAME).then_some(target_age));
        let Some(([this, before], _)) = self.origins else {
            return Step::Silence;
        };
        let age =
            seconds(due) - this.min(before) - (self.arrived as f64 - self.held as f64) / self.rate;
        let (target_age, step) = match target_age {
            _ if !self.has_no_clock => self.follow_clock(target_age, age, due),
            Some(target_age) => (target_age, Step::Continue),
            None if self.has_room() && !self.has_ended && self.is_delivering(due) => {
                return Step::Silence;
            }
            None => (age, Step::Begin { skip: 0, pad: 0 }),
        };
        let used = match step {
            Step::Begin { pad, .. } if pad >= needed => return Step::Silence,
            Step::Begin { skip, pad } => skip + needed - pad,
            _ => needed,
        };
        if used > self.held {
            return self.underrun(needed);
        }
        self.held -= used;
        self.flow = Some((target_age, due));
        step
    }

    /// The target age and the step for a source with a clock, whose oldest sample has this `age`.
    fn follow_clock(&mut self, target_age: Option<f64>, age: f64, due: Instant) -> (f64, Step) {
        let min_age = (FRAME + self.usual_gap() + AGE_MARGIN).as_secs_f64();
        let keeps_all = match self.pacing {
            Pacing::Device => false,
            Pacing::LowDelayPipe => !self.is_steady(due),
            Pacing::Pipe => !self.is_steady(due) || age - min_age <= MAX_EXTRA_S,
        };
        let jump = if due.since(self.resumed) < SETTLING_TIME {
            EARLY_JUMP_S
        } else {
            JUMP_S
        };
        if let Some(target_age) = target_age
            && (age - target_age).abs() < jump
            && (keeps_all || !self.has_extra_delay)
        {
            self.steer(age - target_age);
            return (target_age, Step::Continue);
        }
        self.has_extra_delay = keeps_all && (target_age.is_some() || age >= min_age);
        match (self.has_extra_delay, target_age) {
            (true, Some(_)) => (age, Step::Continue),
            (true, None) => (age, Step::Begin { skip: 0, pad: 0 }),
            (false, _) => {
                let off = (age - min_age) * self.rate;
                let (skip, pad) = (off as usize, -off as usize);
                (min_age, Step::Begin { skip, pad })
            }
        }
    }

    /// The source has stalled and may never catch up, so its clock is measured anew. A pipe's last samples are played first.
    fn underrun(&mut self, needed: usize) -> Step {
        let mut step = Step::Silence;
        if self.is_pipe() && (1..needed).contains(&self.held) {
            step = Step::Remainder;
            self.held = 0;
        }
        if !self.has_no_clock && (self.held == 0 || !self.is_pipe()) {
            self.origins = None;
        }
        step
    }

    fn is_pipe(&self) -> bool {
        self.pacing != Pacing::Device
    }

    fn is_delivering(&self, now: Instant) -> bool {
        self.span
            .is_some_and(|(_, last)| now.since(last) < SETTLING_TIME)
    }

    /// Whether the source is delivering in real time.
    fn is_steady(&self, now: Instant) -> bool {
        let has_settled = |(_, last): (_, Instant)| last.since(self.burst.1) >= SETTLING_TIME;
        self.is_delivering(now) && self.span.is_some_and(has_settled)
    }

    fn steer(&mut self, error_s: f64) {
        self.drift = (self.drift + OMEGA * OMEGA * error_s * FRAME.as_secs_f64())
            .clamp(-MAX_CHANGE, MAX_CHANGE);
        self.change = (self.drift + 2.0 * OMEGA * error_s).clamp(-MAX_CHANGE, MAX_CHANGE);
    }

    /// The upper quartile of the intervals between chunks, which a single stall does not affect. It is a frame until it is known.
    fn usual_gap(&self) -> Duration {
        let mut gaps = Vec::from(self.gaps.clone());
        gaps.sort_unstable();
        gaps.get(gaps.len().saturating_sub(1) * 3 / 4)
            .copied()
            .unwrap_or(FRAME)
    }
}
