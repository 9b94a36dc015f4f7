//! The edits that move a room to another station, and the station's part in renaming and removing speakers.

use super::{Columns, Editor};
use crate::site::refusal::Refusal;
use crate::site::schema::{self, OFF, Tuning, WayBack, checked_name, text};
use crate::site::view::{Member, Room};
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
#[derive(PartialEq)]
pub(super) struct Choice {
    station: Option<Value>,
    way_back: Option<WayBack>,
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
        columns
    }
}

impl Editor<'_> {
    pub(super) fn tune(&mut self, wanted: &Move) -> Result<(), Refusal> {
        let station = match wanted.station.as_deref() {
            None => OFF.into(),
            Some("") => String::new(),
            Some(name) => self.list_station(name, wanted.is_station_temporary)?,
        };
        let way_back = wanted.way_back.clone();
        let choice = Choice {
            station: Some(text(&station)),
            way_back: way_back.filter(|way_back| !is_same_name(&way_back.home, &station)),
        };
        for member in &self.view.find_room(&wanted.room)?.members {
            if !member.speaker.fixed.station || member.is_released() {
                self.set(member, choice.columns())?;
            } else if !member.is_on(&station) {
                return Err(Refusal::Tied(member.name.clone()));
            }
        }
        Ok(())
    }

    /// Stores the room's station for the speakers that stay in it, which may have only inherited it from those that are `leaving`.
    pub(super) fn keep_station(&mut self, room: &Room, leaving: &[&Member]) -> Result<(), Refusal> {
        for member in &room.members {
            let station = self.chosen_station(member);
            if !(leaving.contains(&member)
                || member.speaker.fixed.station
                || self.has_station(member, &station))
            {
                self.set(member, station.columns())?;
            }
        }
        Ok(())
    }

    /// The station that a user has chosen for a speaker. An automatic choice is never stored.
    pub(super) fn chosen_station(&self, member: &Member) -> Choice {
        if member.speaker.fixed.station {
            return Choice {
                station: member.station.as_deref().map(text),
                way_back: None,
            };
        }
        self.choice(member, member.chosen_name())
    }

    /// Whether the speaker's own row holds this choice.
    pub(super) fn has_station(&self, member: &Member, station: &Choice) -> bool {
        self.choice(member, None) == *station
    }

    /// The latest choice for this speaker, or for another one in `room`.
    fn choice(&self, member: &Member, room: Option<&str>) -> Choice {
        let row = self.row(member);
        Choice {
            station: match row.tuning(room, &self.tunings) {
                Some(Tuning::Station(name)) => Some(text(&name)),
                Some(Tuning::Off) => Some(text(OFF)),
                Some(Tuning::Automatic) | None => None,
            },
            way_back: row.way_back(room, &self.tunings),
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
