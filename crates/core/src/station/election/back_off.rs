//! Exponential back-off for a node that had to step down, so that an unreliable leader is not elected again at once.

use std::time::Duration;

use lanradio_wire::time::Instant;

/// The back-off ends after this time without stepping down.
const CALM: Duration = Duration::from_secs(20);
/// The claim time doubles up to this factor: 5 s.
const MAX_FACTOR: u32 = 25;

/// The factor by which a node extends its claim time.
#[derive(Debug, Default)]
pub(in crate::station) struct BackOff {
    factor: u32,
    stepped_down_at: Option<Instant>,
}

impl BackOff {
    /// The current factor; 1 without a back-off.
    pub(in crate::station) fn factor(&self, now: Instant) -> u32 {
        let is_calm = self.stepped_down_at.is_none_or(|at| now.since(at) >= CALM);
        if is_calm { 1 } else { self.factor }
    }

    /// Doubles the factor.
    pub(in crate::station) fn handle_step_down(&mut self, now: Instant) {
        self.factor = (self.factor(now) * 2).min(MAX_FACTOR);
        self.stepped_down_at = Some(now);
    }
}
