//! Scheduled music and volume, as states that hold from one boundary to the next.
//!
//! A node applies the state that holds now, however long ago its boundary was. It applies each state only once, so a manual change lasts
//! until the next boundary. `docs/spec/timetable-protocol.md` has the rules.
//!
//! * `holding`: the state at a given time; `tracker`: whether it is due; `records`, `source`: what the document remembers
//! * `loudness`: how loud a room is; `room_rules`: which music rule holds it
//! * `volume`, `room_music`: this node's room; `music`: one station; `returns`: the rooms that have left one temporarily

mod holding;
mod interface;
mod loudness;
mod music;
mod records;
mod returns;
mod room_music;
mod room_rules;
mod source;
#[cfg(test)]
mod tests;
mod tracker;
mod volume;

use std::collections::{BTreeSet, VecDeque};
use std::ops::Range;
use std::sync::Arc;

use jiff::Timestamp;

use crate::clock::SiteTime;
pub use crate::rule::MusicKind;
use crate::{Action, Rule, RuleId, Timetable};
pub use interface::{FADE, Failure, Hours, Output, OwnVolume, Ramp, Surroundings};
use lanradio_core::site::Document;
use lanradio_wire::site::{Key, Value};
use lanradio_wire::time::Instant;
use music::Station;
use records::Mark;
pub use records::{Fate, ShuffledLoop};
use returns::Returns;
pub use returns::{has_opening_hours, way_back};
use room_music::RoomMusic;
pub use room_rules::RoomRules;
pub use source::Source;
use tracker::Snapshot;
use volume::RoomVolume;

/// The maximum number of stations with scheduled music. Stations are counted in the order of their names, and rules for further ones do
/// nothing.
pub const MAX_STATIONS: usize = 128;

/// One node's part in scheduled music and volume, as a state machine.
#[derive(Debug, Default)]
pub struct States {
    table: Arc<Timetable>,
    volume: RoomVolume,
    room_music: RoomMusic,
    stations: Vec<Station>,
    returns: Returns,
    /// `None` while there is no scheduled music or volume.
    idle: Option<Idle>,
    /// There is input that [`States::advance`] has not seen.
    has_new_input: bool,
    /// This node has resumed its station, and the station's state is not known yet.
    has_resumed: bool,
    /// When somebody last started music on this node's station, until the station's state has been told.
    started_at: Option<Instant>,
    /// The last fate of the music that this node saw as a leader.
    fate: Option<Fate>,
    outputs: VecDeque<Output>,
}

/// The conditions under which there is nothing to do: the revision is unchanged, the time is within `times`, and `until` has not come.
#[derive(Debug)]
struct Idle {
    revision: u64,
    times: Range<Timestamp>,
    until: Option<Instant>,
}

impl States {
    /// True if [`States::advance`] should be called. `revision` is the current [`Surroundings`] revision. This takes constant time.
    pub fn is_due(
        &self,
        table: &Arc<Timetable>,
        revision: u64,
        time: &SiteTime,
        now: Instant,
    ) -> bool {
        let is_over = |idle: &Idle| {
            idle.revision != revision
                || !idle.times.contains(&time.at(now))
                || idle.until.is_some_and(|until| now >= until)
        };
        self.has_new_input
            || !Arc::ptr_eq(table, &self.table)
            || self.idle.as_ref().is_some_and(is_over)
    }

    /// Performs the work that is due. Call it only with a trusted time, and once the site has settled.
    pub fn advance(
        &mut self,
        table: &Arc<Timetable>,
        surroundings: &Surroundings<'_>,
        time: &SiteTime,
        now: Instant,
    ) {
        let started_at = self.started_at.take().map(|at| time.at(at));
        let time = time.at(now);
        let is_edited = !Arc::ptr_eq(table, &self.table);
        let mut has_rules = self.idle.is_some();
        if is_edited {
            self.table = Arc::clone(table);
            self.list_stations();
            let mut actions = table.rules.iter().map(|rule| &rule.action);
            has_rules = !self.stations.is_empty()
                || actions.any(|action| matches!(action, Action::Volume(_)));
        }
        has_rules |= self.list_own_station(surroundings);
        let rules = Snapshot {
            table,
            is_edited,
            time,
        };
        // The volume depends on the music's state, but has to be set before music starts.
        let mut of_music = VecDeque::new();
        let mut closed_at = None;
        for station in &mut self.stations {
            let is_own = station.is(surroundings.own.1.station.as_deref());
            station.has_resumed = is_own && (station.has_resumed || self.has_resumed);
            station.started_at = started_at.or(station.started_at).filter(|_| is_own);
            station.advance(rules, surroundings, now, &mut of_music);
            if is_own && station.open_state().is_none() {
                closed_at = station.last_boundary();
            }
        }
        self.volume
            .advance(rules, closed_at, surroundings, &mut self.outputs);
        self.outputs.append(&mut of_music);
        let document = surroundings.document;
        self.returns
            .advance(&self.stations, document, time, now, &mut self.outputs);
        self.room_music
            .advance(rules, &self.stations, surroundings, now, &mut self.outputs);
        has_rules |= self.room_music.poll_timeout().is_some();
        self.has_new_input = false;
        self.has_resumed = false;
        let known = self.stations.iter().map(Station::known_for);
        let ends = known
            .chain([self.volume.known_for(), self.room_music.known_for()])
            .flatten()
            .map(|known| known.end);
        let turns = self.stations.iter().filter_map(Station::poll_timeout);
        self.idle = has_rules.then(|| Idle {
            revision: surroundings.revision,
            times: time..ends.fold(Timestamp::MAX, Timestamp::min),
            until: turns
                .chain(self.returns.poll_timeout())
                .chain(self.room_music.poll_timeout())
                .min(),
        });
    }

    /// When to call [`States::advance`] next.
    pub fn poll_timeout(&self, time: &SiteTime) -> Option<Instant> {
        let idle = self.idle.as_ref()?;
        let boundary = (idle.times.end < Timestamp::MAX).then(|| time.local(idle.times.end));
        boundary.into_iter().chain(idle.until).min()
    }

    /// The next action for the node to perform. Actions must be performed in order.
    pub fn poll_output(&mut self) -> Option<Output> {
        self.outputs.pop_front()
    }

    /// The opening hours of a station, as of the last [`States::advance`]; `None` if it has none.
    pub fn hours(&self, station: &str, document: &Document) -> Option<Hours> {
        let station = self.stations.iter().find(|known| known.is(Some(station)))?;
        Some(station.hours(document)).filter(|hours| hours.open.is_some() || hours.until.is_some())
    }

    /// Whether a rule holds this room at 0 %.
    pub fn is_room_silenced(&self) -> bool {
        self.volume.is_zero()
    }

    /// Whether a station's music should wait for a scan of the library, with [`Failure::Scanning`].
    pub fn waits_for_scan(&self, station: &str) -> bool {
        self.stations
            .iter()
            .any(|known| known.is(Some(station)) && known.waits_for_scan())
    }

    /// The rules whose music is due, and has yet to start. `unplayable` names a station that has queued its songs, but cannot play any.
    pub fn pending_music(&self, unplayable: Option<&str>) -> impl Iterator<Item = RuleId> {
        let stations = self.stations.iter();
        stations.filter_map(move |station| station.pending_music(unplayable))
    }

    /// Handles the result of an [`Output::Play`] or an [`Output::Pause`].
    pub fn handle_result(
        &mut self,
        station: &str,
        result: Result<(), Failure>,
        time: &SiteTime,
        now: Instant,
    ) {
        if let Some(station) = self
            .stations
            .iter_mut()
            .find(|known| known.is(Some(station)))
        {
            station.handle_result(result, time.at(now), now, &mut self.outputs);
            self.has_new_input = true;
        }
    }

    /// Records that this node is putting its station on air from a stored queue, which may predate the end of a span.
    pub fn handle_resumed(&mut self) {
        self.has_new_input = true;
        self.has_resumed = true;
    }

    /// Records that somebody has started music on this node's station. No end from before `now` applies to it. This needs no time.
    pub fn handle_started(&mut self, now: Instant) {
        self.has_new_input = true;
        self.started_at = Some(now);
    }

    /// Records the fate of the music on the station that this node leads, or `None` if it leads none. Returns the field to write if the
    /// fate has changed. This needs neither rules nor a time.
    pub fn handle_fate(
        &mut self,
        fate: Option<Fate>,
        station: &str,
        document: &Document,
    ) -> Option<(Key, Value)> {
        // A resumed queue plays without anybody having asked for it.
        let has_resumed =
            || self.has_resumed || self.stations.iter().any(|station| station.has_resumed);
        if fate == self.fate || fate == Some(Fate::Playing) && has_resumed() {
            return None;
        }
        // A station that has had no songs was only an announcement.
        let had_songs = std::mem::replace(&mut self.fate, fate).is_some();
        fate.filter(|fate| had_songs || *fate != Fate::RanOut)?
            .field(document, station)
    }

    /// Adds this node's station if it is within a span although no rule names it, as after a restart. Returns whether it has.
    fn list_own_station(&mut self, surroundings: &Surroundings<'_>) -> bool {
        let own = surroundings.own.1.station.as_deref();
        let is_listed = self.stations.iter().any(|station| station.is(own));
        let is_in_span = |own: &&str| {
            let mark = Mark::read(surroundings.document, &Mark::music_key(own));
            mark.is_some_and(|mark| mark.span.is_some())
        };
        let has_space = self.stations.len() < MAX_STATIONS;
        let unlisted = own.filter(|_| !is_listed && has_space).filter(is_in_span);
        self.stations.extend(unlisted.map(Station::new));
        unlisted.is_some()
    }

    /// Rebuilds the list of stations. Disabled rules count too, so that a station notices when one is enabled. A station whose
    /// last rule is gone stays until it has ended that rule's span.
    fn list_stations(&mut self) {
        let names = self.table.rules.iter().filter_map(Rule::music_station);
        let names = BTreeSet::from_iter(names);
        let mut earlier = std::mem::take(&mut self.stations);
        for name in &names {
            let is_named = |station: &Station| station.is(Some(name));
            if self.stations.len() < MAX_STATIONS && !self.stations.iter().any(is_named) {
                let known = earlier.iter().position(is_named);
                let station =
                    known.map_or_else(|| Station::new(name), |at| earlier.swap_remove(at));
                self.stations.push(station);
            }
        }
        let unfinished = earlier.into_iter().filter(Station::has_span_to_end);
        self.stations.extend(unfinished.take(MAX_STATIONS));
    }
}
