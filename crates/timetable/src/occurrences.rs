//! The instants at which rules take effect.

use jiff::Timestamp;
use jiff::civil::{Date, DateTime};

use crate::rule::Rule;
use crate::table::Timetable;

/// One time at which a rule takes effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Occurrence<'a> {
    /// The rule.
    pub rule: &'a Rule,
    /// The time as the rule states it. Together with the rule's id and the edge, it names the occurrence.
    pub local: DateTime,
    /// The instant. A time that daylight saving skips is due at the change, and one that it repeats is due the first time.
    pub at: Timestamp,
    /// Whether something begins or ends.
    pub edge: Edge,
}

/// What an occurrence does with its rule's action.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Edge {
    /// A span of music or volume ends.
    End,
    /// A bell rings, or a state begins.
    Start,
}

impl Timetable {
    /// The occurrences of the enabled rules that begin on this date, in order. An overnight span's end belongs to the date of its start.
    /// A date without bells has none of those.
    pub fn day(&self, _date: Date) -> Vec<Occurrence<'_>> {
        Vec::new()
    }

    /// The occurrences with `after < at <= until` of the enabled rules that `keep` accepts, in order. It works lazily, day by day, and
    /// every node gets the same order.
    pub fn between<'a>(
        &'a self,
        _after: Timestamp,
        _until: Timestamp,
        _keep: impl Fn(&Rule) -> bool + 'a,
    ) -> impl Iterator<Item = Occurrence<'a>> {
        std::iter::empty()
    }
}
