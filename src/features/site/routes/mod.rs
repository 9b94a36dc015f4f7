//! The routes of the site.

pub(crate) mod devices;
pub(crate) mod history;
pub(crate) mod options;
pub(crate) mod room_settings;
pub(crate) mod rooms;

use axum::Router;
use axum::routing::get;
use serde::Serialize;

use crate::api::command::{Context, router};
#[cfg(test)]
use crate::api::description::Description;
use crate::api::endpoint::{Endpoint, Form, Timeout, UNNAMED};
use crate::api::http::client::RouteClient;
use crate::api::http::response::{HttpResult, json};
use crate::api::request::Done;
use crate::api::role::GetRole;
use crate::features::site::report::Report;
use crate::features::site::request::{EditSite, GetChanges, GetSite, RecentChanges};
use crate::reporting::monitor::problem::Problem;
use devices::DEVICES;
use lanradio_core::site::Edit;

/// The rooms and stations.
pub(crate) const SITE: Endpoint<(), Report> =
    Endpoint::new(Form::Get, "/api/v1/site", Timeout::Ordinary);
/// What is wrong in the site.
const PROBLEMS: Endpoint<(), Problems> =
    Endpoint::new(Form::Get, "/api/v1/problems", Timeout::Ordinary);
/// The changes that can be taken back.
const CHANGES: Endpoint<(), RecentChanges> =
    Endpoint::new(Form::Get, "/api/v1/site/changes", Timeout::Ordinary);

/// The response of [`PROBLEMS`].
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct Problems {
    /// The problems, the worst first.
    problems: Vec<Problem>,
}

/// The routes that show and edit the site.
pub(crate) fn routes() -> Router {
    router(
        [
            rooms::table(),
            room_settings::table(),
            options::table(),
            history::table(),
        ]
        .concat(),
    )
    .route("/api/v1/me", get(me))
    .route(&SITE.path, get(show))
    .route(&PROBLEMS.path, get(problems))
    .route(&CHANGES.path, get(changes))
    .route(&DEVICES.path, get(devices::list))
}

/// Adds the routes to the OpenAPI description.
#[cfg(test)]
pub(crate) fn describe(api: &mut Description) {
    api.get("/api/v1/me", "What this client may do")
        .json::<crate::api::role::Me>();
    api.endpoint(&SITE, "The rooms and stations");
    api.endpoint(&PROBLEMS, "What is wrong in the site");
    api.endpoint(
        &CHANGES,
        "The latest changes, each of which can be taken back",
    )
    .request::<GetChanges>();
    api.endpoint(&DEVICES, "The sound devices of a speaker's computer")
        .request::<crate::features::site::request::GetDevices>();
    api.commands([rooms::table(), options::table(), history::table()].concat());
    room_settings::describe(api);
}

/// `GET /api/v1/me`.
async fn me(client: RouteClient) -> HttpResult {
    client.call_for_json(GetRole).await
}

/// `GET /api/v1/site`.
async fn show(client: RouteClient) -> HttpResult {
    client.call_for_json(GetSite).await
}

/// `GET /api/v1/problems`.
async fn problems(client: RouteClient) -> HttpResult {
    let problems = client.call(GetSite).await?.problems;
    Ok(json(&Problems { problems }))
}

/// `GET /api/v1/site/changes`.
async fn changes(client: RouteClient) -> HttpResult {
    client.call_for_json(GetChanges).await
}

/// Translates a station's name in a request, in which `-` means the unnamed one.
pub(crate) fn station_name(word: String) -> String {
    if word == UNNAMED { String::new() } else { word }
}

/// Makes a command's edit, and responds once the site has confirmed it.
pub(crate) async fn apply(cx: &Context<EditSite>, edit: Edit) -> HttpResult<Done> {
    let (number, guard) = (cx.number, cx.guard);
    cx.send(EditSite {
        number,
        edit,
        guard,
    })
    .await
}
