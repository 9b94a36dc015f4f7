//! Formatting of a site's rooms as a table.

use crate::api::endpoint::UNNAMED;
use crate::base::console::title_of;
use crate::features::site::report::{Report, Room, Speaker};
use crate::features::site::settings::to_text;
use crate::reporting::monitor::problem;
use crate::reporting::monitor::table::columns;
use lanradio_core::site::room_settings::{DEVICE, ROOM_SETTINGS, RoomSetting};
use lanradio_sys::terminal::sanitize;

/// The number of digits of an id that are shown. Commands accept this prefix in place of the whole id.
const ID_DIGITS: usize = 8;

/// The cells of a speaker: three before its [`setting_columns`], and three after them.
type Row = [String; ROOM_SETTINGS.len() - 1 + 6];

/// One line for each speaker, then one for each station, and then one for each problem.
pub(crate) fn table(report: &Report) -> String {
    rooms(report, columns) + &problems(report)
}

/// Like [`table`], but without the speakers' settings, ids and versions, so that it fits 80 columns.
pub(crate) fn brief_table(report: &Report) -> String {
    let brief_columns = |rows: &[Row]| {
        let rows = rows.iter().cloned();
        let rows = rows.map(|[room, station, volume, .., state]| [room, station, volume, state]);
        columns(&Vec::from_iter(rows))
    };
    rooms(report, brief_columns) + &problems(report)
}

fn problems(report: &Report) -> String {
    let problems = problem::lines(&report.problems);
    let gap = if problems.is_empty() { "" } else { "\n" };
    format!("{gap}{problems}")
}

fn rooms(report: &Report, lay_out: fn(&[Row]) -> String) -> String {
    if report.rooms.is_empty() {
        return "no rooms; run lanradio listen on a computer with a loudspeaker\n".into();
    }
    let names = setting_columns().map(RoomSetting::name);
    let heading = ["room", "station", "volume"]
        .into_iter()
        .chain(names)
        .chain(["id", "version", "state"]);
    let mut rows = vec![to_row(heading.map(String::from))];
    for room in &report.rooms {
        rows.extend(room.speakers.iter().map(|speaker| row(room, speaker)));
    }
    let name = report
        .name
        .iter()
        .map(|name| format!("{}\n\n", sanitize(name)));
    name.collect::<String>() + &lay_out(&rows) + &stations(report)
}

/// The room settings, in the order of their columns. A device's id is too long for one.
fn setting_columns() -> impl Iterator<Item = &'static RoomSetting> {
    let settings = ROOM_SETTINGS.iter().copied();
    settings.filter(|setting| **setting != DEVICE)
}

fn row(room: &Room, speaker: &Speaker) -> Row {
    let volume = match (speaker.muted, speaker.volume_percent) {
        (true, _) => "muted".into(),
        (false, Some(percent)) => format!("{percent} %"),
        (false, None) => "?".into(),
    };
    let state = match speaker.address {
        Some(address) => format!("online at {address}"),
        None => "offline".into(),
    };
    let station = if room.off {
        "off"
    } else {
        room.station.as_deref().unwrap_or(UNNAMED)
    };
    let lifetime = if room.temporary { " (temporary)" } else { "" };
    let sleep = match room.sleep_minutes {
        Some(minutes) => format!(" (sleeps in {minutes} min)"),
        None if room.asleep => " (asleep)".into(),
        None => String::new(),
    };
    let values = &speaker.settings.0;
    let mut cells = vec![
        sanitize(&room.name),
        sanitize(station) + lifetime + &sleep,
        volume,
    ];
    cells.extend(setting_columns().map(|setting| to_text(setting, &values.or_default(setting))));
    cells.extend([
        sanitize(&speaker.id).chars().take(ID_DIGITS).collect(),
        sanitize(speaker.version.as_deref().unwrap_or("?")),
        state,
    ]);
    to_row(cells.into_iter())
}

fn to_row(mut cells: impl Iterator<Item = String>) -> Row {
    std::array::from_fn(|_| cells.next().unwrap_or_default())
}

/// The table of stations. It is left out if the unnamed station is the only one, because `status` shows that in more detail.
fn stations(report: &Report) -> String {
    if report.stations.len() < 2 {
        return String::new();
    }
    let mut rows = vec![["station", "playing"].map(String::from)];
    rows.extend(report.stations.iter().map(|station| {
        let playing = match (station.on_air, station.paused) {
            (false, _) => "(not on air)".into(),
            (true, true) => "(paused)".into(),
            (true, false) => title_of(&station.title, &station.artist),
        };
        [
            sanitize(station.name.as_deref().unwrap_or(UNNAMED)),
            sanitize(&playing),
        ]
    }));
    format!("\n{}", columns(&rows))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn pairs_offline_rooms_and_stations_are_listed() {
        let speaker = |id, channel| json!({ "id": id, "address": "10.0.0.2", "volume_percent": 80, "channel": channel, "bass_db": -6, "treble_db": 3, "version": "0.1.3" });
        let report = json!({
            "rooms": [
                { "name": "Café\u{1b}[31m", "station": "jazz", "speakers": [speaker("0123456789", "left"), speaker("abcdef0123", "right")] },
                { "name": "hall", "off": true, "speakers": [{ "id": "ffff0000", "muted": true, "delay_ms": -20.5 }] },
            ],
            "stations": [{}, { "name": "jazz", "on_air": true, "title": "So What" }],
        });
        let expected = "\
room  station  volume  delay     channel  bass   treble  id        version  state
Café  jazz     80 %    0 ms      left     -6 dB  +3 dB   01234567  0.1.3    online at 10.0.0.2
Café  jazz     80 %    0 ms      right    -6 dB  +3 dB   abcdef01  0.1.3    online at 10.0.0.2
hall  off      muted   -20.5 ms  stereo   0 dB   0 dB    ffff0000  ?        offline

station  playing
-        (not on air)
jazz     So What
";
        let report = serde_json::from_value(report).unwrap();
        assert_eq!(table(&report), expected);
        let brief = "\
room  station  volume  state
Café  jazz     80 %    online at 10.0.0.2
Café  jazz     80 %    online at 10.0.0.2
hall  off      muted   offline

station  playing
";
        assert!(brief_table(&report).starts_with(brief));
    }
}
