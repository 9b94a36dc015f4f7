//! The routes of the timetable and the alarm.

mod commands;
mod files;
mod sounds;
mod work;

use axum::Router;
use axum::extract::Query;
use axum::routing::{get, post};
use jiff::civil::Date;
use serde::Deserialize;

use crate::api::http::client::Client;
use crate::api::http::response::HttpResult;
use crate::timetable::arguments::invalid;
use crate::timetable::report::{MAX_DAYS, Report};
use crate::timetable::request::{GetLog, GetOwnLog, GetSituation};
use work::json_off_thread;

/// How many bells the log lists by default, and at most.
const LOG_BELLS: usize = 100;
const MAX_LOG_BELLS: usize = 1_000;

/// The routes for people and for other nodes.
pub(crate) fn routes() -> Router {
    Router::new()
        .route("/api/v1/schedule", get(show))
        .route("/api/v1/schedule/log", get(log))
        .route("/api/v1/schedule/log/own", get(own_log))
        .route("/api/v1/schedule/export", get(files::export))
        .route(
            "/api/v1/schedule/import",
            post(files::import).put(files::import),
        )
        .route(
            "/api/v1/schedule/holidays",
            post(files::holidays).put(files::holidays),
        )
        .route("/api/v1/schedule/{command}", post(commands::command))
        .route("/api/v1/alarm", post(commands::alarm))
        .route("/api/v1/alarm/clear", post(commands::clear_alarm))
        .merge(sounds::routes())
}

#[derive(Deserialize)]
struct Period {
    from: Option<Date>,
    days: Option<u8>,
}

#[derive(Deserialize)]
struct Limit {
    limit: Option<usize>,
}

async fn show(client: Client, Query(period): Query<Period>) -> HttpResult {
    let days = period.days.unwrap_or(1);
    if days > MAX_DAYS {
        return Err(invalid(format!("ask for at most {MAX_DAYS} days")));
    }
    let situation = client.call(GetSituation).await?;
    json_off_thread(move || Report::new(&situation, period.from, days)).await
}

async fn log(client: Client, Query(limit): Query<Limit>) -> HttpResult {
    client
        .call_for_json(GetLog {
            limit: limit.bells(),
        })
        .await
}

async fn own_log(client: Client, Query(limit): Query<Limit>) -> HttpResult {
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
