//! A bound on the error of the station clock.
//!
//! The filter's own variance assumes equal delays in both directions, which a queue breaks. This bound does not: the true offset lies
//! within half a round trip of each sample, whatever the path. It keeps the tightest such interval, moves it at the estimated skew, and
//! widens it as it ages, like NTP's root distance (RFC 5905).

use super::filter::{Estimate, Measurement};
use lanradio_wire::time::Instant;

/// How far two crystals' rates may change unnoticed while the clock coasts, in ppm. It allows for a computer that warms up under load.
const UNNOTICED_SKEW_PPM: f64 = 5.0;

/// An interval that contained the true offset at one moment.
#[derive(Clone, Copy, Debug)]
pub(super) struct ErrorBound {
    pub(super) at: Instant,
    /// The middle of the interval, in µs.
    pub(super) offset_us: f64,
    /// Half of its width, in µs.
    pub(super) radius_us: f64,
}

impl ErrorBound {
    /// Adopts the `newer` interval if it bounds the estimate more tightly, or shows that this one no longer holds.
    pub(super) fn handle_interval(&mut self, newer: ErrorBound, is_queued: bool, known: &Estimate) {
        let aged = self.aged(newer.at, known);
        let is_refuted =
            (newer.offset_us - aged.offset_us).abs() > newer.radius_us + aged.radius_us;
        let error_us = |bound: &ErrorBound| bound.max_error_us(known.offset_us, known, newer.at);
        if is_refuted || error_us(&newer) <= error_us(self) {
            *self = newer;
        } else if !is_queued {
            // The filter has kept up so far, so a later doubt about the skew applies only from here on.
            *self = aged;
        }
    }

    /// Moves the interval to a measurement from one direction. That follows the drift, but cannot narrow the interval: the direction may
    /// have had a queue as long as the error that was possible before.
    pub(super) fn handle_one_way(
        &mut self,
        measured: &Measurement,
        shortest_us: f64,
        known: &Estimate,
    ) {
        let aged = self.aged(measured.at, known);
        let moved_us = (measured.offset_us - aged.offset_us).abs();
        let unnoticed_us = aged.radius_us - self.radius_us;
        *self = ErrorBound {
            at: measured.at,
            offset_us: measured.offset_us,
            radius_us: self
                .radius_us
                .max(shortest_us / 2.0 + moved_us + unnoticed_us),
        };
    }

    /// The most that a clock with `offset_us` can be off at `now`, in µs.
    pub(super) fn max_error_us(&self, offset_us: f64, known: &Estimate, now: Instant) -> f64 {
        let aged = self.aged(now, known);
        (offset_us - aged.offset_us).abs() + aged.radius_us
    }

    fn aged(&self, now: Instant, known: &Estimate) -> ErrorBound {
        let age_s = now.micros_after(self.at) as f64 / 1e6;
        let widening_ppm = known.max_skew_error_ppm() + UNNOTICED_SKEW_PPM;
        ErrorBound {
            at: now,
            offset_us: self.offset_us + known.skew_ppm * age_s,
            radius_us: self.radius_us + widening_ppm * age_s.abs(),
        }
    }
}
