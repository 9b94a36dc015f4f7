//! Size of a simulator run: a sample for CI, or the full counts for `make soak`.
//!
//! `LANRADIO_SOAK=1` selects the full counts, and `SOAK_PERCENT=n` a part of them. `LANRADIO_SEED=n` repeats one seed of every test that
//! loops over seeds. Most of those are slow, so pass `--include-ignored` with the test's name.

use std::ops::Range;

/// The size for this run.
pub(crate) fn size<T>(quick: T, soak: T) -> T {
    let is_soak = std::env::var_os("LANRADIO_SOAK").is_some_and(|value| value == "1");
    if is_soak { soak } else { quick }
}

/// The number of seeds or frames for this run, which is never less than `quick`.
pub(crate) fn sample_size(quick: u64, soak: u64) -> u64 {
    let percent = number_in("SOAK_PERCENT").unwrap_or(100);
    size(quick, quick.max(soak * percent / 100))
}

/// The seeds for this run.
pub(crate) fn seeds(quick: u64, soak: u64) -> Range<u64> {
    match chosen_seed() {
        Some(seed) => seed..seed + 1,
        None => 0..sample_size(quick, soak),
    }
}

/// The seed in `LANRADIO_SEED`.
pub(crate) fn chosen_seed() -> Option<u64> {
    number_in("LANRADIO_SEED")
}

/// The number in an environment variable, if it is set.
pub(crate) fn number_in(variable: &str) -> Option<u64> {
    let text = std::env::var(variable).ok()?;
    let number = text.parse();
    Some(number.unwrap_or_else(|_| panic!("{variable}={text} is not a number")))
}
