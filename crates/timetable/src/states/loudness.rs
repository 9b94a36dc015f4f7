//! The decision of how loud a room is under the timetable.
//!
//! A room has a *base* volume, and the open spans lie on top of it in the order of their starts. A person or a rule with a single time
//! replaces the base and overrides the spans, so that their ends have nothing to restore. Above a span for named rooms, a rule for all rooms
//! can only turn the room down. The table in `tests/loudness.rs` is the specification.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use super::holding::{State, is_far_ahead};
use super::interface::OwnVolume;
use super::records::{Mark, text};
use crate::RuleId;
use lanradio_core::site::Document;
use lanradio_wire::room::MAX_VOLUME;
use lanradio_wire::site::{Key, Value};

/// How many spans fit into a field of the document. After a restart, earlier ones apply anew.
const MAX_STORED_SPANS: usize = 8;

/// An open span of a rule with a volume, or the latest start of such a rule with a single time.
#[derive(Debug)]
pub(super) struct Start {
    pub(super) state: State,
    pub(super) percent: u16,
    /// True if the rule names rooms.
    pub(super) is_named: bool,
    pub(super) reach: Reach,
}

/// Whether a rule concerns the room.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Reach {
    /// The rule addresses the room.
    Addressed,
    /// The room has moved onto the rule's station or off it since the start, which changes nothing.
    Moved,
}

/// What the timetable has done with a room's volume. A resident stores it in the document.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Record {
    /// The time of the decision.
    at: Timestamp,
    /// The value of [`OwnVolume::set_by_hand`] at that time.
    hand: Option<u64>,
    /// The volume without any span.
    base: u16,
    spans: Vec<Span>,
    /// The rule with a single time that had started last, and its volume.
    single: Option<(RuleId, u16)>,
    /// The latest start of any such rule.
    single_at: Timestamp,
}

/// An open span that the room has seen. The names are short because a field is small.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Span {
    #[serde(rename = "r")]
    rule: RuleId,
    /// The rule's volume.
    #[serde(rename = "p")]
    percent: u16,
    /// The volume at which the span holds the room; `None` if it has no effect.
    #[serde(rename = "l")]
    level: Option<u16>,
    #[serde(rename = "n")]
    is_named: bool,
}

/// The result of [`decide`].
pub(super) struct Decision<'a> {
    /// The new record, which has the room's volume.
    pub(super) record: Record,
    /// The latest of the starts that have been applied now.
    pub(super) started: Option<&'a Start>,
    /// The latest of the rules whose spans have ended now.
    pub(super) ended: Option<RuleId>,
}

/// Decides a room's volume at `time`. The `starts` are in the order in which they have happened.
pub(super) fn decide<'a>(
    old: &Record,
    own: OwnVolume,
    starts: &'a [Start],
    time: Timestamp,
) -> Decision<'a> {
    let old = old.updated(own, time);
    let mut new = Record {
        at: time,
        spans: Vec::new(),
        single: None,
        ..old.clone()
    };
    let mut started = None;
    for start in starts {
        let is_due = start.reach == Reach::Addressed && !old.has_seen(start);
        if is_due {
            started = Some(start);
        }
        if start.state.is_span {
            let held = old.continued_span(start).and_then(|span| span.level);
            let level = if is_due { Some(start.percent) } else { held };
            new.spans.push(Span::new(start, level));
            continue;
        }
        new.single = Some((start.state.rule, start.percent));
        new.single_at = old.single_at.max(start.state.boundary);
        if is_due && start.is_named {
            new.set(start.percent);
        } else if is_due {
            new.set_for_all_rooms(start.percent);
        }
    }
    let mut rules = old.spans.iter().map(|span| span.rule);
    let ended = rules.rfind(|rule| !new.has_span(*rule));
    Decision {
        record: new,
        started,
        ended,
    }
}

impl Record {
    /// The record in a field. Any node may have written it, so a malformed one counts as missing.
    pub(super) fn read(document: &Document, key: &Key) -> Option<Record> {
        let record: Record = serde_json::from_str(text(document, key)?).ok()?;
        let levels = record.spans.iter().filter_map(|span| span.level);
        let is_valid = levels.chain([record.base]).all(|level| level <= MAX_VOLUME);
        is_valid.then_some(record)
    }

    /// The record of a room for which release 0.2.0 has stored a mark. The mark's detail is the volume from before its span.
    pub(super) fn of_mark(mark: Mark, own: OwnVolume, starts: &[Start]) -> Record {
        let before = mark.detail.and_then(|detail| u16::try_from(detail).ok());
        let applied = starts.iter().map(|start| (start, &start.state));
        let applied = applied.filter(|(_, state)| state.is_span && state.at <= mark.at);
        Record {
            at: mark.at,
            hand: own.set_by_hand,
            base: before.filter(|it| *it <= MAX_VOLUME).unwrap_or(own.percent),
            spans: Vec::from_iter(applied.map(|(start, _)| Span::new(start, Some(own.percent)))),
            single: None,
            single_at: mark.at,
        }
    }

    /// The value to store.
    pub(super) fn value(&self) -> Value {
        let mut stored = self.clone();
        let excess = self.spans.len().saturating_sub(MAX_STORED_SPANS);
        stored.spans.drain(..excess);
        Value::Text(serde_json::to_string(&stored).unwrap_or_default())
    }

    /// The room's volume.
    pub(super) fn percent(&self) -> u16 {
        let mut percent = self.base;
        let mut is_shielded = false;
        for span in &self.spans {
            percent = match span.level {
                Some(level) if is_shielded && !span.is_named => percent.min(level),
                level => level.unwrap_or(percent),
            };
            is_shielded |= span.is_named;
        }
        percent
    }

    /// The time for which to evaluate the rules. It waits for a clock that has been set back a little, so that nothing applies twice.
    pub(super) fn steady(&self, time: Timestamp) -> Timestamp {
        if is_far_ahead(self.at, time) {
            time
        } else {
            time.max(self.at)
        }
    }

    pub(super) fn has_span(&self, rule: RuleId) -> bool {
        self.spans.iter().any(|span| span.rule == rule)
    }

    /// Whether both have seen the same rules, with the same effects.
    pub(super) fn is_like(&self, other: &Record) -> bool {
        (&self.spans, self.single, self.single_at) == (&other.spans, other.single, other.single_at)
    }

    /// The record with the volume that somebody has set since, and without the times of a wrong clock.
    fn updated(&self, own: OwnVolume, time: Timestamp) -> Record {
        let mut record = self.clone();
        let is_set = own.set_by_hand.is_some() && own.set_by_hand != self.hand;
        // A room that is louder for no known reason has lost the rule's volume in a power cut.
        if is_set || self.spans.is_empty() || own.percent < self.percent() {
            record.set(own.percent);
        }
        record.hand = own.set_by_hand;
        if is_far_ahead(self.at, time) {
            record.at = Timestamp::default();
            record.single_at = Timestamp::default();
        }
        record
    }

    /// Whether the room has dealt with a start at this volume. An edit of the rule's other parts does not apply it again.
    fn has_seen(&self, start: &Start) -> bool {
        let state = &start.state;
        if state.is_span {
            let span = self.continued_span(start);
            return span.is_some_and(|span| span.percent == start.percent);
        }
        match self.single {
            Some((rule, percent)) if rule == state.rule => {
                percent == start.percent && !self.precedes(state)
            }
            // Music for a room arrives after a rule for all rooms that has the same time.
            _ if start.is_named && state.boundary == self.single_at => false,
            // The removal of a later rule must not bring this one back.
            _ => state.boundary <= self.single_at && state.at <= self.at,
        }
    }

    fn continued_span(&self, start: &Start) -> Option<&Span> {
        let mut spans = self.spans.iter();
        spans.find(|span| span.rule == start.state.rule && !self.precedes(&start.state))
    }

    /// Whether a rule has started since this record was made, and not just been edited.
    fn precedes(&self, state: &State) -> bool {
        state.boundary > self.at && state.at == state.boundary
    }

    /// Sets a volume that outlasts the open spans.
    fn set(&mut self, percent: u16) {
        self.base = percent;
        for span in &mut self.spans {
            span.level = span.is_named.then_some(percent);
        }
    }

    /// Sets a volume that takes full effect only when the spans for named rooms have ended.
    fn set_for_all_rooms(&mut self, percent: u16) {
        let mut limit = percent.min(self.percent());
        self.base = percent;
        for span in self.spans.iter_mut().rev() {
            if span.is_named {
                span.level = span.level.map(|level| level.min(limit));
                limit = percent;
            } else {
                span.level = None;
            }
        }
    }
}

impl Span {
    fn new(start: &Start, level: Option<u16>) -> Span {
        Span {
            rule: start.state.rule,
            percent: start.percent,
            level,
            is_named: start.is_named,
        }
    }
}
