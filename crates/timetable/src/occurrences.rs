//! The instants at which rules take effect.
//!
//! A rule can be due 8,640 times a day, so occurrences are never listed in advance. A heap holds the next one of each rule, and a date is
//! examined only when the search reaches it.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::ops::Range;

use jiff::civil::{Date, DateTime, Time};
use jiff::tz::{AmbiguousOffset, TimeZone};
use jiff::{SignedDuration, Timestamp};

use crate::rule::{Rule, RuleId};
use crate::table::Timetable;
use crate::when::{DAY_S, Times, second_of_day};

/// One time at which a rule takes effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Occurrence<'a> {
    /// The rule.
    pub rule: &'a Rule,
    /// The time as the rule states it. Together with the rule's ID and the edge, it identifies the occurrence.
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
    /// Bells that fall on a silent date are left out.
    pub fn day(&self, date: Date) -> Vec<Occurrence<'_>> {
        self.day_iter(date).collect()
    }

    /// A lazy version of [`Timetable::day`]. A day can have millions of occurrences.
    pub fn day_iter(&self, date: Date) -> impl Iterator<Item = Occurrence<'_>> {
        let search = Search::new(self, Timestamp::MIN, Timestamp::MAX, |_| true);
        search.into_iter().flat_map(move |mut search| {
            search.open(date);
            search.next_date = None;
            search
        })
    }

    /// How many occurrences a date has, without listing them. On the day when the clocks go forward, it may count a few too many.
    pub fn day_count(&self, date: Date) -> usize {
        let rules = self
            .rules
            .iter()
            .filter(|rule| rule.is_enabled && self.zone.is_some());
        let due = self.steps_on(date);
        rules.filter_map(due).map(|steps| steps.len()).sum()
    }

    /// The occurrences with `after < at <= until` of the enabled rules that `keep` accepts, in order. It works lazily, day by day, and
    /// every node gets the same order. The times of one rule that daylight saving skips together are one occurrence, and a span that it
    /// skips entirely has none.
    pub fn between<'a>(
        &'a self,
        after: Timestamp,
        until: Timestamp,
        keep: impl Fn(&Rule) -> bool + 'a,
    ) -> impl Iterator<Item = Occurrence<'a>> {
        Search::new(self, after, until, keep).into_iter().flatten()
    }

    /// The instant of a time on the site's clocks, as for an [`Occurrence`]; `None` without a zone.
    pub fn instant(&self, local: DateTime) -> Option<Timestamp> {
        instant(self.zone.as_ref()?, local)
    }

    /// Which of a rule's steps are due, if it runs on this date. A bell is silenced by the date on which it would ring.
    fn steps_on(&self, date: Date) -> impl Fn(&Rule) -> Option<Range<u32>> + use<> {
        let (day_type, _) = self.calendar.day(date);
        let is_silent = self.calendar.is_silent(date);
        let is_next_silent = date
            .tomorrow()
            .is_ok_and(|next| self.calendar.is_silent(next));
        move |rule| {
            rule.when.runs_on(date, &day_type).then(|| {
                let (step_s, count) = steps(rule);
                let is_bell = rule.sound().is_some();
                let left_s = DAY_S - second_of_day(rule.when.times().start());
                let midnight = left_s.div_ceil(step_s.max(1)).min(count);
                let first = if is_bell && is_silent { midnight } else { 0 };
                let end = if is_bell && is_next_silent {
                    midnight
                } else {
                    count
                };
                first..end
            })
        }
    }
}

/// An iterator that merges the occurrences of all rules.
struct Search<'a> {
    table: &'a Timetable,
    zone: &'a TimeZone,
    rules: Vec<&'a Rule>,
    after: Timestamp,
    until: Timestamp,
    /// The first date whose occurrences are not in the heap yet.
    next_date: Option<Date>,
    /// All weeks after this date are identical, so the search ends after the first such week in which no rule runs.
    last_special: Date,
    empty_days: u8,
    heap: BinaryHeap<Reverse<Cursor>>,
}

/// The next occurrence of a rule on a date. The fields are ordered so that cursors sort like occurrences.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Cursor {
    at: Timestamp,
    edge: Edge,
    local: DateTime,
    id: RuleId,
    /// An index of `Search::rules`.
    rule: usize,
    date: Date,
    step: u32,
    /// The first step that is not due.
    end: u32,
}

impl<'a> Search<'a> {
    fn new(
        table: &'a Timetable,
        after: Timestamp,
        until: Timestamp,
        keep: impl Fn(&Rule) -> bool,
    ) -> Option<Search<'a>> {
        let zone = table.zone.as_ref()?;
        let today = zone.to_datetime(after).date();
        let first = today.yesterday().unwrap_or(today);
        let is_over = |rule: &Rule| rule.when.days().last().is_some_and(|last| last < first);
        let rules = table.rules.iter();
        let rules =
            Vec::from_iter(rules.filter(|rule| rule.is_enabled && !is_over(rule) && keep(rule)));
        let days = table.calendar.special.iter().map(|day| day.days);
        let days = days.chain(rules.iter().map(|rule| rule.when.days()));
        let dates = days
            .filter_map(|days| days.last())
            .chain(table.calendar.silent.iter().copied());
        Some(Search {
            table,
            zone,
            after,
            until,
            next_date: (!rules.is_empty()).then_some(first),
            last_special: dates.fold(first, Date::max),
            empty_days: 0,
            heap: BinaryHeap::new(),
            rules,
        })
    }

    fn open(&mut self, date: Date) {
        let due = self.table.steps_on(date);
        let mut is_empty = true;
        for (rule, steps) in (0..)
            .zip(&self.rules)
            .filter_map(|(index, rule)| Some((index, due(rule)?)))
        {
            is_empty = false;
            let cursor = self.seek(rule, date, steps, self.after);
            self.heap.extend(cursor.map(Reverse));
        }
        self.empty_days = if is_empty && date > self.last_special {
            self.empty_days + 1
        } else {
            0
        };
        self.next_date = date.tomorrow().ok().filter(|_| self.empty_days < 7);
    }

    /// The first occurrence of a rule on a date, among the `due` steps, that is later than `after`.
    fn seek(&self, rule: usize, date: Date, due: Range<u32>, after: Timestamp) -> Option<Cursor> {
        let Rule { id, when, .. } = self.rules[rule];
        let (step_s, _) = steps(self.rules[rule]);
        let start_s = second_of_day(when.times().start());
        let time_of = |step: u32| {
            let since_midnight = SignedDuration::from_secs((start_s + step * step_s).into());
            let local = date
                .to_datetime(Time::midnight())
                .checked_add(since_midnight)
                .ok()?;
            Some((local, instant(self.zone, local)?))
        };
        // The instants never decrease with the steps, so this is a binary search. The first step is the likeliest.
        let (mut low, mut high) = (due.start, due.end);
        let mut probe = low;
        let mut found = None;
        while low < high {
            match time_of(probe)? {
                (local, at) if at > after => {
                    high = probe;
                    found = Some((probe, local, at));
                }
                _ => low = probe + 1,
            }
            probe = low.midpoint(high);
        }
        let (step, local, at) = found.filter(|(.., at)| *at <= self.until)?;
        let edge = match when.times() {
            Times::Span(..) if time_of(1 - step)?.1 == at => return None,
            Times::Span(..) if step == 1 => Edge::End,
            _ => Edge::Start,
        };
        Some(Cursor {
            at,
            edge,
            local,
            id: *id,
            rule,
            date,
            step,
            end: due.end,
        })
    }
}

impl<'a> Iterator for Search<'a> {
    type Item = Occurrence<'a>;

    fn next(&mut self) -> Option<Occurrence<'a>> {
        while let Some(date) = self.next_date {
            let limit = self
                .heap
                .peek()
                .map_or(self.until, |Reverse(first)| first.at);
            match instant(self.zone, date.to_datetime(Time::midnight())) {
                Some(midnight) if midnight > limit => break,
                _ => self.open(date),
            }
        }
        let Reverse(Cursor {
            at,
            edge,
            local,
            rule,
            date,
            step,
            end,
            ..
        }) = self.heap.pop()?;
        let following = self.seek(rule, date, step + 1..end, at);
        self.heap.extend(following.map(Reverse));
        Some(Occurrence {
            rule: self.rules[rule],
            local,
            at,
            edge,
        })
    }
}

/// The seconds between a rule's times on one date, and the number of those times.
fn steps(rule: &Rule) -> (u32, u32) {
    match rule.when.times() {
        Times::At(_) => (0, 1),
        times @ Times::Span(..) => (times.length_s(), 2),
        times @ Times::Every(.., interval) => {
            let step_s = interval.as_secs() as u32;
            (step_s, times.length_s().min(DAY_S - 1) / step_s + 1)
        }
    }
}

fn instant(zone: &TimeZone, local: DateTime) -> Option<Timestamp> {
    let ambiguous = zone.to_ambiguous_timestamp(local);
    let is_skipped = matches!(ambiguous.offset(), AmbiguousOffset::Gap { .. });
    let earlier = ambiguous.earlier().ok()?;
    if is_skipped {
        Some(zone.following(earlier).next()?.timestamp())
    } else {
        Some(earlier)
    }
}
