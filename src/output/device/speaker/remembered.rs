//! Schedule for saving a sound device's measured clock rate for the next run.

use std::time::Duration;

use super::link::Shared;
use crate::output::device::memory::DeviceMemory;
use crate::output::device::stream::OpenDevice;
use lanradio_wire::time::Instant;

/// What is known of a device is written down when its rate has changed by this much, in ppm, and no more often than this.
const NEWS_PPM: f64 = 0.5;
const REMEMBER_EVERY: Duration = Duration::from_secs(60);

/// What is known of devices, on disk.
pub(super) struct Remembered {
    pub(super) memory: DeviceMemory,
    /// What was written last.
    kept_ppm: f64,
    look_at: Instant,
}

impl Remembered {
    pub(super) fn new() -> Remembered {
        Remembered {
            memory: DeviceMemory::of_user(),
            kept_ppm: f64::INFINITY,
            look_at: Instant::default(),
        }
    }

    /// A device is opened, maybe another one than before.
    pub(super) fn begin(&mut self, now: Instant) {
        (self.kept_ppm, self.look_at) = (f64::INFINITY, now + REMEMBER_EVERY);
    }

    /// Writes down what was learned of the device, now and then.
    pub(super) fn look(&mut self, device: &OpenDevice, shared: &Shared, now: Instant) {
        if now >= self.look_at {
            self.look_at = now + REMEMBER_EVERY;
            self.keep(Some(device), shared);
        }
    }

    pub(super) fn keep(&mut self, device: Option<&OpenDevice>, shared: &Shared) {
        let Some((device, learned)) = device.zip(shared.learned()) else {
            return;
        };
        if (self.kept_ppm - learned.slow_ppm).abs() < NEWS_PPM {
            return;
        }
        self.kept_ppm = learned.slow_ppm;
        if let Err(error) = self.memory.keep(&device.name, device.rate, learned) {
            // It is learned anew the next time; nobody has to do anything about it.
            tracing::debug!(%error, "not remembered");
        }
    }
}
