//! Schedule for saving a sound device's measured clock rate for the next run.

use std::time::Duration;

use super::link::Shared;
use crate::base::unsaved;
use crate::output::device::memory::DeviceMemory;
use crate::output::device::stream::OpenDevice;
use lanradio_wire::time::Instant;

/// A device's rate is saved again only if it has changed by this much, in ppm.
const MIN_CHANGE_PPM: f64 = 0.5;
/// The interval between checks for such a change.
const SAVE_EVERY: Duration = Duration::from_secs(60);

/// The store of clock rates, and the schedule for saving to it.
pub(super) struct RateSaver {
    pub(super) memory: DeviceMemory,
    /// The rate that was saved last.
    saved_ppm: f64,
    save_at: Instant,
}

impl RateSaver {
    pub(super) fn new() -> RateSaver {
        RateSaver {
            memory: DeviceMemory::of_user(),
            saved_ppm: f64::INFINITY,
            save_at: Instant::default(),
        }
    }

    /// Restarts the schedule for a newly opened device, which may differ from the previous one.
    pub(super) fn begin(&mut self, now: Instant) {
        self.saved_ppm = f64::INFINITY;
        self.save_at = now + SAVE_EVERY;
    }

    /// Saves the device's measured rate if that is due.
    pub(super) fn save_if_due(&mut self, device: &OpenDevice, shared: &Shared, now: Instant) {
        if now >= self.save_at {
            self.save_at = now + SAVE_EVERY;
            self.keep(Some(device), shared);
        }
    }

    pub(super) fn keep(&mut self, device: Option<&OpenDevice>, shared: &Shared) {
        let Some((device, learned)) = device.zip(shared.learned()) else {
            return;
        };
        if (self.saved_ppm - learned.slow_ppm).abs() < MIN_CHANGE_PPM {
            return;
        }
        self.saved_ppm = learned.slow_ppm;
        if let Err(error) = self.memory.keep(&device.name, device.rate, learned) {
            unsaved::CLOCK_RATE.handle_failure(error);
        }
    }
}
