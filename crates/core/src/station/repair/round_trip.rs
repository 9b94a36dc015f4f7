//! The retransmission timeout (RTO) of repair requests.

use std::time::Duration;

/// The RTO until the round-trip time has been measured.
const INITIAL_RTO: Duration = Duration::from_millis(30);
/// The lower bound of the RTO. It allows for the 3 ms for which a holder collects requests before it answers.
pub(super) const MIN_RTO: Duration = Duration::from_millis(10);
/// The upper bound of the RTO.
pub(super) const MAX_RTO: Duration = Duration::from_millis(200);

/// The round-trip time estimator of RFC 6298. The first answer to a repeated request gives no sample (Karn's algorithm). If the request was
/// repeated too soon, however, a second answer follows, and that one does.
#[derive(Debug, Default)]
pub(super) struct RoundTrip {
    smoothed_us: Option<u64>,
    variation_us: u64,
    backed_off: Duration,
}

impl RoundTrip {
    pub(super) fn handle_sample(&mut self, sample: Duration) {
        // Cap the sample, so that one answer that was delayed, or replayed much later, does not cost the next frames their retries.
        let limit = self.retransmission_timeout() * if self.is_known() { 2 } else { 1 };
        let sample_us = sample.min(limit).as_micros() as u64;
        match self.smoothed_us {
            None => {
                self.smoothed_us = Some(sample_us);
                self.variation_us = sample_us / 2;
            }
            Some(smoothed_us) => {
                let error_us = smoothed_us.abs_diff(sample_us);
                self.variation_us = (self.variation_us * 3 + error_us) / 4;
                self.smoothed_us = Some((smoothed_us * 7 + sample_us) / 8);
            }
        }
    }

    pub(super) fn is_known(&self) -> bool {
        self.smoothed_us.is_some()
    }

    /// Resets the back-off.
    pub(super) fn handle_answer(&mut self) {
        self.backed_off = Duration::ZERO;
    }

    /// Lengthens the timeout by a quarter. This is called for each request, until one is answered.
    pub(super) fn back_off(&mut self) {
        let more = self.retransmission_timeout() / 4;
        self.backed_off = (self.backed_off + more).min(MAX_RTO);
    }

    pub(super) fn retransmission_timeout(&self) -> Duration {
        let measured = match self.smoothed_us {
            None => INITIAL_RTO,
            Some(smoothed_us) => Duration::from_micros(smoothed_us + 2 * self.variation_us),
        };
        (measured + self.backed_off).clamp(MIN_RTO, MAX_RTO)
    }
}
