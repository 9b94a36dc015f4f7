//! Prediction of when the leader's next frame should arrive.
//!
//! The leader sends on a 20 ms grid, and each packet arrives after a varying delay. The minimum delay is the most stable one, so the
//! arrival grid is estimated from the minimum of the last seconds. Silence is measured against this grid, and a new leader continues on it,
//! so that its first frame arrives when the old leader's would have.

use std::time::Duration;

use super::clock::StationClock;
use lanradio_wire::Slot;
use lanradio_wire::time::Instant;

/// The number of packets in one window of the minimum filter. A sample expires after one to two seconds, before two clocks that differ by
/// 200 ppm drift half a millisecond apart.
const SAMPLES: u32 = 50;

/// The arrival times of one leader's packets.
#[derive(Clone, Copy, Debug, Default)]
pub struct ArrivalClock {
    /// The local time of the station clock's zero: the minimum over the current window.
    zero_at_us: Option<i64>,
    /// The minimum over the previous window.
    before: Option<i64>,
    samples: u32,
}

impl ArrivalClock {
    /// Records the arrival of the frame in `slot`.
    pub fn handle_arrival(&mut self, slot: Slot, arrived: Instant) {
        self.handle_sample(slot.due_us(), arrived);
    }

    /// Records the arrival of a packet that was sent at `station_us` on the station clock.
    pub fn handle_sample(&mut self, station_us: u64, arrived: Instant) {
        let zero = (arrived.as_micros() as i64).saturating_sub_unsigned(station_us);
        if self.samples == SAMPLES {
            self.before = self.zero_at_us.take();
            self.samples = 0;
        }
        self.samples += 1;
        self.zero_at_us = Some(self.zero_at_us.map_or(zero, |least| least.min(zero)));
    }

    /// Whether a packet sent at `station_us` on the station clock arrived more than `by` earlier than predicted.
    pub fn is_ahead(&self, station_us: u64, arrived: Instant, by: Duration) -> bool {
        self.clock().is_some_and(|clock| {
            station_us
                > clock
                    .station_us(arrived)
                    .saturating_add(by.as_micros() as u64)
        })
    }

    /// The station clock as estimated from arrivals; `None` before the first packet.
    pub fn clock(&self) -> Option<StationClock> {
        let least = self.zero_at_us.into_iter().chain(self.before).min()?;
        Some(StationClock::with_zero_at(least))
    }

    /// Discards all samples, because another leader has another grid.
    pub fn reset(&mut self) {
        *self = ArrivalClock::default();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn arrives(grid: &mut ArrivalClock, slot: u64, late_us: u64) {
        grid.handle_arrival(
            Slot(slot),
            Instant::from_micros(5_000_000 + slot * 20_000 + late_us),
        );
    }

    fn expected_us(grid: &ArrivalClock, slot: u64) -> i64 {
        let at = grid.clock().unwrap().local(Slot(slot));
        at.micros_after(Instant::from_micros(5_000_000 + slot * 20_000))
    }

    #[test]
    fn clock_follows_the_smallest_recent_delay() {
        let mut grid = ArrivalClock::default();
        assert!(grid.clock().is_none());
        arrives(&mut grid, 0, 9_000);
        assert_eq!(expected_us(&grid, 7), 9_000);
        for slot in 1..20 {
            arrives(&mut grid, slot, 100 + slot * 50);
        }
        assert_eq!(expected_us(&grid, 20), 150);
        for slot in 20..70 {
            arrives(&mut grid, slot, 400);
        }
        assert_eq!(expected_us(&grid, 70), 150, "remembered for a second");
        for slot in 70..170 {
            arrives(&mut grid, slot, 400);
        }
        assert_eq!(expected_us(&grid, 170), 400, "and then forgotten");
        grid.reset();
        assert!(grid.clock().is_none());
    }

    #[test]
    fn clock_works_for_a_station_older_than_the_local_uptime() {
        let mut grid = ArrivalClock::default();
        grid.handle_arrival(Slot(1 << 40), Instant::from_micros(10));
        let next = grid.clock().unwrap().local(Slot((1 << 40) + 1));
        assert_eq!(next, Instant::from_micros(10) + Duration::from_millis(20));
    }
}
