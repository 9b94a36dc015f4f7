//! The choice of a station by one of its rooms: `--room`, and the flags that are mistaken for it.

use super::commands::Command;
use crate::base::error::AppError;
use crate::features::site::report::{Report, Room};
use crate::network::target::Station;
use lanradio_core::site::Refusal;
use lanradio_sys::system::console::quoted;
use lanradio_sys::terminal::sanitize;
use lanradio_wire::directory::is_same_name;

/// The station that the room with this name or id plays.
///
/// # Errors
/// If there is no such room, it plays nothing, or the name means rooms on several stations.
pub(super) fn station_of(name: &str, report: &Report) -> Result<Station, AppError> {
    let refuse = |why: String| Err(AppError::Refused(sanitize(&why)));
    let mut rooms = Vec::from_iter(report.rooms.iter().filter(|room| room.is_called(name)));
    if rooms.iter().any(|room| is_same_name(&room.name, name)) {
        rooms.retain(|room| is_same_name(&room.name, name));
    }
    if rooms.is_empty() {
        let rooms = report.rooms.iter().map(|room| room.name.clone()).collect();
        let name = name.into();
        return refuse(Refusal::NoSuchRoom { name, rooms }.wording().to_string());
    }
    rooms.retain(|room| room.online);
    match rooms[..] {
        [] => refuse(format!("{name} is offline; check its power and network")),
        [room, ..] if rooms.iter().any(|other| !plays_the_same(room, other)) => {
            let ids = rooms.iter().map(|room| room.id.clone()).collect();
            let name = name.into();
            refuse(Refusal::Ambiguous { name, ids }.wording().to_string())
        }
        [room, ..] if room.off => refuse(format!(
            "{name} is off; to turn it on, use `lanradio tune {} -`",
            quoted(name)
        )),
        [room, ..] => Ok(room
            .station
            .clone()
            .map_or(Station::OfGroup, Station::Named)),
    }
}

/// Whether a user might expect `--name` to choose the room. `add` runs a node of that name, and `queue` only reads.
pub(super) fn mistakes_name(command: &Command) -> bool {
    command.room().is_some() && !matches!(command, Command::Add(_) | Command::Queue(_))
}

/// Why `--name` is refused, if its room is on a station other than the command's.
pub(super) fn name_refusal(name: &str, station: Option<&str>, report: &Report) -> Option<String> {
    let is_named = |room: &&Room| is_same_name(&room.name, name) && !room.off;
    let rooms = Vec::from_iter(report.rooms.iter().filter(is_named));
    let is_elsewhere = !rooms.is_empty() && !rooms.iter().any(|room| room.is_on(station));
    is_elsewhere.then(|| {
        sanitize(&format!(
            "--name does not choose a room, and {name} is on another station; use --room {}",
            quoted(name)
        ))
    })
}

/// What to type instead, if `station` is the name of a room and no such station has a room or is on air.
pub(super) fn station_hint(station: &str, takes_room: bool, report: &Report) -> Option<String> {
    let mut on_air = report.stations.iter().filter(|known| known.on_air);
    if on_air.any(|known| {
        known
            .name
            .as_deref()
            .is_some_and(|name| is_same_name(name, station))
    }) {
        return None;
    }
    let room = report.room_mistaken_for(station)?;
    let remedy = match &room.station {
        _ if takes_room => format!("use --room {}", quoted(&room.name)),
        Some(own) => format!("use --station {}", quoted(own)),
        None => "omit --station".into(),
    };
    Some(format!("{} is a room, not a station; {remedy}", room.name))
}

fn plays_the_same(room: &Room, other: &Room) -> bool {
    room.off == other.off && room.station == other.station
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn home() -> Report {
        let rooms = json!([
            { "name": "attic", "online": true, "station": "attic music" },
            { "name": "cellar", "online": false },
            { "name": "kitchen", "online": true },
            { "name": "pi", "online": true, "id": "aaaa" },
            { "name": "pi", "online": true, "id": "bbbb", "station": "porch", "speakers": [{ "id": "bbbb" }] },
            { "name": "porch", "online": true, "off": true },
        ]);
        serde_json::from_value(json!({ "rooms": rooms })).unwrap()
    }

    #[test]
    fn room_stands_for_the_station_that_it_plays() {
        let station = |name| station_of(name, &home()).map_err(|error| error.to_string());
        assert_eq!(station("Attic"), Ok(Station::Named("attic music".into())));
        assert_eq!(station("kitchen"), Ok(Station::OfGroup));
        assert_eq!(station("bbbb"), Ok(Station::Named("porch".into())));
        for (name, reason) in [
            ("hall", "the rooms are: attic, cellar"),
            ("cellar", "is offline"),
            ("porch", "is off;"),
            ("pi", "aaaa, bbbb"),
        ] {
            let error = station(name).unwrap_err();
            assert!(error.contains(reason), "{error}");
        }
    }

    #[test]
    fn name_is_refused_only_if_its_room_is_on_another_station() {
        for (name, station, is_refused) in [
            ("attic", None, true),
            ("kitchen", Some("attic music"), true),
            ("attic", Some("Attic Music"), false),
            ("kitchen", None, false),
            ("laptop", None, false),
            ("porch", None, false),
            ("pi", None, false),
        ] {
            let refusal = name_refusal(name, station, &home());
            assert_eq!(refusal.is_some(), is_refused, "{name} {station:?}");
        }
    }

    #[test]
    fn room_that_is_given_as_a_station_gets_the_flag_that_works() {
        let hint = |station, takes_room| station_hint(station, takes_room, &home());
        for (station, takes_room, remedy) in [
            ("attic", true, format!("--room {}", quoted("attic"))),
            (
                "attic",
                false,
                format!("--station {}", quoted("attic music")),
            ),
            ("kitchen", false, "omit --station".into()),
        ] {
            assert!(hint(station, takes_room).unwrap().ends_with(&remedy));
        }
        assert_eq!(hint("porch", true), None, "a room is on that station");
        assert_eq!(hint("jazz", true), None);
    }
}
