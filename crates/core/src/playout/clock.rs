//! Mapping from the station clock to local time.
//!
//! Every packet is a sample: it was sent at S on the station clock and arrived at A on the local clock. A − S is the clock offset plus the
//! packet's delay. Stalls of the sender, network or listener only increase it, so the minimum is the best one-way estimate. The minimum is
//! taken over a *window*, because clocks drift. At 500 ppm, a window of 8 s causes an error of at most 4 ms, a tenth of the smallest
//! buffer.
//!
//! A minimum trusts the earliest sample, so one forged packet from the future would make all held frames overdue at once. The minimum may
//! therefore fall only a little per second. Earlier samples are accepted once no others have arrived for a while. In that case the first
//! samples were delayed, or the local clock stood still, as in a paused virtual machine.
//!
//! A clock map from round trips to the leader is better. It excludes the network delay, so all listeners that use one play at the same
//! instant. It is used as long as it agrees with the samples: packets must arrive after they were sent, but not long after.

use std::collections::VecDeque;
use std::time::Duration;

use lanradio_wire::time::{ClockMap, Instant, is_plausible};

/// The minimum is taken over the last this many seconds that had samples.
const BUCKETS: usize = 8;
/// A bucket's length in microseconds.
const BUCKET_US: u64 = 1_000_000;
/// Buckets older than this many seconds are dropped, because the clocks have drifted. Younger ones survive a pause, because the first
/// packets read after a stall are all late.
const FORGET_AFTER: u64 = 60;

/// How far the minimum may fall in one second, in microseconds.
const STEP_US: i64 = 20_000;
/// How far the minimum may fall in the first second. Access points delay multicast by up to three beacon intervals of 102 ms. Must be less
/// than the default buffer (500 ms).
const FIRST_STEP_US: i64 = 300_000;
/// Samples below the limit are accepted once they have agreed for this long, with no other sample in between.
const CONFIRM_AFTER: Duration = Duration::from_millis(300);

#[derive(Clone, Copy, Debug)]
struct Bucket {
    number: u64,
    least_us: i64,
    most_us: i64,
}

/// A series of samples that are implausibly early but agree with each other.
#[derive(Clone, Copy, Debug)]
struct Leap {
    since: Instant,
    transit_us: i64,
}

/// An estimate of the station clock in local time.
#[derive(Debug, Default)]
pub struct PlayoutClock {
    buckets: VecDeque<Bucket>,
    offset_us: Option<i64>,
    map: Option<ClockMap>,
    last_transit_us: Option<i64>,
    jitter_us: f64,
    /// Samples with a smaller transit time need confirmation.
    floor_us: i64,
    floor_since: Instant,
    /// The first of the current series of implausibly early samples. Any plausible sample ends the series.
    leap: Option<Leap>,
}

impl PlayoutClock {
    /// Creates a playout clock without samples.
    pub fn new() -> PlayoutClock {
        PlayoutClock::default()
    }

    /// Records a packet that was sent at `station_us` on the station clock and arrived at `arrived`.
    pub fn handle_sample(&mut self, station_us: u64, arrived: Instant) {
        let transit_us = arrived.micros_after(Instant::from_micros(station_us));
        let number = arrived.as_micros() / BUCKET_US;
        self.forget_before(number.saturating_sub(FORGET_AFTER));
        if !self.is_plausible(transit_us, arrived) {
            return;
        }
        self.measure_jitter(transit_us);
        match self.buckets.back_mut() {
            Some(bucket) if bucket.number >= number => {
                bucket.least_us = bucket.least_us.min(transit_us);
                bucket.most_us = bucket.most_us.max(transit_us);
            }
            _ => {
                self.buckets.push_back(Bucket {
                    number,
                    least_us: transit_us,
                    most_us: transit_us,
                });
                if self.buckets.len() > BUCKETS {
                    self.buckets.pop_front();
                }
            }
        }
        self.offset_us = self.least_us();
    }

    fn forget_before(&mut self, number: u64) {
        let is_old = |bucket: &Bucket| bucket.number < number;
        while self.buckets.front().is_some_and(is_old) {
            self.buckets.pop_front();
        }
    }

    fn least_us(&self) -> Option<i64> {
        self.buckets.iter().map(|bucket| bucket.least_us).min()
    }

    /// Whether to accept a sample: it is not below the floor, or early samples have agreed for long enough.
    fn is_plausible(&mut self, transit_us: i64, arrived: Instant) -> bool {
        let Some(least_us) = self.least_us() else {
            self.begin(transit_us, arrived);
            return true;
        };
        if arrived.since(self.floor_since) >= Duration::from_micros(BUCKET_US) {
            self.floor_us = least_us - STEP_US;
            self.floor_since = arrived;
        }
        if transit_us >= self.floor_us {
            self.leap = None;
            return true;
        }
        let agrees = |leap: &Leap| leap.transit_us.abs_diff(transit_us) <= FIRST_STEP_US as u64;
        let leap = self.leap.filter(agrees).unwrap_or(Leap {
            since: arrived,
            transit_us,
        });
        self.leap = Some(leap);
        let is_confirmed = arrived.since(leap.since) >= CONFIRM_AFTER;
        if is_confirmed {
            self.buckets.clear();
            self.begin(transit_us, arrived);
        }
        is_confirmed
    }

    fn begin(&mut self, transit_us: i64, arrived: Instant) {
        self.floor_us = transit_us - FIRST_STEP_US;
        self.floor_since = arrived;
        self.leap = None;
    }

    /// Interarrival jitter, RFC 3550 section 6.4.1, in microseconds.
    fn measure_jitter(&mut self, transit_us: i64) {
        if let Some(last) = self.last_transit_us.replace(transit_us) {
            let difference = transit_us.abs_diff(last) as f64;
            self.jitter_us += (difference - self.jitter_us) / 16.0;
        }
    }

    /// Sets the clock map measured against the leader; `None` if there is none.
    pub fn set_map(&mut self, map: Option<ClockMap>) {
        self.map = map;
    }

    /// The local time at which the station clock shows `station_us`; `None` before the first sample.
    pub fn local(&self, station_us: u64) -> Option<Instant> {
        let arrives = Instant::from_micros(station_us).offset_by(self.offset_us?);
        let mapped = self.map.map(|map| map.local(station_us));
        let fits = |mapped: &Instant| is_plausible(arrives.micros_after(*mapped));
        mapped.filter(fits).or(Some(arrives))
    }

    /// The station clock's reading at `at`, in microseconds; `None` before the first sample, and before the station was founded.
    pub fn station_us(&self, at: Instant) -> Option<u64> {
        let arrived_us = at.as_micros() as i64 - self.offset_us?;
        let mapped = self.map.map(|map| map.shown_us(at));
        let fits = |mapped: &i64| is_plausible(mapped.saturating_sub(arrived_us));
        u64::try_from(mapped.filter(fits).unwrap_or(arrived_us)).ok()
    }

    /// How much faster the station's clock runs than the local one, in parts per million; 0 if unknown.
    pub fn skew_ppm(&self) -> f64 {
        self.map.map_or(0.0, |map| map.skew_ppm())
    }

    /// Local clock minus station clock (with the smallest delay) in microseconds; `None` before the first sample.
    pub fn offset_us(&self) -> Option<i64> {
        self.offset_us
    }

    /// The longest delay of recent packets. Given enough seconds, the worst is left out, because one stall says little about the next packet.
    pub fn longest_delay(&self, now: Instant) -> Option<Duration> {
        let mut transits_us = Vec::from_iter(self.buckets.iter().map(|bucket| bucket.most_us));
        transits_us.sort_unstable();
        let transit_us = match transits_us[..] {
            [] | [_] => return None,
            [_, _, .., second_worst, _] => second_worst,
            [.., worst] => worst,
        };
        let sent = Instant::from_micros(self.station_us(now)?);
        Some(sent.offset_by(transit_us).since(now))
    }

    /// Interarrival jitter in microseconds.
    pub fn jitter_us(&self) -> u64 {
        self.jitter_us as u64
    }

    /// Forgets all samples and the clock map.
    pub fn reset(&mut self) {
        *self = PlayoutClock::default();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const BASE_US: u64 = 1_000_000_000;

    /// Feeds a sample every 20 ms for `seconds`, with a local clock that is `ppm` fast and a delay of `delay(sample)`.
    /// Returns the playout clock's largest error in µs.
    fn run(clock: &mut PlayoutClock, seconds: u64, ppm: i64, delay: impl Fn(u64) -> u64) -> i64 {
        let mut worst = 0;
        for k in 0..seconds * 50 {
            let station_us = k * 20_000;
            let true_us =
                BASE_US + station_us.saturating_add_signed(station_us as i64 * ppm / 1_000_000);
            clock.handle_sample(station_us, Instant::from_micros(true_us + delay(k)));
            let error = clock
                .local(station_us)
                .unwrap()
                .micros_after(Instant::from_micros(true_us));
            if error.abs() > i64::abs(worst) {
                worst = error;
            }
        }
        worst
    }

    #[test]
    fn knows_nothing_before_the_first_sample() {
        let mut clock = PlayoutClock::new();
        assert_eq!(
            (clock.local(5), clock.offset_us(), clock.jitter_us()),
            (None, None, 0)
        );
        clock.handle_sample(5, Instant::from_micros(105));
        assert_eq!(
            (clock.local(20), clock.offset_us()),
            (Some(Instant::from_micros(120)), Some(100))
        );
        clock.reset();
        assert_eq!(clock.local(5), None);
    }

    #[test]
    fn drift_of_500_ppm_costs_at_most_4_ms() {
        for ppm in [-500, 500] {
            let worst = run(&mut PlayoutClock::new(), 600, ppm, |_| 0);
            assert!(worst.abs() <= 4_100, "{ppm} ppm: {worst} us");
        }
    }

    #[test]
    fn delayed_packets_do_not_move_the_clock() {
        let worst = run(&mut PlayoutClock::new(), 60, 0, |k| {
            if k % 10 == 0 {
                100
            } else {
                100 + (k * 7919) % 30_000
            }
        });
        assert_eq!(worst, 100);
    }

    #[test]
    fn samples_read_late_after_a_stall_do_not_move_the_clock() {
        let mut clock = PlayoutClock::new();
        run(&mut clock, 10, 0, |_| 0);
        let after = Instant::from_micros(BASE_US + 25_000_000);
        for k in 500..1250 {
            clock.handle_sample(k * 20_000, after);
            assert_eq!(clock.offset_us(), Some(BASE_US as i64));
        }
    }

    #[test]
    fn after_minutes_of_nothing_only_new_samples_count() {
        let mut clock = PlayoutClock::new();
        run(&mut clock, 10, 0, |_| 0);
        clock.handle_sample(600_000_000, Instant::from_micros(BASE_US + 600_300_000));
        assert_eq!(clock.offset_us(), Some(BASE_US as i64 + 300_000));
    }

    #[test]
    fn jitter_is_that_of_rfc_3550() {
        let mut clock = PlayoutClock::new();
        run(&mut clock, 60, 0, |k| (k % 2) * 1_000);
        assert!(
            (990..=1_000).contains(&clock.jitter_us()),
            "{}",
            clock.jitter_us()
        );
    }

    #[test]
    fn samples_from_the_future_move_nothing_as_long_as_the_others_are_heard() {
        for early_us in [30_000, 900_000, 500_000_000] {
            let mut clock = PlayoutClock::new();
            for k in 0..500 {
                let arrived = Instant::from_micros(BASE_US + k * 20_000);
                clock.handle_sample(k * 20_000, arrived);
                if k > 50 {
                    for _ in 0..20 {
                        clock.handle_sample(k * 20_000 + early_us, arrived);
                    }
                }
                assert_eq!(clock.offset_us(), Some(BASE_US as i64), "{early_us} us");
            }
        }
    }

    #[test]
    fn forged_samples_advance_the_clock_by_at_most_20_ms_a_second() {
        let mut clock = PlayoutClock::new();
        run(&mut clock, 10, 0, |_| 0);
        for k in 0..150 {
            let arrived = Instant::from_micros(BASE_US + 10_000_000 + k * 20_000);
            for step in 1..100 {
                clock.handle_sample(10_000_000 + k * 20_000 + step * 19_000, arrived);
            }
            clock.handle_sample(10_000_000 + k * 20_000, arrived);
        }
        let moved_us = BASE_US as i64 - clock.offset_us().unwrap();
        assert!(moved_us <= 4 * STEP_US, "{moved_us} us in 3 s");
    }

    #[test]
    fn earlier_samples_are_accepted_after_300_ms_without_others() {
        for early_us in [300_001, 5_000_000, 500_000_000] {
            let mut clock = PlayoutClock::new();
            clock.handle_sample(0, Instant::from_micros(BASE_US));
            let sample = |clock: &mut PlayoutClock, after_us| {
                clock.handle_sample(
                    early_us + after_us,
                    Instant::from_micros(BASE_US + after_us),
                );
                clock.offset_us().unwrap() - BASE_US as i64
            };
            for after_us in [20_000, 100_000, 319_999] {
                assert_eq!(sample(&mut clock, after_us), 0);
            }
            assert_eq!(sample(&mut clock, 320_000), -(early_us as i64));
        }
    }

    #[test]
    fn packets_that_an_access_point_held_back_at_first_are_forgotten_at_once() {
        let delay_us = |k| if k < 5 { 290_000 - k * 20_000 } else { 0 };
        let mut clock = PlayoutClock::new();
        run(&mut clock, 1, 0, delay_us);
        assert_eq!(clock.offset_us(), Some(BASE_US as i64));
    }
}
