//! Repeatable random numbers for tests.
//!
//! The seed is `LANRADIO_SEED`, or else a fresh one. A test prints it when it first draws a number, so the output of a failed test
//! says how to repeat it. Each thread has its own sequence, derived from the seed and the thread's name (which is the test's name), so
//! tests do not affect each other's numbers. For a thread that a test spawns, make an [`Rng`] first and move it there.

use std::cell::RefCell;
use std::hash::{BuildHasher, Hasher, RandomState};
use std::sync::LazyLock;

thread_local! {
    static THREAD_RNG: RefCell<Rng> = {
        let thread = std::thread::current();
        let name = thread.name().unwrap_or_default().bytes();
        let mix = |seed, byte| Rng::from_seed(seed ^ u64::from(byte)).next_u64();
        RefCell::new(Rng::from_seed(name.fold(get(), mix)))
    };
}

/// Prints and returns the seed of this run.
pub fn get() -> u64 {
    static SEED: LazyLock<u64> = LazyLock::new(|| match std::env::var("LANRADIO_SEED") {
        Ok(text) => text.parse().expect("LANRADIO_SEED must be a whole number"),
        Err(_) => fresh(),
    });
    println!("repeat the random choices with LANRADIO_SEED={}", *SEED);
    *SEED
}

/// A generator for the current test. Each call returns a different one.
pub fn rng() -> Rng {
    Rng::from_seed(THREAD_RNG.with_borrow_mut(Rng::next_u64))
}

/// The current test's next number in `from..to`.
pub fn between(from: f64, to: f64) -> f64 {
    rng().between(from, to)
}

/// Random bits that do not depend on the seed, for names that must differ between concurrent tests.
pub fn fresh() -> u64 {
    RandomState::new().build_hasher().finish()
}

/// A small random number generator (SplitMix64).
#[derive(Debug, Clone)]
pub struct Rng(u64);

impl Rng {
    /// A generator that gives the same numbers in every run.
    pub fn from_seed(seed: u64) -> Rng {
        Rng(seed)
    }

    /// The next 64 bits.
    pub fn next_u64(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ (mixed >> 31)
    }

    /// A number in `0..limit`.
    pub fn below(&mut self, limit: usize) -> usize {
        (self.next_u64() % limit as u64) as usize
    }

    /// A number in `from..to`.
    pub fn between(&mut self, from: f64, to: f64) -> f64 {
        from + (to - from) * ((self.next_u64() >> 11) as f64 / (1_u64 << 53) as f64)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_depend_only_on_the_seed_and_the_name_of_the_test() {
        let draw = |name: &str| {
            let thread = std::thread::Builder::new().name(name.into());
            let numbers = thread.spawn(|| [between(2.0, 3.0), between(2.0, 3.0)]);
            numbers.unwrap().join().unwrap()
        };
        let numbers = draw("one");
        assert!(numbers.iter().all(|number| (2.0..3.0).contains(number)));
        assert_ne!(numbers[0], numbers[1]);
        assert_ne!(numbers, draw("another"));
        assert_eq!(numbers, draw("one"));
    }
}
