//! What `status` shows besides the station: the state of the timetable, and the rooms while nothing is on air.

use serde_json::json;

use super::tables;
use crate::client::Client;
use crate::site::commands::table::table;
use crate::site::commands::{fetch, try_fetch};
use crate::timetable::report::Summary;

/// Returns the output of `status` while nothing is on air: the rooms, and the state of the timetable. It may be empty.
pub(crate) fn idle_status(client: &mut Client<'_>, as_json: bool) -> String {
    let report = fetch(client).ok().flatten().unwrap_or_default();
    if as_json {
        if report.timetable.is_in_use() {
            format!("{}\n", json!({ "timetable": report.timetable }))
        } else {
            String::new()
        }
    } else if report.rooms.is_empty() {
        tables::status(&report.timetable)
    } else {
        tables::status(&report.timetable) + &table(&report)
    }
}

/// Adds the state of the timetable to a station's status, if the site uses one.
pub(crate) fn with_timetable(client: &mut Client<'_>, status: String, as_json: bool) -> String {
    let Some(summary) = try_fetch(client)
        .map(|report| report.timetable)
        .filter(Summary::is_in_use)
    else {
        return status;
    };
    match status.trim_end().strip_suffix('}').filter(|_| as_json) {
        // The leader's JSON is passed on as it is, and may be long.
        Some(fields) => format!("{fields},\"timetable\":{}}}\n", json!(summary)),
        None => tables::status(&summary) + &status,
    }
}
