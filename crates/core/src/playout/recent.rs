//! Counters over the last ten seconds, because totals do not show which listener is degraded now.

use std::collections::VecDeque;
use std::time::Duration;

use super::statistics::Statistics;
use lanradio_wire::report::Lately;
use lanradio_wire::time::Instant;

/// The length of the window: 500 frames, so that one frame is 0.2 %.
pub const WINDOW: Duration = Duration::from_secs(10);
/// The minimum interval between snapshots, so that there are at most 22 of them.
const SNAPSHOT_INTERVAL: Duration = Duration::from_millis(500);

/// Snapshots of the totals over the last ten seconds.
#[derive(Debug, Default)]
pub struct Recent {
    /// Oldest first; the first one is where the window begins.
    snapshots: VecDeque<(Instant, Counts)>,
}

#[derive(Clone, Copy, Debug, Default)]
struct Counts {
    received: u64,
    missed: u64,
    concealed: u64,
    late: u64,
    underruns: u64,
}

impl Recent {
    /// Begins the window anew, so that nothing before `now` counts.
    pub fn restart(&mut self, statistics: &Statistics, now: Instant) {
        self.snapshots = VecDeque::from([(now, Counts::of(statistics))]);
    }

    /// Returns the counts since the last snapshot that is at least ten seconds old, or since the start if there is none. Call it about once
    /// a second. Time that goes backwards is ignored.
    pub fn update(&mut self, statistics: &Statistics, now: Instant) -> Lately {
        let counts = Counts::of(statistics);
        // Counting began at zero.
        let begin = self
            .snapshots
            .front()
            .map_or((now, Counts::default()), |snapshots| *snapshots);
        if self.snapshots.is_empty() {
            self.snapshots.push_back(begin);
        }
        let is_apart = |(at, _): &(Instant, Counts)| now.since(*at) >= SNAPSHOT_INTERVAL;
        if self.snapshots.back().is_some_and(is_apart) {
            self.snapshots.push_back((now, counts));
        }
        while let Some((next, _)) = self.snapshots.get(1)
            && now.since(*next) >= WINDOW
        {
            self.snapshots.pop_front();
        }
        let then = self
            .snapshots
            .front()
            .map_or(begin.1, |(_, counts)| *counts);
        counts.since(&then)
    }
}

impl Counts {
    fn of(statistics: &Statistics) -> Counts {
        Counts {
            received: statistics.received,
            missed: statistics.loss_bursts.frames(),
            concealed: statistics.concealed,
            late: statistics.late,
            underruns: statistics.underruns + statistics.cuts,
        }
    }

    fn since(&self, then: &Counts) -> Lately {
        let of = |count: fn(&Counts) -> u64| {
            u32::try_from(count(self).saturating_sub(count(then))).unwrap_or(u32::MAX)
        };
        Lately {
            frames: of(|counts| counts.received + counts.concealed),
            missed: of(|counts| counts.missed),
            concealed: of(|counts| counts.concealed),
            late: of(|counts| counts.late),
            underruns: of(|counts| counts.underruns),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::playout::histogram::LossBursts;

    fn at_ms(ms: u64) -> Instant {
        Instant::from_micros(77_000_000 + ms * 1_000)
    }

    /// The totals after `ms` of a stream that loses 2 of each second's 50 frames, with `concealed` frames concealed in total.
    fn totals(ms: u64, concealed: u64) -> Statistics {
        let mut loss_bursts = LossBursts::default();
        loss_bursts.handle_frame(true);
        for _ in 0..ms / 1_000 * 2 {
            loss_bursts.handle_frame(false);
        }
        Statistics {
            loss_bursts,
            received: ms / 20 - concealed,
            concealed,
            late: concealed,
            underruns: concealed,
            ..Statistics::default()
        }
    }

    #[test]
    fn update_covers_the_last_ten_seconds_or_the_time_since_the_start() {
        let mut recent = Recent::default();
        recent.update(&Statistics::default(), at_ms(0));
        for second in 1..=60 {
            let ms = second * 1_000;
            // Seven frames are concealed in second 20.
            let concealed = if second >= 20 { 7 } else { 0 };
            let lately = recent.update(&totals(ms, concealed), at_ms(ms));
            let seconds = second.min(10) as u32;
            assert_eq!((lately.frames, lately.missed), (seconds * 50, seconds * 2));
            let heard = if (20..30).contains(&second) { 7 } else { 0 };
            let reported = (lately.concealed, lately.late, lately.underruns);
            assert_eq!(reported, (heard, heard, heard), "{second}");
            assert!(recent.snapshots.len() <= 11);
        }
    }

    #[test]
    fn first_update_reports_everything_counted_so_far() {
        let lately = Recent::default().update(&totals(2_000, 3), at_ms(2_000));
        assert_eq!((lately.frames, lately.concealed), (100, 3));
    }

    #[test]
    fn frequent_updates_cover_the_same_window_in_bounded_memory() {
        let mut recent = Recent::default();
        for ms in (0..60_000).step_by(20) {
            let lately = recent.update(&totals(ms, 0), at_ms(ms));
            assert!(recent.snapshots.len() <= 22, "{}", recent.snapshots.len());
            if ms > 11_000 {
                assert!((500..=525).contains(&lately.frames), "{lately:?}");
            }
        }
    }

    #[test]
    fn update_after_a_suspension_reports_only_new_frames() {
        let mut recent = Recent::default();
        for second in 0..20 {
            let _ = recent.update(&totals(second * 1_000, 0), at_ms(second * 1_000));
        }
        let asleep = 3_600_000;
        let lately = recent.update(&totals(19_000, 0), at_ms(asleep));
        assert_eq!(lately.frames, 0, "nothing was played meanwhile");
        let lately = recent.update(&totals(20_000, 0), at_ms(asleep + 1_000));
        assert_eq!(lately.frames, 50);
    }

    #[test]
    fn counters_and_time_that_go_back_do_no_harm() {
        let mut recent = Recent::default();
        recent.update(&totals(5_000, 5), at_ms(5_000));
        recent.update(&totals(6_000, 5), at_ms(6_000));
        let lately = recent.update(&Statistics::default(), at_ms(0));
        assert_eq!(lately, Lately::default());
    }
}
