//! Line fit through a device's timestamps and callback times.
//!
//! Two lines share one slope: one runs through the timestamps, and one through the earliest callbacks. The fit is iteratively reweighted
//! least squares, in which outliers get almost no weight (Geman and McClure, "Bayesian Image Analysis", 1985). That needs a good first
//! guess. Each fit starts from the previous one, and the first fits from the median of the pairwise slopes (the Theil-Sen estimator).

use std::collections::VecDeque;

use super::{Learned, clamped, median};

/// Only this many of the latest windows determine the position, because an error in the slope grows with a window's age.
const POSITION_WINDOWS: usize = 30;
/// Once the windows span this long, each fit starts from the previous one.
const TRACKED_SPAN_S: f64 = 12.0;
/// The distances from the line beyond which a timestamp or a callback time is an outlier.
const STAMP_OUTLIER_US: f64 = 500.0;
const CALLED_OUTLIER_US: f64 = 1_000.0;
/// The rounds of reweighting in one fit.
const ROUNDS: u32 = 3;
/// The least standard deviation of the earliest callbacks, and the factor from a median absolute deviation to a standard deviation.
const MIN_CALLED_SIGMA_US: f64 = 200.0;
const SIGMA_PER_MAD: f64 = 1.4826;
/// A callback that runs more than this before the line is a whole period early.
const EARLY_US: f64 = 5_000.0;

/// One second of callbacks. Instants are in µs since the origin, less the nominal duration of the frames before them.
#[derive(Clone, Copy, Debug)]
pub(super) struct Window {
    /// Its middle, in seconds of frames.
    pub(super) at_s: f64,
    /// The earliest callback.
    pub(super) called_us: f64,
    /// The median timestamp, and its standard deviation.
    pub(super) stamp_us: f64,
    pub(super) stamp_sigma_us: f64,
}

/// The fitted lines. Instants are as in a [`Window`].
#[derive(Clone, Copy, Debug)]
pub(super) struct Line {
    pub(super) at_s: f64,
    pub(super) leaves_us: f64,
    /// The time of the earliest callbacks at `at_s`.
    pub(super) called_us: f64,
    /// The slope.
    pub(super) skew: Learned,
}

impl Line {
    /// Fits the windows, with `before` as the first guess and `known` as the prior for the skew. The slope is estimated once the
    /// windows span `min_span_s`.
    pub(super) fn through(
        windows: &VecDeque<Window>,
        before: Line,
        known: Learned,
        min_span_s: f64,
    ) -> Line {
        let (Some(first), Some(last)) = (windows.front(), windows.back()) else {
            return before;
        };
        let span_s = last.at_s - first.at_s;
        let is_long = span_s >= min_span_s;
        let mut line = if is_long && span_s < TRACKED_SPAN_S {
            Line::first_guess(windows, first, span_s)
        } else {
            before
        };
        line = line.at(last.at_s);
        let called = windows.iter().map(|window| line.off_us(window).1.abs());
        let called_sigma_us = (SIGMA_PER_MAD * median(called)).max(MIN_CALLED_SIGMA_US);
        let first_stamp = windows.len().saturating_sub(POSITION_WINDOWS);
        let known_weight = known.sigma_ppm.powi(-2);
        for _ in 0..ROUNDS {
            // If the steady timestamps are all far from the line, then the line is wrong, and they are not outliers.
            let stamps = windows.iter().skip(first_stamp);
            let stamps =
                stamps.map(|window| (line.off_us(window).0.abs(), window.stamp_sigma_us.powi(-2)));
            let outlier_us = weighted_median(stamps).max(STAMP_OUTLIER_US);
            let mut stamps = Moments::default();
            let mut called = Moments::default();
            for (n, window) in windows.iter().enumerate() {
                let after_s = window.at_s - line.at_s;
                let (stamp_us, called_us) = line.off_us(window);
                if n >= first_stamp {
                    let weight = weight(stamp_us, window.stamp_sigma_us, outlier_us);
                    stamps.add(after_s, stamp_us, weight);
                }
                let weight = weight(called_us, called_sigma_us, CALLED_OUTLIER_US);
                called.add(after_s, called_us, weight);
            }
            let mut correction_ppm = 0.0;
            if is_long {
                let known_product = known_weight * (known.slow_ppm - line.skew.slow_ppm);
                let square = stamps.square() + called.square() + known_weight;
                correction_ppm =
                    (stamps.cross_product() + called.cross_product() + known_product) / square;
            }
            line.skew.slow_ppm = clamped(line.skew.slow_ppm + correction_ppm);
            line.leaves_us += stamps.at_us(correction_ppm);
            line.called_us += called.at_us(correction_ppm);
        }
        line.skew.sigma_ppm = if is_long {
            let measured_weight = (MIN_CALLED_SIGMA_US / span_s).powi(-2);
            (known_weight + measured_weight).sqrt().recip()
        } else {
            known.sigma_ppm
        };
        line
    }

    /// A first guess while the slope is unknown. It runs through the anchor, with the slope of the earliest callbacks.
    fn first_guess(windows: &VecDeque<Window>, first: &Window, span_s: f64) -> Line {
        let slow_ppm = slope_ppm(windows, span_s / 2.0);
        let called = windows
            .iter()
            .map(|window| window.called_us - slow_ppm * (window.at_s - first.at_s));
        Line {
            at_s: first.at_s,
            leaves_us: first.stamp_us,
            called_us: median(called),
            skew: Learned {
                slow_ppm,
                sigma_ppm: f64::INFINITY,
            },
        }
    }

    /// The same line, with its reference point at `at_s`.
    pub(super) fn at(self, at_s: f64) -> Line {
        let drifted_us = self.drifted_us(at_s);
        Line {
            at_s,
            leaves_us: self.leaves_us + drifted_us,
            called_us: self.called_us + drifted_us,
            ..self
        }
    }

    /// The drift between the reference point and `at_s`.
    pub(super) fn drifted_us(&self, at_s: f64) -> f64 {
        (at_s - self.at_s) * self.skew.slow_ppm
    }

    /// The residuals of a window's timestamp and of its earliest callback.
    pub(super) fn off_us(&self, window: &Window) -> (f64, f64) {
        let drifted_us = self.drifted_us(window.at_s);
        (
            window.stamp_us - self.leaves_us - drifted_us,
            window.called_us - self.called_us - drifted_us,
        )
    }
}

/// Shifts a callback's time by whole periods, to the period that starts [`EARLY_US`] before `expected_us`, or half a period before it.
pub(super) fn in_period(called_us: f64, expected_us: f64, period_us: f64) -> f64 {
    if period_us <= 0.0 {
        return called_us;
    }
    let periods = ((called_us - expected_us + EARLY_US.min(period_us / 2.0)) / period_us).floor();
    called_us - periods * period_us
}

/// The median slope between the earliest callbacks of windows that are at least `apart_s` apart.
fn slope_ppm(windows: &VecDeque<Window>, apart_s: f64) -> f64 {
    let slopes = windows.iter().enumerate().flat_map(|(n, later)| {
        let before = windows.iter().take(n);
        let before = before.take_while(move |before| later.at_s - before.at_s >= apart_s);
        before.map(move |before| (later.called_us - before.called_us) / (later.at_s - before.at_s))
    });
    clamped(median(slopes))
}

/// The weighted median of pairs of value and weight; 0 if there are none.
fn weighted_median(values: impl Iterator<Item = (f64, f64)>) -> f64 {
    let mut values: Vec<(f64, f64)> = values.collect();
    values.sort_by(|a, b| a.0.total_cmp(&b.0));
    let half = values.iter().map(|(_, weight)| weight).sum::<f64>() / 2.0;
    let mut below = 0.0;
    let reached = values.iter().find(|(_, weight)| {
        below += weight;
        below >= half
    });
    reached.map_or(0.0, |(value, _)| *value)
}

/// The Geman-McClure weight of a point with the residual `off_us`. It falls steeply beyond `outlier_us`.
fn weight(off_us: f64, sigma_us: f64, outlier_us: f64) -> f64 {
    let far = 1.0 + (off_us / outlier_us).powi(2);
    (sigma_us * far).powi(-2)
}

/// The weighted sums for a linear regression.
#[derive(Clone, Copy, Debug, Default)]
struct Moments {
    weight: f64,
    s: f64,
    us: f64,
    s_s: f64,
    s_us: f64,
}

impl Moments {
    fn add(&mut self, after_s: f64, us: f64, weight: f64) {
        self.weight += weight;
        self.s += weight * after_s;
        self.us += weight * us;
        self.s_s += weight * after_s * after_s;
        self.s_us += weight * after_s * us;
    }

    /// The sum of squares of the times, about their mean.
    fn square(&self) -> f64 {
        self.s_s - self.s * self.s / self.weight
    }

    /// The sum of products of times and values, about their means.
    fn cross_product(&self) -> f64 {
        self.s_us - self.s * self.us / self.weight
    }

    /// The intercept of the best line with this slope.
    fn at_us(&self, slope: f64) -> f64 {
        (self.us - slope * self.s) / self.weight
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn callback_that_is_on_time_stays_in_its_period_however_short_that_is() {
        for period_us in [2_500.0, 5_000.0, 20_000.0] {
            for off_us in [-1_000.0, 0.0, 1_000.0] {
                assert_eq!(in_period(off_us, 0.0, period_us), off_us);
                assert_eq!(in_period(off_us + period_us, 0.0, period_us), off_us);
            }
        }
    }
}
