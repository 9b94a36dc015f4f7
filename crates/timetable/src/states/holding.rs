//! The state that holds at a given time, which follows from the rules alone.
//!
//! The latest start wins, and among simultaneous starts the most specific rule. When its span ends, an earlier span that is still open holds
//! again, and so does an earlier volume with a single time. Music with a single time never returns, or last night's would follow every
//! closing time.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use jiff::{SignedDuration, Timestamp};

use crate::{Action, Edge, Occurrence, Rule, RuleId, Times, Timetable};
use lanradio_core::site::hash;

/// A time that is further ahead than this comes from a clock that was wrong, and counts for nothing.
pub(super) const MAX_AHEAD: SignedDuration = SignedDuration::from_mins(5);
/// How many days are searched, until something is found. The first covers every open span, and the last most closures.
const LOOKS_BACK_DAYS: [i64; 3] = [2, 9, 70];
/// If no boundary comes within this time, the rules are looked at again then.
const LOOKS_AHEAD: SignedDuration = SignedDuration::from_hours(70 * 24);

/// What holds from one boundary to the next.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct State {
    pub(super) rule: RuleId,
    /// `None` after the end of the rule's span.
    pub(super) action: Option<Action>,
    /// It is an open span.
    pub(super) is_span: bool,
    /// The boundary. For a start, the rule's last change if that is later.
    pub(super) at: Timestamp,
    /// Names the boundary and its action on every node. An edit of the rule's label or of its end keeps it.
    pub(super) id: u64,
}

impl State {
    /// The end of this span, before its time.
    pub(super) fn cut_short(&self, at: Timestamp) -> State {
        State {
            rule: self.rule,
            action: None,
            is_span: false,
            at,
            id: hash(&self.id),
        }
    }

    fn new(rule: &Rule, edge: Edge, boundary: Timestamp, time: Timestamp) -> State {
        let action = (edge == Edge::Start).then(|| rule.action.clone());
        let changed_at = plausible(rule.since, time).filter(|_| edge == Edge::Start);
        State {
            rule: rule.id,
            is_span: action.is_some() && is_span(rule),
            at: changed_at.map_or(boundary, |at| at.max(boundary)),
            id: hash(&(rule.id.0, boundary.as_second(), &action)),
            action,
        }
    }
}

/// The state of the rules that `keep` accepts, which are all for music or all for volume.
pub(super) fn holding(
    table: &Timetable,
    time: Timestamp,
    keep: &impl Fn(&Rule) -> bool,
) -> Option<State> {
    let mut rules = table.rules.iter();
    let has_lasting = rules.any(|rule| rule.is_enabled && is_lasting(rule) && keep(rule));
    let mut state = None;
    for days in LOOKS_BACK_DAYS {
        let after = time.checked_sub(SignedDuration::from_hours(24 * days));
        let mut occurrences = Vec::from_iter(table.between(after.ok()?, time, keep));
        occurrences.sort_by_key(|one| (one.at, one.edge, one.local, precedence(one.rule)));
        state = replay(in_force(table, occurrences, time), time);
        if (state.as_ref()).is_some_and(|state| state.action.is_some() || !has_lasting) {
            break;
        }
    }
    state
}

/// When the state may change next.
pub(super) fn next_boundary(
    table: &Timetable,
    time: Timestamp,
    keep: &impl Fn(&Rule) -> bool,
) -> Timestamp {
    let until = time.checked_add(LOOKS_AHEAD).unwrap_or(Timestamp::MAX);
    let next = table.between(time, until, keep).next();
    next.map_or(until, |next| next.at)
}

/// Whether `at` is too far ahead of `time` for a correction of the clock to explain it.
pub(super) fn is_far_ahead(at: Timestamp, time: Timestamp) -> bool {
    at.duration_since(time) > MAX_AHEAD
}

/// Of the rules that start at the same time, the one with the greatest key wins.
fn precedence(rule: &Rule) -> impl Ord + use<> {
    let place = match (rule.rooms.len(), &rule.station, &rule.action) {
        (rooms @ 1.., ..) => (0, rooms),
        (0, Some(_), Action::Volume(_)) => (1, 0),
        _ => (2, 0),
    };
    let days = (rule.when.days().breadth(), rule.when.day_type().is_none());
    let length = (!is_span(rule), rule.when.times().length_s());
    (Reverse((place, days, length)), rule.since)
}

/// Leaves out the spans that were over when their rule was scheduled, and the single times before that day.
fn in_force<'a>(
    table: &Timetable,
    mut occurrences: Vec<Occurrence<'a>>,
    time: Timestamp,
) -> Vec<Occurrence<'a>> {
    let since = |rule: &Rule| plausible(rule.scheduled_since.or(rule.since), time);
    let is_past = |one: &Occurrence<'_>| since(one.rule).is_some_and(|since| one.at <= since);
    let past_ends = occurrences
        .iter()
        .filter(|one| one.edge == Edge::End && is_past(one));
    let mut last_past_end = BTreeMap::new();
    last_past_end.extend(past_ends.map(|end| (end.rule.id, end.at)));
    let date = |at| (table.zone.as_ref()).map(|zone| zone.to_datetime(at).date());
    occurrences.retain(|one| match one.edge {
        _ if !is_past(one) => true,
        Edge::End => false,
        Edge::Start if is_span(one.rule) => {
            (last_past_end.get(&one.rule.id)).is_none_or(|end| one.at >= *end)
        }
        Edge::Start => date(one.at) == since(one.rule).and_then(date),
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
                open.retain(|other| is_span(other) || is_lasting(other) && is_span(rule));
                open.push(rule);
            }
            Edge::End => {
                open.retain(|other| other.id != rule.id && (is_span(other) || is_lasting(other)))
            }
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

/// Whether it holds again after a span.
fn is_lasting(rule: &Rule) -> bool {
    !is_span(rule) && matches!(rule.action, Action::Volume(_))
}
