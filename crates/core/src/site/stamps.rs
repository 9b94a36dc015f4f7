//! The counters of stamps: a hybrid logical clock (Kulkarni et al. 2014), kept for each row.
//!
//! An edit gets a higher counter than the version that it replaces, so it beats every edit that its author knew. With a trusted time, the
//! counter also holds that time, so the later of two concurrent edits wins.
//!
//! A plain hybrid clock would stay in the future once a wrong time had put it there. So a timed counter has two parts. The low part is
//! always the author's own time. The high part, the *era*, is normally the minute of that time, and is raised when a known counter is
//! ahead. All edits after the correction of a clock then share an era, and their true times decide again.

use std::ops::Range;

use lanradio_wire::NodeId;
use lanradio_wire::site::Stamp;
use lanradio_wire::site::time::PLAUSIBLE_US;

/// The counters that hold a time. Lower ones are Lamport counters, and higher ones are forged. Release 0.1.2 does not spread a counter
/// in this range to other fields, and adds 1 to it when it edits the field.
const TIMED: Range<u64> = 1 << 48..1 << 63;
/// The unit of the low part.
const TICK_US: u64 = 125_000;
/// Enough for all ticks until the year 2200.
const TICK_BITS: u32 = 36;
const ERA_US: u64 = 60_000_000;
/// The most that two correct clocks differ: 5 s.
const MAX_SKEW_TICKS: u64 = 40;
/// No field is amended more often, and no two random authors are this close.
const MAX_AMENDMENTS: u64 = 1 << 16;

/// The counter of an edit that replaces `known`; `None` if there is no higher one. `time_us` is the site's time, if that is trusted.
pub(super) fn next_counter(known: u64, time_us: Option<u64>) -> Option<u64> {
    let Some(time_us) = time_us.filter(|time_us| PLAUSIBLE_US.contains(time_us)) else {
        return known.checked_add(1);
    };
    let now = time_us / TICK_US;
    let in_era = |era: u64| era << TICK_BITS | now;
    let own = in_era(time_us / ERA_US);
    let known_era = known >> TICK_BITS;
    match ticks(known) {
        _ if own > known => Some(own),
        Some(then) if then < now => Some(in_era(known_era)),
        Some(then) if then > now + MAX_SKEW_TICKS => Some(in_era(known_era + 1)),
        _ => known.checked_add(1),
    }
}

/// The stamp that beats `known` and nothing else; `None` if there is none.
pub(super) fn of_amendment(known: Stamp) -> Option<Stamp> {
    let author = NodeId(known.author.0.checked_add(1)?);
    Some(Stamp { author, ..known })
}

/// Whether `present` is the stamp `original`, or that of one of its amendments.
pub(super) fn is_amended(original: Stamp, present: Stamp) -> bool {
    present.counter == original.counter
        && present.author.0.wrapping_sub(original.author.0) <= MAX_AMENDMENTS
}

/// Whether `rival` was stamped after `own`, by clocks that agree with `time_us`.
pub(super) fn is_later(rival: u64, own: u64, time_us: Option<u64>) -> bool {
    match (ticks(own), ticks(rival), time_us) {
        (Some(own), Some(rival), Some(time_us)) => {
            own < rival && rival <= time_us / TICK_US + MAX_SKEW_TICKS
        }
        _ => false,
    }
}

/// Whether a counter is a plain Lamport counter, without a time.
pub(super) fn is_untimed(counter: u64) -> bool {
    counter < TIMED.start
}

/// Whether a counter is higher than any honest one.
pub(super) fn is_forged(counter: u64) -> bool {
    counter >= TIMED.end
}

fn ticks(counter: u64) -> Option<u64> {
    TIMED
        .contains(&counter)
        .then_some(counter % (1 << TICK_BITS))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const NOW_US: u64 = 1_800_000_000_000_000;
    const SECOND: u64 = 1_000_000;

    /// The counter after an edit at each of these seconds.
    fn edited(known: u64, seconds: impl IntoIterator<Item = u64>) -> u64 {
        seconds.into_iter().fold(known, |known, second| {
            next_counter(known, Some(NOW_US + second * SECOND)).unwrap()
        })
    }

    #[test]
    fn one_later_edit_beats_many_earlier_ones() {
        assert!(edited(7, [100]) > edited(7, 0..100));
    }

    #[test]
    fn time_that_was_wrong_does_not_decide_between_edits_after_its_correction() {
        let wrong = edited(7, [10 * 365 * 86_400]);
        assert!(edited(wrong, [100]) > edited(wrong, 0..100));
        assert!(edited(wrong, [0]) > wrong);
    }

    proptest! {
        #[test]
        fn edit_beats_what_it_replaces(known in 0..u64::MAX, time_us in prop::option::of(0..PLAUSIBLE_US.end + SECOND)) {
            prop_assert!(next_counter(known, time_us) > Some(known));
        }
    }
}
