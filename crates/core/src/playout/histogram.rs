//! Fixed-size histograms of loss bursts (by length) and repair latencies (logarithmic).

use std::time::Duration;

use lanradio_wire::report::BURST_CLASSES;

/// The labels of the buckets of [`LossBursts`], in consecutive frames.
pub const BURST_BUCKETS: [&str; BURST_CLASSES] = ["1", "2", "3-4", "5-8", "9-16", "17-32", "33+"];

/// Histogram of consecutive frames that the network lost, before repair. A frame counts as lost if it had not arrived in the stream when it
/// was decided, whether it was then repaired or concealed.
///
/// A burst is counted when it ends, which is when a frame arrives in the stream. Counting starts at the first such frame, because the
/// network did not lose the frames from before the listener tuned in.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LossBursts {
    counts: [u64; BURST_CLASSES],
    longest: u64,
    frames: u64,
    /// The length of the current burst; `None` until a frame has arrived in the stream.
    open: Option<u64>,
}

impl LossBursts {
    /// Records the next decided frame. `came` is true if it arrived in the stream.
    pub fn handle_frame(&mut self, came: bool) {
        if came {
            let length = self.open.replace(0).unwrap_or(0);
            if length > 0 {
                self.counts[bucket_of_burst(length)] += 1;
                self.longest = self.longest.max(length);
            }
        } else if let Some(open) = &mut self.open {
            *open += 1;
            self.frames += 1;
        }
    }

    /// Restarts burst detection when the listener tunes in, because the next frame does not follow the last one.
    pub const fn handle_tuned_in(&mut self) {
        self.open = None;
    }

    /// How many bursts of each length there were, with the name of the bucket.
    pub fn buckets(&self) -> impl Iterator<Item = (&'static str, u64)> {
        BURST_BUCKETS.into_iter().zip(self.counts)
    }

    /// How many bursts of each length there were, in the order of [`BURST_BUCKETS`].
    pub const fn counts(&self) -> [u64; BURST_CLASSES] {
        self.counts
    }

    /// The total of lost frames, including those of the current burst.
    pub const fn frames(&self) -> u64 {
        self.frames
    }

    /// The length of the longest burst, in frames; 0 if there was none.
    pub const fn longest(&self) -> u64 {
        self.longest
    }

    /// Adds another player's counts. Its current burst is not carried over.
    pub fn add(&mut self, other: &LossBursts) {
        for (count, more) in self.counts.iter_mut().zip(other.counts) {
            *count += more;
        }
        self.longest = self.longest.max(other.longest);
        self.frames += other.frames;
    }
}

/// The bucket for lengths 1, 2, 3 to 4, 5 to 8 and so on: the bit length of `length - 1`.
fn bucket_of_burst(length: u64) -> usize {
    let bits = u64::BITS - length.saturating_sub(1).leading_zeros();
    (bits as usize).min(BURST_BUCKETS.len() - 1)
}

/// Buckets per doubling of the latency. With 16, a bucket's midpoint is within 1/32 of every value in it.
const STEPS: u64 = 16;
/// Latencies of 2²⁴ µs (16.8 s, three of the longest buffers) and more share the last bucket.
const MAX_BITS: u32 = 24;
/// One bucket per microsecond for the shortest latencies, then [`STEPS`] per doubling: 2.6 KiB in all.
const LATENCY_BUCKETS: usize = (STEPS * (MAX_BITS as u64 - STEPS.ilog2() as u64 + 1)) as usize;

/// How long repairs took: from the first NACK for a frame to its repair.
///
/// Samples are counted in buckets, so memory is constant, and nothing is allocated before the first one. The error of a quantile is at most
/// 3.2 %.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RepairLatency {
    /// Empty, or [`LATENCY_BUCKETS`] long.
    counts: Vec<u64>,
    total: u64,
}

impl RepairLatency {
    /// Records the time from the first request for a frame to its repair.
    pub fn record(&mut self, latency: Duration) {
        let us = u64::try_from(latency.as_micros()).unwrap_or(u64::MAX);
        self.counts.resize(LATENCY_BUCKETS, 0);
        self.counts[bucket_of_latency(us)] += 1;
        self.total += 1;
    }

    /// The number of recorded repairs.
    pub const fn count(&self) -> u64 {
        self.total
    }

    /// The `q` quantile (0 to 1) by nearest rank, so 0 gives the shortest latency and 1 the longest; `None` without samples.
    pub fn quantile(&self, q: f64) -> Option<Duration> {
        let rank = (q.clamp(0.0, 1.0) * self.total as f64).ceil() as u64;
        let mut left = rank.clamp(1, self.total.max(1));
        let at = self.counts.iter().position(|count| {
            let is_here = left <= *count;
            left = left.saturating_sub(*count);
            is_here
        });
        at.map(middle_of_bucket).map(Duration::from_micros)
    }

    /// Adds another histogram's samples.
    pub fn add(&mut self, other: &RepairLatency) {
        if other.total > 0 {
            self.counts.resize(LATENCY_BUCKETS, 0);
        }
        for (count, more) in self.counts.iter_mut().zip(&other.counts) {
            *count += more;
        }
        self.total += other.total;
    }
}

/// Below [`STEPS`] µs, each value has its own bucket. Above, the exponent and the bits after the leading one select the bucket.
fn bucket_of_latency(us: u64) -> usize {
    let us = us.min((1 << MAX_BITS) - 1);
    let doubling = us
        .checked_ilog2()
        .unwrap_or(0)
        .saturating_sub(STEPS.ilog2());
    (u64::from(doubling) * STEPS + (us >> doubling)) as usize
}

fn middle_of_bucket(at: usize) -> u64 {
    let at = at as u64;
    let doubling = (at / STEPS).saturating_sub(1);
    let first = (at - doubling * STEPS) << doubling;
    first + ((1 << doubling) - 1) / 2
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn bursts(lengths: &[u64]) -> LossBursts {
        let mut bursts = LossBursts::default();
        bursts.handle_frame(true);
        for length in lengths {
            for _ in 0..*length {
                bursts.handle_frame(false);
            }
            bursts.handle_frame(true);
        }
        bursts
    }

    fn counts(bursts: &LossBursts) -> Vec<u64> {
        bursts.buckets().map(|(_, count)| count).collect()
    }

    #[test]
    fn bursts_are_in_the_bucket_that_names_their_length() {
        let table = [
            (1, "1"),
            (2, "2"),
            (3, "3-4"),
            (4, "3-4"),
            (5, "5-8"),
            (8, "5-8"),
            (9, "9-16"),
            (16, "9-16"),
            (17, "17-32"),
            (32, "17-32"),
            (33, "33+"),
            (180_000, "33+"),
        ];
        for (length, name) in table {
            let bursts = bursts(&[length]);
            let found: Vec<_> = bursts.buckets().filter(|(_, count)| *count > 0).collect();
            assert_eq!(found, [(name, 1)], "{length}");
            assert_eq!(bursts.longest(), length);
        }
        assert_eq!(bucket_of_burst(u64::MAX), BURST_BUCKETS.len() - 1);
    }

    #[test]
    fn a_burst_is_counted_when_the_stream_is_heard_again() {
        let mut bursts = LossBursts::default();
        for came in [true, false, false] {
            bursts.handle_frame(came);
        }
        assert_eq!((counts(&bursts)[1], bursts.longest()), (0, 0));
        assert_eq!(bursts.frames(), 2);
        for came in [true, true] {
            bursts.handle_frame(came);
        }
        assert_eq!(counts(&bursts), [0, 1, 0, 0, 0, 0, 0]);
        assert_eq!(bursts.longest(), 2);
    }

    #[test]
    fn adding_bursts_does_not_take_over_an_open_burst() {
        let mut one = bursts(&[1, 1, 40]);
        one.handle_frame(false);
        let mut sum = bursts(&[2, 7]);
        sum.handle_frame(false);
        sum.add(&one);
        assert_eq!(counts(&sum), [2, 1, 0, 1, 0, 0, 1]);
        assert_eq!((sum.longest(), sum.frames()), (40, 10 + 43));
        sum.handle_frame(true);
        assert_eq!(counts(&sum), [3, 1, 0, 1, 0, 0, 1]);
    }

    #[test]
    fn frames_before_tuning_in_are_not_a_burst() {
        let mut bursts = LossBursts::default();
        let decides = |bursts: &mut LossBursts, frames: &[bool]| {
            frames.iter().for_each(|came| bursts.handle_frame(*came));
            (counts(bursts).iter().sum::<u64>(), bursts.frames())
        };
        assert_eq!(decides(&mut bursts, &[false, false, true]), (0, 0));
        assert_eq!(decides(&mut bursts, &[false, true, false]), (1, 2));
        // The listener tunes in again in the middle of a burst.
        bursts.handle_tuned_in();
        assert_eq!(decides(&mut bursts, &[false, false, true]), (1, 2));
        assert_eq!(decides(&mut bursts, &[false, true]), (2, 3));
    }

    fn latencies(us: impl IntoIterator<Item = u64>) -> RepairLatency {
        let mut latency = RepairLatency::default();
        us.into_iter()
            .for_each(|us| latency.record(Duration::from_micros(us)));
        latency
    }

    #[test]
    fn without_a_repair_there_is_no_quantile_and_no_memory() {
        let none = RepairLatency::default();
        assert_eq!((none.quantile(0.5), none.count()), (None, 0));
        let mut sum = RepairLatency::default();
        sum.add(&none);
        assert_eq!((sum.quantile(0.5), sum.counts.capacity()), (None, 0));
    }

    #[test]
    fn quantiles_are_nearest_ranks() {
        let one_to_ten = latencies(1..=10);
        let table = [
            (0.0, 1),
            (0.05, 1),
            (0.5, 5),
            (0.51, 6),
            (0.99, 10),
            (1.0, 10),
            (7.0, 10),
            (-1.0, 1),
            (f64::NAN, 1),
        ];
        for (q, us) in table {
            let quantile = one_to_ten.quantile(q);
            assert_eq!(quantile, Some(Duration::from_micros(us)), "{q}");
        }
    }

    #[test]
    fn excessive_latency_falls_into_the_last_bucket() {
        let latency = latencies([1 << MAX_BITS, u64::MAX]);
        let longest = latency.quantile(1.0).unwrap();
        assert!(longest > Duration::from_secs(16) && longest < Duration::from_secs(17));
        assert_eq!(latency.counts.len(), LATENCY_BUCKETS);
        assert_eq!(latency.counts.last(), Some(&2));
    }

    #[test]
    fn every_bucket_holds_its_own_middle() {
        for at in 0..LATENCY_BUCKETS {
            assert_eq!(bucket_of_latency(middle_of_bucket(at)), at);
        }
    }

    proptest! {
        #[test]
        fn a_quantile_is_at_most_5_percent_off(
            mut us in prop::collection::vec(prop_oneof![0u64..100, 100u64..10_000, 10_000u64..16_000_000], 1..300), q in 0.0..=1.0f64,
        ) {
            let latency = latencies(us.iter().copied());
            us.sort_unstable();
            let rank = ((q * us.len() as f64).ceil() as usize).clamp(1, us.len());
            let exact = us[rank - 1];
            let said = latency.quantile(q).unwrap().as_micros() as u64;
            prop_assert!(said.abs_diff(exact) as f64 <= exact as f64 * 0.05, "{said} instead of {exact}");
        }

        #[test]
        fn sum_of_two_histograms_equals_one_that_recorded_everything(
            one in prop::collection::vec(0u64..16_000_000, 0..50), two in prop::collection::vec(0u64..16_000_000, 0..50),
        ) {
            let mut sum = latencies(one.iter().copied());
            sum.add(&latencies(two.iter().copied()));
            prop_assert_eq!(sum, latencies(one.into_iter().chain(two)));
        }
    }
}
