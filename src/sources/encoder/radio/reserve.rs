//! The buffer of audio that bridges a radio's broken connection.

use lanradio_wire::FRAME;
use lanradio_wire::time::Instant;

/// The frames to buffer at the start and after each underrun: 4 s, enough to notice a stall and reconnect.
const RESERVE_FRAMES: u32 = 200;

/// Decides when frames are released. Without a refill after an outage, every small delay would be a gap.
#[derive(Default)]
pub(super) struct Reserve {
    gathered: u32,
    /// The earliest time at which the released frames can finish playing.
    lasts_until: Instant,
}

impl Reserve {
    /// Counts a frame. Returns true if it is to be released, with all that were held before it.
    pub(super) fn handle_frame(&mut self, now: Instant) -> bool {
        self.gathered += 1;
        let is_enough = now < self.lasts_until || self.gathered >= RESERVE_FRAMES;
        if is_enough {
            let frames = std::mem::take(&mut self.gathered);
            self.lasts_until = self.lasts_until.max(now) + FRAME * frames;
        }
        is_enough
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reserve_is_refilled_only_when_it_has_run_out() {
        let mut reserve = Reserve::default();
        let mut held_of = |slots: std::ops::Range<u32>| {
            slots
                .filter(|slot| !reserve.handle_frame(Instant::default() + FRAME * *slot))
                .count()
        };
        // Outages of 3 s and of 2 s, which the server does not make up for.
        let held = [0..1_000, 1_150..2_000, 2_100..3_000].map(&mut held_of);
        assert_eq!(held, [199, 0, 199]);
    }
}
