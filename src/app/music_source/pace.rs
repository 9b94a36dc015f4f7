//! How much is encoded in a turn when there is no hurry? A fixed multiple of the time that has passed.

use crate::time::Instant;
use crate::wire::FRAME;

/// So much faster than it plays music is encoded: that takes a tenth of a slow core.
const EASY_PACE: u32 = 10;

/// See the module.
#[derive(Default)]
pub(super) struct EasyPace {
    /// Until when frames were granted.
    granted_at: Option<Instant>,
}

impl EasyPace {
    /// How many frames have become due since the last ones.
    pub(super) fn frames(&mut self, now: Instant) -> u64 {
        let since = *self.granted_at.get_or_insert(now);
        let frames = (now.since(since) * EASY_PACE).as_micros() / FRAME.as_micros();
        if frames > 0 {
            self.granted_at = Some(now);
        }
        frames as u64
    }
}
