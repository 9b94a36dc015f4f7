//! What `status` shows besides the station: the site's problems, the state of the timetable, and the rooms while nothing is on air.

use serde_json::{Map, Value, json};

use super::tables;
use crate::api::endpoint::Timeout;
use crate::client::Client;
use crate::monitor::problem::Problem;
use crate::site::commands::fetch;
use crate::site::commands::survey::{List, Survey};
use crate::site::commands::table::table;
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
    let survey = Survey::take(client, Timeout::Optional);
    let text = status.text_with(known_problems(&survey, status.predates_sites()), form);
    let report = survey.report;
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

/// The site's problems; `None` if there may be some, but none is known. A station that predates sites may have no site at all.
fn known_problems(survey: &Survey, predates_sites: bool) -> Option<&[Problem]> {
    let problems = survey.report.problems.as_slice();
    let is_complete = match survey.list {
        List::Received => true,
        List::NoNode => predates_sites,
        List::Outdated | List::Failed(_) => false,
    };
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
    fn empty_list_counts_only_if_it_was_received_or_there_is_no_site() {
        for (list, predates_sites, is_known) in [
            (List::Received, false, true),
            (List::NoNode, true, true),
            (List::NoNode, false, false),
            (List::Outdated, false, false),
            (List::Failed("timed out".into()), true, false),
        ] {
            let report = Report::default();
            let survey = Survey { report, list };
            let known = known_problems(&survey, predates_sites);
            assert_eq!(known.is_some(), is_known, "{:?}", survey.list);
        }
    }
}
