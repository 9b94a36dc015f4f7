//! Rate limit for background encoding: a fixed multiple of the elapsed time.

use std::time::Duration;

use lanradio_wire::FRAME;
use lanradio_wire::time::Instant;

/// Background encoding runs at this multiple of real time, which takes a tenth of a slow core.
const SPEED: u32 = 4;
/// Frames are granted in batches at this interval, because an encoder that wakes for a few frames finds its caches cold each time.
const BATCH_INTERVAL: Duration = Duration::from_millis(500);

/// Grants frames to the encoders that are not in a hurry.
#[derive(Default)]
pub(super) struct BackgroundPace {
    /// The time of the last grant.
    granted_at: Option<Instant>,
}

impl BackgroundPace {
    /// The number of frames that have become due since the last grant.
    pub(super) fn frames(&mut self, now: Instant) -> u64 {
        let elapsed = now.since(*self.granted_at.get_or_insert(now));
        if elapsed < BATCH_INTERVAL {
            return 0;
        }
        self.granted_at = Some(now);
        ((elapsed * SPEED).as_micros() / FRAME.as_micros()) as u64
    }
}
