//! The columns that say which station a room plays, and where it returns to after a temporary move or after being off.
//!
//! A temporary move writes `station` like any other. Its way back is in a second column, which
//! counts only while both have the same stamp. Whoever writes `station` alone thus ends the move, even without knowing of that column.
//! The last station of a room that is off, or on a temporary station, follows the same rule.

use std::collections::BTreeMap;

use super::{
    FIXED_NAME, LAST_STATION, OFF, Row, STATION, StoredLoan, Tuning, WAY_BACK, is_name, text,
};
use crate::site::document::Document;
use lanradio_wire::site::{Stamp, Value};

/// Where a room returns to after a temporary move.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WayBack {
    /// The station that it left; empty for the unnamed one.
    pub home: String,
    /// The room returns at the first boundary of that station's opening hours after this time, in microseconds since 1970.
    pub since_us: i64,
}

/// What each room of resident speakers was last tuned to, by its name in lower case.
pub(in crate::site) struct RoomTunings(BTreeMap<String, Tuned>);

/// The effect of one move.
#[derive(Clone)]
pub(super) struct Tuned {
    pub(super) stamp: Stamp,
    pub(super) tuning: Tuning,
    pub(super) way_back: Option<WayBack>,
    last_station: Option<String>,
}

impl WayBack {
    pub(in crate::site) fn value(&self) -> Value {
        text(&format!("{} {}", self.since_us, self.home))
    }

    fn parse(text: &str) -> Option<WayBack> {
        let (since_us, home) = text.split_once(' ')?;
        let way_back = WayBack {
            home: home.into(),
            since_us: since_us.parse().ok()?,
        };
        (is_name(home) && home != OFF).then_some(way_back)
    }
}

impl RoomTunings {
    pub(in crate::site) fn of(document: &Document) -> RoomTunings {
        let tuned = Row::having(document, STATION).filter(Row::is_resident);
        let tuned = tuned.filter_map(|row| {
            let name = row.name(FIXED_NAME).or(row.chosen_name())?;
            Some((name.to_lowercase(), row.own_tuning()?))
        });
        let mut tuned: Vec<_> = tuned.collect();
        tuned.sort_by_key(|(_, tuned)| tuned.stamp);
        let mut rooms = BTreeMap::new();
        rooms.extend(tuned);
        RoomTunings(rooms)
    }
}

impl Row<'_> {
    /// The latest tuning of this speaker, or of a resident one in its `room`. A speaker that joins a room plays what that room plays.
    pub(in crate::site) fn tuning(
        &self,
        room: Option<&str>,
        rooms: &RoomTunings,
    ) -> Option<Tuning> {
        Some(self.latest_tuning(room, rooms)?.tuning)
    }

    /// The way back, if the tuning that [`Row::tuning`] returns is temporary.
    pub(in crate::site) fn way_back(
        &self,
        room: Option<&str>,
        rooms: &RoomTunings,
    ) -> Option<WayBack> {
        self.latest_tuning(room, rooms)?.way_back
    }

    /// The station before the room was turned off or lent to a temporary one, if the tuning that [`Row::tuning`] returns has recorded one.
    pub(in crate::site) fn last_station(
        &self,
        room: Option<&str>,
        rooms: &RoomTunings,
    ) -> Option<String> {
        self.latest_tuning(room, rooms)?.last_station
    }

    /// The loan that overrides [`Row::tuning`], unless somebody has moved the room since.
    pub(in crate::site) fn loan(
        &self,
        room: Option<&str>,
        rooms: &RoomTunings,
    ) -> Option<StoredLoan> {
        self.stored_loan()
            .filter(|stored| stored.overrides == self.move_counter(room, rooms))
    }

    /// A number that changes whenever somebody moves the room.
    pub(in crate::site) fn move_counter(&self, room: Option<&str>, rooms: &RoomTunings) -> u64 {
        let latest = self.latest_tuning(room, rooms);
        latest.map_or(0, |tuned| tuned.stamp.counter)
    }

    pub(super) fn latest_tuning(&self, room: Option<&str>, rooms: &RoomTunings) -> Option<Tuned> {
        let of_room = room.and_then(|name| rooms.0.get(&name.to_lowercase()).cloned());
        let tunings = self.own_tuning().into_iter().chain(of_room);
        tunings.max_by_key(|tuned| tuned.stamp)
    }

    pub(super) fn own_tuning(&self) -> Option<Tuned> {
        let tuning = match self.name(STATION)? {
            OFF => Tuning::Off,
            station => Tuning::Station(station.into()),
        };
        let stamp = self.stamp(STATION)?;
        let way_back = self.text(WAY_BACK).and_then(WayBack::parse);
        let last_station = self
            .name(LAST_STATION)
            .filter(|_| self.stamp(LAST_STATION) == Some(stamp));
        Some(Tuned {
            stamp,
            tuning,
            way_back: way_back.filter(|_| self.stamp(WAY_BACK) == Some(stamp)),
            last_station: last_station.map(Into::into),
        })
    }
}
