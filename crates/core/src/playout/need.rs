//! The measurements behind the advised buffer: how long a room has had to wait for its frames in the last ten minutes.
//!
//! The wait does not depend much on the buffer in use. A frame that is in time still shows how late it was, and a frame that was lost
//! shows when it could have been repaired: one round trip after the next frame revealed the loss.

use std::collections::VecDeque;
use std::time::Duration;

use lanradio_wire::time::Instant;
use lanradio_wire::{FRAME, FrameIndex};

/// The output latency of a typical device with the long period. A device takes that much of a buffer before the network gets more than
/// its least share.
pub const USUAL_LATENCY: Duration = Duration::from_millis(200);
/// How many whole minutes a [`Peak`] remembers, besides the current one.
const MINUTES: u64 = 10;
/// The least time that is assumed for a repair: the wait for reordering, and a round trip.
const LEAST_REPAIR_TIME: Duration = FRAME;
/// An advised buffer is rounded up to a multiple of this, so that it rarely changes.
const STEP_MS: u64 = 50;
/// Below `SHORT_BUFFER_MS` the user wants little delay, so the steps are finer.
const SHORT_BUFFER_MS: u64 = 150;
const SHORT_STEP_MS: u64 = 10;

/// Rounds a buffer up to the milliseconds that a user is advised to type.
pub fn advised_ms(buffer: Duration) -> u64 {
    let ms = buffer.as_millis() as u64;
    ms.next_multiple_of(match ms {
        ..SHORT_BUFFER_MS => SHORT_STEP_MS,
        _ => STEP_MS,
    })
}

/// The greatest of the durations that were recorded in the last ten minutes.
#[derive(Debug, Default)]
pub struct Peak {
    /// The number of each minute with its greatest duration, oldest first.
    minutes: VecDeque<(u64, Duration)>,
}

impl Peak {
    /// Records a duration.
    pub fn record(&mut self, value: Duration, now: Instant) {
        let now = minute(now);
        match self.minutes.back_mut() {
            Some((last, most)) if *last >= now => *most = value.max(*most),
            _ => {
                self.minutes.retain(|(then, _)| then + MINUTES >= now);
                self.minutes.push_back((now, value));
            }
        }
    }

    /// The greatest duration; `None` if none was recorded.
    pub fn get(&self, now: Instant) -> Option<Duration> {
        let minutes = self.minutes.iter();
        let recent = minutes.filter(|(then, _)| then + MINUTES >= minute(now));
        recent.map(|(_, most)| *most).max()
    }
}

fn minute(at: Instant) -> u64 {
    at.as_micros() / 60_000_000
}

/// The longest time from a frame's due time until a room had the frame, or could have had it.
#[derive(Debug, Default)]
pub(super) struct Waits {
    longest: Peak,
    /// The highest index so far; `None` while frames may be missing through no fault of the network.
    newest: Option<FrameIndex>,
    /// How long the packet that revealed the last loss lay in its socket. With a short buffer, it would have been read at once.
    unread: Duration,
}

impl Waits {
    /// Starts afresh with the next frame, because the frames before it were not expected.
    pub(super) fn handle_break(&mut self) {
        self.newest = None;
    }

    /// Records a frame whose arrival says nothing about the network.
    pub(super) fn handle_untimed(&mut self, index: FrameIndex) {
        self.newest = self.newest.max(Some(index));
    }

    /// Records a frame from the network, which is read at `now`. Only a new highest index counts, and the frames that it skips.
    pub(super) fn handle_frame(
        &mut self,
        index: FrameIndex,
        due: Instant,
        arrived: Instant,
        now: Instant,
    ) {
        let before = self.newest;
        self.handle_untimed(index);
        let Some(before) = before.filter(|before| *before < index) else {
            return;
        };
        let skipped = u32::try_from(index.since(before) - 1).unwrap_or(u32::MAX);
        let mut wait = arrived.since(due);
        if skipped > 0 {
            wait += FRAME * skipped + LEAST_REPAIR_TIME;
            self.unread = now.since(arrived);
        }
        self.longest.record(wait, now);
    }

    /// Records the repair of a missing frame.
    pub(super) fn handle_repair(&mut self, due: Instant, arrived: Instant) {
        let wait = arrived.since(due).saturating_sub(self.unread);
        self.longest.record(wait, arrived);
    }

    /// Records that a frame was not repaired within `wait`, although others were.
    pub(super) fn handle_hole(&mut self, wait: Duration, now: Instant) {
        self.longest.record(wait + LEAST_REPAIR_TIME, now);
    }

    /// The wait that the network needs: the longest one, and a quarter more because the next ten minutes may be worse.
    pub(super) fn needed(&self, now: Instant) -> Option<Duration> {
        Some(self.longest.get(now)? * 5 / 4)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: Duration = Duration::from_millis(1);

    #[test]
    fn peak_is_remembered_for_ten_minutes_in_bounded_memory() {
        let at = |seconds: u64| Instant::from_micros(seconds * 1_000_000);
        let mut peak = Peak::default();
        assert_eq!(peak.get(at(0)), None);
        peak.record(90 * MS, at(59));
        for second in 59..2_000 {
            peak.record(2 * MS, at(second));
            let expected = if second < 660 { 90 * MS } else { 2 * MS };
            assert_eq!(peak.get(at(second)), Some(expected), "{second}");
            assert!(peak.minutes.len() <= 11);
        }
        assert_eq!(peak.get(at(2_660)), None);
    }

    #[test]
    fn short_buffers_are_advised_in_finer_steps() {
        let advised = [20, 21, 149, 150, 151, 5_000].map(|ms| advised_ms(ms * MS));
        assert_eq!(advised, [20, 30, 150, 150, 200, 5_000]);
    }
}
