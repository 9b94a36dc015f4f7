//! The state that holds at a given time, which follows from the rules alone.
//!
//! The latest start wins, and among simultaneous starts the most specific rule. When its span ends, an earlier span that is still open
//! holds again. Music with a single time never returns, or last night's music would
//! resume after every closing time.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use jiff::{SignedDuration, Timestamp};

use crate::rule::MusicKind;
use crate::{Action, Edge, Occurrence, Rule, RuleId, Times, Timetable};
use lanradio_core::site::hash;

/// A timestamp further ahead than this comes from a wrong clock, and is ignored.
pub(super) const MAX_AHEAD: SignedDuration = SignedDuration::from_mins(5);
/// Widening searches into the past, in days, which stop once a state is found. The first covers every open span, and the last most
/// closures.
const LOOK_BACK_DAYS: [i64; 3] = [2, 9, 70];
/// How far ahead to search for the next boundary. If there is none, the search is repeated at the end of this time.
pub(super) const LOOK_AHEAD: SignedDuration = SignedDuration::from_hours(70 * 24);

/// The state that holds from one boundary to the next.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct State {
    pub(super) rule: RuleId,
    /// `None` after the end of the rule's span.
    pub(super) action: Option<Action>,
    /// The kind of the action's music. It is no part of `id`, because release 0.1.2 does not know it.
    pub(super) music_kind: Option<MusicKind>,
    /// True if the state is a span that has not ended.
    pub(super) is_span: bool,
    /// The time of the boundary, whatever edits have followed it.
    pub(super) boundary: Timestamp,
    /// The time of the boundary. For a start, it is the time of the rule's last change if that is later.
    pub(super) at: Timestamp,
    /// Identifies the boundary and its action, in the same way on every node. Editing the rule's label or end does not change it.
    pub(super) id: u64,
}

impl State {
    /// The state that ends this span early, at `at`.
    pub(super) fn cut_short(&self, at: Timestamp) -> State {
        State::end_of(self.rule, self.id, self.at, at)
    }

    /// The state that ends a span early, at `at`. The span's state has the id `span`, and the time `since`.
    pub(super) fn end_of(rule: RuleId, span: u64, since: Timestamp, at: Timestamp) -> State {
        State {
            rule,
            action: None,
            music_kind: None,
            is_span: false,
            boundary: at,
            at,
            id: hash(&(span, since.as_microsecond())),
        }
    }

    /// Whether this state takes the place of a span that has ended. Music with a single time from before the span does not return.
    pub(super) fn holds_after(&self, span: &State) -> bool {
        self.action.is_some() && (self.is_span || self.at >= span.at)
    }

    /// Whether the two name different kinds of music. A kind that was unknown, or has been lost, makes no difference.
    pub(super) fn has_other_kind(&self, other: &State) -> bool {
        let kinds = self.music_kind.zip(other.music_kind);
        kinds.is_some_and(|(own, other)| own != other)
    }

    fn new(rule: &Rule, edge: Edge, boundary: Timestamp, time: Timestamp) -> State {
        let action = (edge == Edge::Start).then(|| rule.action.clone());
        let changed_at = plausible(rule.since, time).filter(|_| edge == Edge::Start);
        State {
            rule: rule.id,
            music_kind: rule.music_kind.filter(|_| action.is_some()),
            is_span: action.is_some() && is_span(rule),
            boundary,
            at: changed_at.map_or(boundary, |at| at.max(boundary)),
            id: hash(&(rule.id.0, boundary.as_second(), &action)),
            action,
        }
    }
}

/// The state at `time` of the music rules that `keep` accepts.
pub(super) fn holding(
    table: &Timetable,
    time: Timestamp,
    keep: &impl Fn(&Rule) -> bool,
) -> Option<State> {
    let mut searches = LOOK_BACK_DAYS.into_iter();
    searches.find_map(|days| replay(recent(table, time, days, keep), time))
}

/// The starts of the spans that are open at `time`, and the latest start of a rule with a single time, in order.
pub(super) fn starts(
    table: &Timetable,
    time: Timestamp,
    keep: &impl Fn(&Rule) -> bool,
) -> Vec<State> {
    let mut rules = table.rules.iter();
    let has_single = rules.any(|rule| rule.is_enabled && !is_span(rule) && keep(rule));
    let mut open: Vec<Occurrence<'_>> = Vec::new();
    for days in LOOK_BACK_DAYS {
        open.clear();
        for one in recent(table, time, days, keep) {
            open.retain(|other| {
                other.rule.id != one.rule.id && (is_span(other.rule) || is_span(one.rule))
            });
            open.extend((one.edge == Edge::Start).then_some(one));
        }
        if !has_single || open.iter().any(|one| !is_span(one.rule)) {
            break;
        }
    }
    Vec::from_iter(
        open.iter()
            .map(|one| State::new(one.rule, one.edge, one.at, time)),
    )
}

/// When the state may change next.
pub(super) fn next_boundary(
    table: &Timetable,
    time: Timestamp,
    keep: &impl Fn(&Rule) -> bool,
) -> Timestamp {
    let until = time.checked_add(LOOK_AHEAD).unwrap_or(Timestamp::MAX);
    let next = table.between(time, until, keep).next();
    next.map_or(until, |next| next.at)
}

/// Whether `at` is too far ahead of `time` for a correction of the clock to explain it.
pub(super) fn is_far_ahead(at: Timestamp, time: Timestamp) -> bool {
    at.duration_since(time) > MAX_AHEAD
}

/// The occurrences of the last `days` days that are in force, in the order in which they take effect.
fn recent<'a>(
    table: &'a Timetable,
    time: Timestamp,
    days: i64,
    keep: &'a impl Fn(&Rule) -> bool,
) -> Vec<Occurrence<'a>> {
    let Ok(after) = time.checked_sub(SignedDuration::from_hours(24 * days)) else {
        return Vec::new();
    };
    let mut occurrences = Vec::from_iter(table.between(after, time, keep));
    occurrences.sort_by_key(|one| (one.at, one.edge, one.local, precedence(one.rule)));
    in_force(table, occurrences, time)
}

/// Of the rules that start at the same time, the one with the greatest key wins.
fn precedence(rule: &Rule) -> impl Ord + use<> {
    let place = match (rule.rooms.len(), &rule.station, &rule.action) {
        (rooms @ 1.., ..) => (0, rooms),
        (0, None, Action::Volume(_)) => (2, 0),
        _ => (1, 0),
    };
    let days = (rule.when.days().breadth(), rule.when.day_type().is_none());
    let length = (!is_span(rule), rule.when.times().length_s());
    (Reverse((place, days, length)), rule.since)
}

/// Drops the spans that had ended before their rule was scheduled, and the single times from before the day on which it was scheduled.
fn in_force<'a>(
    table: &Timetable,
    mut occurrences: Vec<Occurrence<'a>>,
    time: Timestamp,
) -> Vec<Occurrence<'a>> {
    let since = |rule: &Rule| plausible(rule.scheduled_since.or(rule.since), time);
    let is_past = |occurrence: &Occurrence<'_>| {
        since(occurrence.rule).is_some_and(|since| occurrence.at <= since)
    };
    let past_ends = occurrences
        .iter()
        .filter(|occurrence| occurrence.edge == Edge::End && is_past(occurrence));
    let mut last_past_end = BTreeMap::new();
    last_past_end.extend(past_ends.map(|end| (end.rule.id, end.at)));
    let date = |at| table.zone.as_ref().map(|zone| zone.to_datetime(at).date());
    occurrences.retain(|occurrence| match occurrence.edge {
        _ if !is_past(occurrence) => true,
        Edge::End => false,
        Edge::Start if is_span(occurrence.rule) => last_past_end
            .get(&occurrence.rule.id)
            .is_none_or(|end| occurrence.at >= *end),
        Edge::Start => date(occurrence.at) == since(occurrence.rule).and_then(date),
    });
    occurrences
}

fn replay(occurrences: Vec<Occurrence<'_>>, time: Timestamp) -> Option<State> {
    // The open spans and the latest single time, in the order of their starts.
    let mut open: Vec<&Rule> = Vec::new();
    let mut latest = None;
    for Occurrence { rule, at, edge, .. } in occurrences {
        let holder = open.last().map(|holder| holder.id);
        match edge {
            Edge::Start => {
                open.retain(|other| is_span(other));
                open.push(rule);
            }
            Edge::End => open.retain(|other| other.id != rule.id && is_span(other)),
        }
        match open.last() {
            None => latest = Some((rule, Edge::End, at)),
            Some(next) if edge == Edge::Start || holder != Some(next.id) => {
                latest = Some((*next, Edge::Start, at));
            }
            Some(_) => {}
        }
    }
    latest.map(|(rule, edge, boundary)| State::new(rule, edge, boundary, time))
}

fn plausible(at: Option<Timestamp>, time: Timestamp) -> Option<Timestamp> {
    at.filter(|at| !is_far_ahead(*at, time))
}

fn is_span(rule: &Rule) -> bool {
    matches!(rule.when.times(), Times::Span(..))
}
