//! This node's room and the rules' music: its loan to the station of a rule for chosen rooms, and what it does when a rule's music starts.
//!
//! Each speaker lends and returns itself, so no other node's failure concerns it. The loan is in the document, and names the start that has
//! caused it. A restart therefore neither repeats the move nor misses the return.

use std::collections::VecDeque;
use std::ops::Range;

use jiff::Timestamp;

use super::interface::{FADE, Output, Ramp, Surroundings};
use super::music::Station;
use super::room_rules::RoomRules;
use super::tracker::{Snapshot, Tracker};
use lanradio_core::site::{Loan, Overrides};
use lanradio_wire::directory::is_same_name;
use lanradio_wire::site::{Playback, SpeakerId};
use lanradio_wire::time::Instant;

/// The music rules that concern this room.
#[derive(Debug, Default)]
pub(super) struct RoomMusic {
    /// Follows the rules that name the room.
    tracker: Tracker,
    /// The name and speaker by which they do so.
    address: Option<(String, SpeakerId)>,
    /// When the music that the room is leaving has faded out.
    faded_at: Option<Instant>,
    heard: Option<Heard>,
}

/// The station that the room was last seen on, and its rule.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Heard {
    station: Option<String>,
    /// The id of the state whose music held there.
    open: Option<u64>,
    /// That music had been started.
    has_music: bool,
}

impl RoomMusic {
    pub(super) fn known_for(&self) -> Option<&Range<Timestamp>> {
        self.tracker.known_for()
    }

    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        self.faded_at
    }

    /// The `stations` must have been advanced to the time of `rules`.
    pub(super) fn advance(
        &mut self,
        mut rules: Snapshot<'_>,
        stations: &[Station],
        surroundings: &Surroundings<'_>,
        now: Instant,
        outputs: &mut VecDeque<Output>,
    ) {
        let (process, own) = surroundings.own;
        let Some(speaker) = own.speaker else {
            return;
        };
        let address = Some((own.name.clone(), speaker.id));
        rules.is_edited |= std::mem::replace(&mut self.address, address) != self.address;
        let playing = Overrides::of(surroundings.document, process, own)
            .unwrap_or_default()
            .playing();
        let room = RoomRules {
            table: rules.table,
            room: &own.name,
            speaker: speaker.id,
            usual: playing.usual.station(),
        };
        self.tracker.follow(rules, |rule| room.names_room(rule));
        let current = Loan::of(surroundings.document, process, own);
        let wanted = self.wanted(room, current.as_ref(), stations, rules.time);
        let wanted = wanted.filter(|_| !speaker.fixed.station);
        let mut station = own.station.clone();
        let is_on = |loan: &Loan| {
            own.station
                .as_ref()
                .is_some_and(|own| is_same_name(own, &loan.station))
        };
        let is_lent = current.as_ref().is_some_and(is_on);
        let moves = wanted != current && wanted.as_ref().map_or(is_lent, |loan| !is_on(loan));
        // The station of a rule that has just ended counts as paused while it fades.
        let is_heard =
            own.playback == Playback::Playing || is_lent && own.playback == Playback::Paused;
        if moves && is_heard && self.faded_at.is_none() {
            outputs.push_back(Output::FadeOut);
            self.faded_at = Some(now + FADE);
        }
        if moves && self.faded_at.is_some_and(|at| now < at) {
            return;
        }
        if self.faded_at.take().is_some() || moves {
            outputs.push_back(Output::FadeIn(Ramp::SHORT));
        }
        if moves {
            station = wanted.as_ref().map(|loan| loan.station.clone());
        }
        if wanted != current {
            outputs.push_back(Output::Lend(wanted));
        }
        let known = stations.iter().find(|known| known.is(station.as_deref()));
        self.follow_start(station, known, rules, outputs);
    }

    /// The loan that the room should have. A rule takes the room only once its music has started, and until then the room plays on.
    fn wanted(
        &self,
        room: RoomRules<'_>,
        current: Option<&Loan>,
        stations: &[Station],
        time: Timestamp,
    ) -> Option<Loan> {
        if let Some(trial) = current.filter(|loan| **loan == room.trial(&loan.station, time)) {
            return Some(trial.clone());
        }
        let state = self
            .tracker
            .state()
            .filter(|state| room.is_held_by(state, time))?;
        let loan = Loan {
            start: state.id,
            station: room.table.rule(state.rule)?.music_station()?.into(),
        };
        let station_of = |loan: &Loan| stations.iter().find(|known| known.is(Some(&loan.station)));
        if station_of(&loan).is_some_and(Station::has_music) {
            return Some(loan);
        }
        let is_open =
            |loan: &&Loan| station_of(loan).is_some_and(|station| station.open_state().is_some());
        current.filter(is_open).cloned()
    }

    /// Joins the ramp of a rule that has opened on the room's station, and wakes the room once that rule's music has started.
    fn follow_start(
        &mut self,
        name: Option<String>,
        station: Option<&Station>,
        rules: Snapshot<'_>,
        outputs: &mut VecDeque<Output>,
    ) {
        let open = station.and_then(Station::open_state);
        let heard = Heard {
            station: name,
            open: open.map(|state| state.id),
            has_music: station.is_some_and(Station::has_music),
        };
        let before = self.heard.replace(heard.clone());
        let has_stayed = before
            .as_ref()
            .is_some_and(|before| before.station == heard.station);
        if has_stayed && heard.has_music && before != self.heard {
            outputs.push_back(Output::Wake);
        }
        if !has_stayed || before.is_some_and(|before| before.open != heard.open) {
            outputs.extend(
                open.and_then(|state| rules.ramp_of(state))
                    .map(Output::FadeIn),
            );
        }
    }
}
