//! Seeded random numbers for timeouts (SplitMix64, Steele et al. 2014).
//!
//! The program seeds the generator from the system. The simulator seeds it from the run, so a run repeats byte for byte.

use std::ops::RangeInclusive;
use std::time::Duration;

/// A small seeded generator. It is not cryptographically secure.
#[derive(Clone, Debug)]
pub struct Random(u64);

impl Random {
    /// A generator that always gives the same numbers for the same seed.
    pub const fn new(seed: u64) -> Random {
        Random(seed)
    }

    /// The seed of a generator that continues where this one is.
    pub fn seed(&self) -> u64 {
        self.0
    }

    /// The next 64 bits.
    pub fn bits(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut z = self.0;
        z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        z ^ (z >> 31)
    }

    /// A random number within `range`.
    pub fn within(&mut self, range: RangeInclusive<u64>) -> u64 {
        let span = range.end() - range.start() + 1;
        range.start() + self.bits() % span
    }

    /// Shuffles a slice (Fisher–Yates).
    pub fn shuffle<T>(&mut self, items: &mut [T]) {
        for at in (1..items.len()).rev() {
            items.swap(at, self.within(0..=at as u64) as usize);
        }
    }

    /// A random duration within `range`, which is in milliseconds.
    pub fn wait_ms(&mut self, range: RangeInclusive<u64>) -> Duration {
        Duration::from_millis(self.within(range))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn waits_repeat_with_the_seed_and_cover_the_range() {
        let waits = |seed| {
            let mut random = Random::new(seed);
            (0..200)
                .map(|_| random.wait_ms(30..=33).as_millis())
                .collect::<Vec<_>>()
        };
        assert_eq!(waits(7), waits(7));
        assert_ne!(waits(7), waits(8));
        assert!((30..=33).all(|ms| waits(7).contains(&ms)));
        assert!(waits(7).iter().all(|ms| (30..=33).contains(ms)));
    }
}
