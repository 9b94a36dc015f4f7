//! The skew of a device: how far its rate is from the nominal one.

/// The standard deviation of an unknown device's skew, and the least that is assumed for a known one. In a minute, a crystal changes by 5
/// ppm and a sound server's timer by 50.
pub(super) const FIRST_SKEW_PPM: f64 = 60.0;
const KNOWN_SKEW_PPM: f64 = 10.0;
/// The largest plausible deviation from the nominal rate.
pub const MAX_SKEW_PPM: f64 = 1_000.0;

/// An estimate of a device's skew, which carries over to the next run.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Learned {
    /// How much slower than nominal it is, in ppm.
    pub slow_ppm: f64,
    /// The standard deviation of `slow_ppm`.
    pub sigma_ppm: f64,
}

impl Learned {
    /// The estimate as a prior for a new stream, with more uncertainty.
    pub(super) fn as_prior(self) -> Learned {
        Learned {
            slow_ppm: clamped(self.slow_ppm),
            sigma_ppm: (2.0 * self.sigma_ppm).clamp(KNOWN_SKEW_PPM, FIRST_SKEW_PPM),
        }
    }

    /// The estimate with a standard deviation of at least `sigma_ppm`.
    pub fn at_least(self, sigma_ppm: f64) -> Learned {
        Learned {
            sigma_ppm: self.sigma_ppm.max(sigma_ppm),
            ..self
        }
    }
}

/// The nearest plausible skew.
pub(super) fn clamped(ppm: f64) -> f64 {
    ppm.clamp(-MAX_SKEW_PPM, MAX_SKEW_PPM)
}
