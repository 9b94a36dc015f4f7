//! Which music rule holds one room, as a function of the rules and the time.
//!
//! A span holds its room to its end. A single time holds it until a music rule next starts or ends, for that room or on its usual station.

use jiff::Timestamp;

use super::holding::{LOOK_AHEAD, State, holding};
use super::music::plays_on;
use crate::{Rule, Timetable};
use lanradio_core::site::Loan;
use lanradio_wire::site::SpeakerId;

/// How many boundaries ahead to look for a room's return. If rules hold the room beyond them, no return is promised.
const MAX_BOUNDARIES: usize = 16;

/// The music rules that concern one speaker.
#[derive(Clone, Copy, Debug)]
pub struct RoomRules<'a> {
    /// All rules.
    pub table: &'a Timetable,
    /// The name of the speaker's room.
    pub room: &'a str,
    /// The speaker.
    pub speaker: SpeakerId,
    /// Its usual station; `None` if it is usually off.
    pub usual: Option<&'a str>,
}

impl RoomRules<'_> {
    /// The loan with which somebody tries a rule's music at `time`. It names the next boundary, and is in force until then.
    pub fn trial(&self, station: &str, time: Timestamp) -> Loan {
        let end = self.boundaries(time).next().unwrap_or(Timestamp::MAX);
        Loan {
            start: end.as_second().cast_unsigned(),
            station: station.into(),
        }
    }

    /// When a room that is lent at `time` returns to its usual station; `None` if it does not.
    pub fn returns_at(&self, time: Timestamp) -> Option<Timestamp> {
        let is_free = |at: &Timestamp| {
            let state = holding(self.table, *at, &|rule| self.names_room(rule));
            !state.is_some_and(|state| self.is_held_by(&state, *at))
        };
        self.boundaries(time).take(MAX_BOUNDARIES).find(is_free)
    }

    /// Whether a rule plays music in this room, as one of its chosen rooms.
    pub(super) fn names_room(&self, rule: &Rule) -> bool {
        rule.music().is_some() && rule.addresses(self.room, self.speaker, None)
    }

    /// Whether `state`, which is the latest of the rules that name the room, still holds it at `time`.
    pub(super) fn is_held_by(&self, state: &State, time: Timestamp) -> bool {
        let is_usual = |rule: &Rule| self.is_on_usual_station(rule);
        let mut since = self.table.between(state.boundary, time, is_usual);
        state.action.is_some() && (state.is_span || since.next().is_none())
    }

    fn is_on_usual_station(&self, rule: &Rule) -> bool {
        self.usual.is_some_and(|usual| plays_on(rule, usual))
    }

    /// The starts and ends after `time` of the music for the room and its usual station.
    fn boundaries(&self, time: Timestamp) -> impl Iterator<Item = Timestamp> {
        let until = time.checked_add(LOOK_AHEAD).unwrap_or(Timestamp::MAX);
        let keep = |rule: &Rule| self.names_room(rule) || self.is_on_usual_station(rule);
        self.table.between(time, until, keep).map(|one| one.at)
    }
}
