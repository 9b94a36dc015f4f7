//! The routes of the timetable and the alarm.

pub(crate) mod commands;
mod files;
pub(crate) mod rules;
mod sounds;
mod work;

use axum::Router;
use axum::extract::Query;
use axum::routing::{get, post};
use jiff::civil::Date;
use serde::{Deserialize, Serialize};

use crate::api::command::router;
#[cfg(test)]
use crate::api::description::Description;
use crate::api::endpoint::{Endpoint, Form, Timeout};
use crate::api::error::invalid;
use crate::api::http::client::RouteClient;
use crate::api::http::response::HttpResult;
use crate::features::site::request::GetSite;
use crate::features::timetable::imports::{CalendarImport, CalendarQuery, SheetImport, SheetQuery};
use crate::features::timetable::report::Log;
use crate::features::timetable::report::{MAX_DAYS, Report};
use crate::features::timetable::request::{GetLog, GetOwnLog, GetSituation};
pub(crate) use sounds::{SOUNDS, SoundQuery};
use work::json_off_thread;

/// How many bells the log lists by default, and at most.
const LOG_BELLS: usize = 100;
const MAX_LOG_BELLS: usize = 1_000;

/// The timetable, with the events of some days.
pub(crate) const SCHEDULE: Endpoint<Period, Report> =
    Endpoint::new(Form::Get, "/api/v1/schedule", Timeout::Slow);
/// The latest bells of all rooms.
pub(crate) const LOG: Endpoint<(), Log> =
    Endpoint::new(Form::Get, "/api/v1/schedule/log", Timeout::Slow);
/// The rules as a spreadsheet.
pub(crate) const EXPORT: Endpoint<(), String> =
    Endpoint::new(Form::Get, "/api/v1/schedule/export", Timeout::Slow);
/// Adds the rules of a spreadsheet.
pub(crate) const IMPORT: Endpoint<SheetQuery, SheetImport> =
    Endpoint::new(Form::Upload, "/api/v1/schedule/import", Timeout::Upload);
/// Adds the days of an ICS file.
pub(crate) const HOLIDAYS: Endpoint<CalendarQuery, CalendarImport> =
    Endpoint::new(Form::Upload, "/api/v1/schedule/holidays", Timeout::Upload);
/// [`IMPORT`] with `dry_run`.
pub(crate) const PREVIEW_IMPORT: Endpoint<SheetQuery, SheetImport> = Endpoint::new(
    Form::Upload,
    "/api/v1/schedule/import/preview",
    Timeout::Upload,
);
/// [`HOLIDAYS`] with `dry_run`, likewise.
pub(crate) const PREVIEW_HOLIDAYS: Endpoint<CalendarQuery, CalendarImport> = Endpoint::new(
    Form::Upload,
    "/api/v1/schedule/holidays/preview",
    Timeout::Upload,
);

/// The routes for people and for other nodes.
pub(crate) fn routes() -> Router {
    router([rules::table(), commands::table()].concat())
        .route(&SCHEDULE.path, get(show))
        .route(&LOG.path, get(log))
        .route("/api/v1/schedule/log/own", get(own_log))
        .route(&EXPORT.path, get(files::export))
        .route(&IMPORT.path, post(files::import).put(files::import))
        .route(&HOLIDAYS.path, post(files::holidays).put(files::holidays))
        .route(
            &PREVIEW_IMPORT.path,
            post(files::preview_import).put(files::preview_import),
        )
        .route(
            &PREVIEW_HOLIDAYS.path,
            post(files::preview_holidays).put(files::preview_holidays),
        )
        .merge(sounds::routes())
}

/// Adds the routes to the OpenAPI description.
#[cfg(test)]
pub(crate) fn describe(api: &mut Description) {
    api.endpoint(&SCHEDULE, "The timetable, with the events of some days");
    api.endpoint(&LOG, "The latest bells of all rooms")
        .query::<Limit>();
    api.get(
        "/api/v1/schedule/log/own",
        "The latest bells of this computer",
    )
    .query::<Limit>()
    .json::<crate::features::timetable::request::OwnLog>();
    api.get(&EXPORT.path, "The rules as a CSV file")
        .content(&["text/csv"]);
    api.endpoint(&IMPORT, "Add the rules of a CSV or .xlsx file")
        .also_put();
    api.endpoint(&PREVIEW_IMPORT, "What importing a spreadsheet would do")
        .without(&["id", "dry_run"])
        .also_put();
    api.endpoint(&HOLIDAYS, "Assign day types to the events of an ICS file")
        .also_put();
    api.endpoint(&PREVIEW_HOLIDAYS, "What importing an ICS file would do")
        .without(&["id", "dry_run"])
        .also_put();
    api.commands([rules::table(), commands::table()].concat());
    sounds::describe(api);
}

/// The query of [`SCHEDULE`].
#[derive(Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct Period {
    /// The first day; by default, today.
    #[cfg_attr(test, schemars(with = "Option<crate::api::schema::Date>"))]
    pub(crate) from: Option<Date>,
    /// The number of days; by default, 1.
    #[cfg_attr(test, schemars(range(max = MAX_DAYS)))]
    pub(crate) days: Option<u8>,
}

#[derive(Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct Limit {
    /// The most bells to list: 100 by default, and at most 1,000.
    limit: Option<usize>,
}

async fn show(client: RouteClient, Query(period): Query<Period>) -> HttpResult {
    let days = period.days.unwrap_or(1);
    if days > MAX_DAYS {
        return Err(invalid(format!("ask for at most {MAX_DAYS} days")));
    }
    let situation = client.call(GetSituation).await?;
    let problems = client.call(GetSite).await?.problems;
    json_off_thread(move || Report {
        problems,
        ..Report::new(&situation, period.from, days)
    })
    .await
}

async fn log(client: RouteClient, Query(limit): Query<Limit>) -> HttpResult {
    client
        .call_for_json(GetLog {
            limit: limit.bells(),
        })
        .await
}

async fn own_log(client: RouteClient, Query(limit): Query<Limit>) -> HttpResult {
    client
        .call_for_json(GetOwnLog {
            limit: limit.bells(),
        })
        .await
}

impl Limit {
    fn bells(&self) -> usize {
        self.limit.unwrap_or(LOG_BELLS).min(MAX_LOG_BELLS)
    }
}
