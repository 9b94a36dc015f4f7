//! What `status` shows besides the station: the site's problems, the state of the timetable, and the rooms while nothing is on air.

use serde_json::{Map, Value, json};

use super::tables;
use crate::client::Client;
use crate::site::commands::table::table;
use crate::site::commands::{fetch, try_fetch};
use crate::site::report::Report;
use crate::station::commands::leader::{Form, Status};

/// Returns the output of `status` while nothing is on air. It may be empty.
pub(crate) fn idle_status(client: &mut Client<'_>, as_json: bool) -> String {
    let report = fetch(client).ok().flatten().unwrap_or_default();
    if as_json {
        let fields = site_fields(&report);
        if fields.is_empty() {
            String::new()
        } else {
            format!("{}\n", Value::Object(fields))
        }
    } else if report.rooms.is_empty() && report.problems.is_empty() {
        tables::status(&report.timetable)
    } else {
        tables::status(&report.timetable) + &table(&report)
    }
}

/// Returns the output of `status` for a station that is on air.
pub(crate) fn with_site(client: &mut Client<'_>, status: &Status, form: Form) -> String {
    let report = try_fetch(client).unwrap_or_default();
    let text = status.text_with(&report.problems, form);
    if form != Form::Json {
        return tables::status(&report.timetable) + &text;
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
