//! Rate limit for background encoding: a fixed multiple of the elapsed time.

use std::time::Duration;

use lanradio_wire::FRAME;
use lanradio_wire::time::Instant;

/// So much faster than it plays music is encoded: that takes a tenth of a slow core.
const EASY_PACE: u32 = 4;
/// Frames are granted this seldom: an encoder that wakes for a few of them finds its caches cold each time.
const BATCH: Duration = Duration::from_millis(500);

/// See the module.
#[derive(Default)]
pub(super) struct EasyPace {
    /// Until when frames were granted.
    granted_at: Option<Instant>,
}

impl EasyPace {
    /// How many frames have become due since the last ones.
    pub(super) fn frames(&mut self, now: Instant) -> u64 {
        let passed = now.since(*self.granted_at.get_or_insert(now));
        if passed < BATCH {
            return 0;
        }
        self.granted_at = Some(now);
        ((passed * EASY_PACE).as_micros() / FRAME.as_micros()) as u64
    }
}
