//! The scheduled volume of this node's room: the inputs of [`decide`], and the outputs that follow from its decision.

use std::collections::VecDeque;
use std::ops::Range;

use jiff::Timestamp;

use super::holding::{State, next_boundary, starts};
use super::interface::{FADE, Output, OwnVolume, Ramp, Surroundings};
use super::loudness::{Decision, Reach, Record, Start, decide};
use super::records::Mark;
use super::tracker::Snapshot;

use crate::rule::is_station_of_rooms;
use crate::{Rule, RuleId};
use lanradio_wire::directory::is_same_name;
use lanradio_wire::site::SpeakerId;

/// The rules that set this room's volume, and what they have done so far.
#[derive(Debug, Default)]
pub(super) struct RoomVolume {
    /// `None` until the first decision, like `place` and `known_for`.
    record: Option<Record>,
    place: Option<Place>,
    /// Within this range, only an edit or a move calls for a new decision.
    known_for: Option<Range<Timestamp>>,
    is_zero: bool,
}

/// What rules address the room by.
#[derive(Debug, PartialEq, Eq)]
struct Place {
    name: String,
    speaker: SpeakerId,
    station: Option<String>,
    usual_station: Option<String>,
}

impl RoomVolume {
    pub(super) fn known_for(&self) -> Option<&Range<Timestamp>> {
        self.known_for.as_ref()
    }

    /// Whether a rule holds the room at 0 %.
    pub(super) fn is_zero(&self) -> bool {
        self.is_zero
    }

    /// Applies the volume that is due. `closed_at` is when the music of the room's station ended, if it has not begun again.
    pub(super) fn advance(
        &mut self,
        rules: Snapshot<'_>,
        closed_at: Option<Timestamp>,
        surroundings: &Surroundings<'_>,
        outputs: &mut VecDeque<Output>,
    ) {
        let Some(place) = Place::of(surroundings) else {
            return;
        };
        let is_known = self.known_for().is_some_and(|it| it.contains(&rules.time));
        if is_known && !rules.is_edited && self.place.as_ref() == Some(&place) {
            return;
        }
        let was_running = self.record.is_some();
        let (document, own) = (surroundings.document, surroundings.volume);
        let key = Mark::volume_key(place.speaker);
        let stored_key = (surroundings.keeps_volume && !was_running).then_some(&key);
        let stored = stored_key.and_then(|key| Record::read(document, key));
        let mut old = self.record.take().or(stored).unwrap_or_default();
        let time = old.steady(rules.time);
        let (starts, until) = self.starts_at(&place, &old, Snapshot { time, ..rules });
        if let Some(mark) = stored_key.and_then(|key| Mark::read(document, key)) {
            old = Record::of_mark(mark, own, &starts);
        }

        let decision = decide(&old, own, &starts, time);
        let is_closing = closed_at.is_some_and(|at| time.duration_since(at).unsigned_abs() < FADE);
        outputs.extend(change(&decision, own, was_running && is_closing, rules));
        outputs.extend(event(&decision, rules));
        let has_news = decision.started.is_some() || !decision.record.is_like(&old);
        if has_news && surroundings.keeps_volume {
            outputs.push_back(Output::Write(key, decision.record.value()));
        }
        let by_rules_alone = decide(&Record::default(), OwnVolume::FULL, &starts, time);
        *self = RoomVolume {
            record: Some(decision.record),
            place: Some(place),
            known_for: Some(rules.time..until),
            is_zero: by_rules_alone.record.percent() == 0,
        };
    }

    /// The starts that concern the room at its new `place`, and when they may change next.
    fn starts_at(
        &self,
        place: &Place,
        record: &Record,
        Snapshot { table, time, .. }: Snapshot<'_>,
    ) -> (Vec<Start>, Timestamp) {
        // A room that leaves a station keeps the volume of its span until the span ends.
        let keep = |rule: &Rule| {
            let is_for_station = rule.rooms.is_empty() || rule.music().is_some();
            rule.volume().is_some()
                && (place.obeys(rule) || is_for_station && record.has_span(rule.id))
        };
        let start = |state: State| {
            let rule = table.rule(state.rule)?;
            let is_named = !rule.rooms.is_empty();
            let has_arrived = self.place.as_ref().is_some_and(|was| !was.is_under(rule));
            let has_moved = !is_named && (has_arrived || !place.obeys(rule));
            Some(Start {
                state,
                percent: rule.volume()?,
                is_named,
                reach: if has_moved {
                    Reach::Moved
                } else {
                    Reach::Addressed
                },
            })
        };
        let starts = starts(table, time, &keep).into_iter().filter_map(start);
        (starts.collect(), next_boundary(table, time, &keep))
    }
}

impl Place {
    /// `None` if the node has no speaker.
    fn of(surroundings: &Surroundings<'_>) -> Option<Place> {
        let (_, own) = surroundings.own;
        Some(Place {
            name: own.name.clone(),
            speaker: own.speaker?.id,
            station: own.station.clone(),
            usual_station: surroundings.usual_station.map(Into::into),
        })
    }

    /// Whether a rule addresses the room where it is, or where it usually is.
    fn is_under(&self, rule: &Rule) -> bool {
        self.is_addressed_on(&self.station, rule) || self.is_addressed_on(&self.usual_station, rule)
    }

    /// Whether a rule applies now. While the room plays a rule's music of its own, those of its usual station wait for its return.
    fn obeys(&self, rule: &Rule) -> bool {
        if let Some(own) = rule.music_station().filter(|_| !rule.rooms.is_empty()) {
            // The volume of music for chosen rooms is not meant for what they play until that has started.
            let station = self.station.as_deref();
            station.is_some_and(|station| is_same_name(station, &own)) && self.is_under(rule)
        } else if self.station.as_deref().is_some_and(is_station_of_rooms) {
            self.is_addressed_on(&self.station, rule)
        } else {
            self.is_under(rule)
        }
    }

    fn is_addressed_on(&self, station: &Option<String>, rule: &Rule) -> bool {
        rule.addresses(&self.name, self.speaker, station.as_deref())
    }
}

/// The output that takes the room to the decided volume. If its music `is_closing`, a rise waits for the fade.
fn change(
    decision: &Decision<'_>,
    own: OwnVolume,
    is_closing: bool,
    rules: Snapshot<'_>,
) -> Option<Output> {
    let percent = decision.record.percent();
    // The ramp of a music rule is for its music.
    let started = decision.started.map(|start| &start.state);
    let ramp = started
        .filter(|state| sets_only_volume(state.rule, rules))
        .and_then(|state| rules.ramp_of(state));
    match ramp {
        _ if percent == own.percent => None,
        Some(ramp) => Some(Output::RampVolume(percent, ramp)),
        None if is_closing && percent > own.percent => {
            Some(Output::RampVolume(percent, Ramp::AFTER_MUSIC))
        }
        None => Some(Output::Volume(percent)),
    }
}

/// The report of a decision. A music rule is reported with its music.
fn event(decision: &Decision<'_>, rules: Snapshot<'_>) -> Option<Output> {
    let started = decision.started.map(|start| start.state.rule);
    let rule = started.or(decision.ended)?;
    let is_end = started.is_none();
    sets_only_volume(rule, rules).then_some(Output::Applied { rule, is_end })
}

fn sets_only_volume(rule: RuleId, rules: Snapshot<'_>) -> bool {
    rules.table.rule(rule).and_then(Rule::music).is_none()
}
