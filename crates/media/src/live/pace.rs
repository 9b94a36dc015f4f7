//! Pacing of a live source, which keeps the age of the samples in each frame constant.
//!
//! Samples never arrive before they were produced, so the earliest arrivals of the last few seconds reveal the source's clock despite
//! jitter. A PI controller holds the age against drift, and a large error is corrected by a jump.
//!
//! Some programs (librespot, or ffmpeg without `-re`) have no clock and write as fast as they are read. They are recognised by running
//! ahead of real time, and are made to wait so that none of their samples is dropped.

use std::collections::VecDeque;
use std::time::Duration;

use lanradio_wire::FRAME;
use lanradio_wire::time::Instant;

/// The age of a frame's first sample when it is due, in seconds: the frame, a period of the card, and as much for jitter.
const AGE_S: f64 = 0.04;
/// What comes in larger pieces is older than the time between them by this much.
const BEYOND_GAP_S: f64 = 0.02;
/// Arrivals that are closer than this are one piece.
const SAME_PIECE: Duration = Duration::from_millis(2);
/// Times between pieces that are remembered.
const GAPS: usize = 16;
/// An age that is off by more than this, in seconds, is mended by a jump.
const JUMP_S: f64 = 0.03;
/// The same while it [`SETTLES`] after a stall: the first pieces may have been late.
const EARLY_JUMP_S: f64 = 0.002;
/// The controller's natural frequency in rad/s. It is critically damped: 300 ppm move the age by 1.1 ms at most.
const OMEGA: f64 = 0.1;
/// The most by which the speed is changed: 3.5 cents of pitch.
const MAX_CHANGE: f64 = 0.002;
/// The earliest arrival is remembered for one to two of these.
const WINDOW: Duration = Duration::from_secs(1);
/// A source has no clock if it is so many seconds further ahead than drift explains.
const AHEAD_S: f64 = 1.0;
/// The beginning waits no longer for that to be known.
const KNOWN_WITHIN: Duration = Duration::from_secs(3);
/// It has one if it has not run ahead for so long.
const SETTLES: Duration = Duration::from_millis(200);
/// Seconds that are held of a source without a clock, and at most of one that has one.
const HELD_S: f64 = 0.2;
const MOST_HELD_S: f64 = 6.0;

/// What to do for a frame.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    /// Take the next samples.
    GoOn,
    /// Drop so many pairs, put so many of silence before the rest, and take them then.
    Begin {
        /// Too old.
        skip: usize,
        /// Not old enough.
        pad: usize,
    },
    /// Take none.
    Silence,
}

/// See the module. It counts pairs of samples, and holds none.
#[derive(Debug, Default)]
pub struct Pace {
    rate: f64,
    may_wait: bool,
    has_no_clock: bool,
    has_ended: bool,
    arrived: u64,
    held: usize,
    /// When the first and the last samples came.
    span: Option<(Instant, Instant)>,
    gaps: VecDeque<Duration>,
    /// When sample 0 was made, in seconds, as this window and the one before it tell; and when this one began.
    origins: Option<([f64; 2], Instant)>,
    /// The origin when the source last ran ahead, and when that was.
    leapt: Option<(f64, Instant)>,
    /// The age that is held, and when the last frame was due; none while nothing flows.
    flow: Option<(f64, Instant)>,
    /// When the origins were last begun anew.
    resumed: Instant,
    drift: f64,
    change: f64,
}

fn seconds(at: Instant) -> f64 {
    at.as_micros() as f64 / 1e6
}

impl Pace {
    /// For a source of `rate` Hz, which may have no clock if it `may_wait`.
    pub fn new(rate: u32, may_wait: bool) -> Pace {
        Pace {
            rate: f64::from(rate),
            may_wait,
            ..Pace::default()
        }
    }

    /// So many pairs have come. Answers how many of the oldest are to be dropped.
    pub fn handle_arrival(&mut self, pairs: usize, at: Instant) -> usize {
        let (first, last) = self.span.unwrap_or((at, at));
        self.span = Some((first, at));
        if at.since(last) > SAME_PIECE {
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
                ([origin; 2], at)
            }
        });
        self.has_no_clock |= self.may_wait
            && seconds(first) - origin > AHEAD_S + MAX_CHANGE * at.since(first).as_secs_f64();
        if at.since(first) < KNOWN_WITHIN {
            self.leapt = self
                .leapt
                .filter(|(known, _)| known - origin < JUMP_S)
                .or(Some((origin, at)));
        }
        let stale = if self.has_no_clock {
            0
        } else {
            self.held.saturating_sub((MOST_HELD_S * self.rate) as usize)
        };
        self.held -= stale;
        stale
    }

    /// No more will come.
    pub fn handle_end(&mut self) {
        (self.has_ended, self.has_no_clock) = (true, true);
    }

    /// Whether enough is known of the source to begin.
    pub fn is_known(&self, now: Instant) -> bool {
        self.has_no_clock || self.leapt.is_some_and(|(_, at)| now.since(at) >= SETTLES)
    }

    /// Whether more is to be read.
    pub fn has_room(&self) -> bool {
        !self.has_no_clock || self.held().as_secs_f64() < HELD_S
    }

    /// How long that lasts which has come and was not taken.
    pub fn held(&self) -> Duration {
        Duration::from_secs_f64(self.held as f64 / self.rate)
    }

    /// Whether it flows, and fewer pairs than these are here.
    pub fn is_late(&self, needed: usize) -> bool {
        self.flow.is_some() && !self.has_ended && self.held < needed
    }

    /// The factor by which samples are to be used up faster than nominal.
    pub fn speed(&self) -> f64 {
        1.0 + self.change
    }

    /// A frame is `due`, for which so many pairs are `needed`.
    pub fn take(&mut self, needed: usize, due: Instant) -> Step {
        let flow = self
            .flow
            .take()
            .filter(|(_, last)| due.since(*last) < 2 * FRAME)
            .map(|(goal, _)| goal);
        let Some(([this, before], _)) = self.origins else {
            return Step::Silence;
        };
        let age =
            seconds(due) - this.min(before) - (self.arrived as f64 - self.held as f64) / self.rate;
        let jump = if due.since(self.resumed) < SETTLES {
            EARLY_JUMP_S
        } else {
            JUMP_S
        };
        let (goal, step) = match flow {
            Some(goal) if self.has_no_clock => (goal, Step::GoOn),
            None if self.has_no_clock && self.has_room() && !self.has_ended => {
                return Step::Silence;
            }
            None if self.has_no_clock => (age, Step::Begin { skip: 0, pad: 0 }),
            Some(goal) if (age - goal).abs() < jump => {
                self.steer(age - goal);
                (goal, Step::GoOn)
            }
            _ => {
                let goal = AGE_S.max(self.usual_gap().as_secs_f64() + BEYOND_GAP_S);
                let off = (age - goal) * self.rate;
                (
                    goal,
                    Step::Begin {
                        skip: off as usize,
                        pad: -off as usize,
                    },
                )
            }
        };
        let used = match step {
            Step::Begin { pad, .. } if pad >= needed => return Step::Silence,
            Step::Begin { skip, pad } => skip + needed - pad,
            _ => needed,
        };
        if used > self.held {
            // It has stalled, and may never make up for that.
            self.origins.take_if(|_| !self.has_no_clock);
            return Step::Silence;
        }
        self.held -= used;
        self.flow = Some((goal, due));
        step
    }

    fn steer(&mut self, error_s: f64) {
        self.drift = (self.drift + OMEGA * OMEGA * error_s * FRAME.as_secs_f64())
            .clamp(-MAX_CHANGE, MAX_CHANGE);
        self.change = (self.drift + 2.0 * OMEGA * error_s).clamp(-MAX_CHANGE, MAX_CHANGE);
    }

    /// The upper quartile: a stall is not the size of a piece.
    fn usual_gap(&self) -> Duration {
        let mut gaps = Vec::from(self.gaps.clone());
        gaps.sort_unstable();
        gaps.get(gaps.len().saturating_sub(1) * 3 / 4)
            .copied()
            .unwrap_or_default()
    }
}
