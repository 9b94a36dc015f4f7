//! Problems with the site's time, and reasons for refusing to set it.

use super::peers::Voter;
use super::time::SiteTime;
use lanradio_wire::NodeId;
use lanradio_wire::time::{ClockMap, Instant};

/// A trusted clock that is this many seconds from the site's time is reported.
pub const WRONG_FROM_S: u64 = 5;
/// A time that nothing has confirmed for this many days is reported. A quartz drifts by up to a minute meanwhile.
pub(super) const STALE_AFTER_DAYS: u64 = 14;

/// Something that staff should know.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Problem {
    /// No clock can be trusted, so nothing rings.
    NoTrustedClock,
    /// A trusted system clock disagrees with the site's time.
    WrongClock {
        /// A node on that computer.
        process: NodeId,
        /// How far that clock is ahead, in seconds.
        ahead_s: i64,
    },
    /// Two clocks of the same kind disagree, and no majority shows which is wrong.
    Disagreement {
        /// A node on the computer whose clock the site does not follow.
        process: NodeId,
        /// A node on a computer whose clock the site follows.
        followed: NodeId,
        /// How far the clock of `process` is ahead, in seconds.
        ahead_s: i64,
    },
    /// No clock has confirmed the site's time for a long while.
    Stale {
        /// Days since the last confirmation.
        days: u64,
    },
}

impl Problem {
    /// True if both problems have the same cause, regardless of their size.
    pub fn is_same(self, other: Problem) -> bool {
        match (self, other) {
            (Problem::WrongClock { process, .. }, Problem::WrongClock { process: other, .. })
            | (
                Problem::Disagreement { process, .. },
                Problem::Disagreement { process: other, .. },
            ) => process == other,
            _ => std::mem::discriminant(&self) == std::mem::discriminant(&other),
        }
    }
}

/// Why the time was not set.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NotSet {
    /// The named node has a time server.
    HasServer(NodeId),
    /// The time is before 2026, or in 2200 or later.
    Implausible,
}

/// The problem of each trusted clock that disagrees with the site's time.
pub(super) fn of_clocks(
    clocks: impl Iterator<Item = (Voter, ClockMap)>,
    time: &SiteTime,
    now: Instant,
) -> Vec<Problem> {
    let offsets = clocks.map(|(voter, clock)| {
        let ahead_us = clock.shown_us(now).saturating_sub(time.clock.shown_us(now));
        (voter, (ahead_us as f64 / 1e6).round() as i64)
    });
    let (wrong, mut right): (Vec<_>, Vec<_>) =
        offsets.partition(|(_, ahead_s)| ahead_s.unsigned_abs() >= WRONG_FROM_S);
    right.retain(|(voter, _)| voter.source == time.source);
    let rivals = wrong
        .iter()
        .filter(|(voter, _)| voter.source == time.source);
    let has_majority = right.len() > rivals.count();
    let followed = right.iter().map(|(voter, _)| voter.process).min();
    let problems = wrong.into_iter().map(|(voter, ahead_s)| {
        let process = voter.process;
        match followed {
            Some(followed) if !has_majority && voter.source == time.source => {
                Problem::Disagreement {
                    process,
                    followed,
                    ahead_s,
                }
            }
            _ => Problem::WrongClock { process, ahead_s },
        }
    });
    problems.collect()
}
