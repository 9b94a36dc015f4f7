//! The edits that move a room to another station or turn it off and on, and the station's part in renaming and removing speakers.

use std::cell::LazyCell;

use super::{Columns, Editor};
use crate::site::document::Document;
use crate::site::refusal::Refusal;
use crate::site::schema::{self, OFF, Tuning, WayBack, checked_name, text};
use crate::site::view::{Room, SpeakerView, View};
use lanradio_wire::directory::is_same_name;
use lanradio_wire::site::{Playback, Value};

/// The move of a room.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Move {
    /// The room's name or id.
    pub room: String,
    /// Its new station: empty for the unnamed one, and `None` to turn it off.
    pub station: Option<String>,
    /// Makes the move temporary, unless it leads to the home itself.
    pub way_back: Option<WayBack>,
    /// The station was started for this move, and is to end once nothing needs it. A station that is listed for good stays so.
    pub is_station_temporary: bool,
}

/// What a user has chosen for a speaker to play.
#[derive(Default, PartialEq)]
pub(super) struct Choice {
    station: Option<Value>,
    way_back: Option<WayBack>,
    /// The station to return to, if the speaker is off or on a temporary station.
    last_station: Option<String>,
}

impl Move {
    /// A move that lasts, to a station that stays.
    pub fn lasting(room: String, station: Option<String>) -> Move {
        Move {
            room,
            station,
            way_back: None,
            is_station_temporary: false,
        }
    }
}

impl Choice {
    pub(super) fn columns(&self) -> Columns {
        let mut columns = vec![(schema::STATION, self.station.clone())];
        let way_back = self.way_back.as_ref().map(WayBack::value);
        columns.extend(way_back.map(|value| (schema::WAY_BACK, Some(value))));
        let last_station = self.last_station.as_deref().map(text);
        columns.extend(last_station.map(|value| (schema::LAST_STATION, Some(value))));
        columns
    }

    fn is_off(&self) -> bool {
        self.station == Some(text(OFF))
    }

    /// What a room that is turned off now is to remember: its home, so that turning it on does not make a temporary move last.
    fn station_to_remember(self) -> Option<String> {
        if self.is_off() {
            return self.last_station.filter(|name| name != OFF);
        }
        let station = schema::as_text(self.station.as_ref()).map(Into::into);
        self.way_back.map(|way_back| way_back.home).or(station)
    }

    /// The choice that lasts: the station that the speaker has left for a while, or else its present one. `None` if it is automatic.
    pub(super) fn home(self, is_temporary: impl Fn(&str) -> bool) -> Option<String> {
        let station = schema::as_text(self.station.as_ref()).map(Into::into);
        let home = self.way_back.map(|way_back| way_back.home).or(station)?;
        if is_temporary(&home) {
            self.last_station
        } else {
            Some(home)
        }
    }
}

impl View {
    /// For each room, the station that it is tuned to or would be turned on to. `None` if it would choose one by itself.
    pub fn last_stations(&self, document: &Document) -> Vec<Option<String>> {
        let editor = LazyCell::new(|| Editor::new(document, self));
        let of_room = |room: &Room| {
            let main = room.main();
            main.station.clone().or_else(|| editor.last_station(main))
        };
        self.rooms.iter().map(of_room).collect()
    }
}

impl Editor<'_> {
    pub(super) fn tune(&mut self, wanted: &Move) -> Result<(), Refusal> {
        let station = match wanted.station.as_deref() {
            None => OFF.into(),
            Some("") => String::new(),
            Some(name) => self.list_station(name, wanted.is_station_temporary)?,
        };
        let room = self.view.find_room(&wanted.room)?;
        let way_back = wanted.way_back.clone();
        let is_temporary = |name: &str| schema::is_temporary_station(self.document, name);
        let is_started = wanted.is_station_temporary
            && !station.is_empty()
            && !schema::is_listed_for_good(self.document, &station);
        let last_station = match wanted.station {
            None => self.chosen_station(room.main()).station_to_remember(),
            Some(_) if is_started || is_temporary(&station) => {
                self.chosen_station(room.main()).home(is_temporary)
            }
            Some(_) => None,
        };
        let choice = Choice {
            station: Some(text(&station)),
            way_back: way_back.filter(|way_back| !is_same_name(&way_back.home, &station)),
            last_station,
        };
        for speaker in &room.speakers {
            if !speaker.info.fixed.station {
                self.set(speaker, choice.columns());
            } else if !speaker.is_on(&station) {
                return Err(Refusal::Tied(speaker.name.clone()));
            }
            if wanted.station.is_some() {
                self.wake(speaker);
            }
        }
        Ok(())
    }

    /// Wakes a room, and returns its speakers that are off to their last station. Without one, they choose as new speakers do.
    pub(super) fn turn_on(&mut self, room: &str) -> Result<(), Refusal> {
        for speaker in &self.view.find_room(room)?.speakers {
            self.wake(speaker);
            if speaker.is_lent || !self.chosen_station(speaker).is_off() {
                continue;
            }
            let station = match self.last_station(speaker) {
                Some(name) if !name.is_empty() => Some(self.list_station(&name, false)?),
                station => station,
            };
            self.set(speaker, [(schema::STATION, station.as_deref().map(text))]);
        }
        Ok(())
    }

    /// The columns that take a speaker off a temporary station, which ends once no listed room needs it.
    pub(super) fn way_home(&self, speaker: &SpeakerView) -> Columns {
        let is_temporary = |name: &str| schema::is_temporary_station(self.document, name);
        if !speaker.station.as_deref().is_some_and(is_temporary) {
            return Vec::new();
        }
        let home = self.chosen_station(speaker).home(is_temporary);
        vec![(schema::STATION, home.as_deref().map(text))]
    }

    /// The station that a speaker is turned on to. A station that has been removed or has ended is forgotten, unless it is in use again.
    fn last_station(&self, speaker: &SpeakerView) -> Option<String> {
        let exists = |name: &String| {
            self.view.station(name).is_some() || !schema::is_removed_station(self.document, name)
        };
        let choice = self.chosen_station(speaker);
        choice.station_to_remember().filter(exists)
    }

    /// Stores the room's station for the speakers that stay in it, which may have only inherited it from those that are `leaving`.
    pub(super) fn keep_station(&mut self, room: &Room, leaving: &[&SpeakerView]) {
        for speaker in &room.speakers {
            let station = self.chosen_station(speaker);
            if !(leaving.contains(&speaker)
                || speaker.info.fixed.station
                || self.has_station(speaker, &station))
            {
                self.set(speaker, station.columns());
            }
        }
    }

    /// The station that a user has chosen for a speaker. An automatic choice is never stored.
    pub(super) fn chosen_station(&self, speaker: &SpeakerView) -> Choice {
        if speaker.info.fixed.station {
            return Choice {
                station: speaker.station.as_deref().map(text),
                ..Choice::default()
            };
        }
        self.choice(speaker, speaker.chosen_name())
    }

    /// Whether the speaker's own row holds this choice.
    pub(super) fn has_station(&self, speaker: &SpeakerView, station: &Choice) -> bool {
        self.choice(speaker, None) == *station
    }

    /// The latest choice for this speaker, or for another one in `room`.
    pub(super) fn choice(&self, speaker: &SpeakerView, room: Option<&str>) -> Choice {
        let row = self.row(speaker);
        Choice {
            station: match row.tuning(room, &self.tunings) {
                Some(Tuning::Station(name)) => Some(text(&name)),
                Some(Tuning::Off) => Some(text(OFF)),
                Some(Tuning::Automatic) | None => None,
            },
            way_back: row.way_back(room, &self.tunings),
            last_station: row.last_station(room, &self.tunings),
        }
    }

    /// Lists the named station that a room is moved to, and returns its name in the usual spelling.
    fn list_station(&mut self, name: &str, is_temporary: bool) -> Result<String, Refusal> {
        if is_same_name(name.trim(), OFF) {
            return Err(Refusal::Invalid(
                "a room cannot be tuned to a station named off; choose another name".into(),
            ));
        }
        let name = checked_name(name)?;
        let known = self.view.station(name);
        let name = known.map_or(name, |known| &known.name);
        if is_temporary || schema::is_temporary_station(self.document, name) {
            let changes = schema::record_temporary_station(self.document, name);
            self.effect.changes.extend(changes);
        } else if known.is_some_and(|known| known.playback != Playback::Waiting) {
            // A station that is not on air may be a typo, so it is listed only while a room is tuned to it.
            let changes = schema::record_station(self.document, name);
            self.effect.changes.extend(changes);
        }
        Ok(name.into())
    }
}
