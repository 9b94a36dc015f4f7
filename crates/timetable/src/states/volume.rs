//! The scheduled volume of this node's room.

use std::collections::VecDeque;
use std::ops::Range;

use jiff::Timestamp;

use super::interface::{Output, Ramp, Surroundings};
use super::records::Mark;
use super::tracker::{Snapshot, Tracker};
use crate::{Action, Rule};
use lanradio_wire::room::MAX_VOLUME;
use lanradio_wire::site::SpeakerId;

/// The volume rules that address this room, and which of them has been applied.
#[derive(Debug, Default)]
pub(super) struct RoomVolume {
    tracker: Tracker,
    /// The name, speaker and station by which rules address the room.
    address: Option<(String, SpeakerId, Option<String>)>,
}

impl RoomVolume {
    pub(super) fn known_for(&self) -> Option<&Range<Timestamp>> {
        self.tracker.known_for()
    }

    /// Whether a rule holds the room at 0 %.
    pub(super) fn is_zero(&self) -> bool {
        self.tracker
            .state()
            .is_some_and(|state| state.action == Some(Action::Volume(0)))
    }

    /// Applies the state that is due. `closed_at` is when the music of the room's station ended, if it has not begun again.
    pub(super) fn advance(
        &mut self,
        mut rules: Snapshot<'_>,
        closed_at: Option<Timestamp>,
        surroundings: &Surroundings<'_>,
        outputs: &mut VecDeque<Output>,
    ) {
        let (_, own) = surroundings.own;
        let time = rules.time;
        let Some(speaker) = own.speaker else {
            return;
        };
        let address = Some((own.name.clone(), speaker.id, own.station.clone()));
        let has_moved = std::mem::replace(&mut self.address, address) != self.address;
        let keep = |rule: &Rule| {
            matches!(rule.action, Action::Volume(_))
                && rule.addresses(&own.name, speaker.id, own.station.as_deref())
        };
        rules.is_edited |= has_moved;
        let was_running = self.tracker.known_for().is_some();
        self.tracker.follow(rules, keep);
        let key = Mark::volume_key(speaker.id);
        if surroundings.keeps_volume && self.tracker.mark().is_none() {
            self.tracker
                .handle_mark(Mark::read(surroundings.document, &key), time);
        }
        let earlier = self.tracker.mark();
        if !self.tracker.is_early(time) {
            self.apply(
                speaker.volume.percent,
                was_running,
                closed_at,
                rules,
                outputs,
            );
        }
        if let Some(mark) = self.tracker.mark().filter(|mark| Some(*mark) != earlier)
            && surroundings.keeps_volume
        {
            outputs.push_back(Output::Write(key, mark.value()));
        }
    }

    fn apply(
        &mut self,
        current: u16,
        was_running: bool,
        closed_at: Option<Timestamp>,
        rules: Snapshot<'_>,
        outputs: &mut VecDeque<Output>,
    ) {
        let time = rules.time;
        let is_due = self.tracker.is_due(time);
        let before = self
            .tracker
            .mark()
            .and_then(|mark| u16::try_from(mark.detail?).ok())
            .filter(|percent| *percent <= MAX_VOLUME);
        let state = match self.tracker.state() {
            Some(state) if is_due => state.clone(),
            Some(state) if state.is_span => return,
            // The span's rule was removed or moved while this room was off, so the room has missed its end.
            _ => {
                outputs.extend(before.filter(|_| !was_running).map(Output::Volume));
                return self.tracker.forget_detail();
            }
        };
        let percent = match state.action {
            Some(Action::Volume(percent)) => Some(percent),
            _ => before,
        };
        if let Some(percent) = percent {
            let rule = state.rule;
            let is_end = state.action.is_none();
            let would_swell = was_running && percent > current && closed_at == Some(state.boundary);
            let change = match rules.ramp_of(&state) {
                Some(ramp) => Output::RampVolume(percent, ramp),
                None if would_swell => Output::RampVolume(percent, Ramp::AFTER_MUSIC),
                None => Output::Volume(percent),
            };
            outputs.extend([change, Output::Applied { rule, is_end }]);
        }
        let returns_to = state.is_span.then(|| before.unwrap_or(current).into());
        self.tracker.handle_applied(&state, returns_to, time);
    }
}
