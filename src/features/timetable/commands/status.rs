//! What `status` shows besides the station: the site's problems, the state of the timetable, and the rooms while nothing is on air.

use serde_json::{Map, Value, json};

use super::tables;
use crate::api::endpoint::{Timeout, UNNAMED};
use crate::features::site::commands::survey::{List, Survey};
use crate::features::site::commands::table::brief_table;
use crate::features::site::report::Report;
use crate::features::station::commands::leader::{Form, Status};
use crate::features::timetable::report::MAX_DAYS;
use crate::features::timetable::routes::{Period, SCHEDULE};
use crate::network::client::CommandClient;
use crate::reporting::monitor::problem::{Code, Problem};
use lanradio_sys::system::console::quoted;
use lanradio_sys::terminal::sanitize;
use lanradio_wire::directory::is_same_name;

/// Returns the output of `status` while nothing is on air. It may be empty.
pub(crate) fn idle_status(
    client: &mut CommandClient<'_>,
    report: &Report,
    as_json: bool,
) -> String {
    if as_json {
        let fields = site_fields(report);
        if fields.is_empty() {
            String::new()
        } else {
            format!("{}\n", Value::Object(fields))
        }
    } else if report.rooms.is_empty() && report.problems.is_empty() {
        tables::status(&report.timetable)
    } else {
        tables::status(&report.timetable) + &brief_table(report) + &upcoming(client, report)
    }
}

/// Says that the rooms have no music, and how to start some on `station`. Returns `None` if no room is online, and no node
/// waits for a quorum.
pub(crate) fn idle_advice(report: &Report, station: Option<&str>) -> Option<String> {
    let is_here = |name: &str| is_same_name(name, station.unwrap_or(UNNAMED));
    let lacks_quorum = |problem: &Problem| {
        problem.code == Code::NoQuorum && problem.station.as_deref().is_some_and(is_here)
    };
    if report.problems.iter().any(lacks_quorum) {
        return Some(
            "this station is silent until enough nodes are connected for its quorum".into(),
        );
    }
    let online = || report.rooms.iter().filter(|room| room.online);
    let rooms = match online().count() {
        0 => return None,
        1 => "1 room is".into(),
        count => format!("{count} rooms are"),
    };
    let are_ready = report.problems.is_empty()
        && online().all(|room| {
            room.is_on(station) && !room.off && !room.muted && room.volume_percent != Some(0)
        });
    let state = if are_ready {
        "ready, but nothing is on air"
    } else {
        "online, but nothing is on air on this station"
    };
    let flag = station.map(|name| format!(" --station {}", quoted(name)));
    let flag = flag.unwrap_or_default();
    let library = match report.library.songs {
        0 => String::new(),
        _ => format!("`lanradio add{flag} --find WORDS` or "),
    };
    Some(format!(
        "{rooms} {state}. Start music with {library}`lanradio send{flag} FILE`, or on the web page (`lanradio qr`)"
    ))
}

/// The timetable's next events; empty if there are none, or no node reports them promptly.
fn upcoming(client: &mut CommandClient<'_>, report: &Report) -> String {
    if report.timetable.rules == 0 {
        return String::new();
    }
    let week = Period {
        from: None,
        days: Some(MAX_DAYS),
    };
    let schedule = client.call(SCHEDULE.within(Timeout::Optional), &week);
    schedule
        .ok()
        .as_ref()
        .and_then(tables::upcoming)
        .unwrap_or_default()
}

/// Returns the output of `status` for a station that is on air.
pub(crate) fn with_site(client: &mut CommandClient<'_>, status: &Status, form: Form) -> String {
    let survey = Survey::take(client, Timeout::Optional);
    let status = status
        .clone()
        .without_missing(|name| speaks_for_itself(&survey.report, name));
    let text = status.text_with(known_problems(&survey), form);
    let report = survey.report;
    if form != Form::Json {
        return tables::status(&report.timetable)
            + &text
            + &rooms_elsewhere(&report, client.station());
    }
    // The leader's JSON is passed on as it is, and may be long.
    let Some(object) = text.trim_end().strip_suffix('}') else {
        return text;
    };
    let fields = site_fields(&report).into_iter();
    let fields: String = fields
        .map(|(name, value)| format!(",\"{name}\":{value}"))
        .collect();
    format!("{object}{fields}}}\n")
}

/// Whether this room is running and reports its own problems. A leader still misses a room that has come back on another station.
fn speaks_for_itself(report: &Report, name: &str) -> bool {
    let mut rooms = report.rooms.iter();
    rooms.any(|room| room.name == name && room.speakers.iter().all(|speaker| speaker.online))
}

/// A line for each running room that does not play this station.
fn rooms_elsewhere(report: &Report, station: Option<&str>) -> String {
    let rooms = report
        .rooms
        .iter()
        .filter(|room| room.online && !room.is_on(station));
    let lines = rooms.map(|room| {
        let place = match &room.station {
            _ if room.off => "off".into(),
            Some(name) => format!("on the station {name}"),
            None => "on the main station".into(),
        };
        let is_muted = !room.off && (room.muted || room.volume_percent == Some(0));
        let muted = if is_muted { ", and muted" } else { "" };
        sanitize(&format!("{} is {place}{muted}", room.name)) + "\n"
    });
    let lines: String = lines.collect();
    if lines.is_empty() {
        lines
    } else {
        format!("\n{lines}")
    }
}

/// The site's problems; `None` if there may be some, but none is known.
fn known_problems(survey: &Survey) -> Option<&[Problem]> {
    let problems = survey.report.problems.as_slice();
    let is_complete = survey.list == List::Received;
    (is_complete || !problems.is_empty()).then_some(problems)
}

/// The fields that the site adds to the JSON form. They are left out while they have nothing to say.
fn site_fields(report: &Report) -> Map<String, Value> {
    let mut fields = Map::new();
    if !report.problems.is_empty() {
        fields.insert("problems".into(), json!(report.problems));
    }
    if report.timetable.is_in_use() {
        fields.insert("timetable".into(), json!(report.timetable));
    }
    fields
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn next_bell_is_shown_even_if_another_event_comes_first() {
        let event = |time, rule| json!({ "at": format!("2027-03-01T{time}:00+01:00"), "rule": rule, "edge": "start" });
        let events = [
            event("07:00", "b"),
            event("08:00", "v"),
            event("09:00", "b"),
        ];
        for (next, lines) in [(1, 2), (2, 1)] {
            let schedule = json!({
                "rules": [{ "id": "b", "announce": "gong" }, { "id": "v", "volume": 50 }],
                "days": [{ "date": "2027-03-01", "events": events }],
                "next": events[next],
            });
            let text = tables::upcoming(&serde_json::from_value(schedule).unwrap()).unwrap();
            assert_eq!(text.trim().lines().count(), lines, "{text}");
            let (_, bell) = text.split_once("next bell: ").unwrap();
            assert!(bell.contains("09:00") && bell.contains("gong"), "{text}");
        }
    }

    #[test]
    fn room_speaks_for_itself_only_if_all_its_speakers_are_online() {
        let report = json!({ "rooms": [
            { "name": "bar", "speakers": [{ "online": true }] },
            { "name": "pair", "speakers": [{ "online": true }, { "online": false }] },
        ] });
        let report = serde_json::from_value(report).unwrap();
        let verdicts = ["bar", "pair", "gone"].map(|name| speaks_for_itself(&report, name));
        assert_eq!(verdicts, [true, false, false]);
    }

    #[test]
    fn empty_list_counts_only_if_it_was_received() {
        for (list, is_known) in [
            (List::Received, true),
            (List::NoNode, false),
            (List::Failed("timed out".into()), false),
        ] {
            let report = Report::default();
            let survey = Survey { report, list };
            let known = known_problems(&survey);
            assert_eq!(known.is_some(), is_known, "{:?}", survey.list);
        }
    }
}
